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

#[test]
fn the_build_for_other_random_bytes_assumes_nothing_about_their_source() {
    let getrandom = r#"
        extern "Rust" { fn __getrandom_custom(_: *mut u8, _: usize) -> u32; }
        pub fn salt() -> u8 { let mut it = 0; unsafe { __getrandom_custom(&mut it, 1) }; it }"#;
    let plugin = r#"
        #[no_mangle] fn __getrandom_custom(_: *mut u8, _: usize) -> u32 { 0 }
        #[no_mangle] fn call() { assert!(theirs::salt() == 0, "another salt") }"#;
    for removed_type in ["", "\"rlib\", "] {
        let folder = Folder::new("");
        folder.write("team/theirs/src/lib.rs", getrandom);
        folder.write("port/src/lib.rs", plugin);
        let manifest = folder.read("port/Cargo.toml").replace(removed_type, "");
        folder.write("port/Cargo.toml", &manifest);
        let workspace = Workspace::open(&folder.path("port")).unwrap();
        let packages = workspace.plugins_in(&folder.path("port")).unwrap();
        let module = |error: Error| {
            // It has no SDK, so no component is made of the module.
            assert!(matches!(error, Error::World { .. }), "{error}");
            let path = folder.path("port/target/guest/wasm32-unknown-unknown/release/port.wasm");
            String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned()
        };
        let fast = module(workspace.build(&packages, Locked::No).unwrap_err());
        assert!(!fast.contains("another salt"));
        let built = workspace.build_with_replaceable_source(&packages[0], fast.as_bytes());
        assert!(module(built.unwrap_err()).contains("another salt"));
    }
}
