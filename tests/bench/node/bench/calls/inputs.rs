//! The files and tasks that calls work on.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use aureole_client::rest::{TaskRequest, TaskState};
use aureole_member::{Group, commitment, to_hex};
use aureole_sdk::Fp;
use aureole_tests::circom::Compiler;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::user::{Call, User, wait};

/// Squares a number of 61 bits again and again, with the divisions and range checks that RSA has too.
const SQUARES: &str = r#"pragma circom 2.1.0;
include "bitify.circom";
template Squares(n) {
    signal input seed;
    signal output last;
    signal quotients[n];
    signal values[n + 1];
    var modulus = 2 ** 61 - 1;
    values[0] <== seed;
    for (var i = 0; i < n; i++) {
        quotients[i] <-- values[i] * values[i] \ modulus;
        values[i + 1] <-- values[i] * values[i] % modulus;
        values[i] * values[i] === quotients[i] * modulus + values[i + 1];
        _ <== Num2Bits(61)(quotients[i]);
        _ <== Num2Bits(61)(values[i + 1]);
    }
    last <== values[n];
}
"#;

const MAKE_GROUP: &str =
    "aureole member group list.txt -o $new --question Agreed --option yes --option no &&
    mkdir group && cp $new/ballot.json $new/published.json group";

/// The check makes the public parameters of the circuit's size.
const BUILD: &str = "aureole plugin build squares.r1cs && aureole plugin check squares.wasm";

/// The secret of the first member. Each further member has the next number.
const FIRST_SECRET: u32 = 1_000_003;

/// What a call's folder has. The size counts members, proofs, leaves, accounts, tasks or squarings.
#[derive(Clone, Copy, Debug)]
pub(super) enum Inputs {
    None,
    /// `list.txt`, `group` with a ballot, and the first member's `secret`.
    Members,
    /// The same, and `votes` with a proof of each member in the scope 7.
    Votes,
    /// `proofs`, with a proof of `merkle` for each leaf of a tree with a depth of 32.
    Proofs,
    /// `input.json` and `params.json` for `merkle` with a depth of 32.
    Leaves,
    /// `accounts.csv`.
    Accounts,
    /// No file, but finished tasks on the node that have the size as their label `order`.
    Labels,
    /// `squares.circom` with circom's output, the plugin `squares.wasm`, and `input.json`.
    Circom,
}

impl Inputs {
    /// Makes the folder, unless an earlier row has.
    pub(super) fn prepare(self, user: &User, size: u32) -> anyhow::Result<()> {
        let folder = user.folder(self, size);
        if folder.exists() {
            return Ok(());
        }
        fs::create_dir(&folder)?;
        let write = |name: &str, text: String| fs::write(folder.join(name), text);
        match self {
            Self::None => {}
            Self::Members | Self::Votes => {
                let lines = Vec::from_iter(commitments(size).into_iter().map(to_hex));
                write("list.txt", lines.join("\n"))?;
                write("secret", format!("member-secret:{FIRST_SECRET}"))?;
                user.call(Call::Shell(MAKE_GROUP), self, size)?;
                user.remove_outputs()?;
                if matches!(self, Self::Votes) {
                    write_proofs(user, &folder.join("votes"), &prove_votes(user, size)?)?;
                }
            }
            Self::Proofs => {
                let requests = (0..size).map(|index| {
                    Ok(TaskRequest {
                        params: Some(json!({"depth": 32})),
                        ..request("merkle", leaves(size, index))?
                    })
                });
                write_proofs(user, &folder.join("proofs"), &prove_all(user, requests)?)?;
            }
            Self::Leaves => {
                write("input.json", leaves(size, size - 1).to_string())?;
                write("params.json", json!({"depth": 32}).to_string())?;
            }
            Self::Accounts => {
                let rows = (1..=size).map(|number| format!("customer-{number},{number}.25\n"));
                let rows = String::from_iter(rows);
                write("accounts.csv", format!("account,balance\n{rows}"))?;
            }
            Self::Labels => {
                // No leaf has this index, so the tasks end without the time for a proof.
                let mut request = request("merkle", leaves(1, 1))?;
                request.labels.insert("order".to_owned(), size.to_string());
                user.finish(&vec![request; size as usize])?;
            }
            Self::Circom => {
                let source = format!("{SQUARES}component main = Squares({size});\n");
                write("squares.circom", source)?;
                write("input.json", json!({"seed": "1234567891"}).to_string())?;
                Compiler::USUAL.compile(&folder.join("squares.circom"), &[])?;
                user.call(Call::Shell(BUILD), self, size)?;
            }
        }
        Ok(())
    }
}

/// An input of `merkle`.
pub(super) fn leaves(count: u32, index: u32) -> Value {
    let leaf = |number: u32| format!("0x{}", hex::encode(Sha256::digest(number.to_le_bytes())));
    json!({"leaves": Vec::from_iter((0..count).map(leaf)), "leaf_index": index})
}

/// An input of `member` for each member of a group.
pub(super) fn votes(members: u32) -> anyhow::Result<Vec<Value>> {
    let group = Group::new(commitments(members)).context("the group is empty")?;
    let vote = |(path, secret): (_, u32)| {
        let secret = secret.to_string();
        json!({"secret": secret, "scope": "7", "message": "1", "path": path})
    };
    Ok(group.paths().zip(FIRST_SECRET..).map(vote).collect())
}

/// Has the node prove a vote of each member, and returns the tasks' ids.
pub(super) fn prove_votes(user: &User, members: u32) -> anyhow::Result<Vec<String>> {
    let requests = votes(members)?.into_iter();
    prove_all(user, requests.map(|input| request("member", input)))
}

fn prove_all(
    user: &User,
    requests: impl Iterator<Item = anyhow::Result<TaskRequest>>,
) -> anyhow::Result<Vec<String>> {
    let tasks = user.finish(&requests.collect::<anyhow::Result<Vec<_>>>()?)?;
    for task in &tasks {
        anyhow::ensure!(task.state == TaskState::Done, "{:?}", task.error);
    }
    Ok(tasks.into_iter().map(|task| task.id).collect())
}

fn write_proofs(user: &User, folder: &Path, tasks: &[String]) -> anyhow::Result<()> {
    fs::create_dir(folder)?;
    let client = user.node.client()?;
    for (number, task) in tasks.iter().enumerate() {
        let file = wait(client.proof_file(task))?;
        fs::write(folder.join(format!("{number}.json")), file)?;
    }
    Ok(())
}

fn commitments(members: u32) -> Vec<Fp> {
    let secrets = (FIRST_SECRET..FIRST_SECRET + members).map(u64::from);
    secrets.map(Fp::from).map(commitment).collect()
}

fn request(plugin: &str, input: Value) -> anyhow::Result<TaskRequest> {
    Ok(TaskRequest {
        plugin: Some(plugin.parse()?),
        input,
        ..TaskRequest::default()
    })
}
