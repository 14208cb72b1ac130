//! What a proof's recipient gets: a verdict only under a key of their choice, and no trace of an anonymous sender.

use std::fs;

use anyhow::{Context as _, ensure};
use aureole_tests::cli::{self, CommandOutput};
use aureole_tests::{Node, http, params_dir, plugin};
use serde_json::Value;

/// Users of one node, who share a folder. Each has a cache of their own.
struct Users {
    node: Node,
    folder: tempfile::TempDir,
}

impl Users {
    async fn of(component: Vec<u8>) -> anyhow::Result<Self> {
        let (node, folder) = (Node::start()?, tempfile::tempdir()?);
        fs::write(folder.path().join("plugin.wasm"), &component)?;
        fs::write(folder.path().join("input.json"), r#"{"x": 3}"#)?;
        node.upload(component).await?;
        Ok(Self { node, folder })
    }

    fn run(&self, user: &str, line: &str) -> anyhow::Result<CommandOutput> {
        let folder = self.folder.path();
        let mut command = cli::command(&params_dir()?, Some(self.node.url()), folder)?;
        command.env("XDG_CACHE_HOME", folder.join(user));
        cli::run(command.args(line.split(' ')))
    }

    fn read(&self, file: &str) -> anyhow::Result<Value> {
        let bytes = fs::read(self.folder.path().join(file))?;
        Ok(serde_json::from_slice(&bytes)?)
    }

    /// Whether `verify` passes. Its exit code, its text and its JSON must agree, and a refusal must be for the key.
    fn passes(&self, user: &str, arguments: &str) -> anyhow::Result<bool> {
        let text = self.run(user, &format!("verify {arguments}"))?;
        let json = self.run(user, &format!("verify {arguments} --output json"))?;
        let is_valid = serde_json::from_str::<Value>(&json.stdout)?["valid"] == true;
        let says = |words| text.stdout.contains(words);
        ensure!(
            [text.code, json.code] == [Some(i32::from(!is_valid)); 2]
                && is_valid != (says("NOT verified") && says("--key")),
            "{arguments}: {text:?} {json:?}"
        );
        Ok(is_valid)
    }
}

/// Replaces a text of a component by one of the same length.
fn replaced(mut component: Vec<u8>, from: &str, to: &str) -> anyhow::Result<Vec<u8>> {
    let mut places = component.windows(from.len());
    let at = places.position(|it| it == from.as_bytes());
    component[at.context("the component lacks the text")?..][..to.len()]
        .copy_from_slice(to.as_bytes());
    Ok(component)
}

#[tokio::test]
async fn a_plugins_proof_passes_for_a_user_who_proved_with_it_or_names_its_key()
-> anyhow::Result<()> {
    let users = Users::of(plugin("cubic-c")?).await?;
    let proved = users.run(
        "ada",
        "prove cubic-c --input input.json --file proof.json --output json",
    )?;
    let task = proved.json()?["id"].as_str().context("no id")?.to_owned();
    // Neither looking at a plugin nor fetching or verifying a proof chooses its key.
    for line in [
        &format!("task bundle {task} -o folder"),
        "plugin check plugin.wasm",
    ] {
        users.run("bob", line)?.text()?;
    }
    let mut file = users.read("proof.json")?;
    let key = file["key_digest"].as_str().context("no key")?.to_owned();
    for arguments in [
        "proof.json",
        "folder",
        "proof.json folder",
        "proof.json --on-node",
        "folder proof.json --on-node",
    ] {
        assert!(users.passes("ada", arguments)?, "{arguments}");
        assert!(users.passes("bob", &format!("{arguments} --key {key}"))?);
        assert!(!users.passes("bob", arguments)?, "{arguments}");
    }
    assert!(users.passes("bob", "folder --on-node --circuit cubic-c")?);
    // Other parameters give another key, which the sender would choose.
    fs::write(
        users.folder.path().join("params.json"),
        r#"{"constant": 6}"#,
    )?;
    users
        .run(
            "eve",
            "prove cubic-c --params params.json --input input.json -o other",
        )?
        .text()?;
    assert!(!users.passes("ada", "other --on-node --circuit cubic-c")?);

    file["plugin"] = "range@0.1.0".into();
    fs::write(users.folder.path().join("posing.json"), file.to_string())?;
    assert!(!users.passes("ada", "posing.json")?);

    users
        .run("bob", "plugin prove plugin.wasm --input input.json")?
        .text()?;
    assert!(users.passes("bob", "proof.json --expect y=35")?);
    Ok(())
}

#[tokio::test]
async fn a_tenants_plugin_with_a_first_party_name_is_not_chosen_by_that_name() -> anyhow::Result<()>
{
    let mut component = replaced(plugin("cubic-c")?, "cubic-c\0", "range")?;
    // The description has the name's length, then the version's address and length.
    let mut places = component.windows(12);
    let length = places.position(|it| it[..4] == [7, 0, 0, 0] && it[8..] == [5, 0, 0, 0]);
    component[length.context("the component has no description")?] = 5;
    let users = Users::of(component).await?;
    let proved = users.run("ada", "prove range --input input.json --file proof.json")?;
    assert!(
        proved.stderr.contains("differs from Aureole's own"),
        "{proved:?}"
    );
    for arguments in [
        "proof.json",
        "proof.json --on-node",
        "proof.json --on-node --circuit range",
    ] {
        assert!(!users.passes("ada", arguments)?, "{arguments}");
    }
    Ok(())
}

#[tokio::test]
async fn no_file_of_an_anonymous_plugin_names_its_task() -> anyhow::Result<()> {
    let (from, to) = (
        r#""additionalProperties":false,"properties""#,
        r#""x-aureole-anonymous":true  ,"properties""#,
    );
    let users = Users::of(replaced(plugin("cubic-c")?, from, to)?).await?;
    users.node.upload(plugin("member")?).await?;
    for what in ["cubic-c --input input.json", "member --example"] {
        let proved = users.run(
            "ada",
            &format!("prove {what} --file proved.json --output json"),
        )?;
        let task = proved.json()?["id"].as_str().context("no id")?.to_owned();
        users
            .run("ada", &format!("task bundle {task} --file fetched.json"))?
            .text()?;
        let get =
            |part| http::get(users.node.url(), &format!("/api/v1/tasks/{task}/{part}"))?.json();
        for file in [
            get("bundle")?,
            users.read("proved.json")?,
            users.read("fetched.json")?,
        ] {
            assert!(
                file["proof"].is_string() && file["receipt"].is_null(),
                "{what}"
            );
            assert!(!file.to_string().contains(&task), "{what}");
        }
        let expected = expectations(&users.read("fetched.json")?);
        assert!(users.passes("ada", &format!("fetched.json{expected}"))?);
        assert_eq!(get("receipt")?["leaf"]["task"], task);
    }
    Ok(())
}

/// The flags that name the group and the vote of a file, if it has them.
fn expectations(file: &Value) -> String {
    let inputs = file["public_inputs"].as_array().into_iter().flatten();
    let flags = inputs.filter_map(|input| {
        let (name, value) = (input["name"].as_str()?, input["values"][0].as_str()?);
        let is_needed = ["root", "last_index", "scope"].contains(&name);
        is_needed.then(|| format!(" --expect {name}={value}"))
    });
    flags.collect()
}

#[tokio::test]
async fn a_members_proof_passes_only_for_a_group_that_the_user_names() -> anyhow::Result<()> {
    let users = Users::of(plugin("member")?).await?;
    let prove = "prove member --example --file vote.json";
    users.run("ada", prove)?.text()?;
    let file = users.read("vote.json")?;
    let key = file["key_digest"].as_str().context("no key")?;
    for flags in ["", " --on-node", &format!(" --key {key}")] {
        let ran = users.run("ada", &format!("verify vote.json{flags}"))?;
        let is_refused =
            ran.stdout.starts_with("NOT verified") && ran.stdout.contains("--published");
        assert!(ran.code == Some(1) && is_refused, "{ran:?}");
    }
    assert!(users.passes("ada", &format!("vote.json{}", expectations(&file)))?);
    Ok(())
}
