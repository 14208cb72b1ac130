# Gives the coordinators of compose.yaml a route to the outside, for webhooks and `aureole params fetch`.
# Give this file to every command, after compose.yaml:
#
#   docker compose -f deployments/compose/compose.yaml -f deployments/compose/outbound.yaml up --detach --wait
#
# It publishes no port, and the workers still have no route.
services:
  coordinator-1: &outbound
    networks: [outbound]
    extra_hosts: ["host.docker.internal:host-gateway"]
  coordinator-2: *outbound
  coordinator-3: *outbound

networks:
  outbound: {}
