//! `aureole member`: makes secrets, groups and votes for the plugin `member`, and counts the votes.
//!
//! None of these commands needs a node.

mod ballot;
mod list;
mod tally;
mod tree;

use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use aureole_member::{Input, MemberPath, Poseidon, commitment, to_hex};
use aureole_sdk::{Fp, bn254::Fr, field_element};
use clap::{Args, Subcommand};
use rayon::prelude::*;
use serde_json::json;
use zeroize::Zeroizing;

use self::ballot::Ballot;
use self::tree::Tree;
use super::local;
use crate::bundle::{Chain, Destination};
use crate::context::Context;
use crate::inputs::Inputs;
use crate::output::Output;
use crate::{files, print};

/// Begins a secret's file, so that a secret in a list of commitments is refused.
const PREFIX: &str = "member-secret:";

const HAND_IN: &str = "\
Check that the other members have the same code: a ballot made only for you would reveal your vote.
Then hand in the file anonymously. If you send it by email or chat, the recipient sees how you voted.
A second vote with another choice cancels both.";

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
    /// Compute a group's root, and write each member's path; with a question, also a ballot
    Group {
        /// File with one commitment on each line; `-` reads standard input
        list: PathBuf,
        /// New folder for the paths, one file for each commitment
        #[arg(short = 'o', long = "out", value_name = "DIR")]
        out: PathBuf,
        /// Question of a vote; writes ballot.json into the folder, which is all that voters need
        #[arg(
            long,
            value_name = "TEXT",
            requires = "options",
            conflicts_with = "chain"
        )]
        question: Option<String>,
        /// An answer to the question; give it once for each
        #[arg(
            long = "option",
            value_name = "TEXT",
            requires = "question",
            conflicts_with = "chain"
        )]
        options: Vec<String>,
        /// Chain whose contracts are to verify the proofs
        #[arg(long = "for", value_name = "CHAIN")]
        chain: Option<Chain>,
    },
    /// Prove a vote on this machine; its file does not say who made it, or when
    #[command(
        override_usage = "aureole member vote [OPTIONS] --group <PATH> --scope <NUMBER> --message <NUMBER> --file <FILE> <FILE>\n       \
        aureole member vote [OPTIONS] --ballot <FILE> --option <TEXT> --file <FILE> <FILE>"
    )]
    Vote {
        #[command(flatten)]
        choice: Choice,
        /// File for the vote
        #[arg(long, value_name = "FILE")]
        file: PathBuf,
        /// Chain whose contracts are to verify the proofs
        #[arg(long = "for", value_name = "CHAIN", conflicts_with = "ballot")]
        chain: Option<Chain>,
    },
    /// Count a folder of votes, and name each file that does not count
    #[command(
        override_usage = "aureole member tally [OPTIONS] --group <PATH> --scope <NUMBER> <DIR>\n       \
        aureole member tally [OPTIONS] --ballot <FILE> <DIR>"
    )]
    Tally(tally::Tally),
    /// Print the input for `aureole prove`; it contains the secret
    #[command(
        override_usage = "aureole member input [OPTIONS] --group <PATH> --scope <NUMBER> --message <NUMBER> <FILE>\n       \
        aureole member input [OPTIONS] --ballot <FILE> --option <TEXT> <FILE>"
    )]
    Input(Choice),
}

#[derive(Debug, Args)]
pub(crate) struct Choice {
    /// File with the member's secret
    #[arg(value_name = "FILE")]
    secret: PathBuf,
    /// The organiser's ballot.json
    #[arg(long, value_name = "FILE", conflicts_with_all = ["group", "scope", "message"])]
    ballot: Option<PathBuf>,
    /// Name of one of the ballot's options; leave it out to see them
    #[arg(long, value_name = "TEXT", conflicts_with_all = ["group", "scope", "message"])]
    option: Option<String>,
    /// The group's folder, or the member's own file from it
    #[arg(long, value_name = "PATH", required_unless_present = "ballot")]
    group: Option<PathBuf>,
    /// Number of the vote or claim
    #[arg(long, value_name = "NUMBER", required_unless_present = "ballot")]
    scope: Option<String>,
    /// What the member says: a number or an address
    #[arg(long, value_name = "NUMBER", required_unless_present = "ballot")]
    message: Option<String>,
}

pub(super) async fn run(context: &Context, verb: Member) -> anyhow::Result<()> {
    match verb {
        Member::Identity { secret, chain } => {
            if !secret.exists() {
                create_secret(&secret)
                    .with_context(|| format!("could not write {}", secret.display()))?;
                aureole_operator::private::keep_from_git(&secret);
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
        Member::Group {
            list,
            out,
            question,
            options,
            chain,
        } => match chain {
            Some(Chain::Evm) => group::<Fr>(context, &list, &out, None, &[]),
            None => group::<Fp>(context, &list, &out, question.as_deref(), &options),
        },
        Member::Vote {
            choice,
            file,
            chain,
        } => {
            let (input, ballot) = choice.read()?;
            // Only the earlier version proves for its groups, and their contracts have its key.
            let plugin = match chain {
                None if input.has_bare_root::<Fp>() => "member@0.1.5",
                None => "member",
                Some(Chain::Evm) if input.has_bare_root::<Fr>() => "member-evm@0.1.5",
                Some(Chain::Evm) => "member-evm",
            };
            let input = Inputs::One(serde_json::to_value(input)?);
            let component = aureole_node::first_party_component(plugin)
                .context("this program was built without the feature `evm`")?;
            let to = Destination::file(file);
            local::run(context, component.to_vec(), chain, None, input, &to).await?;
            if let Some(ballot) = ballot.filter(|_| context.output == Output::Text) {
                print::remark(format_args!(
                    "\nquestion  {}\ncode      {}\n{HAND_IN}",
                    ballot.question,
                    ballot.code()
                ));
            }
            Ok(())
        }
        Member::Tally(options) => tally::run(context, &options),
        Member::Input(choice) => {
            // The input is JSON in either format.
            print::result(Output::Json, &choice.read()?.0, |_| {})
        }
    }
}

impl Choice {
    fn read(self) -> anyhow::Result<(Input, Option<Ballot>)> {
        let secret = read_secret(&self.secret)?;
        let ballot = self.ballot.as_deref().map(Ballot::read).transpose()?;
        let input = match &ballot {
            Some(ballot) => Input {
                path: ballot.path(&commitment_of::<Fp>(&secret)?)?,
                secret,
                scope: ballot.scope(),
                message: ballot.message(&self.option.unwrap_or_default())?,
            },
            None => Input {
                path: find_path(&self.group.context("give --group")?, &secret)?,
                secret,
                scope: self.scope.context("give --scope")?,
                message: self.message.context("give --message")?,
            },
        };
        Ok((input, ballot))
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

fn group<F: Poseidon>(
    context: &Context,
    list: &Path,
    out: &Path,
    question: Option<&str>,
    options: &[String],
) -> anyhow::Result<()> {
    let shown = list.display();
    let commitments = list::read::<F>(&files::text(list)?)
        .with_context(|| format!("{shown} is not a list of commitments"))?;
    let (tree, root) = Tree::new(commitments);
    let ballot =
        question.map(|question| Ballot::new(question, options, tree.clone(), root.clone()));
    let ballot = ballot.transpose()?;
    // Paths of an older group must not stay beside the new ones.
    fs::create_dir(out)
        .with_context(|| format!("could not make {}: give -o a new folder", out.display()))?;
    let write = |name: &str, json: String| {
        let file = out.join(format!("{name}.json"));
        fs::write(&file, json + "\n").with_context(|| format!("could not write {}", file.display()))
    };
    let removed = to_hex(F::ZERO);
    let members = tree.commitments().par_iter().enumerate();
    members
        .filter(|(_, commitment)| **commitment != removed)
        .try_for_each(|(index, commitment)| {
            write(commitment, serde_json::to_string(&tree.path(&root, index))?)
        })?;
    let last_index = tree.last_index();
    let mut result = json!({"root": root, "last_index": last_index});
    write("published", format!("{result:#}"))?;
    if let Some(ballot) = &ballot {
        write("ballot", serde_json::to_string(ballot)?)?;
        result["scope"] = ballot.scope().into();
    }
    print::result(context.output, &result, |_| {
        print::line(format_args!("root        {root}"));
        print::line(format_args!("last_index  {last_index}"));
        if let Some(ballot) = &ballot {
            let (file, scope) = (out.join("ballot.json"), ballot.scope());
            print::line(format_args!("ballot      {}", file.display()));
            print::line(format_args!("code        {}", ballot.code()));
            print::line(format_args!(
                "link        https://YOUR-NODE/prove#/vote?ballot={scope}"
            ));
            print::line("Publish the ballot, the code and the link in one place for all members.");
        }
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
