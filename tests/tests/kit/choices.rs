//! What `plugin new --from` chooses, and what it says of a crate that it cannot take. Nothing is compiled here.

use std::fs;

use crate::author::Author;
use crate::ports::{AXIOM, HALO2, library, run, team};

/// Makes the plugin anew. The command must end with this code and say this text. Returns all that it said.
fn new(author: &Author, flags: &str, code: i32, text: &str) -> anyhow::Result<String> {
    let port = author.path().join("port");
    drop(fs::remove_dir_all(&port));
    let command = format!("plugin new port --from team/acme {flags}");
    let ran = author.run(&Vec::from_iter(command.split_whitespace()))?;
    let said = ran.stderr + &ran.stdout;
    assert!(
        ran.code == Some(code) && said.contains(text),
        "expected {code} and `{text}`: {said}"
    );
    assert_eq!(port.exists(), code == 0);
    Ok(said)
}

#[test]
fn a_proof_system_that_plugins_lack_is_refused_with_the_way_that_works() -> anyhow::Result<()> {
    let logup = "halo2curves.path = \"../halo2curves\"\n[features]\ndefault = [\"mv-lookup\"]\nmv-lookup = []\n";
    for (release, manifest, keys, text) in [
        ("midnight-proofs@0.8.1", "", "", "run `aureole-patch`"),
        (
            "midnight-proofs@0.8.1",
            "",
            ", optional = true",
            "run `aureole-patch`",
        ),
        ("halo2_proofs@0.3.0", logup, "", "with logup"),
        ("halo2@0.1.0-beta.1", "", "", "version 0.3 or later"),
        (
            "halo2_proofs@0.3.0",
            logup,
            ", features = [\"mv-lookup\"]",
            "with logup",
        ),
    ] {
        let name = release.split('@').next().unwrap_or_default();
        let author = team(&format!("{name} = {{ path = \"../../{name}\"{keys} }}\n"))?;
        library(&author, "halo2curves@0.6.0", "", "")?;
        library(&author, release, manifest, "")?;
        new(&author, "", 1, text)?;
    }
    Ok(())
}

#[test]
fn a_crate_without_a_library_is_told_to_make_one() -> anyhow::Result<()> {
    let author = team(HALO2)?;
    run(&author, "team/acme/src", "mv lib.rs main.rs")?;
    new(&author, "", 1, "has no library")?;
    author.append(
        "team/acme/Cargo.toml",
        "[lib]\npath = 'src/main.rs'\ncrate-type = ['cdylib']",
    )?;
    new(&author, "--halo2 halo2_proofs", 1, "has no library").map(drop)
}

mod suite_ports {
    use super::*;

    #[test]
    fn features_bring_a_halo2_and_the_author_names_one_of_two() -> anyhow::Result<()> {
        let author = team(
            "halo2_proofs = { version = \"0.4\", default-features = false, optional = true }\n\
         halo2-axiom = { version = \"0.5\", optional = true }\n\
         [features]\ndefault = [\"halo2_proofs\"]\n",
        )?;
        for (flags, code, text) in [
            ("--no-default-features", 1, "with --features"),
            ("--features halo2-axiom", 0, "with --halo2"),
            (
                "--features halo2-axiom --halo2 halo2-axiom@0.5",
                0,
                "it uses halo2-axiom@0.5",
            ),
            (
                "--features halo2-axiom --no-default-features",
                0,
                "it uses halo2-axiom@0.5",
            ),
            ("--features typo", 1, "typo"),
            ("--field bn254", 1, "only over Pasta"),
        ] {
            new(&author, flags, code, text)?;
        }
        Ok(())
    }

    #[test]
    fn the_field_is_the_one_that_the_code_names_unless_the_author_chooses() -> anyhow::Result<()> {
        let author = team(AXIOM)?;
        for (source, flags, text, is_pasta) in [
            ("use pasta::Fp; // not bn256", "", "over Pasta;", true),
            ("use {bn256::Fr, pasta::Fp};", "", "--field pasta", false),
            ("use bn256::Fr;", "--field pasta", "over Pasta;", true),
        ] {
            author.write("team/acme/src/lib.rs", source)?;
            new(&author, flags, 0, text)?;
            let manifest = fs::read_to_string(author.path().join("port/Cargo.toml"))?;
            assert_eq!(manifest.contains("[\"pasta\"]"), is_pasta, "{manifest}");
        }
        Ok(())
    }

    #[test]
    fn a_dependency_in_c_is_named_until_its_feature_is_off() -> anyhow::Result<()> {
        let author = team(&format!(
            "{HALO2}blst = {{ version = \"0.3\", optional = true }}\n"
        ))?;
        library(
            &author,
            "node@1.0.0",
            "acme = { path = \"../acme\", features = [\"blst\"] }",
            "",
        )?;
        run(&author, ".", "mv node team")?;
        author.edit("team/Cargo.toml", "\"acme\"", "\"acme\", \"node\"")?;
        new(&author, "", 0, "acme -> blst")?;
        let said = new(&author, "--no-workspace-features", 0, "it uses")?;
        assert!(!said.contains("warning"), "{said}");
        Ok(())
    }

    #[test]
    fn features_that_bring_an_unsound_gadget_get_a_warning() -> anyhow::Result<()> {
        let author = team(
            "halo2_gadgets = '0.5'\n[features]\nsha = ['halo2_gadgets/unstable-sha256-gadget']",
        )?;
        assert!(!new(&author, "", 0, "it uses")?.contains("unsound"));
        new(
            &author,
            "--features sha",
            0,
            "halo2_gadgets 0.5.0 is unsound",
        )
        .map(drop)
    }
}
