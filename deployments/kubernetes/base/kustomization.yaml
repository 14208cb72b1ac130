# The platform without environment-specific values; dev, staging and prod beside it have those.
# The secrets are made by ../secrets.sh.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs: {app.kubernetes.io/name: aureole}
resources:
  - coordinator.yaml
  - gateway.yaml
  - worker.yaml
  - network.yaml
configMapGenerator:
  - name: aureole
    files:
      - config/aureole-coordinator-0.toml
      - config/aureole-coordinator-1.toml
      - config/aureole-coordinator-2.toml
      - config/gateway.toml
      - config/worker.toml
