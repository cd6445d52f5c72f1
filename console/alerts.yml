# SPDX-License-Identifier: GPL-2.0-or-later
# Alert rules for Prometheus. They expect one job for each cluster.
groups:
  # Hawser decides what a problem is (problems.md of the guide). These rules decide how long one may last, and how urgent it is.
  - name: hawser
    rules:
      - alert: HawserNoQuorum
        expr: hawser_problem{kind="no-quorum"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no quorum. See cman_tool status."
      - alert: HawserDaemonDown
        expr: hawser_problem{kind="daemon-down"}
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.daemon }} does not answer on {{ $labels.instance }}."
      - alert: HawserFencingStuck
        expr: max by (job) (hawser_problem{kind="node-unfenced"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "A node waits to be fenced, and so do its services. See fence_tool ls."
      - alert: HawserFenceMethodBroken
        expr: max by (job, node, method) (hawser_problem{kind="fence-method"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Fence method {{ $labels.method }} of {{ $labels.node }} would fail. See fence_check."
      - alert: HawserNodeOffline
        expr: max by (job, node) (hawser_problem{kind=~"node-offline|node-fenced"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} is not a member of the cluster."
      - alert: HawserServiceChangedByHand
        expr: max by (job, service, node) (hawser_problem{kind="changed-by-hand"})
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.service }} was started or stopped by hand on {{ $labels.node }}, in maintenance mode."
      - alert: HawserNodeWasFenced
        expr: max by (job, node) (hawser_problem{kind="node-returned"})
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.node }} was fenced, and is back. See fence_tool history."
      - alert: HawserServiceDown
        expr: max by (job, service) (hawser_problem{kind=~"service-down|service-failed"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.service }} does not run. See clusvcadm --why."
      - alert: HawserServiceUnstable
        expr: max by (job, service) (hawser_problem{kind="service-unstable"})
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.service }} fails again and again. See clusvcadm --why."
      - alert: HawserFailoverWouldFail
        expr: max by (job, kind, node, service) (hawser_problem{kind=~"cannot-run|no-standby|cannot-fence|quorum-at-risk"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A failover would fail: {{ $labels.kind }} {{ $labels.node }} {{ $labels.service }}. See clustat --survival."
      - alert: HawserConfigurationDiffers
        expr: max by (job) (hawser_problem{kind="config-differs"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The nodes run different versions of cluster.conf."
      - alert: HawserVirtualServerEmpty
        expr: max by (job, router, virtual) (hawser_problem{kind="virtual-empty"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No real server of {{ $labels.virtual }} takes connections."
      - alert: HawserRealServerDown
        expr: max by (job, router, virtual, server) (hawser_problem{kind="server-down"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Real server {{ $labels.server }} of {{ $labels.virtual }} is down. See lvsadm show."
      - alert: HawserLinkDown
        expr: hawser_problem{kind="link-down"}
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Link {{ $labels.link }} from {{ $labels.instance }} to {{ $labels.node }} is down. See corosync-cfgtool -s."
      - alert: HawserQuorumDeviceDown
        expr: hawser_problem{kind="quorum-device"}
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The quorum device gives {{ $labels.instance }} no votes. See cman_tool status."
      - alert: HawserLockSpaceStuck
        expr: max by (job, space) (hawser_problem{kind="lock-space"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Lock space {{ $labels.space }} grants no locks. See dlm_tool ls."
      # The last two take every other kind, also those of later releases.
      - alert: HawserFault
        expr: >-
          max without (instance) (hawser_problem{severity="fault",
          kind!~"no-quorum|daemon-down|node-unfenced|service-down|service-failed|virtual-empty|lock-space"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.node }} {{ $labels.router }}. See clustat --problems."
      - alert: HawserWarning
        expr: >-
          max without (instance) (hawser_problem{severity="warning",
          kind!~"fence-method|node-offline|node-fenced|service-down|service-unstable|config-differs|server-down|link-down",
          kind!~"quorum-device|cannot-run|no-standby|cannot-fence|quorum-at-risk"})
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.node }} {{ $labels.service }} {{ $labels.router }}. See clustat --problems."
  # What no list of present problems can tell: a silent node, and what has happened over time.
  - name: hawser-history
    rules:
      - alert: HawserConsoleDown
        expr: up == 0 and on (job, instance) last_over_time(hawser_build_info[7d])
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} gives no metrics, so no other alert can come from it. See systemctl status hawser-console."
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
      - alert: HawserLoginsFail
        expr: increase(hawser_console_logins_total{result="failed"}[15m]) > 20
        labels:
          severity: warning
        annotations:
          summary: "Many logins fail on {{ $labels.instance }}. See console-audit.log."
