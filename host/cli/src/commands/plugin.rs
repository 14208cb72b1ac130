//! `aureole plugin`: commands for plugin authors, one file each, and commands that call a node.

mod accumulator;
mod audit;
pub(crate) mod build;
pub(crate) mod check;
mod checkout;
mod circom_files;
pub(crate) mod encode;
pub(crate) mod examples;
pub(crate) mod fuzz;
pub(crate) mod inspect;
pub(crate) mod key;
pub(crate) mod layout;
pub(crate) mod new;
mod pin;
pub(crate) mod prove;
pub(crate) mod publish;
pub(super) mod registry;
mod sdk;
pub(crate) mod sign;
pub(crate) mod source;
pub(crate) mod test;
pub(crate) mod upgrade;

use std::process::ExitCode;

use aureole_client::rest::Sharing;

use crate::arguments::Plugin;
use crate::context::Context;

/// Runs the verb; the exit code is its answer.
pub(crate) async fn run(context: &Context, verb: Plugin) -> anyhow::Result<ExitCode> {
    match verb {
        Plugin::New(options) => new::run(context, options)?,
        Plugin::Build(options) => build::run(context, &options).await?,
        Plugin::Upgrade(options) => return upgrade::run(context, options).await,
        Plugin::Encode(options) => encode::run(context, &options)?,
        Plugin::Check(options) => return check::run(context, &options).await,
        Plugin::Test(options) => return test::run(context, &options).await,
        Plugin::Prove(options) => prove::run(context, &options).await?,
        Plugin::Inspect(options) => inspect::run(context, &options).await?,
        Plugin::Layout(options) => layout::run(context, &options).await?,
        Plugin::Fuzz(options) => return fuzz::run(context, &options).await,
        Plugin::Publish(options) => publish::run(context, &options).await?,
        Plugin::Sign(options) => sign::run(context, &options)?,
        Plugin::Key(verb) => key::run(context, &verb)?,
        Plugin::Upload { files } => registry::upload(context, &files).await?,
        Plugin::List { signer } => registry::list(context, signer.as_deref()).await?,
        Plugin::Default { plugin, newest } => registry::default(context, &plugin, newest).await?,
        Plugin::Show { plugin } => registry::show(context, &plugin).await?,
        Plugin::Download { plugin, out } => {
            super::download::component(context, &plugin, &out).await?
        }
        Plugin::Share {
            plugin,
            with,
            public,
            private: _,
            use_only,
            with_code,
        } => {
            let sharing = match (public, with) {
                (true, _) => Sharing::Public,
                (false, with) if with.is_empty() => Sharing::Private,
                (false, with) => Sharing::Shared { with },
            };
            let use_only = (use_only || with_code).then_some(use_only);
            registry::share(context, &plugin, &sharing, use_only).await?;
        }
        Plugin::Retire { plugin } => registry::retire(context, &plugin).await?,
    }
    Ok(ExitCode::SUCCESS)
}
