//! A released node with sealed tasks of Midnight, a circuit with the Poseidon transcript, and claims on its object
//! store and its database.
//!
//! The archive leaves out two things that do not compress, and that are put back when it is opened: Midnight's
//! parameters (3 MB), and a table of halo2curves in the plugin for Poseidon (2 MB).

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::rest::TaskState;
use aureole_sdk::bn254::Fr;
use aureole_servers::{Minio, Postgres};
use aureole_store::Digest;
use ff::{Field as _, PrimeField as _};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::stored::{save_objects, store_with_objects};
use super::{Caller, ReleasedData, WEBHOOKS, ethereum};
use crate::midnight::{self, Midnight};
use crate::{KEY, Node, Options, PATIENCE, eventually, fixture, share_code};

/// The ceremonies' files are outside the data. The ledger makes a snapshot after few commands.
const CONFIG: &str = "ceremony_dir = \"params/bn254\"\n[cluster]\nsnapshot_entries = 100\n";

/// It has k = 14. For a smaller circuit, the node would store a second file of parameters.
const CIRCUIT: &str = "zswap-output";

/// The file that has the plugin `power` up to its table, and the one that has the rest.
const POWER: [&str; 2] = ["power.head", "power.tail"];

/// A running node, and the services that it was started with.
#[derive(Debug)]
pub struct SealedNode {
    /// The node.
    pub node: Node,
    minio: Minio,
    archive: String,
    midnight: Midnight,
    _postgres: Postgres,
    _files: TempDir,
}

/// Fills an empty folder with such a node's backup, objects and answers. It needs the fixture `power`.
///
/// # Errors
/// When the node refuses something.
pub async fn record_sealed(kept: &ReleasedData) -> anyhow::Result<()> {
    let mut sealed = SealedNode::new(Minio::start()?)?;
    sealed.node.restart()?;
    let (admin, data) = (sealed.admin(), sealed.node.data_dir());
    let has_moved = || async { Ok(data.join("blobs.moved").exists().then_some(())) };
    eventually("blobs to go to the object store", has_moved).await?;

    // The first sealed task moves to the database, the next two are in the snapshot, and the last is in the log.
    sealed.prove_for_midnight().await?;
    let secrets = admin.remember().await?;
    sealed.node.upload(fixture("power")?).await?;
    sealed.prove_with_poseidon().await?;
    sealed.prove_for_midnight().await?;
    let mut wrong = fs::read(midnight::request(CIRCUIT))?;
    // A byte of the recipient's key, after the request's head.
    wrong[73 + 16] ^= 1;
    let refused = midnight::post(&admin.url, "prove", &wrong);
    ensure!(refused.is_err(), "a request with another key was proved");
    let snapshot = || fs::read(data.join("raft/snapshot")).ok();
    let earlier = snapshot();
    admin.change_until(|| snapshot() != earlier).await?;
    sealed.prove_for_midnight().await?;
    admin.write_down(&secrets, kept.path()).await?;

    sealed.node.stop(Duration::from_secs(60))?;
    // Without the copies on its disk, a later build must read every blob from the store.
    fs::remove_dir_all(data.join("depot"))?;
    fs::create_dir(data.join("depot"))?;
    fs::write(data.join("depot/lock"), "")?;
    fs::remove_file(data.join("code"))?;
    kept.back_up(&[("data".to_owned(), data)], Some(&sealed.archive))?;
    save_objects(&sealed.minio, kept.path())?;
    let power = fixture("power")?;
    for blob in [&sealed.parameters()?, &power] {
        let file = kept
            .path()
            .join("objects")
            .join(key_of(blob).replace('/', "+"));
        fs::remove_file(file).context("the store lacks a blob")?;
    }
    let table = table();
    let start = power.windows(table.len()).position(|bytes| bytes == table);
    let start = start.context("the plugin `power` lacks the table of halo2curves")?;
    fs::write(kept.path().join(POWER[0]), &power[..start])?;
    fs::write(kept.path().join(POWER[1]), &power[start + table.len()..])?;
    ensure!(
        !claims_in(kept.path())?.is_empty(),
        "the store has no claim"
    );
    Ok(())
}

fn key_of(blob: &[u8]) -> String {
    format!("node/blobs/{}", Digest::of(blob))
}

/// The numbers below 2^16, in Montgomery form over BN254.
fn table() -> Vec<u8> {
    let one = Fr::from(2).pow([256]);
    let entries = (0..1 << 16).scan(-one, |entry, _| {
        *entry += one;
        Some(entry.to_repr())
    });
    entries.flatten().collect()
}

/// The claims among the objects that were kept.
fn claims_in(folder: &Path) -> anyhow::Result<Vec<String>> {
    let mut claims = Vec::new();
    for object in folder.join("objects").read_dir()? {
        let key = object?.file_name().display().to_string().replace('+', "/");
        claims.extend(key.contains("/claims/").then_some(key));
    }
    Ok(claims)
}

// === impl SealedNode ===

impl SealedNode {
    /// Starts this build on what [`record_sealed`] kept, as an upgrade does.
    ///
    /// # Errors
    /// When it does not start.
    pub fn open(kept: &ReleasedData) -> anyhow::Result<Self> {
        let mut sealed = Self::new(store_with_objects(kept.path())?)?;
        let [head, tail] = POWER.map(|file| fs::read(kept.path().join(file)));
        for blob in [sealed.parameters()?, [head?, table(), tail?].concat()] {
            let path = format!("{}/{}", Minio::BUCKET, key_of(&blob));
            sealed.minio.request("PUT", &path, &blob)?;
        }
        let data = sealed.node.data_dir();
        fs::remove_dir_all(&data)?;
        kept.put_back(&data.with_file_name(""), Some(&sealed.archive))?;
        share_code(&data)?;
        // The routes would upload this build's plugin `zkir`, and the release's data is first compared as it was.
        sealed.start_with_midnight(false)?;
        Ok(sealed)
    }

    fn start_with_midnight(&mut self, is_on: bool) -> anyhow::Result<()> {
        let config = self.node.data_dir().with_file_name("node.toml");
        let [old, new] = [!is_on, is_on].map(|it| format!("[midnight]\nenabled = {it}"));
        fs::write(&config, fs::read_to_string(&config)?.replace(&old, &new))?;
        self.node.restart()
    }

    /// Checks that new proofs have the old keys, and that the node knows the old claims for its own.
    ///
    /// # Errors
    /// When a proof fails, a key has changed, or an old claim stays.
    pub async fn goes_on(&mut self, kept: &ReleasedData) -> anyhow::Result<()> {
        self.node.stop(PATIENCE)?;
        self.start_with_midnight(true)?;
        let facts = kept.document("facts.json")?;
        let before = facts["seen"]["admin"]["circuits"].as_object();
        let before = before.context("the release had no circuits")?;
        for circuit in [
            self.prove_for_midnight().await?,
            self.prove_with_poseidon().await?,
        ] {
            let key = self.admin().document(&format!("circuits/{circuit}"))?["key_digest"].take();
            let is_old = before.values().any(|it| it["circuit"]["key_digest"] == key);
            ensure!(
                key.is_string() && is_old,
                "{circuit} has another key than in the release"
            );
        }
        let old = claims_in(kept.path())?;
        eventually("the node to replace its old claim", || async {
            let listing = String::from_utf8(self.minio.request("GET", Minio::BUCKET, b"")?)?;
            let stays = old.iter().any(|claim| listing.contains(claim));
            Ok((listing.contains("/claims/") && !stays).then_some(()))
        })
        .await
    }

    /// A node that is configured for these services, has the ceremonies' files, and has not run with them yet.
    fn new(minio: Minio) -> anyhow::Result<Self> {
        let (postgres, files) = (Postgres::start()?, tempfile::tempdir()?);
        let (archive, midnight) = (postgres.database()?, Midnight::files(files.path())?);
        let mut node = Node::start_with(Options {
            config: format!("{CONFIG}{WEBHOOKS}"),
            unlimited: true,
            ..Options::default()
        })?;
        node.kill()?;
        let data = node.data_dir();
        fs::remove_dir_all(&data)?;
        share_code(&data)?;
        ethereum::import(&data.with_file_name("params"))?;
        midnight.import(14, &data.with_file_name("params"))?;
        let config = data.with_file_name("node.toml");
        let sections = [
            fs::read_to_string(&config)?,
            format!("[archive]\nurl = \"{archive}\"\nledger_tasks = 5\n"),
            midnight.section(),
            minio.section("node"),
        ];
        fs::write(config, sections.concat())?;
        Ok(Self {
            node,
            minio,
            archive,
            midnight,
            _postgres: postgres,
            _files: files,
        })
    }

    fn admin(&self) -> Caller {
        Caller {
            url: self.node.url().to_owned(),
            key: KEY.to_owned(),
        }
    }

    fn parameters(&self) -> anyhow::Result<Vec<u8>> {
        Ok(fs::read(self.midnight.folder.join("bls_midnight_2p14"))?)
    }

    /// Sends one request as a wallet does, and returns its task's circuit. The node has Midnight's verifier check the
    /// proof before it answers.
    async fn prove_for_midnight(&self) -> anyhow::Result<String> {
        midnight::ready(self.node.url()).await?;
        let request = fs::read(midnight::request(CIRCUIT))?;
        midnight::post(self.node.url(), "prove", &request)?;
        let task: Value = self.admin().document("tasks?limit=1")?["tasks"][0].take();
        ensure!(task["state"] == "done" && task["proof"].is_null(), "{task}");
        Ok(task["circuit"].as_str().context("no circuit")?.to_owned())
    }

    /// Proves with the fixture `power`, and returns the task's circuit.
    async fn prove_with_poseidon(&self) -> anyhow::Result<String> {
        let client = self.node.client()?;
        let task = client.submit_to("power", &json!({"secret": 2})).await?;
        let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
        ensure!(task.state == TaskState::Done, "{task:?}");
        let task = self.admin().document(&format!("tasks/{}", task.id))?;
        Ok(task["circuit"].as_str().context("no circuit")?.to_owned())
    }
}
