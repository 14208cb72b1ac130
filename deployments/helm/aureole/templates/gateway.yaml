apiVersion: v1
kind: Service
metadata:
  name: aureole-gateway
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "gateway" }}
  {{- with .Values.gateway.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: ClusterIP
  selector: {{ include "aureole.labels" "gateway" }}
  ports:
    {{- if .Values.gateway.plainHttp }}
    - {name: http, port: 80, targetPort: http}
    {{- else }}
    - {name: https, port: 443, targetPort: http, appProtocol: https}
    {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aureole-gateway
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "gateway" }}
spec:
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {{ include "aureole.labels" "gateway" }}}
  template:
    metadata:
      {{- include "aureole.metadata" (dict "root" $ "component" "gateway") | nindent 6 }}
    spec:
      {{- include "aureole.pod" (dict "root" $ "component" "gateway") | nindent 6 }}
      # Above the pause below and the ten seconds in which requests in work end.
      terminationGracePeriodSeconds: 75
      affinity:
        nodeAffinity:
          # Where machines are labelled, as by deployments/terraform: a worker's may be taken away at any time.
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: aureole-machines, operator: NotIn, values: [workers]}]
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {{ include "aureole.labels" "gateway" }}}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {{ include "aureole.labels" "gateway" }}}
      containers:
        - {{- include "aureole.container" . | nindent 10 }}
          args: [serve, --config, /etc/aureole/gateway.toml]
          # The service still sends connections here for a moment, which a process that stops would refuse.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          {{- /* A variable, because an image of an earlier release refuses an unknown key in its file. */}}
          {{- $verify := dict "name" "AUREOLE_HTTP_VERIFY" "value" (toString (.Values.gateway.verify | default false)) }}
          {{- include "aureole.env" (dict "root" $ "component" "gateway" "own" (list $verify)) | nindent 10 }}
          ports:
            - {name: http, containerPort: 8080}
            - {name: metrics, containerPort: 9464}
          startupProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 2, failureThreshold: 30}
          {{- include "aureole.liveness" (.Values.gateway.plainHttp | empty | ternary "http, scheme: HTTPS" "http") | nindent 10 }}
          resources: {{ toJson .Values.gateway.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/aureole}
            - {name: config, mountPath: /etc/aureole, readOnly: true}
            - {name: tls, mountPath: /run/aureole/tls, readOnly: true}
            {{- if .Values.gateway.tlsSecret }}
            - {name: https, mountPath: /run/aureole/https, readOnly: true}
            {{- end }}
            {{- if include "aureole.cache.url" . }}
            - {name: services, mountPath: /run/aureole/services, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: data
          emptyDir: {sizeLimit: 512Mi}
        - name: config
          configMap: {name: aureole}
        - name: tls
          secret: {secretName: aureole-gateway, defaultMode: 0440}
        {{- with .Values.gateway.tlsSecret }}
        - name: https
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- if include "aureole.cache.url" . }}
        # A gateway gets only the cache's password.
        - name: services
          secret:
            secretName: aureole-services
            defaultMode: 0440
            items:
              - {key: cache.password, path: cache.password}
        {{- end }}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: aureole-gateway
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "gateway" }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: aureole-gateway}
  minReplicas: {{ .Values.gateway.minReplicas }}
  maxReplicas: {{ .Values.gateway.maxReplicas }}
  metrics:
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aureole-gateway
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "gateway" }}
spec:
  maxUnavailable: 1
  # A pod that is not ready serves no request: it must not block draining a machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {{ include "aureole.labels" "gateway" }}}
{{- with .Values.gateway.ingress }}
{{- if .enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: aureole-gateway
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "aureole.labels" "gateway" }}
  {{- with .annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with .className }}
  ingressClassName: {{ . }}
  {{- end }}
  # Every request carries a key, which TLS keeps secret on its way.
  tls:
    - hosts: [{{ .host | quote }}]
      {{- with .tlsSecret }}
      secretName: {{ . }}
      {{- end }}
  rules:
    - host: {{ .host | quote }}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: aureole-gateway, port: {name: http{{ if not $.Values.gateway.plainHttp }}s{{ end }}}}}}
{{- end }}
{{- end }}
