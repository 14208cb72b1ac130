# For a cluster with the Prometheus operator and a metrics adapter: what they collect, from where they may,
# and workers by what is queued. Without the adapter, leave this out: an autoscaler that lacks a measure
# adds machines by the other one and takes none away.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - alerts.yaml
  - collect.yaml
patches:
  - target: {kind: HorizontalPodAutoscaler, name: aureole-worker}
    patch: |-
      - op: add
        path: /spec/metrics/-
        # Enough workers to finish the queued work in a minute.
        value:
          type: External
          external:
            metric: {name: aureole_queue_seconds}
            target: {type: AverageValue, averageValue: "60"}
