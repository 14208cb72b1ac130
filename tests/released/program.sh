#!/usr/bin/env bash
# Prints the path of the newest release's program, which clusters are upgraded from.
#
#   tests/released/program.sh TARGET-FOLDER
#
# AUREOLE_RELEASED names a ready program. Otherwise it is built from its commit into TARGET-FOLDER/released,
# once. That takes as long as a first build of this checkout.
set -euo pipefail

commit=839750ae

if [ -n "${AUREOLE_RELEASED:-}" ]; then
    [ -f "$AUREOLE_RELEASED" ] || { echo "AUREOLE_RELEASED names $AUREOLE_RELEASED, which is no file" >&2; exit 1; }
    exec realpath "$AUREOLE_RELEASED"
fi
root=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p "$1/released/$commit"
cd "$1/released/$commit"
if [ ! -f aureole ]; then
    mkdir -p source
    trap 'rm -rf source' EXIT
    trap 'echo "$commit cannot be built here: fetch the history, or name its program by AUREOLE_RELEASED=FILE" >&2' ERR
    git -C "$root" archive "$commit" | tar -x -C source
    (cd source && CARGO_TARGET_DIR=$PWD/target CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=0 \
        CARGO_PROFILE_DEV_STRIP=symbols cargo build --locked --package aureole-cli >&2)
    # Moved last, so that an interrupted build leaves no program.
    mv source/target/debug/aureole aureole
fi
echo "$PWD/aureole"
