//! A halo2 from git, from a fork, and from vendored sources.

use crate::workspace::{Workspace, files, output};

/// A git repository in the shape of upstream's: a workspace with the licence at its top. Returns its URL too.
pub(crate) fn repository(change: impl Fn(&str, String) -> String) -> (Workspace, String) {
    let published = Workspace::new("halo2_proofs = '=0.3.2'").source_of("halo2_proofs");
    let repository = Workspace::empty();
    for (name, text) in files(&published) {
        let text = change(&name, text).replace("edition = \"2021\"", "edition.workspace = true");
        repository.write(&format!("halo2_proofs/{name}"), &text);
    }
    repository.write(
        "Cargo.toml",
        "[workspace]\nmembers = ['halo2_proofs']\npackage.edition = '2021'",
    );
    repository.write("LICENSE-MIT", "their licence");
    repository.commit();
    let url = format!("file://{}", repository.path().display());
    (repository, url)
}

#[test]
fn a_halo2_from_git_is_patched_whether_a_dependency_or_the_users_own_patch_names_it() {
    let (_repository, url) = repository(|_, text| text);
    let git = format!("halo2_proofs = {{ git = '{url}', branch = 'release/one' }}");
    let by_patch = format!(
        "halo2_gadgets = '0.5'\n\n[patch.crates-io]\n# Until it is released\n{git} # by Ann"
    );
    for dependencies in [git, by_patch] {
        let wallet = Workspace::new(&dependencies);
        let before = wallet.files();
        wallet.patch(&[]).unwrap();
        wallet.patch(&["check"]).unwrap();
        assert!(
            wallet
                .source_of("halo2_proofs")
                .ends_with("halo2_proofs-0.3.2/upstream")
        );
        assert_eq!(
            wallet.files()["aureole-patch/halo2_proofs-0.3.2/upstream/LICENSE-MIT"],
            "their licence"
        );
        wallet.patch(&["undo"]).unwrap();
        assert_eq!(wallet.files(), before);
    }
}

#[test]
fn a_fork_that_changed_the_prover_is_refused_by_its_file_unless_the_user_insists() {
    let (_repository, url) = repository(|name, text| match name {
        "src/plonk/lookup/prover.rs" | "src/dev.rs" => text + "// Changed\n",
        _ => text.replace('\n', "\r\n"),
    });
    let wallet = Workspace::new(&format!("halo2_proofs.git = '{url}'"));
    let before = wallet.files();
    let error = wallet.patch(&[]).unwrap_err();
    assert!(
        error.contains("ignores the changes in its src/plonk/lookup/prover.rs."),
        "{error}"
    );
    assert_eq!(wallet.files(), before);
    let printed = wallet.patch(&["--force"]).unwrap();
    assert!(!printed.contains("Not checked"), "{printed}");
    assert!(
        printed.contains("changes in its src/plonk/lookup/prover.rs"),
        "{printed}"
    );
    wallet.says(&["check"], "halo2_proofs 0.3.2 is a fork");
}

pub(crate) fn vendor(wallet: &Workspace) {
    wallet.write(".cargo/config.toml", &wallet.cargo(&["vendor", "--locked"]));
}

#[test]
fn vendored_sources_are_patched_and_updated_without_a_network() {
    let wallet = Workspace::new("halo2_proofs = '0.4'\nsha2 = '0.10'\nthiserror = '2'");
    vendor(&wallet);
    let offline = |argument| {
        let (mut command, home) = (
            wallet.command(env!("CARGO_BIN_EXE_aureole-patch")),
            Workspace::empty(),
        );
        command
            .env("CARGO_NET_OFFLINE", "true")
            .env("CARGO_HOME", home.path());
        output(command.arg(argument)).unwrap()
    };
    assert!(!offline("update").contains("cargo vendor"));
    vendor(&wallet);
    assert!(!wallet.path().join("vendor/halo2_proofs").exists());
    offline("--verifier");
    assert!(offline("check").contains("Not checked: whether halo2_proofs 0.4.2 was yanked"));
}

#[test]
fn vendored_sources_that_lack_a_crate_are_told_to_vendor_again() {
    let wallet = Workspace::new("halo2_proofs = '0.4'");
    vendor(&wallet);
    let printed = wallet.patch(&[]).unwrap();
    assert!(
        printed.contains(", sha2 ") && printed.contains("Run `cargo vendor` again"),
        "{printed}"
    );
    vendor(&wallet);
    wallet.patch(&["check"]).unwrap();
}

mod suite_patcher {
    use super::*;

    #[test]
    fn a_fork_that_stores_keys_is_refused_and_no_force_leaves_one_that_does_not_compile() {
        let wallet = Workspace::with_fork("");
        wallet.append(
        "fork/src/plonk.rs",
        "fn read_back<C: CurveAffine>(key: ProvingKey<C>) -> ProvingKey<C> { ProvingKey {
            vk: key.vk, l0: key.l0, l_blind: key.l_blind, l_last: key.l_last, permutation: key.permutation,
            fixed_values: key.fixed_values, fixed_polys: key.fixed_polys, fixed_cosets: key.fixed_cosets,
        } }",
    );
        wallet.refuses(&[], "src/plonk.rs uses the proving key's polynomials");
        wallet.refuses(&["--force"], "E0063");
    }
}
