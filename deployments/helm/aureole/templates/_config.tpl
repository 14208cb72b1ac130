{{/* The configuration of the processes, as TOML. Each table begins with an empty line. */}}

{{- define "aureole.coordinators" -}}
coordinators = [
{{- range $index := until (int .Values.coordinator.replicas) }}
  "{{ include "aureole.address" $index }}",
{{- end }}
]
{{- end }}

{{- define "aureole.archive" -}}
{{- with include "aureole.archive.url" . }}

[archive]
url = "{{ . }}"
password_file = "/run/aureole/services/archive.password"
{{- with $.Values.archive.keep }}
keep = {{ . | quote }}
{{- end }}
{{- end }}
{{- end }}

{{- define "aureole.cache" -}}
{{- with include "aureole.cache.url" . }}

[cache]
url = "{{ . }}"
password_file = "/run/aureole/services/cache.password"
{{- end }}
{{- end }}

{{- define "aureole.log" }}

[log]
format = "{{ .Values.config.log.format }}"
{{- with .Values.config.log.filter }}
filter = {{ . | quote }}
{{- end }}
{{- end }}

{{- define "aureole.limits" -}}
{{- if or .Values.config.kMax .Values.config.pluginCpuMs }}

[limits]
{{- with .Values.config.kMax }}
k_max = {{ . }}
{{- end }}
{{- with .Values.config.pluginCpuMs }}
plugin_cpu_ms = {{ . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "aureole.plugins" -}}
{{- if or .Values.config.trustedSigners .Values.config.requireSignature }}

[plugins]
trusted_signers = {{ toJson .Values.config.trustedSigners }}
require_signature = {{ .Values.config.requireSignature }}
{{- end }}
{{- end }}

{{/* Stands at the end of each configuration, where the component of kustomize writes it too. */}}
{{- define "aureole.traces" -}}
{{- with .Values.traces.endpoint }}

[traces]
endpoint = "{{ . }}"
{{- if kindIs "invalid" $.Values.traces.perMille | not }}
per_mille = {{ $.Values.traces.perMille }}
{{- end }}
{{- end }}
{{- end }}

{{- define "aureole.webhooks" -}}
{{- with .Values.webhooks }}
{{- if .enabled }}

[webhooks]
enabled = true
allow = {{ toJson .allow }}
allow_http = {{ .allowHttp }}
ports = {{ toJson .ports }}
{{- end }}
{{- end }}
{{- end }}

{{- define "aureole.store" -}}
{{- with .Values.objectStore }}
{{- if .url }}
{{- if not (or .existingSecret (include "aureole.coordinator.account" $)) }}
{{- fail "objectStore: the coordinators have no credentials; set objectStore.existingSecret, or coordinator.serviceAccount for a role" }}
{{- end }}

[depot.s3]
url = "{{ .url }}"
{{- with .endpoint }}
endpoint = "{{ . }}"
{{- end }}
{{- with .region }}
region = "{{ . }}"
{{- end }}
{{- if .direct }}
direct = true
{{- end }}
{{- else if or .endpoint .existingSecret .direct }}
{{- fail "objectStore.url is missing, so the other values of objectStore have no effect; set it to s3://BUCKET/PREFIX" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "aureole.tokens" -}}
{{- with .Values.tokens }}
{{- if .issuer }}

[access.tokens]
issuer = {{ if .otherIssuers }}{{ toJson (prepend .otherIssuers .issuer) }}{{ else }}"{{ .issuer }}"{{ end }}
audience = {{ toJson .audience }}
{{- with .tenantClaim }}
tenant_claim = "{{ . }}"
{{- end }}
{{- with .roleClaim }}
role_claim = {{ toJson . }}
{{- end }}
{{- with .tenant }}
tenant = {{ toJson . }}
{{- end }}
{{- with .admins }}
admins = {{ toJson . }}
{{- end }}
{{- range $value, $tenant := .tenants }}
tenants.{{ toJson $value }} = {{ toJson $tenant }}
{{- end }}
{{- range $value, $role := .roles }}
roles.{{ toJson $value }} = {{ toJson $role }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "aureole.coordinator.toml" -}}
{{- $root := .root -}}
# configs/coordinator.toml documents every key.
# The gateway role is there for the probes. Its API has no TLS, so it listens only on loopback.
roles = ["coordinator", "gateway"]
data_dir = "/var/lib/aureole"
{{- include "aureole.archive" $root }}
{{- include "aureole.cache" $root }}

[cluster]
id = {{ add .index 1 }}
founding = "{{ $root.Values.coordinator.founding }}"
listen = "[::]:7400"
secret_file = "/run/aureole/tls/secret"

[cluster.members]
{{- range $member := until (int $root.Values.coordinator.replicas) }}
{{ add $member 1 }} = "{{ include "aureole.address" $member }}"
{{- end }}

[tls]
dir = "/run/aureole/tls"

[http]
listen = "127.0.0.1:8080"

[access]
bootstrap_key_file = "/run/aureole/tls/admin.hash"

[metrics]
listen = "[::]:9464"
{{- include "aureole.log" $root }}

[receipts]
key_file = "/run/aureole/tls/log.key"
{{- include "aureole.limits" $root }}
{{- include "aureole.plugins" $root }}
{{- include "aureole.webhooks" $root }}
{{- include "aureole.store" $root }}
{{- include "aureole.traces" $root }}
{{ end }}

{{- define "aureole.gateway.toml" -}}
# configs/gateway.toml documents every key.
roles = ["gateway"]
data_dir = "/var/lib/aureole"
{{- include "aureole.cache" . }}

[cluster]
{{ include "aureole.coordinators" . }}

[tls]
dir = "/run/aureole/tls"

[http]
listen = "[::]:8080"
tls = {{ not .Values.gateway.plainHttp }}
{{- if .Values.gateway.tlsSecret }}
{{- if .Values.gateway.plainHttp }}
{{- fail "gateway.plainHttp turns HTTPS off, and gateway.tlsSecret names a certificate for it; set only one of them" }}
{{- end }}
certificate_file = "/run/aureole/https/tls.crt"
key_file = "/run/aureole/https/tls.key"
{{- end }}
{{- with .Values.gateway.origins }}
origins = {{ toJson . }}
{{- end }}
{{- with .Values.gateway.trustedProxies }}
trusted_proxies = {{ toJson . }}
{{- end }}

[access]
bootstrap_key_file = "/run/aureole/tls/admin.hash"
{{- include "aureole.tokens" . }}

[metrics]
listen = "[::]:9464"
{{- include "aureole.log" . }}
{{- include "aureole.traces" . }}
{{ end }}

{{- define "aureole.worker.toml" -}}
# configs/worker.toml documents every key. Each worker draws its name at its start.
roles = ["worker"]
data_dir = "/var/lib/aureole"

[cluster]
{{ include "aureole.coordinators" . }}

[tls]
dir = "/run/aureole/tls"
{{- if not (hasKey (.Values.worker.config.worker | default dict) "drain_ms") }}

[worker]
# The pod's grace period, less 20 s to hand proofs back and exit.
drain_ms = {{ mul (sub .Values.worker.graceSeconds 20) 1000 }}
{{- end }}

[metrics]
listen = "[::]:9464"
{{- include "aureole.log" . }}
{{- include "aureole.limits" . }}
{{- include "aureole.traces" . }}
{{ end }}

{{/* A configuration with the keys of the values' `config` in their tables. A key that the chart sets is refused. */}}
{{- define "aureole.configured" -}}
{{- $text := .text }}
{{- range $table, $keys := .config }}
{{- $head := printf "[%s]\n" $table }}
{{- if not (contains $head $text) }}
{{- $text = printf "%s\n%s" $text $head }}
{{- end }}
{{- $of := index (splitList "\n[" (index (splitList $head $text) 1)) 0 }}
{{- $lines := "" }}
{{- range $key, $value := $keys }}
{{- if regexMatch (printf "(?m)^%s = " $key) $of }}
{{- fail (printf "%s.config: the chart sets %s.%s itself; use the chart's value for it instead" $.component $table $key) }}
{{- end }}
{{- $lines = printf "%s%s = %s\n" $lines $key (toRawJson $value) }}
{{- end }}
{{- $text = replace $head (print $head $lines) $text }}
{{- end }}
{{- $text }}
{{- end }}
