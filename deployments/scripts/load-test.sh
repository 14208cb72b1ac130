#!/usr/bin/env bash
# Submits proof tasks to a cluster in parallel, and reports throughput and latency.
#
#   AUREOLE_KEY=aur_... deployments/scripts/load-test.sh [URL] [OPTION...]
#
#   --count N      maximum number of submissions (default 100, up to 100000)
#   --seconds N    time limit, even if the count is not reached (default 60, up to 3600)
#   --parallel N   concurrent submissions (default 4, up to 256)
#   --accepted     wait only until a task is accepted (202), not until it is proved; the queue then grows
#   --remote       allow a URL on another machine; by default only loopback addresses are allowed
#
# URL, AUREOLE_KEY and AUREOLE_KEY_FILE are as for test-services.sh; the role submitter is enough. The plugin
# merkle must exist: test-services.sh uploads it. Each submission uses a new connection. Its latency is what
# curl measures from connecting to the last byte. Starting curl costs the submitting machine a few more
# milliseconds, so on a single machine the results are lower bounds.
# Exit status: 0 if all submissions succeeded, 1 if some failed, 2 if a prerequisite is missing.
set -euo pipefail

# In some locales EPOCHREALTIME has a decimal comma, which breaks the arithmetic below.
export LC_ALL=C
root=$(cd "$(dirname "$0")/../.." && pwd)
url=${AUREOLE_URL:-http://127.0.0.1:8080}
count=100 seconds=60 parallel=4 remote=no query='?wait=60s' good='^200$' what=proofs
key_file=${AUREOLE_KEY_FILE:-${AUREOLE_SERVICES:-$root/target/services}/admin/admin.key}

refuse() { echo "$1" >&2; exit 2; }

# number NAME VALUE MAX: checks that a value is one of 1 to MAX.
number() {
    if ! [[ $2 =~ ^[1-9][0-9]{0,5}$ ]] || [ "$2" -gt "$3" ]; then refuse "$1 must be 1 to $3, not '$2'"; fi
}

while [ $# -gt 0 ]; do
    case $1 in
        --count) number "$1" "${2:-}" 100000; count=$2; shift ;;
        --seconds) number "$1" "${2:-}" 3600; seconds=$2; shift ;;
        --parallel) number "$1" "${2:-}" 256; parallel=$2; shift ;;
        --accepted) query='?wait=0s' good='^20[02]$' what=submissions ;;
        --remote) remote=yes ;;
        http://* | https://*) url=$1 ;;
        *) refuse "unknown option '$1'; see the comment at the top of $0" ;;
    esac
    shift
done
url=${url%/}
if [ "$remote" = no ] && ! [[ $url =~ ^https?://(localhost|127\.[0-9]+\.[0-9]+\.[0-9]+|\[::1\])(:[0-9]+)?$ ]]; then
    refuse "$url is not this machine's loopback interface; use --remote if you are allowed to load-test that machine"
fi
# shellcheck source=/dev/null
. "$root/deployments/scripts/curl-safely.sh" "$url"
for tool in curl awk sort; do
    command -v "$tool" > /dev/null || refuse "$tool is missing: install it with the system's package manager"
done
key=${AUREOLE_KEY:-}
if [ -z "$key" ]; then
    [ -r "$key_file" ] || refuse "no key: set AUREOLE_KEY, or AUREOLE_KEY_FILE to a file with one; $key_file is missing"
    key=$(cat "$key_file")
fi

work=$(mktemp -d)
submitters=()
finish() {
    # Stop the submitters that are still running after an early exit.
    [ ${#submitters[@]} -eq 0 ] || kill "${submitters[@]}" 2> /dev/null || true
    wait
    rm -rf "$work"
}
trap finish EXIT
trap 'exit 130' INT TERM
# curl reads the header from a file, so that the key does not appear in the process list.
(umask 077 && echo "authorization: Bearer $key" > "$work/header")
start=$EPOCHREALTIME
end=$((${start%.*} + seconds))

# submit NUMBER: every parallel-th submission, until all are made or the time is over.
submit() {
    local each left asks=
    trap '[ -z "$asks" ] || kill "$asks" 2> /dev/null; exit 130' TERM
    for ((each = $1; each <= count; each += parallel)); do
        left=$((end - ${EPOCHREALTIME%.*}))
        [ "$left" -gt 0 ] || break
        # A request in flight at the time limit gets another minute, so that it does not count as a failure.
        printf '{"leaves":["0x%064x","0x%064x"],"leaf_index":0}' "$each" "$((each + 1))" > "$work/input.$1"
        curl --silent --max-time $((left + 60)) --header "@$work/header" --header 'content-type: application/json' \
            --data "@$work/input.$1" --output /dev/null --write-out '%{http_code} %{time_total}\n' \
            "$url/api/v1/tasks/merkle$query" >> "$work/answers.$1" &
        asks=$!
        wait "$asks" || true
    done
}

echo "$url: up to $count $what, $parallel at a time, for at most $seconds s"
for ((each = 1; each <= parallel; each++)); do
    submit "$each" &
    submitters+=($!)
done
for each in "${submitters[@]}"; do wait "$each"; done
submitters=()
cat "$work"/answers.* 2> /dev/null > "$work/all" || true

took=$(awk -v from="$start" -v to="$EPOCHREALTIME" 'BEGIN { printf "%.3f", to - from }')
awk -v good="$good" '$1 ~ good { print $2 }' "$work/all" | sort -n > "$work/latencies"
awk -v took="$took" -v what="$what" -v all="$(wc -l < "$work/all")" '
    { latency[NR] = $1 }
    # Nearest-rank percentile, in milliseconds.
    function at(part, rank) { rank = int(NR * part); if (rank < NR * part) rank++; return latency[rank] * 1000 }
    END {
        printf "submissions  %d in %.1f s\n", all, took
        printf "throughput   %.2f %s/s\n", NR / took, what
        if (NR > 0) printf "latency      p50 %.1f ms   p99 %.1f ms   max %.1f ms\n", at(0.5), at(0.99), latency[NR] * 1000
        printf "failures     %d\n", all - NR
    }' "$work/latencies"
# Count the unexpected statuses; 000 means no response.
awk -v good="$good" '$1 !~ good { count[$1]++ } END { for (status in count) printf "  status %s: %d\n", status, count[status] }' \
    "$work/all" | sort
awk -v good="$good" '$1 ~ good { n++ } END { exit !(NR > 0 && n == NR) }' "$work/all"
