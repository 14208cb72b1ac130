{{- /* `helm upgrade --reuse-values` from an earlier chart has no `apply`. */}}
{{- if (.Values.apply).file }}
{{- $apply := .Values.apply }}
{{- $plain := .Values.gateway.plainHttp }}
{{- $pod := dict "root" $ "component" "apply" }}
{{- if and (regexMatch "(?m)^\\s*\\[\\[\\s*ceremony" $apply.file) (not $apply.ceremonies) }}
{{- fail "apply.file has a [[ceremony]], which is imported into a coordinator's volume: set apply.ceremonies" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: aureole-apply
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "apply" }}
data:
  cluster.toml: {{ quote $apply.file }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: aureole-apply
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "apply" }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  # The command itself waits for the cluster. These retries are for a registry that fails.
  backoffLimit: 2
  activeDeadlineSeconds: {{ int $apply.deadlineSeconds }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- include "aureole.metadata" $pod | nindent 6 }}
    spec:
      {{- include "aureole.pod" $pod | nindent 6 }}
      restartPolicy: Never
      {{- if $apply.ceremonies }}
      affinity:
        podAffinity:
          # Only pods of one machine can share the coordinator's volume.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {statefulset.kubernetes.io/pod-name: aureole-coordinator-0}}
      {{- end }}
      containers:
        - {{- include "aureole.container" . | nindent 10 }}
          args:
            - apply
            - /etc/aureole/cluster.toml
            - --url=http{{ if not $plain }}s{{ end }}://aureole-gateway
            - --key-file=/run/aureole/api/key
            - --wait={{ int $apply.deadlineSeconds }}s
            - --timeout={{ int $apply.deadlineSeconds }}s
            {{- if $apply.ceremonies }}
            - --params-dir=/var/lib/aureole/params
            {{- end }}
          {{- $env := list (dict "name" "DOCKER_CONFIG" "value" "/run/aureole/registry") }}
          {{- $hosts := concat ($apply.plainHttp | default list) (empty $plain | ternary list (list "aureole-gateway")) }}
          {{- $env = append $env (dict "name" "AUREOLE_PLAIN_HTTP" "value" (join "," $hosts)) }}
          {{- if $apply.caConfigMap }}
          {{- $env = append $env (dict "name" "SSL_CERT_FILE" "value" "/run/aureole/ca/ca.crt") }}
          {{- end }}
          {{- if not $plain }}
          {{- $env = append $env (dict "name" "AUREOLE_CA_FILE" "value" "/run/aureole/https/ca.crt") }}
          {{- end }}
          {{- include "aureole.env" (dict "root" $ "component" "apply" "own" $env) | nindent 10 }}
          resources: {{ toJson $apply.resources }}
          volumeMounts:
            - {name: file, mountPath: /etc/aureole, readOnly: true}
            - {name: key, mountPath: /run/aureole/api, readOnly: true}
            {{- if not $plain }}
            - {name: https, mountPath: /run/aureole/https, readOnly: true}
            {{- end }}
            {{- if $apply.registrySecret }}
            - {name: registry, mountPath: /run/aureole/registry, readOnly: true}
            {{- end }}
            {{- if $apply.caConfigMap }}
            - {name: ca, mountPath: /run/aureole/ca, readOnly: true}
            {{- end }}
            {{- if $apply.ceremonies }}
            - {name: data, mountPath: /var/lib/aureole/params, subPath: params}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: file
          configMap: {name: aureole-apply}
        - name: key
          secret: {secretName: {{ quote $apply.keySecret }}, defaultMode: 0440}
        {{- if not $plain }}
        # Only the authority's certificate, without the keys.
        - name: https
          {{- with .Values.gateway.tlsSecret }}
          secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
          {{- else }}
          secret: {secretName: aureole-gateway, items: [{key: ca.pem, path: ca.crt}]}
          {{- end }}
        {{- end }}
        {{- with $apply.registrySecret }}
        - name: registry
          secret: {secretName: {{ quote . }}, defaultMode: 0440, items: [{key: .dockerconfigjson, path: config.json}]}
        {{- end }}
        {{- with $apply.caConfigMap }}
        - name: ca
          configMap: {name: {{ quote . }}}
        {{- end }}
        {{- if $apply.ceremonies }}
        - name: data
          persistentVolumeClaim: {claimName: data-aureole-coordinator-0}
        {{- end }}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
---
# The job downloads the plugins, so no other pod needs a way to a registry.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-apply
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "apply" }}
spec:
  podSelector: {matchLabels: {{ include "aureole.labels" "apply" }}}
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector: {matchLabels: {{ include "aureole.labels" "gateway" }}}
      ports:
        - {protocol: TCP, port: 8080}
    - to:
        {{- include "aureole.public" . | nindent 8 }}
        {{- range $apply.networks }}
        - ipBlock: {cidr: {{ quote . }}}
        {{- end }}
        {{- range $apply.namespaces }}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}}
        {{- end }}
      ports:
        {{- range $apply.ports }}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
{{- end }}
