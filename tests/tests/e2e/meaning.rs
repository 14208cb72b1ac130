//! What a user writes is what gets proved, and what the program answers can be acted on.

use std::fs;

use anyhow::{Context as _, ensure};
use aureole_tests::cli::{self, CommandOutput};
use aureole_tests::{Node, Options, http, plugin, preimage_input, range_input};
use serde_json::{Value, json};

/// A folder in which commands are run against a node.
struct Terminal {
    url: String,
    folder: tempfile::TempDir,
}

impl Terminal {
    fn at(node: &Node) -> anyhow::Result<Self> {
        Ok(Self {
            url: node.url().to_owned(),
            folder: tempfile::tempdir()?,
        })
    }

    fn run(&self, line: &str) -> anyhow::Result<CommandOutput> {
        cli::aureole(Some(&self.url), self.folder.path(), line.split(' '))
    }

    fn json(&self, line: &str) -> anyhow::Result<Value> {
        self.run(&format!("--output json {line}"))?.json()
    }

    fn write(&self, name: &str, text: &impl ToString) -> anyhow::Result<()> {
        Ok(fs::write(self.folder.path().join(name), text.to_string())?)
    }

    /// Runs a command that must fail with all these words.
    fn refuses(&self, line: &str, words: &[&str]) -> anyhow::Result<()> {
        let ran = self.run(line)?;
        let said = format!("{}{}", ran.stdout, ran.stderr);
        let has_all = words.iter().all(|words| said.contains(words));
        ensure!(ran.code == Some(1) && has_all, "{line}: {said}");
        ensure!(!said.contains("/api/v1"), "{line}: {said}");
        Ok(())
    }
}

#[tokio::test]
async fn a_number_just_below_a_bound_is_not_proved_to_reach_it() -> anyhow::Result<()> {
    let node = Node::shared().await?;
    let input = r#"{"value":99.999999999999999999,"lo":100,"hi":200,"blinding":"7"}"#;
    let problem = http::post_json(node.url(), "/api/v1/tasks/range", input)?.json()?;
    assert_eq!(problem["code"], "json.number");
    assert_eq!(problem["path"], "/value");
    let terminal = Terminal::at(&node)?;
    terminal.write("input.json", &input)?;
    terminal.refuses("prove range --input input.json", &["json.number", "/value"])
}

#[tokio::test]
async fn decimal_field_elements_are_proved_and_verified_as_the_same_numbers() -> anyhow::Result<()>
{
    let node = Node::shared().await?;
    let post = |path: &str, body: Value| {
        http::post_json(node.url(), &format!("/api/v1/{path}"), &body.to_string())?.json()
    };
    let mut input = range_input();
    let in_full = post("tasks/range", input.clone())?;
    input["blinding"] = "5".into();
    let task = post("tasks/range", input.clone())?;
    assert_eq!(task["state"], "done", "{task}");
    assert_eq!(task["public_inputs"], in_full["public_inputs"]);

    let verdict = |hi: &str| {
        let commitment = &task["public_inputs"]["commitment"];
        let claim = json!({
            "circuit": task["circuit"],
            "public_inputs": {"commitment": commitment, "lo": "0x0", "hi": hi},
            "proof": task["proof"]["base64"],
        });
        post("proofs/verify", claim)
    };
    assert_eq!(verdict("100")?["valid"], true);
    assert_eq!(verdict("0x100")?["valid"], false);
    for (digits, cause) in [
        ("1".repeat(64), "64 digits"),
        ("0100".into(), "leading zeros"),
    ] {
        input["blinding"] = digits.as_str().into();
        for refused in [verdict(&digits)?, post("tasks/range", input.clone())?] {
            assert_eq!(refused["status"], 422, "{refused}");
            assert!(refused["detail"].to_string().contains(cause), "{refused}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_refusal_names_the_line_the_likely_plugin_and_a_command() -> anyhow::Result<()> {
    let node = Node::shared().await?;
    let terminal = Terminal::at(&node)?;
    terminal.write("input.json", &preimage_input(1))?;
    for (name, words) in [
        ("merkel", "did you mean `merkle`?"),
        ("preimage@9.9.9", "did you mean `preimage@0."),
        ("sudoku", "upload it with `aureole plugin upload FILE.wasm`"),
    ] {
        let line = format!("prove {name} --input input.json");
        terminal.refuses(&line, &[words, "`aureole plugin list`"])?;
    }
    // The first batch is refused task by task, the second as a whole.
    let mut lines = vec![json!({"plugin": "preimage", "input": 7}).to_string(); 120];
    lines[0].clear();
    lines[109] = json!({"plugin": "preimage", "input": 7, "priority": 10}).to_string();
    terminal.write("tasks.jsonl", &lines.join("\n"))?;
    let words = [
        "line 2: input.schema: expected an object",
        "lines from 102 on were not submitted",
        "task.priority: /priority: line 110:",
    ];
    terminal.refuses("task submit --batch tasks.jsonl", &words)
}

#[tokio::test]
async fn a_change_of_some_settings_keeps_the_others_or_says_what_it_lifted() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["preimage"]).await?;
    let terminal = Terminal::at(&node)?;
    let mut expected = terminal.json("admin tenant set usual")?["quotas"].clone();
    expected["live_tasks"] = 500.into();
    let made = terminal.json("admin tenant set acme --weight 200 --live-tasks 500")?;
    assert_eq!(made["quotas"], expected);
    let changed = terminal.json("admin tenant set acme --live-tasks unlimited --stored-bytes 9")?;
    assert_eq!(changed["weight"], 200);
    assert_eq!(changed["quotas"]["live_tasks"], Value::Null);
    assert_eq!(changed["quotas"]["queued_bytes"], expected["queued_bytes"]);

    let core_seconds = "--core-seconds 7200";
    let before = terminal.json(&format!("admin tenant set acme {core_seconds}"))?;
    let replaced = terminal.run(&format!("--output json admin quota acme {core_seconds}"))?;
    let advice = replaced.stderr.split('`').nth(1).context("no command")?;
    let restore = advice.trim_start_matches("aureole ").to_owned();
    assert_eq!(replaced.json()?["quotas"], json!({"core_seconds": 7200}));
    assert_eq!(terminal.json(&restore)?, before);

    assert_eq!(
        terminal.run("plugin share preimage --with usual")?.stderr,
        "the other tenants can download its code; --use-only withholds it\n"
    );
    let shared = terminal.run("plugin share preimage --with acme")?;
    ensure!(
        shared.stderr.contains("no longer shared with usual"),
        "{shared:?}"
    );
    Ok(())
}

#[tokio::test]
async fn a_proof_for_ethereum_says_how_it_was_made_and_verified() -> anyhow::Result<()> {
    let node = Node::start_with(Options {
        unsafe_setup: true,
        ..Options::default()
    })?;
    node.upload(plugin("preimage-evm")?).await?;
    node.upload(plugin("range")?).await?;
    let terminal = Terminal::at(&node)?;
    let get = |path: String| http::get(node.url(), &format!("/api/v1/{path}"))?.json();
    let verifier = |task: &Value| {
        let id = task["id"].as_str().context("no id")?;
        anyhow::Ok(get(format!("tasks/{id}/receipt"))?["opening"]["verifier"].to_string())
    };
    terminal.write("input.json", &preimage_input(1))?;
    let task = terminal.json("prove preimage-evm --input input.json -o proof")?;
    assert_eq!(task["proof"]["forgeable"], true);
    assert_eq!(
        get("tasks".to_owned())?["tasks"][0]["proof"]["forgeable"],
        true
    );
    let build = verifier(&task)?;
    ensure!(
        build.contains("halo2-axiom") && build.contains("forgeable"),
        "{build}"
    );
    ensure!(!build.contains("pasta"), "{build}");
    let verdict = terminal.run("verify proof --on-node")?.text()?;
    ensure!(
        verdict.starts_with("valid\n") && verdict.contains("forge"),
        "{verdict}"
    );
    terminal.refuses("verify proof", &["anybody can forge"])?;
    let file = terminal.folder.path().join("proof/calldata.hex");
    let calldata = fs::read_to_string(&file)?;
    fs::write(&file, format!("{}00", calldata.trim()))?;
    terminal.refuses("verify proof --on-node", &["NOT valid", "calldata.hex"])?;

    // The same folder gets a proof that is not for Ethereum, of other than the default parameters.
    terminal.write("input.json", &range_input())?;
    terminal.write("params.json", &json!({"bits": 8}))?;
    let task = terminal.json("prove range --input input.json --params params.json -o proof")?;
    assert_eq!(task["proof"]["forgeable"], Value::Null);
    let build = verifier(&task)?;
    ensure!(
        build.contains("pasta") && !build.contains("forgeable"),
        "{build}"
    );
    assert_eq!(terminal.json("verify proof --on-node")?["valid"], true);
    ensure!(
        !file.exists(),
        "the earlier proof's calldata is still there"
    );
    fs::write(&file, calldata)?;
    terminal.refuses("verify proof", &["calldata.hex belongs to another proof"])
}
