#!/usr/bin/env bash
# Prints a code block of the manual, for tests that run its commands.
#
#   deployments/scripts/handbook.sh BEGINNING [SED-ARGUMENT...]
#
# Searches all pages in docs/operating for the block whose first line starts with BEGINNING. The sed arguments
# replace the manual's example values. Exits with 1 unless exactly one block matches.
set -euo pipefail

awk -v wanted="$1" '
    FNR == 1 { inside = 0 }
    /^```/ { inside = !inside; first = inside; next }
    first { shown = index($0, wanted) == 1; found += shown; first = 0 }
    inside && shown
    END { exit found != 1 }' "$(dirname "$0")"/../../docs/operating/*.md | sed -e '' "${@:2}" \
    || { echo "expected exactly one code block in the manual that begins with '$1'" >&2; exit 1; }
