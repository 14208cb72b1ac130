//! The command says whose prover each build has. These tests compile nothing.

use crate::workspace::Workspace;

fn library(top: &Workspace, name: &str, rest: &str) {
    top.write(
        &format!("{name}/Cargo.toml"),
        &format!("[package]\nname = '{name}'\nedition = '2021'\n{rest}"),
    );
    top.write(&format!("{name}/src/lib.rs"), "");
}

#[test]
fn another_halo2_is_named_and_one_that_only_the_lock_file_has_does_not_count() {
    let top = Workspace::empty();
    library(&top, "other-halo2", "");
    top.write("other-halo2/src/plonk/keygen.rs", "");
    library(
        &top,
        "backends",
        "[features]\ndefault = ['halo2_proofs?/batch']\n[dependencies]\nother-halo2.path = '../other-halo2'\n\
         halo2_proofs = { version = '=0.3.2', optional = true }",
    );
    let wallet = top
        .at("wallet")
        .program("backends = { path = '../backends', features = ['halo2_proofs'] }");
    wallet
        .at("unbuilt")
        .program("backends.path = '../../backends'");
    wallet.says(&[], "Left unpatched: other-halo2");
    wallet.says(&["check"], "Left unpatched: other-halo2");

    wallet.replace("Cargo.toml", "['halo2_proofs']", "[]");
    wallet.refuses(&["check"], "to update the patch");
    wallet.says(&[], "Patched no crate");
    wallet.refuses(&["check"], "no build of Cargo.toml has Aureole's prover");
    wallet.patch(&["undo"]).unwrap();
    assert!(wallet.packages().contains(&"halo2_proofs 0.3.2".into()));
    wallet.refuses(&[], "Left unpatched: other-halo2");
}

#[test]
fn a_refusal_names_all_that_force_would_waive() {
    let wallet = Workspace::with_fork("");
    wallet.append("fork/src/plonk.rs", "// Stores fixed_polys\n");
    wallet.append("fork/src/plonk/prover.rs", "// Changed\n");
    wallet.refuses(&["diff"], "src/plonk/prover.rs. Its src/plonk.rs uses");
}

#[test]
fn pses_fork_is_sent_to_a_plugin_even_with_force() {
    let top = Workspace::empty();
    library(&top, "halo2curves", "");
    library(
        &top,
        "halo2_proofs",
        "version = '0.3.0'\n[dependencies]\nhalo2curves.path = '../halo2curves'",
    );
    let wallet = top
        .at("wallet")
        .program("halo2_proofs = '0.3'\n[patch.crates-io]\nhalo2_proofs.path = '../halo2_proofs'");
    wallet.refuses(&["--force"], "aureole plugin new");
}

#[test]
fn a_plugin_is_ignored_before_and_after_it_has_copied_the_patchs_entry() {
    let wallet = Workspace::with_fork("");
    let plugin = wallet.at("port");
    library(&plugin.at(".aureole-sdk"), "aureole-sdk", "");
    let plugin =
        plugin.program("halo2_proofs = '=0.3.2'\naureole-sdk.path = '.aureole-sdk/aureole-sdk'");
    plugin.append("Cargo.toml", "[lib]\ncrate-type = ['cdylib']\n");
    plugin.write("src/lib.rs", "");
    wallet.patch(&[]).unwrap();
    wallet.says(&["check"], "up to date");
    plugin.append(
        "Cargo.toml",
        "[patch.crates-io]\nhalo2_proofs.path = '../aureole-patch/halo2_proofs-0.3.2/upstream'",
    );
    let before = plugin.files();
    wallet.patch(&[]).unwrap();
    wallet.says(&["check"], "up to date");
    plugin.refuses(&[], "this is a plugin");
    assert_eq!(plugin.files(), before);
}
