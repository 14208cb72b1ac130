{{- if .Values.services.own }}
# The archive of finished tasks.
apiVersion: v1
kind: Service
metadata:
  name: aureole-postgres
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "postgres" }}
spec:
  clusterIP: None
  selector: {{ include "aureole.labels" "postgres" }}
  ports:
    - {name: postgres, port: 5432, targetPort: postgres}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: aureole-postgres
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "postgres" }}
spec:
  serviceName: aureole-postgres
  replicas: 1
  selector: {matchLabels: {{ include "aureole.labels" "postgres" }}}
  template:
    metadata:
      {{- include "aureole.metadata" (dict "root" $ "component" "postgres") | nindent 6 }}
    spec:
      {{- include "aureole.pod" (dict "root" $ "component" "postgres") | nindent 6 }}
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        nodeAffinity:
          # Where machines are labelled, as by deployments/terraform: a worker's may be taken away at any time.
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: aureole-machines, operator: NotIn, values: [workers]}]
      containers:
        - name: postgres
          image: {{ .Values.services.postgresImage | quote }}
          imagePullPolicy: IfNotPresent
          env:
            - {name: POSTGRES_USER, value: aureole}
            - {name: POSTGRES_DB, value: aureole}
            - {name: POSTGRES_PASSWORD_FILE, value: /run/services/archive.password}
            - {name: POSTGRES_INITDB_ARGS, value: --auth-host=scram-sha-256}
            # Not the mount itself, which may hold lost+found.
            - {name: PGDATA, value: /var/lib/postgresql/data/pgdata}
          ports:
            - {name: postgres, containerPort: 5432}
          startupProbe: {exec: {command: [pg_isready, --username=aureole]}, periodSeconds: 2, failureThreshold: 60}
          livenessProbe: {exec: {command: [pg_isready, --username=aureole]}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {exec: {command: [pg_isready, --username=aureole]}, periodSeconds: 5, timeoutSeconds: 5}
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql/data}
            - {name: services, mountPath: /run/services, readOnly: true}
            - {name: run, mountPath: /var/run/postgresql}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: services
          secret:
            secretName: aureole-services
            defaultMode: 0440
            items:
              - {key: archive.password, path: archive.password}
        - name: run
          emptyDir: {sizeLimit: 16Mi}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.services.storage }}}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-postgres
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "postgres" }}
spec:
  podSelector: {matchLabels: {{ include "aureole.labels" "postgres" }}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}}
      ports:
        - {protocol: TCP, port: 5432}
---
# The cache: all of it may be lost at any time, so it has no disk.
apiVersion: v1
kind: Service
metadata:
  name: aureole-redis
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "redis" }}
spec:
  type: ClusterIP
  selector: {{ include "aureole.labels" "redis" }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aureole-redis
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "redis" }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {{ include "aureole.labels" "redis" }}}
  template:
    metadata:
      {{- include "aureole.metadata" (dict "root" $ "component" "redis") | nindent 6 }}
    spec:
      {{- include "aureole.pod" (dict "root" $ "component" "redis") | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        nodeAffinity:
          # Where machines are labelled, as by deployments/terraform: a worker's may be taken away at any time.
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: aureole-machines, operator: NotIn, values: [workers]}]
      containers:
        - name: redis
          image: {{ .Values.services.redisImage | quote }}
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
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "redis" }}
spec:
  podSelector: {matchLabels: {{ include "aureole.labels" "redis" }}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: aureole}
            matchExpressions:
              - {key: app.kubernetes.io/component, operator: In, values: [coordinator, gateway]}
      ports:
        - {protocol: TCP, port: 6379}
{{- end }}
