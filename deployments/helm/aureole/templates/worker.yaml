apiVersion: apps/v1
kind: Deployment
metadata:
  name: aureole-worker
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "worker" }}
spec:
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 25%, maxSurge: 25%}}
  selector: {matchLabels: {{ include "aureole.labels" "worker" }}}
  template:
    metadata:
      {{- include "aureole.metadata" (dict "root" $ "component" "worker") | nindent 6 }}
    spec:
      {{- include "aureole.pod" (dict "root" $ "component" "worker") | nindent 6 }}
      {{- with .Values.worker.runtimeClassName }}
      runtimeClassName: {{ . | quote }}
      {{- end }}
      # Above worker.drain_ms: what runs is finished or handed back.
      terminationGracePeriodSeconds: {{ int .Values.worker.graceSeconds }}
      affinity:
        nodeAffinity:
          # Where machines are labelled, as by deployments/terraform: the steady ones have room for
          # coordinators and gateways alone.
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: aureole-machines, operator: NotIn, values: [steady]}]
      containers:
        - {{- include "aureole.container" . | nindent 10 }}
          args: [serve, --config, /etc/aureole/worker.toml]
          {{- include "aureole.env" (dict "root" $ "component" "worker") | nindent 10 }}
          ports:
            - {name: metrics, containerPort: 9464}
          # Probes use the metrics port, the worker's only port. A worker is ready once it has joined a leader.
          startupProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 5, failureThreshold: 36}
          livenessProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /health/ready, port: metrics}, periodSeconds: 5, timeoutSeconds: 5}
          # A worker proves on as many cores as its limit says, by default those that it requests: the autoscaler
          # compares what it uses with what it requests.
          resources: {{ include "aureole.worker.resources" . }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/aureole}
            - {name: config, mountPath: /etc/aureole, readOnly: true}
            - {name: tls, mountPath: /run/aureole/tls, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: data
          emptyDir: {sizeLimit: 10Gi}
        - name: config
          configMap: {name: aureole}
        - name: tls
          secret: {secretName: aureole-worker, defaultMode: 0440}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
---
{{- if .Values.worker.keda.enabled }}
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: aureole-worker
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "worker" }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: aureole-worker}
  minReplicaCount: {{ .Values.worker.minReplicas }}
  maxReplicaCount: {{ .Values.worker.maxReplicas }}
  pollingInterval: 10
  cooldownPeriod: {{ int .Values.worker.keda.idleSeconds }}
  # Without metrics the workers stay, and an empty cluster gets one.
  fallback: {failureThreshold: 6, replicas: 1, behavior: currentReplicasIfHigher}
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        # Removing a worker loses the proving keys in its memory.
        scaleDown: {stabilizationWindowSeconds: 300}
  triggers:
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: {{ .Values.worker.keda.prometheus | quote }}
        # The number of workers: the busy ones, and enough others to finish the queue in time. It is at least 1
        # while a task is unfinished, and at most the number of those tasks.
        {{- $of := printf "{namespace=%q}" .Release.Namespace }}
        query: >-
          clamp_max(clamp_min(max(aureole_workers_busy{{ $of }})
          + max(sum by (pod) (aureole_queue_seconds{{ $of }})) / {{ int .Values.worker.queueSeconds }}, 1),
          scalar(max(aureole_tasks_unfinished{{ $of }})))
        threshold: "1"
        # Only the leader reports these metrics: their absence must not count as an idle cluster.
        ignoreNullValues: "false"
{{- else }}
{{- if not (int .Values.worker.minReplicas) }}
{{- fail "worker.minReplicas is 0, and only KEDA starts the first worker: set worker.keda.enabled, or at least 1" }}
{{- end }}
# By CPU, which proving saturates, and by what is queued.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: aureole-worker
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "worker" }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: aureole-worker}
  minReplicas: {{ .Values.worker.minReplicas }}
  maxReplicas: {{ .Values.worker.maxReplicas }}
  behavior:
    # Removing a worker loses the proving keys in its memory.
    scaleDown: {stabilizationWindowSeconds: 300}
  metrics:
    - type: Resource
      # 70% of what a worker uses when it proves all the time.
      {{- $resources := include "aureole.worker.resources" . | fromJson }}
      {{- $limit := include "aureole.millicores" $resources.limits.cpu }}
      {{- $request := include "aureole.millicores" $resources.requests.cpu }}
      resource: {name: cpu, target: {type: Utilization, averageUtilization: {{ div (mul 70 $limit) $request }}}}
    {{- if .Values.monitoring.enabled }}
    # Enough workers to finish the queued work within this time.
    - type: External
      external:
        metric: {name: aureole_queue_seconds}
        target: {type: AverageValue, averageValue: {{ .Values.worker.queueSeconds | quote }}}
    {{- end }}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aureole-worker
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "worker" }}
spec:
  # What they prove is proved again elsewhere: only the throughput is at stake.
  maxUnavailable: 25%
  # One that is not ready proves nothing: it must not block draining a machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {{ include "aureole.labels" "worker" }}}
