{{/* What several objects have in common. */}}

{{- define "aureole.labels" -}}
{app.kubernetes.io/name: aureole, app.kubernetes.io/component: {{ . }}}
{{- end }}

{{- define "aureole.address" -}}
aureole-coordinator-{{ . }}.aureole-coordinator:7400
{{- end }}

{{/* The address of PostgreSQL, of its own or of yours; nothing if there is none. */}}
{{- define "aureole.archive.url" -}}
{{- if .Values.services.own }}postgres://aureole@aureole-postgres:5432/aureole?sslmode=disable
{{- else }}{{ .Values.archive.url | default "" }}{{ end }}
{{- end }}

{{- define "aureole.cache.url" -}}
{{- if .Values.services.own }}redis://aureole-redis:6379
{{- else }}{{ .Values.cache.url | default "" }}{{ end }}
{{- end }}

{{/* The port of an address, or the one that such servers have. */}}
{{- define "aureole.port" -}}
{{ (urlParse .url).host | regexFind ":[0-9]+$" | trimPrefix ":" | default .usual }}
{{- end }}

{{/* Not empty if there is a password to mount. */}}
{{- define "aureole.services" -}}
{{ include "aureole.archive.url" . }}{{ include "aureole.cache.url" . }}
{{- end }}

{{/* Where the pods of a component of its own, or servers of yours, are found by a network policy. */}}
{{- define "aureole.peer" -}}
{{- if .root.Values.services.own -}}
- podSelector: {matchLabels: {{ include "aureole.labels" .component }}}
{{- else -}}
- ipBlock: {cidr: {{ .root.Values.services.network | quote }}}
{{- end }}
{{- end }}

{{/* The public internet, for a network policy. */}}
{{- define "aureole.public" -}}
- ipBlock:
    cidr: 0.0.0.0/0
    except: [0.0.0.0/8, 10.0.0.0/8, 100.64.0.0/10, 127.0.0.0/8, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16, 224.0.0.0/3]
- ipBlock: {cidr: "2000::/3"}
{{- end }}

{{/* The values of `pods`, with those of a component over them: maps are merged, lists take the place of lists. */}}
{{- define "aureole.pods" -}}
{{- $own := dig .component "pods" dict (pick .root.Values "coordinator" "gateway" "worker" "apply") }}
{{- /* A job that mounts a coordinator's volume must fit that pod's machine and user. */}}
{{- if and (eq .component "apply") (.root.Values.apply).ceremonies }}
{{- $fit := pick (.root.Values.coordinator.pods | default dict) "nodeSelector" "tolerations" "securityContext" }}
{{- $own = mergeOverwrite (deepCopy $fit) (deepCopy $own) }}
{{- end }}
{{- mergeOverwrite (deepCopy .root.Values.pods) (deepCopy $own) | toJson }}
{{- end }}

{{/* The metadata of a pod. The checksum restarts the pods when the configuration changes. */}}
{{- define "aureole.metadata" -}}
{{- $pods := include "aureole.pods" . | fromJson }}
{{- $labels := merge (include "aureole.labels" .component | fromYaml) $pods.labels }}
{{- $annotations := $pods.annotations }}
{{- if hasKey .root.Values .component }}
{{- $config := include (print .root.Template.BasePath "/config.yaml") .root }}
{{- $annotations = merge (dict "checksum/config" (sha256sum $config)) $annotations }}
{{- end }}
labels: {{ toJson $labels }}
{{- with $annotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The account of all pods; empty for the namespace's default. */}}
{{- define "aureole.account" -}}
{{- with .Values.serviceAccount }}{{ .name | default (ternary "aureole" "" .create) }}{{ end }}
{{- end }}

{{/* The coordinators' own account; empty if they use that of all pods. */}}
{{- define "aureole.coordinator.account" -}}
{{- $account := .Values.coordinator.serviceAccount }}
{{- $name := $account.name | default (ternary "aureole-coordinator" "" $account.create) }}
{{- if eq $name (include "aureole.account" . | default "default") }}
{{- fail (printf "coordinator.serviceAccount: workers and gateways also use the account %s, and would get its role; choose another name" $name) }}
{{- end }}
{{- if and $account.annotations (not $account.create) }}
{{- fail "coordinator.serviceAccount.annotations apply only to an account that the chart makes; set coordinator.serviceAccount.create" }}
{{- end }}
{{- $name }}
{{- end }}

{{/* What is the same in the specification of each pod. */}}
{{- define "aureole.pod" -}}
{{- $pods := include "aureole.pods" . | fromJson }}
automountServiceAccountToken: false
enableServiceLinks: false
{{- $own := eq .component "coordinator" | ternary (include "aureole.coordinator.account" .root) "" }}
{{- with $own | default (include "aureole.account" .root) }}
serviceAccountName: {{ . }}
{{- end }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $pods $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- if hasKey .root.Values .component }}
securityContext: {{ toJson $pods.securityContext }}
{{- end }}
{{- end }}

{{- define "aureole.worker.resources" -}}
{{- $resources := deepCopy .Values.worker.resources }}
{{- with .Values.worker.gpus }}{{ $_ := set $resources.limits "nvidia.com/gpu" (int .) }}{{ end }}
{{- merge $resources (dict "limits" (dict "cpu" $resources.requests.cpu)) | toJson }}
{{- end }}

{{- define "aureole.millicores" -}}
{{- $text := toString . }}
{{- if hasSuffix "m" $text }}{{ trimSuffix "m" $text }}{{ else }}{{ mulf $text 1000 }}{{ end }}
{{- end }}

{{/* A component's environment: what the chart itself needs, and `env` of the values. */}}
{{- define "aureole.env" -}}
{{- $pods := include "aureole.pods" . | fromJson }}
{{- with concat (.own | default list) ($pods.env | default list) }}
env: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "aureole.container" -}}
name: aureole
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The argument is the port of the readiness probe, with its scheme. */}}
{{- define "aureole.liveness" -}}
livenessProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
readinessProbe: {httpGet: {path: /health/ready, port: {{ . }}}, periodSeconds: 5, timeoutSeconds: 5}
{{- end }}
