# shellcheck shell=bash
# Reads coordinators' configurations, and writes those of a trial. backup.sh and restore.sh include this file.

# table FILE TABLE: prints the lines of a table. The table '' has the keys before the first one.
table() {
    [ ! -r "$1" ] || awk -v wanted="[$2]" 'BEGIN { here = wanted == "[]" } /^ *\[/ { here = $1 == wanted; next } here' "$1"
}

# setting FILE TABLE KEY: prints a text or a number, or nothing.
setting() { table "$1" "$2" | sed -nE "s/^ *\"?$3\"? *= *(\"([^\"]*)\"|'([^']*)'|([0-9]+)).*/\\2\\3\\4/p"; }

# lines FILE TABLE KEYS: prints the lines of these keys, given as KEY|KEY.
lines() { table "$1" "$2" | sed -nE "/^ *($3) *=/p"; }

# address_of FILE: prints the address that the ledger has for this coordinator.
address_of() {
    local id
    id=$(setting "$1" cluster id)
    {
        setting "$1" cluster advertise
        setting "$1" cluster.members "${id:-1}"
        lines "$1" cluster members | sed -nE "s/.*[{,] *\"?${id:-1}\"? *= *[\"']([^\"']*).*/\\1/p"
    } | sed -n 1p
}

# trial_config FILE FOLDER PORT NUMBER ROUTES: prints the configuration of a trial's coordinator. It takes only named
# keys from FILE, so no setting can lead to the original's folders, cache, collectors or webhook receivers.
trial_config() {
    local file=$1 address
    address=$(address_of "$file")
    echo "data_dir = \"$2\""
    if [ "$4" -eq 1 ]; then
        printf '%s\n' 'roles = ["coordinator", "gateway", "worker"]' '[http]' "listen = \"127.0.0.1:$3\"" '[worker]' 'slots = 1' '[access]'
        lines "$file" access 'bootstrap_key|bootstrap_key_file'
    else
        echo 'roles = ["coordinator"]'
    fi
    echo '[cluster]'
    lines "$file" cluster 'id|secret_file|heartbeat_ms'
    case $(setting "$file" cluster founding) in founders | join) echo 'founding = "join"' ;; esac
    [ -z "$address" ] || printf '%s\n' "advertise = \"$address\"" "routes = { $5 }"
    [ -z "$address$(setting "$file" cluster listen)" ] || echo "listen = \"127.0.0.1:$(($3 + $4))\""
    echo '[tls]'
    lines "$file" tls 'enabled|dir'
    echo '[receipts]'
    lines "$file" receipts 'origin|key_file'
    echo '[limits]'
    lines "$file" limits 'k_max|large_key_cells|plugin_cpu_ms'
    echo '[archive]'
    lines "$file" archive 'ledger_tasks|buffer_tasks'
    if [ -n "$(setting "$file" archive url)" ]; then
        echo "url = \"$AUREOLE_ARCHIVE_URL\""
        [ -z "${AUREOLE_ARCHIVE_PASSWORD_FILE:-}" ] || echo "password_file = \"$(realpath "$AUREOLE_ARCHIVE_PASSWORD_FILE")\""
    fi
    if [ -n "$(setting "$file" depot.s3 url)" ]; then
        printf '%s\n' '[depot.s3]' "url = \"$AUREOLE_STORE_URL\""
        table "$file" depot.s3 | sed -E '/^ *url *=/d'
    fi
}
