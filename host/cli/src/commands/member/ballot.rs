//! The ballot file: a question, its options and the group. `host/cluster/gateway/prove/ballot.js` reads it too.
//!
//! The file has no scope. Each reader computes it from the file, so a vote counts only for the texts that its voter
//! saw.

use std::collections::HashSet;
use std::path::Path;

use anyhow::{Context as _, ensure};
use aureole_member::MemberPath;
use aureole_sdk::{Fp, field_element};
use aureole_verify::BallotTerms;
use serde::{Deserialize, Serialize};

use super::tree::Tree;
use crate::files;

const FORMAT: &str = BallotTerms::FORMAT;

/// A phone must read the file, which has 138 bytes for each member.
const MEMBERS_MAX: usize = 100_000;

/// A voter must be able to read all options.
const OPTIONS_MAX: usize = 100;

/// Characters of the question or of an option: about a phone's screen.
const TEXT_CHARS_MAX: usize = 1000;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Ballot {
    format: String,
    pub(super) question: String,
    /// The first option is the message 1.
    pub(super) options: Vec<String>,
    /// Random, so that old votes do not count when a group is asked the same question again.
    nonce: String,
    pub(super) root: String,
    pub(super) last_index: u32,
    /// With all nodes, the page finds a path without hashing.
    tree: Tree,
}

impl Ballot {
    pub(super) fn new(
        question: &str,
        options: &[String],
        tree: Tree,
        root: String,
    ) -> anyhow::Result<Self> {
        check_size(&tree)?;
        let mut nonce = [0_u8; 16];
        getrandom::fill(&mut nonce).context("the system returned no random bytes")?;
        let tidy = |text: &str| Vec::from_iter(text.split_whitespace()).join(" ");
        let ballot = Self {
            format: FORMAT.to_owned(),
            question: tidy(question),
            options: options.iter().map(|it| tidy(it)).collect(),
            nonce: hex::encode(nonce),
            root,
            last_index: tree.last_index(),
            tree,
        };
        ballot.check_texts()?;
        Ok(ballot)
    }

    pub(super) fn read(file: &Path) -> anyhow::Result<Self> {
        Self::parse(&files::text(file)?).with_context(|| {
            format!(
                "{} is not a valid ballot: give the ballot.json of `aureole member group --question`",
                file.display()
            )
        })
    }

    fn parse(text: &str) -> anyhow::Result<Self> {
        // The parser's message could quote a secret's file that was given by mistake.
        let ballot = serde_json::from_str::<Self>(text).ok();
        let ballot = ballot
            .filter(|it| it.format == FORMAT && hex::decode(&it.nonce).is_ok())
            .with_context(|| format!("it does not have the format {FORMAT}"))?;
        ballot.check_texts()?;
        check_size(&ballot.tree)?;
        let commitments = ballot.tree.commitments().iter();
        let commitments = commitments.map(|text| field_element::<Fp>("a commitment", text));
        let (tree, root) = Tree::new(commitments.collect::<Result<_, _>>()?);
        // A ballot of Aureole 0.2.0 has the tree's own root.
        ensure!(
            tree == ballot.tree
                && [root, tree.top()].contains(&ballot.root)
                && tree.last_index() == ballot.last_index,
            "its tree does not match its list of members"
        );
        Ok(ballot)
    }

    fn check_texts(&self) -> anyhow::Result<()> {
        let check = |name: &str, text: &str| {
            ensure!(
                !text.trim().is_empty()
                    && text.chars().count() <= TEXT_CHARS_MAX
                    && !text.contains(aureole_ir::unprintable),
                "{name} needs 1 to {TEXT_CHARS_MAX} characters, without control characters or marks of direction"
            );
            Ok(())
        };
        check("the question", &self.question)?;
        ensure!(
            (2..=OPTIONS_MAX).contains(&self.options.len()),
            "a ballot needs 2 to {OPTIONS_MAX} options: give --option once for each"
        );
        let mut seen = HashSet::new();
        for (option, number) in self.options.iter().zip(1..) {
            check(&format!("option {number}"), option)?;
            ensure!(
                seen.insert(comparable(option)),
                "option {number} repeats an earlier one: give each its own name"
            );
        }
        Ok(())
    }

    pub(super) fn scope(&self) -> String {
        let terms = BallotTerms {
            nonce: self.nonce.clone(),
            root: self.root.clone(),
            last_index: self.last_index,
            question: self.question.clone(),
            options: self.options.clone(),
        };
        terms.scope()
    }

    /// The scope in groups of five digits, for people to compare.
    pub(super) fn code(&self) -> String {
        let scope = self.scope();
        Vec::from_iter(scope.as_bytes().chunks(5).map(String::from_utf8_lossy)).join(" ")
    }

    /// The message that stands for an option.
    pub(super) fn message(&self, option: &str) -> anyhow::Result<String> {
        let found = self
            .messages()
            .find(|(_, it)| comparable(it) == comparable(option));
        found.map(|(message, _)| message).with_context(|| {
            format!(
                "give --option one of these answers to \"{}\"\n  {}",
                self.question,
                self.options.join("\n  ")
            )
        })
    }

    /// Each option's message and name.
    pub(super) fn messages(&self) -> impl Iterator<Item = (String, &String)> {
        (1_usize..).map(|it| it.to_string()).zip(&self.options)
    }

    pub(super) fn path(&self, commitment: &str) -> anyhow::Result<MemberPath> {
        let index = self
            .tree
            .commitments()
            .iter()
            .position(|it| it == commitment);
        let index = index.context(
            "the ballot does not list this secret: ask the organiser whether your commitment arrived",
        )?;
        Ok(self.tree.path(&self.root, index))
    }
}

/// An option without the differences that a voter would overlook.
fn comparable(option: &str) -> String {
    Vec::from_iter(option.split_whitespace())
        .join(" ")
        .to_lowercase()
}

fn check_size(tree: &Tree) -> anyhow::Result<()> {
    ensure!(
        (1..=MEMBERS_MAX).contains(&tree.commitments().len()),
        "a ballot has 1 to {MEMBERS_MAX} members: a larger group votes with --group and --scope"
    );
    Ok(())
}
