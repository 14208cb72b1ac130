# The gateways: stateless, they relay API requests to the leader.
apiVersion: v1
kind: Service
metadata:
  name: aureole-gateway
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: gateway}
spec:
  type: ClusterIP
  selector: *labels
  ports:
    - {name: https, port: 443, targetPort: http, appProtocol: https}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aureole-gateway
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: gateway}
spec:
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: *labels}
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Above the pause below and the ten seconds in which requests in work end.
      terminationGracePeriodSeconds: 75
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        nodeAffinity:
          # Where machines are labelled, as by ../../terraform: a worker's may be taken away at any time.
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: aureole-machines, operator: NotIn, values: [workers]}]
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: *labels}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: *labels}
      containers:
        - name: aureole
          image: aureole
          imagePullPolicy: IfNotPresent
          args: [serve, --config, /etc/aureole/gateway.toml]
          # The service still sends connections here for a moment, which a process that stops would refuse.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          env: [{name: AUREOLE_HTTP_VERIFY, value: "true"}]
          ports:
            - {name: http, containerPort: 8080}
            - {name: metrics, containerPort: 9464}
          startupProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 2, failureThreshold: 30}
          livenessProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /health/ready, port: http, scheme: HTTPS}, periodSeconds: 5, timeoutSeconds: 5}
          resources:
            requests: {cpu: 400m, memory: 1Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/aureole}
            - {name: config, mountPath: /etc/aureole, readOnly: true}
            - {name: tls, mountPath: /run/aureole/tls, readOnly: true}
            - {name: services, mountPath: /run/aureole/services, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: data
          emptyDir: {sizeLimit: 512Mi}
        - name: config
          configMap: {name: aureole}
        - name: tls
          secret: {secretName: aureole-gateway, defaultMode: 0440}
        # A gateway gets only the cache's password.
        - name: services
          secret:
            secretName: aureole-services
            defaultMode: 0440
            items:
              - {key: cache.password, path: cache.password}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: aureole-gateway
  labels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: gateway}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: aureole-gateway}
  minReplicas: 2
  maxReplicas: 4
  metrics:
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aureole-gateway
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: gateway}
spec:
  maxUnavailable: 1
  # A pod that is not ready serves no request: it must not block draining a machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: *labels}
