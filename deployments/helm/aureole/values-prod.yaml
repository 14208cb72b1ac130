# For real work; docs/operating/size.md says how to size the pods.
services:
  network: 10.42.0.0/16
coordinator:
  storage: 100Gi
  resources:
    requests: {cpu: "2", memory: 4Gi}
    limits: {memory: 8Gi}
gateway:
  minReplicas: 3
  maxReplicas: 10
worker:
  minReplicas: 4
  maxReplicas: 32
  resources:
    requests: {cpu: "7", memory: 12Gi}
    limits: {memory: 12Gi}
