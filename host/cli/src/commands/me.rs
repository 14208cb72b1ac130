//! `aureole me`: shows the key's tenant and role.

use crate::context::Context;
use crate::print;

/// Asks and prints.
pub(crate) async fn run(context: &Context) -> anyhow::Result<()> {
    let me = context.client()?.me().await?;
    print::result(context.output, &me, print::me)
}
