//! `aureole liabilities`: proves to each customer that their balance is counted in a total.
//!
//! The command uses only the node's public API. Its folder is all its state, so it goes on where it stopped.

mod amount;
mod asset_trees;
mod columns;
mod list;
mod sums;

use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use aureole_client::Client;
use aureole_client::rest::{TaskRequest, TaskState, Timestamp, TogetherRequest};
use aureole_proof_file::ProofFile;
use aureole_sdk::{Fp, field_element};
use aureole_verify::known_plugins;
use clap::{Args, Subcommand};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use indicatif::{DecimalBytes, HumanDuration};
use serde_json::{Value, json};

use self::asset_trees::AssetTrees;
use self::list::{Accounts, Customer, Format};
use crate::context::Context;
use crate::{files, print, progress};

/// How long one proof may take, with its time in the node's queue.
const PROOF_WAIT: Duration = Duration::from_secs(3600);

/// How often a line reports progress where no terminal shows a bar.
const REPORT_EVERY: Duration = Duration::from_secs(30);

#[derive(Debug, Subcommand)]
pub(crate) enum Liabilities {
    /// Print the number of accounts in a list, its totals, and the time and space that its proofs need
    Check(List),
    /// Write a proof for each customer; run it again to go on after an interruption
    Prove {
        #[command(flatten)]
        list: List,
        /// Folder for the root, the total and the customers' files
        #[arg(short = 'o', long = "out", value_name = "DIR")]
        out: PathBuf,
        /// Proofs that wait or run on the node at a time
        #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u16).range(1..=1000))]
        parallel: u16,
    },
}

#[derive(Debug, Args)]
pub(crate) struct List {
    /// CSV file with a row for each account; `-` reads standard input
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    format: Format,
    /// Date of the balances, which each proof states: 2027-03-31, or 2027-03-31T23:59:59Z
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    date: Option<String>,
}

pub(super) async fn run(context: &Context, verb: Liabilities) -> anyhow::Result<()> {
    let (Liabilities::Check(list) | Liabilities::Prove { list, .. }) = &verb;
    let accounts = list::read(&files::text(&list.file)?, &list.format)
        .with_context(|| format!("{} is not a list of accounts", list.file.display()))?;
    let date = list.date.as_deref();
    let (mut result, roots, last_line) = match &verb {
        Liabilities::Check(_) => {
            let (mut result, (time, bytes)) = (totals(&accounts, date, &[]), estimate(&accounts));
            result["estimate"] = json!({"core_seconds": time.as_secs(), "bytes": bytes});
            let (time, bytes) = (HumanDuration(time), DecimalBytes(bytes));
            (
                result,
                Vec::new(),
                format!("proofs    about {time} of one core, and {bytes} of files"),
            )
        }
        Liabilities::Prove { out, parallel, .. } => {
            let client = context.client()?;
            let asset_trees = AssetTrees::new(&accounts, date, seed(out)?)?;
            let mut result = totals(&accounts, date, &asset_trees.roots);
            keep_published(out, &result)?;
            result["proved_now"] = prove_all(context, &client, &asset_trees, out, *parallel)
                .await?
                .into();
            let out = out.display();
            let next = format!(
                "publish {out}/published.json, and give each customer only their own file of {out}/customers"
            );
            (result, asset_trees.roots, next)
        }
    };
    result["accounts"] = accounts.customers.len().into();
    print::result(context.output, &result, |_| {
        print::line(format_args!("accounts  {}", accounts.customers.len()));
        for (at, asset) in accounts.assets.iter().enumerate() {
            let total = amount::show(asset.total, asset.decimals);
            let name = print::foreign(asset.name.as_deref().unwrap_or_default());
            print::line(format!("total     {total} {name}").trim_end());
            if let Some(root) = roots.get(at) {
                print::line(format_args!("root      {root}"));
            }
        }
        print::line(&last_line);
    })
}

fn parse_date(text: &str) -> Result<String, &'static str> {
    let is_time = |text: &str| text.parse::<Timestamp>().is_ok();
    match is_time(text) || is_time(&format!("{text}T00:00:00Z")) {
        true => Ok(text.to_owned()),
        false => Err("write it like 2027-03-31, or 2027-03-31T23:59:59Z"),
    }
}

/// With the roots, this is `published.json`. A single asset's values also stand at the top.
fn totals(accounts: &Accounts, date: Option<&str>, roots: &[String]) -> Value {
    let (mut totals, mut named) = (json!({}), Vec::new());
    for (at, asset) in accounts.assets.iter().enumerate() {
        let mut entry = json!({"total": amount::show(asset.total, asset.decimals)});
        if let Some(root) = roots.get(at) {
            entry["root"] = json!(root);
        }
        if accounts.assets.len() == 1 {
            totals = entry.clone();
        }
        if let Some(name) = &asset.name {
            entry["asset"] = json!(name);
            named.push(entry);
        }
    }
    if !named.is_empty() {
        totals["assets"] = named.into();
    }
    if let Some(date) = date {
        totals["date"] = date.into();
    }
    totals
}

/// The time of one core and the bytes for all proofs. The times are from a release build on a Xeon at 2.0 GHz.
fn estimate(accounts: &Accounts) -> (Duration, u64) {
    let files = accounts.customers.len() as u64;
    let balances: u64 = accounts
        .assets
        .iter()
        .map(|it| u64::from(it.accounts))
        .sum();
    let (further, depth) = (balances - files, u64::from(accounts.depth()));
    // From depth 20 on, the circuit has twice the rows.
    let millis = if depth < 20 { 230 } else { 370 };
    let time = Duration::from_millis(millis * files + millis * further * 15 / 100);
    (time, (27_000 + 2_500 * depth) * files + 2_500 * further)
}

/// Reads the secret that all salts come from, or makes it with the folder.
fn seed(out: &Path) -> anyhow::Result<Fp> {
    let (file, customers) = (out.join("seed.secret"), out.join("customers"));
    if !file.exists() {
        ensure!(
            fs::read_dir(out).map_or(true, |mut entries| entries.next().is_none()),
            "{} has files, but no seed.secret: give -o a new folder",
            out.display()
        );
        // 31 bytes are below the field's modulus.
        let mut seed = [0_u8; 31];
        getrandom::fill(&mut seed).context("the system returned no random bytes")?;
        write_whole(&file, format!("0x{}\n", hex::encode(seed)).as_bytes())?;
    }
    fs::create_dir_all(&customers)
        .with_context(|| format!("could not make {}", customers.display()))?;
    for secret in [&file, &customers] {
        aureole_operator::private::keep_from_git(secret);
    }
    let seed = field_element("", files::text(&file)?.trim());
    seed.with_context(|| format!("{} is damaged: give -o a new folder", file.display()))
}

/// Writes root and total, unless the folder has them. The files of two lists must not mix.
fn keep_published(out: &Path, published: &Value) -> anyhow::Result<()> {
    let file = out.join("published.json");
    if !file.exists() {
        return write_whole(&file, format!("{published:#}\n").as_bytes());
    }
    ensure!(
        files::json(&file)? == *published,
        "{} has the proofs of another list, or of other assets, --date or --decimals: give -o a new folder",
        out.display()
    );
    Ok(())
}

/// Proves the customers that have no file yet, and returns their number.
async fn prove_all(
    context: &Context,
    client: &Client,
    asset_trees: &AssetTrees<'_>,
    out: &Path,
    parallel: u16,
) -> anyhow::Result<u64> {
    let all = asset_trees.accounts.customers.len() as u64;
    let path = |customer: &Customer| out.join("customers").join(file_name(&customer.name));
    let missing = asset_trees.accounts.customers.iter();
    let missing = Vec::from_iter(missing.filter(|customer| !path(customer).exists()));
    let count = missing.len() as u64;
    let bar = progress::values(context.output, "proving");
    progress::set(&bar, (all - count, all));
    bar.reset_eta();
    let path = &path;
    let mut proofs = stream::iter(missing)
        .map(|customer| async move {
            let proved = prove(client, asset_trees, customer).await;
            let file = proved.with_context(|| {
                format!(
                    "no proof for line {}; the same command goes on from here",
                    customer.line
                )
            })?;
            write_whole(&path(customer), file.as_bytes())
        })
        .buffer_unordered(parallel.into());
    let mut reported = Instant::now();
    while proofs.try_next().await?.is_some() {
        bar.inc(1);
        if bar.is_hidden() && reported.elapsed() >= REPORT_EVERY {
            print::remark(format_args!("proved {} of {all}", bar.position()));
            reported = Instant::now();
        }
    }
    bar.finish_and_clear();
    Ok(count)
}

/// One file for all of a customer's balances.
async fn prove(
    client: &Client,
    asset_trees: &AssetTrees<'_>,
    customer: &Customer,
) -> anyhow::Result<String> {
    let inputs = customer
        .balances
        .iter()
        .map(|it| asset_trees.input(customer, it));
    let inputs = inputs.collect::<anyhow::Result<Vec<_>>>()?;
    let plugin = Some("liabilities".parse()?);
    let params = Some(json!({"depth": asset_trees.accounts.depth()}));
    let id = match <[Value; 1]>::try_from(inputs) {
        Ok([input]) => {
            let request = TaskRequest {
                plugin,
                params,
                input,
                ..TaskRequest::default()
            };
            client.submit(&request).await?.id
        }
        Err(inputs) => {
            let request = TogetherRequest {
                plugin,
                params,
                inputs,
                ..TogetherRequest::default()
            };
            client.submit_together(&request).await?.id
        }
    };
    let task = client.wait_task(&id, PROOF_WAIT, |_| {}).await?;
    match (task.state, task.error) {
        (TaskState::Done, _) => {}
        (_, Some(problem)) => bail!("task {id}: {problem}"),
        (state, None) => bail!("task {id} is {state}"),
    }
    let mut file = ProofFile::read(&client.proof_file(&id).await?)?;
    // Any tenant can upload a plugin of this name, and no customer's verifier would accept its proofs.
    let circuit = aureole_receipts::Digest::of(&file.circuit.bytes()?).to_string();
    let own = known_plugins().iter().filter(|it| it.name == "liabilities");
    ensure!(
        own.flat_map(|it| &it.circuits)
            .any(|it| it.circuit == circuit),
        "task {id} has an unknown circuit: the node's plugin `liabilities` is not Aureole's"
    );
    let roots = customer
        .balances
        .iter()
        .map(|it| &asset_trees.roots[it.asset]);
    let proved = file.public_inputs.iter().find(|it| it.name == "root");
    ensure!(
        proved.is_some_and(|it| roots.eq(&it.values)),
        "task {id} has another root than the list: the node's plugin `liabilities` is not Aureole's"
    );
    file.attachment = asset_trees.attachment(customer);
    Ok(file.write()?)
}

/// A file's name for any account. Other characters than these are written as in a URL.
fn file_name(account: &str) -> String {
    let mut name = String::new();
    for byte in account.bytes() {
        if byte.is_ascii_alphanumeric() || (b"@.+-_".contains(&byte) && !name.is_empty()) {
            name.push(char::from(byte));
        } else {
            let _ = write!(name, "%{byte:02X}");
        }
    }
    name + ".json"
}

/// Writes a file that only its owner reads. After a crash it is whole or missing.
fn write_whole(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let write = || -> anyhow::Result<()> {
        let folder = path.parent().context("it has no folder")?;
        fs::create_dir_all(folder)?;
        let mut file = tempfile::NamedTempFile::new_in(folder)?;
        file.write_all(bytes)?;
        file.as_file().sync_all()?;
        file.persist(path)?;
        Ok(())
    };
    write().with_context(|| format!("could not write {}", path.display()))
}

#[cfg(test)]
mod tests {
    //! Tests of the customers' files.

    #[test]
    fn no_account_names_a_file_outside_the_folder_or_that_of_another_account() {
        let names = ["ada@example.org", "../a/b", "-rf", "%2Drf", "Zoë"].map(super::file_name);
        let expected = [
            "ada@example.org",
            "%2E.%2Fa%2Fb",
            "%2Drf",
            "%252Drf",
            "Zo%C3%AB",
        ];
        assert_eq!(names, expected.map(|name| format!("{name}.json")));
    }
}
