//! `aureole member`: makes secrets, groups and inputs for the plugin `member`.
//!
//! These commands only read and write files. `aureole prove` sends the input to a node.

use std::collections::HashMap;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_member::{Group, Input, MemberPath, Poseidon, commitment, to_hex};
use aureole_sdk::{Fp, bn254::Fr, field_element};
use clap::Subcommand;
use serde_json::json;
use zeroize::Zeroizing;

use super::Context;
use crate::bundle::Chain;
use crate::{files, print};

/// Most members in a list: as many as the plugin's default circuit has room for.
const MEMBERS_MAX: usize = 1 << aureole_member::DEPTH_DEFAULT;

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
    /// Print the input for `aureole prove`; it contains the secret
    Input {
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
    },
}

pub(super) fn run(context: &Context, verb: Member) -> anyhow::Result<()> {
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
                print::line(&commitment)
            })
        }
        Member::Group { list, out, chain } => match chain {
            Some(Chain::Evm) => group::<Fr>(context, &list, &out),
            None => group::<Fp>(context, &list, &out),
        },
        Member::Input {
            secret,
            group,
            scope,
            message,
        } => {
            let secret = read_secret(&secret)?;
            let path = find_path(&group, &secret)?;
            let input = Input {
                secret,
                scope,
                message,
                path,
            };
            print::line(serde_json::to_string(&input)?);
            Ok(())
        }
    }
}

fn create_secret(file: &Path) -> anyhow::Result<()> {
    // 31 bytes are below the modulus of both fields.
    let mut secret = Zeroizing::new([0_u8; 31]);
    getrandom::fill(&mut *secret).context("the system returned no random bytes")?;
    let mut file = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(file)?;
    writeln!(file, "{PREFIX}0x{}", hex::encode(*secret))?;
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
    let commitments = read_list::<F>(&files::text(list)?)
        .with_context(|| format!("{shown} is not a list of commitments"))?;
    let group = Group::new(commitments.clone())
        .with_context(|| format!("{shown} is empty: write one commitment on each line"))?;
    // Paths of an older group must not stay beside the new ones.
    fs::create_dir(out)
        .with_context(|| format!("could not make {}: give -o a new folder", out.display()))?;
    for (commitment, path) in commitments.into_iter().zip(group.paths()) {
        let file = out.join(to_hex(commitment) + ".json");
        fs::write(&file, serde_json::to_string(&path)? + "\n")
            .with_context(|| format!("could not write {}", file.display()))?;
    }
    let (root, last_index) = (to_hex(group.root()), group.last_index());
    let result = json!({"root": root, "last_index": last_index});
    print::result(context.output, &result, |_| {
        print::line(format_args!("root        {root}"));
        print::line(format_args!("last_index  {last_index}"));
    })
}

/// Reads one commitment from each line, also as a spreadsheet saves one column.
fn read_list<F: Poseidon>(text: &str) -> anyhow::Result<Vec<F>> {
    let (mut commitments, mut lines) = (Vec::new(), HashMap::new());
    let text = text.replace("\r\n", "\n");
    for (line, number) in text.split(['\n', '\r']).zip(1_usize..) {
        let cell = line.trim_matches(|c: char| c.is_whitespace() || "\",;".contains(c));
        let is_heading = commitments.is_empty() && cell.eq_ignore_ascii_case("commitment");
        if cell.is_empty() || cell.starts_with('#') || is_heading {
            continue;
        }
        let commitment: F =
            field_element("", cell).map_err(|problem| anyhow!("line {number}: {problem}"))?;
        if let Some(first) = lines.insert(commitment.to_repr(), number) {
            bail!("line {number} repeats line {first}: remove one of them");
        }
        ensure!(
            commitments.len() < MEMBERS_MAX,
            "line {number}: a list has at most {MEMBERS_MAX} members; split the group"
        );
        commitments.push(commitment);
    }
    Ok(commitments)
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

#[cfg(test)]
mod tests {
    //! Tests of reading a list.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{Fp, read_list};

    #[test]
    fn a_list_reads_the_same_however_it_was_saved() {
        for text in [
            "1\n0x2",
            "1\r0x2\r",
            "Commitment;\r\n\"1\";\r\n\r\n# new\r\n 0x02 ;\r\n",
        ] {
            assert_eq!(read_list::<Fp>(text).unwrap(), [Fp::from(1), Fp::from(2)]);
        }
    }

    #[test]
    fn a_bad_line_is_named_and_not_shown() {
        for (text, words) in [
            ("1\r\n\r\n0x01", "line 3 repeats line 1"),
            ("1\n7.7E+75", "line 2: "),
            ("member-secret:0x77", "line 1: "),
        ] {
            let refusal = read_list::<Fp>(text).unwrap_err().to_string();
            assert!(
                refusal.contains(words) && !refusal.contains("0x77"),
                "{refusal}"
            );
        }
    }
}
