# Makes the cluster of compose.yaml match cluster.toml in the folder AUREOLE_APPLY_DIR, at each `up`:
#
#   docker compose -f deployments/compose/compose.yaml -f deployments/compose/apply.yaml up --detach --wait
x-confined: &confined
  image: ${AUREOLE_IMAGE:-aureole}
  read_only: true
  user: "10001:10001"
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  apply:
    <<: *confined
    depends_on: {gateway-1: {condition: service_started}}
    command: [apply, /apply/cluster.toml, --wait, 10m]
    environment:
      AUREOLE_URL: ${AUREOLE_SCHEME:-http}://gateway-1:8080
      AUREOLE_CA_FILE: /admin/ca.pem
      AUREOLE_KEY_FILE: /admin/admin.key
      # Docker's network does not leave this machine.
      AUREOLE_PLAIN_HTTP: gateway-1:8080,${AUREOLE_PLAIN_HTTP:-}
      DOCKER_CONFIG: /apply/.docker
    # It reaches the gateways and the registries, and no coordinator.
    networks: [public]
    extra_hosts: ["host.docker.internal:host-gateway"]
    tmpfs: ["/tmp:size=16m,mode=1777"]
    volumes:
      - admin:/admin:ro
      - ${AUREOLE_APPLY_DIR:?set it to the absolute path of the folder with cluster.toml}:/apply:ro

  # `up --wait` waits for a container to succeed only if a running service depends on that.
  applied:
    <<: *confined
    depends_on: {apply: {condition: service_completed_successfully}}
    entrypoint: [sleep, infinity]
    stop_signal: SIGKILL
    network_mode: none
