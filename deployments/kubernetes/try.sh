#!/usr/bin/env bash
# Runs the pods of the dev overlay as containers (try.py), with secrets made as the manual says, makes proofs,
# and removes everything. This shows that the rendered arguments, users, mounts and configurations work
# with the image. Testing probes, policies and scaling needs a real Kubernetes.
#
#   deployments/kubernetes/try.sh
#
# AUREOLE_BIN      the binary, for `aureole cluster` (default: target/release/aureole, else target/debug/aureole)
# AUREOLE_IMAGE, AUREOLE_POSTGRES_IMAGE, AUREOLE_REDIS_IMAGE, AUREOLE_PLUGIN   as for compose/try.sh
# AUREOLE_PORT     of the first gateway, the second has the next (default 18080)
#
# Needs kubectl, jq, openssl, python3 with PyYAML, and docker with compose.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
bin=${AUREOLE_BIN:-}
for built in "$root/target/release/aureole" "$root/target/debug/aureole"; do
    [ -n "$bin" ] || [ ! -x "$built" ] || bin=$built
done
[ -n "$bin" ] || { echo "no binary: build it, or set AUREOLE_BIN" >&2; exit 2; }
for tool in kubectl jq openssl curl; do
    command -v "$tool" > /dev/null || { echo "$tool is missing" >&2; exit 2; }
done
python3 -c 'import yaml' 2> /dev/null || { echo "PyYAML is missing: it is on PyPI as pyyaml" >&2; exit 2; }
if docker compose version > /dev/null 2>&1; then
    compose=(docker compose)
elif command -v docker-compose > /dev/null; then
    compose=(docker-compose)
else
    echo "docker compose is missing: install the compose plugin of docker" >&2
    exit 2
fi
export AUREOLE_PORT=${AUREOLE_PORT:-18080}
url=https://127.0.0.1:$AUREOLE_PORT

work=$(mktemp -d)
compose+=(--file "$work/compose.yaml")
down() {
    [ ! -s "$work/compose.yaml" ] || "${compose[@]}" --progress quiet down --volumes --timeout 40 || true
    rm -rf "$work"
}
trap down EXIT

mkdir "$work/bin"
ln -s "$(realpath "$bin")" "$work/bin/aureole"
ln -s "$root/deployments" "$work/deployments"
"$root/deployments/scripts/handbook.sh" 'N=aureole-coordinator' -e "s| D/| $work/D/|g" -e "s|--dir D |--dir $work/D |g" \
    -e "s|secrets.sh D aureole |secrets.sh $work/D aureole-dev |" > "$work/commands"
(cd "$work" && PATH=$work/bin:$PATH bash -euo pipefail commands)

# The pods' users read what they mount; other users cannot reach this folder.
umask 022
{
    kubectl kustomize "$here/dev"
    echo "---"
    cat "$work/secrets.yaml"
} > "$work/objects.yaml"
"$here/try.py" "$work/objects.yaml" "$work/files" > "$work/rendered.json"
jq --arg aureole "${AUREOLE_IMAGE:-aureole}" --arg postgres "${AUREOLE_POSTGRES_IMAGE:-}" --arg redis "${AUREOLE_REDIS_IMAGE:-}" '
    def other($image): if $image == "" then . else $image end;
    .services |= map_values(.image |= if startswith("postgres:") then other($postgres)
        elif startswith("redis:") then other($redis) else $aureole end)' "$work/rendered.json" > "$work/compose.yaml"
"${compose[@]}" --progress quiet up --detach

export CURL_CA_BUNDLE=$work/D/admin/ca.pem
for port in "$AUREOLE_PORT" $((AUREOLE_PORT + 1)); do
    for _ in $(seq 120); do
        ! curl --silent --fail --max-time 5 --output /dev/null "https://127.0.0.1:$port/health/ready" || continue 2
        sleep 1
    done
    echo "FAIL the gateway at port $port does not become ready" >&2
    "${compose[@]}" logs --tail 20 >&2
    exit 1
done
AUREOLE_KEY_FILE=$work/D/admin/admin.key "$root/deployments/scripts/test-services.sh" "$url"
