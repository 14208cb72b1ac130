#!/usr/bin/env bash
# Builds programs of this folder without and with the patch, runs both builds, and compares what they print.
# Times go to standard error. A program's sources are the same in both builds.
#
#   tests/library/judge.sh FOLDER orchard-0.16 orchard-0.15 snark-verifier
#   tests/library/judge.sh FOLDER small    # unoptimised, for CI
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p "${1:?name a folder to build in, and then the programs}"/{stock,patched,upstream}
work=$(cd "$1" && pwd)
shift
export CARGO_TARGET_DIR=$work/target
profile=release
[[ $* != small ]] || profile=quick

for side in stock patched; do
    cp -RLp "$root/tests/library/." "$work/$side"
    cat >"$work/$side/Cargo.toml" <<END
[workspace]
resolver = "3"
members = [$(printf '"%s", ' "$@")]
[profile.release]
codegen-units = 4
lto = "off"
[profile.quick]
inherits = "dev"
debug = false
incremental = false
[patch.crates-io]
END
done
cd "$work/stock"
cp "$root/Cargo.lock" .
manifests=$(cargo metadata --format-version 1 | grep -o '"manifest_path":"[^"]*' | cut -d'"' -f4)
cp Cargo.lock ../patched

# Makes a folder a git repository, and prints its commit. Equal files give an equal commit, so builds are reused.
commit() (
    cd "$1"
    export GIT_{AUTHOR,COMMITTER}_{NAME=judge,EMAIL=judge@localhost,DATE=2020-01-01T00:00:00Z}
    export GIT_CONFIG_GLOBAL=/dev/null GIT_DIR=.git GIT_INDEX_FILE=.git/index
    rm -rf .git && git init -qb main && git add -A && git commit -qm sources && git rev-parse HEAD
)

# The patches come from a copy of the working tree that differs in one line each: to need no GitHub, stock's
# repository is a local one, with the crate that was published from the commit that the patch names.
rm -rf "$work/aureole" && mkdir "$work/aureole"
tar -C "$root" -cf - --exclude target Cargo.toml host/prove plugins/{ir,sdk,axiom} | tar -C "$work/aureole" -xf -
cd "$work/patched"
for patch in "$work"/aureole/host/prove/patch/*/Cargo.toml; do
    field() { grep -o "$1 = \"[^\"]*" "$patch" | cut -d'"' -f2; }
    name=$(field ^name) version=$(field ^version) rev=$(field rev)
    manifest=$(grep -F "/$name-$version/" <<<"$manifests") || continue
    cp -Rp "${manifest%/*}" ../upstream
    upstream=$work/upstream/$name-$version
    grep -q "$rev" "$upstream/.cargo_vcs_info.json" || { echo "$name $version is not from $rev" >&2; exit 1; }
    sed -i.shipped "s|$(field git)|file://$upstream|; s|$rev|$(commit "$upstream")|" "$patch"
    echo "$name-${version//./-} = { package = '$name', version = '$version', git = 'file://$work/aureole' }" >>Cargo.toml
done
commit "$work/aureole" >/dev/null

for side in patched stock; do
    cd "$work/$side"
    cargo build --profile $profile
    for program; do
        echo "$program, $side:" >&2
        cp "$CARGO_TARGET_DIR/$profile/${program//./-}" "$program.bin"
        "./$program.bin" $side >"$program.out"
    done
done
for program; do
    cmp "$work/stock/$program.out" "$work/patched/$program.out"
    echo "$program: both builds print the same $(wc -c <"$work/stock/$program.out") bytes"
done
