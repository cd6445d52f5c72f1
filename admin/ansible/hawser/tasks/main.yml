# SPDX-License-Identifier: GPL-2.0-or-later
- name: Refuse two descriptions of the services
  ansible.builtin.assert:
    that: not (hawser_config and hawser_services)
    fail_msg: Give hawser_config or hawser_services. With both, each run would remove the services and add them again.
    quiet: true

- name: Install the packages
  ansible.builtin.package:
    name: "{{ hawser_packages }}"
  when: hawser_packages | length > 0

- name: Find out whether this machine is a node
  ansible.builtin.stat:
    path: /var/lib/hawser/history
    get_checksum: false
  register: hawser_history

- name: Describe this machine to the others
  ansible.builtin.set_fact:
    hawser_machine:
      host: "{{ inventory_hostname }}"
      node: "{{ hawser_node }}"
      is_new: "{{ not hawser_history.stat.exists }}"
      fence: "{{ hawser_fence | dict2items | rejectattr('key', 'match', hawser_secret_keys) }}"
      secrets: "{{ hawser_fence | dict2items | selectattr('key', 'match', hawser_secret_keys) }}"
  no_log: true

- name: Report that this machine would join
  ansible.builtin.debug:
    msg: "{{ hawser_node }} would join {{ hawser_cluster_name }}."
  changed_when: true
  when: ansible_check_mode and hawser_machine.is_new

- name: Make or grow the cluster
  ansible.builtin.include_tasks: nodes.yml
  when: hawser_new | length > 0 and not ansible_check_mode

- name: Configure the cluster
  ansible.builtin.include_tasks: configure.yml
  when: inventory_hostname == hawser_leader.host and not (ansible_check_mode and hawser_leader.is_new)
