//! `aureole params fetch` for Midnight's ceremony, which has a file for each size.

use anyhow::{Context as _, anyhow};
use aureole_kzg::StoredParams;
use aureole_node::midnight::Mirror;
use aureole_prover::midnight::{K_SLOW, ParamsDir, Published};

use crate::cache::imported_dir;
use crate::commands::evm;
use crate::context::Context;
use crate::progress;

/// Returns the parameters for 2^k rows. The smaller sizes that are slow to cut come with them.
pub(super) async fn fetch(
    context: &Context,
    k: u32,
    mirror: Option<&str>,
) -> anyhow::Result<StoredParams> {
    let folder = imported_dir()?;
    let mirror = mirror.map_or_else(Mirror::from_env, |it| Mirror(it.to_owned()));
    let dir = ParamsDir::within(&folder);
    let largest = Published::of(k).context("the ceremony has no file of that size")?;
    for file in Published::all().filter(|file| (K_SLOW.min(k)..=k).contains(&file.k)) {
        if dir.import(&dir.path(file), None).is_ok() {
            continue;
        }
        let bar = progress::bytes(context.output, file.bytes(), &file.name());
        let show = |done, total| progress::set(&bar, (done, total));
        let fetched = mirror.fetch_params(&folder, file.k, show).await;
        bar.finish_and_clear();
        fetched
            .map_err(|error| anyhow!("{error}; run the command again, or give another --mirror"))?;
    }
    let mut kept = evm::for_import()?.list()?.into_iter();
    kept.find(|stored| stored.digest.0 == largest.digest())
        .context("the imported file is gone")
}
