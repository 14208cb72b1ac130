#!/usr/bin/env bash
# Judges the libraries and patches by the unchanged code of others. README.md describes each step.
#
#   tests/library/judge.sh FOLDER small|bench|wallet|wasm|mithril|suites|packages|processors
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
mkdir -p "${1:?name a folder to build in, and then a step}"
work=$(cd "$1" && pwd)
# shellcheck source=tests/library/workspaces.sh
. "$root/tests/library/workspaces.sh"
programs=(orchard-0.17 orchard-0.15 voting sha256 snark-verifier)

# build SIDE [--release]. voting-circuits asks for a newer Rust than it needs.
build() {
    local profile=${2:---debug}
    cd "$work/$1"
    cargo build --workspace --examples --ignore-rust-version "${@:2}"
    mkdir -p bin
    for manifest in */Cargo.toml; do
        local program=${manifest%/*}
        local file=$CARGO_TARGET_DIR/${profile#--}/examples/${program//./-}
        [[ ! -f $file ]] || cp "$file" "bin/$program"
    done
}

# run SIDE PROGRAM [ARGUMENT]
run() {
    cd "$work/$1"
    local log=$2${3:+-$3}.log
    PARAMS_DIR=$work/params "bin/$2" "$1" "${@:3}" >"$log" 2>&1 || { tail -n 30 "$log" >&2; exit 1; }
}

# compare PROGRAM [LOG]: the lines that begin with "same" must be stock's.
compare() {
    grep ^same "$work/stock/$1.log" | cmp - <(grep ^same "${2:-$work/patched/$1.log}")
}

# medians LOG: for each call, its name and the medians of its seconds, processor seconds and peak.
medians() {
    local call field values
    grep ^measured "$1" | cut -f2 | awk '!seen[$0]++' | while read -r call; do
        printf %s "$call"
        for field in 3 4 5; do
            values=$(awk -F'\t' -v call="$call" -v field=$field '$2 == call { print $field }' "$1" | sort -n)
            printf '\t%s' "$(sed -n "$((($(wc -l <<<"$values") + 1) / 2))p" <<<"$values")"
        done
        echo
    done
}

# table NAME OURS THEIRS: rows in JSON with the figures of both logs, and their ratios.
table() {
    awk -F'\t' -v name="$1" '
        NR == FNR { clock[$1] = $2; processor[$1] = $3; peak[$1] = $4; next }
        clock[$1] > 0 { printf "[\"%s: %s\", \"%.3g / %.3g\", \"**%.2f**\", \"%.2f\", \"%d / %d\"]\n",
            name, $1, $2, clock[$1], $2 / clock[$1], $3 / processor[$1], $4, peak[$1] }
    ' <(medians "$3") <(medians "$2")
}

whole_workspaces() {
    stock_workspace small "${programs[@]}"
    for crate in orchard-0.17 orchard-0.15 voting-circuits-0.14 halo2-base-0.5 halo2-ecc-0.5; do add_suite $crate; done
    # These two need a dependency from git, which the published crate does not name.
    tee suites/halo2-base-0.5/src/poseidon/hasher/tests/{compatibility,hasher}.rs </dev/null
    # The one size that its makers chose for their own CI.
    cp suites/halo2-ecc-0.5/configs/secp256k1/bench_ecdsa{.t,}.config
    skip_optimising
    patched_workspace
    # Only halo2-base's feature `cuda` brings the halo2 for GPUs, and no step turns it on.
    if grep '^Left unpatched' aureole-patch.log | grep -v ' halo2-axiom-gpu ' >&2; then exit 1; fi
}

# snark-verifier starts `solc`, and its contracts name this version.
install_solc() {
    npm install --silent --ignore-scripts --prefix "$work/solc" solc@0.8.19
    cat >"$work/solc/solc" <<'END'
#!/bin/sh
cd "${0%/*}" && cat >v.sol && node_modules/.bin/solcjs --bin v.sol >&2 && cat v_sol_*.bin
END
    chmod +x "$work/solc/solc"
    PATH=$work/solc:$PATH
}

# suite PROGRAM [ARGUMENTS]: its tests must pass, and our prover must make all their proofs.
suite() {
    cd "$work/patched"
    PARAMS_DIR=$work/params cargo test --release --workspace --ignore-rust-version --test "$1" -- "${@:2}" >"$1.log" 2>&1 || { tail -n 60 "$1.log" >&2; exit 1; }
    if grep prover=stock "$1.log" || ! grep -q prover=aureole "$1.log"; then
        echo "$1 did not use our prover" >&2 && exit 1
    fi
    echo "$1: $(grep -o '[0-9]* passed' "$1.log"), $(grep -c prover=aureole "$1.log") calls of our prover"
}

# Each crate of a program keeps exactly the features that it has without the patch.
keeps_features() {
    tree() {
        cargo tree -q --manifest-path "$work/$1/$2/Cargo.toml" -e normal,no-proc-macro --prefix none -f '{p} {f}' |
            sed -E 's/ \([^)]*\)//g; /^halo2(_proofs|-axiom) /d' | sort -u
    }
    tree stock "$1" >"$work/features"
    if tree patched "$1" | comm -23 "$work/features" - | grep .; then
        echo "the patch changes the features of these crates of $1" >&2 && exit 1
    fi
}

step_small() {
    stock_workspace small
    git_line_workspace
    keeps_features small
    for side in patched stock; do
        build $side
        run $side small
    done
    compare small
}

# by_turns PROGRAM ROUNDS: leaves all rounds of a side in its PROGRAM.rounds.
by_turns() {
    rm -f "$work"/{patched,stock}/"$1.rounds"
    for _ in $(seq "$2"); do
        for side in patched stock; do
            run $side "$1"
            cat "$1.log" >>"$1.rounds"
        done
        compare "$1"
    done
    table "$1" "$work"/{patched,stock}/"$1.rounds"
}

step_bench() {
    whole_workspaces
    install_solc
    for side in patched stock; do build $side --release; done
    echo '["call", "seconds", "ratio", "ratio of processor time", "peak memory so far, MiB"]'
    {
        # Three rounds of the others would add twenty minutes.
        by_turns "${programs[0]}" 3
        # The older orchard is checked too, but its rows would repeat those above.
        by_turns "${programs[1]}" 1 >/dev/null
        for program in "${programs[@]:2}"; do by_turns "$program" 1; done
    } | with_highest
}

# Passes on the rows of `table`, and adds an object with the highest ratio of each kind of call.
with_highest() {
    awk -F'", "' '
        {
            print; ratio = substr($3, 3) + 0
            kind = /key and first/ ? "first" : /: key[ "]/ ? "key" : /[ "]orchard/ ? "orchard" : /[ "]snark/ ? "bn254" : "pasta"
            if (ratio > most[kind]) most[kind] = ratio
        }
        /halo2-ecc, key/ { most["ecdsa"] = ratio }
        /: halo2-base"/ { split($5, peak, "/"); most["peak"] = peak[1] / peak[2] }
        END {
            printf "{\"bench\":\"library\""
            for (kind in most) printf ",\"%s\":%.3f", kind, most[kind]
            print "}"
        }'
}

step_wallet() {
    # shellcheck source=tests/library/wallet.sh
    . "$root/tests/library/wallet.sh"
    build_wallets
    time_wallets
    wallet_table
}

step_wasm() {
    # shellcheck source=tests/library/wallet.sh
    . "$root/tests/library/wallet.sh"
    build_modules
    time_modules
}

step_mithril() {
    # shellcheck source=tests/library/mithril.sh
    . "$root/tests/library/mithril.sh"
    build_mithril
    time_mithril 13 5
    for k in 16 18; do time_mithril $k 1; done
    mithril_table 13 16 18
}

step_suites() {
    whole_workspaces
    install_solc
    for program in "${programs[@]}"; do keeps_features "$program"; done
    build patched --release
    run patched snark-verifier
    for program in small snark-verifier; do run patched $program flat; done
    for orchard in orchard-0-17 orchard-0-15; do
        suite $orchard-builder
        suite $orchard-lib circuit::tests pczt::tests builder::tests
    done
    suite voting-circuits-0-14-lib --include-ignored prove:: prove_error::
    # Its other tests only run MockProver, and take over ten minutes.
    suite halo2-base-0-5-lib tests::general:: tests::idx_to_indicator:: safe_types:: lookups::memory::
    suite halo2-ecc-0-5-lib assert_eq bench_secp256k1_ecdsa
}

# Makes a workspace of the unpacked packages, in which `small` has the library in place of halo2_proofs.
packaged_workspace() {
    rm -rf "$work/packaged" "$CARGO_TARGET_DIR/package" && mkdir "$work/packaged" && cd "$work/packaged"
    for crate in plugins/ir host/prove/{kernels,plonk,openings,halo2,halo2-0.3,halo2-axiom}; do
        cargo package -q --allow-dirty --no-verify --exclude-lockfile --manifest-path "$root/$crate/Cargo.toml"
    done
    cp -RLp "$root"/tests/library/{small,measure} "$root/Cargo.lock" .
    sed -i.old 's/^halo2_proofs.*/halo2_proofs = { package = "aureole-halo2", version = "*" }/' small/Cargo.toml
    printf '%s\n' '[workspace]' 'resolver = "3"' 'members = ["small", "aureole-*"]' \
        '[profile.dev]' 'debug = false' 'incremental = false' '[patch.crates-io]' >Cargo.toml
    for file in "$CARGO_TARGET_DIR"/package/*.crate; do
        # Packages have one fixed date, by which cargo would miss a change.
        tar -xmf "$file"
        crate=$(basename "$file" .crate)
        echo "${crate%-*}.path = '$crate'" >>Cargo.toml
    done
}

other_targets() {
    export CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER=aarch64-linux-gnu-gcc
    cargo build -p judge-small --examples --target aarch64-unknown-linux-gnu --target wasm32-wasip1
    qemu-aarch64 -L /usr/aarch64-linux-gnu "$CARGO_TARGET_DIR/aarch64-unknown-linux-gnu/debug/examples/small" patched >arm.log
    node "$root/tests/library/wasi.mjs" "$CARGO_TARGET_DIR/wasm32-wasip1/debug/examples/small.wasm" patched >wasm.log
    for log in arm.log wasm.log; do compare small $log; done
}

step_packages() {
    hash qemu-aarch64 aarch64-linux-gnu-gcc node ||
        { echo "On Debian, run: sudo apt-get install qemu-user gcc-aarch64-linux-gnu nodejs" >&2; exit 1; }
    rustup target add aarch64-unknown-linux-gnu wasm32-wasip1
    stock_workspace small
    build stock
    run stock small
    packaged_workspace
    other_targets
    cargo test --lib -p 'aureole-halo2*'
}

# Nehalem has no AVX, and Haswell has AVX2 but no ADX.
step_processors() {
    local arm=armv7-unknown-linux-gnueabihf processor
    rustup target add $arm
    export CARGO_TARGET_ARMV7_UNKNOWN_LINUX_GNUEABIHF_LINKER=arm-linux-gnueabihf-gcc
    stock_workspace small
    patched_workspace
    cargo build --release --examples --target $arm
    for side in stock patched; do build $side --release; done
    # The stack that iOS gives a new thread. It holds for the caller's thread and for rayon's.
    export RUST_MIN_STACK=$((512 * 1024))
    run stock small phone
    run patched small phone
    compare small-phone
    qemu-arm -L /usr/arm-linux-gnueabihf "$CARGO_TARGET_DIR/$arm/release/examples/small" patched phone >arm.log
    compare small-phone arm.log
    [[ $(uname -m) == x86_64 ]] || return 0
    for processor in Nehalem Haswell; do
        qemu-x86_64 -cpu $processor bin/small patched phone >$processor.log
        compare small-phone $processor.log
    done
}

"step_${2:?name a step}"
