//! `aureole plugin`: commands for plugin authors, and commands that call a node.
//!
//! The arguments of an author's command are in its own file in `commands/plugin`.

use std::path::PathBuf;

use clap::{ArgGroup, Subcommand};

use crate::commands::plugin::{
    build, check, encode, fuzz, inspect, key, layout, new, prove, publish, sign, test, upgrade,
};

#[derive(Debug, Subcommand)]
pub(crate) enum Plugin {
    New(new::New),
    Build(build::Build),
    Upgrade(upgrade::Upgrade),
    Encode(encode::Encode),
    Check(check::Check),
    Test(test::Test),
    Prove(prove::Prove),
    Inspect(inspect::Inspect),
    Layout(layout::Layout),
    // Its file is `audit.toml`, so authors try that name too.
    #[command(alias = "audit")]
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
    List {
        /// Only the plugins that show this signer's public key
        #[arg(long, value_name = "HEX")]
        signer: Option<String>,
    },
    /// Show one plugin: its state, schemas and public inputs
    Show {
        /// NAME for the default version, or NAME@VERSION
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
    /// Choose the version that a plugin's bare name means
    ///
    /// The name then stays with that version, whatever is uploaded later. Choose an earlier one to roll back.
    /// The digest of a plugin that another tenant shares with yours moves the name to that tenant.
    Default {
        /// NAME@VERSION or digest; with --newest, NAME
        plugin: String,
        /// Let the name mean the newest ready release again, even one that is on standby
        #[arg(long)]
        newest: bool,
    },
    /// Share a plugin with other tenants, with its code or for use only
    ///
    /// The tenants can prove and verify with the plugin, and read its circuits. They can also download its code, with
    /// every constant in it, unless you give --use-only.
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
        /// Withhold the code: the tenants can prove only on this cluster. It holds for this version until --with-code
        #[arg(long)]
        use_only: bool,
        /// Let the tenants download the code again, for example to prove in a browser
        #[arg(long, conflicts_with = "use_only")]
        with_code: bool,
    },
    /// Retire a version: it gets no new tasks, and running ones finish
    Retire {
        /// NAME@VERSION
        plugin: String,
    },
}
