//! One table: each first-party plugin and a circom circuit, in each verifier, with each fact missing, unset or false.

use std::collections::BTreeMap;
use std::process::Command;

use anyhow::Context as _;
use aureole_member::{Group, Poseidon, commitment};
use aureole_proof_file::ProofFile;
use aureole_sdk::{Fp, bn254::Fr};
use aureole_servers::Need;
use aureole_tests::{circom, cli, http, modules, params_dir, plugin};
use aureole_verify::{Computed, Expectation, Recipient};
use serde::Serialize;
use serde_json::{Value, json};

use crate::user::User;

/// A fact's value. `None` stands for an option that is named without one.
type Given = Option<String>;

/// What a recipient gives a verifier, and what must come of it.
#[derive(Clone, Debug, Serialize)]
struct Row {
    file: String,
    /// `key`, and public inputs by name.
    facts: BTreeMap<String, Given>,
    passes: bool,
}

/// A plugin, and the facts that its proofs are checked with. Without a fact that begins with `!`, no proof may pass.
struct Subject {
    plugin: &'static str,
    params: Value,
    /// The plugin's example stands for a null.
    input: Value,
    facts: &'static str,
}

fn vote<F: Poseidon>() -> Value {
    let group = Group::new([1, 2].map(|secret| commitment(F::from(secret))).into());
    let path = group.and_then(|group| group.paths().next());
    json!({"secret": "1", "scope": "7", "message": "1", "path": path})
}

fn subjects() -> [Subject; 9] {
    let (none, depth) = (json!({}), |depth: u32| json!({"depth": depth}));
    let member = "key !root !last_index !scope message";
    let leaves = [1, 2].map(|leaf| format!("0x{leaf:064x}"));
    let leaves = json!({"leaves": leaves, "leaf_index": 0});
    [
        ("range", none.clone(), Value::Null, "key lo"),
        ("preimage", none.clone(), Value::Null, "key digest"),
        ("preimage-evm", none.clone(), Value::Null, "key hash"),
        ("merkle", depth(1), leaves.clone(), "key root"),
        ("lean-imt", depth(1), leaves, "key !root !last_index leaf"),
        ("member", depth(1), vote::<Fp>(), member),
        ("member-evm", depth(1), vote::<Fr>(), member),
        ("liabilities", none.clone(), Value::Null, "key !root !total"),
        (
            "spend",
            none,
            json!({"secret": 3}),
            "!key !merkleRoot !treeSize nullifierHash",
        ),
    ]
    .map(|(plugin, params, input, facts)| Subject {
        plugin,
        params,
        input,
        facts,
    })
}

/// Proves on the node, and returns the rows for that proof.
fn rows_of(user: &User, subject: &Subject) -> anyhow::Result<Vec<Row>> {
    let Subject {
        plugin,
        params,
        input,
        facts,
    } = subject;
    user.write("params.json", params.to_string())?;
    user.write("input.json", input.to_string())?;
    let input = if input.is_null() {
        "--example"
    } else {
        "--params params.json --input input.json"
    };
    let file = format!("{plugin}.proof.json");
    user.run(&format!("prove {plugin} {input} --file {file}"))?
        .text()?;
    let proof = ProofFile::read(user.read(&file)?.as_bytes())?;

    let mut all = Row {
        file,
        facts: BTreeMap::new(),
        passes: true,
    };
    for fact in facts.replace('!', "").split(' ') {
        let name = aureole_proof_file::public_name(fact);
        let input = proof.public_inputs.iter().find(|it| it.name == name);
        let value = input.map_or(&proof.key_digest, |it| &it.values[0]);
        all.facts.insert(fact.to_owned(), Some(value.clone()));
    }
    let mut rows = vec![all.clone()];
    for fact in facts.split(' ') {
        let name = fact.trim_start_matches('!');
        let mut missing = Row {
            passes: name == fact,
            ..all.clone()
        };
        missing.facts.remove(name);
        rows.push(missing);
        let wrong = if name == "key" {
            "a".repeat(64)
        } else {
            "77".to_owned()
        };
        for value in [None, Some(wrong)] {
            let mut row = Row {
                passes: false,
                ..all.clone()
            };
            row.facts.insert(name.to_owned(), value);
            rows.push(row);
        }
    }
    Ok(rows)
}

impl Row {
    /// The key and the expectations as text, in which an unset value is empty.
    fn texts(&self) -> (Option<String>, Vec<Expectation>) {
        let mut facts = self.facts.clone();
        let key = facts.remove("key").map(Option::unwrap_or_default);
        let expect = facts.into_iter().map(|(name, value)| Expectation {
            name,
            value: value.unwrap_or_default(),
        });
        (key, expect.collect())
    }

    fn passes_the_crate(&self, user: &User) -> anyhow::Result<bool> {
        let (key, expect) = self.texts();
        let recipient = Recipient {
            key,
            expect,
            ..Recipient::default()
        };
        let file = ProofFile::read(user.read(&self.file)?.as_bytes())?;
        Ok(aureole_verify::verify(&file, &recipient, &Computed).is_ok_and(|it| it.holds()))
    }

    fn passes_the_command(&self, user: &User) -> anyhow::Result<bool> {
        let (key, expect) = self.texts();
        let mut command = cli::command(&params_dir()?, None, user.path())?;
        // The recipient has made no proof, and so has no keys of their own.
        command.env("AUREOLE_OWN_KEYS", user.path().join("recipient"));
        command
            .args(["verify", &self.file])
            .args(key.map(|key| format!("--key={key}")));
        command.args(
            expect
                .iter()
                .map(|it| format!("--expect={}={}", it.name, it.value)),
        );
        Ok(cli::run(&mut command)?.code == Some(0))
    }

    fn passes_the_node(&self, user: &User) -> anyhow::Result<bool> {
        let mut inputs = self.facts.clone();
        let key = inputs.remove("key");
        let mut request = json!({"file": user.read(&self.file)?, "public_inputs": inputs});
        if let Some(key) = key {
            request["key"] = json!(key);
        }
        let reply = http::post_json(
            user.node()?.url(),
            "/api/v1/proofs/verify:file",
            &request.to_string(),
        )?;
        anyhow::ensure!(reply.status < 500, "{self:?}: {}", reply.status);
        Ok(reply.status == 200 && reply.json()?["valid"] == true)
    }
}

#[tokio::test]
async fn every_verifier_gives_the_same_verdict_when_a_fact_is_missing_unset_or_false()
-> anyhow::Result<()> {
    // The crate needs this variable for Poseidon over BN254, and a running test cannot set it.
    if std::env::var_os("MAX_DEGREE").is_none() {
        let mut again = Command::new(std::env::current_exe()?);
        return circom::succeed(
            again
                .arg("verdicts::every_verifier")
                .env("MAX_DEGREE", "129"),
        )
        .map(drop);
    }
    let user = User::with_real_node()?;
    let spend = "template Main() { signal input secret; signal output merkleRoot <== secret * secret;
        signal output treeSize <== secret + 1; signal output nullifierHash <== merkleRoot * secret; }";
    user.compile("spend", spend, &[])?;
    user.run("plugin build spend.r1cs --compare merkleRoot,treeSize")?
        .text()?;
    let mut rows = Vec::new();
    for subject in subjects() {
        let component = match subject.plugin {
            "spend" => std::fs::read(user.path().join("spend.wasm"))?,
            name => plugin(name)?,
        };
        user.node()?.upload(component).await?;
        rows.extend(rows_of(&user, &subject)?);
    }

    user.write("rows.json", serde_json::to_string(&rows)?)?;
    user.write(
        "verify.html",
        http::get(user.node()?.url(), "/verify")?.body,
    )?;
    let mut script = Command::new(Need::Node.require()?);
    script.arg(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/circom/verdicts.mjs"
    ));
    script.args([
        Need::Browser.require()?,
        Need::Browser.folder(),
        modules("host/verify/page/web"),
    ]);
    let in_javascript = circom::succeed(script.current_dir(user.path()))?;
    let mut in_javascript = serde_json::from_str::<Vec<[bool; 2]>>(&in_javascript)?.into_iter();

    for row in rows {
        let [package, page] = in_javascript.next().context("a row has no verdict")?;
        let offline = [
            row.passes_the_crate(&user)?,
            row.passes_the_command(&user)?,
            package,
            page,
        ];
        assert_eq!(
            offline, [row.passes; 4],
            "the crate, the command, the package, the page: {row:?}"
        );
        // Any tenant can upload a plugin with a first-party name, so a node always asks for the key.
        let on_node = row.passes && row.facts.contains_key("key");
        assert_eq!(row.passes_the_node(&user)?, on_node, "the node: {row:?}");
    }
    Ok(())
}
