//! `aureole params`: the public parameters of a ceremony, which proofs for Ethereum and Midnight need.

mod fetch;
#[cfg(feature = "midnight")]
mod midnight;

use std::path::PathBuf;

use aureole_kzg::{CEREMONIES, CEREMONY, CeremonyName, K_MAX, StoredParams, published_files};
use clap::Subcommand;
use serde_json::{Value, json};

use super::evm;
use crate::context::Context;
use crate::{print, progress};

#[derive(Debug, Subcommand)]
pub(crate) enum Params {
    /// Download the default ceremony's file for circuits of up to 2^K rows, and import it
    ///
    /// An interrupted download continues where it stopped. The file's hash is checked, so any mirror will do.
    Fetch {
        /// The circuit has 2^K rows
        #[arg(value_name = "K", value_parser = clap::value_parser!(u32).range(1..=i64::from(K_MAX)))]
        k: u32,
        /// The address of a folder with the files that `aureole params files` lists [default: https://circom.info, or
        /// for Midnight $MIDNIGHT_PARAM_SOURCE or https://srs.midnight.network]
        #[allow(rustdoc::bare_urls, reason = "it is the text of --help")]
        #[arg(
            long,
            value_name = "URL",
            env = "AUREOLE_PARAMS_MIRROR",
            hide_env_values = true
        )]
        mirror: Option<String>,
        /// Download the files of this ceremony instead, which is the default over BLS12-381
        #[cfg(feature = "midnight")]
        #[arg(long, value_name = "NAME", value_parser = ["midnight"])]
        ceremony: Option<String>,
    },
    /// Check a ceremony's file and keep its parameters for later commands
    ///
    /// FILE is a .ptau file, or parameters as halo2 writes them, of one of `aureole params ceremonies`.
    /// Over BLS12-381, those are Midnight's files `bls_midnight_2pK`.
    /// Parameters for 2^K rows also serve all smaller circuits.
    Import {
        /// The ceremony's file
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Keep only what circuits of up to 2^K rows need [default: all, up to 2^25 rows]
        #[arg(
            short,
            long,
            value_name = "K",
            value_parser = clap::value_parser!(u32).range(1..=i64::from(K_MAX))
        )]
        k: Option<u32>,
        /// Accept a ceremony that is not known, if it has this fingerprint. Its proofs will say so
        #[arg(long, value_name = "FINGERPRINT", value_parser = fingerprint)]
        trust: Option<CeremonyName>,
    },
    /// List the imported parameters
    List,
    /// List the known ceremonies, and how each is known
    Ceremonies,
    /// List the default ceremony's files, with their published hashes
    ///
    /// Download the smallest one that is large enough for your circuits. Any copy will do: `aureole params
    /// import` checks the hash.
    Files,
}

/// Runs the verb.
pub(crate) async fn run(context: &Context, verb: &Params) -> anyhow::Result<()> {
    match verb {
        #[cfg(feature = "midnight")]
        Params::Fetch {
            k,
            mirror,
            ceremony: Some(_),
        } => show(
            context,
            &midnight::fetch(context, *k, mirror.as_deref()).await?,
        ),
        Params::Fetch { k, mirror, .. } => {
            let mirror = mirror.as_deref().unwrap_or("https://circom.info");
            show(context, &fetch::run(context, *k, mirror).await?)
        }
        Params::Ceremonies => ceremonies(context),
        Params::Import { file, k, trust } => {
            let spinner = progress::spinner(context.output, "checking the parameters");
            let imported = evm::for_import()?.import_of(*trust, file, *k);
            spinner.finish_and_clear();
            show(context, &imported?)
        }
        Params::List => {
            let listed = evm::imported()?.list()?.into_iter().map(|stored| {
                let line = format!(
                    "{}  {}  {}",
                    stored.digest,
                    served(stored.k),
                    stored.ceremony
                );
                (document(&stored), line)
            });
            let (documents, lines): (Vec<Value>, Vec<String>) = listed.unzip();
            print::result(context.output, &json!({"params": documents}), |_| {
                lines.iter().for_each(print::line);
                if lines.is_empty() {
                    print::line(
                        "no parameters are imported; circuits of more than 2^8 rows need `aureole params fetch K`",
                    );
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

fn show(context: &Context, stored: &StoredParams) -> anyhow::Result<()> {
    print::result(context.output, &document(stored), |_| {
        let name = stored.ceremony;
        print::line(format_args!("parameters  {}", stored.digest));
        print::line(format_args!("for         {}", served(stored.k)));
        print::line(format_args!("curve       {}", stored.curve));
        print::line(format_args!("ceremony    {}", title(name)));
        if let Some(known) = name.known() {
            print::line(format_args!("known by    {}", known.known_by));
        }
        print::line(format_args!("file        {}", stored.path.display()));
        if !name.is_default() {
            print::line(format_args!(
                "to use it   commands take it if no other ceremony serves a circuit; otherwise add \
                 \"$ceremony\": \"{name}\" to the circuit's parameters"
            ));
        }
    })
}

fn ceremonies(context: &Context) -> anyhow::Result<()> {
    let documents = CEREMONIES.iter().map(|known| {
        json!({
            "name": known.name,
            "curve": known.curve.to_string(),
            "title": known.title,
            "files": known.files,
            "fingerprint": known.fingerprint,
            "known_by": known.known_by,
            "provenance_only": known.provenance_only,
        })
    });
    print::result(
        context.output,
        &json!({"ceremonies": Vec::from_iter(documents)}),
        |_| {
            for known in CEREMONIES {
                print::line(format_args!("{}  {}", known.name, known.title));
                print::line(format_args!("  curve        {}", known.curve));
                print::line(format_args!("  files        {}", known.files));
                print::line(format_args!("  fingerprint  {}", known.fingerprint));
                print::line(format_args!("  known by     {}", known.known_by));
            }
        },
    )
}

fn fingerprint(digits: &str) -> Result<CeremonyName, &'static str> {
    CeremonyName::from_fingerprint(digits).ok_or("a fingerprint has 64 hex digits")
}

fn title(ceremony: CeremonyName) -> &'static str {
    ceremony
        .known()
        .map_or("not a known one: trusted by its fingerprint", |known| {
            known.title
        })
}

fn document(stored: &StoredParams) -> Value {
    json!({
        "digest": stored.digest.to_string(),
        "k": stored.k,
        "curve": stored.curve.to_string(),
        "file": stored.path,
        "ceremony": title(stored.ceremony),
        "ceremony_name": stored.ceremony.to_string(),
    })
}

fn served(k: u32) -> String {
    format!("circuits of up to 2^{k} rows")
}
