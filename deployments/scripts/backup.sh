#!/usr/bin/env bash
# Backs up a cluster: the folders of all its coordinators, while they are stopped or paused, and the archive in
# PostgreSQL, if there is one. Blobs in an object store are not included: run blobs.sh right afterwards.
#
#   deployments/scripts/backup.sh [HOW] OUT FOLDER...      such as OUT target/services/coordinator-{1,2,3}
#   deployments/scripts/backup.sh --part [HOW] OUT FOLDER  one machine's part: run it on each, keep all parts
#
# No private input can be read from OUT. After a restore, unfinished tasks fail with task.input_lost and must be
# submitted again. --with-inputs (before OUT) adds the keys of their inputs, as for a move: whoever has OUT can then read
# those inputs for ever. --without-inputs says the default.
#
# If two folders have the same name, give a FOLDER as NAME=FOLDER. HOW is one of
#
#   (nothing)   you have stopped the coordinators; a folder in use is refused
#   --running   pauses all running coordinators (SIGSTOP) before it reads the first, until the copy is done.
#               The copy equals the state after a power cut, which a cluster survives. Linux only.
#               Not with --part: no coordinator may resume before all are copied
#   --paused    you have paused all of them, for example with `docker compose pause`
#
# AUREOLE_ARCHIVE_URL            PostgreSQL, postgres://USER@HOST:PORT/DATABASE; default: the archive is not copied
# AUREOLE_ARCHIVE_PASSWORD_FILE  the file with its password
#
# OUT must not exist, and only its owner can read it. It gets a file for each folder, archive.dump, and SHA256SUMS.
# It holds the keys of the coordinators and of the log, but neither admin.key nor
# ca.key. Links are followed. Compiled code, parameters and proving keys are omitted: nodes rebuild them.
# Exit status: 0 when the backup is on disk and checked, 1 on failure, 2 if a prerequisite is missing or an
# argument is refused.
set -euo pipefail
# In some locales EPOCHREALTIME has a decimal comma, which would make the reported pause wrong.
export LC_ALL=C

refuse() { echo "$1" >&2; exit 2; }

here=$(dirname "$0")
# shellcheck source=SCRIPTDIR/trial-config.sh
. "$here/trial-config.sh"

part=no how=stopped inputs=without
left_out=(-path ./code -o -path ./gpu-code -o -path ./params -o -path ./pid -o -path ./log -o -path ./lost+found -o -path './*/lost+found')
while [ $# -gt 0 ]; do
    case $1 in
        --part) part=yes ;;
        --running | --paused) how=${1#--} ;;
        --with-inputs | --without-inputs) inputs=${1#--} inputs=${inputs%-inputs} ;;
        --*) refuse "unknown option '$1'; see the comment at the top of $0" ;;
        *) break ;;
    esac
    shift
done
[ "$inputs" = with ] || left_out+=(-o -path './vault/keys/*' -o -path './vault/tmp/*')
[ $# -ge 2 ] || refuse "usage: $0 [--part] [--running | --paused] [--with-inputs] OUT FOLDER..."
[ "$part$how" != yesrunning ] || refuse "--running cannot be combined with --part: stop all coordinators first"
shown=$1 out=$(realpath -m -- "$1")
shift
for tool in tar find flock sha256sum; do
    command -v "$tool" > /dev/null || refuse "$tool is missing: install it with the system's package manager"
done
[ -z "${AUREOLE_ARCHIVE_URL:-}" ] || command -v pg_dump > /dev/null || refuse "pg_dump is missing: install PostgreSQL's client"
[ ! -e "$out" ] || refuse "$shown exists: name a new folder"

names=() folders=()
for given in "$@"; do
    # A folder's own name may have an equals sign. A link keeps its name.
    folder=$given name=$(basename -- "$(realpath -ms -- "$given")")
    [ -d "$given" ] || folder=${given#*=} name=${given%%=*}
    for inner in raft depot; do
        [ -d "$folder/$inner" ] || refuse "$folder is not a coordinator's folder: $inner is missing"
    done
    case $name in
        '' | . | .. | */* | *[[:cntrl:]]*) refuse "'$name' cannot name a folder in a backup: give it as NAME=FOLDER" ;;
    esac
    folder=$(realpath -- "$folder")
    [[ $out != "$folder"/* ]] || refuse "$shown is inside $folder, and would be lost with it: name another place"
    for earlier in "${folders[@]}"; do
        [ "$earlier" != "$folder" ] || refuse "$folder is given twice"
    done
    names+=("$name") folders+=("$folder")
    if [ "$part" = no ] && [ -r "$folder/node.toml" ]; then
        members=$(awk '/^\[/ { here = $0 == "[cluster.members]" } here && / = / { n++ } END { print n + 0 }' "$folder/node.toml")
        [ "$members" -le $# ] \
            || refuse "$folder belongs to a cluster of $members coordinators, but $# folders were given: give all of them, or use --part on each machine"
    fi
done
[ "$(printf '%s\n' "${names[@]}" | sort -u | wc -l)" -eq $# ] || refuse "two folders have the same name: give one of them as NAME=FOLDER"

umask 077
mkdir -p "$(dirname "$out")"
work=$(mktemp -d "$(dirname "$out")/.backup.XXXXXX")
paused=()
go_on() {
    [ ${#paused[@]} -eq 0 ] || kill -CONT "${paused[@]}" 2> /dev/null || true
    paused=()
}
trap 'go_on; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# holder FOLDER: prints the id of the process that holds the folder's lock. It asks the open files, because a reader
# of /proc/locks misses lines while other locks come and go.
holder() {
    local file
    # Processes may end and close files while they are listed, so ignore errors.
    while read -r file; do
        [ "$file" -ef "$1/depot/lock" ] || continue
        awk '$1 == "lock:" && $3 == "FLOCK" && $6 > 0 { print $6; found = 1 } END { exit !found }' \
            "${file/fd/fdinfo}" 2> /dev/null && return
    done < <(find /proc/[0-9]*/fd -lname '*/lock' 2> /dev/null)
    return 1
}

# stands PID: waits until no thread of a process runs any more.
stands() {
    for _ in $(seq 500); do
        grep -q '^State:[[:space:]]*[^Tt[:space:]]' "/proc/$1/task"/*/status || return 0
        sleep 0.01
    done
    return 1
}

# store_of FOLDER: prints the object store's URL. blobs.moved keeps the first one, even if the prefix has changed.
store_of() {
    awk -F "[\"']" '/^\[/ { here = $0 == "[depot.s3]" } here && /^url *=/ { print $2; found = 1 } END { exit !found }' \
        "$1/node.toml" 2> /dev/null || cat "$1/blobs.moved"
}

# contents: lists what is copied from the working folder, with a zero byte after each name. It omits the authority's
# key and API keys, also under other names. The folders of a node's own data have no such files, and are not searched.
contents() {
    local file authority authorities=()
    local data=(-path ./raft -o -path ./depot -o -path ./vault -o -path ./receipts -o -path ./proving-keys)
    local secret=(-name 'ca.key*' -o -name 'ca.*.key' -o -name 'ca.*.part' -o -name 'admin.key*' -o -path '*/admin/node.key')
    mapfile -d '' authorities < <(find -L . \( "${left_out[@]}" -o "${data[@]}" \) -prune -o -type f -name 'ca*.key' -print0)
    find -L . \( "${left_out[@]}" -o "${data[@]}" -o "${secret[@]}" \) -prune -o \( -type d -o -type f \) -print0 \
        | while IFS= read -r -d '' file; do
            if [ -f "$file" ] && [[ $file != ./archive.sqlite* && $file != ./node.toml ]]; then
                ! grep -qE 'aur_[0-9a-f]{16}_[0-9a-f]{40}' "$file" || continue
                [[ ! -L $file || $(realpath "$file") != */ca.key ]] || continue
                for authority in "${authorities[@]}"; do
                    [ "$(head -c 4096 "$file" | sha256sum)" != "$(sha256sum < "$authority")" ] || continue 2
                done
            fi
            printf '%s\0' "$file"
        done
    for file in raft depot vault receipts; do
        [ -e "$file" ] || [ -L "$file" ] || continue
        find -L "./$file/" \( "${left_out[@]}" \) -prune -o -print0
    done
}

since=$EPOCHREALTIME store=
for folder in "${folders[@]}"; do
    [ "$how" != paused ] || break
    # Hold the coordinator's lock until the end, so that it cannot start while its folder is read.
    exec {lock}< "$folder/depot/lock"
    ! flock --nonblock "$lock" || continue
    [ "$how" = running ] || refuse "$folder is in use: stop its coordinator first, or use --running"
    pid=$(holder "$folder") || refuse "the process that uses $folder is not visible from here: pause it, and use --paused"
    paused+=("$pid")
    kill -STOP "$pid"
done
for pid in "${paused[@]}"; do
    stands "$pid" || refuse "the process $pid could not be paused"
done
for each in "${!names[@]}"; do
    file=$work/${names[each]}.tar
    (
        cd "${folders[each]}"
        contents | tar --create --file "$file" --numeric-owner --dereference --no-recursion --null --files-from -
    )
    echo "${names[each]}: $(stat --format %s "$file") bytes"
    [ ! -e "${folders[each]}/blobs.moved" ] || store=$(store_of "${folders[each]}")
done
if [ ${#paused[@]} -gt 0 ]; then
    awk -v from="$since" -v to="$EPOCHREALTIME" -v n=${#paused[@]} \
        'BEGIN { printf "%d coordinators were paused for %.2f s\n", n, to - from }'
    go_on
fi
if [ -n "${AUREOLE_ARCHIVE_URL:-}" ]; then
    # Dump after copying the coordinators, so that the dump has every task that their ledgers had dropped.
    [ -z "${AUREOLE_ARCHIVE_PASSWORD_FILE:-}" ] || PGPASSWORD=$(cat "$AUREOLE_ARCHIVE_PASSWORD_FILE")
    [ -z "${PGPASSWORD:-}" ] || export PGPASSWORD
    pg_dump --dbname "$AUREOLE_ARCHIVE_URL" --format custom --no-owner --no-privileges --file "$work/archive.dump"
    echo "archive: $(stat --format %s "$work/archive.dump") bytes"
fi
shopt -s nullglob dotglob
(cd "$work" && sha256sum -- *.tar *.dump > SHA256SUMS)
echo '*' > "$work/.gitignore"
sync "$work"/* "$work"
bash "$here/restore.sh" --check "$work" > /dev/null || { echo "the copy cannot be restored, so $shown was not made" >&2; exit 1; }
mv --no-target-directory "$work" "$out"
echo "$shown is complete; it holds private keys, but neither admin.key nor ca.key"
if [ "$inputs" = with ]; then
    echo "the private inputs of unfinished tasks can be read from it"
else
    echo "it has no key to a private input, so tasks that are unfinished now fail after a restore (see --with-inputs)"
fi
if [ -z "${AUREOLE_ARCHIVE_URL:-}" ] && [ -n "$(setting "${folders[0]}/node.toml" archive url)" ]; then
    echo "it lacks the history in PostgreSQL, because AUREOLE_ARCHIVE_URL is not set: dump that database now"
fi
[ -z "$store" ] || echo "it lacks the blobs in the object store; copy them now: deployments/scripts/blobs.sh save $store FOLDER"
