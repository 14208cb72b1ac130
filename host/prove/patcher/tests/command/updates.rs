//! An update of halo2 stays, whether the patch fits it or not. These tests compile nothing.

use crate::{
    origins::fix,
    sources::{repository, vendor},
    workspace::Workspace,
};

const UPDATE: [&str; 3] = ["cargo", "update", "halo2_proofs"];

/// A patched wallet whose vendor folder, in place of crates.io, then gets release 0.3.99 with a fix in this file.
fn before_a_release(dependencies: &str, file: &str) -> Workspace {
    let wallet = Workspace::new(&format!(
        "halo2_proofs = '0.3'\nsha2 = '0.10'\nthiserror = '2'\n{dependencies}"
    ));
    wallet.lock("halo2_proofs", "0.3.5");
    vendor(&wallet);
    wallet.patch(&["--verifier"]).unwrap();
    let release = wallet.at("vendor/later");
    for (name, text) in wallet.at("vendor/halo2_proofs").files() {
        release.write(&name, &text);
    }
    release.replace("Cargo.toml", "\"0.3.5\"", "\"0.3.99\"");
    release.write(".cargo-checksum.json", r#"{"files": {}}"#);
    release.append(file, "// Fixed\n");
    wallet
}

#[test]
fn a_later_release_is_patched_with_its_own_verifier_if_the_replaced_files_are_unchanged() {
    let wallet = before_a_release("", "src/plonk/verifier.rs");
    // This ends the command's trial build at once. The tests of forks run that build.
    wallet.append(".cargo/config.toml", "[profile.dev]\ncodegen-units = 0\n");
    wallet.says(&UPDATE, "Patched halo2_proofs 0.3.99");
    wallet.cargo(&["tree", "--locked", "--invert=aureole-plonk"]);
    assert_eq!(
        wallet.read("aureole-patch/halo2_proofs-0.3.99/upstream/src/plonk/verifier.rs"),
        wallet.read("vendor/later/src/plonk/verifier.rs")
    );
    wallet.says(&["check"], "0.3.99 keeps upstream's verifier");
    wallet.patch(&["undo"]).unwrap();
    assert!(wallet.source_of("halo2_proofs").ends_with("later"));
}

#[test]
fn a_later_release_with_another_prover_stays_unpatched_and_fails_the_check_until_it_is_left() {
    for (beside, patched) in [
        ("", "Patched no crate"),
        ("halo2_gadgets = '=0.5.0'", "Patched halo2_gadgets 0.5.0."),
    ] {
        let wallet = before_a_release(beside, "src/plonk/prover.rs");
        let printed = wallet.patch(&UPDATE).unwrap();
        for text in [patched, "the update stays", "src/plonk/prover.rs"] {
            assert!(printed.contains(text), "{printed}");
        }
        assert!(wallet.source_of("halo2_proofs").ends_with("later"));
        wallet.refuses(&["check"], "halo2_proofs 0.3.99");
        wallet.refuses(&["--force"], "`--force` does not apply");
        wallet.patch(&["--leave", "halo2_proofs@0.3.99"]).unwrap();
        wallet.says(&["check"], "No build of Cargo.toml has Aureole's prover");
        wallet.says(
            &["cargo", "add", "halo2_proofs@=0.3.5"],
            "verifier::multiexp",
        );
    }
}

#[test]
fn a_raised_revision_with_another_prover_takes_the_place_of_the_copy() {
    let (upstream, url) = repository(|_, text| text);
    let old = upstream.commit();
    upstream.append("halo2_proofs/src/plonk/prover.rs", "// Fixed\n");
    let new = fix(&upstream);
    let wallet = Workspace::new(&format!(
        "halo2_proofs = {{ git = '{url}', rev = '{old}' }}"
    ));
    wallet.patch(&[]).unwrap();
    wallet.replace("Cargo.toml", &old, &new);
    wallet.says(&[], "the update stays");
    assert!(
        wallet
            .source_of("halo2_proofs")
            .join("src/fix.txt")
            .exists()
    );
    wallet.refuses(&["check"], "not patched");
}

#[test]
fn an_update_stays_if_our_prover_cannot_be_resolved_beside_it() {
    let wallet = Workspace::new("halo2_proofs = '=0.3.2'");
    wallet.patch(&[]).unwrap();
    wallet.says(
        &["cargo", "update", "rayon", "--precise=1.4.1"],
        "the update stays, without the patch",
    );
    assert!(wallet.packages().contains(&"rayon 1.4.1".into()));
    wallet.refuses(&["check"], "not patched");
    wallet.says(&["cargo", "update", "rayon"], "Patched halo2_proofs 0.3.2");
}

#[test]
fn each_option_is_applied_refused_or_reported_as_idle() {
    let wallet = Workspace::with_fork("");
    wallet.patch(&[]).unwrap();
    wallet.refuses(
        &["--leave", "halo2-proofs"],
        "not a crate that the command patches",
    );
    wallet.refuses(
        &["check", "--verifier"],
        "cannot change the patch's options",
    );
    wallet.refuses(
        &["undo", "--leave", "halo2_proofs"],
        "cannot change the patch's options",
    );
    wallet.refuses(&["cargo", "update", "--verifier"], "before `cargo`");
    wallet.says(&["--verifier", "cargo", "fetch"], "verifier::multiexp");
    wallet.says(&["check", "--verifier"], "up to date");
    wallet.says(&["--leave", "halo2_proofs@0.3"], "has no effect");
}
