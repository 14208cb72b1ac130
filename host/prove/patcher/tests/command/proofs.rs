//! An unchanged program prints the same keys and proofs with the patch as without it.

use crate::{sources, workspace::Workspace};

/// `locked` are further versions for the lock file. With those, the patched program is built offline, from vendored
/// sources.
fn compare(proofs: &str, gadgets: &str, locked: &[(&str, &str)]) {
    let (rand, newest) = if proofs < "0.4" {
        ("0.8", "0.5")
    } else {
        ("0.10", "0.6")
    };
    let wallet = Workspace::new(&format!(
        "halo2_proofs = '={proofs}'\nhalo2_gadgets = '<={newest}'\nrayon = '1'\nsha2 = '0.10'\nthiserror = '1'\n\
         rand = {{ version = '{rand}', default-features = false, features = ['std_rng'] }}\n\
         [profile.dev]\ndebug = false\nincremental = false\n\
         [profile.dev.package]\naureole-ir.opt-level = 0\naureole-kernels.opt-level = 0\n\
         aureole-plonk.opt-level = 0\naureole-openings.opt-level = 0"
    ));
    // Only a lock file can ask for a release that is yanked.
    wallet.lock("halo2_gadgets", gadgets);
    locked
        .iter()
        .for_each(|(name, version)| wallet.lock(name, version));
    wallet.write("src/main.rs", include_str!("program.rs"));
    wallet.write(
        "src/circuit.rs",
        include_str!("../../../halo2/src/tests/powers.rs"),
    );
    let mut multiples = include_str!("multiples.rs").to_owned();
    if gadgets < "0.5" {
        multiples = multiples.replace(", CircuitVersion::AnchoredBase", "");
    }
    wallet.write("src/multiples.rs", &multiples);
    let stock = wallet.cargo(&["run", "--locked"]);
    wallet.patch(&["--verifier"]).unwrap();
    if !locked.is_empty() {
        sources::vendor(&wallet);
    }
    // Nix's usual filter keeps only these files.
    for name in wallet
        .files()
        .keys()
        .filter(|it| it.starts_with("aureole-patch/"))
    {
        if !name.ends_with(".rs") && !name.ends_with(".toml") {
            std::fs::remove_file(wallet.path().join(name)).unwrap();
        }
    }
    let patched = wallet.cargo(&["run", "--frozen"]);
    assert_eq!(stock.matches("key of upstream").count(), 4);
    assert_eq!(patched.matches("key of aureole").count(), 3);
    assert!(
        patched.replace("key of aureole", "key of upstream") == stock,
        "{patched}\n{stock}"
    );
}

#[test]
fn the_oldest_crates_that_we_ask_for_give_upstreams_keys_and_proofs() {
    let oldest = [
        ("pasta_curves", "0.5.0"),
        ("rayon", "1.5.0"),
        ("rayon-core", "1.9.0"),
        ("sha2", "0.10.1"),
        ("thiserror", "1.0.40"),
    ];
    compare("0.3.0", "0.3.0", &oldest);
}

#[test]
fn each_release_in_between_gives_its_own_keys_and_proofs() {
    for (patch, gadgets) in (1..).zip(["0.3.1", "0.4.0", "0.5.0", "0.5.0", "0.5.0"]) {
        compare(&format!("0.3.{patch}"), gadgets, &[]);
    }
    for patch in 0..=1 {
        compare(&format!("0.4.{patch}"), "0.6.0", &[]);
    }
}

#[test]
fn the_newest_release_gives_its_own_keys_and_proofs() {
    compare("0.4.2", "0.6.0", &[]);
}
