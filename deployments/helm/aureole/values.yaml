# The defaults match the kustomize overlay for staging. See also values-dev.yaml and values-prod.yaml.
# Install one release per namespace: the objects have fixed names, by which the coordinators find each other.

image:
  # Where you keep the image.
  repository: aureole
  # null is the version that the chart is for.
  tag: null
  pullPolicy: IfNotPresent

# Settings for every pod, including the release's own PostgreSQL and Redis. Each can also be set under
# coordinator.pods, gateway.pods, worker.pods and apply.pods: maps are merged, and lists are replaced.
pods:
  annotations: {}
  labels: {}
  # Secrets of the namespace with the registry's password, such as [{name: registry}].
  imagePullSecrets: []
  nodeSelector: {}
  tolerations: []
  # A PriorityClass of the cluster; null is its default.
  priorityClassName: null
  # More variables of the processes' environment, such as [{name: AUREOLE_LOG, value: debug}].
  env: []
  # Applies to the platform's pods. If the cluster gives each namespace its own user, as OpenShift does, set
  # runAsUser, runAsGroup and fsGroup to null.
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}

# The service account of all pods, unless coordinator.serviceAccount gives the coordinators their own. The pods do
# not call the Kubernetes API and get no token for it. Give this account no rights in the object store.
serviceAccount:
  # Whether the chart creates the account.
  create: false
  # null: `aureole` if the chart makes it, else the namespace's default.
  name: null
  annotations: {}

config:
  # Largest k of a circuit, 4 to 24; null uses the program's default.
  kMax: null
  # Processor time of one call of a plugin, in milliseconds; null uses the program's default.
  pluginCpuMs: null
  # Ed25519 public keys whose plugins are accepted, and whether others are refused.
  trustedSigners: []
  requireSignature: false
  log:
    format: json
    # null uses the program's default.
    filter: null

# Tenants, plugins and circuits that the cluster is to have. After each install, upgrade and rollback, a job runs
# `aureole apply` with this file: see docs/operating/apply.md.
apply:
  # The file's text, here or with `--set-file apply.file=cluster.toml`. With null there is no job.
  file: null
  # A secret of the namespace with an API key in `key`. Only the job gets it.
  keySecret: aureole-apply
  # A secret of the type kubernetes.io/dockerconfigjson, for registries that need a password.
  registrySecret: null
  # A ConfigMap whose `ca.crt` replaces the public certificate authorities.
  caConfigMap: null
  # Registries without TLS, such as registry.registry:5000.
  plainHttp: []
  # The job may reach these ports on the public internet, and in these networks and namespaces.
  ports: [443]
  networks: []
  namespaces: []
  # Set it if the file has a [[ceremony]]. The job then runs on the machine of aureole-coordinator-0, and mounts the
  # folder `params` of that pod's volume.
  ceremonies: false
  # As `pods`, for the job alone. In a service mesh, turn off its sidecar here, or the job never ends.
  pods: {}
  # The time for the whole job, with its wait for the cluster.
  deadlineSeconds: 1800
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 2Gi}

# PostgreSQL, for the archive of finished tasks. The secret aureole-services holds the password in
# archive.password and, if the server has a private CA, its certificate in archive.ca.pem.
archive:
  # null: each coordinator keeps a copy of the history on its volume.
  url: postgres://aureole@archive.example:5432/aureole?sslmode=verify-full&sslrootcert=/run/aureole/services/archive.ca.pem
  # How long finished tasks are kept, such as 90d; null keeps them for ever.
  keep: null

# Redis, for rate limits shared between gateways. Its password is cache.password in that secret.
cache:
  # null: each gateway counts on its own.
  url: rediss://cache.example:6379

services:
  # Run PostgreSQL and Redis as part of the release, for trials. The two URLs above are then ignored.
  own: false
  postgresImage: postgres:19-trixie
  redisImage: redis:8-trixie
  storage: 5Gi
  # The network of PostgreSQL and Redis, which the pods may reach at the ports of the two addresses.
  network: 10.41.0.0/16

# S3, or a compatible store, as the home of blobs. Off unless a URL is given. Once the blobs have moved, the
# coordinators do not start without it: see docs/operating/object-store.md.
objectStore:
  # s3://BUCKET/PREFIX. The bucket must exist, and each release needs a prefix of its own.
  url: null
  # Such as https://minio.example:9000; null is AWS.
  endpoint: null
  region: null
  # A secret of the namespace with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Only coordinators get it.
  # With null they use the role of coordinator.serviceAccount.
  existingSecret: null
  # Workers transfer large blobs and share proving keys through short-lived presigned URLs. They get no
  # credentials, but may then reach the store's port in the networks and namespaces below.
  direct: false
  # Where the store is. If both lists are empty, pods may reach its port on the whole public internet.
  networks: []
  namespaces: []

# Spans of every task, over OTLP and gRPC, to a collector. Off unless an endpoint is given.
traces:
  # Such as http://collector.observability:4317; the pods may reach its port in that namespace.
  endpoint: null
  # The collector's namespace.
  namespace: observability
  # Sampling rate of traces that start in the platform, in thousandths; null uses the program's default.
  perMille: null

# Sends an event to a tenant's URL when a task ends. Coordinators may then reach `ports` on the
# public internet and in the networks in `allow`.
webhooks:
  enabled: false
  # Non-public networks that webhooks may reach, such as 10.0.0.0/8.
  allow: []
  # Whether webhooks may use plain HTTP, to those networks only.
  allowHttp: false
  ports: [443, 8443]

# OpenID Connect tokens, accepted in addition to API keys if an issuer is set.
tokens:
  # Exactly as in the tokens: https://...
  issuer: null
  # More issuers whose tokens the same keys sign, such as Entra's v1 issuer.
  otherIssuers: []
  # The audience that its tokens name, or a list. Must be given with the issuer.
  audience: null
  # Names of claims, or JSON pointers; null uses the program's default.
  tenantClaim: null
  roleClaim: null
  # As in `[access.tokens]`: the subjects with the role admin, one tenant for all tokens, and the tenant and
  # the role for each value of a claim.
  admins: []
  tenant: null
  tenants: {}
  roles: {}
  # The network of the issuer, which gateways may reach at its port; null is the public internet.
  network: null

# DNS servers that all pods may query.
dns:
  # Namespaces of DNS pods. On OpenShift: openshift-dns, with port 5353.
  namespaces: [kube-system]
  # DNS servers that are not pods. The default is the per-machine cache (NodeLocal DNSCache), which GKE
  # Autopilot always has. With Cloud DNS and no such cache, use 169.254.169.254/32.
  networks: [169.254.20.10/32]
  ports: [53]

monitoring:
  # Enable if the Prometheus operator and a metrics adapter are installed. They then monitor the platform,
  # and workers scale with the queued work.
  enabled: true
  # Where Prometheus runs.
  namespace: monitoring

coordinator:
  # More keys of configs/coordinator.toml by table, such as archive: {buffer_tasks: 50000}. If this file has a
  # value for a key, use that value instead.
  config: {}
  # An account for the coordinators alone, which carries their role in the object store.
  serviceAccount:
    create: false
    # null: `aureole-coordinator` if the chart makes it, else the account of all pods.
    name: null
    # Such as eks.amazonaws.com/role-arn. EKS Pod Identity needs none.
    annotations: {}
  # The founding members: 1, 3, 5 or 7. Replicas added later wait for `aureole cluster add`. Before you
  # scale down, run `aureole cluster remove`.
  replicas: 3
  # What a coordinator without data does. Set `join` once the cluster exists: a coordinator that lost its
  # volume then waits for `aureole cluster add`. Otherwise aureole-coordinator-0 would exit.
  founding: founders
  # At most one coordinator per machine: two would fail together. False is for trials.
  oneAMachine: true
  # `required` spreads coordinators evenly over zones: with three zones, a majority survives the loss of one.
  # Use `preferred` if machines lack the label topology.kubernetes.io/zone, or if the coordinators'
  # disks are already in the same zone.
  zones: required
  # With ext4, each GiB has inodes for 32,000 stored proofs, so 20Gi lasts a week at one proof a second.
  # Set archive.keep or objectStore.url before that: see docs/operating/size.md.
  storage: 20Gi
  # null uses the cluster's default. A class with XFS holds about three times as many proofs.
  storageClass: null
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 4Gi}

gateway:
  # More keys of configs/gateway.toml, such as access: {key_rate: 100}.
  config: {}
  # Whether gateways verify their callers' proofs. Otherwise the leader does, and 256Mi are enough for a gateway.
  verify: true
  minReplicas: 2
  maxReplicas: 4
  # Pods of the release's namespace with these labels may call it.
  clientLabels: {aureole-client: "true"}
  # Namespaces whose pods may call it too, such as that of an ingress controller.
  clientNamespaces: []
  # Networks of the proxies in front of the gateways, such as the pods of an ingress controller. Any other
  # address may use at most half of a gateway's connections.
  trustedProxies: []
  # The origins whose web pages may call the API (CORS), such as https://app.example.
  origins: []
  # The gateways serve HTTPS at port 443 of their service, with a certificate that secrets.sh makes. To use another,
  # name a secret of the type kubernetes.io/tls, such as cert-manager's. For apply.file that also needs ca.crt, and must
  # be valid for the name aureole-gateway.
  tlsSecret: null
  # Serve plain HTTP at port 80 instead, where a service mesh encrypts the traffic. Callers then need AUREOLE_PLAIN_HTTP.
  plainHttp: false
  # Annotations of the service, for example for a load balancer controller.
  serviceAnnotations: {}
  # External access through an ingress controller that terminates TLS. List its namespace in clientNamespaces.
  ingress:
    enabled: false
    # null uses the cluster's default.
    className: null
    host: null
    # The secret with the host's certificate; null where the controller has it from elsewhere.
    tlsSecret: null
    # For the controller: it must use HTTPS towards the service, and allow bodies of 8 MiB for uploads.
    annotations: {}
  resources:
    requests: {cpu: 400m, memory: 1Gi}
    limits: {memory: 2Gi}

worker:
  # More keys of configs/worker.toml, such as worker: {slots: 2}.
  config: {}
  minReplicas: 2
  maxReplicas: 4
  # Seconds that a worker gets to stop, 21 or more. It lets running proofs finish until 20 are left, and then hands
  # them back. A worker.drain_ms in `config` replaces that time.
  graceSeconds: 60
  # Target seconds of queued work per worker; above it, the autoscaler adds workers. Needs monitoring.
  queueSeconds: 60
  # NVIDIA's GPUs for each worker. The cluster needs NVIDIA's device plugin, and some clusters its runtime class.
  gpus: 0
  runtimeClassName: null
  # Hands scaling to KEDA 2.19 or later, in place of the autoscaler by CPU. minReplicas may then be 0.
  keda:
    enabled: false
    # The Prometheus that scrapes this release. The default is the Prometheus operator's service.
    prometheus: http://prometheus-operated.monitoring:9090
    # Seconds without any task before the last worker stops.
    idleSeconds: 300
  # A worker proves on as many cores as it requests, unless limits.cpu says otherwise: request those that its
  # machine has free. The autoscaler adds workers when they use more than 70% of that.
  # A worker advertises its memory limit minus an eighth for its other processes. It gets no proofs that
  # need more, and a new circuit that turns out to need more moves to a larger worker.
  resources:
    requests: {cpu: "3", memory: 4Gi}
    limits: {memory: 4Gi}
