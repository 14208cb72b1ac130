# What the pods may send and receive. Everything else is dropped.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-default
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: aureole}}
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        {{- range .Values.dns.namespaces }}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ . }}}}
        {{- end }}
        {{- range .Values.dns.networks }}
        - ipBlock: {cidr: {{ . | quote }}}
        {{- end }}
      ports:
        {{- range .Values.dns.ports }}
        - {protocol: UDP, port: {{ . }}}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
    - to:
        - podSelector: {matchLabels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}}
      ports:
        - {protocol: TCP, port: 7400}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-coordinator
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {app.kubernetes.io/name: aureole}}
      ports:
        - {protocol: TCP, port: 7400}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-gateway
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: gateway}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: gateway}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {{ toJson .Values.gateway.clientLabels }}}
        {{- if (.Values.apply).file }}
        - podSelector: {matchLabels: {{ include "aureole.labels" "apply" }}}
        {{- end }}
        {{- range .Values.gateway.clientNamespaces }}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ . }}}}
        {{- end }}
      ports:
        - {protocol: TCP, port: 8080}
{{- with include "aureole.archive.url" . }}
---
# The leader writes history; any coordinator may lead.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-to-archive
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "aureole.labels" "coordinator" }}
spec:
  podSelector: {matchLabels: {{ include "aureole.labels" "coordinator" }}}
  policyTypes: [Egress]
  egress:
    - to:
        {{- include "aureole.peer" (dict "root" $ "component" "postgres") | nindent 8 }}
      ports:
        - {protocol: TCP, port: {{ include "aureole.port" (dict "url" . "usual" "5432") }}}
{{- end }}
{{- with include "aureole.cache.url" . }}
---
# Gateways count rates together, coordinators keep documents and locks.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-to-cache
  namespace: {{ $.Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: aureole}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [coordinator, gateway]}
  policyTypes: [Egress]
  egress:
    - to:
        {{- include "aureole.peer" (dict "root" $ "component" "redis") | nindent 8 }}
      ports:
        - {protocol: TCP, port: {{ include "aureole.port" (dict "url" . "usual" "6379") }}}
{{- end }}
{{- with .Values.objectStore }}
{{- if .url }}
{{- $endpoint := .endpoint | default "" }}
---
# Coordinators keep blobs in the object store. With `direct`, workers use presigned URLs of it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-to-store
  namespace: {{ $.Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: aureole}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [coordinator{{ if .direct }}, worker{{ end }}]}
  policyTypes: [Egress]
  egress:
    - to:
        {{- range .networks }}
        - ipBlock: {cidr: {{ . | quote }}}
        {{- end }}
        {{- range .namespaces }}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ . | quote }}}}
        {{- end }}
        {{- if not (or .networks .namespaces) }}
        {{- include "aureole.public" $ | nindent 8 }}
        {{- end }}
      ports:
        - {protocol: TCP, port: {{ include "aureole.port" (dict "url" $endpoint "usual" (hasPrefix "http://" $endpoint | ternary "80" "443")) }}}
{{- if not .existingSecret }}
---
# Coordinators get their role's credentials from the agent of EKS Pod Identity, or from AWS STS.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-to-credentials
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "aureole.labels" "coordinator" }}
spec:
  podSelector: {matchLabels: {{ include "aureole.labels" "coordinator" }}}
  policyTypes: [Egress]
  egress:
    - to:
        - ipBlock: {cidr: 169.254.170.23/32}
        - ipBlock: {cidr: "fd00:ec2::23/128"}
      ports:
        - {protocol: TCP, port: 80}
    {{- /* STS serves a role that an annotation names. The chart cannot see the annotations of an existing account. */}}
    {{- if or $.Values.coordinator.serviceAccount.annotations (not $.Values.coordinator.serviceAccount.create) }}
    - to:
        {{- include "aureole.public" $ | nindent 8 }}
      ports:
        - {protocol: TCP, port: 443}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.traces.endpoint }}
---
# Every process sends spans to the collector.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-to-collector
  namespace: {{ $.Release.Namespace }}
  labels: {app.kubernetes.io/name: aureole}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: aureole}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [coordinator, gateway, worker]}
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ $.Values.traces.namespace }}}}
      ports:
        - {protocol: TCP, port: {{ splitList ":" . | last }}}
{{- end }}
{{- if .Values.webhooks.enabled }}
---
# The leader delivers webhooks; any coordinator may lead.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-to-receivers
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "coordinator" }}
spec:
  podSelector: {matchLabels: {{ include "aureole.labels" "coordinator" }}}
  policyTypes: [Egress]
  egress:
    - to:
        {{- include "aureole.public" . | nindent 8 }}
        {{- range .Values.webhooks.allow }}
        - ipBlock: {cidr: {{ . | quote }}}
        {{- end }}
      ports:
        {{- range .Values.webhooks.ports }}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
{{- end }}
{{- with .Values.tokens.issuer }}
---
# Gateways ask the identity provider for the keys that its tokens are signed with.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-to-issuer
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "aureole.labels" "gateway" }}
spec:
  podSelector: {matchLabels: {{ include "aureole.labels" "gateway" }}}
  policyTypes: [Egress]
  egress:
    - to:
        {{- with $.Values.tokens.network }}
        - ipBlock: {cidr: {{ . | quote }}}
        {{- else }}
        {{- include "aureole.public" $ | nindent 8 }}
        {{- end }}
      ports:
        - {protocol: TCP, port: {{ include "aureole.port" (dict "url" . "usual" "443") }}}
{{- end }}
