#!/bin/sh
# Compiles halo2 without threads and without the system's randomness, which plugins and the verifier for browsers lack.
case "$CARGO_PKG_NAME $CARGO_PKG_VERSION $*" in
halo2-axiom\ * | halo2_proofs\ *--target\ wasm32* | zakura-*--target\ wasm32*)
    for argument do
        shift
        [ "$argument" = 'feature="multicore"' ] && argument=without_threads
        set -- "$@" "$argument"
    done
    ;;
getrandom\ 0.2.*'feature="custom"'*) ;;
getrandom\ 0.2.*--target\ wasm32-unknown*) set -- "$@" --cfg 'feature="custom"' ;;
esac
exec "$@"
