#!/bin/sh
# Compiles crates without features that add much to the download, and that cargo cannot turn off for one dependent:
# halo2curves' table of small numbers; SIMD, which no plugin may use; Unicode properties that JSON Schema's regular
# expressions do not have; and the faster engines for those expressions.
# Cargo does not notice a change of this file: remove target/wasm32-wasip1-threads after one.
for argument do
    shift
    case "$CARGO_PKG_NAME $argument" in
    'halo2curves-axiom feature="bn256-table"' | \
        'wasmparser feature="simd"' | \
        'regex-syntax feature="unicode-age"' | \
        'regex-syntax feature="unicode-segment"' | \
        'regex-automata feature="perf'* | \
        'regex-automata feature="dfa-onepass"' | \
        'regex-automata feature="nfa-backtrack"') argument=unused_feature ;;
    esac
    set -- "$@" "$argument"
done
# Cargo hides the warnings of a crate from a registry, but not those of our copy of halo2_proofs.
[ "$CARGO_PKG_NAME" = halo2_proofs ] && set -- "$@" --cap-lints=allow
# Upstream halo2 has threads in WebAssembly only with a nightly compiler. Our prover has them regardless.
exec "${0%/*}/../../sandbox/build/src/without-threads.sh" "$@"
