#!/bin/sh
# Creates the cluster of compose.yaml on the first run. Puts the CA into the volume `authority`, and each
# process's certificate, configuration and passwords into that process's volume. The processes log JSON.
# Runs as root, and makes each process's user the owner of its volume.
#
#   docker compose run --rm init                       `up` runs this first
#   docker compose run --rm init set WHO KEY=VALUE...  changes keys of node.toml, such as log.filter=debug
#   docker compose run --rm init unset WHO KEY...      removes keys or tables, so that their defaults hold
#   docker compose run --rm init https HOST,...        turns the gateways' HTTPS on, with certificates for these hosts
#   docker compose run --rm init renew PROCESS...      renews certificates, such as of gateway-1, worker-1 or admin
#   docker compose run --rm init authority STEP        replaces the authority in three steps: new, renew, drop
#   docker compose run --rm init refill PROCESS        fills the empty volume of a process that lost its data
#   docker compose run --rm init first-key             replaces the administrator's first key on all nodes
#
# WHO is a list of roles or processes, such as coordinator,worker or gateway-2. Processes take new certificates at once,
# and other changes when they restart.
# With object-store.yaml, the first command also updates the coordinators' settings of the store.
set -eu

dir=/cluster
coordinators="coordinator-1:7400,coordinator-2:7400,coordinator-3:7400"
http=0.0.0.0:8080
home=/var/lib/aureole

refuse() { echo "$1" >&2; exit 1; }

# fresh FILE: writes a random password that only the file's owner can read. A server may already use an existing one.
fresh() { [ -s "$1" ] || (umask 077 && head -c 32 /dev/urandom | od -An -tx1 | tr -d ' \n' > "$1"); }

# put FILE KEY [VALUE]: removes a dotted key or table from a node.toml, and adds it again if there is a value.
# It expects the form that `aureole cluster init` writes: tables with headers, and each value on one line.
put() {
    KEY=$2 VALUE=${3:-} awk '
        function add() { if (ENVIRON["VALUE"] != "" && !added++) print name " = " ENVIRON["VALUE"] }
        BEGIN {
            key = name = parent = ENVIRON["KEY"]
            sub(/.*\./, "", name)
            sub(/\.?[^.]*$/, "", parent)
            if (parent == "") add()
        }
        /^\[/ {
            table = substr($0, 2, length($0) - 2)
            gone = index(table ".", key ".") == 1
            if (!gone) print
            if (table == parent) add()
            next
        }
        !gone && !(table == parent && $1 == name)
        END { if (!added && ENVIRON["VALUE"] != "") { print "[" parent "]"; add() } }' "$1" > "$1.new"
    chown 10001:10001 "$1.new"
    mv "$1.new" "$1"
}

# owned PROCESS...: gives the volumes to the user of the processes.
owned() { for process in "$@"; do chown -R 10001:10001 "$dir/$process"; done; }

# role PROCESS: prints the role for the process's certificate.
role() {
    case $1 in
        coordinator-[123] | gateway-[12] | worker-[12]) echo "${1%-*}" ;;
        admin | worker) echo "$1" ;;
        *) refuse "this cluster has no process '$1'" ;;
    esac
}

# certificate PROCESS [HOST,...]: with hosts, also one for its API.
certificate() {
    role=$(role "$1")
    out=$dir/$1/tls
    [ "$1" != admin ] || out=$dir/admin
    aureole cluster certificate --dir "$dir" --role "$role" --name "$1" --out "$out" ${2:+--https "$1,$2"}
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
    # Settings may name files with certificates.
    for file in node.toml secret log.key admin.hash archive.password cache.password s3.secret "$dir/$sibling"/*.pem; do
        [ ! -e "$dir/$sibling/${file##*/}" ] || cp "$dir/$sibling/${file##*/}" "$dir/$1"
    done
    file=$dir/$1/node.toml
    put "$file" data_dir "\"$dir/$1\""
    case $role in
        coordinator) put "$file" cluster.id "${1#*-}"; put "$file" cluster.founding '"join"' ;;
        worker) put "$file" worker.name "\"$1\"" ;;
    esac
    # A gateway gets a certificate for the same hosts as its sibling.
    hosts=
    [ "$role" != gateway ] || [ ! -e "$dir/hosts" ] || hosts=$(cat "$dir/hosts")
    certificate "$1" "$hosts"
}

# authority STEP: this container has no network, so it cannot ask the coordinators. The service `admin` keeps
# the revocations in its volume.
authority() {
    said=$(aureole cluster authority "$@" --force --dir "$dir")
    echo "$said" | sed -n '/^left out/p'
    owned coordinator-1 coordinator-2 coordinator-3 gateway-1 gateway-2 worker-1 worker-2 worker admin
    echo "done; before the next step, check that 'admin certificates' shows every process as connected"
}

# https HOST,...
https() {
    for process in gateway-1 gateway-2; do certificate "$process" "$1"; done
    echo "$1" > "$dir/hosts"
    settings set gateway http.tls=true
}

# Fills the volume that the containers of the service `worker` share. A cluster of an earlier release lacks it.
more_workers() {
    for model in "$dir"/worker-[12]/node.toml; do
        if [ -e "$dir/worker/node.toml" ] || [ ! -e "$model" ]; then continue; fi
        certificate worker
        cp "$model" "$dir/worker/draft"
        # Each container then chooses a name of its own.
        put "$dir/worker/draft" worker.name
        put "$dir/worker/draft" tls.dir '"/etc/aureole/tls"'
        mv "$dir/worker/draft" "$dir/worker/node.toml"
    done
}

# change FILE set|unset ARGUMENT: applies one KEY=VALUE or KEY.
change() {
    key=${3%%=*} value=
    case $key in
        '' | *[!A-Za-z0-9_.-]*) refuse "'$key' is not a key: write it as in webhooks.enabled, without spaces" ;;
        data_dir | metrics.listen) refuse "compose.yaml sets $key, and its volumes or health checks depend on it" ;;
        http.verify) refuse "compose.yaml sets $key: change AUREOLE_HTTP_VERIFY in .env" ;;
        traces.endpoint) refuse "compose.yaml sets $key: change AUREOLE_TRACES_ENDPOINT in .env" ;;
    esac
    case $2:$3 in
        *[[:cntrl:]]*) refuse "the value of $key has a line break or another control character: write it on one line" ;;
        set:"$key="?*) value=${3#*=} ;;
        set:*) refuse "$key has no value: write $key=VALUE, or use unset" ;;
        unset:*=*) refuse "unset takes no value: write $key alone" ;;
    esac
    # A shell removes quotes, so text may come without them.
    if printf '%s' "$value" | grep -Eqv '^([[{"'"'"']|(true|false|-?[0-9_]+)$)'; then
        value=\"$(printf '%s' "$value" | sed 's/["\]/\\&/g')\"
    fi
    put "$1" "$key" "$value"
}

# settings set|unset WHO ARGUMENT...: changes no process's file unless the program accepts all of them.
settings() {
    [ $# -gt 2 ] || refuse "name the processes and the keys, as in: init set coordinator,worker limits.hang_ms=60000"
    verb=$1 processes=
    for who in $(echo "$2" | tr , ' '); do
        case $who in
            coordinator) processes="$processes coordinator-1 coordinator-2 coordinator-3" ;;
            gateway) processes="$processes gateway-1 gateway-2" ;;
            worker) processes="$processes worker-1 worker-2 worker" ;;
            coordinator-[123] | gateway-[12] | worker-[12]) processes="$processes $who" ;;
            *) refuse "'$who' is unknown: name coordinator, gateway, worker, or one process such as gateway-2" ;;
        esac
    done
    [ -n "$processes" ] || refuse "name coordinator, gateway, worker, or one process such as gateway-2"
    shift 2
    trap 'rm -f "$dir"/*/draft' EXIT
    for process in $processes; do
        file=$dir/$process/node.toml draft=$dir/$process/draft
        [ -e "$file" ] || refuse "the volume of $process is empty: run 'init refill $process' first"
        cp "$file" "$draft"
        for argument in "$@"; do change "$draft" "$verb" "$argument"; done
        aureole serve --check --config "$draft" > /dev/null || refuse "$process would not start, so nothing was changed"
    done
    for process in $processes; do
        file=$dir/$process/node.toml draft=$dir/$process/draft
        # The list may name a process twice.
        [ -e "$draft" ] || continue
        if cmp -s "$draft" "$file"; then
            echo "$process: no change"
        else
            sync "$draft" && mv "$draft" "$file"
            echo "$process: changed; restart it"
        fi
    done
}

# The key for the administrator, its hash for every process with the gateway role.
first_key() {
    made=$(aureole --output json admin bootstrap-key)
    hash=$(printf '%s' "$made" | sed 's/.*"hash":"\([^"]*\)".*/\1/')
    (umask 077 && printf '%s' "$made" | sed 's/.*"key":"\([^"]*\)".*/\1/' | tr -d '\n' > "$dir/admin/admin.key")
    for place in admin gateway-1 gateway-2; do printf '%s' "$hash" > "$dir/$place/admin.hash"; done
    for number in 1 2 3; do
        put "$dir/coordinator-$number/node.toml" access.bootstrap_key "\"$hash\""
    done
    owned admin gateway-1 gateway-2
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
        put "$coordinator/node.toml" depot.s3
        {
            printf '[depot.s3]\nurl = "%s"\n' "$AUREOLE_S3_URL"
            printf 'access_key_id = "%s"\nsecret_key_file = "%s"\n' "$AUREOLE_S3_ACCESS_KEY_ID" "$home/s3.secret"
            [ -z "$AUREOLE_S3_ENDPOINT" ] || printf 'endpoint = "%s"\n' "$AUREOLE_S3_ENDPOINT"
            [ -z "$AUREOLE_S3_REGION" ] || printf 'region = "%s"\n' "$AUREOLE_S3_REGION"
            [ -z "${AUREOLE_S3_DIRECT:-}" ] || echo 'direct = true'
        } >> "$coordinator/node.toml"
        chown 10001:10001 "$coordinator/s3.secret"
    done
}

# Refuses a gateway that other machines could call without TLS. The services start only after this script.
check_published() {
    [ "${AUREOLE_SCHEME:-}" != http ] || return 0
    number=0
    for address in ${AUREOLE_PUBLISHED:-}; do
        number=$((number + 1))
        file=$dir/gateway-$number/node.toml
        case $address in 127.*:* | '[::1]':*) continue ;; esac
        [ -e "$file" ] || continue
        sed -n '/^\[http\]/,/^\[/p' "$file" | grep -Eq '^(tls = true|certificate_file = )' \
            || refuse "gateway-$number would take API keys at $address without TLS: run 'init https HOST,...' and set \
AUREOLE_SCHEME=https, or set AUREOLE_SCHEME=http if a proxy adds TLS"
    done
}

# What each `up` ends with.
finish() {
    more_workers
    object_store
    # apply-ceremonies.yaml mounts this folder, so it must exist.
    if [ -e "$dir/coordinator-1/node.toml" ]; then
        mkdir -p "$dir/coordinator-1/params"
        chown 10001:10001 "$dir/coordinator-1/params"
    fi
    check_published
}

if [ $# -gt 0 ]; then
    [ -e "$dir/complete" ] || refuse "there is no cluster yet"
    verb=$1
    shift
    more_workers
    case $verb in
        set | unset) settings "$verb" "$@" ;;
        https) https "${1:?name the hosts that clients use, such as localhost}" ;;
        renew) for process in "$@"; do certificate "$process"; done ;;
        authority) authority "${1:?name the step: new, renew or drop}" ;;
        refill) refill "${1:?name the process to refill}" ;;
        first-key) first_key ;;
        *) refuse "unknown command '$verb': use set, unset, https, renew, authority, refill or first-key" ;;
    esac
    exit 0
fi
if [ -e "$dir/complete" ]; then
    echo "the cluster already exists"
    finish
    exit 0
fi
if [ ! -e "$dir/ca.key" ] && [ -e "$dir/admin/ca.pem" ]; then
    refuse "the volume authority is empty, but the others hold a cluster: restore it, or start with 'up --no-deps SERVICE...'"
fi
if [ -e "$dir/ca.key" ]; then
    refuse "the creation of the cluster was interrupted: remove the volumes with 'docker compose down --volumes'"
fi

aureole cluster init --dir "$dir" --coordinators "$coordinators" --http "$http,$http,$http" --allow-plain-http --workers 2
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
    put "$coordinator/node.toml" archive.url '"postgres://aureole@postgres:5432/aureole?sslmode=disable"'
    put "$coordinator/node.toml" archive.password_file "\"$home/archive.password\""
    put "$coordinator/node.toml" cache.url '"redis://redis:6379"'
    put "$coordinator/node.toml" cache.password_file "\"$home/cache.password\""
done
for process in coordinator-1 coordinator-2 coordinator-3 worker-1 worker-2; do
    put "$dir/$process/node.toml" log.format '"json"'
done
more_workers
owned coordinator-1 coordinator-2 coordinator-3 gateway-1 gateway-2 worker-1 worker-2 admin
chown -R 999:999 "$dir/services/archive" "$dir/services/cache"
chown -R 472:0 "$dir/services/grafana"
touch "$dir/complete"
finish
