# What the component writes; nothing of it is deployed by itself.
apiVersion: v1
kind: ConfigMap
metadata:
  name: aureole-plain-http
  annotations: {config.kubernetes.io/local-config: "true"}
data:
  line: tls = false
