//! A plugin in a workspace that `aureole-patch` has patched.

use super::{Folder, MEMBERS};
use crate::fork::dependency;
use crate::patched::{as_asked, original_sources};

#[test]
fn a_member_sees_the_original_sources_of_a_copy_and_asks_for_it_by_its_version() {
    let folder = Folder::new("[dependencies]\nhalo2_proofs = '=0.4.2'\n");
    let copy = "aureole-patch/halo2/upstream";
    folder.package(copy, "halo2_proofs@0.4.2", "");
    folder.write("aureole-patch/patch.toml", "");
    folder.write("aureole-patch/halo2/original/src/lib.rs.txt", "unedited");
    assert_eq!(
        original_sources(&folder.path(copy)).unwrap()["src/lib.rs"],
        b"unedited"
    );

    folder.package("team/wallet", "aureole-sdk@1.0.0", "");
    folder.write(
        "team/Cargo.toml",
        &format!("{MEMBERS}[patch.crates-io]\nhalo2_proofs.path = '../{copy}'"),
    );
    let graph = folder.cargo("team", "metadata --offline --format-version=1");
    let graph: cargo_metadata::Metadata = serde_json::from_str(&graph).unwrap();
    let halo2 = graph.packages.iter().find(|it| it.name == "halo2_proofs");
    let line = dependency(&as_asked(&graph, halo2.unwrap()), &[]);
    assert!(line.contains("version = \"0.4\""), "{line}");
}
