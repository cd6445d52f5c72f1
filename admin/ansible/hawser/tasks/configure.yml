# SPDX-License-Identifier: GPL-2.0-or-later
- name: Apply the file
  ansible.builtin.include_tasks: converge.yml
  vars:
    hawser_command: hawser apply - --source ansible {{ '--base=' ~ hawser_base | int if hawser_base else '' }}
    hawser_input: "{{ lookup('ansible.builtin.template', hawser_config) }}"
  when: hawser_config | length > 0

- name: Add the services
  ansible.builtin.include_tasks: converge.yml
  vars:
    hawser_command: >-
      hawser add {{ hawser_service.kind | quote }}
      {% for key, value in hawser_service.items() if key != 'kind' %}
      {{ ('--' ~ key | replace('_', '-') ~ '=' ~ [value] | flatten | join(',')) | quote }}
      {% endfor %}
    hawser_input: ""
  loop: "{{ hawser_services }}"
  loop_control:
    loop_var: hawser_service
