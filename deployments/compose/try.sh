#!/usr/bin/env bash
# Smoke test of compose.yaml. Starts the cluster, proves, kills the leader, proves again, restarts the killed
# coordinator, proves through the other gateway, and removes everything, volumes included. Before that, it runs the
# image alone under a random user.
#
#   deployments/compose/try.sh [--backup] [--mend] [--change] [--https] [--figures] [--watch]
#
#   --backup   also backs up all coordinators and PostgreSQL as the manual says, proves more, empties their
#              volumes, restores the backup, and checks the tasks and a proof from before the backup
#   --mend     runs the manual's commands to renew certificates, to replace the administrator's first key and
#              to repair a coordinator that lost its volume
#   --change   runs the manual's commands to change settings, to let webhooks out and to add workers
#   --https    turns the gateways' HTTPS on at the end, and proves through it
#   --figures  also starts Prometheus of the profile watch, and checks its targets and alerts
#   --watch    starts the whole profiles watch and logs, and also checks for the dashboards in Grafana, a trace
#              in Jaeger and a log line in Loki; needs their images
#
# Needs the image (AUREOLE_IMAGE, default aureole), jq, and what test-services.sh needs. The project is
# named aureole-try, so that another cluster on this machine keeps its volumes.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
scripts=$(cd "$here/../scripts" && pwd)
backup=no mend=no change=no https=no figures=no watch=no
for argument in "$@"; do
    case $argument in
        --backup) backup=yes ;;
        --mend) mend=yes ;;
        --change) change=yes ;;
        --https) https=yes ;;
        --figures) figures=yes ;;
        --watch) figures=yes watch=yes ;;
        *) echo "unknown option '$argument'; see the comment at the top of $0" >&2; exit 2 ;;
    esac
done
export AUREOLE_LISTEN=${AUREOLE_LISTEN:-127.0.0.1:18080}
export AUREOLE_LISTEN_2=${AUREOLE_LISTEN_2:-127.0.0.1:18081}
export AUREOLE_PROMETHEUS_LISTEN=${AUREOLE_PROMETHEUS_LISTEN:-127.0.0.1:19090}
export AUREOLE_GRAFANA_LISTEN=${AUREOLE_GRAFANA_LISTEN:-127.0.0.1:13000}
export AUREOLE_JAEGER_LISTEN=${AUREOLE_JAEGER_LISTEN:-127.0.0.1:26686}
if docker compose version > /dev/null 2>&1; then
    compose=(docker compose)
elif command -v docker-compose > /dev/null; then
    compose=(docker-compose)
else
    echo "docker compose is missing: install the compose plugin of docker" >&2
    exit 2
fi
project=aureole-try image=${AUREOLE_IMAGE:-aureole}
compose+=(--project-name "$project" --file "$here/compose.yaml")
# The processes and what they lean on; what only looks at them needs more images, and nothing needs it.
processes=(coordinator-1 coordinator-2 coordinator-3 gateway-1 gateway-2 worker-1 worker-2 postgres redis)
coordinators=(coordinator-1 coordinator-2 coordinator-3)
watchers=(prometheus grafana collector jaeger log-collector loki)

work=$(mktemp -d)
key=$work/key
down() {
    # What a container wrote into the copy's folder is root's.
    [ ! -d "$work/backups" ] || tool -c 'find /backups -mindepth 1 -delete' || true
    docker rm --force --volumes "$project-alone" "$project-receiver" > /dev/null 2>&1 || true
    "${compose[@]}" --progress quiet --profile admin --profile watch --profile logs down --volumes --timeout 40
    rm -rf "$work"
}
trap down EXIT

leader() {
    local first=$1
    "${compose[@]}" --progress quiet run --rm --no-TTY --env "AUREOLE_COORDINATOR=coordinator-$first:7400" \
        admin --output json status | jq --exit-status .leader
}

try() {
    local url=${AUREOLE_SCHEME:-http}://${1:-$AUREOLE_LISTEN}
    # An election takes a second or two.
    for _ in $(seq 60); do
        ! curl --silent --fail --max-time 5 --output /dev/null "$url/health/ready" || break
        sleep 0.5
    done
    AUREOLE_KEY_FILE=$key "$scripts/test-services.sh" "$url"
}

# tool COMMAND...: bash in a container that sees the coordinators' volumes, the scripts and the copies.
tool() {
    local volumes=() each
    for each in "${coordinators[@]}"; do volumes+=(--volume "${project}_$each:/c/$each"); done
    docker run --rm --user 0:0 --network none --entrypoint bash "${volumes[@]}" --volume "$scripts:/scripts:ro" \
        --volume "$work/backups:/backups" "$image" "$@"
}

# ask PATH [CURL-ARGUMENT...]
ask() {
    (umask 077 && echo "authorization: Bearer $(cat "$key")" > "$work/header")
    curl --silent --fail --max-time 30 --header "@$work/header" "${@:2}" "http://$AUREOLE_LISTEN/api/v1/$1"
}

# The tasks, when none is under way any more.
tasks() {
    for _ in $(seq 120); do
        ! ask 'tasks?limit=100' > "$work/tasks" \
            || [ "$(jq '[.tasks[] | select(.state == "queued" or .state == "running")] | length' "$work/tasks")" != 0 ] || break
        sleep 0.5
    done
    jq --sort-keys '[.tasks[] | {id, state, plugin, circuit}] | sort_by(.id)' "$work/tasks"
}

# copied: a copy, a loss of everything, and the way back.
copied() {
    local task digest
    mkdir "$work/backups"
    tasks > "$work/before"
    task=$(jq --raw-output '[.tasks[] | select(.kind == "prove" and .state == "done")][0].id' "$work/tasks")
    digest=$(ask "tasks/$task/proof" | sha256sum)
    "${compose[@]}" --progress quiet pause "${coordinators[@]}"
    tool /scripts/backup.sh --paused /backups/1 "${coordinators[@]/#//c/}"
    "${compose[@]}" --progress quiet unpause "${coordinators[@]}"
    (umask 077; "${compose[@]}" exec --no-TTY postgres pg_dump --username aureole --format custom aureole > "$work/history.dump")
    # What comes after the copy is lost with the rest.
    try | tail -n 1
    "${compose[@]}" --progress quiet stop
    "${compose[@]}" --progress quiet up --detach --no-deps --wait postgres
    tool -c 'find /c/*/ -mindepth 1 -delete'
    tool /scripts/restore.sh /backups/1 /c
    "${compose[@]}" exec --no-TTY postgres pg_restore --username aureole --dbname aureole --clean --if-exists \
        --single-transaction < "$work/history.dump"
    "${compose[@]}" --progress quiet up --detach --no-deps "${coordinators[@]}"
    "${compose[@]}" exec --no-TTY coordinator-1 aureole admin finish-restore --data-dir /var/lib/aureole --nothing-revoked
    "${compose[@]}" --progress quiet up --detach --wait --wait-timeout 300 "${processes[@]}"
    tasks > "$work/after"
    diff "$work/before" "$work/after"
    [ "$(ask "tasks/$task/proof" | sha256sum)" = "$digest" ]
    echo "ok   all $(jq length "$work/after") tasks are back, and the proof of $task is the same"
    try
}

# told WHAT COMMAND...: waits up to two minutes until a command ends well.
told() {
    local what=$1
    shift
    for _ in $(seq 120); do
        if "$@" > "$work/said" 2>&1; then
            echo "ok   $what"
            return
        fi
        sleep 1
    done
    echo "FAIL $what" >&2
    tail -c 2000 "$work/said" >&2
    exit 1
}

# answers FILTER CURL-ARGUMENTS...: whether jq finds in an answer what it should.
answers() {
    curl --silent --show-error --fail --max-time 10 --output "$work/answer" "${@:2}" || return
    jq --exit-status "$1" "$work/answer" > /dev/null || { cat "$work/answer"; return 1; }
}

# The names that the files give the dashboards, as Grafana is to list them.
listed() {
    answers length --config "$work/grafana" "http://$AUREOLE_GRAFANA_LISTEN/api/search?type=dash-db" || return
    diff <(jq --raw-output .title "$here"/../monitoring/dashboards/*.json | sort) \
        <(jq --raw-output '.[].title' "$work/answer" | sort)
}

# collected COUNT
collected() {
    told "Prometheus collects all $1 processes" answers \
        '[.data.activeTargets[] | select(.labels.job == "aureole")] | length == '"$1"' and all(.health == "up")' \
        "http://$AUREOLE_PROMETHEUS_LISTEN/api/v1/targets"
    told "Prometheus has the alerts" answers '[.data.groups[].rules[] | select(.health == "ok")] | length > 10' \
        "http://$AUREOLE_PROMETHEUS_LISTEN/api/v1/rules"
}

watched() {
    # curl reads the password from a file, so that it does not appear in the process list.
    (umask 077 && printf 'user = "admin:%s"\n' \
        "$("${compose[@]}" --profile watch exec --no-TTY grafana cat /run/grafana/password)" > "$work/grafana")
    told "Grafana lists the dashboards" listed
    told "Jaeger has a trace" answers '.data | length > 0' \
        "http://$AUREOLE_JAEGER_LISTEN/api/traces?service=aureole&limit=1"
    # Loki is reached from inside only: Grafana asks it.
    told "Loki has a line of a coordinator" answers '.data.result | length > 0' --config "$work/grafana" --get \
        --data-urlencode 'query={service_name=~"aureole-try-coordinator-.+"}' --data limit=1 \
        "http://$AUREOLE_GRAFANA_LISTEN/api/datasources/proxy/uid/loki/loki/api/v1/query_range"
}

# handbook BEGINNING [SED-ARGUMENT...]: runs a block of the manual's commands on this cluster.
handbook() {
    {
        echo "compose() { $(printf '%q ' "${compose[@]}") --progress quiet \"\$@\"; }"
        "$scripts/handbook.sh" "$1" -e "s/aureole_/${project}_/g" "${@:2}"
    } > "$work/commands" && (cd "$work" && bash -euo pipefail commands)
}

# The digest of what a gateway shows the others.
certificate() { "${compose[@]}" exec --no-TTY gateway-1 sha256sum /var/lib/aureole/tls/node.pem; }

mended() {
    local old
    old=$(certificate)
    handbook 'compose run --rm init renew'
    [ "$(certificate)" != "$old" ] || { echo "FAIL the certificate was not renewed" >&2; exit 1; }
    echo "ok   gateways and workers work with new certificates"
    handbook 'compose run --rm init first-key' 2> "$work/noise" || { cat "$work/noise" >&2; exit 1; }
    ! grep 'not permitted' "$work/noise" || { echo "FAIL first-key printed errors" >&2; exit 1; }
    ! cmp --silent "$work/admin.key" "$key" || { echo "FAIL the first key was not replaced" >&2; exit 1; }
    mv "$work/admin.key" "$key"
    try | tail -n 1
    echo "ok   the administrator's new first key works"
    handbook 'compose rm --stop --force coordinator-2 init'
    told "a coordinator that lost its volume is added again" handbook 'compose run --rm admin add 2'
    "${compose[@]}" --progress quiet up --detach --no-deps --wait --wait-timeout 300 coordinator-2
    try
}

no_zombies() { docker exec "$project-alone" sh -c '! grep -s "^State:.Z" /proc/[0-9]*/status | grep .'; }

# The image as OpenShift starts it: with any user of group 0, on a new volume.
alone() {
    docker run --detach --name "$project-alone" --user $((100000 + RANDOM)) --read-only --cap-drop ALL --network none \
        --tmpfs /tmp --volume /var/lib/aureole "$image" dev --no-plugins > /dev/null
    told "the image runs under a random user" docker exec "$project-alone" aureole health
    # The inner process outlives its parent, and has ended when `cat` does.
    docker exec "$project-alone" sh -c '(sleep 1 &) | cat'
    told "it reaps orphans" no_zombies
    docker stop --time 40 "$project-alone" > /dev/null
    told "it stops cleanly" test "$(docker wait "$project-alone")" = 0
}

once() { "${compose[@]}" --progress quiet run --rm --no-TTY "$@"; }

settings() { once --entrypoint sh init -c 'cat /cluster/*/node.toml'; }

# refused WORDS ARGUMENT...: `init` must fail with these words.
refused() {
    if once init "${@:2}" > "$work/said" 2>&1 || ! grep --quiet --fixed-strings "$1" "$work/said"; then
        echo "FAIL init ${*:2} was not refused with '$1'" >&2
        cat "$work/said" >&2
        exit 1
    fi
}

# workers COUNT: whether so many are connected, each with seven eighths of the default limit of 4 GiB.
workers() {
    ask workers | jq --exit-status --argjson count "$1" \
        '[.workers[] | select(.joined)] | length == $count and all(.memory_bytes == 3584 * 1024 * 1024)'
}

received() { docker logs "$project-receiver" | grep --quiet '^webhook-signature: '; }

changed() {
    local before port=${AUREOLE_RECEIVER_PORT:-18090} address
    before=$(settings)
    refused 'unknown field' set worker worker.slot=1
    refused 'must be 0 to 256' set worker log.filter=debug worker.slots=257
    refused 'gateway-1 would not start' set coordinator,gateway 'cluster.coordinators=[]'
    refused 'has no value' set worker worker.slots
    refused 'AUREOLE_HTTP_VERIFY' set gateway http.verify=false
    refused "'workers' is unknown" set workers worker.slots=1
    once init set coordinator limits.tenants.acme.proof_seconds=60 archive.keep=30d > /dev/null
    [ "$(settings | grep --count --line-regexp -e 'proof_seconds = 60' -e 'keep = "30d"')" = 6 ]
    once init unset coordinator limits.tenants.acme archive.keep > /dev/null
    diff <(echo "$before") <(settings)
    echo "ok   settings are set and unset, and wrong ones change nothing"

    # The receiver listens on the machine's address in docker's bridge, which is outside the cluster's networks.
    address=$(docker network inspect bridge --format '{{(index .IPAM.Config 0).Gateway}}')
    # shellcheck disable=SC2016  # Perl's variables
    docker run --detach --name "$project-receiver" --network host --entrypoint perl "$image" -MIO::Socket::INET -e '
        $| = 1;
        my $server = IO::Socket::INET->new(LocalAddr => shift, Listen => 8, ReuseAddr => 1) or die $@;
        while (my $client = $server->accept) {
            while (<$client>) { print; last if /^\r$/ }
            print $client "HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n";
            1 while <$client>;
        }' "$address:$port" > /dev/null
    compose+=(--file "$here/outbound.yaml")
    handbook 'compose run --rm init set' \
        -e "1s|\$| 'webhooks.allow=[\"$address/32\"]' webhooks.allow_http=true 'webhooks.ports=[$port]'|"
    told "a webhook is made" ask webhooks --header 'content-type: application/json' \
        --data "{\"url\": \"http://host.docker.internal:$port/\"}"
    try | tail -n 1
    told "its events reach a receiver outside the cluster" received

    handbook 'compose up --detach --wait --scale'
    told "five workers are connected, each with its limit of memory" workers 5
    [ "$figures" = no ] || collected 10
    "${compose[@]}" --progress quiet stop worker-1 worker-2
    try | tail -n 1
    echo "ok   the added workers prove"
    "${compose[@]}" --progress quiet up --detach --wait
    told "a plain 'up' removes them again" workers 2
}

secured() {
    once init https localhost
    "${compose[@]}" --progress quiet up --detach --no-deps --force-recreate --wait gateway-1 gateway-2
    once --entrypoint cat admin /admin/ca.pem > "$work/ca.pem"
    export AUREOLE_SCHEME=https CURL_CA_BUNDLE=$work/ca.pem AUREOLE_APPLY_DIR=$work/apply
    try
    try "$AUREOLE_LISTEN_2" | tail -n 1
    install -d -m 755 "$work/apply"
    printf '[[tenant]]\nname = "default"\n' > "$work/apply/cluster.toml"
    chmod 644 "$work/apply/cluster.toml"
    told "the service apply reaches a gateway over HTTPS" "${compose[@]}" --file "$here/apply.yaml" run --rm --no-deps --no-TTY apply
}

alone
if [ "$watch" = yes ]; then
    "${compose[@]}" --progress quiet --profile watch --profile logs up --detach --wait --wait-timeout 600 "${watchers[@]}"
elif [ "$figures" = yes ]; then
    "${compose[@]}" --progress quiet --profile watch up --detach --wait --wait-timeout 300 prometheus
fi
"${compose[@]}" --progress quiet up --detach --wait --wait-timeout 300 "${processes[@]}"
"${compose[@]}" --progress quiet run --rm --no-TTY --entrypoint cat admin /admin/admin.key > "$key"
try
lost=$(leader 1)
echo "killing the leader, coordinator-$lost"
"${compose[@]}" --progress quiet kill "coordinator-$lost"
try
other=$((lost % 3 + 1))
echo "coordinator-$(leader "$other") is the new leader"
"${compose[@]}" --progress quiet start "coordinator-$lost"
for _ in $(seq 60); do
    "${compose[@]}" ps "coordinator-$lost" --format json | jq --exit-status '.Health == "healthy"' > /dev/null && break
    sleep 1
done
try "$AUREOLE_LISTEN_2"
"${compose[@]}" --progress quiet run --rm --no-TTY admin status
"${compose[@]}" ps --format 'table {{.Service}}\t{{.Status}}'
[ "$figures" = no ] || collected 7
[ "$watch" = no ] || watched
[ "$backup" = no ] || copied
[ "$change" = no ] || changed
[ "$mend" = no ] || mended
[ "$https" = no ] || secured
