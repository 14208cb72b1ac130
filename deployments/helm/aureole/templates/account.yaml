{{- if .Values.serviceAccount.create }}
# No process asks the Kubernetes API: the account is for what a cluster ties to accounts, such as a registry's
# password or a security constraint.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Values.serviceAccount.name | default "aureole" }}
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
{{- if .Values.coordinator.serviceAccount.create }}
---
# Carries the coordinators' role in the object store. No other pod uses it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "aureole.coordinator.account" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "coordinator" }}
  {{- with .Values.coordinator.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
