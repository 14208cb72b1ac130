apiVersion: v1
kind: Service
metadata:
  name: aureole-coordinator
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "coordinator" }}
spec:
  clusterIP: None
  # They must find each other before they are ready: readiness needs a leader.
  publishNotReadyAddresses: true
  selector: {{ include "aureole.labels" "coordinator" }}
  ports:
    - {name: internal, port: 7400, targetPort: internal}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: aureole-coordinator
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "coordinator" }}
spec:
  serviceName: aureole-coordinator
  replicas: {{ .Values.coordinator.replicas }}
  # The founders wait for each other.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  # A restarted member gets time to follow the leader before the next one restarts.
  minReadySeconds: 15
  selector: {matchLabels: {{ include "aureole.labels" "coordinator" }}}
  template:
    metadata:
      {{- include "aureole.metadata" (dict "root" $ "component" "coordinator") | nindent 6 }}
    spec:
      {{- include "aureole.pod" (dict "root" $ "component" "coordinator") | nindent 6 }}
      terminationGracePeriodSeconds: 60
      affinity:
        nodeAffinity:
          # Where machines are labelled, as by deployments/terraform: a worker's may be taken away at any time.
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: aureole-machines, operator: NotIn, values: [workers]}]
        {{- if .Values.coordinator.oneAMachine }}
        podAntiAffinity:
          # At most one coordinator per machine: two would fail together.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {{ include "aureole.labels" "coordinator" }}}
        {{- end }}
      topologySpreadConstraints:
        # Where machines stand in three zones, so do three coordinators: the loss of one zone leaves a majority.
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ eq .Values.coordinator.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {matchLabels: {{ include "aureole.labels" "coordinator" }}}
      containers:
        - {{- include "aureole.container" . | nindent 10 }}
          args: [serve, --config, /etc/aureole/$(POD_NAME).toml]
          {{- $name := dict "name" "POD_NAME" "valueFrom" (dict "fieldRef" (dict "apiVersion" "v1" "fieldPath" "metadata.name")) }}
          {{- $env := list $name }}
          {{- with $secret := .Values.objectStore.existingSecret }}
          {{- range $key := list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
          {{- $env = append $env (dict "name" $key "valueFrom" (dict "secretKeyRef" (dict "name" $secret "key" $key))) }}
          {{- end }}
          {{- end }}
          {{- include "aureole.env" (dict "root" $ "component" "coordinator" "own" $env) | nindent 10 }}
          ports:
            - {name: internal, containerPort: 7400}
            - {name: metrics, containerPort: 9464}
          # A member first reads its snapshot and log, then finds the others.
          startupProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 5, failureThreshold: 36}
          {{- include "aureole.liveness" "metrics" | nindent 10 }}
          resources: {{ toJson .Values.coordinator.resources }}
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
            {{- if include "aureole.services" . }}
            - {name: services, mountPath: /run/aureole/services, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: aureole}
        - name: tls
          secret:
            secretName: aureole-coordinator
            defaultMode: 0440
            items:
              {{- range $index := until (int .Values.coordinator.replicas) }}
              {{- range $file := list "ca.pem" "node.pem" "node.key" "secret" "log.key" }}
              - {key: aureole-coordinator-{{ $index }}.{{ $file }}, path: aureole-coordinator-{{ $index }}/{{ $file }}}
              {{- end }}
              - {key: admin.hash, path: aureole-coordinator-{{ $index }}/admin.hash}
              {{- end }}
        {{- if include "aureole.services" . }}
        # The passwords of PostgreSQL and Redis, and the authority of the former, if it has one of its own.
        - name: services
          secret: {secretName: aureole-services, defaultMode: 0440}
        {{- end }}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.coordinator.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.coordinator.storage }}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aureole-coordinator
  namespace: {{ .Release.Namespace }}
  labels: {{ include "aureole.labels" "coordinator" }}
spec:
  # Of three or five, a majority goes on. One that is not ready may be catching up, and counts: it is not
  # evicted while another is away.
  maxUnavailable: 1
  selector: {matchLabels: {{ include "aureole.labels" "coordinator" }}}
