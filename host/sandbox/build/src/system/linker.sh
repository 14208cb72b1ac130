#!/bin/sh
# Links a plugin with only the exports that a component needs. Rust also exports what its dependencies offer to
# JavaScript or C, and that would keep a whole prover in the plugin.
previous=
for argument do
    shift
    case "$previous $argument" in
    "--export aureole"* | "--export cabi_"* | "--export __getrandom_custom") set -- "$@" --export "$argument" ;;
    "--export "* | *" --export") ;;
    *) set -- "$@" "$argument" ;;
    esac
    previous=$argument
done
linker=$(command -v rust-lld)
# As in plugin-flags.sh, for macOS.
export DYLD_FALLBACK_LIBRARY_PATH="${linker%/rustlib/*}:/usr/lib"
exec rust-lld "$@"
