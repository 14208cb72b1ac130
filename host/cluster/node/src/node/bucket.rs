//! Opens a coordinator's object store.

use aureole_store::{Bucket, Depot, DepotError};

use super::StartError;
use aureole_config::Config;

/// The file in the data folder that says that the blobs have moved to an object store.
const RECORD: &str = "blobs.moved";

/// Returns the configured store. The log key names its owner: all members share it, and it survives
/// a restore. A store that is down does not prevent the start, but another cluster's does.
pub(super) async fn open(
    config: &Config,
    log_key: String,
    depot: &Depot,
) -> Result<Option<Bucket>, StartError> {
    let record = config.data_dir.join(RECORD);
    let Some(s3) = &config.depot.s3 else {
        if !record.exists() {
            return Ok(None);
        }
        let detail = format!(
            "depot.s3 is not set, but this cluster's blobs have moved to the object store that {} \
             names: set it as on the other coordinators",
            record.display()
        );
        return Err(DepotError::Misconfigured { detail }.into());
    };
    let bucket = Bucket::new(&s3.resolve()?, log_key, depot.clone(), record)?;
    match bucket.attach().await {
        Err(error @ DepotError::ObjectStore { .. }) => tracing::warn!(
            error = &error as &dyn std::error::Error,
            "starting while the object store is unavailable"
        ),
        attached => attached?,
    }
    Ok(Some(bucket))
}
