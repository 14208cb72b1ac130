# Where the store is; this object is not deployed. network.yaml must allow the store's network and port.
apiVersion: v1
kind: ConfigMap
metadata:
  name: aureole-store
  annotations: {config.kubernetes.io/local-config: "true"}
data:
  depot: |
    [depot.s3]
    url = "s3://bucket.example/aureole"
    region = "eu-central-1"
