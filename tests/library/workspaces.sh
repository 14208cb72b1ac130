# shellcheck shell=bash
# Makes two workspaces with the same sources below $work: `stock`, and `patched` by the command or by the git line.
: "${root:?}" "${work:?}"
export CARGO_TARGET_DIR=$work/target

# Prints the folder of a published crate that the stock workspace uses, by the start of NAME-VERSION.
published() {
    cargo metadata --format-version 1 --manifest-path "$work/stock/Cargo.toml" |
        grep -o "/[^\"]*/registry/[^\"]*/$1[^/\"]*/Cargo.toml" | sed 's|/Cargo.toml$||'
}

# Its arguments are the programs. They are examples, so that they and the suites share each dependency's build.
stock_workspace() {
    mkdir -p "$work/stock" && cd "$work/stock" || return
    rm -rf suites
    cp -RLp "$root/tests/library/." .
    cp "$root/Cargo.lock" .
    cat >Cargo.toml <<END
[workspace]
resolver = "3"
members = [$(printf '"%s", ' "$@")]
[profile.dev]
debug = false
incremental = false
[profile.release]
codegen-units = 4
lto = "off"
[profile.release.package]
END
    cargo metadata --format-version 1 >/dev/null
}

# Adds the tests of a published crate to the stock workspace, as the test programs NAME-VERSION-*.
# Their sources gain one line, which turns on the log. Benches and their dependencies are left out.
# So is the way to halo2-base's feature `cuda`, because of which the command would leave that crate as it is.
add_suite() {
    local source suite=suites/$1 name=${1//./-}
    source=$(published "$1")
    mkdir -p suites && cp -Rp "$source" "$suite"
    awk -v name="$name" '
        BEGIN { RS = ""; ORS = "\n\n" }
        /^\[(\[bench|\[example|profile|workspace|[^\n]*dependencies\.(criterion|pprof|inferno))/ { next }
        /^\[package\]/ { sub(/\nname = "[^"]*/, "\nname = \"suite-" name) }
        /^\[\[test\]\]/ { sub(/name = "/, "&" name "-") }
        /^\[lib\]/ { $0 = "[[test]]\nname = \"" name "-lib\"\npath = \"src/lib.rs\"" }
        /^\[features\]/ { sub(/ "jemallocator",/, ""); sub(/"halo2-base\/cuda"/, ""); sub(/voting-crypto-deps\/default/, "lrz") }
        { print }' "$source/Cargo.toml" >"$suite/Cargo.toml"
    cat >>"$suite/Cargo.toml" <<END
[dev-dependencies]
${1%-*} = { version = "${1##*-}", default-features = false }
measure.path = "../../measure"
ctor = "0.2"
END
    for file in "$suite"/{src/lib,tests/*}.rs; do
        [[ ! -f $file ]] || echo '#[ctor::ctor] fn listen() { measure::listen() }' >>"$file"
    done
    sed -i.old "s|^members = .|&'$suite', |" Cargo.toml
    echo "suite-$name.opt-level = 0" >>Cargo.toml
}

# The EVM and the tools of tests are not measured, and would double the time of the build.
skip_optimising() {
    local unmeasured='revm|alloy|ark-|aurora|blst|c-kzg|.*secp256k1|[kp]256|crypto-bigint|proptest|regex|aho-|env_|serde|jiff|rustix|anst|hashbrown|indexmap|tempfile|rusty-fork|colored|termcolor|shardtree|libm'
    cargo metadata --format-version 1 >/dev/null
    sed -En "s/^name = \"(($unmeasured).*)\"/\1.opt-level = 0/p" Cargo.lock | sort -u >>Cargo.toml
}

# Makes a folder a git repository, and prints its commit. Equal files give an equal commit, so builds are reused.
commit() (
    cd "$1" || return
    export GIT_{AUTHOR,COMMITTER}_{NAME=judge,EMAIL=judge@localhost,DATE=2020-01-01T00:00:00Z}
    export GIT_CONFIG_GLOBAL=/dev/null GIT_DIR=.git GIT_INDEX_FILE=.git/index
    rm -rf .git && git init -qb main && git add -A && git commit -qm sources && git rev-parse HEAD
)

# Prints the names of a crate's features, also those that optional dependencies imply.
features() {
    cargo metadata --format-version 1 --no-deps --manifest-path "$1" |
        grep -o '"features":{[^}]*' | grep -oE '"default":[^]]*|"[^"]*":'
}

# Runs the command of the working tree in the current folder.
aureole_patch() {
    CARGO_TARGET_DIR=$work/command cargo run -q --manifest-path "$root/Cargo.toml" -p aureole-patch -- "$@" >aureole-patch.log
}

# An equal workspace of an earlier run stays, because cargo would build files with new dates again.
patched_workspace() {
    rm -rf "$work/next" && cp -Rp "$work/stock" "$work/next" && cd "$work/next" || return
    rm -rf bin ./*.log ./*.rounds
    aureole_patch
    local changes
    changes=$(cd "$work" && { LC_ALL=C diff -rq next patched 2>&1 || true; } | sed '/^Only in patched/d')
    [[ -z $changes ]] || { rm -rf "$work/patched" && mv "$work/next" "$work/patched"; }
    cd "$work/patched" || return
}

# The patches come from a copy of the working tree that differs in one line each: to need no GitHub, stock's
# repository is a local one, with the crate that was published from the commit that the patch names.
git_line_workspace() {
    local patch name version rev source upstream replaced=()
    rm -rf "$work/aureole" && mkdir -p "$work"/{aureole,patched,upstream} && cd "$work/patched" || return
    cp -Rp ../stock/. .
    tar -C "$root" -cf - --exclude target Cargo.toml host/prove plugins | tar -C ../aureole -xf -
    echo '[patch.crates-io]' >>Cargo.toml
    for patch in "$work"/aureole/host/prove/patch/*/Cargo.toml; do
        field() { grep -o "$1 = \"[^\"]*" "$patch" | cut -d'"' -f2; }
        name=$(field ^name) version=$(field ^version | cut -d+ -f1) rev=$(field rev)
        source=$(published "$name-$version") || continue
        diff <(features "$source/Cargo.toml") <(features "$patch") || { echo "$patch must have stock's features" >&2; exit 1; }
        cp -Rp "$source" ../upstream
        upstream=$work/upstream/$name-$version
        grep -q "$rev" "$upstream/.cargo_vcs_info.json" || { echo "$name $version is not from $rev" >&2; exit 1; }
        sed -i.shipped "s|$(field git)|file://$upstream|; s|$rev|$(commit "$upstream")|" "$patch"
        echo "$name-${version//./-} = { package = '$name', version = '$version', git = 'file://$work/aureole' }" >>Cargo.toml
        replaced+=("$name@$version")
    done
    commit ../aureole >/dev/null
    # As the manual says. Until then the lock file keeps the registry's crate.
    cargo update "${replaced[@]}"
}
