#!/usr/bin/env bash
# Prints the four secrets of the base (or of the Helm chart) from a folder of `aureole cluster init`.
#
#   aureole cluster init --dir D --coordinators \
#     aureole-coordinator-0.aureole-coordinator:7400,aureole-coordinator-1.aureole-coordinator:7400,aureole-coordinator-2.aureole-coordinator:7400
#   aureole cluster certificate --dir D --role gateway --name gateway --out D/gateway/tls
#   aureole cluster certificate --dir D --role worker --name worker --out D/worker/tls
#   (umask 077; set -C; mkdir -p D/services; openssl rand -hex 32 > D/services/archive.password; openssl rand -hex 32 > D/services/cache.password)
#   deployments/kubernetes/secrets.sh D NAMESPACE | kubectl apply -f -
#
# For existing servers, write their passwords into the two files, and the CA of PostgreSQL's certificate into
# D/services/archive.ca.pem. Without Redis, omit `cache.password`. Without PostgreSQL and Redis, omit both.
#
# If D/gateway/tls has no certificate for HTTPS, it makes one with `aureole` (or AUREOLE_BIN), for the names of the
# gateways' service. It replaces no file.
#
# With the file of an API key as a third argument, it also prints the secret aureole-apply for the chart's job.
#
# The CA key, D/ca.key, is not in any secret. Store it safely, outside the cluster.
set -euo pipefail

if [ $# -lt 2 ] || [ $# -gt 3 ]; then
    echo "usage: $0 FOLDER NAMESPACE [API-KEY-FILE]" >&2
    exit 2
fi
dir=$1 namespace=$2
command -v kubectl > /dev/null || { echo "kubectl is missing" >&2; exit 2; }

secret() { kubectl create secret generic "$1" --namespace "$namespace" --dry-run=client --output yaml "${@:2}"; }

identity() {
    local file
    for file in ca.pem node.pem node.key; do
        [ -r "$2/$file" ] || { echo "$2/$file is missing: create it as described at the top of this script" >&2; exit 1; }
        files+=("--from-file=$1$file=$2/$file")
    done
}

# The command also makes a gateway's own certificate, which must not replace the one in use.
https() {
    local service=aureole-gateway tls=$dir/gateway/tls
    if [ -e "$tls/api.pem" ] || [ -e "$tls/api.key" ] || [ ! -d "$tls" ]; then return; fi
    [ -r "$dir/ca.key" ] || { echo "$dir/ca.key is missing, and the gateways' certificate for HTTPS needs it" >&2; exit 1; }
    made=$(mktemp -d "$dir/.https.XXXXXX")
    trap 'rm -rf "$made"' EXIT
    "${AUREOLE_BIN:-aureole}" cluster certificate --dir "$dir" --role gateway --name gateway --out "$made" \
        --https "$service,$service.$namespace,$service.$namespace.svc,$service.$namespace.svc.cluster.local" > /dev/null
    mv "$made/api.key" "$made/api.pem" "$tls"
}

https
files=()
for number in 1 2 3 4 5 6 7; do
    home=$dir/coordinator-$number
    [ -d "$home" ] || break
    identity "aureole-coordinator-$((number - 1))." "$home/tls"
    files+=("--from-file=aureole-coordinator-$((number - 1)).secret=$home/secret")
    files+=("--from-file=aureole-coordinator-$((number - 1)).log.key=$home/log.key")
done
for file in "$dir/admin/admin.hash" "$dir"/coordinator-*/log.key; do
    [ -r "$file" ] || { echo "$file is missing: was it made by an older 'aureole cluster init'?" >&2; exit 1; }
done
[ ${#files[@]} -gt 0 ] || { echo "$dir has no coordinator-1: is it a folder of 'aureole cluster init'?" >&2; exit 1; }
files+=("--from-file=admin.hash=$dir/admin/admin.hash")
secret aureole-coordinator "${files[@]}"
for role in gateway worker; do
    files=()
    identity "" "$dir/$role/tls"
    [ "$role" = worker ] || files+=("--from-file=$dir/"{admin/admin.hash,gateway/tls/api.pem,gateway/tls/api.key})
    echo "---"
    secret "aureole-$role" "${files[@]}"
done
files=()
for file in archive.password cache.password archive.ca.pem; do
    [ ! -r "$dir/services/$file" ] || files+=("--from-file=$file=$dir/services/$file")
done
if [ ${#files[@]} -gt 0 ]; then
    echo "---"
    secret aureole-services "${files[@]}"
else
    echo "no $dir/services: the cluster gets no secret aureole-services, which PostgreSQL and Redis need" >&2
fi
if [ $# -eq 3 ]; then
    echo "---"
    secret aureole-apply "--from-file=key=$3"
fi
