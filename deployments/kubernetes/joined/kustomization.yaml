# For a cluster that was founded: a coordinator whose claim was lost comes back empty and waits for
# `aureole cluster add`; otherwise aureole-coordinator-0 would exit. List it in an overlay's `components`. A
# coordinator with data ignores it. The index counts the quotes before the value, as in ../places.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - founding.yaml
replacements:
  - source: {kind: ConfigMap, name: aureole-founding, fieldPath: data.founding}
    targets:
      - select: {kind: ConfigMap, name: aureole}
        fieldPaths:
          - data.[aureole-coordinator-0.toml]
          - data.[aureole-coordinator-1.toml]
          - data.[aureole-coordinator-2.toml]
        options: {delimiter: '"', index: 15}
