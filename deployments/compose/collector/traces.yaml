# OTLP in, OTLP out to Jaeger.
receivers:
  otlp:
    protocols:
      grpc: {endpoint: "0.0.0.0:4317"}
processors:
  memory_limiter: {check_interval: 1s, limit_mib: 256}
  batch: {}
exporters:
  otlp_grpc:
    endpoint: jaeger:4317
    tls: {insecure: true}
service:
  telemetry: {metrics: {level: none}}
  pipelines:
    traces: {receivers: [otlp], processors: [memory_limiter, batch], exporters: [otlp_grpc]}
