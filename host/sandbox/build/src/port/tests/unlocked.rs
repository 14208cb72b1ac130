//! Tests of patches in a workspace without a lock file.

use super::*;

#[test]
fn without_a_lock_file_a_patch_wins_over_the_newer_release_that_the_plugin_has_locked() {
    let folder = Folder::new("[dependencies]\ngadget = \"1\"\nchip = \"1\"\n");
    for name in ["gadget", "table", "hash"] {
        folder.publish(&format!("{name}@1.5.0"), "");
        folder.package(&format!("forks/{name}"), &format!("{name}@1.0.0"), "");
    }
    folder.publish(
        "chip@1.0.0",
        "[dependencies]\ntable = \"1\"\nhash = \"1\"\n",
    );
    folder.prepare(Locked::No).unwrap();
    assert_eq!(folder.compiled().matches("v1.5.0").count(), 3);

    // A direct dependency, an indirect one from git, and an indirect one under another name in the configuration.
    let commit = folder.commit("forks/hash");
    let patches = format!(
        "[patch.crates-io]\ngadget.path = \"../forks/gadget\"\nhash.git = \"file://{}\"\n",
        folder.path("forks/hash").display()
    );
    folder.write("team/Cargo.toml", &[MEMBERS, &patches].concat());
    let renamed = "[patch.crates-io]\nours = { package = \"table\", path = \"../forks/table\" }\n";
    folder.write("team/.cargo/config.toml", &[VENDORED, renamed].concat());
    let refusal = folder.refusal(Locked::Yes);
    assert!(
        refusal.contains("the [patch] of `theirs` has gadget 1.0.0"),
        "{refusal}"
    );

    folder.prepare(Locked::No).unwrap();
    folder.commit("forks/hash");
    folder.prepare(Locked::Yes).unwrap();
    let compiled = folder.compiled();
    for patched in ["forks/gadget", "forks/table", &commit] {
        assert!(compiled.contains(patched), "{compiled}");
    }
    assert!(!folder.path("team/Cargo.lock").exists());
}

#[test]
fn a_patch_that_the_plugin_cannot_use_stops_the_build_without_a_lock_file_too() {
    let folder = Folder::new("[dependencies]\ngadget = \"1\"\n");
    folder.publish("gadget@1.5.0", "");
    folder.package("forks/gadget", "gadget@1.0.0", "");
    let patch = "[patch.crates-io]\ngadget.path = \"../forks/gadget\"\n";
    folder.write("team/Cargo.toml", &[MEMBERS, patch].concat());
    folder.plugin("", "theirs.path = \"../team/theirs\"\ngadget = \"1.5\"\n");
    let refusal = folder.refusal(Locked::No);
    assert!(refusal.ends_with("may-differ = [\"gadget\"]"), "{refusal}");
}
