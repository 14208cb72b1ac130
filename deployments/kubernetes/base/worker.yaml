# The workers: they prove, keep nothing but caches, and come and go.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aureole-worker
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: worker}
spec:
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 25%, maxSurge: 25%}}
  selector: {matchLabels: *labels}
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Above worker.drain_ms: what runs is finished or handed back.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        nodeAffinity:
          # Where machines are labelled, as by ../../terraform: the steady ones have room for
          # coordinators and gateways alone.
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: aureole-machines, operator: NotIn, values: [steady]}]
      containers:
        - name: aureole
          image: aureole
          imagePullPolicy: IfNotPresent
          args: [serve, --config, /etc/aureole/worker.toml]
          ports:
            - {name: metrics, containerPort: 9464}
          # Probes use the metrics port, the worker's only port. A worker is ready once it has joined a leader.
          startupProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 5, failureThreshold: 36}
          livenessProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /health/ready, port: metrics}, periodSeconds: 5, timeoutSeconds: 5}
          # A worker proves on as many cores as its limit says. The autoscaler compares what it uses with what it
          # requests: keep the two equal.
          resources:
            requests: {cpu: "3", memory: 4Gi}
            limits: {cpu: "3", memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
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
# By CPU, which proving saturates; ../monitoring adds what is queued.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: aureole-worker
  labels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: worker}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: aureole-worker}
  minReplicas: 2
  maxReplicas: 8
  behavior:
    # Removing a worker loses the proving keys in its memory.
    scaleDown: {stabilizationWindowSeconds: 300}
  metrics:
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aureole-worker
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: worker}
spec:
  # What they prove is proved again elsewhere: only the throughput is at stake.
  maxUnavailable: 25%
  # One that is not ready proves nothing: it must not block draining a machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: *labels}
