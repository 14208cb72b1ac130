# What Prometheus collects in the cluster of compose.yaml. The alerts expect the job's name.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: aureole
    static_configs:
      - targets:
          - coordinator-1:9464
          - coordinator-2:9464
          - coordinator-3:9464
          - gateway-1:9464
          - gateway-2:9464
          - worker-1:9464
          - worker-2:9464
    # The workers of `up --scale worker=N`.
    dns_sd_configs:
      - {names: [worker], type: A, port: 9464}
