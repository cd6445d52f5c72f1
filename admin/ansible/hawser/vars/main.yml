# SPDX-License-Identifier: GPL-2.0-or-later
hawser_secret_keys: "(?!.*(file|script)$).*(passw|community|secret|token)"
hawser_secret_folder: /run/hawser-ansible
hawser_machines: "{{ ansible_play_hosts | map('extract', hostvars, 'hawser_machine') }}"
hawser_new: "{{ hawser_machines | selectattr('is_new') }}"
# It runs the commands: the first node, or the first machine of a new cluster.
hawser_leader: "{{ (hawser_machines | rejectattr('is_new') + hawser_new) | first }}"
# "hawser init" takes all new machines at once, and "hawser add node" one at a time.
hawser_batches: "{{ hawser_new | map(attribute='host') | batch(hawser_new | length if hawser_leader.is_new else 1) }}"
