# SPDX-License-Identifier: GPL-2.0-or-later
# Alert rules for Prometheus. They expect one job for each cluster.
groups:
  - name: hawser
    rules:
      - alert: HawserNoQuorum
        expr: hawser_quorate == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no quorum. See cman_tool status."
      - alert: HawserDaemonDown
        expr: hawser_daemon_up{daemon=~"corosync|ccsd|fenced|rgmanager"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.daemon }} does not answer on {{ $labels.instance }}."
      - alert: HawserFencingStuck
        expr: max by (job) (hawser_fence_victims) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "A node waits to be fenced, and so do its services. See fence_tool ls."
      - alert: HawserFenceMethodBroken
        expr: min by (job, node, method) (hawser_fence_method_ok) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Fence method {{ $labels.method }} of {{ $labels.node }} would fail. See fence_check."
      - alert: HawserNodeOffline
        expr: max by (job, node) (hawser_node_state{state="offline"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} is not a member of the cluster."
      - alert: HawserServiceDown
        expr: max by (job, service) (hawser_service_state{state=~"started|disabled|migrating"}) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.service }} does not run. See clusvcadm --why."
      - alert: HawserConfigurationDiffers
        expr: max by (job) (hawser_config_version) != min by (job) (hawser_config_version)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The nodes run different versions of cluster.conf."
      - alert: HawserVirtualServerEmpty
        expr: max by (job, virtual) (hawser_lvs_server_up) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No real server of {{ $labels.virtual }} is up."
