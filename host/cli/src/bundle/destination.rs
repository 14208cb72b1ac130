//! Where a command writes a proof: a folder, one file, or a page that verifies itself.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use aureole_proof_file::ProofFile;
use clap::{ArgGroup, Args};

use super::CALLDATA;

#[derive(Debug, Args)]
#[group(skip)]
#[command(group(ArgGroup::new("place").args(["out", "file"])))]
pub(crate) struct Destination {
    /// Folder for the verification bundle
    #[arg(short = 'o', long = "out", value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// One JSON file with all that verification needs; NAME.html is a page that verifies itself
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Leave the circuit out of --file, which then has a few kilobytes. The recipient needs the key file of `aureole
    /// verifying-key export`. For circuits over BN254 or BLS12-381
    #[arg(long, requires = "file", conflicts_with = "out")]
    small: bool,
}

impl Destination {
    /// As `--file` gives it.
    #[cfg(feature = "apps")]
    pub(crate) fn file(path: PathBuf) -> Self {
        Self {
            out: None,
            file: Some(path),
            small: false,
        }
    }

    /// The folder or the file, if the proof is to be written.
    pub(crate) fn path(&self) -> Option<&Path> {
        self.out.as_deref().or(self.file.as_deref())
    }

    fn is_page(&self) -> bool {
        let ending = self.file.as_deref().and_then(Path::extension);
        ending.is_some_and(|it| it.eq_ignore_ascii_case("html") || it.eq_ignore_ascii_case("htm"))
    }

    /// Writes a proof file to `--file`, and makes its folder if that is missing.
    pub(crate) fn write_file(&self, proof_file: &[u8]) -> anyhow::Result<()> {
        let path = self.file.as_deref().context("give --file")?;
        let shrink = || ProofFile::read(proof_file)?.into_small()?.write();
        let small = self.small.then(shrink).transpose()?;
        let proof_file = small.as_ref().map_or(proof_file, String::as_bytes);
        let page = self
            .is_page()
            .then(|| aureole_verify_page::page(Some(proof_file)));
        let bytes = page.as_ref().map_or(proof_file, String::as_bytes);
        let folder = path.parent().map_or(Ok(()), fs::create_dir_all);
        let written = folder.and_then(|()| fs::write(path, bytes));
        written.with_context(|| format!("could not write {}", path.display()))
    }

    /// The lines that say what was written, and how to use it.
    pub(crate) fn advice(&self, has_contract: bool) -> Vec<String> {
        let Some(path) = self.path() else {
            return Vec::new();
        };
        let shown = path.display();
        if self.is_page() {
            return vec![format!("page written; open {shown} in a browser")];
        }
        if self.small {
            return vec![format!(
                "small proof file written; verify it with `aureole verify {shown} --key KEY_FILE`, and write that \
                 file once with `aureole verifying-key export`"
            )];
        }
        let mut lines = vec![format!(
            "bundle written; verify it with `aureole verify {shown}`"
        )];
        if has_contract && self.out.is_some() {
            let calldata = path.join(CALLDATA);
            lines.push(format!(
                "call the contract with the bytes in {}",
                calldata.display()
            ));
        }
        lines
    }
}
