//! Gives workers addresses of blobs, and of the files that they share.
//!
//! ```text
//! PREFIX/keys/NAME.DIGEST          a shared file
//! PREFIX/keys/NAME.DIGEST+WORKER   that worker made a file with this name and digest
//! ```
//!
//! An address for writing is signed together with the digest, and the store compares the bytes with
//! it. So a worker cannot replace an object with other bytes. Not every store compares, so each process
//! tries wrong bytes before it gives out such an address.

use std::collections::BTreeMap;
use std::io::Cursor;
use std::time::SystemTime;

use aureole_ledger::Digest;
use futures::TryStreamExt as _;

use super::address::Address;
use super::inventory::is_older;
use super::objects::Object;
use super::{Bucket, failed, key};
use crate::depot::DepotError;
use crate::limits::{DIRECT_PUT_BYTES_MAX, SHARED_KEPT_FOR, SHARED_NAME_BYTES_MAX};

const SHARED: &str = "keys";
const PROBE: &str = "probe";

/// The name of a shared file. It is safe as a part of a path and of an object's key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SharedName(String);

/// A file that a worker has put into the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SharedFile {
    /// Its name on a worker's disk.
    pub name: SharedName,
    /// Its digest.
    pub digest: Digest,
    /// Its length.
    pub bytes: u64,
    /// The number of workers that made a file with this name and digest.
    pub makers: usize,
}

// === impl SharedName ===

impl SharedName {
    /// Accepts `STEM.EXTENSION` of letters, digits and `-`.
    #[must_use]
    pub fn new(name: &str) -> Option<Self> {
        let (stem, extension) = name.split_once('.')?;
        let is_plain = |part: &str| {
            !part.is_empty() && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
        };
        let is_valid = name.len() <= SHARED_NAME_BYTES_MAX && is_plain(stem) && is_plain(extension);
        is_valid.then(|| Self(name.to_owned()))
    }

    /// The name.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether it names a proving key. Other shared files are public parameters.
    #[must_use]
    pub fn is_key(&self) -> bool {
        self.0.rsplit('.').next() == Some("key")
    }

    fn key(&self, digest: &Digest) -> String {
        format!("{SHARED}/{}.{digest}", self.0)
    }
}

// === impl Bucket ===

impl Bucket {
    /// An address for reading a blob. The blob may be missing.
    ///
    /// # Errors
    /// [`DepotError::ObjectStore`], [`DepotError::Misconfigured`].
    pub async fn address_to_get(&self, digest: &Digest) -> Result<Address, DepotError> {
        self.sign_get(&key(digest)).await
    }

    /// An address for storing a blob with this digest and length.
    ///
    /// # Errors
    /// [`DepotError::TooLarge`], [`DepotError::ObjectStore`], and [`DepotError::Misconfigured`] if the store
    /// would take other bytes.
    pub async fn address_to_put(&self, digest: &Digest, bytes: u64) -> Result<Address, DepotError> {
        self.sign_put(&key(digest), digest, bytes).await
    }

    /// The shared files whose names begin with `prefix`.
    ///
    /// # Errors
    /// As [`Self::address_to_get`].
    pub async fn shared(&self, prefix: &str) -> Result<Vec<SharedFile>, DepotError> {
        let objects = self.list_shared().await?;
        let mut makers = BTreeMap::<&str, usize>::new();
        for (file, _worker) in objects.iter().filter_map(|it| it.name.split_once('+')) {
            *makers.entry(file).or_default() += 1;
        }
        let files = objects.iter().filter(|it| it.name.starts_with(prefix));
        let files = files.filter_map(|object| {
            let (name, digest) = object.name.rsplit_once('.')?;
            Some(SharedFile {
                name: SharedName::new(name)?,
                digest: digest.parse().ok()?,
                bytes: object.bytes,
                makers: makers.get(&*object.name).copied().unwrap_or(0),
            })
        });
        Ok(files.collect())
    }

    /// An address for reading a shared file.
    ///
    /// # Errors
    /// As [`Self::address_to_get`].
    pub async fn address_of_shared(&self, file: &SharedFile) -> Result<Address, DepotError> {
        self.sign_get(&file.name.key(&file.digest)).await
    }

    /// Notes that a worker has made a file. Returns an address for storing it, if the store lacks it.
    ///
    /// # Errors
    /// As [`Self::address_to_put`].
    pub async fn share(
        &self,
        worker: &str,
        name: &SharedName,
        digest: &Digest,
        bytes: u64,
    ) -> Result<Option<Address>, DepotError> {
        let (objects, key) = (self.objects().await?, name.key(digest));
        let address = self.sign_put(&key, digest, bytes).await?;
        // MinIO takes 255 bytes between two slashes.
        let mark = format!("{key}+{:.16}", Digest::of(worker.as_bytes()).to_string());
        let marked = objects.put(&mark, "\n".into()).await;
        marked.map_err(failed("write a mark"))?;
        Ok(self.put_at(&key).await?.is_none().then_some(address))
    }

    /// Removes old shared files. Workers make them again if they are still needed.
    pub(super) async fn expire_shared(&self, now: SystemTime) -> Result<(), DepotError> {
        for object in self.list_shared().await? {
            if is_older(object.put_at, SHARED_KEPT_FOR, now) {
                let key = format!("{SHARED}/{}", object.name);
                let deleted = self.objects().await?.delete(&key).await;
                deleted.map_err(failed("remove a shared file"))?;
            }
        }
        Ok(())
    }

    async fn list_shared(&self) -> Result<Vec<Object>, DepotError> {
        let listed = self.objects().await?.list(SHARED).try_collect().await;
        listed.map_err(failed("list the shared files"))
    }

    async fn sign_get(&self, key: &str) -> Result<Address, DepotError> {
        let signed = self.objects().await?.sign(key, None).await;
        signed.map_err(failed("sign an address"))
    }

    async fn sign_put(
        &self,
        key: &str,
        digest: &Digest,
        bytes: u64,
    ) -> Result<Address, DepotError> {
        if bytes > DIRECT_PUT_BYTES_MAX {
            let max = DIRECT_PUT_BYTES_MAX;
            return Err(DepotError::TooLarge { max });
        }
        if !*self.inner.compares.get_or_try_init(|| self.probe()).await? {
            let detail = format!(
                "{} stores bytes that do not match x-amz-checksum-sha256, so workers may not \
                 write to it: their blobs go through the coordinators",
                self.url()
            );
            return Err(DepotError::Misconfigured { detail });
        }
        let signed = self.objects().await?.sign(key, Some(digest)).await;
        signed.map_err(failed("sign an address"))
    }

    /// Whether the store refuses bytes with another digest than the signed one.
    async fn probe(&self) -> Result<bool, DepotError> {
        let source = Box::pin(Cursor::new(b"wrong"));
        let wrong = self.inner.scratch.receive_stream(source, u64::MAX).await?;
        let (objects, wrong) = (self.objects().await?, wrong.file());
        let refuses = async {
            let address = objects.sign(PROBE, Some(&Digest::of(b"right"))).await?;
            address.refuses(&wrong).await
        };
        refuses.await.map_err(failed("try a wrong checksum"))
    }
}

#[cfg(test)]
mod tests {
    use super::SharedName;

    #[test]
    fn a_shared_name_cannot_leave_its_folder() {
        assert!(SharedName::new("halo2-ipa-vesta-k15.params").is_some());
        for name in [
            "", "..", "../a.key", "a/b.key", ".key", "a.1.part", "a+b.key",
        ] {
            assert_eq!(SharedName::new(name), None, "{name}");
        }
    }
}
