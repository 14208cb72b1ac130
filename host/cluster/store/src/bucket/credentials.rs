//! An access key that follows its files, so that a rotation needs no restart.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use async_trait::async_trait;
use object_store::CredentialProvider;
use object_store::aws::AwsCredential;
use tokio::sync::Mutex;
use zeroize::Zeroizing;

use super::objects::AccessKey;
use crate::limits::S3_KEY_VALID_FOR;

/// The key, and when its files were last read.
#[derive(Debug)]
pub(super) struct RotatingKey(Mutex<(AccessKey, Instant)>);

// === impl RotatingKey ===

impl RotatingKey {
    pub(super) fn new(key: AccessKey) -> Self {
        Self(Mutex::new((key, Instant::now())))
    }
}

#[async_trait]
impl CredentialProvider for RotatingKey {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let (key, read_at) = &mut *self.0.lock().await;
        if read_at.elapsed() >= S3_KEY_VALID_FOR {
            *read_at = Instant::now();
            // The id becomes a part of a header.
            reload(&mut key.id, key.id_file.as_deref(), |c| {
                c.is_ascii_graphic()
            })
            .await;
            reload(&mut key.secret, key.secret_file.as_deref(), |_| true).await;
        }
        Ok(Arc::new(AwsCredential {
            key_id: key.id.clone(),
            secret_key: key.secret.clone(),
            token: None,
        }))
    }
}

/// Keeps the value if the file is unusable, as it may be in the middle of a rotation.
async fn reload(value: &mut String, file: Option<&Path>, is_allowed: fn(char) -> bool) {
    let Some(file) = file else {
        return;
    };
    let bytes = Zeroizing::new(tokio::fs::read(file).await.unwrap_or_default());
    let text = aureole_text::decode(&bytes).unwrap_or_default();
    let (text, file) = (text.trim_end_matches(['\n', '\r']), file.display());
    if text.is_empty() || !text.chars().all(is_allowed) {
        tracing::warn!(%file, "a file of the object store's key is unreadable, empty or malformed; using its last value");
    } else if text != value {
        tracing::info!(%file, "the object store's key has changed");
        text.clone_into(value);
    }
}
