//! The commands, one file for each group.

mod admin;
pub(crate) mod apply;
mod circuit;
mod cluster;
mod dev;
mod download;
mod errors;
#[cfg(feature = "evm")]
mod evm;
mod health;
#[cfg(feature = "apps")]
pub(crate) mod liabilities;
mod local;
mod me;
#[cfg(feature = "apps")]
pub(crate) mod member;
pub(crate) mod midnight;
mod migrate;
#[cfg(feature = "evm")]
pub(crate) mod params;
pub(crate) mod plugin;
mod prove;
mod receipts;
pub(crate) mod recorded;
pub(crate) mod restore;
mod reverify;
mod serve;
mod shell;
#[cfg(feature = "apps")]
mod table;
mod task;
#[cfg(feature = "top")]
mod top;
mod unsatisfied;
mod verify;
mod verifying_key;
mod webhook;
mod worker;

use std::process::ExitCode;

use crate::api_key::ApiKey;
use crate::arguments::{Arguments, Command, Plugin};
use crate::context::Context;

/// Runs a command; the exit code is its answer.
pub(crate) async fn run(arguments: Arguments) -> anyhow::Result<ExitCode> {
    let key = ApiKey::new(arguments.key_file, arguments.api_key);
    let context = Context {
        output: arguments.output,
        key: match arguments.command {
            // These have a `--key` too, and may call no node. They would then ignore a `--key-file` with which
            // the user wanted to sign or verify.
            Command::Verify(_)
            | Command::Receipts(_)
            | Command::Plugin(Plugin::Publish(_) | Plugin::Sign(_)) => key.read_flag()?,
            _ => key,
        },
        url: arguments.url,
    };
    match arguments.command {
        Command::Dev(options) => return dev::run(&context, options).await,
        Command::Serve(options) => return serve::run(&context, options).await,
        Command::Migrate(options) => migrate::run(&context, &options).await?,
        Command::Cluster(verb) => cluster::run(&context, verb).await?,
        Command::Apply(options) => return apply::run(&context, options).await,
        Command::Plugin(verb) => return plugin::run(&context, verb).await,
        Command::Circuit(verb) => return circuit::run(&context, verb).await,
        #[cfg(feature = "evm")]
        Command::Params(verb) => params::run(&context, &verb).await?,
        Command::Midnight(verb) => midnight::run(&context, verb).await?,
        Command::Prove(options) => prove::run(&context, options).await?,
        Command::Verify(options) => return verify::run(&context, &options).await,
        Command::Task(verb) => return task::run(&context, verb).await,
        #[cfg(feature = "top")]
        Command::Top(options) => top::run(&context, &options).await?,
        Command::Me => me::run(&context).await?,
        Command::Health => return health::run(&context).await,
        Command::Errors { code } => errors::run(&context, code.as_deref())?,
        Command::Admin(verb) => admin::run(&context, verb).await?,
        Command::Receipts(verb) => return receipts::run(&context, verb).await,
        Command::VerifyingKey(verb) => verifying_key::run(&context, verb).await?,
        Command::Worker(verb) => worker::run(&context, verb).await?,
        Command::Webhook(verb) => return webhook::run(&context, verb).await,
        #[cfg(feature = "apps")]
        Command::Member(verb) => member::run(&context, verb).await?,
        #[cfg(feature = "apps")]
        Command::Liabilities(verb) => liabilities::run(&context, verb).await?,
        Command::Completions { shell } => shell::completions(&context, shell)?,
        Command::Man { folder } => shell::pages(&context, &folder)?,
        Command::Child(_) => anyhow::bail!(
            "only a node starts its child processes; this command is not for manual use"
        ),
    }
    Ok(ExitCode::SUCCESS)
}
