#!/bin/sh
# Compiles halo2-axiom without threads, which plugins and the verifier for browsers do not have.
if [ "$CARGO_PKG_NAME" = halo2-axiom ]; then
    for argument do
        shift
        [ "$argument" = 'feature="multicore"' ] && argument=without_threads
        set -- "$@" "$argument"
    done
fi
exec "$@"
