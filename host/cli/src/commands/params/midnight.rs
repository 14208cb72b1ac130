//! `aureole params` for Midnight's ceremony, which has a file for each size.

use std::{fs, path::Path};

use anyhow::Context as _;
use aureole_ir::Midnight;
use aureole_prover::{
    Error,
    midnight::{K_SLOW, ParamsDir, Published},
};
use serde_json::{Value, json};

use super::{fetch::download, served};
use crate::{commands::Context, print, progress, workbench::imported_dir};

const TITLE: &str = "Midnight's trusted setup over BLS12-381";

pub(super) fn is_its_file(path: &Path) -> bool {
    Published::resembling(path).is_some()
}

pub(super) fn import(context: &Context, path: &Path, k: Option<u32>) -> anyhow::Result<()> {
    let dir = ParamsDir::within(&imported_dir()?);
    let spinner = progress::spinner(context.output, "checking the parameters");
    let imported = dir.import(path, k);
    spinner.finish_and_clear();
    show(context, &dir, imported?)
}

pub(super) async fn fetch(context: &Context, k: u32, mirror: Option<&str>) -> anyhow::Result<()> {
    let folder = imported_dir()?;
    fs::create_dir_all(&folder)
        .with_context(|| format!("could not create {}", folder.display()))?;
    let dir = ParamsDir::within(&folder);
    let largest = Published::all()
        .find(|file| file.k == k)
        .context("the ceremony has no file of that size")?;
    for file in Published::all().filter(|file| (K_SLOW.min(k)..=k).contains(&file.k)) {
        if dir.import(&dir.path(file), None).is_ok() {
            continue;
        }
        let (mirror, name) = (mirror.unwrap_or(Published::SOURCE), file.name());
        let (path, _lock) = download(context, mirror, &name, file.bytes()).await?;
        let imported = match dir.import(&path, Some(file.k)) {
            // After a full disk the download is still good.
            Err(error @ Error::ParamsFile { .. }) => return Err(error.into()),
            other => other.ok(),
        };
        fs::remove_file(&path).with_context(|| format!("could not remove {}", path.display()))?;
        imported.with_context(|| {
            format!(
                "the download is not the published {name} and was removed; try another --mirror"
            )
        })?;
    }
    show(context, &dir, largest)
}

/// A document and a line for each imported file.
pub(super) fn list() -> anyhow::Result<Vec<(Value, String)>> {
    let dir = ParamsDir::within(&imported_dir()?);
    let line = |file: Published| {
        format!(
            "{}  {}  {}",
            file.sha256,
            served(file.k),
            Midnight::CEREMONY
        )
    };
    Ok(dir
        .list()
        .map(|file| (document(&dir, file), line(file)))
        .collect())
}

fn show(context: &Context, dir: &ParamsDir, file: Published) -> anyhow::Result<()> {
    print::result(context.output, &document(dir, file), |_| {
        print::line(format_args!("parameters  {}", file.sha256));
        print::line(format_args!("for         {}", served(file.k)));
        print::line(format_args!("ceremony    {TITLE}"));
        print::line(format_args!("file        {}", dir.path(file).display()));
    })
}

fn document(dir: &ParamsDir, file: Published) -> Value {
    json!({
        "digest": file.sha256,
        "k": file.k,
        "file": dir.path(file),
        "ceremony": TITLE,
        "ceremony_name": Midnight::CEREMONY,
    })
}
