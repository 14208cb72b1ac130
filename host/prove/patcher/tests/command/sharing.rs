//! A repository with several workspaces.

use std::fs;

use crate::{
    origins::{fix, is_fixed},
    sources::repository,
    workspace::Workspace,
};

const HALO2: &str = "halo2_proofs = '=0.3.2'";

#[test]
fn the_check_fails_until_each_workspace_shares_the_folder_or_is_left() {
    for has_git in [true, false] {
        let top = Workspace::new(HALO2);
        let [shipped, _] = ["backends/shipped", "fuzz"].map(|it| top.at(it).program(HALO2));
        top.at("tools").program("");
        if has_git {
            top.write(".gitignore", "scratch");
            top.at("scratch").program(HALO2);
            top.commit();
        }
        let before = top.files();
        top.says(
            &[],
            "the workspace in backends/shipped builds with an unpatched",
        );
        top.refuses(&["--leave-workspace", "fuss"], "fuss has no Cargo.toml");
        top.patch(&["--leave-workspace", "./fuzz/"]).unwrap();
        top.refuses(&["check"], "backends/shipped");
        shipped.refuses(&["check"], "not patched");

        shipped.says(&[], "Commit ../../aureole-patch/");
        assert_eq!(
            shipped.source_of("halo2_proofs"),
            top.source_of("halo2_proofs")
        );
        top.says(&["check"], "Left unpatched: the workspace in fuzz");
        shipped.patch(&["check"]).unwrap();

        top.says(&["undo"], "stays for backends/shipped");
        shipped.cargo(&["tree", "--locked", "--invert=aureole-plonk"]);
        shipped.patch(&["undo"]).unwrap();
        assert!(top.files() == before);
    }
}

mod suite_patcher {
    use super::*;

    #[test]
    fn siblings_with_one_version_from_two_commits_get_two_copies_until_they_agree() {
        let (upstream, url) = repository(|_, text| text);
        let (old, new) = (upstream.commit(), fix(&upstream));
        let (top, line) = (
            Workspace::empty(),
            format!("halo2_proofs = {{ git = '{url}', rev = '{old}' }}"),
        );
        let [one, other] = ["one", "other"].map(|it| top.at(it).program(&line));
        top.commit();
        one.patch(&[]).unwrap();
        other.patch(&[]).unwrap();

        other.replace("Cargo.toml", &old, &new);
        one.refuses(&["check"], "../other/Cargo.toml names an outdated copy");
        one.patch(&[]).unwrap();
        assert!(is_fixed(&other) && !is_fixed(&one));
        other.says(&["check"], "up to date");
        one.replace("Cargo.toml", &old, &new);
        one.patch(&[]).unwrap();
        assert_eq!(
            one.source_of("halo2_proofs"),
            other.source_of("halo2_proofs")
        );
        one.says(&["check"], "up to date");
    }

    #[test]
    fn an_entry_that_the_user_wrote_counts_and_a_missing_workspace_is_named() {
        let top = Workspace::new(HALO2);
        top.patch(&[]).unwrap();
        let second = top.at("second").program(&format!(
        "{HALO2}\n[patch.crates-io]\nhalo2_proofs.path = '../aureole-patch/halo2_proofs-0.3.2/upstream'"
    ));
        second.says(&["check"], "up to date");
        top.says(&[], "share the folder: second/");
        top.refuses(&["--leave-workspace", "second"], "uses the patch");
        fs::remove_dir_all(second.path()).unwrap();
        top.refuses(&[], "second shares the patch, but is missing");
        top.patch(&["--leave-workspace", "second"]).unwrap();
        top.says(&["check"], "up to date");
    }

    #[test]
    fn a_workspace_with_its_own_folder_or_without_a_lock_file_is_named_as_not_checked() {
        let top = Workspace::new(HALO2);
        top.patch(&[]).unwrap();
        let [own, unlocked] = ["own", "unlocked"].map(|it| top.at(it).program(HALO2));
        fs::remove_file(unlocked.path().join("Cargo.lock")).unwrap();
        own.says(&["--own-folder"], "Commit aureole-patch/");
        own.says(&[], "Commit aureole-patch/");
        top.says(&["check"], "Not checked: the workspace in own,");
        top.says(&["check"], "Not checked: the workspace in unlocked,");
    }

    #[test]
    fn a_workspace_that_cannot_be_patched_changes_none_of_them() {
        let top = Workspace::new("");
        let first = top.at("first").program(HALO2);
        let second = top
            .at("second")
            .program("halo2_proofs = '=0.3.5'\nrayon = '=1.4.1'");
        top.commit();
        top.refuses(&[], "Run it in first");
        first.patch(&[]).unwrap();
        second.refuses(&["--verifier"], "rayon");
    }

    #[test]
    fn a_workspace_with_the_first_resolver_turns_the_assembly_off_in_a_shared_copy() {
        let top = Workspace::new("halo2_proofs = '0.4'");
        let old = top.at("old").program("halo2_proofs = '0.4'");
        old.replace("Cargo.toml", "[workspace]", "[workspace]\nresolver = '1'");
        top.patch(&[]).unwrap();
        old.patch(&[]).unwrap();
        assert!(
            !old.cargo(&["tree", "--invert=pasta_curves", "--depth=0", "--format={f}"])
                .contains("asm")
        );
        top.patch(&["check"]).unwrap();
    }
}
