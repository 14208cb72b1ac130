# For trials: fits on one machine of two cores, so it survives the loss of a process and not of that machine.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: aureole-dev
resources:
  - ../base
  # PostgreSQL and Redis of its own.
  - ../services
images:
  # Where you keep the image, and which version.
  - name: aureole
    newName: aureole
    newTag: 0.3.0
patches:
  - target: {kind: HorizontalPodAutoscaler, name: aureole-gateway}
    patch: |-
      - {op: replace, path: /spec/minReplicas, value: 1}
      - {op: replace, path: /spec/maxReplicas, value: 2}
  - target: {kind: HorizontalPodAutoscaler, name: aureole-worker}
    patch: |-
      - {op: replace, path: /spec/minReplicas, value: 1}
      - {op: replace, path: /spec/maxReplicas, value: 2}
      # 70% of the worker's limit, as a share of its request.
      - {op: replace, path: /spec/metrics/0/resource/target/averageUtilization, value: 280}
  - target: {kind: Deployment, name: aureole-gateway}
    patch: |-
      - {op: replace, path: /spec/template/spec/containers/0/resources/requests/cpu, value: 100m}
      - {op: replace, path: /spec/template/spec/containers/0/resources/requests/memory, value: 256Mi}
  - target: {kind: Deployment, name: aureole-worker}
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: 250m, memory: 2Gi}, limits: {cpu: "1", memory: 2Gi}}
  - target: {kind: StatefulSet, name: aureole-coordinator}
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: 250m, memory: 512Mi}, limits: {memory: 2Gi}}
      - op: replace
        path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage
        value: 5Gi
      - {op: remove, path: /spec/template/spec/affinity/podAntiAffinity}
      - op: replace
        path: /spec/template/spec/topologySpreadConstraints/0/whenUnsatisfiable
        value: ScheduleAnyway
