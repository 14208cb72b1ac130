#!/usr/bin/env bash
# Stops the processes that start-services.sh started. Running proofs finish or return to the queue. Data is kept.
#
#   deployments/scripts/stop-services.sh [PROCESS...]   only these, such as coordinator-1
#   deployments/scripts/stop-services.sh --remove       stops all, and deletes the data, certificates and keys
#
# AUREOLE_SERVICES   the folder that start-services.sh was given (default: target/services)
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
dir=${AUREOLE_SERVICES:-$root/target/services}
[ -e "$dir/founded" ] || { echo "$dir contains no cluster created by start-services.sh" >&2; exit 2; }

ours() {
    # Another process may have reused the id.
    kill -0 "$1" 2> /dev/null && ps -o args= -p "$1" | grep -qF -- "--config $dir/"
}

killed=0 remove=no
if [ "${1:-}" = --remove ]; then
    remove=yes
    shift
    # This deletes the whole folder, including the CA key.
    [ $# -eq 0 ] || { echo "--remove deletes the data of all processes and cannot be limited to $*: nothing was done" >&2; exit 2; }
fi
for process in "$@"; do
    [ -d "$dir/$process" ] || { echo "$dir has no process '$process': nothing was done" >&2; exit 2; }
done
# Stop workers first, so that they can return their tasks; then the gateway; then the coordinators.
[ $# -gt 0 ] || set -- worker-1 worker-2 gateway-1 coordinator-1 coordinator-2 coordinator-3
for process in "$@"; do
    file=$dir/$process/pid
    [ -e "$file" ] || continue
    pid=$(cat "$file")
    if ours "$pid"; then
        kill -TERM "$pid"
        for _ in $(seq 400); do
            ours "$pid" || break
            sleep 0.1
        done
        if ours "$pid"; then
            kill -KILL "$pid"
            killed=1
            echo "$process did not stop within 40 s and was killed" >&2
        else
            echo "$process stopped"
        fi
    else
        echo "$process was not running"
    fi
    rm -f "$file"
done
if [ "$remove" = yes ]; then
    rm -rf "$dir"
    echo "removed $dir"
fi
exit "$killed"
