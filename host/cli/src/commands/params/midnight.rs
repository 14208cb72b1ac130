//! `aureole params` for Midnight's ceremony, which has a file for each size.

use std::path::Path;

use anyhow::{Context as _, anyhow};
use aureole_ir::Midnight;
use aureole_node::midnight::Mirror;
use aureole_prover::midnight::{K_SLOW, ParamsDir, Published};
use serde_json::{Value, json};

use super::served;
use crate::cache::imported_dir;
use crate::context::Context;
use crate::{print, progress};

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
    let mirror = mirror.map_or_else(Mirror::from_env, |it| Mirror(it.to_owned()));
    let dir = ParamsDir::within(&folder);
    let largest = Published::all()
        .find(|file| file.k == k)
        .context("the ceremony has no file of that size")?;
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
