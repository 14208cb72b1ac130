//! The files with which a caller proves on its own device: a plugin's component, and a circuit's public parameters.

use std::collections::BTreeMap;
use std::sync::Arc;

use aureole_api::{Problem, codes};
use aureole_ledger::{CircuitId, Digest, Role};
use aureole_verbs::{Blob, Caller, DescribeSetup, DownloadComponent, DownloadSetup};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::{COMPONENT_BYTES_MAX, Desk, Handle, blocking, circuits::usable, storage};

/// A browser proves no larger circuit. The parameters then have 16 MiB over Pasta, 32 over BN254 and 48 over BLS12-381.
const SETUP_K_MAX: u32 = 18;

/// The cache is cleared above this size. All sizes of Pasta and of one ceremony have 96 MiB.
const KEPT_BYTES_MAX: usize = 100 << 20;

/// A gateway holds one part for each download.
const PART_BYTES: usize = 1 << 20;

/// A file's k, and its digest if it is a ceremony's.
type SetupName = (u32, Option<String>);

/// Caches the files of public parameters. Callers that ask for one at the same time share one read.
#[derive(Default)]
pub(crate) struct Setups(Mutex<BTreeMap<SetupName, Arc<OnceCell<Blob>>>>);

impl Setups {
    fn entry(&self, name: SetupName) -> Arc<OnceCell<Blob>> {
        let mut kept = self.0.lock();
        let files = kept.values().filter_map(|file| file.get());
        if files.map(|file| file.bytes.len()).sum::<usize>() > KEPT_BYTES_MAX {
            kept.retain(|known, _| *known == name);
        }
        Arc::clone(kept.entry(name).or_default())
    }
}

// === impl Desk ===

impl Handle<DownloadComponent> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        DownloadComponent { plugin }: DownloadComponent,
    ) -> Result<Blob, Problem> {
        let record = self.plugin_record(caller, &plugin)?;
        usable(&record, &plugin)?;
        // The record is read again, so that the sharing and the settings are of one moment.
        let may_download = self.coordinator.read(|state| {
            state
                .plugin(&record.component)
                .is_some_and(|it| state.may_download(&caller.tenant, it))
        });
        if !may_download && caller.role != Role::Admin {
            let detail = format!("plugin {plugin} is shared with your tenant without its code");
            return Err(Problem::new(codes::plugin::USE_ONLY, detail));
        }
        let digest = record.component;
        let bytes = self.depot.get(&digest, COMPONENT_BYTES_MAX).await;
        let bytes = bytes.map_err(|error| storage(&error, "the component cannot be read"))?;
        Ok(Blob { digest, bytes })
    }
}

impl Handle<DescribeSetup> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        DescribeSetup { circuit }: DescribeSetup,
    ) -> Result<(Digest, usize), Problem> {
        let file = self.setup(caller, &circuit).await?;
        Ok((file.digest, file.bytes.len()))
    }
}

impl Handle<DownloadSetup> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        DownloadSetup { circuit, offset }: DownloadSetup,
    ) -> Result<Blob, Problem> {
        let file = self.setup(caller, &circuit).await?.bytes;
        let mut part = file.slice(offset.min(file.len())..);
        part.truncate(PART_BYTES);
        // A slow download must not keep the whole file in memory after the cache has dropped it.
        hashed(part.to_vec()).await
    }
}

impl Desk {
    /// The file of a circuit's public parameters, if the caller sees the circuit.
    async fn setup(&self, caller: &Caller, id: &CircuitId) -> Result<Blob, Problem> {
        let facts = self.ready_facts(caller, id)?;
        let view = self.circuit_view(&self.circuit_record(caller, id)?).await?;
        let refuse = |why: &str| {
            Err(Problem::new(
                codes::circuit::NO_SETUP,
                format!("circuit {id} {why}"),
            ))
        };
        let k = facts.k;
        if view
            .setup
            .as_ref()
            .is_some_and(|it| it.backend == aureole_api::ceremony::MIDNIGHT)
        {
            return refuse(&format!(
                "is for Midnight: use the published file bls_midnight_2p{k}"
            ));
        }
        if view.is_forgeable() {
            return refuse(
                "was prepared with an unsafe setup: use a node that has the ceremony's file",
            );
        }
        if k > SETUP_K_MAX {
            return refuse(&format!(
                "has k = {k}, and a node serves parameters up to k = {SETUP_K_MAX}: prove on the node"
            ));
        }
        let read = || async {
            hashed(
                self.verifications
                    .params_file(&caller.tenant, &facts)
                    .await?,
            )
            .await
        };
        let entry = self
            .setups
            .entry((k, view.params_digest().map(str::to_owned)));
        entry.get_or_try_init(read).await.cloned()
    }
}

async fn hashed(bytes: Vec<u8>) -> Result<Blob, Problem> {
    blocking(move || Blob {
        digest: Digest::of(&bytes),
        bytes: Bytes::from(bytes),
    })
    .await
}
