//! Applies a `[[ceremony]]`: imports its file into one coordinator's folder, which the cluster then copies.

use std::fs::{self, File};
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use aureole_kzg::{CeremonyName, K_MAX, K_SLOW, ParamsDir};

use super::{Changes, Run, file::Ceremony};
use crate::artifact::Location;

/// The most bytes that are downloaded for each row. A `.ptau` file has 1,152, and other forms have fewer.
const ROW_BYTES_MAX: u64 = 1152;

/// Room for the rest of a file, such as the list of contributions.
const REST_BYTES_MAX: u64 = 16 << 20;

pub(super) async fn apply(run: &Run, entry: &Ceremony) -> anyhow::Result<Changes> {
    let (name, k) = (entry.name.as_str(), entry.k);
    ensure!((1..=K_MAX).contains(&k), "`k` must be from 1 to {K_MAX}");
    let import = importer(name, k)?;
    // A node quickly cuts small parameters from larger ones.
    let serves = |other: &str, size: u32| other == name && (size == k || (k < K_SLOW && size > k));
    if run.options.params_dir.is_none() {
        let imported = run.client.ceremonies().await?.ceremonies;
        if imported.iter().any(|file| serves(&file.name, file.k)) {
            return Ok(Changes::new());
        }
    }
    let folder = run.options.params_dir.as_ref().context(
        "a new ceremony is imported on a coordinator's disk: run this command there, and give its `params_dir` in --params-dir",
    )?;
    ensure!(
        folder.is_dir(),
        "--params-dir {} is not a folder",
        folder.display()
    );
    let folder = folder.join("bn254");
    if folder.exists() {
        let mut kept = aureole_worker_engine::ceremony_files(&folder)?.into_iter();
        if kept.any(|it| serves(&it.ceremony, it.k)) {
            return Ok(Changes::new());
        }
    }
    // Only the import tells whether the file belongs to the ceremony.
    let scratch = run.options.dry_run.then(tempfile::tempdir).transpose()?;
    let folder = scratch
        .as_ref()
        .map_or(folder, |it| it.path().join("bn254"));
    match &entry.source {
        Location::File(path) if !path.is_file() => bail!("there is no file {}", entry.source),
        Location::File(path) => import(&folder, path)?,
        remote => {
            // With a fixed name, the next run replaces what a killed run has left.
            let path = folder.with_file_name(format!("{name}-{k}.part"));
            let file = File::create(&path)
                .with_context(|| format!("could not create {}", path.display()))?;
            let downloaded = remote
                .download(&file, (ROW_BYTES_MAX << k) + REST_BYTES_MAX)
                .await;
            let imported = downloaded.and_then(|()| import(&folder, &path));
            imported.and(fs::remove_file(&path).context("could not remove the download"))?;
        }
    }
    Ok(vec![format!("import {}", entry.source)])
}

/// Checks a file and keeps its parameters. Its arguments are the folder and the file.
type Import = Box<dyn Fn(&Path, &Path) -> anyhow::Result<()>>;

/// The import that accepts only the files of this ceremony.
fn importer(name: &str, k: u32) -> anyhow::Result<Import> {
    let name: CeremonyName = name.parse()?;
    Ok(Box::new(move |folder, file| {
        ParamsDir::open(folder)?.import_of(Some(name), file, Some(k))?;
        Ok(())
    }))
}
