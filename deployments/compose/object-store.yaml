# Keeps the blobs of compose.yaml in an existing bucket. Give this file to every command, after compose.yaml:
#
#   docker compose -f deployments/compose/compose.yaml -f deployments/compose/object-store.yaml up --detach --wait
#
# `init` writes the settings and the key into the coordinators' volumes, and no other process gets them.
services:
  init:
    environment:
      AUREOLE_S3_URL: ${AUREOLE_S3_URL:?set it to s3://BUCKET/PREFIX}
      AUREOLE_S3_ENDPOINT: ${AUREOLE_S3_ENDPOINT:-}
      AUREOLE_S3_REGION: ${AUREOLE_S3_REGION:-}
      AUREOLE_S3_ACCESS_KEY_ID: ${AUREOLE_S3_ACCESS_KEY_ID:?set it to the id of an access key}
    secrets: [s3]

  # The network `internal` has no route to the outside.
  coordinator-1: {networks: [store]}
  coordinator-2: {networks: [store]}
  coordinator-3: {networks: [store]}

networks:
  store: {}

secrets:
  s3:
    file: ${AUREOLE_S3_SECRET_KEY_FILE:?set it to the absolute path of a file with the secret key}
