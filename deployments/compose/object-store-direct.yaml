# Give this file after object-store.yaml: workers then use presigned URLs for large blobs and proving keys.
# They get no credentials, but they do get a route to the outside.
services:
  init:
    environment:
      AUREOLE_S3_DIRECT: "true"
  worker-1: {networks: [store]}
  worker-2: {networks: [store]}
  worker: {networks: [store]}
