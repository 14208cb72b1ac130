#!/bin/sh
# Creates the cluster of compose.yaml on the first run. Puts the CA into the volume `authority`, and each
# process's certificate, configuration and passwords into that process's volume. The processes log JSON.
# Runs as root, and makes each process's user the owner of its volume.
#
#   docker compose run --rm init                      `up` runs this first
#   docker compose run --rm init renew PROCESS...     renews certificates, such as of gateway-1, worker-1 or admin
#   docker compose run --rm init refill PROCESS       fills the empty volume of a process that lost its data
#   docker compose run --rm init first-key            replaces the administrator's first key on all nodes
#
# The last three take effect when the processes restart. With object-store.yaml, the first also updates the
# coordinators' settings of the store.
set -eu

dir=/cluster
coordinators="coordinator-1:7400,coordinator-2:7400,coordinator-3:7400"
http=0.0.0.0:8080
home=/var/lib/aureole

refuse() { echo "$1" >&2; exit 1; }

# fresh FILE: writes a random password that only the file's owner can read.
fresh() { (umask 077 && head -c 32 /dev/urandom | od -An -tx1 | tr -d ' \n' > "$1"); }

# told FILE TABLE LINE...: writes lines into a table that the file has already.
told() {
    file=$1 table=$2
    shift 2
    grep -qxF "[$table]" "$file" || refuse "$file has no [$table]"
    for line in "$@"; do sed -i "/^\\[$table\\]\$/a $line" "$file"; done
}

# owned PROCESS...: gives the volumes to the user of the processes.
owned() { for process in "$@"; do chown -R 10001:10001 "$dir/$process"; done; }

# role PROCESS: prints the role for the process's certificate.
role() {
    case $1 in
        coordinator-[123] | gateway-[12] | worker-[12]) echo "${1%-*}" ;;
        admin) echo admin ;;
        *) refuse "this cluster has no process '$1'" ;;
    esac
}

# certificate PROCESS
certificate() {
    role=$(role "$1")
    out=$dir/$1/tls
    [ "$1" != admin ] || out=$dir/admin
    aureole cluster certificate --dir "$dir" --role "$role" --name "$1" --out "$out"
    owned "$1"
}

# refill PROCESS: copies the files of another process of the same role. A coordinator then waits to be added.
refill() {
    role=$(role "$1")
    [ "$role" != admin ] || refuse "cannot refill admin: its volume had the only copy of the first key; see first-key"
    [ -z "$(ls -A "$dir/$1")" ] || refuse "the volume of $1 is not empty"
    for sibling in "$role-1" "$role-2"; do
        [ "$sibling" = "$1" ] || break
    done
    for file in node.toml secret log.key admin.hash archive.password cache.password s3.secret; do
        [ ! -e "$dir/$sibling/$file" ] || cp "$dir/$sibling/$file" "$dir/$1/$file"
    done
    sed -i "s|^data_dir = .*|data_dir = \"$dir/$1\"|" "$dir/$1/node.toml"
    case $role in
        coordinator) sed -i -e "s/^id = .*/id = ${1#*-}/" -e 's/^founding = .*/founding = "join"/' "$dir/$1/node.toml" ;;
        worker) sed -i "s/^name = .*/name = \"$1\"/" "$dir/$1/node.toml" ;;
    esac
    certificate "$1"
}

# The key for the administrator, its hash for every process with the gateway role.
first_key() {
    made=$(aureole --output json admin bootstrap-key)
    hash=$(printf '%s' "$made" | sed 's/.*"hash":"\([^"]*\)".*/\1/')
    (umask 077 && printf '%s' "$made" | sed 's/.*"key":"\([^"]*\)".*/\1/' | tr -d '\n' > "$dir/admin/admin.key")
    for place in admin gateway-1 gateway-2; do printf '%s' "$hash" > "$dir/$place/admin.hash"; done
    for number in 1 2 3; do
        sed -i "s|^bootstrap_key = .*|bootstrap_key = \"$hash\"|" "$dir/coordinator-$number/node.toml"
    done
    owned admin gateway-1 gateway-2 coordinator-1 coordinator-2 coordinator-3
    echo "restart the coordinators and gateways one at a time: each accepts the new key after its restart"
}

# Replaces [depot.s3] of each coordinator. Without a URL the table stays: blobs that have moved need it.
object_store() {
    [ -n "${AUREOLE_S3_URL:-}" ] || return 0
    case $AUREOLE_S3_URL$AUREOLE_S3_ENDPOINT$AUREOLE_S3_REGION$AUREOLE_S3_ACCESS_KEY_ID in
        *[\"\\[:space:]]*) refuse "a variable AUREOLE_S3_* has a quote, a backslash or a space: remove it" ;;
    esac
    if [ ! -f /run/secrets/s3 ] || [ ! -s /run/secrets/s3 ]; then
        refuse "AUREOLE_S3_SECRET_KEY_FILE names no file, or an empty one: write the secret key into it"
    fi
    for coordinator in "$dir"/coordinator-[123]; do
        # `refill` fills an empty volume.
        [ -e "$coordinator/node.toml" ] || continue
        (umask 077 && cat /run/secrets/s3 > "$coordinator/s3.secret")
        sed -i '/^\[depot\.s3\]$/,/^\[/{/^\[depot\.s3\]$/d;/^\[/!d}' "$coordinator/node.toml"
        {
            printf '[depot.s3]\nurl = "%s"\n' "$AUREOLE_S3_URL"
            printf 'access_key_id = "%s"\nsecret_key_file = "%s"\n' "$AUREOLE_S3_ACCESS_KEY_ID" "$home/s3.secret"
            [ -z "$AUREOLE_S3_ENDPOINT" ] || printf 'endpoint = "%s"\n' "$AUREOLE_S3_ENDPOINT"
            [ -z "$AUREOLE_S3_REGION" ] || printf 'region = "%s"\n' "$AUREOLE_S3_REGION"
            [ -z "${AUREOLE_S3_DIRECT:-}" ] || echo 'direct = true'
        } >> "$coordinator/node.toml"
        chown 10001:10001 "$coordinator/node.toml" "$coordinator/s3.secret"
    done
}

if [ $# -gt 0 ]; then
    [ -e "$dir/complete" ] || refuse "there is no cluster yet"
    verb=$1
    shift
    case $verb in
        renew) for process in "$@"; do certificate "$process"; done ;;
        refill) refill "${1:?name the process to refill}" ;;
        first-key) first_key ;;
        *) refuse "unknown command '$verb': use renew, refill or first-key" ;;
    esac
    exit 0
fi
if [ -e "$dir/complete" ]; then
    echo "the cluster already exists"
    object_store
    exit 0
fi
if [ -e "$dir/ca.key" ]; then
    refuse "the creation of the cluster was interrupted: remove the volumes with 'docker compose down --volumes'"
fi

aureole cluster init --dir "$dir" --coordinators "$coordinators" --http "$http,$http,$http" --workers 2
archive=$dir/services/archive/password cache=$dir/services/cache/password
fresh "$archive"
fresh "$cache"
fresh "$dir/services/grafana/password"
printf 'requirepass %s\n' "$(cat "$cache")" > "$dir/services/cache/redis.conf"
chmod 600 "$dir/services/cache/redis.conf"

for number in 1 2; do
    gateway=$dir/gateway-$number
    aureole cluster certificate --dir "$dir" --role gateway --name "gateway-$number" --out "$gateway/tls"
    cp "$dir/admin/admin.hash" "$gateway/admin.hash"
    cp "$cache" "$gateway/cache.password"
    cat > "$gateway/node.toml" <<TOML
roles = ["gateway"]
[cluster]
coordinators = ["coordinator-1:7400", "coordinator-2:7400", "coordinator-3:7400"]
[http]
listen = "$http"
[access]
bootstrap_key_file = "$home/admin.hash"
[log]
format = "json"
[cache]
url = "redis://redis:6379"
password_file = "$home/cache.password"
TOML
done
for number in 1 2 3; do
    coordinator=$dir/coordinator-$number
    cp "$archive" "$coordinator/archive.password"
    cp "$cache" "$coordinator/cache.password"
    told "$coordinator/node.toml" archive "url = \"postgres://aureole@postgres:5432/aureole?sslmode=disable\"" \
        "password_file = \"$home/archive.password\""
    told "$coordinator/node.toml" cache "url = \"redis://redis:6379\"" "password_file = \"$home/cache.password\""
done
for process in coordinator-1 coordinator-2 coordinator-3 worker-1 worker-2; do
    sed -i 's/^format = "human"$/format = "json"/' "$dir/$process/node.toml"
done
owned coordinator-1 coordinator-2 coordinator-3 gateway-1 gateway-2 worker-1 worker-2 admin
chown -R 999:999 "$dir/services/archive" "$dir/services/cache"
chown -R 472:0 "$dir/services/grafana"
touch "$dir/complete"
object_store
