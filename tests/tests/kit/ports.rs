//! A port is the author's circuit: the plugin compiles their crate as their own workspace does.
//!
//! The unit tests of `aureole-build` cover each setting. These use the real SDK and the command line.

use std::fs;
use std::path::Path;

use crate::author::{Author, checkout, ran};

pub(crate) const HALO2: &str = "halo2_proofs = { version = \"0.4\", default-features = false }\n";
pub(crate) const AXIOM: &str = "halo2_proofs = { package = \"halo2-axiom\", version = \"0.5\" }\n";

/// With the settings of `judge.sh`, whose build it shares.
pub(crate) const CARGO_TEST: &str =
    "cargo test --config=profile.dev.debug=false --config=profile.dev.package.'*'.opt-level=0";

/// Runs a command of words without spaces in a folder of the author's.
pub(crate) fn run(author: &Author, folder: &str, command: &str) -> anyhow::Result<String> {
    let mut words = command.split(' ');
    let mut program = author.program(Path::new(words.next().unwrap_or_default()))?;
    ran(program.current_dir(author.path().join(folder)).args(words))?.text()
}

/// An author with the workspace `team`. Its crate `acme` has a circuit, and inherits its version. Cargo reads the
/// crate before the SDK, because of its name.
pub(crate) fn team(dependencies: &str) -> anyhow::Result<Author> {
    let author = Author::new(None)?;
    fs::create_dir_all(author.path().join("team/acme/src"))?;
    let workspace =
        "[workspace]\nresolver = \"3\"\nmembers = [\"acme\"]\npackage.version = \"1.0.0\"\n";
    author.write("team/Cargo.toml", workspace)?;
    let package = "[package]\nname = \"acme\"\nversion.workspace = true\nedition = \"2021\"\n\
                   [lints.rust]\nunexpected_cfgs = \"allow\"\n[dependencies]\n";
    author.write("team/acme/Cargo.toml", &[package, dependencies].concat())?;
    author.write(
        "team/acme/src/lib.rs",
        include_str!("../../forks/circuit.rs"),
    )?;
    fs::copy(
        checkout()?.join("Cargo.lock"),
        author.path().join("team/Cargo.lock"),
    )?;
    Ok(author)
}

/// Writes the crate `NAME@VERSION` into the folder `NAME`, beside the workspace.
pub(crate) fn library(
    author: &Author,
    release: &str,
    dependencies: &str,
    source: &str,
) -> anyhow::Result<()> {
    let (name, version) = release.split_once('@').unwrap_or_default();
    fs::create_dir_all(author.path().join(name).join("src"))?;
    author.write(&format!("{name}/src/lib.rs"), source)?;
    let package = format!("name = \"{name}\"\nversion = \"{version}\"\nedition = \"2021\"");
    let manifest = format!("[package]\n{package}\n[dependencies]\n{dependencies}");
    author.write(&format!("{name}/Cargo.toml"), &manifest)
}

/// Patches the team's halo2 with a copy in the folder `halo2`.
pub(crate) fn fork(author: &Author) -> anyhow::Result<()> {
    let graph = run(author, "team", "cargo metadata --format-version=1")?;
    let mut folders = graph
        .split('"')
        .filter_map(|it| it.strip_suffix("/Cargo.toml"));
    let folder = folders.find(|it| it.contains("/halo2_proofs-0.4"));
    let mut copy = author.program(Path::new("cp"))?;
    ran(copy.args(["-R", folder.unwrap_or_default(), "halo2"]))?.text()?;
    author.append(
        "team/Cargo.toml",
        "[patch.crates-io]\nhalo2_proofs.path = \"../halo2\"\n",
    )
}

/// Makes the plugin `port` of the team's crate, with a good example. Returns the command's notes and warnings.
pub(crate) fn begin(author: &Author) -> anyhow::Result<String> {
    let sdk = checkout()?.display().to_string();
    let begun = author.run(&[
        "plugin",
        "new",
        "port",
        "--from",
        "team/acme",
        "--sdk",
        &sdk,
    ])?;
    assert_eq!(begun.code, Some(0), "{}", begun.stderr);
    Ok(begun.stderr)
}

/// Replaces the port's one example.
pub(crate) fn example(author: &Author, secret: u64, result: u64) -> anyhow::Result<()> {
    let input = format!(r#"{{"secret": "{secret}", "result": "{result}"}}"#);
    let example = format!(r#"{{"name": "good", "input": {input}, "expect": "proves"}}"#);
    author.write("port/examples/proves.json", &format!("[{example}]"))
}

/// Runs `plugin test`, which must end with this code and say this text. Returns all that it said.
pub(crate) fn tested(
    author: &Author,
    flags: &str,
    code: i32,
    text: &str,
) -> anyhow::Result<String> {
    let ran = author.run(&Vec::from_iter(
        format!("plugin test port{flags}").split(' '),
    ))?;
    let said = ran.stderr + &ran.stdout;
    assert!(
        ran.code == Some(code) && said.contains(text),
        "expected {code} and `{text}`: {said}"
    );
    Ok(said)
}

#[test]
fn a_copy_of_halo2_gets_a_warning_once_it_is_no_known_release() -> anyhow::Result<()> {
    let author = team(HALO2)?;
    fork(&author)?;
    assert_eq!(begin(&author)?, "");
    for (file, from, to, warning) in [
        (
            "src/transcript.rs",
            "Halo2-Transcript",
            "Other-Transcript",
            "is a fork",
        ),
        (
            "Cargo.toml",
            "\nversion = \"0.4.",
            "\nversion = \"0.4.9",
            "is not a known release",
        ),
    ] {
        fs::remove_dir_all(author.path().join("port"))?;
        author.edit(&format!("halo2/{file}"), from, to)?;
        run(&author, "team", "cargo update halo2_proofs")?;
        let said = begin(&author)?;
        assert!(said.contains(warning), "{said}");
    }
    Ok(())
}

#[test]
fn a_port_of_a_crate_with_snark_verifier_must_choose_its_accumulator() -> anyhow::Result<()> {
    let verifier = "snark-verifier = { version = \"0.2\", default-features = false }";
    for (dependency, must_choose) in [("", false), (verifier, true)] {
        let author = team(&[AXIOM, dependency].concat())?;
        let said = begin(&author)?;
        let source = fs::read_to_string(author.path().join("port/src/lib.rs"))?;
        assert!(source.contains("fn accumulator"), "{source}");
        assert_eq!(
            [
                said.contains("accumulator"),
                source.contains("compile_error!")
            ],
            [must_choose; 2],
            "{said}"
        );
    }
    Ok(())
}

#[test]
fn a_locked_version_that_is_too_old_for_the_sdk_stops_the_build() -> anyhow::Result<()> {
    let author = team(&format!("{HALO2}serde_json = \"1\"\n"))?;
    run(&author, "team", "cargo update --workspace")?;
    run(&author, "team", "cargo update serde_json --precise 1.0.100")?;
    let begun = author.run(&["plugin", "new", "port", "--from", "team/acme"])?;
    let refused = author.run(&["plugin", "build", "port"])?;
    assert_eq!(
        (begun.code, refused.code),
        (Some(0), Some(1)),
        "{}",
        begun.stderr
    );
    for said in [begun.stderr, refused.stderr] {
        assert!(
            said.contains("team/Cargo.lock has serde_json 1.0.100"),
            "{said}"
        );
        assert!(
            said.contains("may-differ = [\"serde_json\"]") && !said.contains("Compiling"),
            "{said}"
        );
    }
    Ok(())
}

#[test]
fn a_halo2_that_does_not_fit_is_refused_before_anything_is_compiled() -> anyhow::Result<()> {
    let author = team("halo2-axiom = { path = \"../../fork\" }\n")?;
    fs::create_dir_all(author.path().join("fork/src"))?;
    author.write("fork/src/lib.rs", "")?;
    author.write(
        "fork/Cargo.toml",
        "[package]\nname = \"halo2-axiom\"\nversion = \"0.3.0\"\n",
    )?;
    let refused = author.run(&["plugin", "new", "port", "--from", "team/acme"])?;
    let said = refused.stderr;
    assert!(
        said.contains("halo2-axiom@0.3.0") && said.contains("halo2-axiom 0.4 or 0.5"),
        "{said}"
    );
    assert!(!author.path().join("port").exists());
    Ok(())
}

#[test]
fn a_built_port_proves_the_authors_statement_and_has_one_digest_in_every_folder()
-> anyhow::Result<()> {
    let gadget = Author::new(None)?;
    fs::create_dir(gadget.path().join("src"))?;
    gadget.write(
        "Cargo.toml",
        "[package]\nname = \"gadget\"\nedition = \"2021\"\n",
    )?;
    run(&gadget, ".", "git init")?;
    let release = |offset: u64| {
        gadget.write("src/lib.rs", &format!("pub const OFFSET: u64 = {offset};"))?;
        run(&gadget, ".", "git add .")?;
        run(
            &gadget,
            ".",
            "git -c user.name=Ada -c user.email=ada@example.org commit --no-gpg-sign -m next",
        )
    };
    release(5)?;
    let author = team(&format!(
        "{HALO2}gadget = {{ git = \"file://{}\" }}\n",
        gadget.path().display()
    ))?;
    author.edit(
        "team/acme/src/lib.rs",
        "F::from(5)",
        "F::from(gadget::OFFSET)",
    )?;
    run(&author, "team", "cargo update --workspace")?;
    release(6)?;

    let proves = |result: u64| {
        author.write(
            "input.json",
            &format!(r#"{{"secret": "7", "result": "{result}"}}"#),
        )?;
        let out = format!("proof-{result}");
        author.run(&[
            "plugin",
            "prove",
            "team/port",
            "--input",
            "input.json",
            "-o",
            &out,
        ])
    };
    run(&author, "team", "aureole plugin new port --from acme")?;
    proves(54)?.text()?;
    assert!(proves(55)?.stderr.contains("witness.unsatisfied"));

    // An auditor's clone has neither the SDK nor anything compiled.
    run(&author, ".", "cp -R team audited")?;
    run(&author, "audited/port", "rm -r .aureole-sdk target")?;
    let [ours, audited] = ["team/port", "audited/port"]
        .map(|port| author.json(&["plugin", "build", port, "--locked"]));
    let (ours, audited) = (ours?, audited?);
    assert!(
        ours["sha256"].is_string() && ours["sha256"] == audited["sha256"],
        "{ours} {audited}"
    );

    run(&author, "team", "cargo update gadget")?;
    let proved = proves(55)?;
    assert!(
        proved.stderr.contains("team/Cargo.lock has gadget"),
        "{}",
        proved.stderr
    );
    proved.text().map(drop)
}

#[test]
fn a_port_begins_in_the_authors_workspace_with_the_halo2_that_they_locked() -> anyhow::Result<()> {
    let author = team(HALO2)?;
    run(&author, "team", "cargo update halo2_proofs --precise 0.4.1")?;
    let lock = fs::read(author.path().join("team/Cargo.lock"))?;
    std::os::unix::fs::symlink(checkout()?, author.path().join("sdk"))?;
    for (name, sdk) in [("carried", ""), ("linked", " --sdk ../sdk")] {
        run(
            &author,
            "team",
            &format!("aureole plugin new {name} --from acme{sdk}"),
        )?;
        let tree = run(&author, &format!("team/{name}"), "cargo tree --locked")?;
        assert!(
            tree.contains("halo2_proofs v0.4.1") && !tree.contains("halo2_proofs v0.4.2"),
            "{tree}"
        );
    }
    assert!(lock == fs::read(author.path().join("team/Cargo.lock"))?);

    run(&author, "team", "cargo update halo2_proofs --precise 0.4.2")?;
    let refused = author.run(&["plugin", "build", "team/carried", "--locked"])?;
    let change = "team/Cargo.lock has halo2_proofs 0.4.2 in place of the plugin's 0.4.1";
    assert!(
        refused.code != Some(0) && refused.stderr.contains(change),
        "{}",
        refused.stderr
    );
    Ok(())
}
