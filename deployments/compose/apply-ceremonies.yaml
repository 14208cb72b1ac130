# Give this file after apply.yaml if cluster.toml has a [[ceremony]]. The parameters are imported into the volume of
# coordinator-1, and the cluster copies them from there.
services:
  apply:
    command: [apply, /apply/cluster.toml, --wait, 10m, --params-dir, /var/lib/aureole/params]
    depends_on: {coordinator-1: {condition: service_healthy}}
    volumes:
      # Only that folder: the volume also has the coordinator's keys. This needs Docker 26 or later.
      - {type: volume, source: coordinator-1, target: /var/lib/aureole/params, volume: {subpath: params}}
