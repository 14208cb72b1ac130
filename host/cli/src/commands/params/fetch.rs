//! `aureole params fetch`: downloads a file of the default ceremony and imports it.

use std::fs::{self, File};
use std::path::PathBuf;

use anyhow::Context as _;
use aureole_client::download;
use aureole_kzg::{CeremonyName, Curve, Error, ParamsFault, StoredParams, published_files};

use crate::cache::imported_dir;
use crate::commands::evm;
use crate::context::Context;
use crate::progress;

/// Bytes of a published file for each row.
const ROW_BYTES: u64 = 1152;

/// More than the bytes of a published file beside its rows.
const REST_BYTES: u64 = 1 << 20;

/// Returns parameters for 2^k rows, and downloads them unless they were imported before.
pub(super) async fn run(context: &Context, k: u32, mirror: &str) -> anyhow::Result<StoredParams> {
    let published = published_files().find(|file| file.k >= k);
    let published = published.context("the ceremony has no file of that size")?;
    let (name, k, kept) = (published.name, published.k, evm::for_import()?);
    let hermez = CeremonyName::default_over(Curve::Bn254);
    let mut stored = kept.list()?.into_iter();
    if let Some(stored) = stored.find(|stored| stored.ceremony == hermez && stored.k == k)
        && kept.get(k).is_ok()
    {
        return Ok(stored);
    }
    let (path, _lock) = download(context, mirror, &name, ROW_BYTES << k).await?;

    let spinner = progress::spinner(context.output, "checking the parameters");
    let imported = kept.import_of(Some(hermez), &path, Some(k));
    spinner.finish_and_clear();
    // After a full disk the download is still good.
    if matches!(
        imported,
        Err(Error::Params {
            fault: ParamsFault::Io { .. },
            ..
        })
    ) {
        return Ok(imported?);
    }
    fs::remove_file(&path).with_context(|| format!("could not remove {}", path.display()))?;
    imported.with_context(|| {
        format!("the download is not the published {name} and was removed; try another --mirror")
    })
}

/// Downloads a file of about so many bytes. Other commands leave it alone until the handle is dropped.
async fn download(
    context: &Context,
    mirror: &str,
    name: &str,
    bytes: u64,
) -> anyhow::Result<(PathBuf, tokio::fs::File)> {
    let path = imported_dir()?.join(format!("{name}.part"));
    let file = File::options().create(true).append(true).open(&path);
    let file = file.with_context(|| format!("could not create {}", path.display()))?;
    file.try_lock()
        .with_context(|| format!("another command is downloading {name}"))?;
    let mut file = tokio::fs::File::from_std(file);

    let url = format!("{}/{name}", mirror.trim_end_matches('/'));
    let bar = progress::bytes(context.output, bytes, name);
    let show = |done, total| progress::set(&bar, (done, total));
    let downloaded = download::resume(&url, &mut file, bytes + REST_BYTES, show).await;
    bar.finish_and_clear();
    downloaded.with_context(|| {
        format!(
            "could not download {name}; run the command again to continue, or give another --mirror"
        )
    })?;
    Ok((path, file))
}
