# Tests how many workers the chart's query for KEDA wants. `check.sh helm` records that query as `wanted`.
rule_files: [wanted.json]
tests:
  - name: an idle cluster needs no worker
    input_series:
      - {series: 'aureole_workers_busy{namespace="aureole-staging", pod="c1"}', values: "0"}
      - {series: 'aureole_queue_seconds{namespace="aureole-staging", pod="c1", tenant="a"}', values: "0"}
      - {series: 'aureole_tasks_unfinished{namespace="aureole-staging", pod="c1"}', values: "0"}
    promql_expr_test: [{expr: wanted, exp_samples: [{labels: wanted, value: 0}]}]
  - name: one short task starts a worker
    input_series:
      - {series: 'aureole_workers_busy{namespace="aureole-staging", pod="c1"}', values: "0"}
      - {series: 'aureole_queue_seconds{namespace="aureole-staging", pod="c1", tenant="a"}', values: "0.1"}
      - {series: 'aureole_tasks_unfinished{namespace="aureole-staging", pod="c1"}', values: "1"}
    promql_expr_test: [{expr: wanted, exp_samples: [{labels: wanted, value: 1}]}]
  - name: a task that waits for its circuit keeps a worker
    input_series:
      - {series: 'aureole_workers_busy{namespace="aureole-staging", pod="c1"}', values: "0"}
      - {series: 'aureole_queue_seconds{namespace="aureole-staging", pod="c1", tenant="a"}', values: "0"}
      - {series: 'aureole_tasks_unfinished{namespace="aureole-staging", pod="c1"}', values: "1"}
    promql_expr_test: [{expr: wanted, exp_samples: [{labels: wanted, value: 1}]}]
  - name: running proofs keep their workers when the queue is empty
    input_series:
      - {series: 'aureole_workers_busy{namespace="aureole-staging", pod="c1"}', values: "3"}
      - {series: 'aureole_queue_seconds{namespace="aureole-staging", pod="c1", tenant="a"}', values: "0"}
      - {series: 'aureole_tasks_unfinished{namespace="aureole-staging", pod="c1"}', values: "3"}
    promql_expr_test: [{expr: wanted, exp_samples: [{labels: wanted, value: 3}]}]
  - name: each minute of the queue adds a worker
    input_series:
      - {series: 'aureole_workers_busy{namespace="aureole-staging", pod="c1"}', values: "2"}
      - {series: 'aureole_queue_seconds{namespace="aureole-staging", pod="c1", tenant="a"}', values: "240"}
      - {series: 'aureole_queue_seconds{namespace="aureole-staging", pod="c1", tenant="b"}', values: "360"}
      - {series: 'aureole_tasks_unfinished{namespace="aureole-staging", pod="c1"}', values: "500"}
    promql_expr_test: [{expr: wanted, exp_samples: [{labels: wanted, value: 12}]}]
  - name: two proofs of an hour need only two workers
    input_series:
      - {series: 'aureole_workers_busy{namespace="aureole-staging", pod="c1"}', values: "0"}
      - {series: 'aureole_queue_seconds{namespace="aureole-staging", pod="c1", tenant="a"}', values: "7200"}
      - {series: 'aureole_tasks_unfinished{namespace="aureole-staging", pod="c1"}', values: "2"}
    promql_expr_test: [{expr: wanted, exp_samples: [{labels: wanted, value: 2}]}]
  - name: without a leader in its namespace there is no answer
    input_series:
      - {series: 'aureole_workers_busy{namespace="other", pod="c1"}', values: "5"}
      - {series: 'aureole_queue_seconds{namespace="other", pod="c1"}', values: "5"}
      - {series: 'aureole_tasks_unfinished{namespace="other", pod="c1"}', values: "5"}
    promql_expr_test: [{expr: wanted, exp_samples: []}]
