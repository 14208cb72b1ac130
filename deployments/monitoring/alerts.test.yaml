# Tests each alert twice: firing and silent. Run `promtool test rules alerts.test.yaml`.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster wakes nobody
    interval: 1m
    input_series:
      - {series: 'up{job="aureole", instance="c1"}', values: "1x60"}
      - {series: 'aureole_build_info{instance="c1"}', values: "1x60"}
      - {series: 'aureole_raft_is_leader{instance="c1"}', values: "1x60"}
      - {series: 'aureole_raft_is_leader{instance="c2"}', values: "0x60"}
      - {series: 'aureole_raft_term{instance="c1"}', values: "3x60"}
      - {series: 'aureole_raft_lag_entries{instance="c1", member="2"}', values: "0+100x60"}
      - {series: 'aureole_ready{instance="c1"}', values: "1x60"}
      - {series: 'aureole_workers_joined{instance="c1"}', values: "2x60"}
      - {series: 'aureole_workers_available{instance="c1"}', values: "1x60"}
      - {series: 'aureole_workers_quarantined{instance="c1"}', values: "0x60"}
      - {series: 'aureole_workers_set_aside{instance="c1"}', values: "0x60"}
      - {series: 'aureole_worker_joined_slots{instance="c1", worker="w1"}', values: "1x60"}
      - {series: 'aureole_queue_tasks{instance="c1", tenant="acme", priority="5"}', values: "10x60"}
      - {series: 'aureole_queue_seconds{instance="c1", tenant="acme"}', values: "500x60"}
      - {series: 'aureole_queue_oldest_age_seconds{instance="c1", tenant="acme", priority="5"}', values: "100x60"}
      - {series: 'aureole_attempts_lost_total{instance="c1", reason="proof.invalid", retried="true"}', values: "0x60"}
      - {series: 'aureole_attempts_lost_total{instance="c1", reason="task.timeout", retried="true"}', values: "0+1x60"}
      - {series: 'aureole_leases_granted_total{instance="c1"}', values: "0+100x60"}
      - {series: 'aureole_archive_lag_seconds{instance="c1"}', values: "5x60"}
      - {series: 'aureole_archive_waiting_tasks{instance="c1"}', values: "2000x60"}
      - {series: 'aureole_archive_waiting_tasks_max{instance="c1"}', values: "20000x60"}
      - {series: 'aureole_receipts_total{instance="c1"}', values: "5000x60"}
      - {series: 'aureole_receipts_stored{instance="c2"}', values: "4900x60"}
      - {series: 'aureole_blobs_missing{instance="c1"}', values: "0x20 3x5 0x33"}
      - {series: 'aureole_blobs_rotten_total{instance="c1"}', values: "2x60"}
      - {series: 'aureole_health_check{instance="c1", check="receipts"}', values: "1x60"}
      - {series: 'aureole_health_check{instance="c1", check="depot"}', values: "1x60"}
      - {series: 'aureole_health_check{instance="c1", check="cache"}', values: "1x60"}
      # The test's clock starts at zero, so this certificate is valid for a year.
      - {series: 'aureole_certificate_expiry_timestamp_seconds{instance="c1", role="internal"}', values: "31536000x60"}
      - {series: 'aureole_clock_difference_seconds{instance="c1"}', values: "0.2x60"}
      - {series: 'aureole_disk_free_bytes{instance="c1"}', values: "9e9x60"}
      - {series: 'aureole_disk_reserve_bytes{instance="c1"}', values: "1e9x60"}
      - {series: 'aureole_disk_free_inodes{instance="c1"}', values: "1000000x60"}
      - {series: 'aureole_disk_reserve_inodes{instance="c1"}', values: "16384x60"}
      - {series: 'aureole_http_requests_total{instance="g1", status="200"}', values: "0+1000x60"}
      - {series: 'aureole_http_requests_total{instance="g1", status="503"}', values: "0+1x60"}
    alert_rule_test:
      - {alertname: AureoleAway, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleNothingCollected, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleNoLeader, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleElections, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleMemberBehind, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleNotReady, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleNoWorkers, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleQueueLong, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleTaskOld, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleProofRefused, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleProverFellBack, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleWorkerQuarantined, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleWorkerSetAside, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleAttemptsLost, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleArchiveBehind, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleArchiveBufferFull, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleArchiveUnknown, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleReceiptsBehind, eval_time: 55m, exp_alerts: []}
      # After an outage, a member needs minutes to catch up.
      - {alertname: AureoleBlobsMissing, eval_time: 25m, exp_alerts: []}
      - {alertname: AureoleBlobsMissing, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleBlobsRotten, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleReceiptsDamaged, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleDepotRefuses, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleCacheAway, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleCertificateExpires, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleClockOff, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleDiskFull, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleDiskFilling, eval_time: 55m, exp_alerts: []}
      - {alertname: AureoleErrors, eval_time: 55m, exp_alerts: []}
  - name: a cluster scales to zero, stays idle, and waits four minutes for its next worker
    interval: 1m
    input_series:
      - {series: 'up{job="aureole", instance="c1"}', values: "1x60"}
      - {series: 'up{job="aureole", instance="w1"}', values: "1x4 0 stale"}
      - {series: 'aureole_build_info{instance="c1"}', values: "1x60"}
      - {series: 'aureole_raft_is_leader{instance="c1"}', values: "1x60"}
      - {series: 'aureole_ready{instance="c1"}', values: "1x60"}
      - {series: 'aureole_health_check{instance="c1", check="workers"}', values: "1x4 0x48 1x6"}
      - {series: 'aureole_workers_available{instance="c1"}', values: "1x4 0x48 1x6"}
      - {series: 'aureole_worker_joined_slots{instance="c1", worker="w1"}', values: "1x4 stale"}
      - {series: 'aureole_queue_tasks{instance="c1", tenant="acme", priority="5"}', values: "_x50 1x3 stale"}
      - {series: 'aureole_queue_seconds{instance="c1", tenant="acme"}', values: "0x49 900x3 0x6"}
      - {series: 'aureole_leases_granted_total{instance="c1"}', values: "0 1 2x58"}
      - {series: 'aureole_attempts_lost_total{instance="c1", reason="task.handed_back", retried="true"}', values: "0 0 1x58"}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 60m, exp_samples: []}
  - name: a process that does not answer
    interval: 1m
    input_series:
      - {series: 'up{job="aureole", instance="c1"}', values: "1x5 0x20"}
    alert_rule_test:
      - {alertname: AureoleAway, eval_time: 7m, exp_alerts: []}
      - alertname: AureoleAway
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: "aureole", instance: "c1", severity: "page"}
            exp_annotations:
              summary: "c1 is unreachable: Prometheus cannot scrape it"
              runbook: "docs/operating/symptoms.md#aureoleaway"
  - name: nothing is collected
    interval: 1m
    input_series:
      - {series: 'up{job="aureole", instance="c1"}', values: "0x20"}
    alert_rule_test:
      - {alertname: AureoleNothingCollected, eval_time: 4m, exp_alerts: []}
      - alertname: AureoleNothingCollected
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: "page"}
            exp_annotations:
              summary: "Prometheus has no metrics from any node of the cluster"
              runbook: "docs/operating/symptoms.md#aureolenothingcollected"
  - name: nobody leads
    interval: 1m
    input_series:
      - {series: 'aureole_raft_is_leader{instance="c1"}', values: "1x5 0x20"}
      - {series: 'aureole_raft_is_leader{instance="c2"}', values: "0x25"}
    alert_rule_test:
      - {alertname: AureoleNoLeader, eval_time: 5m, exp_alerts: []}
      - alertname: AureoleNoLeader
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: "page"}
            exp_annotations:
              summary: "the cluster has no leader and cannot serve requests"
              runbook: "docs/operating/symptoms.md#aureolenoleader"
  - name: only a gateway is left
    interval: 1m
    input_series:
      - {series: 'aureole_raft_is_leader{instance="c1"}', values: "1x5 stale"}
      - {series: 'aureole_build_info{instance="g1"}', values: "1x20"}
    alert_rule_test:
      - alertname: AureoleNoLeader
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: "page"}
            exp_annotations:
              summary: "the cluster has no leader and cannot serve requests"
              runbook: "docs/operating/symptoms.md#aureolenoleader"
  - name: the archive is down, and the store refuses a tenth of the writes and one read
    interval: 1m
    input_series:
      - {series: 'aureole_health_check{instance="c1", check="archive"}', values: "1 0x20"}
      - {series: 'aureole_store_requests_total{instance="c1", operation="put"}', values: "0+100x20"}
      - {series: 'aureole_store_failures_total{instance="c1", operation="put"}', values: "0+10x20"}
      - {series: 'aureole_store_requests_total{instance="c1", operation="get"}', values: "0+1x20"}
      - {series: 'aureole_store_failures_total{instance="c1", operation="get"}', values: "0x8 1x12"}
    alert_rule_test:
      - {alertname: AureoleArchiveAway, eval_time: 5m, exp_alerts: []}
      - alertname: AureoleArchiveAway
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: "ticket"}
            exp_annotations:
              summary: "a coordinator cannot use the archive"
              runbook: "docs/operating/symptoms.md#aureolearchiveaway"
      - alertname: AureoleStoreErrors
        eval_time: 12m
        exp_alerts:
          - exp_labels: {instance: "c1", operation: "put", severity: "ticket"}
            exp_annotations:
              summary: "the object store fails put requests of c1"
              runbook: "docs/operating/symptoms.md#aureolestoreerrors"
  - name: one election after the other
    interval: 1m
    input_series:
      - {series: 'aureole_raft_term{instance="c1"}', values: "1x10 2 3 4 5 6x20"}
    alert_rule_test:
      - {alertname: AureoleElections, eval_time: 12m, exp_alerts: []}
      - alertname: AureoleElections
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: "ticket"}
            exp_annotations:
              summary: "5 elections within 15 minutes"
              runbook: "docs/operating/symptoms.md#aureoleelections"
  - name: a member falls behind
    interval: 1m
    input_series:
      - {series: 'aureole_raft_lag_entries{instance="c1", member="2"}', values: "0+5000x20"}
    alert_rule_test:
      - {alertname: AureoleMemberBehind, eval_time: 6m, exp_alerts: []}
      - alertname: AureoleMemberBehind
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "c1", member: "2", severity: "ticket"}
            exp_annotations:
              summary: "coordinator 2 is 50000 log entries behind the leader"
              runbook: "docs/operating/symptoms.md#aureolememberbehind"
  - name: a gateway that is not ready
    interval: 1m
    input_series:
      - {series: 'aureole_ready{instance="g1"}', values: "1x3 0x20"}
    alert_rule_test:
      - {alertname: AureoleNotReady, eval_time: 5m, exp_alerts: []}
      - alertname: AureoleNotReady
        eval_time: 8m
        exp_alerts:
          - exp_labels: {instance: "g1", severity: "page"}
            exp_annotations:
              summary: "g1 is not ready: see its /health/ready for the reason"
              runbook: "docs/operating/symptoms.md#aureolenotready"
  - name: tasks wait and no worker takes any, those that are joined drain or are in quarantine
    interval: 1m
    input_series:
      - {series: 'aureole_workers_joined{instance="c1"}', values: "2x25"}
      - {series: 'aureole_workers_available{instance="c1"}', values: "2x5 0x20"}
      - {series: 'aureole_queue_tasks{instance="c1", tenant="acme", priority="5"}', values: "3x20"}
    alert_rule_test:
      - {alertname: AureoleNoWorkers, eval_time: 9m, exp_alerts: []}
      - alertname: AureoleNoWorkers
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: "page"}
            exp_annotations:
              summary: "tasks are queued, but no worker is available"
              runbook: "docs/operating/symptoms.md#aureolenoworkers"
  - name: a queue of an hour for each of two slots
    interval: 1m
    input_series:
      - {series: 'aureole_queue_seconds{instance="c1", tenant="acme"}', values: "7200x30"}
      - {series: 'aureole_worker_joined_slots{instance="c1", worker="w1"}', values: "1x30"}
      - {series: 'aureole_worker_joined_slots{instance="c1", worker="w2"}', values: "1x30"}
    alert_rule_test:
      - {alertname: AureoleQueueLong, eval_time: 9m, exp_alerts: []}
      - alertname: AureoleQueueLong
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: "ticket"}
            exp_annotations:
              summary: "the queued tasks will take 1h 0m 0s with the current workers"
              runbook: "docs/operating/symptoms.md#aureolequeuelong"
  - name: a task that nobody takes
    interval: 1m
    input_series:
      - {series: 'aureole_queue_oldest_age_seconds{instance="c1", tenant="acme", priority="0"}', values: "0+60x60"}
    alert_rule_test:
      - {alertname: AureoleTaskOld, eval_time: 30m, exp_alerts: []}
      - alertname: AureoleTaskOld
        eval_time: 40m
        exp_alerts:
          - exp_labels: {tenant: "acme", severity: "ticket"}
            exp_annotations:
              summary: "a task of acme has waited for 40m 0s"
              runbook: "docs/operating/symptoms.md#aureoletaskold"
  - name: a proof that does not verify
    interval: 1m
    input_series:
      - {series: 'aureole_attempts_lost_total{instance="c1", reason="proof.invalid", retried="true"}', values: "0x5 1x20"}
    alert_rule_test:
      - {alertname: AureoleProofRefused, eval_time: 4m, exp_alerts: []}
      - alertname: AureoleProofRefused
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: "page"}
            exp_annotations:
              summary: "a worker delivered an invalid proof"
              runbook: "docs/operating/symptoms.md#aureoleproofrefused"
  - name: a proof that stock halo2 made again
    interval: 1m
    input_series:
      - {series: 'aureole_worker_stock_fallbacks_total{instance="w1"}', values: "0x5 1x20"}
    alert_rule_test:
      - {alertname: AureoleProverFellBack, eval_time: 4m, exp_alerts: []}
      - alertname: AureoleProverFellBack
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: "ticket"}
            exp_annotations:
              summary: "a proof of Aureole's prover was invalid, and stock halo2 made it again"
              runbook: "docs/operating/symptoms.md#aureoleproverfellback"
  - name: a worker in quarantine
    interval: 1m
    input_series:
      - {series: 'aureole_workers_quarantined{instance="c1"}', values: "0x5 1x20"}
    alert_rule_test:
      - {alertname: AureoleWorkerQuarantined, eval_time: 4m, exp_alerts: []}
      - alertname: AureoleWorkerQuarantined
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: "page"}
            exp_annotations:
              summary: "1 workers are in quarantine for invalid proofs"
              runbook: "docs/operating/symptoms.md#aureoleworkerquarantined"
  - name: a worker that stays set aside
    interval: 1m
    input_series:
      - {series: 'aureole_workers_set_aside{instance="c1"}', values: "0x5 1x20"}
    alert_rule_test:
      - {alertname: AureoleWorkerSetAside, eval_time: 8m, exp_alerts: []}
      - alertname: AureoleWorkerSetAside
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: "ticket"}
            exp_annotations:
              summary: "1 workers are set aside because their attempts keep failing"
              runbook: "docs/operating/symptoms.md#aureoleworkersetaside"
  - name: half of the attempts are lost
    interval: 1m
    input_series:
      - {series: 'aureole_attempts_lost_total{instance="c1", reason="lease.expired", retried="true"}', values: "0+5x60"}
      - {series: 'aureole_leases_granted_total{instance="c1"}', values: "0+10x60"}
    alert_rule_test:
      - alertname: AureoleAttemptsLost
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: "ticket"}
            exp_annotations:
              summary: "50% of task attempts are lost and retried"
              runbook: "docs/operating/symptoms.md#aureoleattemptslost"
  - name: the archive is away
    interval: 1m
    input_series:
      - {series: 'aureole_archive_lag_seconds{instance="c1"}', values: "0+60x60"}
    alert_rule_test:
      - {alertname: AureoleArchiveBehind, eval_time: 10m, exp_alerts: []}
      - alertname: AureoleArchiveBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: "ticket"}
            exp_annotations:
              summary: "PostgreSQL is 20m 0s behind in archiving finished tasks"
              runbook: "docs/operating/symptoms.md#aureolearchivebehind"
  - name: the buffer of finished tasks fills
    interval: 1m
    input_series:
      - {series: 'aureole_archive_waiting_tasks{instance="c1"}', values: "0+1000x60"}
      - {series: 'aureole_archive_waiting_tasks_max{instance="c1"}', values: "20000x60"}
    alert_rule_test:
      - {alertname: AureoleArchiveBufferFull, eval_time: 16m, exp_alerts: []}
      - alertname: AureoleArchiveBufferFull
        eval_time: 23m
        exp_alerts:
          - exp_labels: {severity: "page"}
            exp_annotations:
              summary: "the buffer of finished tasks is 115% full: at 100% submissions are refused"
              runbook: "docs/operating/symptoms.md#aureolearchivebufferfull"
  - name: a member lacks leaves
    interval: 1m
    input_series:
      - {series: 'aureole_receipts_total{instance="c1"}', values: "5000x60"}
      - {series: 'aureole_receipts_stored{instance="c2"}', values: "100x60"}
    alert_rule_test:
      - {alertname: AureoleReceiptsBehind, eval_time: 5m, exp_alerts: []}
      - alertname: AureoleReceiptsBehind
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: "c2", severity: "ticket"}
            exp_annotations:
              summary: "c2 is missing entries of the log of proofs"
              runbook: "docs/operating/symptoms.md#aureolereceiptsbehind"
  - name: a member that does not get what it lacks
    interval: 1m
    input_series:
      - {series: 'aureole_blobs_missing{instance="c2"}', values: "0x3 12x30"}
    alert_rule_test:
      - {alertname: AureoleBlobsMissing, eval_time: 15m, exp_alerts: []}
      - alertname: AureoleBlobsMissing
        eval_time: 25m
        exp_alerts:
          - exp_labels: {instance: "c2", severity: "ticket"}
            exp_annotations:
              summary: "c2 is missing 12 components, inputs or proofs"
              runbook: "docs/operating/symptoms.md#aureoleblobsmissing"
  - name: blobs that no member has, for which waiting does not help
    interval: 1m
    input_series:
      - {series: 'aureole_blobs_missing{instance="c2"}', values: "0x3 8x30"}
      - {series: 'aureole_blobs_lost{instance="c2"}', values: "0x3 8x30"}
    alert_rule_test:
      - {alertname: AureoleBlobsLost, eval_time: 6m, exp_alerts: []}
      - {alertname: AureoleBlobsMissing, eval_time: 25m, exp_alerts: []}
      - alertname: AureoleBlobsLost
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "c2", severity: "page"}
            exp_annotations:
              summary: "c2 finds 8 components, inputs or proofs on no coordinator"
              runbook: "docs/operating/symptoms.md#aureoleblobslost"
  - name: a disk on which blobs rot
    interval: 1m
    input_series:
      - {series: 'aureole_blobs_rotten_total{instance="c2"}', values: "0x10 1x20"}
    alert_rule_test:
      - {alertname: AureoleBlobsRotten, eval_time: 8m, exp_alerts: []}
      - alertname: AureoleBlobsRotten
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: "c2", severity: "ticket"}
            exp_annotations:
              summary: "the disk of c2 returned damaged data"
              runbook: "docs/operating/symptoms.md#aureoleblobsrotten"
  - name: a log of proofs that does not mend, which a gateway tells of its leader too
    interval: 1m
    input_series:
      - {series: 'aureole_raft_is_leader{instance="c1"}', values: "1x20"}
      - {series: 'aureole_health_check{instance="c1", check="receipts"}', values: "1x3 0x20"}
      - {series: 'aureole_health_check{instance="g1", check="receipts"}', values: "1x3 0x20"}
    alert_rule_test:
      - {alertname: AureoleReceiptsDamaged, eval_time: 8m, exp_alerts: []}
      - alertname: AureoleReceiptsDamaged
        eval_time: 11m
        exp_alerts:
          - exp_labels: {instance: "c1", check: "receipts", severity: "page"}
            exp_annotations:
              summary: "the log of proofs of c1 is damaged and could not be repaired"
              runbook: "docs/operating/symptoms.md#aureolereceiptsdamaged"
  - name: a disk that does not answer, which a gateway tells of its leader too
    interval: 1m
    input_series:
      - {series: 'aureole_raft_is_leader{instance="c1"}', values: "1x20"}
      - {series: 'aureole_health_check{instance="c1", check="depot"}', values: "1x3 0x20"}
      - {series: 'aureole_health_check{instance="g1", check="depot"}', values: "1x3 0x20"}
    alert_rule_test:
      - {alertname: AureoleDepotRefuses, eval_time: 5m, exp_alerts: []}
      - alertname: AureoleDepotRefuses
        eval_time: 8m
        exp_alerts:
          - exp_labels: {instance: "c1", check: "depot", severity: "page"}
            exp_annotations:
              summary: "c1 cannot store more data, or its disk or object store fails"
              runbook: "docs/operating/symptoms.md#aureoledepotrefuses"
  - name: a follower that cannot start its verifier
    interval: 1m
    input_series:
      - {series: 'aureole_raft_is_leader{instance="c1"}', values: "0x20"}
      - {series: 'aureole_health_check{instance="c1", check="verifier"}', values: "_x3 0x20"}
    alert_rule_test:
      - {alertname: AureoleVerifierDown, eval_time: 4m, exp_alerts: []}
      - alertname: AureoleVerifierDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {instance: "c1", check: "verifier", severity: "page"}
            exp_annotations:
              summary: "c1 cannot start the process that verifies proofs"
              runbook: "docs/operating/symptoms.md#aureoleverifierdown"
  - name: a database that is not the one that history is in
    interval: 1m
    input_series:
      - {series: 'aureole_health_check{instance="c1", check="archive_known"}', values: "_x3 0x20"}
      - {series: 'aureole_health_check{instance="g1", check="archive_known"}', values: "_x3 0x20"}
    alert_rule_test:
      - {alertname: AureoleArchiveUnknown, eval_time: 4m, exp_alerts: []}
      - alertname: AureoleArchiveUnknown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: "page"}
            exp_annotations:
              summary: "the archive database does not match this cluster: wrong database or an older copy"
              runbook: "docs/operating/symptoms.md#aureolearchiveunknown"
  - name: a gateway without its cache
    interval: 1m
    input_series:
      - {series: 'aureole_health_check{instance="g1", check="cache"}', values: "1x3 0x20"}
      - {series: 'aureole_health_check{instance="g1", check="workers"}', values: "0x23"}
    alert_rule_test:
      - {alertname: AureoleCacheAway, eval_time: 8m, exp_alerts: []}
      - alertname: AureoleCacheAway
        eval_time: 11m
        exp_alerts:
          - exp_labels: {instance: "g1", check: "cache", severity: "ticket"}
            exp_annotations:
              summary: "g1 cannot reach Redis"
              runbook: "docs/operating/symptoms.md#aureolecacheaway"
  - name: a certificate with less than thirty days left
    interval: 1m
    input_series:
      # The test's clock begins at zero: thirty days and half an hour.
      - {series: 'aureole_certificate_expiry_timestamp_seconds{instance="w1", role="internal"}', values: "2593800x60"}
      - {series: 'aureole_certificate_expiry_timestamp_seconds{instance="g1", role="public"}', values: "31536000x60"}
    alert_rule_test:
      - {alertname: AureoleCertificateExpires, eval_time: 30m, exp_alerts: []}
      - alertname: AureoleCertificateExpires
        eval_time: 50m
        exp_alerts:
          - exp_labels: {instance: "w1", role: "internal", severity: "ticket"}
            exp_annotations:
              summary: "a certificate of w1 expires in 29d 23h 40m 0s"
              runbook: "docs/operating/symptoms.md#aureolecertificateexpires"
  - name: a clock that is off
    interval: 1m
    input_series:
      - {series: 'aureole_clock_difference_seconds{instance="c2"}', values: "0.2x5 90x20"}
    alert_rule_test:
      - {alertname: AureoleClockOff, eval_time: 9m, exp_alerts: []}
      - alertname: AureoleClockOff
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: "c2", severity: "ticket"}
            exp_annotations:
              summary: "the clock of c2 and the cluster's time differ by 1m 30s"
              runbook: "docs/operating/symptoms.md#aureoleclockoff"
  - name: a full disk
    interval: 1m
    input_series:
      - {series: 'aureole_disk_free_bytes{instance="c1"}', values: "536870912x20"}
      - {series: 'aureole_disk_reserve_bytes{instance="c1"}', values: "1073741824x20"}
    alert_rule_test:
      - alertname: AureoleDiskFull
        eval_time: 5m
        exp_alerts:
          - exp_labels: {instance: "c1", severity: "page"}
            exp_annotations:
              summary: "c1 cannot store more data: 512MiB are free"
              runbook: "docs/operating/symptoms.md#aureolediskfull"
  - name: a disk that is full within a day
    interval: 1m
    input_series:
      - {series: 'aureole_disk_free_bytes{instance="c1"}', values: "9e9-10000000x480"}
      - {series: 'aureole_disk_reserve_bytes{instance="c1"}', values: "1e9x480"}
    alert_rule_test:
      - alertname: AureoleDiskFilling
        eval_time: 7h
        exp_alerts:
          - exp_labels: {instance: "c1", severity: "ticket"}
            exp_annotations:
              summary: "the disk of c1 will be full within a day"
              runbook: "docs/operating/symptoms.md#aureolediskfilling"
  - name: a disk without inodes
    interval: 1m
    input_series:
      - {series: 'aureole_disk_free_inodes{instance="c1"}', values: "16384x20"}
      - {series: 'aureole_disk_reserve_inodes{instance="c1"}', values: "16384x20"}
    alert_rule_test:
      - alertname: AureoleDiskFull
        eval_time: 5m
        exp_alerts:
          - exp_labels: {instance: "c1", severity: "page", resource: "inodes"}
            exp_annotations:
              summary: "c1 cannot store more files: 16384 inodes are free"
              runbook: "docs/operating/symptoms.md#aureolediskfull"
  - name: a disk that is out of inodes within a day, at one proof a second
    interval: 1m
    input_series:
      - {series: 'aureole_disk_free_inodes{instance="c1"}', values: "200000-120x480"}
      - {series: 'aureole_disk_reserve_inodes{instance="c1"}', values: "16384x480"}
    alert_rule_test:
      - alertname: AureoleDiskFilling
        eval_time: 7h
        exp_alerts:
          - exp_labels: {instance: "c1", severity: "ticket", resource: "inodes"}
            exp_annotations:
              summary: "the disk of c1 will be out of inodes within a day"
              runbook: "docs/operating/symptoms.md#aureolediskfilling"
  - name: a tenth of all requests fail
    interval: 1m
    input_series:
      - {series: 'aureole_http_requests_total{instance="g1", status="200"}', values: "0+90x60"}
      - {series: 'aureole_http_requests_total{instance="g1", status="503"}', values: "0+10x60"}
    alert_rule_test:
      - alertname: AureoleErrors
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: "page"}
            exp_annotations:
              summary: "10% of all requests fail with a server error"
              runbook: "docs/operating/symptoms.md#aureoleerrors"
