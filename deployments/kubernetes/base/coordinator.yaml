# The coordinators: each has a name, a disk and a certificate of its own.
apiVersion: v1
kind: Service
metadata:
  name: aureole-coordinator
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}
spec:
  clusterIP: None
  # They must find each other before they are ready: readiness needs a leader.
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - {name: internal, port: 7400, targetPort: internal}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: aureole-coordinator
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}
spec:
  serviceName: aureole-coordinator
  # As many as cluster.members lists in the configuration.
  replicas: 3
  # The founders wait for each other.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  # A restarted member gets time to follow the leader before the next one restarts.
  minReadySeconds: 15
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
        podAntiAffinity:
          # At most one coordinator per machine: two would fail together.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: *labels}
      topologySpreadConstraints:
        # Where machines stand in three zones, so do three coordinators: the loss of one zone leaves a majority.
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: *labels}
      containers:
        - name: aureole
          image: aureole
          imagePullPolicy: IfNotPresent
          args: [serve, --config, /etc/aureole/$(POD_NAME).toml]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
          ports:
            - {name: internal, containerPort: 7400}
            - {name: metrics, containerPort: 9464}
          # A member first reads its snapshot and log, then finds the others.
          startupProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 5, failureThreshold: 36}
          livenessProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /health/ready, port: metrics}, periodSeconds: 5, timeoutSeconds: 5}
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/aureole}
            - {name: config, mountPath: /etc/aureole, readOnly: true}
            # Only its own files, of those in the secret. Kubernetes never updates a subPath, so new ones need a restart.
            # Each is mounted alone, because a change of the secret would empty a mounted folder.
            - {name: tls, mountPath: /run/aureole/tls/ca.pem, subPathExpr: $(POD_NAME)/ca.pem, readOnly: true}
            - {name: tls, mountPath: /run/aureole/tls/node.pem, subPathExpr: $(POD_NAME)/node.pem, readOnly: true}
            - {name: tls, mountPath: /run/aureole/tls/node.key, subPathExpr: $(POD_NAME)/node.key, readOnly: true}
            - {name: tls, mountPath: /run/aureole/tls/secret, subPathExpr: $(POD_NAME)/secret, readOnly: true}
            - {name: tls, mountPath: /run/aureole/tls/log.key, subPathExpr: $(POD_NAME)/log.key, readOnly: true}
            - {name: tls, mountPath: /run/aureole/tls/admin.hash, subPathExpr: $(POD_NAME)/admin.hash, readOnly: true}
            - {name: services, mountPath: /run/aureole/services, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: aureole}
        - name: tls
          secret:
            secretName: aureole-coordinator
            defaultMode: 0440
            items:
              - {key: aureole-coordinator-0.ca.pem, path: aureole-coordinator-0/ca.pem}
              - {key: aureole-coordinator-0.node.pem, path: aureole-coordinator-0/node.pem}
              - {key: aureole-coordinator-0.node.key, path: aureole-coordinator-0/node.key}
              - {key: aureole-coordinator-0.secret, path: aureole-coordinator-0/secret}
              - {key: aureole-coordinator-0.log.key, path: aureole-coordinator-0/log.key}
              - {key: admin.hash, path: aureole-coordinator-0/admin.hash}
              - {key: aureole-coordinator-1.ca.pem, path: aureole-coordinator-1/ca.pem}
              - {key: aureole-coordinator-1.node.pem, path: aureole-coordinator-1/node.pem}
              - {key: aureole-coordinator-1.node.key, path: aureole-coordinator-1/node.key}
              - {key: aureole-coordinator-1.secret, path: aureole-coordinator-1/secret}
              - {key: aureole-coordinator-1.log.key, path: aureole-coordinator-1/log.key}
              - {key: admin.hash, path: aureole-coordinator-1/admin.hash}
              - {key: aureole-coordinator-2.ca.pem, path: aureole-coordinator-2/ca.pem}
              - {key: aureole-coordinator-2.node.pem, path: aureole-coordinator-2/node.pem}
              - {key: aureole-coordinator-2.node.key, path: aureole-coordinator-2/node.key}
              - {key: aureole-coordinator-2.secret, path: aureole-coordinator-2/secret}
              - {key: aureole-coordinator-2.log.key, path: aureole-coordinator-2/log.key}
              - {key: admin.hash, path: aureole-coordinator-2/admin.hash}
        # The passwords of PostgreSQL and Redis, and the authority of the former, if it has one of its own.
        - name: services
          secret: {secretName: aureole-services, defaultMode: 0440}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        # With ext4, each GiB has inodes for 32,000 stored proofs: see docs/operating/size.md.
        resources: {requests: {storage: 20Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aureole-coordinator
  labels: &labels {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}
spec:
  # Of three or five, a majority goes on. One that is not ready may be catching up, and counts: it is not
  # evicted while another is away.
  maxUnavailable: 1
  selector: {matchLabels: *labels}
