# The archive of finished tasks.
apiVersion: v1
kind: Service
metadata:
  name: aureole-postgres
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: postgres}
spec:
  clusterIP: None
  selector: *labels
  ports:
    - {name: postgres, port: 5432, targetPort: postgres}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: aureole-postgres
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: postgres}
spec:
  serviceName: aureole-postgres
  replicas: 1
  selector: {matchLabels: *labels}
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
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
          # Where machines are labelled, as by ../../terraform: a worker's may be taken away at any time.
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: aureole-machines, operator: NotIn, values: [workers]}]
      containers:
        - name: postgres
          image: postgres:19-trixie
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
        resources: {requests: {storage: 5Gi}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-postgres
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: postgres}
spec:
  podSelector: {matchLabels: *labels}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}}
      ports:
        - {protocol: TCP, port: 5432}
