#!/usr/bin/env bash
# Runs the chart on a real Kubernetes, under Pod Security `restricted`, with the manual's commands. It installs the
# released program, upgrades it and replaces a coordinator while a client proves, and finds every proof again.
#
#   cargo xtask deploy-check --only kubelet      installs what this script needs, and runs it
#
# AUREOLE_BIN        the program to upgrade to; default: target/release/aureole
# AUREOLE_RELEASED   the released program; without it, tests/released/program.sh builds it
#
# Exit status: 0 if all steps passed, 1 if one failed, 2 if something is missing. A failure keeps the logs.
# shellcheck disable=SC2317  # `step` and `await` call the functions.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
plugin=$root/plugins/bundled/merkle.wasm
export PATH=$PATH:/usr/sbin

if [ "${1:-}" != --inside ]; then
    missing() { echo "MISSING $1: $2"; exit 2; }
    [ "$(id -u)" -eq 0 ] || missing root "a kubelet needs it"
    for tool in kube{-apiserver,-controller-manager,-scheduler,-proxy,let,ctl} helm etcd coredns; do
        command -v "$tool" > /dev/null || missing "$tool" "install micromamba, and deploy-check gets it from conda-forge"
    done
    for tool in containerd ctr runc iptables ip unshare curl jq openssl redis-server docker-registry; do
        command -v "$tool" > /dev/null || missing "$tool" "install it with the system's package manager"
    done
    AUREOLE_BIN=$(realpath -m "${AUREOLE_BIN:-$root/target/release/aureole}")
    [ -x "$AUREOLE_BIN" ] || missing aureole "build it, or set AUREOLE_BIN"
    AUREOLE_RELEASED=$("$root/tests/released/program.sh" "$root/target")
    export AUREOLE_BIN AUREOLE_RELEASED
    work=$(mktemp -d)
    if ! "$here/machine/kubernetes.sh" "$work" "$here/try.sh" --inside; then
        find "$work" -mindepth 1 -maxdepth 1 ! -name log -exec rm -rf {} +
        echo "     the logs are in $work/log"
        exit 1
    fi
    exec rm -rf "$work"
fi

k() { kubectl --namespace aureole "$@"; }
block() { "$root/deployments/scripts/handbook.sh" "$@"; }
eval "$(block 'at() {' -e '/^at status/d')"

# step NAME COMMAND...: ends the run if the command fails, and shows the pods.
step() {
    local begun=$SECONDS status pod
    set +e
    (set -e; "${@:2}") > log/step 2>&1
    status=$?
    set -e
    { echo "== $1"; cat log/step; } >> log/steps
    if [ "$status" -eq 0 ]; then
        echo "ok   $1 ($((SECONDS - begun)) s)"
        return
    fi
    echo "FAIL $1"
    { tail -n 30 log/step; k get pods; k get events --field-selector type=Warning | tail; } 2>&1 | sed 's/^/     /'
    for pod in $(k get pods --output name); do k logs "$pod" > "log/${pod#*/}" 2>&1 || true; done
    exit 1
}

# await COMMAND...: repeats it until it passes, for five minutes at most.
await() {
    local end=$((SECONDS + 300))
    until "$@"; do
        [ "$SECONDS" -lt "$end" ] || { echo "not true within 300 s: $*"; return 1; }
        sleep 2
    done
}

# api PATH CURL-ARGUMENT...: calls the gateways' service, and retries as a client does.
api() {
    local answer
    answer=$(mktemp -p answers)
    curl --silent --show-error --fail --retry 30 --retry-delay 2 --retry-all-errors --max-time 90 \
        --header "authorization: Bearer $(cat D/admin/admin.key)" --output "$answer" "${@:2}" "$url/api/v1$1" || return
    cat "$answer"
}

# submit NUMBER: submits a task with a statement of its own, and prints its id.
submit() {
    api '/tasks/merkle?wait=0s' --header "idempotency-key: task-$1" \
        --json "$(printf '{"leaves": ["0x%064x", "0x%064x"], "leaf_index": 0}' "$1" 0)" | jq --exit-status --raw-output .id
}

is_done() { [ "$(api "/tasks/$1?wait=30s" | jq --raw-output .state)" = "done" ]; }

# keep ID: waits for a task's proof, and saves it.
keep() {
    await is_done "$1"
    api "/tasks/$1/proof" > "proofs/$1"
}

# Proves one task after the other, until the file `stop` exists.
client() {
    local number=0 id
    until [ -e stop ]; do
        number=$((number + 1))
        id=$(submit "$number")
        keep "$id"
        sleep 3
    done
    touch stopped
}

# reports METRIC VALUE: whether the leader's page has that value.
reports() {
    local address
    for address in $(k get pods --selector app.kubernetes.io/component=coordinator --output 'jsonpath={..podIP}'); do
        curl --silent --max-time 10 "http://$address:9464/metrics"
    done | grep --line-regexp "$1 $2"
}

images() {
    "$here/machine/image.sh" aureole released "$AUREOLE_RELEASED"
    "$here/machine/image.sh" aureole new "$AUREOLE_BIN"
    "$here/machine/image.sh" postgres
    "$here/machine/image.sh" redis
}

restricted() {
    kubectl create namespace aureole
    kubectl label namespace aureole pod-security.kubernetes.io/enforce=restricted
    await k get serviceaccount default
    k run unconfined --image localhost/pause:trial --dry-run=server 2> refusal || true
    grep 'violates PodSecurity' refusal
}

values="--values deployments/helm/aureole/values-dev.yaml --set services.postgresImage=localhost/postgres:trial"
# Each new pod makes public parameters up to this k.
values+=" --set services.redisImage=localhost/redis:trial --set config.kMax=12"
# As a release of the earlier chart, whose callers move to HTTPS after the upgrade.
values+=" --set gateway.plainHttp=true"

installs() {
    eval "$(block 'N=aureole-coordinator')"
    eval "$(block 'kubectl create namespace' -e '/create namespace/d' -e "s|--values .*|$values --set image.tag=released|")"
}

has_plugin() {
    api '/plugins?wait=30s' --header 'content-type: application/wasm' --data-binary "@$plugin" \
        | jq --exit-status '.state == "ready"'
}

first_proof() {
    await has_plugin
    keep "$(submit 0)"
}

serves() {
    AUREOLE_PLUGIN=$plugin AUREOLE_KEY_FILE=D/admin/admin.key "$root/deployments/scripts/test-services.sh" "$url"
}

runs_only_the_new_program() {
    k get pods --output json | jq --exit-status '[.items[].spec.containers[] | select(.name == "aureole").image]
        | length == 5 and all(. == "aureole:new")'
}

upgrades() {
    local new="--set image.tag=new --set coordinator.founding=join --set coordinator.config.cluster.heartbeat_ms=500"
    eval "$(block 'helm upgrade' -e "s|--values .*|$values $new|")"
    await runs_only_the_new_program
}

volume() { k get pvc data-aureole-coordinator-0 --output 'jsonpath={.spec.volumeName}'; }

is_whole() {
    at status --output json | jq --exit-status '.members | length == 3 and all(.voter and .missing_blobs == 0)'
}

replaces() {
    local lost
    lost=$(volume)
    eval "$(block 'at remove 1')"
    [ "$(volume)" != "$lost" ]
    await is_whole
    k wait --for condition=Ready pod/aureole-coordinator-0 --timeout 5m
    # The leader serves the proofs, so they now come from the new disk.
    await at transfer-leader 1
}

client_ends() {
    touch stop
    await test -e stopped -o -e failed
    cat log/client
    [ -e stopped ]
    [ "$(find proofs -type f | wc -l)" -ge 10 ]
}

has_no_worker() { [ -z "$(k get pods --selector app.kubernetes.io/component=worker --output name)" ]; }

scales_to_zero() {
    local id
    k scale deployment/aureole-worker --replicas 0
    await has_no_worker
    await reports aureole_workers_joined 0
    await reports aureole_tasks_unfinished 0
    id=$(submit 1000000)
    await reports aureole_tasks_unfinished 1
    k scale deployment/aureole-worker --replicas 1
    keep "$id"
    await reports aureole_tasks_unfinished 0
}

finds_proofs() {
    local proof id
    for proof in proofs/*; do
        id=${proof#*/}
        api "/tasks/$id/proof" | cmp - "$proof"
        api "/tasks/$id" | jq --arg proof "$(base64 -w 0 "$proof")" '{circuit, public_inputs, proof: $proof}' > claim
        api /proofs/verify --json @claim | jq --exit-status .valid
    done
}

logs_json() {
    k logs --selector 'app.kubernetes.io/component in (coordinator,gateway,worker)' --tail -1 > log/pods
    jq --raw-input --null-input --exit-status '[inputs | fromjson] | length > 0
        and all(.level and all(.[] | strings; test("^(Some\\(|None$)") | not))' log/pods
}

# Pushes a plugin to a registry on the node, and names it in the chart's values.
declares() {
    local registry=10.77.0.1:5000 run
    echo "{version: 0.1, http: {addr: '$registry'}, storage: {inmemory: {}}}" > registry.yaml
    docker-registry serve registry.yaml > log/registry 2>&1 &
    await curl --silent --fail "http://$registry/v2/"
    AUREOLE_PLAIN_HTTP=$registry "$AUREOLE_BIN" plugin publish "$root/plugins/bundled/range.wasm" \
        --to "oci://$registry/range" > cluster.toml
    deployments/kubernetes/secrets.sh D aureole D/admin/admin.key | kubectl apply --filename -
    for run in '1 changed, 0 unchanged' '0 changed, 1 unchanged'; do
        helm upgrade aureole deployments/helm/aureole --namespace aureole --reuse-values --timeout 10m \
            --set-file apply.file=cluster.toml --set "apply.plainHttp={$registry}"
        k logs job/aureole-apply | grep "$run"
    done
    "$AUREOLE_BIN" --url "$url" --key-file D/admin/admin.key prove range --example -o declared
}

secures() {
    "$AUREOLE_BIN" cluster certificate --dir D --role gateway --name gateway --out D/gateway/tls --https "aureole-gateway,$service"
    deployments/kubernetes/secrets.sh D aureole | kubectl apply --filename -
    helm upgrade aureole deployments/helm/aureole --namespace aureole --reuse-values --wait --timeout 10m \
        --set gateway.plainHttp=false
    k logs job/aureole-apply | grep '0 changed, 1 unchanged'
    await has_plugin
    serves
}

# shows ADDRESS FILE: whether the listener has that certificate.
shows() {
    [ "$(timeout 10 openssl s_client -connect "$1" < /dev/null 2> /dev/null | openssl x509)" = "$(openssl x509 -in "$2")" ]
}

restarts() {
    k get pods --selector 'app.kubernetes.io/component in (coordinator,gateway,worker)' --output json \
        | jq '[.items[] | select(.metadata.deletionTimestamp | not) | [.metadata.uid, .status.containerStatuses[].restartCount]]'
}

renews() {
    local before name=aureole-coordinator-0
    before=$(restarts)
    "$AUREOLE_BIN" cluster certificate --dir D --role coordinator --name coordinator-1 --out D/coordinator-1/tls
    eval "$(block 'aureole cluster certificate --dir D --role gateway --name gateway --out' -e "s|^aureole|$AUREOLE_BIN|")"
    await shows "$service:443" D/gateway/tls/api.pem
    keep "$(submit 2000000)"
    [ "$(restarts)" = "$before" ]
    # A coordinator keeps its files until it restarts.
    is_whole
    eval "$(block 'kubectl rollout restart --namespace aureole statefulset')"
    await shows "$(k get pod "$name" --output 'jsonpath={.status.podIP}'):7400" D/coordinator-1/tls/node.pem
}

has_only_its_key() {
    k exec aureole-coordinator-1 -- bash -c 'shopt -s globstar dotglob; cat /run/aureole/**/*node.key' \
        | cmp - D/coordinator-2/tls/node.key
}

mkdir answers bin proofs
ln -s "$AUREOLE_RELEASED" bin/aureole
ln -s "$root/deployments" deployments
PATH=$PWD/bin:$PATH

step "the node has the images" images
step "Kubernetes $(kubelet --version | cut -d ' ' -f 2) refuses an unconfined pod" restricted
step "the chart installs the released program on two cores" installs
service=$(k get service aureole-gateway --output 'jsonpath={.spec.clusterIP}')
url=http://$service
export AUREOLE_PLAIN_HTTP=$service
step "it takes a plugin, and proves" first_proof
step "it passes the ten checks of a cluster" serves
(trap '[ -e stopped ] || touch failed' EXIT; client) > log/client 2>&1 &
step "the chart upgrades every pod while a client proves" upgrades
step "a coordinator is replaced by the runbook, and leads" replaces
step "every task of that client was proved" client_ends
step "a task waits in a cluster without workers, and the next worker proves it" scales_to_zero
step "all $(find proofs -type f | wc -l) proofs are served unchanged, and are valid" finds_proofs
step "the new program passes the ten checks" serves
step "the chart installs a plugin from a registry, and a second run changes nothing" declares
url=https://$service
export CURL_CA_BUNDLE=$PWD/D/admin/ca.pem
step "the chart turns HTTPS on, with its probes and its job" secures
step "gateways take new certificates at once, and coordinators when they restart" renews
step "a coordinator's pod has only its own key" has_only_its_key
step "every line of the pods' logs is JSON" logs_json
