# A whole cluster on one machine: three coordinators, two gateways, two or more workers, PostgreSQL for history,
# Redis for shared rate limits. The profile `watch` adds Prometheus and Grafana for metrics, and a
# collector and Jaeger for traces. The profile `logs` also adds Loki for logs.
#
#   docker build -f deployments/containers/Dockerfile -t aureole .
#   docker compose -f deployments/compose/compose.yaml up --detach --wait
#   curl http://127.0.0.1:8080/health/ready
#
# It shows how the parts fit and serves for trials. On one machine three coordinators survive the
# loss of a process, not of the machine.
name: aureole

# Bounded on the disk, and with a name for the collector.
x-logging: &logging
  driver: json-file
  options: {tag: "{{.Name}}", max-size: 50m, max-file: "3"}

x-process: &process
  image: ${AUREOLE_IMAGE:-aureole}
  read_only: true
  user: "10001:10001"
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: ["/tmp:size=16m,mode=1777"]
  environment: &environment
    AUREOLE_CONFIG: /var/lib/aureole/node.toml
    AUREOLE_DATA_DIR: /var/lib/aureole
    # For Prometheus, on the internal network.
    AUREOLE_METRICS_LISTEN: 0.0.0.0:9464
    AUREOLE_TRACES_ENDPOINT: ${AUREOLE_TRACES_ENDPOINT:-http://collector:4317}
  command: [serve]
  logging: *logging
  networks: [internal]
  restart: unless-stopped
  # A worker's drain_ms is 20 s; the rest is for the processes that prove to end.
  stop_grace_period: 40s

x-probed: &probed
  # Ready while a leader answers. It asks the metrics port, which never has TLS, and the image has no curl.
  healthcheck:
    test:
      - CMD
      - bash
      - -c
      - >-
        exec 3<> /dev/tcp/127.0.0.1/9464;
        printf 'GET /health/ready HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n' >&3;
        read -r answer <&3; [[ $$answer = *' 200 '* ]]
    interval: 10s
    timeout: 8s
    retries: 3
    start_period: 60s

services:
  init:
    image: ${AUREOLE_IMAGE:-aureole}
    read_only: true
    # It writes into volumes of other users, and gives them back.
    user: "0:0"
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE]
    security_opt: ["no-new-privileges:true"]
    network_mode: none
    entrypoint: [/bin/sh, /init.sh]
    command: []
    environment:
      # It refuses to publish gateways without HTTPS beyond loopback, unless AUREOLE_SCHEME is http.
      AUREOLE_PUBLISHED: ${AUREOLE_LISTEN:-127.0.0.1:8080} ${AUREOLE_LISTEN_2:-127.0.0.1:8081}
      AUREOLE_SCHEME: ${AUREOLE_SCHEME:-}
    volumes:
      - ./init.sh:/init.sh:ro
      - authority:/cluster
      - coordinator-1:/cluster/coordinator-1
      - coordinator-2:/cluster/coordinator-2
      - coordinator-3:/cluster/coordinator-3
      - gateway-1:/cluster/gateway-1
      - gateway-2:/cluster/gateway-2
      - worker-1:/cluster/worker-1
      - worker-2:/cluster/worker-2
      - worker:/cluster/worker
      - admin:/cluster/admin
      - archive-secret:/cluster/services/archive
      - cache-secret:/cluster/services/cache
      - grafana-secret:/cluster/services/grafana

  coordinator-1: &coordinator
    <<: [*process, *probed]
    depends_on: &founded {init: {condition: service_completed_successfully}}
    volumes: ["coordinator-1:/var/lib/aureole"]
  coordinator-2:
    <<: *coordinator
    volumes: ["coordinator-2:/var/lib/aureole"]
  coordinator-3:
    <<: *coordinator
    volumes: ["coordinator-3:/var/lib/aureole"]

  # The gateways. By default they listen on the loopback interface.
  gateway-1: &gateway
    <<: [*process, *probed]
    depends_on: *founded
    environment:
      <<: *environment
      AUREOLE_HTTP_VERIFY: ${AUREOLE_HTTP_VERIFY:-true}
    # The verifiers size their caches by this limit.
    mem_limit: ${AUREOLE_GATEWAY_MEMORY:-2g}
    networks: [internal, public]
    ports: ["${AUREOLE_LISTEN:-127.0.0.1:8080}:8080"]
    volumes: ["gateway-1:/var/lib/aureole"]
  gateway-2:
    <<: *gateway
    ports: ["${AUREOLE_LISTEN_2:-127.0.0.1:8081}:8080"]
    volumes: ["gateway-2:/var/lib/aureole"]

  # Each of these two has one name and one volume. `container_name` makes compose refuse to scale them.
  worker-1:
    <<: &worker
      <<: [*process, *probed]
      depends_on: *founded
      # Without a limit, each worker would offer most of the machine's memory.
      mem_limit: ${AUREOLE_WORKER_MEMORY:-4g}
    container_name: ${COMPOSE_PROJECT_NAME}-worker-1-1
    volumes: ["worker-1:/var/lib/aureole"]
  worker-2:
    <<: *worker
    container_name: ${COMPOSE_PROJECT_NAME}-worker-2-1
    volumes: ["worker-2:/var/lib/aureole"]
  # `up --scale worker=N` adds N workers. They share a configuration and a certificate, and each chooses a name.
  worker:
    <<: *worker
    # With `deploy.replicas`, `up --wait` fails after it has removed the last of several workers.
    scale: ${AUREOLE_MORE_WORKERS:-0}
    environment:
      <<: *environment
      AUREOLE_CONFIG: /etc/aureole/node.toml
    # Its caches go with its container. Compose would leave an anonymous volume behind, with gigabytes of keys.
    read_only: false
    volumes: ["worker:/etc/aureole:ro"]

  # The archive of finished tasks. The cluster keeps working while it is down.
  postgres:
    image: ${AUREOLE_POSTGRES_IMAGE:-postgres:19-trixie}
    depends_on: *founded
    read_only: true
    user: "999:999"
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    tmpfs: ["/tmp:size=64m,mode=1777", "/var/run/postgresql:uid=999,gid=999,mode=0755"]
    environment:
      POSTGRES_USER: aureole
      POSTGRES_DB: aureole
      POSTGRES_PASSWORD_FILE: /run/archive/password
      POSTGRES_INITDB_ARGS: --auth-host=scram-sha-256
      # The image's default has its version in the path, and so would be empty after each upgrade.
      PGDATA: /var/lib/postgresql/pgdata
    entrypoint: [/bin/sh, /postgres.sh]
    logging: *logging
    networks: [internal]
    restart: unless-stopped
    stop_grace_period: 60s
    volumes: ["./postgres.sh:/postgres.sh:ro", "postgres:/var/lib/postgresql", "archive-secret:/run/archive:ro"]
    healthcheck:
      test: [CMD, pg_isready, --username=aureole]
      interval: 5s
      timeout: 5s
      retries: 6
      start_period: 60s

  # The cache: all of it may be lost at any time, so it has no disk.
  redis:
    image: ${AUREOLE_REDIS_IMAGE:-redis:8-trixie}
    depends_on: *founded
    read_only: true
    user: "999:999"
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    tmpfs: ["/tmp:size=16m,mode=1777", "/data:size=16m,mode=1777"]
    # The file says requirepass: the list of processes shows no password.
    entrypoint: [redis-server, /run/cache/redis.conf]
    command: [--save, "", --appendonly, "no", --maxmemory, 128mb, --maxmemory-policy, allkeys-lru]
    logging: *logging
    networks: [internal]
    restart: unless-stopped
    volumes: ["cache-secret:/run/cache:ro"]
    healthcheck:
      # Without a password Redis replies with an error, which still shows that it is up.
      test: [CMD, redis-cli, ping]
      interval: 5s
      timeout: 5s
      retries: 6
      start_period: 30s

  # Metrics and alerts of all processes, at http://127.0.0.1:9090.
  prometheus:
    image: ${AUREOLE_PROMETHEUS_IMAGE:-prom/prometheus:v3.16.0}
    profiles: [watch]
    read_only: true
    user: "65534:65534"
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=7d
    logging: *logging
    networks: [internal, public]
    ports: ["${AUREOLE_PROMETHEUS_LISTEN:-127.0.0.1:9090}:9090"]
    restart: unless-stopped
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/ready"]
      interval: 10s
      timeout: 5s
      retries: 6
      start_period: 30s

  # The dashboards, at http://127.0.0.1:3000; the password of `admin` is drawn by `init`.
  grafana:
    image: ${AUREOLE_GRAFANA_IMAGE:-grafana/grafana:13.2.0}
    profiles: [watch]
    depends_on: *founded
    read_only: true
    user: "472:0"
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    tmpfs: ["/tmp:size=64m,mode=1777"]
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/grafana/password
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_LOG_MODE: console
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
    logging: *logging
    networks: [internal, public]
    ports: ["${AUREOLE_GRAFANA_LISTEN:-127.0.0.1:3000}:3000"]
    restart: unless-stopped
    volumes:
      - ./grafana:/etc/grafana/provisioning:ro
      - ../monitoring/dashboards:/var/lib/dashboards:ro
      - grafana-secret:/run/grafana:ro
      - grafana:/var/lib/grafana
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:3000/api/health"]
      interval: 10s
      timeout: 5s
      retries: 6
      start_period: 60s

  # Takes spans over OTLP from all processes, in batches to Jaeger.
  collector:
    image: &collector ${AUREOLE_COLLECTOR_IMAGE:-otel/opentelemetry-collector-contrib:0.165.0}
    profiles: [watch]
    read_only: true
    user: "10001:10001"
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    command: [--config=/etc/otelcol/traces.yaml]
    logging: *logging
    networks: [internal]
    restart: unless-stopped
    volumes: ["./collector/traces.yaml:/etc/otelcol/traces.yaml:ro"]

  # The newest traces, in memory, at http://127.0.0.1:16686.
  jaeger:
    image: ${AUREOLE_JAEGER_IMAGE:-jaegertracing/jaeger:2.23.0}
    profiles: [watch]
    read_only: true
    user: "10001:10001"
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    tmpfs: ["/tmp:size=64m,mode=1777"]
    logging: *logging
    networks: [internal, public]
    ports: ["${AUREOLE_JAEGER_LISTEN:-127.0.0.1:16686}:16686"]
    restart: unless-stopped

  # With `--profile logs`: reads what docker keeps of the processes' lines, and gives them to Loki.
  log-collector:
    image: *collector
    profiles: [logs]
    read_only: true
    # Docker's files are root's.
    user: "0:0"
    cap_drop: [ALL]
    cap_add: [DAC_READ_SEARCH]
    security_opt: ["no-new-privileges:true"]
    command: [--config=/etc/otelcol/logs.yaml]
    logging: *logging
    networks: [internal]
    restart: unless-stopped
    volumes:
      - ./collector/logs.yaml:/etc/otelcol/logs.yaml:ro
      - ${AUREOLE_DOCKER_LOGS:-/var/lib/docker/containers}:/var/lib/docker/containers:ro

  loki:
    image: ${AUREOLE_LOKI_IMAGE:-grafana/loki:3.7.0}
    profiles: [logs]
    read_only: true
    user: "10001:10001"
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    tmpfs: ["/tmp:size=64m,mode=1777"]
    command: [-config.file=/etc/loki/local-config.yaml]
    logging: *logging
    networks: [internal]
    restart: unless-stopped
    volumes: ["loki:/loki"]

  # `docker compose run --rm admin status`: `aureole cluster` with the administrator's certificate.
  admin:
    <<: *process
    profiles: [admin]
    restart: "no"
    environment:
      AUREOLE_COORDINATOR: coordinator-1:7400
      AUREOLE_ADMIN: /admin
    entrypoint: [aureole, cluster]
    command: [status]
    # It keeps the list of refused certificates there.
    volumes: ["admin:/admin"]

networks:
  internal: {internal: true}
  public: {}

volumes:
  authority: {}
  admin: {}
  coordinator-1: {}
  coordinator-2: {}
  coordinator-3: {}
  gateway-1: {}
  gateway-2: {}
  worker-1: {}
  worker-2: {}
  worker: {}
  postgres: {}
  archive-secret: {}
  cache-secret: {}
  grafana-secret: {}
  grafana: {}
  loki: {}
  prometheus: {}
