//! The folder is small, and survives what repositories do to their files.

use crate::{
    wallet,
    workspace::{Workspace, output},
};

#[test]
fn a_wallet_commits_no_test_data_and_no_dependency_without_a_version() {
    let wallet = wallet();
    wallet.patch(&[]).unwrap();
    let files = wallet.at("aureole-patch").files();
    let lines: usize = files.values().map(|it| it.lines().count()).sum();
    assert!(lines < 70_000, "{lines} lines; the manual gives the size");
    for package in wallet.metadata().iter().filter(|it| it["source"].is_null()) {
        for line in package["dependencies"].as_array().unwrap() {
            assert_ne!(line["req"], "*", "{line}");
        }
    }
}

#[test]
fn a_clone_has_every_byte_whatever_the_repository_ignores_or_converts() {
    let wallet = wallet();
    wallet.write(
        ".gitignore",
        "*.txt\n*.diff\n*/Cargo.lock\nhooks/\n.*\n!/.git*\n",
    );
    wallet.write(".gitattributes", "* text eol=crlf\n");
    wallet.patch(&[]).unwrap();
    wallet.commit();
    let clone = Workspace::empty();
    clone.git(&format!("clone -q {} .", wallet.path().display()));
    assert!(clone.at("aureole-patch").files() == wallet.at("aureole-patch").files());
    clone.patch(&["check"]).unwrap();
}

#[test]
fn each_file_that_may_keep_the_folder_from_a_build_is_named_until_it_names_the_folder() {
    let wallet = Workspace::new("halo2_proofs = '=0.3.2'");
    let filters = [
        (".dockerignore", "*\n!src\n"),
        ("docker/Dockerfile", "COPY Cargo.toml Cargo.lock ./\n"),
        ("flake.nix", "src = craneLib.cleanCargoSource ./.;\n"),
        (
            ".github/workflows/ci.yml",
            "run: sed -n '/\\[patch/,$p' Cargo.toml\n",
        ),
        (
            "server.nix",
            "src = inclusive ./. [ ./Cargo.toml ./src ];\n",
        ),
        ("Earthfile", "COPY Cargo.toml .\n"),
        (".gitignore", "/a*\n"),
    ];
    filters
        .iter()
        .for_each(|(name, text)| wallet.write(name, text));
    wallet.replace(
        "Cargo.toml",
        "[package]",
        "[package]\ndescription = 'Published'",
    );
    wallet.commit();
    let before = wallet.patch(&[]).unwrap();
    filters
        .iter()
        .for_each(|(name, _)| wallet.append(name, "!aureole-patch/\n"));
    wallet.replace(
        "Cargo.toml",
        "[package]",
        "[package]\nexclude = ['aureole-patch']",
    );
    let after = wallet.patch(&[]).unwrap();
    for name in filters.iter().map(|it| it.0).chain(["package.exclude"]) {
        assert!(
            before.contains(name) && !after.contains(name),
            "{name}\n{before}\n{after}"
        );
    }
}

#[test]
fn the_built_in_points_compile_from_rust_to_the_librarys_bytes() {
    let wallet = Workspace::new("halo2_proofs = '=0.3.2'");
    wallet.patch(&[]).unwrap();
    let points = concat!(env!("CARGO_MANIFEST_DIR"), "/../halo2/src/k11.points");
    let ours = "aureole-patch/halo2_proofs-0.3.2/hooks/k11.rs";
    wallet.write(
        "equal.rs",
        &format!("fn main() {{ assert!(include!({ours:?}) == include_bytes!({points:?})) }}"),
    );
    output(wallet.command("rustc").arg("equal.rs")).unwrap();
    output(&mut wallet.command(wallet.path().join("equal").to_str().unwrap())).unwrap();
}
