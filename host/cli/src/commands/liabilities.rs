//! `aureole liabilities`: proves to each customer that their balance is counted in a total.
//!
//! The command uses only the node's public API. Its folder is all its state, so it goes on where it stopped.

mod amount;
mod list;

use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use aureole_client::Client;
use aureole_client::rest::{TaskRequest, TaskState};
use aureole_liabilities::{
    DECIMALS_MAX, DEPTH_MAX, Input, Node, SUM_BITS, Sibling, SumTree, hash, to_hex,
};
use aureole_proof_file::ProofFile;
use aureole_sdk::ff::PrimeField as _;
use aureole_sdk::{Decimal, Fp, field_element};
use clap::{Args, Subcommand};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde_json::{Value, json};

use self::list::{Customer, Format};
use super::Context;
use crate::{files, print, progress};

/// How long one proof may take, with its time in the node's queue.
const PROOF_WAIT: Duration = Duration::from_secs(3600);

/// How often a line reports progress where no terminal shows a bar.
const REPORT_EVERY: Duration = Duration::from_secs(30);

#[derive(Debug, Subcommand)]
pub(crate) enum Liabilities {
    /// Print the number of accounts in a list, and their total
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
    /// Heading of the column with the accounts' names
    #[arg(long, value_name = "HEADING", default_value = "account")]
    account_column: String,
    /// Heading of the column with the balances
    #[arg(long, value_name = "HEADING", default_value = "balance")]
    balance_column: String,
    /// Decimal places of the smallest unit: 2 for cents, 8 for satoshi
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u32).range(..=i64::from(DECIMALS_MAX)))]
    decimals: u32,
    /// Decimal mark of the balances [default: the one that the list shows]
    #[arg(long, value_name = "MARK")]
    decimal_mark: Option<amount::Mark>,
}

/// A list with its tree.
struct Books {
    customers: Vec<Customer>,
    seed: Fp,
    tree: SumTree,
    decimals: u32,
}

pub(super) async fn run(context: &Context, verb: Liabilities) -> anyhow::Result<()> {
    let (Liabilities::Check(list) | Liabilities::Prove { list, .. }) = &verb;
    let customers = list.read()?;
    let total = customers.iter().map(|customer| customer.balance).sum();
    let mut result =
        json!({"accounts": customers.len(), "total": amount::show(total, list.decimals)});
    if let Liabilities::Prove { out, parallel, .. } = &verb {
        let client = context.client()?;
        let books = Books::new(customers, seed(out)?, list.decimals)?;
        let published = json!({"root": books.root(), "total": result["total"]});
        keep_published(out, &published)?;
        result["root"] = books.root().into();
        result["proved_now"] = prove_all(context, &client, &books, out, *parallel)
            .await?
            .into();
    }
    print::result(context.output, &result, |result| {
        for name in ["accounts", "total", "root"] {
            match &result[name] {
                Value::Null => {}
                Value::String(text) => print::line(format_args!("{name:<9} {text}")),
                number => print::line(format_args!("{name:<9} {number}")),
            }
        }
        if let Liabilities::Prove { out, .. } = &verb {
            let out = out.display();
            print::line(format_args!(
                "publish {out}/published.json, and give each customer only their own file of {out}/customers"
            ));
        }
    })
}

impl List {
    fn read(&self) -> anyhow::Result<Vec<Customer>> {
        let format = Format {
            account_column: &self.account_column,
            balance_column: &self.balance_column,
            decimals: self.decimals,
            mark: self.decimal_mark,
        };
        let read = list::read(&files::text(&self.file)?, &format);
        read.with_context(|| format!("{} is not a list of accounts", self.file.display()))
    }
}

// === impl Books ===

impl Books {
    fn new(customers: Vec<Customer>, seed: Fp, decimals: u32) -> anyhow::Result<Self> {
        let each = customers.iter().zip(0..);
        let leaves = each.map(|(it, index)| {
            Node::leaf(it.account, salt(seed, index), Fp::from_u128(it.balance))
        });
        let tree = SumTree::new(leaves.collect()).with_context(|| {
            format!(
                "a list has at most 2^{DEPTH_MAX} accounts, and a total below 2^{SUM_BITS} units"
            )
        })?;
        Ok(Self {
            customers,
            seed,
            tree,
            decimals,
        })
    }

    fn root(&self) -> String {
        to_hex(self.tree.top().root(self.decimals))
    }

    fn request(&self, customer: &Customer, index: u32) -> anyhow::Result<TaskRequest> {
        let siblings = self.tree.siblings(index).into_iter().map(|node| {
            let (hash, sum) = (to_hex(node.hash), Decimal(node.amount()?));
            Some(Sibling { hash, sum })
        });
        let input = Input {
            account: customer.name.clone(),
            balance: Decimal(customer.balance),
            decimals: self.decimals,
            salt: to_hex(salt(self.seed, index)),
            index,
            siblings: siblings
                .collect::<Option<_>>()
                .context("a sum is too large")?,
        };
        Ok(TaskRequest {
            circuit: None,
            plugin: Some("liabilities".parse()?),
            params: Some(json!({"depth": self.tree.depth()})),
            input: serde_json::to_value(input)?,
            priority: None,
            deadline: None,
        })
    }
}

fn salt(seed: Fp, index: u32) -> Fp {
    hash([seed, Fp::from(u64::from(index))])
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
        "{} has the proofs of another list, or of other --decimals: give -o a new folder",
        out.display()
    );
    Ok(())
}

/// Proves the customers that have no file yet, and returns their number.
async fn prove_all(
    context: &Context,
    client: &Client,
    books: &Books,
    out: &Path,
    parallel: u16,
) -> anyhow::Result<u64> {
    let (all, root) = (books.customers.len() as u64, books.root());
    let path = |customer: &Customer| out.join("customers").join(file_name(&customer.name));
    let missing = books.customers.iter().zip(0..);
    let missing = Vec::from_iter(missing.filter(|(customer, _)| !path(customer).exists()));
    let count = missing.len() as u64;
    let bar = progress::values(context.output, "proving");
    progress::set(&bar, (all - count, all));
    bar.reset_eta();
    let (path, root) = (&path, &root);
    let mut proofs = stream::iter(missing)
        .map(|(customer, index)| async move {
            let proved = prove(client, books.request(customer, index)?, root).await;
            let file = proved.with_context(|| {
                format!(
                    "no proof for line {}; the same command goes on from here",
                    customer.line
                )
            })?;
            write_whole(&path(customer), &file)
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

async fn prove(client: &Client, request: TaskRequest, root: &str) -> anyhow::Result<Vec<u8>> {
    let id = client.submit(&request).await?.id;
    let task = client.wait_task(&id, PROOF_WAIT, |_| {}).await?;
    match (task.state, task.error) {
        (TaskState::Done, _) => {}
        (_, Some(problem)) => bail!("task {id}: {problem}"),
        (state, None) => bail!("task {id} is {state}"),
    }
    let file = client.proof_file(&id).await?;
    let public = ProofFile::read(&file)?.public_inputs;
    ensure!(
        public
            .iter()
            .any(|it| it.name == "root" && it.values == [root]),
        "task {id} has another root than the list: the node's plugin `liabilities` is not Aureole's"
    );
    Ok(file.into())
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
