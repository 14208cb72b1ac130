//! A workspace that each release patched. `tests/released/*/patch` has the records.

use std::{collections::BTreeMap, fs};

use crate::workspace::Workspace;

/// All patched the same workspace, which the first record has.
const RELEASES: [&str; 2] = ["108a77f7", "8a44db60"];

fn recorded(release: &str, name: &str) -> String {
    fs::read_to_string(format!("../../../tests/released/{release}/patch/{name}")).unwrap()
}

/// The halo2 crates come from the registry, and the digests in `patch.toml` prove that they are what was copied.
fn patched_by(release: &str) -> Workspace {
    let wallet = Workspace::with_fork("halo2_gadgets = '=0.5.0'");
    let published = BTreeMap::from([
        ("halo2_gadgets-0.5.0", wallet.source_of("halo2_gadgets")),
        ("halo2_proofs-0.3.2", wallet.source_of("halo2_proofs")),
    ]);
    let all: BTreeMap<String, Option<String>> =
        serde_json::from_str(&recorded(release, "patched.json")).unwrap();
    for (name, text) in &all {
        wallet.write(
            name,
            text.as_deref()
                .unwrap_or("// Code of the release, which an update replaces.\n"),
        );
        let is_edited = all.contains_key(&(name.replace("/upstream/", "/original/") + ".txt"));
        if let [_, folder, "upstream" | "original", file] = Vec::from_iter(name.splitn(4, '/'))[..]
            && text.is_none()
            && !is_edited
        {
            fs::copy(
                published[folder].join(file.trim_end_matches(".txt")),
                wallet.path().join(name),
            )
            .unwrap();
        }
    }
    wallet.write("aureole-patch/patch.toml", &recorded(release, "patch.toml"));
    wallet
}

fn undo(wallet: &Workspace) {
    wallet.patch(&["undo"]).unwrap();
    let mut now = wallet.files();
    now.retain(|name, _| !name.starts_with("fork/"));
    let before: BTreeMap<String, String> =
        serde_json::from_str(&recorded(RELEASES[0], "unpatched.json")).unwrap();
    assert_eq!(now, before);
}

#[test]
fn its_folder_updates_from_itself_to_what_a_first_run_with_its_options_writes() {
    for release in RELEASES {
        let wallet = patched_by(release);
        wallet.refuses(&["check"], "to update the patch");
        wallet.says(&[], "No version in Cargo.lock changed");
        wallet.patch(&["check"]).unwrap();
        let updated = wallet.files();
        undo(&wallet);
        wallet
            .patch(&["--verifier", "--leave", "halo2-axiom"])
            .unwrap();
        assert!(wallet.files() == updated);
    }
}

#[test]
fn its_patch_is_undone_to_the_byte() {
    for release in RELEASES {
        undo(&patched_by(release));
    }
}

mod suite_patcher {
    use super::*;

    #[test]
    fn its_folder_updates_in_a_clone_that_lacks_the_files_which_git_ignored() {
        for ignored in ["*.bin", "*.txt"] {
            let wallet = patched_by(RELEASES[0]);
            wallet.write(".gitignore", ignored);
            wallet.commit();
            wallet.git("clean -dfX");
            wallet.says(&[], "Replaced the copy of halo2_gadgets 0.5.0");
            wallet.patch(&["check"]).unwrap();
        }
    }
}
