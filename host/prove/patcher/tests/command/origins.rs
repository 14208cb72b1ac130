//! A copy is only as good as its original: one that has moved on, or that was edited.

use sha2::{Digest as _, Sha256};

use crate::{
    sources::{repository, vendor},
    workspace::{Workspace, files, output},
};

const VERIFIER: &str = "src/plonk/verifier.rs";
const COPY: &str = "aureole-patch/halo2_proofs-0.3.2/upstream";

/// Cargo compiles the patched copy of a file with this text.
fn builds_with(wallet: &Workspace, file: &str, text: &str) -> bool {
    let folder = wallet.source_of("halo2_proofs");
    folder.ends_with("upstream") && files(&folder).get(file).is_some_and(|it| it.contains(text))
}

/// Commits a file that is no Rust. So the crate stays a release, which the command need not compile.
pub(crate) fn fix(repository: &Workspace) -> String {
    repository.write("halo2_proofs/src/fix.txt", "fixed");
    repository.commit()
}

pub(crate) fn is_fixed(wallet: &Workspace) -> bool {
    builds_with(wallet, "src/fix.txt", "fixed")
}

#[test]
fn a_newer_revision_of_the_gadgets_brings_the_halo2_proofs_beside_them() {
    let (upstream, url) = repository(|_, text| text);
    let gadgets = upstream.at("halo2_gadgets");
    for (name, text) in
        files(&Workspace::new("halo2_gadgets = '=0.5.0'").source_of("halo2_gadgets"))
    {
        gadgets.write(&name, &text);
    }
    let header = "dependencies.halo2_proofs]";
    gadgets.replace(
        "Cargo.toml",
        header,
        &format!("{header}\npath = '../halo2_proofs'"),
    );
    let (old, new) = (upstream.commit(), fix(&upstream));
    let wallet = Workspace::new(&format!(
        "halo2_gadgets = {{ git = '{url}', rev = '{old}' }}"
    ));
    wallet.patch(&[]).unwrap();
    wallet.replace("Cargo.toml", &old, &new);
    wallet.patch(&[]).unwrap();
    assert!(is_fixed(&wallet));
    wallet.says(&["check"], "up to date");
}

#[test]
fn a_revision_that_was_replaced_in_the_record_too_is_still_noticed() {
    let (upstream, url) = repository(|_, text| text);
    let (old, new) = (upstream.commit(), fix(&upstream));
    let wallet = Workspace::new(&format!(
        "halo2_proofs = '0.3'\n[patch.crates-io]\nhalo2_proofs = {{ git = '{url}', rev = '{old}' }}"
    ));
    wallet.patch(&[]).unwrap();
    wallet.replace("aureole-patch/patch.toml", &old, &new);
    wallet.refuses(&["check"], "its original has another src/fix.txt");
    wallet.patch(&[]).unwrap();
    assert!(is_fixed(&wallet));
}

#[test]
fn an_edit_of_vendored_sources_is_refused_even_with_force_or_without_cargos_checksums() {
    let wallet = Workspace::new("halo2_proofs = '=0.3.2'");
    vendor(&wallet);
    let vendored = wallet.at("vendor/halo2_proofs");
    vendored.append(VERIFIER, "// Edited\n");
    wallet.refuses(&["--force"], "src/plonk/verifier.rs was edited in");
    vendored.append("Cargo.toml", "# Edited\n");
    wallet.refuses(&[], "Cargo.toml was edited in");
    vendored.replace(
        ".cargo-checksum.json",
        "\"files\":",
        "\"files\":{},\"old\":",
    );
    wallet.refuses(&["diff"], "a source file was edited in");
}

#[test]
fn an_edit_of_cargos_own_checkout_is_refused() {
    let (_upstream, url) = repository(|_, text| text);
    let wallet = Workspace::new(&format!("halo2_proofs.git = '{url}'"));
    let file = wallet.source_of("halo2_proofs").join(VERIFIER);
    wallet.append(file.to_str().unwrap(), "// Edited\n");
    wallet.refuses(&[], "src/plonk/verifier.rs was edited in");
}

#[test]
fn an_edit_of_the_copy_is_found_even_if_the_record_has_its_digest_and_the_original_is_gone() {
    let wallet = Workspace::new("halo2_proofs = '=0.3.2'");
    wallet.patch(&[]).unwrap();
    let digest = || {
        let sha256 = |text: &str| {
            String::from_iter(Sha256::digest(text).iter().map(|it| format!("{it:02x}")))
        };
        let mut sources = wallet.at(COPY).files();
        let originals = wallet.at(COPY).at("../original").files().into_iter();
        sources.extend(originals.map(|(name, text)| (name.replace(".txt", ""), text)));
        sha256(&String::from_iter(
            sources
                .iter()
                .map(|(name, text)| format!("{}  {name}\n", sha256(text))),
        ))
    };
    let before = digest();
    wallet.at(COPY).append(VERIFIER, "// Edited\n");
    wallet.refuses(&[], "src/plonk/verifier.rs in the copy");
    wallet.replace("aureole-patch/patch.toml", &before, &digest());
    wallet.refuses(&["check"], "src/plonk/verifier.rs in the copy");
    vendor(&wallet);
    wallet.refuses(&["check"], "is not the published crate");
}

#[test]
fn a_check_that_cannot_ask_the_registry_says_so() {
    let wallet = Workspace::new("halo2_proofs = '=0.3.2'");
    wallet.patch(&[]).unwrap();
    let mut check = wallet.command(env!("CARGO_BIN_EXE_aureole-patch"));
    let printed = output(check.arg("check").env("CARGO_NET_OFFLINE", "true")).unwrap();
    assert!(
        printed.contains("cargo is offline") && !printed.contains("up to date"),
        "{printed}"
    );
}

mod suite_patcher {
    use super::*;

    #[test]
    fn another_revision_tag_branch_or_repository_fails_the_check_and_is_copied_anew() {
        let (upstream, url) = repository(|_, text| text);
        let (other, other_url) = repository(|_, text| text);
        let old = upstream.commit();
        upstream.git("tag v-old");
        upstream.git("branch b-old");
        let new = fix(&upstream);
        upstream.git("tag v-new");
        fix(&other);
        other.git("tag v-old");
        for (kind, name, from, to) in [
            ("rev", &old[..], &old[..], &new[..]),
            ("tag", "v-old", "v-old", "v-new"),
            ("branch", "b-old", "b-old", "release/one"),
            ("tag", "v-old", &url, &other_url),
        ] {
            let wallet = Workspace::new(&format!(
                "halo2_proofs = {{ git = '{url}', {kind} = '{name}' }}"
            ));
            let manifest = wallet.read("Cargo.toml");
            wallet.patch(&[]).unwrap();
            wallet.replace("Cargo.toml", from, to);
            wallet.refuses(&["check"], "now asks for");
            wallet.says(&[], "Replaced the copy of halo2_proofs 0.3.2");
            assert!(is_fixed(&wallet), "{to}");
            wallet.says(&["check"], "up to date");
            wallet.patch(&["undo"]).unwrap();
            assert_eq!(wallet.read("Cargo.toml"), manifest.replace(from, to));
        }
    }

    #[test]
    fn a_branch_that_moved_is_reported_and_taken_only_when_the_user_updates() {
        let (upstream, url) = repository(|_, text| text);
        let wallet = Workspace::new(&format!("halo2_proofs.git = '{url}'"));
        wallet.patch(&[]).unwrap();
        let new = fix(&upstream);
        wallet.says(&["check"], &format!("behind the newer commit {new}"));
        wallet.patch(&[]).unwrap();
        assert!(!is_fixed(&wallet));
        wallet
            .patch(&["cargo", "update", "halo2_proofs@0.3.2"])
            .unwrap();
        assert!(is_fixed(&wallet));
        wallet.says(&["check"], "up to date");
        drop(upstream);
        wallet.says(&["check"], "Not checked: whether halo2_proofs 0.3.2");
    }

    #[test]
    fn a_fix_in_the_folder_of_a_fork_fails_the_check_and_is_copied_anew() {
        let wallet = Workspace::with_fork("");
        wallet.patch(&[]).unwrap();
        wallet.says(&["check"], "up to date");
        wallet.replace("fork/Cargo.toml", "[features]", "[features]\nnew = []");
        wallet.refuses(&["check"], "its original has another Cargo.toml");
        wallet.append(&format!("fork/{VERIFIER}"), "// Fixed\n");
        wallet.says(&[], "a fork whose own changes are not shown");
        assert!(builds_with(&wallet, VERIFIER, "// Fixed"));
        std::fs::remove_dir_all(wallet.path().join("fork")).unwrap();
        wallet.says(
            &["check"],
            "Not checked: whether halo2_proofs 0.3.2 equals its original",
        );
    }

    #[test]
    fn a_halo2_from_git_beside_one_from_the_registry_is_compared_with_its_own_line() {
        let (_upstream, url) = repository(|_, text| text);
        let wallet = Workspace::new(&format!(
            "halo2_proofs = '=0.4.2'\nold-one = {{ package = 'halo2_proofs', git = '{url}' }}"
        ));
        wallet.patch(&[]).unwrap();
        wallet.says(&["check"], "up to date");
    }
}
