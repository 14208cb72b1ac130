//! `aureole member`: makes secrets, groups and votes for the plugin `member`, and counts the votes.
//!
//! None of these commands needs a node.

mod list;
mod tally;

use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use aureole_member::{Group, Input, MemberPath, Poseidon, commitment, to_hex};
use aureole_sdk::{Fp, bn254::Fr, field_element};
use clap::{Args, Subcommand};
use serde_json::json;
use zeroize::Zeroizing;

use super::{Context, local};
use crate::bundle::{Chain, Destination};
use crate::inputs::Inputs;
use crate::{files, print};

/// Begins a secret's file, so that a secret in a list of commitments is refused.
const PREFIX: &str = "member-secret:";

#[derive(Debug, Subcommand)]
pub(crate) enum Member {
    /// Print the commitment with which a member joins a group; make the secret if its file is
    /// missing
    Identity {
        /// File with the member's secret
        #[arg(value_name = "FILE")]
        secret: PathBuf,
        /// Chain whose contracts are to verify the proofs
        #[arg(long = "for", value_name = "CHAIN")]
        chain: Option<Chain>,
    },
    /// Compute a group's root, and write each member's path
    Group {
        /// File with one commitment on each line; `-` reads standard input
        list: PathBuf,
        /// New folder for the paths, one file for each commitment
        #[arg(short = 'o', long = "out", value_name = "DIR")]
        out: PathBuf,
        /// Chain whose contracts are to verify the proofs
        #[arg(long = "for", value_name = "CHAIN")]
        chain: Option<Chain>,
    },
    /// Prove a vote on this machine; its file does not say who made it, or when
    Vote {
        #[command(flatten)]
        ballot: Ballot,
        /// File for the vote
        #[arg(long, value_name = "FILE")]
        file: PathBuf,
        /// Chain whose contracts are to verify the proofs
        #[arg(long = "for", value_name = "CHAIN")]
        chain: Option<Chain>,
    },
    /// Count a folder of votes, and name each file that does not count
    Tally(tally::Tally),
    /// Print the input for `aureole prove`; it contains the secret
    Input(Ballot),
}

#[derive(Debug, Args)]
pub(crate) struct Ballot {
    /// File with the member's secret
    #[arg(value_name = "FILE")]
    secret: PathBuf,
    /// The group's folder, or the member's own file from it
    #[arg(long, value_name = "PATH")]
    group: PathBuf,
    /// Number of the vote or claim
    #[arg(long, value_name = "NUMBER")]
    scope: String,
    /// What the member says: a number or an address
    #[arg(long, value_name = "NUMBER")]
    message: String,
}

pub(super) async fn run(context: &Context, verb: Member) -> anyhow::Result<()> {
    match verb {
        Member::Identity { secret, chain } => {
            if !secret.exists() {
                create_secret(&secret)
                    .with_context(|| format!("could not write {}", secret.display()))?;
            }
            let secret = read_secret(&secret)?;
            let commitment = match chain {
                Some(Chain::Evm) => commitment_of::<Fr>(&secret)?,
                None => commitment_of::<Fp>(&secret)?,
            };
            print::result(context.output, &json!({"commitment": commitment}), |_| {
                // Capitals let `group` tell the two kinds apart, and leave the number as it is.
                match chain {
                    Some(Chain::Evm) => print::line(commitment.to_uppercase().replace('X', "x")),
                    None => print::line(&commitment),
                }
            })
        }
        Member::Group { list, out, chain } => match chain {
            Some(Chain::Evm) => group::<Fr>(context, &list, &out),
            None => group::<Fp>(context, &list, &out),
        },
        Member::Vote {
            ballot,
            file,
            chain,
        } => {
            let input = Inputs::One(serde_json::to_value(ballot.input()?)?);
            let plugin = chain.map_or("member", |Chain::Evm| "member-evm");
            let component = aureole_node::first_party_component(plugin)
                .context("this program was built without the feature `evm`")?;
            let to = Destination::file(file);
            local::run(context, component.to_vec(), chain, None, input, &to).await
        }
        Member::Tally(options) => tally::run(context, &options),
        Member::Input(ballot) => {
            print::line(serde_json::to_string(&ballot.input()?)?);
            Ok(())
        }
    }
}

impl Ballot {
    fn input(self) -> anyhow::Result<Input> {
        let secret = read_secret(&self.secret)?;
        Ok(Input {
            path: find_path(&self.group, &secret)?,
            secret,
            scope: self.scope,
            message: self.message,
        })
    }
}

fn create_secret(file: &Path) -> anyhow::Result<()> {
    let secret = loop {
        // 31 bytes are below the modulus of both fields.
        let mut bytes = Zeroizing::new([0_u8; 31]);
        getrandom::fill(&mut *bytes).context("the system returned no random bytes")?;
        let secret = Zeroizing::new(format!("0x{}", hex::encode(*bytes)));
        // One commitment in four is too large for BN254. A group for Ethereum can refuse only those.
        if field_element::<Fr>("", &commitment_of::<Fp>(&secret)?).is_err() {
            break secret;
        }
    };
    let mut file = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(file)?;
    writeln!(file, "{PREFIX}{}", *secret)?;
    Ok(file.sync_all()?)
}

fn read_secret(file: &Path) -> anyhow::Result<String> {
    let text = Zeroizing::new(files::text(file)?);
    let secret = text.trim().strip_prefix(PREFIX).with_context(|| {
        format!(
            "{} is not a member's secret: `aureole member identity NEW_FILE` makes one",
            file.display()
        )
    })?;
    Ok(secret.to_owned())
}

fn commitment_of<F: Poseidon>(secret: &str) -> anyhow::Result<String> {
    Ok(to_hex(commitment::<F>(field_element(
        "the secret",
        secret,
    )?)))
}

fn group<F: Poseidon>(context: &Context, list: &Path, out: &Path) -> anyhow::Result<()> {
    let shown = list.display();
    let commitments = list::read::<F>(&files::text(list)?)
        .with_context(|| format!("{shown} is not a list of commitments"))?;
    let group = Group::new(commitments.clone())
        .with_context(|| format!("{shown} is empty: write one commitment on each line"))?;
    // Paths of an older group must not stay beside the new ones.
    fs::create_dir(out)
        .with_context(|| format!("could not make {}: give -o a new folder", out.display()))?;
    let write = |name: &str, json: String| {
        let file = out.join(format!("{name}.json"));
        fs::write(&file, json + "\n").with_context(|| format!("could not write {}", file.display()))
    };
    for (commitment, path) in commitments.into_iter().zip(group.paths()) {
        if commitment != F::ZERO {
            write(&to_hex(commitment), serde_json::to_string(&path)?)?;
        }
    }
    let (root, last_index) = (to_hex(group.root()), group.last_index());
    let result = json!({"root": root, "last_index": last_index});
    write("published", format!("{result:#}"))?;
    print::result(context.output, &result, |_| {
        print::line(format_args!("root        {root}"));
        print::line(format_args!("last_index  {last_index}"));
    })
}

fn find_path(group: &Path, secret: &str) -> anyhow::Result<MemberPath> {
    let mut file = group.to_owned();
    if group.is_dir() {
        let names = [commitment_of::<Fp>(secret)?, commitment_of::<Fr>(secret)?];
        let mut candidates = names.into_iter().map(|name| group.join(name + ".json"));
        file = candidates.find(|file| file.is_file()).with_context(|| {
            format!(
                "{} has no path for this secret: its commitment must be in the group's list",
                group.display()
            )
        })?;
    }
    let path = serde_json::from_value(files::json(&file)?).ok();
    path.with_context(|| {
        format!(
            "{} is not a path: `aureole member group` writes them",
            file.display()
        )
    })
}
