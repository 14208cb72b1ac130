#!/bin/sh
# AUREOLE_STABLE_NAMES lists <FOLDER>NAME for each package that must not be compiled under the name of its folder.
case "$AUREOLE_STABLE_NAMES" in
*"<$CARGO_MANIFEST_DIR>"*)
    name=${AUREOLE_STABLE_NAMES#*"<$CARGO_MANIFEST_DIR>"}
    name=${name%%<*}
    for argument do
        shift
        case "$argument" in metadata=*) argument=metadata=$name ;; esac
        set -- "$@" "$argument"
    done
    set -- "$@" "--remap-path-prefix=$CARGO_MANIFEST_DIR=/crates/$name"
    [ -z "$OUT_DIR" ] || set -- "$@" "--remap-path-prefix=$OUT_DIR=/crates/$name/out"
    ;;
esac
# In a native build, build scripts and macros get a workspace's `--cfg` flags too. For another target cargo omits them.
case " $* " in
*" --target "*) ;;
*) [ -z "$AUREOLE_HOST_FLAGS" ] || set -- "$@" "@$AUREOLE_HOST_FLAGS" ;;
esac
# As one of cargo's rustflags, the size of the stack would have every dependency compiled again.
if [ -n "$AUREOLE_STACK_BYTES" ] && [ -n "$CARGO_PRIMARY_PACKAGE" ]; then
    case " $* " in *" --target "*) set -- "$@" "-Clink-arg=-zstack-size=$AUREOLE_STACK_BYTES" ;; esac
fi
# Build scripts also call this script, without a crate's name, to find out what the compiler can do.
if [ -n "$AUREOLE_SYSTEM" ] && [ -n "$CARGO_CRATE_NAME" ]; then
    # Allows `#![feature]`, which halo2-axiom 0.4 and halo2-base 0.4 have. The plugin pins its compiler.
    export RUSTC_BOOTSTRAP=1
    case "$CARGO_PRIMARY_PACKAGE $* " in
    1*" --target "*)
        # `force` links a crate that the source does not name.
        set -- "$@" -Zunstable-options "--extern=force:aureole_system=$AUREOLE_SYSTEM/libaureole_system.rlib" \
            "-Clinker=$AUREOLE_SYSTEM/linker"
        ;;
    esac
fi
