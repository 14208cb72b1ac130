//! Shares large circuits' proving keys and Pasta's large parameters with other workers, through the object store.
//!
//! Before it makes keys, a worker fetches the files that it lacks into the folders where its prover processes look.
//! Afterwards it offers those that it had to make. The coordinators decide which files are handed on.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use aureole_prover::KeyFiles;
use aureole_store::SharedName;
use tokio::sync::Mutex;

use super::{Inner, Provers};
use crate::ceremony::write;
use crate::limits::PARAMS_AT_START_K_MAX;
use crate::message::Size;
use crate::remote::RemoteBlobs;
use crate::remote::direct::{Failure, noted};

/// This worker's way to the shared files.
#[derive(Debug)]
pub(super) struct Sharing {
    remote: Arc<RemoteBlobs>,
    worker: String,
    /// Held during a fetch, so that two slots do not fetch one file.
    fetching: Mutex<()>,
    /// The prefixes of the groups that this process has offered.
    offered: Mutex<BTreeSet<String>>,
}

/// The files of a folder whose names begin alike: one circuit's keys, or the parameters for one k.
struct Group {
    folder: PathBuf,
    prefix: String,
    /// The folder's limit, if it has one.
    room: Option<KeyFiles>,
}

// === impl Provers ===

impl Provers {
    /// Shares keys and parameters under this worker's name, if the coordinators allow it.
    pub fn share_files(&self, remote: Arc<RemoteBlobs>, worker: String) {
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
            noted("fetch shared keys", sharing.fetch(&group).await);
        }
    }

    /// Offers a circuit's files in the background.
    pub(super) fn offer_shared(self: &Arc<Self>, size: &Size) {
        if self.sharing.get().is_none() {
            return;
        }
        for group in self.groups(size) {
            let inner = Arc::clone(self);
            tokio::spawn(
                async move { noted("share keys", inner.sharing.get()?.offer(&group).await) },
            );
        }
    }

    fn groups(&self, size: &Size) -> Vec<Group> {
        let params = size.pasta_k.filter(|k| *k > PARAMS_AT_START_K_MAX);
        let params = params.map(|k| Group {
            folder: self.config.params_dir.clone(),
            prefix: format!("halo2-ipa-vesta-k{k}."),
            room: None,
        });
        let has_files = size.is_large && self.config.key_files_bytes > 0;
        let keys = has_files.then(|| Group {
            folder: self.config.keys_dir.clone(),
            prefix: format!("{}-", hex::encode(size.key_prefix.0)),
            room: Some(self.config.key_files()),
        });
        params.into_iter().chain(keys).collect()
    }
}

// === impl Sharing ===

impl Sharing {
    async fn fetch(&self, group: &Group) -> Result<(), Failure> {
        if !group.here().is_empty() {
            return Ok(());
        }
        let _turn = self.fetching.lock().await;
        let (here, mut files) = (group.here(), self.remote.offered(&group.prefix).await?);
        files.retain(|file| !here.contains(&file.name));
        for file in files {
            if let Some(room) = group.room.clone() {
                let bytes = file.bytes;
                tokio::task::spawn_blocking(move || room.make_room(bytes)).await??;
            }
            let blob = self.remote.fetch_shared(&file).await?;
            let path = group.folder.join(file.name.as_str());
            tokio::task::spawn_blocking(move || write(&path, |to| blob.copy_to(to))).await??;
            let name = file.name.as_str();
            tracing::info!(name, bytes = file.bytes, "fetched a shared file");
        }
        Ok(())
    }

    async fn offer(&self, group: &Group) -> Result<(), Failure> {
        let mut offered = self.offered.lock().await;
        if offered.contains(&group.prefix) {
            return Ok(());
        }
        let there = self.remote.offered(&group.prefix).await?;
        for name in group.here() {
            if there.iter().all(|file| file.name != name) {
                let shared = self.remote.share(&self.worker, &group.folder, &name);
                shared.await?;
                tracing::info!(name = name.as_str(), "shared a file");
            }
        }
        offered.insert(group.prefix.clone());
        Ok(())
    }
}

// === impl Group ===

impl Group {
    /// Its finished files on this machine.
    fn here(&self) -> Vec<SharedName> {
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
