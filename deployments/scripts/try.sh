#!/usr/bin/env bash
# Smoke test of the scripts and the manual. Creates a cluster of processes in a temporary folder, proves, runs a
# load test and stops a coordinator. Backs up the running cluster, deletes every coordinator's folder, restores
# them and checks the earlier proofs. Then runs the manual's commands to renew a certificate, replace the
# administrator's first key, add and remove a coordinator, and replace a coordinator's disk. Removes everything.
#
#   deployments/scripts/try.sh
#
# AUREOLE_BIN, AUREOLE_PLUGIN and AUREOLE_ARCHIVE_*, AUREOLE_CACHE_* as for start-services.sh and
# test-services.sh. Uses AUREOLE_PORT (default 18180) and the next fourteen ports. Needs jq and openssl.
# The contents of the database are replaced.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
for built in "$here"/../../target/{release,debug}/aureole; do
    [ -n "${AUREOLE_BIN:-}" ] || [ ! -x "$built" ] || AUREOLE_BIN=$built
done
[ -n "${AUREOLE_BIN:-}" ] || { echo "no binary: build it, or set AUREOLE_BIN" >&2; exit 2; }
AUREOLE_BIN=$(realpath "$AUREOLE_BIN")
export AUREOLE_BIN
work=$(mktemp -d)
export AUREOLE_SERVICES=$work/services AUREOLE_PORT=${AUREOLE_PORT:-18180}
url=http://127.0.0.1:$AUREOLE_PORT
# Nothing listens at this address, so any local request that goes through the proxy fails.
export http_proxy=http://127.0.0.1:9
unset no_proxy NO_PROXY
folders=("$AUREOLE_SERVICES"/coordinator-{1,2,3})

# The manual's commands run where `aureole` and `deployments` are found, and leave nothing behind.
mkdir "$work/bin"
ln -s "$AUREOLE_BIN" "$work/bin/aureole"
ln -s "$(realpath "$here/..")" "$work/deployments"
export PATH=$work/bin:$PATH
export AUREOLE_COORDINATOR=127.0.0.1:$((AUREOLE_PORT + 4)) AUREOLE_ADMIN=$AUREOLE_SERVICES/admin

down() {
    # stop-services.sh stops coordinator-4 only when it is named.
    "$here/stop-services.sh" coordinator-4 > /dev/null 2>&1 || true
    "$here/stop-services.sh" > /dev/null 2>&1 || true
    rm -rf "$work"
}
trap down EXIT

# refused WHAT COMMAND...: the command must fail.
refused() {
    local what=$1
    shift
    if "$@" > "$work/said" 2>&1; then
        echo "FAIL $what was not refused" >&2
        exit 1
    fi
    echo "ok   $what is refused: $(tail -n 1 "$work/said")"
}

ask() { curl --noproxy '*' --silent --fail --max-time 30 --header "@$AUREOLE_SERVICES/admin/curl.header" "$url/api/v1/$1"; }

# Waits until nothing is under way any more.
finished() {
    for _ in $(seq 120); do
        [ "$(ask 'tasks?limit=100' | jq '[.tasks[] | select(.state == "queued" or .state == "running")] | length')" != 0 ] || return 0
        sleep 0.5
    done
    echo "FAIL tasks did not finish in time" >&2
    exit 1
}

# handbook BEGINNING [SED-ARGUMENT...]: runs a block of the manual, with this cluster's folder in place of D.
handbook() {
    "$here/handbook.sh" "$1" -e "s| D/| $AUREOLE_SERVICES/|g" -e "s|--dir D |--dir $AUREOLE_SERVICES |g" "${@:2}" \
        > "$work/commands" && (cd "$work" && bash -euo pipefail commands)
}

# does WHAT COMMAND...: it must do it within a minute; a process that was just started may not answer yet.
does() {
    local what=$1 until=$((SECONDS + 60))
    shift
    while true; do
        if "$@" > "$work/said" 2>&1; then
            echo "ok   $what"
            return
        fi
        [ "$SECONDS" -lt "$until" ] || break
        sleep 1
    done
    echo "FAIL $what" >&2
    tail -n 20 "$work/said" >&2
    exit 1
}

# answer PORT KEY: the status with which a gateway answers a request with that key.
answer() {
    printf 'authorization: Bearer %s\n' "$2" \
        | curl --noproxy '*' --silent --max-time 30 --output /dev/null --write-out '%{http_code}' --header @- "http://127.0.0.1:$1/api/v1/me"
}

# takes_the_new PORT OLD-KEY: whether a gateway takes the first key that there is now, and the old one no longer.
takes_the_new() { [ "$(answer "$1" "$2") $(answer "$1" "$(cat "$AUREOLE_SERVICES/admin/admin.key")")" = "401 200" ]; }

# voters JQ-FILTER: whether that holds for the ids of those who vote.
voters() { aureole --output json cluster status | jq --exit-status "[.members[] | select(.voter) | .id] | sort | $1"; }

mended() {
    local old fourth=$AUREOLE_SERVICES/coordinator-4 internal=127.0.0.1:$((AUREOLE_PORT + 14)) port
    old=$(sha256sum "$AUREOLE_SERVICES/gateway-1/tls/node.pem")
    does "a certificate is renewed" handbook 'aureole cluster certificate --dir D --role gateway --name gateway-1'
    [ "$(sha256sum "$AUREOLE_SERVICES/gateway-1/tls/node.pem")" != "$old" ] \
        || { echo "FAIL the certificate was not renewed" >&2; exit 1; }

    old=$(cat "$AUREOLE_SERVICES/admin/admin.key")
    does "another first key is made" handbook '(umask 077; aureole --output json admin bootstrap-key'
    does "all nodes are given the new key" handbook 'sed -i "s|^bootstrap_key = '
    for port in "$AUREOLE_PORT" $((AUREOLE_PORT + 1)) $((AUREOLE_PORT + 2)) $((AUREOLE_PORT + 3)); do
        does "port $port accepts the new key and refuses the old one" takes_the_new "$port" "$old"
    done

    does "a fourth coordinator is made" handbook 'mkdir D/coordinator-4' \
        -e "s|/var/lib/aureole|$fourth|g" -e "s|d:7400|$internal|g"
    setsid nohup aureole serve --config "$fourth/node.toml" --params-dir "$AUREOLE_SERVICES/params" \
        --listen "127.0.0.1:$((AUREOLE_PORT + 13))" >> "$fourth/log" 2>&1 < /dev/null &
    echo $! > "$fourth/pid"
    does "it is added, and removed again" handbook 'aureole cluster add 4' -e "s|d:7400|$internal|g"
    grep -q '^  4 .*voter' "$work/said" || { echo "FAIL coordinator 4 did not become a voter: $(cat "$work/said")" >&2; exit 1; }
    does "there are three voters again" voters '. == [1, 2, 3]'

    # What `cluster init` made of it is left.
    "$here/stop-services.sh" coordinator-2 > /dev/null
    find "${folders[1]}" -mindepth 1 -maxdepth 1 ! -name node.toml ! -name tls ! -name secret ! -name log.key \
        -exec rm -r {} +
    does "a coordinator that lost its disk is removed" handbook 'aureole cluster remove 2'
    "$here/start-services.sh" > /dev/null
    does "it is added again" handbook 'aureole cluster add 2' -e "s|b:7400|127.0.0.1:$((AUREOLE_PORT + 5))|"
    does "there are three voters again" voters '. == [1, 2, 3]'
    "$here/test-services.sh" "$url" | tail -n 1
}

"$here/start-services.sh"
"$here/test-services.sh" "$url"
# As where numbers have a comma, if this machine knows how that is.
localedef --inputfile de_DE --charmap UTF-8 "$work/de_DE.UTF-8" > /dev/null 2>&1 || true
LOCPATH=$work LC_ALL=de_DE.UTF-8 "$here/load-test.sh" "$url" --count 20
refused "a load test of another machine" "$here/load-test.sh" http://192.0.2.1:8080 --count 1
refused "--remove with the name of a process" "$here/stop-services.sh" --remove coordinator-2
refused "stopping an unknown process" "$here/stop-services.sh" coordinator-2 --remove
"$here/stop-services.sh" coordinator-2
"$here/test-services.sh" "$url" | tail -n 1
"$here/start-services.sh" > /dev/null
finished
ask 'tasks?limit=100' | jq --sort-keys '[.tasks[] | {id, state, plugin, circuit}] | sort_by(.id)' > "$work/before"
task=$(ask 'tasks?limit=100' | jq --raw-output '[.tasks[] | select(.kind == "prove" and .state == "done")][0].id')
digest=$(ask "tasks/$task/proof" | sha256sum)
refused "a backup of folders in use" "$here/backup.sh" "$work/backup" "${folders[@]}"
refused "a backup of only two of three coordinators" "$here/backup.sh" --running "$work/backup" "${folders[@]:0:2}"
"$here/backup.sh" --running "$work/backup" "${folders[@]}"
"$here/test-services.sh" "$url" | tail -n 1

"$here/stop-services.sh" > /dev/null
"$here/backup.sh" "$work/stopped" "${folders[@]}"
refused "a restore over existing folders" "$here/restore.sh" "$work/backup" "$AUREOLE_SERVICES"
rm -rf "${folders[@]}"
if [ -n "${AUREOLE_ARCHIVE_URL:-}" ]; then
    PGPASSWORD=$(cat "${AUREOLE_ARCHIVE_PASSWORD_FILE:-/dev/null}") \
        psql --quiet --no-psqlrc --dbname "$AUREOLE_ARCHIVE_URL" --command 'DROP TABLE tasks, _sqlx_migrations'
fi

cp -a "$work/backup" "$work/damaged"
printf x >> "$work/damaged/coordinator-2.tar"
refused "a damaged backup" "$here/restore.sh" "$work/damaged" "$AUREOLE_SERVICES"
[ ! -e "${folders[0]}" ]

"$here/restore.sh" "$work/backup" "$AUREOLE_SERVICES"
"$here/start-services.sh" > /dev/null
"$AUREOLE_BIN" admin finish-restore --data-dir "${folders[0]}" --nothing-revoked
"$here/start-services.sh" > /dev/null
# Workers come back by themselves, and what a lost lease held is proved again.
finished
ask 'tasks?limit=100' | jq --sort-keys '[.tasks[] | {id, state, plugin, circuit}] | sort_by(.id)' > "$work/after"
diff "$work/before" "$work/after"
echo "ok   all $(jq length "$work/after") tasks are back"
[ "$(ask "tasks/$task/proof" | sha256sum)" = "$digest" ]
echo "ok   the proof of $task is the same"
"$here/test-services.sh" "$url"
mended
