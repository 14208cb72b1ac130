//! An author who has a released program and no checkout.

use anyhow::Context as _;

use crate::author::{Author, checkout};
use crate::ports::run;

#[test]
fn a_plugin_is_built_and_proved_with_the_sdk_that_the_program_carries() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    author.run(&["plugin", "new", "circles"])?.text()?;
    assert!(
        !author
            .path()
            .join("circles/.aureole-sdk/plugins/sdk")
            .is_symlink()
    );

    // In the target folder that the tests share cargo may have the checkout's SDK ready, and would
    // take it. One of another version it has to compile from what was written.
    let other = concat!("version = \"", env!("CARGO_PKG_VERSION"), "+carried\"");
    author.edit(
        "circles/.aureole-sdk/Cargo.toml",
        concat!("version = \"", env!("CARGO_PKG_VERSION"), "+circles\""),
        other,
    )?;
    let said = author.run(&["plugin", "test", "circles"])?.text()?;
    assert!(said.contains("6 of 6 examples as expected"), "{said}");
    let lock = std::fs::read_to_string(author.path().join("circles/Cargo.lock"))?;
    assert!(
        lock.contains(&format!("name = \"aureole-sdk\"\n{other}")),
        "the plugin was built with another SDK"
    );
    Ok(())
}

#[test]
fn the_lock_file_of_an_earlier_sdk_still_serves_a_locked_build() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    run(&author, ".", "aureole plugin new port")?;
    let version = concat!(env!("CARGO_PKG_VERSION"), "+port");
    author.edit("port/.aureole-sdk/Cargo.toml", version, "0.1.0+port")?;
    run(&author, "port", "cargo update --workspace")?;
    run(&author, "port", "rm -r .aureole-sdk")?;
    for (flag, is_earlier) in [(" --locked", true), ("", false)] {
        run(&author, "port", &format!("aureole plugin build{flag}"))?;
        let lock = std::fs::read_to_string(author.path().join("port/Cargo.lock"))?;
        assert_eq!(lock.contains("0.1.0+port"), is_earlier);
    }
    Ok(())
}

#[test]
fn one_command_upgrades_a_clone_of_an_earlier_plugin_with_its_key_and_its_pins()
-> anyhow::Result<()> {
    for release in ["391c729e", "839750ae"] {
        let author = Author::new(None)?;
        let archive = checkout()?.join(format!("tests/released/{release}/crate.tar.xz"));
        run(&author, ".", &format!("tar -xf {}", archive.display()))?;
        let locked = |name: &str| -> anyhow::Result<String> {
            let lock = std::fs::read_to_string(author.path().join("product/Cargo.lock"))?;
            let entry = lock
                .split("[[package]]")
                .find(|it| it.contains(&format!("name = \"{name}\"")));
            Ok(entry.context("the lock file lacks it")?.to_owned())
        };
        // The author has chosen an old `hex`.
        let pins = [locked("hex")?, locked("halo2_proofs")?];
        if release == "391c729e" {
            let failed = author.run(&["plugin", "build", "product"])?;
            assert_eq!(failed.code, Some(1));
            assert!(
                failed.stderr.contains("run `aureole plugin upgrade`"),
                "{}",
                failed.stderr
            );
        }
        let said = run(&author, "product", "aureole plugin upgrade")?;
        // Both releases wrote the same circuit, and 0.2.0 pinned this key for it.
        assert!(
            said.contains("a348170c4170da029944851d577c8fab4794b05cbf0faa12cac16919a3d509a4"),
            "{said}"
        );
        assert_eq!(
            said.contains("key.digest has"),
            release == "839750ae",
            "{said}"
        );
        assert_eq!([locked("hex")?, locked("halo2_proofs")?], pins);
        run(&author, "product", "aureole plugin build --locked")?;
    }
    Ok(())
}
