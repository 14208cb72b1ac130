#!/usr/bin/env bash
# Smoke test of backups with an object store. Moves a cluster of processes to a private MinIO, proves, and backs up
# as the manual says. Then restores it without any cached blob into a new prefix, and checks the proof.
#
#   deployments/scripts/try-store.sh
#
# AUREOLE_BIN as for start-services.sh. Uses AUREOLE_PORT (default 18280) and the next thirteen ports.
# Needs minio (conda-forge: minio-server), aws and jq.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
for built in "$here"/../../target/{release,debug}/aureole; do
    [ -n "${AUREOLE_BIN:-}" ] || [ ! -x "$built" ] || AUREOLE_BIN=$built
done
[ -n "${AUREOLE_BIN:-}" ] || { echo "no binary: build it, or set AUREOLE_BIN" >&2; exit 2; }
for tool in minio aws jq; do
    command -v "$tool" > /dev/null || { echo "$tool is missing; see the comment at the top of $0" >&2; exit 2; }
done
AUREOLE_BIN=$(realpath "$AUREOLE_BIN")
work=$(mktemp -d)
export AUREOLE_BIN AUREOLE_SERVICES=$work/services AUREOLE_PORT=${AUREOLE_PORT:-18280} no_proxy=127.0.0.1
export AUREOLE_URL=http://127.0.0.1:$AUREOLE_PORT AUREOLE_KEY_FILE=$AUREOLE_SERVICES/admin/admin.key
export AUREOLE_COORDINATOR=127.0.0.1:$((AUREOLE_PORT + 4)) AUREOLE_ADMIN=$AUREOLE_SERVICES/admin
# No setting of the caller may point a client at a real account.
unset "${!AWS_@}"
export AWS_ENDPOINT_URL=http://127.0.0.1:$((AUREOLE_PORT + 13)) AWS_ACCESS_KEY_ID=trial AWS_SECRET_ACCESS_KEY=trial-secret
export AWS_DEFAULT_REGION=us-east-1 AWS_CONFIG_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true
folders=("$AUREOLE_SERVICES"/coordinator-{1,2,3})
cd "$work"
ln -s "$here/.." deployments

MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY MINIO_UPDATE=off MINIO_BROWSER=off \
    minio server objects --certs-dir certs --address "${AWS_ENDPOINT_URL#http://}" > minio.log 2>&1 &
minio=$!
trap '"$here/stop-services.sh" > /dev/null 2>&1 || true; kill "$minio"; wait "$minio" || true; rm -rf "$work"' EXIT

fail() { echo "FAIL $1" >&2; exit 1; }

# refused WORDS COMMAND...: the command must fail, and say these words.
refused() {
    if "${@:2}" > said 2>&1 || ! grep -qF "$1" said; then fail "expected '$1', got: $(cat said)"; fi
    echo "ok   refused: $1"
}

# handbook BEGINNING [SED-ARGUMENT...]: runs a block of the manual.
handbook() { "$here/handbook.sh" "$@" > commands && bash -euo pipefail commands; }

ask() { curl --silent --show-error --fail --max-time 90 --header "@$AUREOLE_SERVICES/admin/curl.header" "$AUREOLE_URL/api/v1/$1" "${@:2}"; }

curl --silent --fail --retry 30 --retry-delay 1 --retry-all-errors "$AWS_ENDPOINT_URL/minio/health/cluster"
aws s3 mb s3://my-bucket
"$here/start-services.sh" > /dev/null
"$here/stop-services.sh" > /dev/null
for folder in "${folders[@]}"; do
    printf '[depot.s3]\nurl = "s3://my-bucket/production"\nendpoint = "%s"\n' "$AWS_ENDPOINT_URL" >> "$folder/node.toml"
done
"$here/start-services.sh" > /dev/null
# The command fails until each coordinator has announced itself in the store.
until "$AUREOLE_BIN" cluster move-blobs 2> said; do
    [ "$SECONDS" -lt 120 ] || fail "the blobs did not move: $(cat said)"
    sleep 1
done
"$AUREOLE_BIN" plugin encode "$here/../../plugins/cubic-c/cubic.wasm" -o cubic.wasm
"$AUREOLE_BIN" plugin upload cubic.wasm
task=$(ask 'tasks/cubic-c?wait=60s' --header 'content-type: application/json' --data '{"x": 3}' | jq --raw-output .id)
ask "tasks/$task/proof" > proof
digest=$(sha256sum proof | cut -d ' ' -f 1)

"$here/backup.sh" --running backup "${folders[@]}" | grep -F 'blobs.sh save s3://my-bucket/production '
handbook 'deployments/scripts/blobs.sh save'
cmp proof "BLOBS/blobs/$digest"
refused "is in use" "$here/blobs.sh" restore BLOBS s3://my-bucket/production
"$here/blobs.sh" repair BLOBS s3://my-bucket/production
"$here/stop-services.sh" > /dev/null
rm -rf "${folders[@]}"

refused "no cluster uses" "$here/blobs.sh" save s3://my-bucket/mistyped nothing
echo another | aws s3 cp - s3://my-bucket/another/owner
refused "different clusters" "$here/blobs.sh" restore BLOBS s3://my-bucket/another
cp -a BLOBS damaged
printf x >> "damaged/blobs/$digest"
refused "blobs/$digest" "$here/blobs.sh" restore damaged s3://my-bucket/restored

handbook 'deployments/scripts/blobs.sh restore' -e s/production/restored/
"$here/restore.sh" backup "$AUREOLE_SERVICES" | grep -F -- --take-over
sed -i 's|my-bucket/production|my-bucket/restored|' "${folders[@]/%//node.toml}"
# A real backup has cached only the blobs of its last two hours.
[ -n "$(find "${folders[@]/%//depot}" -type f -size "$(wc -c < proof)c" -print -delete)" ] || fail "no cached proof was found"
"$here/start-services.sh" > /dev/null
"$AUREOLE_BIN" admin finish-restore --data-dir "${folders[0]}" --nothing-revoked
"$here/start-services.sh" > /dev/null
ask "tasks/$task/proof" | cmp - proof
echo "ok   the proof of $task is the same"
"$AUREOLE_BIN" --output json cluster move-blobs | jq --exit-status '.missing == 0 and (.collects | not)'
"$AUREOLE_BIN" --output json cluster move-blobs --take-over | jq --exit-status .collects
"$here/backup.sh" --running second "${folders[@]}" | grep -F 'blobs.sh save s3://my-bucket/restored '
echo "ok   the restored cluster has taken over the new prefix"
