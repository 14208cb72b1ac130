#!/usr/bin/env bash
# Restores a backup made by backup.sh: the folders of all coordinators, and the archive in PostgreSQL.
# Blobs in an object store are not included: blobs.sh restores them.
#
#   deployments/scripts/restore.sh BACKUP PARENT          creates PARENT/coordinator-1 and the others
#   deployments/scripts/restore.sh --part BACKUP PARENT   one machine's part; run it on each
#   deployments/scripts/restore.sh --trial PORT BACKUP PARENT   a copy that can run beside the original
#   deployments/scripts/restore.sh --check BACKUP         only checks that BACKUP is whole
#
# A trial gets new configurations: its API is at 127.0.0.1:PORT, and each coordinator takes one of the next ports.
# It needs a database of its own, and a prefix of its own in AUREOLE_STORE_URL, if the original has those.
#
# The log of proofs goes on under a new key, because the old one may have signed proofs that BACKUP lacks.
# BACKUP also lacks later revocations and erasures, so older keys and certificates are held until `aureole admin finish-restore`.
# --same-log (before BACKUP) keeps the key, and holds nothing. Use it only to move a cluster that was stopped before
# the backup and has not run since, and only once for that backup. Its waiting tasks need backup.sh --with-inputs.
#
# AUREOLE_ADMIN   the folder `admin` of `cluster init`; default: the one beside the coordinators' folders. Its
#                 certificate is not held, its first key and its ca.pem replace the backup's, and a ca.key beside
#                 it is put back
# AUREOLE_ARCHIVE_URL, AUREOLE_ARCHIVE_PASSWORD_FILE   as for backup.sh; required if BACKUP includes the archive
# AUREOLE_CACHE_URL, AUREOLE_CACHE_PASSWORD_FILE       Redis, if there is one. Its cached finished tasks are
#                                                      deleted, because BACKUP may not have them
#
# An existing folder must be empty, like a new volume: otherwise move it away first. Always restore all
# coordinators together: a coordinator restored alone has forgotten its votes. A database in use is refused.
# Existing history is replaced, in one transaction, only if the folders return to their data_dir, or with
# --replace-history. Exit status: 0 when all is restored, 1 on failure, 2 if the restore is refused.
set -euo pipefail

refuse() { echo "$1" >&2; exit 2; }

# shellcheck source=SCRIPTDIR/trial-config.sh
. "$(dirname "$0")/trial-config.sh"

sql() { psql --no-psqlrc --quiet --tuples-only --no-align --dbname "$AUREOLE_ARCHIVE_URL" --command "$1"; }

# check: refuses a backup that is not whole, and sets `files` to its coordinators' files.
check() {
    local file sum listed
    [ -r "$backup/SHA256SUMS" ] || refuse "$backup is not a backup: SHA256SUMS is missing"
    files=("$backup"/*.tar)
    [ ${#files[@]} -gt 0 ] || refuse "$backup contains no coordinator folder"
    # Up to 0.1.4, a name that begins with a dot got no checksum. Standard input may stand in its place.
    listed=$(sed '/^[0-9a-f]*  -$/d' "$backup/SHA256SUMS")
    for file in "${files[@]}" "$backup"/*.dump; do
        file=${file##*/}
        sum=$(cd "$backup" && sha256sum -- "$file")
        if grep -qxF -- "$sum" <<< "$listed"; then
            listed=$(grep -vxF -- "$sum" <<< "$listed" || true)
        else
            [[ $file == .* && ! -e $backup/.gitignore ]] || refuse "$backup is damaged: $file does not match SHA256SUMS. Nothing was restored"
        fi
    done
    [ -z "$listed" ] || refuse "$backup is damaged: it lacks ${listed#*  }. Nothing was restored"
    for file in "${files[@]}"; do
        tar --list --file "$file" ./raft ./depot > /dev/null || refuse "$file is no whole folder of a coordinator. Nothing was restored"
    done
}

# admin_of FOLDER: prints the administrator's folder, if it is on this machine.
admin_of() {
    local admin data_dir
    data_dir=$(setting "$1/node.toml" '' data_dir)
    for admin in "${AUREOLE_ADMIN:-}" "$parent/admin" "${data_dir:+${data_dir%/*}/admin}"; do
        if [ -z "$admin" ] || [ ! -r "$admin/node.pem" ]; then continue; fi
        # It may be another cluster's.
        [ ! -r "$1/tls/node.pem" ] || [ "$(cluster_of "$admin/node.pem")" = "$(cluster_of "$1/tls/node.pem")" ] || continue
        echo "$admin"
        return
    done
}

# cluster_of CERTIFICATE: prints the cluster in its name.
cluster_of() { sed '/-----END/q' "$1" | sed '/-----/d' | base64 --decode | LC_ALL=C grep -aoE 'aureole://[^/]+' | sed -n 1p; }

# furnish FOLDER: gives a restored folder what the administrator has now, and what no backup has.
furnish() {
    local admin hash file name=${1##*/}
    admin=$(admin_of "$1")
    if [ -n "$admin" ] && [ -r "$admin/admin.hash" ]; then
        hash=$(grep -oE 'aur_[0-9a-f]{16}:[0-9a-f]{64}' "$admin/admin.hash") || refuse "$admin/admin.hash is not the hash of a key"
        for file in "$1/node.toml" "$1/admin.hash"; do
            if grep -qsE 'aur_[0-9a-f]{16}:' "$file" && ! grep -qF "$hash" "$file"; then
                sed -i -E "s/aur_[0-9a-f]{16}:[0-9a-f]{64}/$hash/" "$file"
                echo "$name: the first key is now the one in $admin"
            fi
        done
    elif [ -n "$(setting "$1/node.toml" access bootstrap_key)" ]; then
        echo "$name: AUREOLE_ADMIN names no admin.hash; if you replaced the first key after the backup, correct access.bootstrap_key before the start" >&2
    elif [ ! -e "$1/tls" ] && [ ! -e "$1/admin.key" ]; then
        echo "$name: no backup has admin.key, so 'aureole dev' makes a new one"
    fi
    # The backup trusts the authority of its time, which may have been stolen and dropped since.
    if [ "$same_log$trial" = no ] && [ -n "$admin" ] && [ -e "$1/tls/ca.pem" ] && [ "$(cat "$admin/ca.pem")" != "$(cat "$1/tls/ca.pem")" ]; then
        cat "$admin/ca.pem" > "$1/tls/ca.pem"
        rm -f "$1/tls/ca.key"
        echo "$name: the authority has changed since the backup; before the start, renew its certificate with 'aureole cluster certificate'" >&2
    fi
    if [ -z "$trial" ] && lines "$1/node.toml" tls enrol | grep -qw true && [ -d "$1/tls" ] && [ ! -e "$1/tls/ca.key" ]; then
        if [ -n "$admin" ] && [ -r "$admin/../ca.key" ] && [ "$(cat "$admin/../ca.pem")" = "$(cat "$1/tls/ca.pem")" ]; then
            cp "$admin/../ca.key" "$1/tls/ca.key"
            [ "$EUID" != 0 ] || chown --reference "$1/tls" "$1/tls/ca.key"
        else
            echo "$name: copy ca.key into its folder tls before the start, or it signs and renews no certificates" >&2
        fi
    fi
    [ "$same_log$trial" = no ] || return 0
    # The certificates that are not held. A coordinator that is not among them admits all coordinators.
    {
        [ -z "$admin" ] || cat "$admin/node.pem"
        if [ "$part" = no ] && members=$(for file in "$work"/*; do cat "$file/tls/node.pem" 2> /dev/null || exit; done); then
            echo "$members"
        fi
    } > "$1/restore.hold"
}

shopt -s nullglob dotglob
if [ "${1:-}" = --check ] && [ $# -eq 2 ]; then
    backup=$(realpath -- "$2")
    check
    echo "$2 is whole"
    exit
fi
part=no same_log=no in_store=no replace=no trial=
while [ $# -gt 0 ]; do
    case $1 in
        --part) part=yes ;;
        --same-log) same_log=yes ;;
        --replace-history) replace=yes ;;
        --trial)
            [[ ${2:-} =~ ^[1-9][0-9]{0,4}$ ]] || refuse "--trial needs a port, such as 9080"
            trial=$2
            shift ;;
        *) break ;;
    esac
    shift
done
[ $# -eq 2 ] || refuse "usage: $0 [--part] [--same-log] [--replace-history] [--trial PORT] BACKUP PARENT"
if [ -n "$trial" ]; then
    [ "$part$same_log$replace" = nonono ] || refuse "--trial cannot be combined with other options"
    unset AUREOLE_CACHE_URL
fi
backup=$(realpath -- "$1") parent=$(realpath -ms -- "$2")
for tool in tar sha256sum; do
    command -v "$tool" > /dev/null || refuse "$tool is missing: install it with the system's package manager"
done
check
for file in "${files[@]}"; do
    name=$(basename "$file" .tar)
    # Volumes, and links to them, may wait there.
    if [ -e "$parent/$name" ] || [ -L "$parent/$name" ]; then
        [ -z "$(find -L "$parent/$name" -name lost+found -prune -o ! -type d -print -quit)" ] || refuse "$parent/$name exists: move it away"
    fi
done
if [ -e "$backup/archive.dump" ]; then
    [ -n "${AUREOLE_ARCHIVE_URL:-}" ] || refuse "the backup includes the archive: set AUREOLE_ARCHIVE_URL to the database to restore it into"
    for tool in pg_restore psql; do
        command -v "$tool" > /dev/null || refuse "$tool is missing: install PostgreSQL's client"
    done
    [ -z "${AUREOLE_ARCHIVE_PASSWORD_FILE:-}" ] || PGPASSWORD=$(cat "$AUREOLE_ARCHIVE_PASSWORD_FILE")
    [ -z "${PGPASSWORD:-}" ] || export PGPASSWORD
fi

if [ -n "${AUREOLE_CACHE_URL:-}" ]; then
    command -v redis-cli > /dev/null || refuse "redis-cli is missing: install Redis's client (redis-tools)"
    [ -z "${AUREOLE_CACHE_PASSWORD_FILE:-}" ] || REDISCLI_AUTH=$(cat "$AUREOLE_CACHE_PASSWORD_FILE")
    [ -z "${REDISCLI_AUTH:-}" ] || export REDISCLI_AUTH
    redis-cli -u "$AUREOLE_CACHE_URL" --no-auth-warning PING 2> /dev/null | grep -qx PONG \
        || refuse "Redis at AUREOLE_CACHE_URL does not answer: start it, or unset AUREOLE_CACHE_URL and start the gateways a minute after the restore"
fi

umask 077
mkdir -p "$parent"
work=$(mktemp -d "$parent/.restore.XXXXXX")
trap 'rm -rf "$work"' EXIT
for file in "${files[@]}"; do
    name=$(basename "$file" .tar)
    mkdir "$work/$name"
    (cd "$work/$name" && tar --extract --file "$file" --numeric-owner --preserve-permissions)
    chmod go= "$work/$name"
    # A backup up to 0.1.4 has the first key, which may have been replaced since.
    [ "$same_log$trial" != no ] || rm -f "$work/$name/admin.key"
    [ ! -e "$work/$name/blobs.moved" ] || in_store=yes
    # A coordinator takes its folder for a copy if this file is not the one that it wrote itself.
    rm -f "$work/$name"/{log.birth,restore.request,restore.answer}
    [ "$same_log" = yes ] || echo "restored${trial:+ for a trial}" > "$work/$name/log.birth"
    if [ "$part" = no ] && [ -r "$work/$name/node.toml" ]; then
        members=$(awk '/^\[/ { here = $0 == "[cluster.members]" } here && / = / { n++ } END { print n + 0 }' "$work/$name/node.toml")
        [ "$members" -le ${#files[@]} ] || refuse "the backup has ${#files[@]} of $members coordinators: restore all of them, or use --part on each machine"
    fi
done

in_place=yes number=0 routes=
for folder in "$work"/*; do
    config=$folder/node.toml name=$(basename "$folder") number=$((number + 1))
    data_dir=$(setting "$config" '' data_dir) archive=$(setting "$config" archive url) store=$(setting "$config" depot.s3 url)
    [ "$(realpath -m "${data_dir:-/}")" = "$(realpath -m "$parent/$name")" ] || in_place=no
    if [ -n "$trial" ]; then
        [ -r "$config" ] || refuse "$name has no node.toml: keep a copy of its configuration in its folder, and back up again"
        [ -z "$archive" ] || [ "${AUREOLE_ARCHIVE_URL:-$archive}" != "$archive" ] \
            || refuse "a trial needs a database of its own: set AUREOLE_ARCHIVE_URL to an empty one"
        given=${AUREOLE_STORE_URL:-$store}
        [ -z "$store" ] || [ "${given%/}" != "${store%/}" ] \
            || refuse "a trial needs a prefix of its own: set AUREOLE_STORE_URL to another one than $store"
        routes+="${routes:+, }\"$(address_of "$config")\" = \"127.0.0.1:$((trial + number))\""
    elif [ -n "$archive" ] && [ "${AUREOLE_ARCHIVE_URL:-$archive}" != "$archive" ]; then
        echo "$name: archive.url in its node.toml differs from AUREOLE_ARCHIVE_URL: check it before the start, or use --trial" >&2
    fi
done
for folder in "$work"/*; do
    furnish "$folder"
    # A coordinator changes these files, and root may restore for another user.
    [ "$EUID" != 0 ] || find "$folder" -maxdepth 1 \( -name log.birth -o -name restore.hold \) -exec chown --reference "$folder/raft" {} +
done
if [ -n "$trial" ]; then
    in_place=no number=0
    for folder in "$work"/*; do
        number=$((number + 1))
        trial_config "$folder/node.toml" "$(realpath "$parent")/$(basename "$folder")" "$trial" "$number" "$routes" > "$folder/trial.toml"
        mv "$folder/trial.toml" "$folder/node.toml"
    done
fi

if [ -e "$backup/archive.dump" ]; then
    # A leader sends a query every five seconds. The sessions of a lost machine can stay for hours.
    sessions=$(sql "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'aureole'
        AND coalesce(state_change, now()) > now() - interval '30 seconds'")
    [ "$sessions" = 0 ] \
        || refuse "the database in AUREOLE_ARCHIVE_URL is in use: name an empty one, or stop its coordinators and wait 30 s. Nothing was restored"
    is_empty=$(sql "SELECT to_regclass('tasks') IS NULL")
    [ "$is_empty" = t ] || [ "$in_place" = yes ] || [ "$replace" = yes ] \
        || refuse "the database in AUREOLE_ARCHIVE_URL has a cluster's history: name an empty one, or add --replace-history if that cluster is gone"
    # History first: a ledger that is newer than its history would miss tasks; the other way is harmless.
    pg_restore --dbname "$AUREOLE_ARCHIVE_URL" --clean --if-exists --no-owner --no-privileges \
        --exit-on-error --single-transaction "$backup/archive.dump"
    sql 'SET client_min_messages = warning; DROP TABLE IF EXISTS claims'
    echo "archive: restored"
fi
if [ -n "${AUREOLE_CACHE_URL:-}" ]; then
    # Other clusters may have the same server: all keys of this one begin with its prefix.
    prefix=$(cat "$work"/*/node.toml 2> /dev/null | awk -F '"' \
        '/^\[/ { here = $0 == "[cache]" } here && /^prefix *= *"/ { print $2; exit }')
    redis-cli -u "$AUREOLE_CACHE_URL" --no-auth-warning --scan --pattern "${prefix:-aureole}:document:*" \
        | xargs --no-run-if-empty --max-args 1000 redis-cli -u "$AUREOLE_CACHE_URL" --no-auth-warning UNLINK > /dev/null
    echo "cache: removed the cached finished tasks"
fi
for file in "${files[@]}"; do
    name=$(basename "$file" .tar)
    if [ -d "$parent/$name" ]; then
        # A volume cannot be replaced, only filled.
        (cd "$work/$name" && tar --create --file - --format posix --numeric-owner .) \
            | (cd "$parent/$name" && tar --extract --file - --numeric-owner --preserve-permissions --keep-directory-symlink)
    else
        mv --no-target-directory "$work/$name" "$parent/$name"
    fi
    echo "$name: restored to $parent/$name"
done
sync
if [ -n "$trial" ]; then
    echo "start each with 'aureole serve --config FOLDER/node.toml'; the trial answers at http://127.0.0.1:$trial"
    exit
fi
if [ "$same_log" = no ]; then
    echo "API keys, certificates and join tokens are held, because the backup lacks later revocations. After the start, run:"
    printf '  aureole admin finish-restore --data-dir %q\n' "$parent/$name"
    echo "the log of proofs gets a new key at the start: give auditors the output of 'aureole receipts key'"
fi
if [ "$in_store" = yes ]; then
    echo "the blobs are in an object store; before the start, run: deployments/scripts/blobs.sh restore FOLDER s3://BUCKET/PREFIX"
    [ "$same_log" = yes ] \
        || echo "unused blobs stay there until you run 'aureole cluster move-blobs --take-over'; the original cluster must be gone by then"
fi
