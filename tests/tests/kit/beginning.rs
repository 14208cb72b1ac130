//! Which folders and names `plugin new` accepts.

use std::fs;
use std::path::Path;

use crate::author::{Author, checkout, ran};

#[test]
fn a_plugin_that_begins_in_a_workspace_says_how_the_workspace_goes_on() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let old = author.path().join("plugins/old");
    fs::create_dir_all(old.join("src"))?;
    fs::write(old.join("src/lib.rs"), "")?;
    fs::write(
        old.join("Cargo.toml"),
        "[package]\nname = \"old\"\nedition = \"2024\"\n",
    )?;
    let workspace = "[workspace]\nresolver = \"3\"\nmembers = [\"plugins/*\"]\n";
    author.write("Cargo.toml", workspace)?;

    let new = ["plugin", "new", "fresh", "--folder", "plugins/fresh"];
    let said = author.run(&new)?.text()?;
    let excluded = "\"plugins/fresh\" to `exclude = []`";
    assert!(said.contains(excluded), "{said}");

    let cargo = || -> anyhow::Result<_> {
        let mut cargo = author.program(Path::new("cargo"))?;
        ran(cargo.args(["metadata", "--no-deps", "--format-version", "1"]))
    };
    assert_ne!(cargo()?.code, Some(0));
    author.write(
        "Cargo.toml",
        &format!("{workspace}exclude = [\"plugins/fresh\"]\n"),
    )?;
    assert_eq!(cargo()?.code, Some(0), "{}", cargo()?.stderr);

    // Where no workspace claims it, nothing is said.
    let said = author.run(&["plugin", "new", "alone"])?.text()?;
    assert!(!said.contains("exclude"), "{said}");
    Ok(())
}

#[test]
fn a_program_may_depend_on_two_plugins() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    for plugin in ["one", "two"] {
        author.run(&["plugin", "new", plugin])?.text()?;
    }
    author.write("Cargo.toml", "[package]\nname = \"verifier\"\nedition = \"2024\"\n[dependencies]\none = { path = \"one\" }\ntwo = { path = \"two\" }\n[workspace]\nexclude = [\"one\", \"two\"]\n")?;
    fs::create_dir(author.path().join("src"))?;
    author.write("src/main.rs", "fn main() {}")?;
    let mut cargo = author.program(Path::new("cargo"))?;
    let ended = ran(cargo.arg("generate-lockfile"))?;
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    Ok(())
}

mod suite_kit {
    use super::*;

    #[test]
    fn a_plugin_may_have_the_name_of_a_package_that_it_is_built_with() -> anyhow::Result<()> {
        let author = Author::of("digest", None)?;
        let lock = fs::read_to_string(author.path().join("digest/Cargo.lock"))?;
        assert!(
            lock.contains("name = \"digest\""),
            "another name is needed here"
        );
        let built = author.json(&["plugin", "build", "digest"])?;
        assert_eq!(built["package"], "digest", "{built}");
        Ok(())
    }

    #[test]
    fn a_copy_of_a_first_party_plugin_proves_its_example_under_its_own_name() -> anyhow::Result<()>
    {
        let author = Author::new(None)?;
        let sdk = checkout()?.display().to_string();
        for original in ["merkle", "range", "member"] {
            let name = format!("my-{original}");
            author
                .run(&["plugin", "new", &name, "--from", original, "--sdk", &sdk])?
                .text()?;
            let tested = author.run(&["plugin", "test", &name])?.text()?;
            assert!(tested.contains("1 of 1 "), "{tested}");
            // The copy's workflow also runs these two.
            author.run(&["plugin", "fuzz", &name])?.text()?;
            let pin = format!("{name}/key.digest");
            author
                .run(&["plugin", "check", &name, "--pinned", &pin])?
                .text()?;
            let source = fs::read_to_string(author.path().join(&name).join("src/plugin.rs"))?;
            assert!(source.contains(&format!("\"{name}\"")), "{source}");
        }
        Ok(())
    }
}
