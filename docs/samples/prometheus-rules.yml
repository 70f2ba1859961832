# Alert rules for baton (docs/metrics.md). They take one job for each cluster, with a name that begins with "baton".
groups:
  - name: baton-daemons
    rules:
      # A dead batond takes its port along, so only Prometheus's own `up` tells of it. One that hangs says baton_up 0.
      - alert: BatonDaemonSilent
        expr: min by (job, instance) (up{job=~"baton.*"} or baton_up) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'batond on {{ $labels.instance }} is dead, hangs, or cannot be reached'
      - alert: BatonNotScraped
        expr: absent(up{job=~"baton.*"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'no job of Prometheus scrapes baton, so no other alert can fire'
      - alert: BatonStalls
        expr: increase(baton_stalls_total[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: 'batond on {{ $labels.node }} stands still again and again; see baton doctor'
      # The alarms that are left out here have an alert of their own below.
      - alert: BatonAlarm
        expr: baton_alarms{alarm!~"no-quorum|package-down|path-down|arbiter-unreachable"} > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} has the alarm {{ $labels.alarm }}; see baton status'

  - name: baton-cluster
    rules:
      - alert: BatonNoQuorum
        expr: baton_quorum == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.node }} has no quorum and serves nothing'
      - alert: BatonNodeLost
        expr: >-
          max by (job, cluster, peer) (baton_peer_health{health="alive"}) == 0
          unless on (job, cluster, peer) baton_peer_halted == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'no node of {{ $labels.cluster }} hears {{ $labels.peer }}'
      - alert: BatonArbiterUnreachable
        expr: baton_arbiter_reachable == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} does not reach the arbiter'
      - alert: BatonHeldStill
        expr: max by (job, cluster) (baton_maintenance or baton_package_locked) == 1
        for: 4h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.cluster }} has been in maintenance, or has had a locked package, for hours'

  - name: baton-packages
    rules:
      - alert: BatonPackageDown
        expr: >-
          max by (job, cluster, package) (baton_package_state{state="running"}) == 0
          and max by (job, cluster, package) (baton_package_wanted) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.package }} runs nowhere; see baton why {{ $labels.package }}'
      - alert: BatonPackageWithoutSecondPlace
        expr: max by (job, cluster, package) (baton_package_ready) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.package }} would stay down if its node died now'
      - alert: BatonPackageMoved
        expr: sum by (job, cluster, package, cause) (increase(baton_package_moves_total{cause!="operator"}[10m])) > 0
        labels: { severity: info }
        annotations:
          summary: '{{ $labels.package }} has moved: {{ $labels.cause }}'
      - alert: BatonChecksFail
        expr: baton_package_checks_pass == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'a check of {{ $labels.package }} fails on {{ $labels.node }}'
      - alert: BatonProgramRestarted
        expr: baton_program_restarts > 0
        labels: { severity: info }
        annotations:
          summary: '{{ $labels.program }} of {{ $labels.package }} was restarted on {{ $labels.node }}'

  - name: baton-nets
    rules:
      - alert: BatonNicDown
        expr: baton_nic_health{health="down"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.nic }} of {{ $labels.node }} is down; see baton why {{ $labels.nic }}'
      - alert: BatonPollsLost
        expr: >-
          rate(baton_nic_polls_lost_total[5m])
          / (rate(baton_nic_polls_lost_total[5m]) + rate(baton_nic_polls_heard_total[5m])) > 0.01
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.nic }} of {{ $labels.node }} misses {{ $value | humanizePercentage }} of the polls'
      - alert: BatonPathDown
        expr: baton_path_up == 0 and on (job, cluster, node, peer) baton_peer_health{health="alive"} == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'no heartbeats pass from {{ $labels.node }} to {{ $labels.peer }} over {{ $labels.net }}'
