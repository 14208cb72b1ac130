# For trials: fits on one machine of two cores, so it survives the loss of a process and not of that machine.
monitoring:
  enabled: false
services:
  own: true
coordinator:
  oneAMachine: false
  zones: preferred
  storage: 5Gi
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 2Gi}
gateway:
  minReplicas: 1
  maxReplicas: 2
  resources:
    requests: {cpu: 100m, memory: 256Mi}
worker:
  minReplicas: 1
  maxReplicas: 2
  resources:
    requests: {cpu: 250m, memory: 2Gi}
    limits: {cpu: "1", memory: 2Gi}
