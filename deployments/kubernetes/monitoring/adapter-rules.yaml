# For the chart prometheus-adapter, as values: the measure that the workers' autoscaler reads. The
# leader alone knows the queue, so the maximum over all coordinators is its value.
rules:
  default: false
  external:
    - seriesQuery: 'aureole_queue_seconds{namespace!=""}'
      resources:
        overrides:
          namespace: {resource: namespace}
      name: {as: aureole_queue_seconds}
      metricsQuery: 'max(sum by (pod) (<<.Series>>{<<.LabelMatchers>>}))'
