{{- if .Values.monitoring.enabled }}
# What Prometheus collects: /metrics of every pod, on a port of its own that no service leads to.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: aureole
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole}
spec:
  # The alerts know the job by this name.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {app.kubernetes.io/name: aureole}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [coordinator, gateway, worker]}
  podMetricsEndpoints:
    - {port: metrics, path: /metrics, interval: 15s, scrapeTimeout: 10s}
---
# Allows Prometheus to reach that port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-from-monitoring
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: aureole}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [coordinator, gateway, worker]}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ .Values.monitoring.namespace }}}}
      ports:
        - {protocol: TCP, port: 9464}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: aureole
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole}
spec:
  {{- .Files.Get "alerts.yaml" | nindent 2 }}
{{- end }}
