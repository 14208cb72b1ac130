//! `aureole plugin`: commands for plugin authors, and commands that call a node.
//!
//! The arguments of an author's command are in its own file in `commands/plugin`.

use std::path::PathBuf;

use clap::{ArgGroup, Subcommand};

use crate::commands::plugin::{
    build, check, encode, fuzz, inspect, key, layout, new, prove, publish, sign, test,
};

#[derive(Debug, Subcommand)]
pub(crate) enum Plugin {
    New(new::New),
    Build(build::Build),
    Encode(encode::Encode),
    Check(check::Check),
    Test(test::Test),
    Prove(prove::Prove),
    Inspect(inspect::Inspect),
    Layout(layout::Layout),
    Fuzz(fuzz::Fuzz),
    Publish(publish::Publish),
    Sign(sign::Sign),
    #[command(subcommand)]
    Key(key::Key),
    /// Upload a component and wait for its inspection
    Upload {
        /// WASM component: a file, an HTTPS URL, or `oci://REGISTRY/REPOSITORY:TAG`. The signature beside the file or
        /// in the registry is sent too
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
    /// List the plugins
    List,
    /// Show one plugin: its state, schemas and public inputs
    Show {
        /// NAME for the newest version, or NAME@VERSION
        plugin: String,
    },
    /// Save a plugin's component, for example to prove with it in a browser
    Download {
        /// NAME, NAME@VERSION or digest
        plugin: String,
        /// File to write
        #[arg(short = 'o', long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Share a plugin with other tenants
    #[command(group(ArgGroup::new("whom").required(true)))]
    Share {
        /// NAME, NAME@VERSION or digest
        plugin: String,
        /// Share it with these tenants
        #[arg(long, value_name = "TENANT,...", value_delimiter = ',', group = "whom")]
        with: Vec<String>,
        /// Share it with all tenants; for administrators
        #[arg(long, group = "whom")]
        public: bool,
        /// Stop sharing it
        #[arg(long, group = "whom")]
        private: bool,
    },
    /// Retire a version: it gets no new tasks, and running ones finish
    Retire {
        /// NAME@VERSION
        plugin: String,
    },
}
