#!/bin/sh
# Compiles C for a module, by Zig's clang. Zig has other names for targets than clang has.
for argument do
    shift
    case $argument in --target=*) ;; *) set -- "$@" "$argument" ;; esac
done
case $TARGET in *-threads) features=+atomics+bulk_memory ;; *) features=+bulk_memory ;; esac
exec "$ZIG_PYTHON" -m ziglang cc -target wasm32-freestanding -mcpu="generic$features" -g0 "$@"
