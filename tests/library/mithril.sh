# shellcheck shell=bash
# Times the published `mithril-stm` with the patch and without. The unpatched program verifies the other's proofs.
: "${root:?}" "${work:?}"

# A workspace whose files are unchanged stays, because cargo would build files with new dates again.
build_mithril() {
    mkdir -p "$work/mithril" && cd "$work/mithril" || return
    rm -rf next && cp -Rp "$root"/tests/library/{mithril,measure} .
    keep() { (cd "$1" && cargo build --release) && cp "$CARGO_TARGET_DIR/release/mithril" "$2"; }
    keep mithril stock
    cp -Rp mithril next && (cd next && aureole_patch)
    diff -r next with-patch &>/dev/null || { rm -rf with-patch && mv next with-patch; }
    keep with-patch patched
}

# time_mithril K PROOFS: leaves each side's measurements in SIDE-K.log.
time_mithril() {
    local side step source
    # Mithril keeps its test parameters beside its sources, in cargo's cache.
    source=$(cargo metadata --format-version 1 --manifest-path mithril/Cargo.toml | grep -o '/[^"]*/mithril-stm-[^/"]*/Cargo.toml')
    local params=${source%/*}/src/circuits/halo2/assets/params_kzg_unsafe_$1
    rm -f "$params" {patched,stock}-"$1.log"
    for step in "$2" read; do
        for side in patched stock; do
            "./$side" $side "$1" "$step" 2>>"$side-$1.log" || { tail "$side-$1.log" >&2; exit 1; }
        done
    done
    cmp patched.key stock.key >&2
    rm "$params" ./*.key ./*.proof
}

# Its arguments are the values of k. The last line has the highest ratios of processor time, and the last of memory.
mithril_table() {
    echo '["k", "what", "with the patch", "without", "ratio", "ratio of processor time"]'
    for k; do paste <(medians "patched-$k.log") <(medians "stock-$k.log") | sed "s/^/$k\t/"; done | awk -F'\t' '
        function memory(what, ours, theirs) {
            printf "[\"%d\", \"%s\", \"%d MiB\", \"%d MiB\", \"**%.2f**\", \"\"]\n", $1, what, ours, theirs, peak = ours / theirs
        }
        { printf "[\"%d\", \"%s\", \"%.3g s\", \"%.3g s\", \"**%.2f**\", \"%.2f\"]\n", $1, $2, $3, $7, $3 / $7, $4 / $8 }
        $4 / $8 > most[$2] { most[$2] = $4 / $8 }
        /a proof/ { ours = $5; theirs = $9 }
        /reading/ {
            memory("peak memory, with the key held twice", ours, theirs)
            memory("the same, less one key", ours - $5, theirs - $9)
        }
        END {
            printf "{\"bench\":\"mithril\",\"proof\":%.3f,\"read\":%.3f,\"peak\":%.3f}\n",
                most["a proof"], most["reading the proving key"], peak
        }'
}
