# For real work; docs/operating/size.md says how to size the pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: aureole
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
      - {op: replace, path: /spec/minReplicas, value: 3}
      - {op: replace, path: /spec/maxReplicas, value: 10}
  - target: {kind: HorizontalPodAutoscaler, name: aureole-worker}
    patch: |-
      - {op: replace, path: /spec/minReplicas, value: 4}
      - {op: replace, path: /spec/maxReplicas, value: 32}
  - target: {kind: Deployment, name: aureole-worker}
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: "7", memory: 12Gi}, limits: {cpu: "7", memory: 12Gi}}
  - target: {kind: StatefulSet, name: aureole-coordinator}
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: "2", memory: 4Gi}, limits: {memory: 8Gi}}
      - op: replace
        path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage
        value: 100Gi
