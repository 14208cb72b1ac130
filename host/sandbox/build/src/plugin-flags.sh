#!/bin/sh
# macOS hides this variable of rustup's from a shell. From Rust 1.98 on, the linker finds LLVM only through it.
export DYLD_FALLBACK_LIBRARY_PATH="${1%/bin/rustc}/lib:/usr/lib"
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
# AUREOLE_EDITED lists <FOLDER>COPY for each package whose edited copy is compiled in its place.
case "$AUREOLE_EDITED $* " in
*"<$CARGO_MANIFEST_DIR>"*" --target "*)
    copy=${AUREOLE_EDITED#*"<$CARGO_MANIFEST_DIR>"}
    copy=${copy%%<*}
    for argument do
        shift
        case "$argument" in *src/lib.rs) argument=$copy/upstream/src/lib.rs ;; esac
        set -- "$@" "$argument"
    done
    set -- "$@" --cfg aureole_plugin "--remap-path-prefix=$copy=/edited/$CARGO_PKG_NAME-$CARGO_PKG_VERSION"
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
if [ -n "$CARGO_CRATE_NAME" ]; then
    # Allows the flags below, and `#![feature]`, which halo2-axiom 0.4 and halo2-base 0.4 have. The plugin pins its compiler.
    export RUSTC_BOOTSTRAP=1
    # Rust 1.100 warns in each crate that wide arithmetic is unstable, unless it goes straight to LLVM. It changes no ABI.
    wide=+wide-arithmetic
    case " $* " in *" -Ctarget-feature=$wide "*)
        if "$1" -Zhelp | grep -q llvm-target-feature; then
            for argument do
                shift
                [ "$argument" = "-Ctarget-feature=$wide" ] && argument=-Zllvm-target-feature=$wide
                set -- "$@" "$argument"
            done
            set -- "$@" -Cunsafe-allow-abi-mismatch=llvm-target-feature
        fi
        ;;
    esac
fi
if [ -n "$AUREOLE_SYSTEM" ] && [ -n "$CARGO_CRATE_NAME" ]; then
    # A plugin calls little of these crates. With the hint, a function is optimised only when another crate uses it.
    case "$CARGO_CRATE_NAME" in aureole_ir | blake2b_simd | halo2_proofs | pasta_curves | sha2 | tracing_core)
        case " $* " in *" opt-level=3 "*)
            "$1" -Zhelp | grep -q hint-mostly-unused && set -- "$@" -Zhint-mostly-unused
            ;;
        esac
        ;;
    esac
    case "$CARGO_PRIMARY_PACKAGE $* " in
    1*" --target "*)
        # `force` links a crate that the source does not name.
        set -- "$@" -Zunstable-options "--extern=force:aureole_system=$AUREOLE_SYSTEM/libaureole_system.rlib" \
            "-Clinker=$AUREOLE_SYSTEM/linker"
        ;;
    esac
fi
# Only the compiler can tell whether the plugin has an allocator of its own, which then takes the place of the SDK's.
# And if two crates define one symbol, only the linker can choose between them.
case "$CARGO_PRIMARY_PACKAGE $* " in
1*" --crate-type cdylib "*)
    heap=--cfg=aureole_heap
    # Inlining functions with large frames gains nothing, and makes functions that exceed a node's limits.
    case " $* " in *" opt-level=3 "*" lto=fat "*) set -- "$@" -Cllvm-args=-inline-max-stacksize=256 ;; esac
    for _ in 1 2 3; do
        said=$("$@" ${heap:+"$heap"} 2>&1)
        status=$?
        case "$status $said" in
        "0 "*) break ;;
        *"global allocator"*) heap= ;;
        *"symbol multiply defined"*)
            for argument do
                shift
                [ "$argument" = lto=fat ] && argument=lto=off
                set -- "$@" "$argument"
            done
            ;;
        *) break ;;
        esac
    done
    [ -z "$said" ] || printf '%s\n' "$said" >&2
    exit $status
    ;;
esac
