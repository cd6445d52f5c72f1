# SPDX-License-Identifier: GPL-2.0-or-later
# Alert rules for Prometheus. They expect one job for each cluster.
groups:
  - name: hawser
    rules:
      - alert: HawserConsoleDown
        expr: up == 0 and on (job, instance) last_over_time(hawser_build_info[7d])
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} gives no metrics, so no other alert can come from it. See systemctl status hawser-console."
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
        expr: max by (job, service) (hawser_service_state{state=~"started|disabled|migrating|spare"}) == 0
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
        expr: max by (job, router, virtual) (hawser_lvs_server_up) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No real server of {{ $labels.virtual }} is up."
      - alert: HawserRealServerDown
        expr: max by (job, router, virtual, server) (hawser_lvs_server_up) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Real server {{ $labels.server }} of {{ $labels.virtual }} is down. See lvsadm show."
      - alert: HawserLinkDown
        expr: hawser_link_up == 0 and on (job, instance, node) hawser_node_state{state="online"} == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Link {{ $labels.link }} from {{ $labels.instance }} to {{ $labels.node }} is down. See corosync-cfgtool -s."
      - alert: HawserQuorumDeviceDown
        expr: hawser_qdisk_up == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The quorum device gives {{ $labels.instance }} no votes. See cman_tool status."
      - alert: HawserServiceWaits
        expr: max by (job, service) (hawser_service_waiting_seconds) > 300
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.service }} has waited for over 5 minutes. See clusvcadm --why."
      - alert: HawserServiceFlaps
        expr: max by (job, service) (sum without (cause) (increase(hawser_service_moves_total{cause=~"lost|failed"}[1h]))) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.service }} has failed over more than 3 times in an hour. See clustat --history."
      - alert: HawserFencingFailed
        expr: max by (job, node) (increase(hawser_fence_attempts_total{result="failed"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "An attempt to fence {{ $labels.node }} has failed. See fence_tool history."
      - alert: HawserLockSpaceStuck
        expr: max by (job, space) (hawser_dlm_recovering) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Lock space {{ $labels.space }} grants no locks. See dlm_tool ls."
      - alert: HawserLoginsFail
        expr: increase(hawser_console_logins_total{result="failed"}[15m]) > 20
        labels:
          severity: warning
        annotations:
          summary: "Many logins fail on {{ $labels.instance }}. See console-audit.log."
