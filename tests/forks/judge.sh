#!/usr/bin/env bash
# Makes circuit.rs or axiom.rs a crate for each named fork, with that fork's default features, and the crate a plugin.
# Then the fork's own verifier judges the plugin's proof. It works in the current folder, with the `aureole` on the PATH.
#
#   judge.sh zcash-0.3 zcash-0.4 zakura-2.2 axiom-0.4.4
#   judge.sh pse-0.3 pse-0.3-pasta pse-0.4    # from GitHub, or from the repository in PSE_GIT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)

judge() (
    version=${1#*-} features='' verifier=ipa circuit=circuit
    version=${version%-pasta}
    case $1 in
    zcash-*) halo2="version = '$version'" ;;
    zakura-*) halo2="package = 'zakura-halo2-proofs', version = '~$version'" ;;
    axiom-*)
        halo2="package = 'halo2-axiom', version = '=$version'"
        features="'dep:rand_chacha'" verifier=kzg circuit=axiom
        # For the verifier: this fork is written for nightly Rust. A plugin's build never sees the variable.
        export RUSTC_BOOTSTRAP=halo2_axiom
        ;;
    pse-*)
        halo2="git = '${PSE_GIT:-https://github.com/privacy-scaling-explorations/halo2}', tag = 'v$version.0'"
        features="'pse'" verifier=kzg
        [[ $version == 0.3 ]] || features+=", 'front'"
        ;;
    *) echo "unknown fork $1" >&2 && exit 2 ;;
    esac
    mkdir -p "$1/theirs/src"
    cd "$1"
    cp "$here/$circuit.rs" theirs/src/lib.rs
    if [[ $1 == *-pasta ]]; then
        # Here only `plugin test` runs the fork's verifier.
        sed 's/bn256::Fr as F;/pasta::Fp as F;/; s/bn256::Fr;/pasta::Fp as Fr;/' "$here/$circuit.rs" >theirs/src/lib.rs
    else
        cp "$here/$verifier.rs" theirs/src/main.rs
    fi
    cp "$here"/../../{Cargo.lock,rust-toolchain.toml} theirs
    cat >theirs/Cargo.toml <<END
package = { name = "theirs", version = "1.0.0", edition = "2021" }
features = { default = [$features], pse = ["dep:rand_chacha"], front = [] }
profile.dev = { debug = false, incremental = false }
profile.release.opt-level = 0
[dependencies]
halo2_proofs = { $halo2 }
rand_chacha = { version = "0.3", optional = true }
END
    theirs() { cargo run --quiet --manifest-path theirs/Cargo.toml "$@"; }

    aureole plugin new port --from theirs --sdk "$here/../.."
    (cd port && env -u RUSTC_BOOTSTRAP cargo test --config=profile.dev.{debug=false,"package.'*'.opt-level=0"})
    echo '{}' >params.json
    if [[ $1 == pse-0.3 || $1 == axiom-*[0-9] ]]; then
        export AUREOLE_PARAMS_DIR=$PWD/params
        theirs setup.srs
        ceremony=$(tail -c 128 setup.srs | sha256sum | cut -d' ' -f1)
        aureole params import setup.srs --trust "$ceremony"
        echo "{\"\$ceremony\": \"$ceremony\"}" >params.json
    fi
    # As in a fresh clone: the lock file names the fork, and the SDK is missing.
    (cd port && cargo update --quiet --workspace)
    rm -r port/.aureole-sdk
    aureole plugin build port --locked --sdk "$here/../.." -o port.wasm
    aureole plugin prove port.wasm --params params.json --input - -o proof <<<'{"secret": "7", "result": "54"}'
    aureole plugin test port | tee tested
    if [[ $1 == pse-0.4 ]]; then
        grep -q 'the key was not compared' tested
        echo "$1: proved; this version hashes keys differently, so its verifier is not asked"
    else
        grep -q 'accept each proof' tested
        [[ $1 == *-pasta ]] || theirs
        echo "$1: its own verifier accepts"
    fi
)

for fork; do judge "$fork"; done
