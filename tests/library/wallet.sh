# shellcheck shell=bash
# Times an unchanged `orchard` with the patch, by turns with `zakura-orchard` and its backend `sensei`, or in
# WebAssembly with the unpatched `orchard`.
: "${root:?}" "${work:?}"
rounds=${ROUNDS:-5}

# The peer asks for a newer Rust than it needs. So one compiler builds all three programs.
build_wallets() {
    hash taskset || { echo "this bench needs Linux, and taskset from util-linux" >&2; exit 1; }
    mkdir -p "$work/wallets" && cd "$work/wallets" || return
    rm -rf wallet && cp -Rp "$root"/tests/library/{wallet,zakura,measure} .
    keep() { (cd "$1" && cargo build --release --ignore-rust-version) && cp "$CARGO_TARGET_DIR/release/$1" "$2"; }
    keep zakura sensei
    keep wallet stock
    (cd wallet && aureole_patch --verifier)
    keep wallet patched
}

# turn SIDE THREADS ARITHMETIC [ARGUMENT]: appends the measurements of a new process to `times`.
turn() {
    # The peer starts a thread for each core that it may use, and they spin while they wait.
    AUREOLE_ARITHMETIC=$3 taskset -c "0-$(($2 - 1))" "./$1" "$1" "${@:4}" >"$1.proofs" 2>log || { tail log >&2; exit 1; }
    sed -n "s/^measured/$1 $2 $3 ${4:-prove}/p" log >>times
}

# The vector instructions of this processor, the widest first, and then none.
arithmetics=()
for flag in avx512ifma:ifma avx512dq:fma512 avx512f:avx512 fma:fma avx2:avx2 asimd:neon; do
    ! grep -qw "${flag%:*}" /proc/cpuinfo || arithmetics+=("${flag#*:}")
done
arithmetics+=(scalar)

time_wallets() {
    cd "$work/wallets" && rm -f times || return
    for threads in 1 2; do
        turn stock $threads - once
        turn patched $threads "${arithmetics[0]}" once
        cmp stock.proofs patched.proofs
        for _ in $(seq "$rounds"); do
            turn sensei $threads -
            for arithmetic in "${arithmetics[@]}"; do turn patched $threads "$arithmetic"; done
        done
        for _ in 1 2; do
            turn sensei $threads - verify
            turn patched $threads "${arithmetics[0]}" verify
        done
    done
}

# Each figure is the least of its runs: processor time on one thread, and clock time on two.
# The last line has the highest ratio of the rows with each key.
wallet_table() {
    awk -F'\t' -v arithmetics="${arithmetics[*]}" '
        function least(call, value) { if (!(($1, call) in best) || value < best[$1, call]) best[$1, call] = value }
        function row(key, name, arithmetic, peer, mode, call,    threads, ours, theirs) {
            printf "[\"%s\", \"`%s`\"", name, arithmetic
            for (threads = 1; threads <= 2; threads++) {
                ours = best["patched " threads " " arithmetic " " mode, call]
                theirs = best[peer " " threads " - " mode, call]
                printf ", \"%.3g / %.3g\", \"**%.2f**\"", ours, theirs, ours / theirs
                if (ours / theirs > most[key]) most[key] = ours / theirs
            }
            print "]"
        }
        {
            split($1, run, " "); time = run[2] == 1 ? $4 : $3
            least($2, time)
            if ($2 == "key") key = time
            if ($2 == "first proof") least("cold", key + time)
            if ($2 == "8 actions") least("peak", $5)
        }
        END {
            print "[\"work\", \"our arithmetic\", \"one thread\", \"ratio\", \"two threads\", \"ratio\"]"
            for (index_ = 1; index_ <= split(arithmetics, names, " "); index_++) {
                name = names[index_]
                row("cold_" name, "key and first proof of 2 actions, s", name, "sensei", "prove", "cold")
                row("warm_" name, "a later proof of 2 actions, s", name, "sensei", "prove", "2 actions")
                row("warm_" name, "a later proof of 8 actions, s", name, "sensei", "prove", "8 actions")
            }
            row("verification", "verification of one proof, s", names[1], "sensei", "verify", "verification")
            row("batch", "validation of a batch of 16 bundles, s", names[1], "sensei", "verify", "batch")
            row("peak", "peak memory, MiB", names[1], "sensei", "prove", "peak")
            row("stock", "key and first proof, beside unpatched `orchard`, s", names[1], "stock", "once", "cold")
            printf "{\"bench\":\"wallet\""
            for (key in most) printf ",\"%s\":%.3f", key, most[key]
            print "}"
        }' "$work/wallets/times"
}

build_modules() {
    hash node || { echo "this bench needs Node.js 26 or later" >&2; exit 1; }
    rm -rf "$work/modules" && mkdir "$work/modules" && cd "$work/modules" || return
    cp -Rp "$root"/tests/library/{wallet,measure} . && cd wallet || return
    rustup target add wasm32-wasip1
    for side in stock patched; do
        [[ $side == stock ]] || aureole_patch
        cargo build --release --target wasm32-wasip1
        cp "$CARGO_TARGET_DIR/wasm32-wasip1/release/wallet.wasm" "../$side.wasm"
    done
}

# A round takes minutes. The target has no threads, and the module can read only clock time.
time_modules() {
    cd "$work/modules" && rm -f ./*.log || return
    for _ in $(seq "${ROUNDS:-1}"); do
        for side in patched stock; do
            node "$root/tests/library/wasi.mjs" $side.wasm $side warm >$side.proofs 2>>$side.log || { tail $side.log >&2; exit 1; }
        done
        grep -q ^same stock.proofs
        cmp stock.proofs patched.proofs
    done
    echo '["call", "seconds, with the patch / without", "ratio"]'
    table 'orchard 0.17' patched.log stock.log | sed -E 's/(, "[^"]*"){2}]$/]/' |
        awk -F'[*]' '{ print } /: 2 actions"/ { warm = $3 } END { print "{\"bench\":\"wasm\",\"warm\":" warm "}" }'
}
