# Alerting rules. docs/operating/symptoms.md has a runbook for each; alerts.test.yaml tests when each fires.
#
# severity: "page" means that work or safety is at risk soon; "ticket" can wait for working hours.
groups:
  - name: aureole
    rules:
      - alert: AureoleAway
        expr: up{job="aureole"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is unreachable: Prometheus cannot scrape it"
          runbook: "docs/operating/symptoms.md#aureoleaway"
      - alert: AureoleNothingCollected
        expr: absent(aureole_build_info)
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Prometheus has no metrics from any node of the cluster"
          runbook: "docs/operating/symptoms.md#aureolenothingcollected"
      # The second part holds when only gateways or workers are left.
      - alert: AureoleNoLeader
        expr: (max(aureole_raft_is_leader) or 0 * max(aureole_build_info)) < 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "the cluster has no leader and cannot serve requests"
          runbook: "docs/operating/symptoms.md#aureolenoleader"
      - alert: AureoleElections
        expr: max(changes(aureole_raft_term[15m])) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} elections within 15 minutes"
          runbook: "docs/operating/symptoms.md#aureoleelections"
      - alert: AureoleMemberBehind
        expr: aureole_raft_lag_entries > 10000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "coordinator {{ $labels.member }} is {{ $value }} log entries behind the leader"
          runbook: "docs/operating/symptoms.md#aureolememberbehind"
      - alert: AureoleNotReady
        expr: aureole_ready == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not ready: see its /health/ready for the reason"
          runbook: "docs/operating/symptoms.md#aureolenotready"
      # A cluster that has scaled to zero may first need a new machine.
      - alert: AureoleNoWorkers
        expr: max(aureole_workers_available) < 1 and on() sum(aureole_queue_tasks) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "tasks are queued, but no worker is available"
          runbook: "docs/operating/symptoms.md#aureolenoworkers"
      - alert: AureoleQueueLong
        expr: sum(aureole_queue_seconds) / clamp_min(sum(aureole_worker_joined_slots) or vector(0), 1) > 600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "the queued tasks will take {{ $value | humanizeDuration }} with the current workers"
          runbook: "docs/operating/symptoms.md#aureolequeuelong"
      - alert: AureoleTaskOld
        expr: max by (tenant) (aureole_queue_oldest_age_seconds) > 1800
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "a task of {{ $labels.tenant }} has waited for {{ $value | humanizeDuration }}"
          runbook: "docs/operating/symptoms.md#aureoletaskold"
      # A worker delivered a proof as valid, and the coordinator found it invalid.
      - alert: AureoleProofRefused
        expr: sum(increase(aureole_attempts_lost_total{reason="proof.invalid"}[15m])) > 0
        labels: {severity: page}
        annotations:
          summary: "a worker delivered an invalid proof"
          runbook: "docs/operating/symptoms.md#aureoleproofrefused"
      # The verifier refused a proof of Aureole's prover, and stock halo2 proved the task again.
      - alert: AureoleProverFellBack
        expr: sum(increase(aureole_worker_stock_fallbacks_total[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "a proof of Aureole's prover was invalid, and stock halo2 made it again"
          runbook: "docs/operating/symptoms.md#aureoleproverfellback"
      - alert: AureoleWorkerQuarantined
        expr: max(aureole_workers_quarantined) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} workers are in quarantine for invalid proofs"
          runbook: "docs/operating/symptoms.md#aureoleworkerquarantined"
      - alert: AureoleWorkerSetAside
        expr: max(aureole_workers_set_aside) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} workers are set aside because their attempts keep failing"
          runbook: "docs/operating/symptoms.md#aureoleworkersetaside"
      # Workers hand tasks back whenever an autoscaler stops them.
      - alert: AureoleAttemptsLost
        expr: >-
          sum(rate(aureole_attempts_lost_total{retried="true", reason!="task.handed_back"}[15m]))
          / sum(rate(aureole_leases_granted_total[15m])) > 0.2
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of task attempts are lost and retried"
          runbook: "docs/operating/symptoms.md#aureoleattemptslost"
      - alert: AureoleArchiveAway
        expr: min(aureole_health_check{check="archive"}) < 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "a coordinator cannot use the archive"
          runbook: "docs/operating/symptoms.md#aureolearchiveaway"
      - alert: AureoleArchiveBehind
        expr: max(aureole_archive_lag_seconds) > 600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "PostgreSQL is {{ $value | humanizeDuration }} behind in archiving finished tasks"
          runbook: "docs/operating/symptoms.md#aureolearchivebehind"
      - alert: AureoleArchiveBufferFull
        expr: max(aureole_archive_waiting_tasks) / max(aureole_archive_waiting_tasks_max) > 0.8
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "the buffer of finished tasks is {{ $value | humanizePercentage }} full: at 100% submissions are refused"
          runbook: "docs/operating/symptoms.md#aureolearchivebufferfull"
      # The leader reports this check only while it fails.
      - alert: AureoleArchiveUnknown
        expr: min(aureole_health_check{check="archive_known"}) < 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "the archive database does not match this cluster: wrong database or an older copy"
          runbook: "docs/operating/symptoms.md#aureolearchiveunknown"
      - alert: AureoleReceiptsBehind
        expr: aureole_receipts_stored < on() group_left() (max(aureole_receipts_total) - 1000)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is missing entries of the log of proofs"
          runbook: "docs/operating/symptoms.md#aureolereceiptsbehind"
      - alert: AureoleBlobsMissing
        expr: aureole_blobs_missing > 0 unless aureole_blobs_missing == aureole_blobs_lost
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is missing {{ $value }} components, inputs or proofs"
          runbook: "docs/operating/symptoms.md#aureoleblobsmissing"
      - alert: AureoleBlobsLost
        expr: aureole_blobs_lost > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} finds {{ $value }} components, inputs or proofs on no coordinator"
          runbook: "docs/operating/symptoms.md#aureoleblobslost"
      - alert: AureoleBlobsRotten
        expr: increase(aureole_blobs_rotten_total[1d]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "the disk of {{ $labels.instance }} returned damaged data"
          runbook: "docs/operating/symptoms.md#aureoleblobsrotten"
      # Gateways also report these two checks of the leader. Only a coordinator's own report identifies it.
      - alert: AureoleReceiptsDamaged
        expr: aureole_health_check{check="receipts"} == 0 and on(instance) aureole_raft_is_leader
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "the log of proofs of {{ $labels.instance }} is damaged and could not be repaired"
          runbook: "docs/operating/symptoms.md#aureolereceiptsdamaged"
      - alert: AureoleDepotRefuses
        expr: aureole_health_check{check="depot"} == 0 and on(instance) aureole_raft_is_leader
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot store more data, or its disk or object store fails"
          runbook: "docs/operating/symptoms.md#aureoledepotrefuses"
      - alert: AureoleVerifierDown
        expr: aureole_health_check{check="verifier"} == 0 and on(instance) aureole_raft_is_leader
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot start the process that verifies proofs"
          runbook: "docs/operating/symptoms.md#aureoleverifierdown"
      - alert: AureoleStoreErrors
        expr: rate(aureole_store_failures_total[5m]) / rate(aureole_store_requests_total[5m]) > 0.05
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "the object store fails {{ $labels.operation }} requests of {{ $labels.instance }}"
          runbook: "docs/operating/symptoms.md#aureolestoreerrors"
      - alert: AureoleCacheAway
        expr: aureole_health_check{check="cache"} == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot reach Redis"
          runbook: "docs/operating/symptoms.md#aureolecacheaway"
      - alert: AureoleCertificateExpires
        expr: aureole_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "a certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: "docs/operating/symptoms.md#aureolecertificateexpires"
      # The cluster's time never goes back: a clock that is ahead ends tasks and keys too early.
      - alert: AureoleClockOff
        expr: aureole_clock_difference_seconds > 5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the clock of {{ $labels.instance }} and the cluster's time differ by {{ $value | humanizeDuration }}"
          runbook: "docs/operating/symptoms.md#aureoleclockoff"
      - alert: AureoleDiskFull
        expr: aureole_disk_free_bytes < aureole_disk_reserve_bytes
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot store more data: {{ $value | humanize1024 }}B are free"
          runbook: "docs/operating/symptoms.md#aureolediskfull"
      - alert: AureoleDiskFilling
        expr: predict_linear(aureole_disk_free_bytes[6h], 86400) < aureole_disk_reserve_bytes
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "the disk of {{ $labels.instance }} will be full within a day"
          runbook: "docs/operating/symptoms.md#aureolediskfilling"
      - alert: AureoleDiskFull
        expr: aureole_disk_free_inodes <= aureole_disk_reserve_inodes
        for: 1m
        labels: {severity: page, resource: inodes}
        annotations:
          summary: "{{ $labels.instance }} cannot store more files: {{ $value }} inodes are free"
          runbook: "docs/operating/symptoms.md#aureolediskfull"
      - alert: AureoleDiskFilling
        expr: predict_linear(aureole_disk_free_inodes[6h], 86400) < aureole_disk_reserve_inodes
        for: 30m
        labels: {severity: ticket, resource: inodes}
        annotations:
          summary: "the disk of {{ $labels.instance }} will be out of inodes within a day"
          runbook: "docs/operating/symptoms.md#aureolediskfilling"
      - alert: AureoleErrors
        expr: >-
          sum(rate(aureole_http_requests_total{status=~"5.."}[5m]))
          / sum(rate(aureole_http_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of all requests fail with a server error"
          runbook: "docs/operating/symptoms.md#aureoleerrors"
