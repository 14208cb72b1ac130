//! `aureole member tally`: counts a folder of votes. Anybody may have sent a file, so none ends the count.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_ir::{CheckedCircuit, parse_element};
use aureole_proof_file::ProofFile;
use aureole_prover::ParamsDir;
use aureole_verify::{
    Cause, Error, Options, Parameters, PastaParams, Recipient, Request, Trust, Verdict, verify_many,
};
use clap::Args;
use rayon::prelude::*;
use serde_json::json;

use super::ballot::Ballot;
use crate::bundle::{self, Bundle};
use crate::cache::{or_temporary, params_dir};
use crate::commands::verify::{batches, offline::published};
use crate::context::Context;
use crate::print;

const FOREIGN: &str = "its key is not that of Aureole's own plugin `member`";

#[derive(Debug, Args)]
pub(crate) struct Tally {
    /// Folder with a file for each vote
    #[arg(value_name = "DIR")]
    votes: PathBuf,
    /// The ballot.json that the members voted with
    #[arg(long, value_name = "FILE", conflicts_with_all = ["group", "scope"])]
    ballot: Option<PathBuf>,
    /// The group's folder, or any file from it
    #[arg(long, value_name = "PATH", required_unless_present = "ballot")]
    group: Option<PathBuf>,
    /// Number of the vote
    #[arg(long, value_name = "NUMBER", required_unless_present = "ballot")]
    scope: Option<String>,
}

struct VoteParameters(ParamsDir);

pub(super) fn run(context: &Context, options: &Tally) -> anyhow::Result<()> {
    let ballot = options.ballot.as_deref().map(Ballot::read).transpose()?;
    let (group, scope) = match (&ballot, &options.group, &options.scope) {
        (Some(ballot), ..) => {
            let group = json!({"root": ballot.root, "last_index": ballot.last_index});
            (group.to_string().parse()?, ballot.scope())
        }
        (None, Some(group), Some(scope)) => (published(group)?, scope.clone()),
        _ => bail!("give --ballot, or --group and --scope"),
    };
    parse_element(&scope).context("--scope is not a number")?;
    let recipient = Recipient {
        expect: vec![format!("scope={scope}").parse()?],
        ..Recipient::default()
    };
    let mut checks = Options::default();
    checks.published = Some(group);
    // Only Aureole's own circuits are exempt from this limit, and no other can count.
    checks.max_work = Some(1);
    let parameters = VoteParameters(ParamsDir::open(or_temporary(params_dir())?)?);
    let files = fs::read_dir(&options.votes).and_then(|all| all.map(|it| Ok(it?.path())).collect());
    let mut files: Vec<PathBuf> =
        files.with_context(|| format!("could not read the folder {}", options.votes.display()))?;
    files.sort();

    let votes = batches::of(&files, context.output, "counting")
        .flat_map(|batch| read_votes(batch, &recipient, &checks, &parameters));
    let mut votes = Vec::from_iter(votes);
    if let Some(ballot) = &ballot {
        reject_spoiled(ballot, &mut votes);
    }

    let (mut counts, mut counted) = (BTreeMap::<String, u64>::new(), HashMap::new());
    let mut left_out = Vec::new();
    for (file, vote) in files.iter().zip(votes) {
        let name = file.display().to_string();
        match vote {
            Ok([nullifier, _]) if let Some(first) = counted.get(&nullifier) => {
                left_out.push((name, format!("the same member voted in {first}")));
            }
            Ok([nullifier, message]) => {
                counted.insert(nullifier, name);
                *counts.entry(message).or_default() += 1;
            }
            Err(error) => left_out.push((name, format!("{error:#}"))),
        }
    }

    let named = left_out
        .iter()
        .map(|(file, reason)| json!({"file": file, "reason": reason}));
    let mut result =
        json!({"votes": counts, "counted": counted.len(), "left_out": Vec::from_iter(named)});
    let mut rows = Vec::from_iter(counts.iter().map(|(message, count)| (message, *count)));
    if let Some(ballot) = &ballot {
        let count = |message: &str| counts.get(message).copied().unwrap_or(0);
        rows = ballot
            .messages()
            .map(|(message, name)| (name, count(&message)))
            .collect();
        result["question"] = json!(ballot.question);
        result["scope"] = json!(scope);
        result["options"] = rows
            .iter()
            .map(|(name, votes)| json!({"name": name, "votes": votes}))
            .collect();
    }
    print::result(context.output, &result, |_| {
        for (file, reason) in &left_out {
            print::line(print::foreign(format!("left out  {file}: {reason}")));
        }
        print::line(format_args!(
            "counted {} of {} files",
            counted.len(),
            files.len()
        ));
        match &ballot {
            Some(ballot) => {
                print::line(format_args!("question  {}", ballot.question));
                print::line(format_args!("code      {}", ballot.code()));
                print::line("  votes  option");
            }
            None => print::line("  votes  message"),
        }
        for (name, count) in &rows {
            print::line(format_args!("{count:>7}  {name}"));
        }
    })
}

/// Rejects a vote for no option, and all votes of a member who chose several. A vote has no time, so otherwise the
/// files' names would decide, and the organiser chooses those.
fn reject_spoiled(ballot: &Ballot, votes: &mut [anyhow::Result<[String; 2]>]) {
    let mut choices = HashMap::<String, HashSet<String>>::new();
    for [nullifier, message] in votes.iter().flatten().cloned() {
        choices.entry(nullifier).or_default().insert(message);
    }
    for vote in votes {
        let Ok([nullifier, message]) = &*vote else {
            continue;
        };
        if ballot.messages().all(|(it, _)| it != *message) {
            *vote = Err(anyhow!("the ballot has no option {message}"));
        } else if choices[nullifier].len() > 1 {
            *vote = Err(anyhow!("the same member also voted for another option"));
        }
    }
}

/// Verifies a batch of files together, and returns the vote of each.
fn read_votes(
    paths: &[PathBuf],
    recipient: &Recipient,
    options: &Options,
    parameters: &VoteParameters,
) -> Vec<anyhow::Result<[String; 2]>> {
    let files: Vec<_> = paths.par_iter().map(|path| read_file(path)).collect();
    let requests = files.iter().flatten().map(|file| Request {
        file,
        recipient,
        options,
    });
    let mut results = verify_many(&Vec::from_iter(requests), parameters).into_iter();
    let votes = files.into_iter().map(|file| {
        file?;
        vote(results.next().context("it got no verdict")?)
    });
    votes.collect()
}

fn read_file(path: &Path) -> anyhow::Result<ProofFile> {
    match path.is_file() {
        true => bundle::file::read_compressed(path),
        false => Ok(Bundle::read(path)?.into_file()),
    }
}

/// The nullifier and the message of a vote that is valid in this group and scope.
fn vote(result: Result<Verdict, Error>) -> anyhow::Result<[String; 2]> {
    let verdict = match result {
        Err(Error::Work { .. }) => bail!(FOREIGN),
        verdict => verdict?,
    };
    ensure!(verdict.trust == Trust::FirstParty, FOREIGN);
    if let Some(reason) = verdict.reason {
        bail!(reason.message);
    }
    let [input] = verdict.inputs.as_slice() else {
        bail!("it has several votes in one proof");
    };
    let value = |name: &str| {
        let found = input.iter().find(|it| it.name == name);
        found
            .map(|it| it.values.concat())
            .context("it is not a vote")
    };
    Ok([value("nullifier")?, value("message")?])
}

impl Parameters for VoteParameters {
    fn pasta(&self, circuit: &CheckedCircuit) -> Result<Arc<PastaParams>, Cause> {
        Ok(self.0.get(circuit.shape().k)?)
    }
}
