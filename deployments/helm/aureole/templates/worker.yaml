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
