//! What an author sees: inspections, pictures, forgotten constraints, and why an input fails.

use std::fs;
use std::path::Path;

use aureole_tests::{Node, cli, fixture, merkle_input, plugin_path, preimage_input, range_input};
use serde_json::{Value, json};

/// A folder with the leaky plugin, an input it takes, and one that breaks it.
fn folder() -> anyhow::Result<tempfile::TempDir> {
    let folder = tempfile::tempdir()?;
    let write = |name: &str, text: &[u8]| fs::write(folder.path().join(name), text);
    write("leaky.wasm", &fixture("leaky")?)?;
    write("good.json", br#"{"low": 10, "high": 5}"#)?;
    write("bad.json", br#"{"low": 99, "high": 5}"#)?;
    Ok(folder)
}

fn alone(folder: &Path, line: &str) -> anyhow::Result<cli::CommandOutput> {
    cli::aureole(None, folder, line.split(' '))
}

#[test]
fn fuzz_finds_a_forgotten_range_check_by_name_and_exits_with_1() -> anyhow::Result<()> {
    let folder = folder()?;
    let ran = alone(folder.path(), "plugin fuzz leaky.wasm --input good.json")?;
    assert_eq!(ran.code, Some(1), "{}", ran.stderr);
    let found =
        "SUSPICIOUS: a0 in 'the number' +0 and a1 in 'the number' +0 can be changed together";
    assert!(ran.stdout.contains(found), "{}", ran.stdout);
    assert!(
        ran.stdout.contains("gate 0 'split' constraint 0 'parts'"),
        "{}",
        ran.stdout
    );

    let accepted = [
        "plugin",
        "fuzz",
        "leaky.wasm",
        "--input",
        "good.json",
        "--accept",
        "'the number'",
        "--accept",
        "the plugin refuses",
    ];
    let ran = cli::aureole(None, folder.path(), accepted)?;
    assert_eq!(ran.code, Some(0), "{}{}", ran.stdout, ran.stderr);
    let ran = alone(folder.path(), "plugin fuzz leaky.wasm --input bad.json")?;
    assert_eq!(ran.code, Some(1));
    assert!(ran.stderr.contains("nothing to change"), "{}", ran.stderr);
    Ok(())
}

#[test]
fn a_finding_has_its_cells_names_in_json_and_their_values_only_on_request() -> anyhow::Result<()> {
    let folder = folder()?;
    for (flag, value) in [("", Value::Null), (" --reveal", json!("0xa"))] {
        let ran = alone(
            folder.path(),
            &format!("plugin fuzz leaky.wasm --input good.json --output json{flag}"),
        )?;
        let answer: Value = serde_json::from_str(&ran.stdout)?;
        let cell = &answer["findings"][0]["places"][0][0];
        assert_eq!(
            [&cell["name"], &cell["region"]],
            ["low", "the number"],
            "{answer}"
        );
        assert_eq!(cell["value"], value);
        assert_eq!(answer["findings"][0]["rule"], "together");
    }
    Ok(())
}

#[test]
fn fuzz_keeps_accepted_findings_and_free_cells_in_a_file_with_the_authors_comments()
-> anyhow::Result<()> {
    let folder = folder()?;
    let path = folder.path().join("audit.toml");
    let fuzz = |flags: &str, code, words: &str| {
        let ran = alone(
            folder.path(),
            &format!("plugin fuzz leaky.wasm --input good.json{flags}"),
        )?;
        let said = ran.stdout + &ran.stderr;
        assert!(
            ran.code == Some(code) && said.contains(words),
            "{flags}: {said}"
        );
        anyhow::Ok(())
    };
    fuzz(" --accept other --reason meant", 1, "no finding has")?;
    fuzz(" --save --time 0", 1, "unfinished")?;
    assert!(!path.exists());
    fuzz(
        " --accept together --accept refuses --reason meant",
        0,
        "wrote",
    )?;
    fuzz("", 0, "reason: meant")?;

    let saved = format!("# Reviewed.\n{}", fs::read_to_string(&path)?);
    let (before, _) = saved.rsplit_once("= ").unwrap_or_default();
    fs::write(&path, format!("{before}= 0\n"))?;
    fuzz("", 1, "the free cells in 'the number' rose from 0")?;
    fuzz(
        " --accept together --accept refuses --reason meant",
        1,
        "rose from 0",
    )?;
    fuzz(" --save", 0, "nothing suspicious")?;
    assert_eq!(fs::read_to_string(&path)?, saved);
    Ok(())
}

#[test]
fn fuzz_names_an_accepted_finding_that_is_gone_and_saving_removes_it() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("audit.toml");
    fs::write(
        &path,
        "[[accepted]]\nrule = 'apart'\nregion = 'hash'\nplaces = 1\nreason = 'for now'\n",
    )?;
    fs::copy(plugin_path("preimage")?, folder.path().join("it.wasm"))?;
    let said = alone(folder.path(), "plugin fuzz it.wasm")?.text()?;
    assert!(
        said.contains("audit.toml accepts `apart` in 'hash'"),
        "{said}"
    );
    alone(folder.path(), "plugin fuzz it.wasm --save")?.text()?;
    assert!(!fs::read_to_string(&path)?.contains("for now"));
    Ok(())
}

#[test]
fn a_search_whose_solver_cannot_start_says_so_first_and_fails_until_that_is_accepted()
-> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    fs::copy(plugin_path("merkle")?, folder.path().join("it.wasm"))?;
    fs::write(folder.path().join("input.json"), merkle_input().to_string())?;
    let line = "plugin fuzz it.wasm --input input.json";
    let ran = alone(folder.path(), line)?;
    let first = "NOT SEARCHED: the search for a forged proof did not run: the cells that hold `/leaves` are not known";
    assert!(
        ran.code == Some(1) && ran.stdout.starts_with(first),
        "{ran:?}"
    );
    let said = alone(folder.path(), "plugin test it.wasm --input input.json")?.text()?;
    assert!(said.contains("as expected, but the search"), "{said}");

    alone(
        folder.path(),
        &format!("{line} --accept /leaves --reason reviewed"),
    )?
    .text()?;
    let said = alone(folder.path(), line)?.text()?;
    assert!(
        said.starts_with("accepted: the search") && said.contains("the solver did not run"),
        "{said}"
    );
    Ok(())
}

#[test]
fn fuzz_of_a_components_file_reads_the_examples_of_the_current_or_the_given_folder()
-> anyhow::Result<()> {
    let folder = folder()?;
    let examples = json!([
        {"name": "good", "input": {"low": 10, "high": 5}, "expect": "proves"},
        {"name": "any high part", "input": {"low": 99, "high": 5}, "open": ["/high"], "expect": "impossible"},
    ]);
    let inner = folder.path().join("crate");
    fs::create_dir(&inner)?;
    fs::write(inner.join("aureole-tests.json"), examples.to_string())?;
    for (from, line) in [
        (&*inner, "plugin fuzz ../leaky.wasm"),
        (folder.path(), "plugin fuzz leaky.wasm --examples crate"),
    ] {
        let said = alone(from, line)?.stdout;
        assert!(
            said.contains("= example: `good`") && said.contains("`any high part`: refuted"),
            "{said}"
        );
    }
    Ok(())
}

#[test]
fn inspect_shows_gates_as_formulas_rows_by_region_and_cost() -> anyhow::Result<()> {
    let folder = folder()?;
    let text = alone(folder.path(), "plugin inspect leaky.wasm")?.text()?;
    for line in [
        "s0: a0 + 16 * a1 - a2 = 0",
        "(s1 * a0) in (f0)",
        "the number",
        "small numbers",
        "a proof",
    ] {
        assert!(text.contains(line), "{line}: {text}");
    }
    let inspected = alone(folder.path(), "--output json plugin inspect leaky.wasm")?.json()?;
    assert_eq!(
        inspected["gates"][0]["constraints"][0]["when"],
        json!(["s0"])
    );
    assert!(
        inspected["cost"]["proof_bytes"].as_u64() > Some(500),
        "{inspected}"
    );
    assert!(
        inspected["cost"]["prove_seconds"].as_f64() > Some(0.0),
        "{inspected}"
    );
    Ok(())
}

#[test]
fn layout_draws_an_svg_or_a_png_and_nothing_else() -> anyhow::Result<()> {
    let folder = folder()?;
    let file = plugin_path("preimage")?.display().to_string();
    for (name, start) in [("a.svg", &b"<svg"[..]), ("a.png", &b"\x89PNG"[..])] {
        let ran = cli::aureole(None, folder.path(), ["plugin", "layout", &file, "-o", name])?;
        assert_eq!(ran.code, Some(0), "{}", ran.stderr);
        assert!(
            fs::read(folder.path().join(name))?.starts_with(start),
            "{name}"
        );
    }
    let refused = alone(folder.path(), "plugin layout leaky.wasm -o a.gif")?;
    assert!(
        refused.stderr.contains("neither in .svg nor in .png"),
        "{}",
        refused.stderr
    );
    Ok(())
}

#[test]
fn a_local_check_names_the_lookup_and_shows_cells_only_when_told() -> anyhow::Result<()> {
    let folder = folder()?;
    let ran = alone(folder.path(), "circuit check leaky.wasm --input bad.json")?;
    assert_eq!(ran.code, Some(1), "{}", ran.stderr);
    for words in ["lookup 0", "the number", "(s1 * a0) in (f0)", "cell     a0"] {
        assert!(ran.stdout.contains(words), "{words}: {}", ran.stdout);
    }
    assert!(!ran.stdout.contains("0x63"), "{}", ran.stdout);
    let ran = alone(
        folder.path(),
        "circuit check leaky.wasm --input bad.json --reveal",
    )?;
    assert!(ran.stdout.contains("= 0x63"), "{}", ran.stdout);
    let ran = alone(folder.path(), "circuit check leaky.wasm --input good.json")?;
    assert_eq!(ran.code, Some(0), "{}", ran.stderr);
    let ran = alone(folder.path(), "prove --local leaky.wasm --input bad.json")?;
    assert!(
        ran.stdout.contains("(s1 * a0) in (f0)"),
        "{}{}",
        ran.stdout,
        ran.stderr
    );
    Ok(())
}

#[tokio::test]
async fn a_node_checks_an_input_and_a_failed_task_carries_the_report_without_values()
-> anyhow::Result<()> {
    let node = Node::start()?;
    node.upload(fixture("leaky")?).await?;
    let client = node.client()?;
    let plugin = client
        .plugin("leaky", std::time::Duration::from_secs(60))
        .await?;
    let circuit = plugin.default_circuit.unwrap_or_default();
    let check = async |input: Value, reveal| {
        client
            .check(
                &circuit,
                &aureole_client::rest::CheckRequest { input, reveal },
            )
            .await
    };
    assert!(check(json!({"low": 10, "high": 5}), false).await?.satisfied);
    let bad = json!({"low": 99, "high": 5});
    let hidden = serde_json::to_value(check(bad.clone(), false).await?)?;
    assert_eq!(
        (&hidden["satisfied"], &hidden["code"]),
        (&json!(false), &json!("witness.lookup"))
    );
    assert_eq!(hidden["failures"][0]["region"]["name"], "the number");
    assert_eq!(hidden["failures"][0]["cells"][0]["name"], "a0");
    assert!(!hidden.to_string().contains("0x63"), "{hidden}");
    let shown = serde_json::to_value(check(bad.clone(), true).await?)?;
    assert!(shown.to_string().contains("0x63"), "{shown}");
    let refused = check(json!({"low": "no"}), false).await.err();
    assert!(refused.is_some_and(|error| error.to_string().contains("input.schema")));

    let task = client.submit_to("leaky", &bad).await?;
    let task = client
        .task(&task.id, std::time::Duration::from_secs(30))
        .await?;
    let error = task
        .error
        .ok_or_else(|| anyhow::anyhow!("the task did not fail"))?;
    let failure = error
        .failures()
        .first()
        .ok_or_else(|| anyhow::anyhow!("no report"))?;
    assert_eq!((failure.lookup, failure.row), (Some(0), 0));
    assert!(
        !serde_json::to_string(&error)?.contains("0x63"),
        "{error:?}"
    );
    Ok(())
}

#[tokio::test]
async fn a_component_whose_example_can_be_forged_is_not_published() -> anyhow::Result<()> {
    let (node, folder) = (Node::start()?, tempfile::tempdir()?);
    let example = r#"{"name": "good", "input": {"low": 10, "high": 5}, "expect": "proves"}"#;
    fs::write(folder.path().join("aureole-tests.json"), example)?;
    fs::write(folder.path().join("leaky.wasm"), fixture("leaky")?)?;
    let line = "plugin publish leaky.wasm".split(' ');
    let ran = cli::aureole(Some(node.url()), folder.path(), line)?;
    let is_refused = ran.code == Some(1) && ran.stderr.contains("can be forged");
    assert!(is_refused, "{ran:?}");
    assert!(node.client()?.plugins().await?.plugins.is_empty());
    Ok(())
}

mod suite_node {
    use super::*;

    #[test]
    fn fuzz_has_no_finding_in_the_bundled_plugins_knows_their_inputs_cells_and_their_false_examples_are_refuted()
    -> anyhow::Result<()> {
        let plugins = Path::new(env!("CARGO_MANIFEST_DIR")).join("../plugins");
        for name in [
            "merkle",
            "range",
            "preimage",
            "preimage-evm",
            "lean-imt",
            "liabilities",
            "member",
            "member-evm",
        ] {
            let file = plugin_path(name)?.display().to_string();
            let folder = plugins.join(name.replace("member-evm", "member"));
            let said = cli::aureole(None, &folder, ["plugin", "fuzz", &file])?.text()?;
            assert!(!said.contains("undecided"), "{said}");
            let said = cli::aureole(None, &folder, ["plugin", "test", &file])?.text()?;
            assert!(said.contains(": refuted"), "{said}");
        }
        Ok(())
    }

    #[test]
    fn fuzz_has_no_finding_in_the_first_party_circuits_and_counts_their_free_values()
    -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        // What an honest prover chooses: a message, a value and its blinding, x.
        for (name, input, free) in [
            ("preimage", preimage_input(7), "2"),
            ("range", range_input(), "2"),
            ("cubic-c", json!({"x": 3}), "1"),
        ] {
            let file = plugin_path(name)?.display().to_string();
            fs::write(folder.path().join("input.json"), input.to_string())?;
            let fuzz = |free| {
                let line = [
                    "plugin",
                    "fuzz",
                    &file,
                    "--input",
                    "input.json",
                    "--free",
                    free,
                    // `cubic-c` reads an x of 64 bits, and its statement is about any element.
                    "--accept",
                    "`/x` + 2^64",
                ];
                cli::aureole(None, folder.path(), line)
            };
            let ran = fuzz(free)?;
            assert_eq!(ran.code, Some(0), "{name}: {}{}", ran.stdout, ran.stderr);
            assert!(ran.stdout.contains("nothing suspicious"), "{}", ran.stdout);
            assert!(!ran.stdout.contains("not reached"), "{}", ran.stdout);
            let ran = fuzz("0")?;
            assert_eq!(ran.code, Some(1), "{name}: {}{}", ran.stdout, ran.stderr);
            let words = format!("SUSPICIOUS: {free} directions are free, 0 expected: a");
            assert!(ran.stdout.contains(&words), "{}", ran.stdout);
        }
        Ok(())
    }

    #[test]
    fn fuzz_of_a_large_circuit_keeps_to_its_time_and_says_what_it_left_out() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let file = plugin_path("merkle")?.display().to_string();
        fs::write(folder.path().join("input.json"), merkle_input().to_string())?;
        let names = Path::new(env!("CARGO_MANIFEST_DIR")).join("../plugins/merkle/audit.toml");
        fs::copy(names, folder.path().join("audit.toml"))?;
        let fuzz = |time| {
            let line = [
                "--output",
                "json",
                "plugin",
                "fuzz",
                &file,
                "--input",
                "input.json",
                "--time",
                time,
            ];
            let ran = cli::aureole(None, folder.path(), line)?;
            assert_eq!(ran.code, Some((time == "0").into()), "{}", ran.stderr);
            anyhow::Ok(serde_json::from_str::<Value>(&ran.stdout)?)
        };
        let (hurried, whole) = (fuzz("0")?, fuzz("60")?);
        assert!(hurried["unseen"].as_u64() > Some(1000), "{hurried}");
        assert_eq!(
            [&hurried["finished"], &hurried["suspicious"]],
            [false, true]
        );
        assert_eq!(whole["unseen"], 0, "{whole}");
        assert_eq!(whole["suspicious"], false, "{whole}");
        Ok(())
    }
}
