//! Shares large circuits' proving keys and Pasta's large parameters with other workers, through the object store.
//!
//! Before it makes keys, a worker fetches the files that it lacks into the folders where its prover processes look.
//! Afterwards it offers those that it had to make. The coordinators decide which files are handed on.

use std::collections::BTreeSet;
use std::error::Error;
use std::fmt::Debug;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use aureole_prover::KeyFiles;
use aureole_store::{BlobFile, SharedName};
use tokio::sync::Mutex;

use super::{Inner, Provers};
use crate::limits::PARAMS_AT_START_K_MAX;
use crate::message::Size;

/// Moves files between this machine and the other workers. A failure is only logged: the files are made here then.
#[async_trait::async_trait]
pub trait SharedFiles: Debug + Send + Sync {
    /// Fetches the files of the group that this machine lacks.
    async fn fetch(&self, group: &FileGroup);

    /// Offers the group's files under a worker's name, and returns whether that succeeded.
    async fn offer(&self, worker: &str, group: &FileGroup) -> bool;
}

/// This worker's way to the shared files.
#[derive(Debug)]
pub(super) struct Sharing {
    remote: Arc<dyn SharedFiles>,
    worker: String,
    /// Held during a fetch, so that two slots do not fetch one file.
    fetching: Mutex<()>,
    /// The prefixes of the groups that this process has offered.
    offered: Mutex<BTreeSet<String>>,
}

/// The files of a folder whose names begin alike: one circuit's keys, or the parameters for one k.
#[derive(Debug)]
pub struct FileGroup {
    /// Where prover processes look for the files.
    pub folder: PathBuf,
    /// How their names begin.
    pub prefix: String,
    /// The folder's limit, if it has one.
    room: Option<KeyFiles>,
}

// === impl Provers ===

impl Provers {
    /// Shares keys and parameters under this worker's name, if the coordinators allow it.
    pub fn share_files(&self, remote: Arc<impl SharedFiles + 'static>, worker: String) {
        self.inner.sharing.get_or_init(|| Sharing {
            remote,
            worker,
            fetching: Mutex::default(),
            offered: Mutex::default(),
        });
    }
}

// === impl Inner ===

impl Inner {
    /// Fetches the shared files of a circuit that this machine lacks.
    pub(super) async fn fetch_shared(&self, size: &Size) {
        let Some(sharing) = self.sharing.get() else {
            return;
        };
        for group in self.groups(size) {
            if group.here().is_empty() {
                let _turn = sharing.fetching.lock().await;
                sharing.remote.fetch(&group).await;
            }
        }
    }

    /// Offers a circuit's files in the background.
    pub(super) fn offer_shared(self: &Arc<Self>, size: &Size) {
        if self.sharing.get().is_none() {
            return;
        }
        for group in self.groups(size) {
            let inner = Arc::clone(self);
            tokio::spawn(async move {
                if let Some(sharing) = inner.sharing.get() {
                    sharing.offer(group).await;
                }
            });
        }
    }

    fn groups(&self, size: &Size) -> Vec<FileGroup> {
        let params = size.pasta_k.filter(|k| *k > PARAMS_AT_START_K_MAX);
        let params = params.map(|k| FileGroup {
            folder: self.config.params_dir.clone(),
            prefix: format!("halo2-ipa-vesta-k{k}."),
            room: None,
        });
        let has_files = size.is_large && self.config.key_files_bytes > 0;
        let keys = has_files.then(|| FileGroup {
            folder: self.config.keys_dir.clone(),
            prefix: format!("{}-", hex::encode(size.key_prefix.0)),
            room: Some(self.config.key_files()),
        });
        params.into_iter().chain(keys).collect()
    }
}

// === impl Sharing ===

impl Sharing {
    async fn offer(&self, group: FileGroup) {
        let mut offered = self.offered.lock().await;
        if !offered.contains(&group.prefix) && self.remote.offer(&self.worker, &group).await {
            offered.insert(group.prefix);
        }
    }
}

// === impl FileGroup ===

impl FileGroup {
    /// Makes room for a file of so many bytes, then awaits it and puts it into the folder.
    ///
    /// # Errors
    /// If the file does not arrive, or the folder cannot take it.
    pub async fn add(
        &self,
        name: &SharedName,
        bytes: u64,
        file: impl Future<Output = Result<BlobFile, Box<dyn Error + Send + Sync>>>,
    ) -> Result<(), Box<dyn Error + Send + Sync>> {
        if let Some(room) = self.room.clone() {
            tokio::task::spawn_blocking(move || room.make_room(bytes)).await??;
        }
        let (blob, path) = (file.await?, self.folder.join(name.as_str()));
        tokio::task::spawn_blocking(move || aureole_files::write(&path, |to| blob.copy_to(to)))
            .await??;
        Ok(())
    }

    /// Its finished files on this machine.
    #[must_use]
    pub fn here(&self) -> Vec<SharedName> {
        let entries = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        let names = entries.filter_map(|entry| SharedName::new(entry.file_name().to_str()?));
        let is_finished = |name: &str| {
            let extension = name.rsplit('.').next();
            matches!(extension, Some("key" | "params" | "sha256" | "ordinates"))
        };
        names
            .filter(|name| name.as_str().starts_with(&self.prefix) && is_finished(name.as_str()))
            .collect()
    }
}
