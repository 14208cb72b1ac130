# The cache: all of it may be lost at any time, so it has no disk.
apiVersion: v1
kind: Service
metadata:
  name: aureole-redis
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: redis}
spec:
  type: ClusterIP
  selector: *labels
  ports:
    - {name: redis, port: 6379, targetPort: redis}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aureole-redis
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: redis}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        nodeAffinity:
          # Where machines are labelled, as by ../../terraform: a worker's may be taken away at any time.
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: aureole-machines, operator: NotIn, values: [workers]}]
      containers:
        - name: redis
          image: redis:8-trixie
          imagePullPolicy: IfNotPresent
          command: [/bin/sh, -c]
          # The password goes by a file: the list of processes shows none.
          args:
            - >-
              umask 077;
              printf 'requirepass %s\n' "$(cat /run/services/cache.password)" > /tmp/redis.conf;
              exec redis-server /tmp/redis.conf --save '' --appendonly no --maxmemory 128mb --maxmemory-policy allkeys-lru
          ports:
            - {name: redis, containerPort: 6379}
          livenessProbe: {tcpSocket: {port: redis}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {tcpSocket: {port: redis}, periodSeconds: 5, timeoutSeconds: 5}
          resources:
            requests: {cpu: 100m, memory: 192Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: services, mountPath: /run/services, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: data
          emptyDir: {sizeLimit: 64Mi}
        - name: services
          secret:
            secretName: aureole-services
            defaultMode: 0440
            items:
              - {key: cache.password, path: cache.password}
        - name: tmp
          emptyDir: {sizeLimit: 16Mi}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-redis
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: redis}
spec:
  podSelector: {matchLabels: *labels}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: aureole}
            matchExpressions:
              - {key: app.kubernetes.io/component, operator: In, values: [coordinator, gateway]}
      ports:
        - {protocol: TCP, port: 6379}
