# Grafana's data sources: metrics, traces and, with the profile `logs`, logs.
apiVersion: 1
datasources:
  - {name: Prometheus, uid: prometheus, type: prometheus, access: proxy, url: "http://prometheus:9090", isDefault: true}
  - {name: Jaeger, uid: jaeger, type: jaeger, access: proxy, url: "http://jaeger:16686"}
  - {name: Loki, uid: loki, type: loki, access: proxy, url: "http://loki:3100"}
