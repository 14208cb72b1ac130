//! A ballot, its members' secrets and a vote, as a release wrote them.

use std::fs;
use std::path::Path;

use anyhow::ensure;

use crate::cli;

fn member(folder: &Path, line: &str) -> anyhow::Result<String> {
    cli::aureole(None, folder, format!("member {line}").split(' '))?.text()
}

fn vote(folder: &Path, name: &str) -> anyhow::Result<()> {
    let line = format!(
        "vote {name}.secret --ballot group/ballot.json --option Oslo --file votes/{name}.json"
    );
    member(folder, &line).map(drop)
}

/// Writes a ballot for two members, and the vote of the first.
///
/// # Errors
/// When a command fails.
pub fn record_ballot(folder: &Path) -> anyhow::Result<()> {
    let list = member(folder, "identity ada.secret")? + &member(folder, "identity bob.secret")?;
    fs::write(folder.join("members.txt"), list)?;
    member(
        folder,
        "group members.txt -o group --question Where? --option Lisbon --option Oslo",
    )?;
    vote(folder, "ada")
}

/// Votes as the second member, and counts.
///
/// # Errors
/// Unless both votes count.
pub fn check_ballot(folder: &Path) -> anyhow::Result<()> {
    vote(folder, "bob")?;
    let tally = member(folder, "tally votes --ballot group/ballot.json")?;
    ensure!(tally.contains("2  Oslo"), "{tally}");
    Ok(())
}
