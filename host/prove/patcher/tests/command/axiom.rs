//! An unchanged program on halo2-axiom has the same parameters and keys with the patch, and its proofs verify.

use crate::workspace::{Workspace, output};

/// The provers of the program's proofs, in their order.
const PROVERS: [&str; 6] = [
    "aureole",
    "aureole",
    "stock (the circuit has degree 7 and its key 5; check MAX_DEGREE)",
    "stock (the scheme is not SHPLONK over BN254)",
    "stock (the scheme is not SHPLONK over BN254)",
    "aureole",
];

/// `curves` is the version of halo2curves-axiom, and `features` are those of the program below.
fn compare(version: &str, curves: &str, features: &str) {
    let app = Workspace::new(&format!(
        "halo2-axiom = {{ version = '={version}', default-features = false }}\n\
         halo2curves-axiom = {{ version = '={curves}', default-features = false }}\n\
         rand_core = {{ version = '0.6', features = ['getrandom'] }}\n\
         log = '0.4'\ntracing = {{ version = '0.1', default-features = false, features = ['log'] }}\n\
         [features]\nusual = ['halo2-axiom/default']\nasm = ['halo2-axiom/asm']\n\
         [profile.dev]\ndebug = false\nincremental = false\n\
         [profile.dev.package]\naureole-ir.opt-level = 0\naureole-kernels.opt-level = 0\n\
         aureole-plonk.opt-level = 0\naureole-openings.opt-level = 0"
    ));
    app.write("src/main.rs", include_str!("axiom/main.rs"));
    app.write("src/circuit.rs", include_str!("axiom/circuit.rs"));
    let run = || {
        let mut cargo = app.command("cargo");
        // The releases 0.4 need features of nightly Rust.
        cargo.env("RUSTC_BOOTSTRAP", "1").env_remove("MAX_DEGREE");
        let printed = output(cargo.args(["run", "--features", features]));
        assert!(printed.is_ok(), "{version}: {}", printed.unwrap_err());
        printed.unwrap()
    };
    let stock = run();
    // Upstream makes an invalid proof if MAX_DEGREE is too low.
    assert_eq!(stock.matches("is valid").count(), 5, "{stock}");

    let diff = app.patch(&["diff"]).unwrap();
    assert!(diff.lines().count() < 100, "{diff}");
    app.patch(&[]).unwrap();
    let patched = run();
    let (logs, rest): (Vec<_>, Vec<_>) = patched.lines().partition(|it| it.contains("prover="));
    assert_eq!(rest, Vec::from_iter(stock.lines()), "{version}");
    let levels = ["INFO", "DEBUG", "INFO", "DEBUG", "DEBUG", "DEBUG"]
        .iter()
        .zip(PROVERS);
    let expected = levels.map(|(level, it)| format!("{level} create_proof prover={it}"));
    assert_eq!(logs, Vec::from_iter(expected));
}

#[test]
fn the_first_release_with_its_oldest_curves_gives_upstreams_keys_and_valid_proofs() {
    compare("0.4.0", "0.4.2", "usual");
}

#[test]
fn each_later_release_gives_its_own_keys_and_valid_proofs() {
    // The releases 0.4.2 and 0.4.3 have the sources of 0.4.4.
    compare("0.4.1", "0.4.4", "usual");
    compare("0.4.4", "0.5.3", "usual");
    for version in ["0.4.5", "0.5.0", "0.5.1", "0.5.2", "0.5.3"] {
        compare(version, "0.7.3", "usual");
    }
}

#[test]
fn the_hooks_need_no_feature_and_work_with_the_curves_assembly() {
    let features = if cfg!(target_arch = "x86_64") {
        "asm"
    } else {
        ""
    };
    compare("0.5.3", "0.7.3", features);
}
