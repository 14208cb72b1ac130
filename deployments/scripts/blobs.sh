#!/usr/bin/env bash
# Copies a cluster's blobs between its object store and a folder. A backup of the coordinators does not hold them.
#
#   deployments/scripts/blobs.sh save s3://BUCKET/PREFIX FOLDER      right after each backup of the coordinators
#   deployments/scripts/blobs.sh restore FOLDER s3://BUCKET/PREFIX   before the restored coordinators start
#
# Both copy only what is missing or has another size, and check each blob in FOLDER against its digest. So one
# FOLDER serves many backups. Both refuse a destination that belongs to another cluster. Proving keys are
# omitted, because workers make them again.
#
# `restore` refuses a prefix that a cluster has claimed in the last two minutes. `repair`, with the same arguments,
# gives lost blobs back to a running cluster.
#
# Needs the `aws` command with its usual credentials, and AWS_ENDPOINT_URL for a store other than AWS.
# Exit status: 0 when all is copied, 2 if the copy is refused, another on failure.
set -euo pipefail

refuse() { echo "$1" >&2; exit 2; }

case "$# ${1:-}" in
    "3 save") url=${2%/} folder=$3 ;;
    "3 restore" | "3 repair") folder=$2 url=${3%/} ;;
    *) refuse "usage: $0 save s3://BUCKET/PREFIX FOLDER, or $0 restore|repair FOLDER s3://BUCKET/PREFIX" ;;
esac
[[ $url =~ ^s3://([^/]+)/(.+)$ ]] || refuse "$url is not s3://BUCKET/PREFIX: use the coordinators' depot.s3.url"
bucket=${BASH_REMATCH[1]} prefix=${BASH_REMATCH[2]}
command -v aws > /dev/null || refuse "aws is missing: install AWS's command line interface"

# damaged: prints the files in FOLDER whose digest differs from their name.
damaged() { (cd "$folder" && find blobs -type f -exec sha256sum {} + | awk '"blobs/" $1 != $2 { print $2 }'); }

# The small objects beside the blobs. `owner` names the cluster, and `home` says that its blobs have moved.
marks=$(aws s3api list-objects-v2 --bucket "$bucket" --prefix "$prefix/" --delimiter / --query 'Contents[].[Key]' --output text)
has_mark() { grep -qxF "$prefix/$1" <<< "$marks"; }
if has_mark owner && [ -e "$folder/owner" ]; then
    owner=$(aws s3 cp "$url/owner" -)
    [ "$owner" = "$(cat "$folder/owner")" ] || refuse "$url and $folder belong to different clusters: nothing was copied"
fi

if [ "$1" = save ]; then
    has_mark owner || refuse "no cluster uses $url: use the coordinators' depot.s3.url"
    umask 077
    mkdir -p "$folder/blobs"
    aws s3 cp --only-show-errors "$url/owner" "$folder/owner"
    aws s3 sync --only-show-errors --size-only "$url/blobs" "$folder/blobs"
    ! has_mark home || aws s3 cp --only-show-errors "$url/home" "$folder/home"
    bad=$(damaged)
    if [ -n "$bad" ]; then
        echo "these files in $folder are damaged; delete them, and run this again to fetch them anew:" >&2
        echo "$bad" >&2
        exit 1
    fi
    sync --file-system "$folder"
    echo "$folder has $(find "$folder/blobs" -type f | wc -l) blobs of $url"
else
    [ -e "$folder/owner" ] || refuse "$folder was not made by '$0 save': owner is missing"
    if [ "$1" = restore ]; then
        claimed=$(aws s3api list-objects-v2 --bucket "$bucket" --prefix "$prefix/claims/" --query 'Contents[].[LastModified]' --output text | sort | tail -n 1)
        [ "${claimed:-None}" = None ] || [ $(($(date +%s) - $(date --date "$claimed" +%s))) -gt 120 ] \
            || refuse "$url is in use: name a new prefix, or stop its cluster and wait two minutes. To give that cluster lost blobs, use '$0 repair'"
    fi
    bad=$(damaged)
    [ -z "$bad" ] || refuse "nothing was copied: these files in $folder are damaged; replace or delete them:"$'\n'"$bad"
    has_mark owner || aws s3 cp --only-show-errors "$folder/owner" "$url/owner"
    aws s3 sync --only-show-errors --size-only "$folder/blobs" "$url/blobs"
    # An existing `home` stays: it names the cluster that may remove blobs, which may still run.
    has_mark home || [ ! -e "$folder/home" ] || aws s3 cp --only-show-errors "$folder/home" "$url/home"
    echo "$url has all blobs of $folder"
fi
