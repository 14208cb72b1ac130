#!/usr/bin/env bash
# Installs the packages of `cargo xtask release` outside the checkout, and uses each as its users do.
#
#   tests/packages/try.sh PACKAGES [FOLDER [STEP...]]
#
# It works in FOLDER, or in a temporary one that stays only after a failure. A step may need the files of earlier steps.
# New packages need a new folder, because cargo compiles a published version only once.
# If IMAGE is set, the chart must name that image.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
packages=$(cd "${1:?name the folder of the packages, such as target/dist}" && pwd)
version=$(sed -n 's/^version = "\(.*\)"$/\1/p' "$root/host/cli/Cargo.toml")
steps=(install program python chart plugin npm verifier companions client libraries patcher)
[[ $# -le 2 ]] || steps=("${@:3}")
work=${2:-$(mktemp -d)}
mkdir -p "$work"
work=$(cd "$work" && pwd -P)

# The caller's own node, key and caches must take no part.
unset AUREOLE_URL AUREOLE_KEY AUREOLE_KEY_FILE AUREOLE_PARAMS_DIR
export PATH=$work/aureole-$version:$work/bin:$PATH XDG_CACHE_HOME=$work/cache
export CARGO_TARGET_DIR=$work/target CARGO_PROFILE_DEV_DEBUG=false CARGO_INCREMENTAL=0

# start_node PROGRAM: the node runs until the step ends.
start_node() {
    rm -f ready && mkfifo ready
    "$1" dev --listen 127.0.0.1:0 --output json --log warn >ready &
    trap 'kill $! && wait' EXIT
    exec 3<ready
    AUREOLE_URL=$(head -n 1 <&3 | field url)
    AUREOLE_KEY=$(<.aureole/admin.key)
    export AUREOLE_URL AUREOLE_KEY
}

field() { python3 -c 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]])' "$1"; }

# example LANGUAGE PAGE: the first block of code in a page of the manual.
example() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/p" "$root/docs/$2" | awk '/^```/ { fences++; next } fences == 1' | grep .; }

# new_crate FOLDER DEPENDENCY...: enters a new program, whose source comes from standard input.
new_crate() {
    rm -rf "${work:?}/$1" && mkdir -p "$work/$1/src" && cd "$work/$1"
    printf '%s\n' '[package]' "name = 'try-${1##*/}'" 'edition = "2024"' '[dependencies]' "${@:2}" >Cargo.toml
    cat >src/main.rs
}

# Below `users`, a folder takes the place of crates.io. It has our crates, and the locked versions of all others.
step_install() {
    (cd "$packages" && shasum -a 256 --check --quiet SHA256SUMS)
    tar -xzf "$packages/aureole-$version"-*.tar.gz
    mkdir -p sources users/.cargo
    tar -xzf "$packages/crate-sources-$version.tar.gz" -C sources
    cp sources/rust-toolchain.toml .
    cargo vendor --quiet --locked --versioned-dirs --manifest-path sources/Cargo.toml registry
    rm -r sources
    for file in "$packages"/*-"$version".crate; do
        tar -xzf "$file" -C registry
        printf '{"files": {}, "package": "%.64s"}' "$(shasum -a 256 <"$file")" \
            >"registry/$(basename "$file" .crate)/.cargo-checksum.json"
    done
    printf '%s\n' 'source.crates-io.replace-with = "packed"' "source.packed.directory = '$work/registry'" \
        >users/.cargo/config.toml
}

# The test program `packages` also installs the Debian package as a service, which needs root.
step_program() {
    start_node aureole
    aureole prove preimage-evm --example --for evm --file evm.json
    aureole verify evm.json
    command -v dpkg-deb >/dev/null && [[ $(uname) == Linux ]] || return 0
    dpkg-deb --extract "$packages/aureole_$version"*.deb debian
    debian/usr/bin/aureole verify evm.json
}

step_python() {
    python3 -m venv python
    python/bin/pip install --quiet --no-index --find-links "$packages" "aureole==$version"
    start_node python/bin/aureole
    example python clients.md | python/bin/python -
    # A system without the program gets the client alone.
    python/bin/pip install --quiet --no-index --find-links "$packages" --platform win_amd64 --only-binary :all: \
        --target pure "aureole==$version"
    example python clients.md | PYTHONPATH=pure python3 -
}

step_chart() {
    helm lint --strict "$packages/aureole-$version.tgz"
    helm template trial "$packages/aureole-$version.tgz" | grep "image: .*${IMAGE:-}:$version"
}

step_plugin() {
    start_node aureole
    cd users
    [[ -d circles ]] || aureole plugin new circles
    # The packed SDK takes the place of the copy that the program carries.
    rm -rf circles/{.aureole-sdk,Cargo.lock}
    sed -i.old "s|path = \".aureole-sdk/[^\"]*|version = \"$version|; /\.aureole-sdk/d; /^opt-level/d" circles/Cargo.toml
    aureole plugin build circles --out ../circles.wasm
    [[ ! -e circles/.aureole-sdk ]]
    aureole plugin test circles
    aureole plugin publish circles
    cd ..
    echo '{"factors": [3, 5, 7]}' | aureole prove circles --input - --file proof.json
    aureole verify proof.json --output json | field key_digest >key
    aureole verify proof.json --key "$(<key)" --expect product=105
}

step_npm() {
    start_node aureole
    npm install --prefix . --no-audit --no-fund "$packages"/npm-*-"$version".tgz
    for name in prove verify; do grep '^halo2_proofs .*: MIT' "node_modules/aureole-$name/LICENSE.libraries"; done
    example js clients.md >client.mjs
    node client.mjs
    cp "$root/tests/packages/proofs.mjs" .
    node proofs.mjs "$(<key)"
}

step_verifier() {
    new_crate users/verifier "aureole-proof-file = '$version'" "aureole-verify = '$version'" \
        <"$root/tests/packages/verify.rs"
    cargo run -- "$work/proof.json" "$(<"$work/key")" product=105 | grep -x Verified
    cargo run -- "$work/proof.json" "$(<"$work/key")" product=106 | grep -x Invalid
    # halo2-axiom needs the variable for a degree above 5.
    MAX_DEGREE=129 cargo run --features aureole-verify/evm -- "$work/evm.json" | grep -x Verified
}

# The plugin's tests use aureole-audit.
step_companions() {
    cd users
    (cd circles && cargo test)
    for name in poseidon axiom; do
        tar -xzf "$packages/aureole-$name-$version.crate"
        (cd "aureole-$name-$version" && cargo test --locked)
    done
}

step_client() {
    start_node aureole
    new_crate users/client "aureole-client = '$version'" 'futures = { version = "0.3", default-features = false }' \
        'serde_json = "1"' 'tokio = { version = "1", features = ["macros", "rt-multi-thread"] }' \
        <"registry/aureole-client-$version/examples/prove.rs"
    cargo run -- "$AUREOLE_URL" merkle "$root/plugins/merkle/src/example.json"
}

# library NAME DEPENDENCY...: our prover makes the example's proof, and upstream's verifier accepts it.
library() {
    new_crate "users/$1" "aureole-$1 = '$version'" "${@:2}" <"$work/registry/aureole-$1-$version/examples/square.rs"
    cargo run | grep -x 'prover: aureole'
}

step_libraries() {
    library halo2 'halo2_proofs = "0.4"' 'rand = "0.10"'
    library halo2-03 'halo2_proofs = { version = "0.3", default-features = false }' 'rand = "0.8"'
    library halo2-axiom 'halo2-axiom = { version = "0.5", default-features = false }' \
        'rand_core = { version = "0.6", features = ["getrandom"] }'
}

step_patcher() {
    cargo install --locked --debug --config users/.cargo/config.toml --root . aureole-patch
    # The library's example, on upstream halo2 from the real registry. A patched key names its prover.
    new_crate patched 'halo2_proofs = "=0.4.2"' 'rand = "0.10"' < <(
        sed 's/aureole_halo2/halo2_proofs/; s/key.prover()/format!("{key:?}")/' \
            "registry/aureole-halo2-$version/examples/square.rs"
    )
    cargo fetch
    aureole-patch | tail -n 3
    aureole-patch check
    cargo run --config=profile.dev.package.aureole-{ir,kernels,openings,plonk}.opt-level=0 |
        grep -o 'ProvingKey { aureole: aureole'
}

trap 'echo "The step $step failed. To repeat it, run: $0 $packages $work $step" >&2' ERR
for step in "${steps[@]}"; do
    printf '\n==> trying the packages: %s\n' "$step" >&2
    (
        cd "$work"
        "step_$step"
    )
done
[[ $# -ge 2 ]] || rm -rf "$work"
echo "These steps passed: ${steps[*]}"
