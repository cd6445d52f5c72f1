# SPDX-License-Identifier: GPL-2.0-or-later
- name: Refuse a new cluster while a machine is unreachable
  ansible.builtin.assert:
    that: not hawser_leader.is_new or ansible_play_hosts | length == ansible_play_hosts_all | length
    fail_msg: A machine of the play has failed. It may be a node of this cluster already, so no new cluster is made.
    quiet: true

- name: Make a one-time code
  ansible.builtin.command:
    argv: [hawser, join, --background, --node, "{{ hawser_node }}"]
  register: hawser_code
  when: hawser_machine.is_new and inventory_hostname != hawser_leader.host
  failed_when: false
  no_log: true

- name: Say what is in the way
  ansible.builtin.fail:
    msg: "{{ hawser_code.stderr or hawser_code.msg }}"
  when: hawser_code.rc | default(0) != 0
  any_errors_fatal: true

- name: Take the machines in
  when: inventory_hostname == hawser_leader.host
  block:
    # Ansible logs the input of a command, so codes and passwords go through files.
    - name: Hand over the codes and the passwords
      ansible.builtin.shell:
        cmd: umask 077 && mkdir -p {{ hawser_secret_folder }} && cd {{ hawser_secret_folder }} && sh -e
        stdin: |
          {% for machine in hawser_new %}
          echo {{ hostvars[machine.host].hawser_code.stdout | default('') | quote }} >{{ machine.host | quote }}
          {% for secret in machine.secrets %}
          printf '%s\n' {{ secret.value | quote }} >{{ (machine.node ~ '.' ~ secret.key) | quote }}
          {% endfor %}
          {% endfor %}
      no_log: true

    - name: Test the machines and their fence devices, and start them
      ansible.builtin.shell:
        chdir: "{{ hawser_secret_folder }}"
        cmd: >-
          cat {{ item | map('quote') | join(' ') }} | hawser
          {% if hawser_leader.is_new %}
          init {{ hawser_cluster_name | quote }} --node {{ hawser_node | quote }}
          {% if hawser_arbiter %} --arbiter {{ hawser_arbiter | quote }} {% endif %}
          {% else %} add node {% endif %}
          {% if hawser_no_fencing %} --no-fencing {% endif %}
          {% for machine in hawser_new if machine.host in item %}
          {% for p in machine.fence %} --fence {{ (machine.node ~ ': ' ~ p.key ~ '=' ~ p.value) | quote }} {% endfor %}
          {% for p in machine.secrets %}
          --fence {{ (machine.node ~ ': ' ~ p.key ~ '@=' ~ machine.node ~ '.' ~ p.key) | quote }}
          {% endfor %}
          {% endfor %}
      loop: "{{ hawser_batches }}"
  always:
    - name: Remove the codes and the passwords
      ansible.builtin.file:
        path: "{{ hawser_secret_folder }}"
        state: absent
