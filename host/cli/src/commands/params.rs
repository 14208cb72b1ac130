//! `aureole params`: the public parameters of a ceremony, which proofs for Ethereum need.

use std::path::PathBuf;

use aureole_kzg::{CEREMONY, K_MAX, StoredParams, published_files};
use clap::Subcommand;
use serde_json::{Value, json};

use super::{Context, evm};
use crate::{print, progress};

#[derive(Debug, Subcommand)]
pub(crate) enum Params {
    /// Check a ceremony's file and keep its parameters for later commands
    ///
    /// FILE is one that `aureole params files` lists, or the same parameters as halo2 writes them. Parameters
    /// for 2^K rows also serve all smaller circuits.
    Import {
        /// The ceremony's file
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Keep only what circuits of up to 2^K rows need [default: all, up to 2^18 rows]
        #[arg(
            short,
            long,
            value_name = "K",
            value_parser = clap::value_parser!(u32).range(1..=i64::from(K_MAX))
        )]
        k: Option<u32>,
    },
    /// List the imported parameters
    List,
    /// List the ceremony's files, with their published hashes
    ///
    /// Download the smallest one that is large enough for your circuits. Any copy will do: `aureole params
    /// import` checks the hash.
    Files,
}

/// Runs the verb.
pub(crate) fn run(context: &Context, verb: &Params) -> anyhow::Result<()> {
    match verb {
        Params::Import { file, k } => {
            let spinner = progress::spinner(context.output, "checking the parameters");
            let imported = evm::imported()?.import(file, *k);
            spinner.finish_and_clear();
            let imported = imported?;
            let mut document = document(&imported);
            document["ceremony"] = CEREMONY.into();
            print::result(context.output, &document, |_| {
                print::line(format_args!("parameters  {}", imported.digest));
                print::line(format_args!("for         {}", served(imported.k)));
                print::line(format_args!("ceremony    {CEREMONY}"));
                print::line(format_args!("file        {}", imported.path.display()));
            })
        }
        Params::List => {
            let listed = evm::imported()?.list()?;
            let documents: Vec<Value> = listed.iter().map(document).collect();
            print::result(context.output, &json!({"params": documents}), |_| {
                for stored in &listed {
                    print::line(format_args!("{}  {}", stored.digest, served(stored.k)));
                }
                if listed.is_empty() {
                    print::line("no parameters; import some with `aureole params import FILE`");
                }
            })
        }
        Params::Files => {
            let files: Vec<Value> = published_files()
                .map(|file| json!({"name": file.name, "k": file.k, "blake2b": file.blake2b}))
                .collect();
            let document = json!({"ceremony": CEREMONY, "files": files});
            print::result(context.output, &document, |_| {
                print::line(CEREMONY);
                for file in published_files() {
                    print::line(format_args!("{}  {}", file.name, served(file.k)));
                    print::line(format_args!("  BLAKE2b {}", file.blake2b));
                }
            })
        }
    }
}

fn document(stored: &StoredParams) -> Value {
    json!({"digest": stored.digest.to_string(), "k": stored.k, "file": stored.path})
}

fn served(k: u32) -> String {
    format!("circuits of up to 2^{k} rows")
}
