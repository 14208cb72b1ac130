# Keeps blobs in S3, with the role of the coordinators' own service account. Name this component in an overlay's
# `components`, and the store in store.yaml. Appends [depot.s3] to each coordinator's configuration.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - account.yaml
  - network.yaml
  - store.yaml
patches:
  - target: {kind: StatefulSet, name: aureole-coordinator}
    patch: |
      - {op: add, path: /spec/template/spec/serviceAccountName, value: aureole-coordinator}
replacements:
  - source: {kind: ConfigMap, name: aureole-store, fieldPath: data.depot}
    targets:
      - select: {kind: ConfigMap, name: aureole}
        fieldPaths:
          - data.[aureole-coordinator-0.toml]
          - data.[aureole-coordinator-1.toml]
          - data.[aureole-coordinator-2.toml]
        options: {delimiter: "\n", index: 10000}
