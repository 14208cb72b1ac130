//! The patch hides no yanked, unsound or old release from the user or from scanners.

use crate::{sources::vendor, wallet, workspace::Workspace};

#[test]
fn a_yanked_and_unsound_release_fails_the_check_until_the_user_allows_it() {
    let wallet = Workspace::new("halo2_gadgets = '<0.6'");
    wallet.lock("halo2_gadgets", "0.4.0");
    wallet.says(&[], "halo2_gadgets 0.4.0 is unsound");
    wallet.refuses(&["check"], "halo2_gadgets 0.4.0 was yanked");
    vendor(&wallet);
    wallet.refuses(&["check"], "halo2_gadgets 0.4.0 is unsound");
    wallet.refuses(&["--allow", "halo2_gadgets"], "NAME@VERSION");
    wallet.patch(&["--allow", "halo2_gadgets@0.4.0"]).unwrap();
    wallet.says(&["check"], "Allowed: halo2_gadgets 0.4.0 is unsound");
}

#[test]
fn an_unsound_feature_fails_the_check() {
    let wallet = Workspace::new(
        "halo2_gadgets = { version = '=0.5.0', features = ['unstable-sha256-gadget'] }",
    );
    wallet.patch(&[]).unwrap();
    wallet.refuses(&["check"], "`unstable-sha256-gadget`");
}

#[test]
fn scanners_get_the_originals_from_a_lock_file_or_from_cargo_and_the_patch_stays() {
    let wallet = wallet();
    let metadata = ["cargo", "metadata", "--format-version=1", "--locked"];
    let (lock, graph) = (wallet.read("Cargo.lock"), wallet.cargo(&metadata[1..]));
    wallet.patch(&[]).unwrap();
    let originals = wallet.read("aureole-patch/Cargo.lock");
    let entries = Vec::from_iter(originals.split("\n\n").skip(1));
    assert_eq!(entries.len(), 2);
    assert!(
        entries
            .iter()
            .all(|it| it.contains("checksum") && lock.contains(it))
    );

    let patched = wallet.files();
    assert!(wallet.patch(&metadata).unwrap() == graph);
    assert!(wallet.files() == patched);
    wallet.refuses(
        &["cargo", "tree", "--invert=aureole-plonk"],
        "did not match",
    );
}

mod suite_patcher {
    use super::*;

    #[test]
    fn a_newer_release_is_reported_and_an_update_keeps_the_options() {
        let wallet = wallet();
        wallet.patch(&["--verifier"]).unwrap();
        wallet.says(&["check"], "halo2_proofs 0.3.2 is behind the newer release");
        wallet.says(
            &["cargo", "update", "halo2_proofs", "--precise=0.3.5"],
            "and halo2_proofs 0.3.5",
        );
        assert!(
            wallet
                .read("aureole-patch/changes.diff")
                .contains("verifier::multiexp")
        );
        wallet.patch(&["check"]).unwrap();
    }
}
