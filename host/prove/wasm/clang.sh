#!/bin/sh
# Compiles C for a module with threads, by Zig's clang. Zig has other names for targets than clang has.
for argument do
    shift
    case $argument in --target=*) ;; *) set -- "$@" "$argument" ;; esac
done
exec "$ZIG_PYTHON" -m ziglang cc -target wasm32-freestanding -mcpu=generic+atomics+bulk_memory -g0 "$@"
