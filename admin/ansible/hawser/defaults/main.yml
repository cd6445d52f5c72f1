# SPDX-License-Identifier: GPL-2.0-or-later
# The variables are explained in the guide: automation.md.
hawser_packages: [hawser]
hawser_cluster_name: hawser
hawser_node: "{{ inventory_hostname }}"
hawser_fence: {}
hawser_arbiter: ""
hawser_no_fencing: false
hawser_services: []
hawser_config: ""
hawser_base: 0
