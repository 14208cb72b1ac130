//! Tests of which crate may supply random bytes. `tests/tests/kit` runs such plugins.

use super::*;

#[test]
fn a_source_of_random_bytes_stays_only_if_it_is_the_plugins_own_or_named() {
    let source = "#[no_mangle] fn __getrandom_custom(_: *mut u8, _: usize) -> u32 { 0 }";
    for (owner, [from, to], said) in [
        ("port", ["", ""], ""),
        ("team/theirs", ["", ""], "The plugin does not use it"),
        (
            "team/theirs",
            ["[lib]", "randomness-from = 'theirs'\n[lib]"],
            "",
        ),
        (
            "team/theirs",
            ["[lib]", "randomness-from = 'other'\n[lib]"],
            "`theirs` registers",
        ),
        (
            "team/theirs",
            ["[lib]", "randomness-from = true\n[lib]"],
            "must be the name of a crate",
        ),
        ("team/theirs", ["\"rlib\", ", ""], "set `system = true`"),
    ] {
        let folder = Folder::new("");
        folder.write("port/src/lib.rs", "extern crate theirs;");
        folder.write(&format!("{owner}/src/lib.rs"), source);
        folder.write(
            "port/Cargo.toml",
            &folder.read("port/Cargo.toml").replace(from, to),
        );
        let workspace = Workspace::open(&folder.path("port")).unwrap();
        let packages = workspace.plugins_in(&folder.path("port")).unwrap();
        let mut text = String::new();
        match workspace.build_and_warn(&packages, Locked::No, |warning| text = warning) {
            // It has no SDK, so no component is made of the module.
            Err(Error::World { .. }) => {}
            other => text = other.unwrap_err().to_string(),
        }
        assert!(
            text.contains(said) && text.is_empty() == said.is_empty(),
            "{owner} {to}: {text}"
        );
    }
}
