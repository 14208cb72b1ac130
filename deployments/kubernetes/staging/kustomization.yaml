# As prod, smaller.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: aureole-staging
resources:
  - ../base
  - places.yaml
components:
  - ../places
  - ../monitoring
images:
  # Where you keep the image, and which version.
  - name: aureole
    newName: aureole
    newTag: 0.3.0
patches:
  - target: {kind: HorizontalPodAutoscaler, name: aureole-gateway}
    patch: |-
      - {op: replace, path: /spec/minReplicas, value: 2}
      - {op: replace, path: /spec/maxReplicas, value: 4}
  - target: {kind: HorizontalPodAutoscaler, name: aureole-worker}
    patch: |-
      - {op: replace, path: /spec/minReplicas, value: 2}
      - {op: replace, path: /spec/maxReplicas, value: 4}
  - target: {kind: Deployment, name: aureole-worker}
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: "3", memory: 4Gi}, limits: {cpu: "3", memory: 4Gi}}
  - target: {kind: StatefulSet, name: aureole-coordinator}
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 4Gi}}
      - op: replace
        path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage
        value: 20Gi
