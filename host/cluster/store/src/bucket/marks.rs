//! The small objects that say whose a prefix is, and whether the cluster's blobs have moved there.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Write as _};
use std::sync::atomic::Ordering;

use futures::TryStreamExt as _;

use super::claims::CLAIMS;
use super::objects::Objects;
use super::{BLOBS, Bucket, failed};
use crate::depot::DepotError;
use crate::durable;
use crate::limits::MARK_BYTES_MAX;

const OWNER: &str = "owner";
const HOME: &str = "home";
const MEMBERS: &str = "members";

/// Follows the history in `home` once the cluster writes claims. A copy that runs an older build reads
/// no claims, and now finds another history there.
const CLAIMED: &str = " claimed";

/// A member's mark while its disk may have new blobs that the store lacks. Older builds never write it.
const PENDING: &str = "pending\n";

// === impl Bucket ===

impl Bucket {
    /// Whether new blobs go here, as far as this process knows. It never becomes false again.
    #[must_use]
    pub fn is_home(&self) -> bool {
        self.inner.is_home.load(Ordering::SeqCst)
    }

    /// Checks that the prefix is this cluster's, claims it if it is empty, and updates
    /// [`Self::is_home`].
    ///
    /// # Errors
    /// [`DepotError::Misconfigured`] if the prefix is not this cluster's, [`DepotError::ObjectStore`].
    pub async fn attach(&self) -> Result<(), DepotError> {
        self.objects().await?;
        if !self.is_recorded().await && self.mark(HOME).await?.is_some() {
            let (record, url) = (self.inner.record.clone(), self.url().to_owned());
            let write = move || {
                let mut file = File::create(&record)?;
                writeln!(file, "{url}")?;
                file.sync_all()?;
                durable::sync_parent(&record)
            };
            let written = tokio::task::spawn_blocking(write).await;
            let written = written.map_err(|_| DepotError::Stopped)?;
            written.map_err(crate::depot::failed("write", &self.inner.record))?;
            self.inner.is_home.store(true, Ordering::SeqCst);
        }
        Ok(())
    }

    /// Announces the member `me`, and makes the bucket the home of blobs once all `others` have
    /// announced themselves. Returns those that have not: they could not read a blob from here.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn become_home(
        &self,
        me: u64,
        others: Vec<u64>,
        history: u64,
    ) -> Result<Vec<u64>, DepotError> {
        self.attach().await?;
        if self.is_home() {
            return Ok(Vec::new());
        }
        let objects = self.objects().await?;
        let names = objects.list(MEMBERS).map_ok(|object| object.name);
        let names: io::Result<BTreeSet<String>> = names.try_collect().await;
        let names = names.map_err(failed("list the members"))?;
        if !names.contains(&me.to_string()) {
            let announced = objects
                .put(&format!("{MEMBERS}/{me}"), PENDING.into())
                .await;
            announced.map_err(failed("write a mark"))?;
        }
        let mut waiting = others;
        waiting.retain(|member| !names.contains(&member.to_string()));
        if waiting.is_empty() {
            let created = objects.create(HOME, history.to_string().into()).await;
            created.map_err(failed("write a mark"))?;
            self.attach().await?;
        }
        Ok(waiting)
    }

    /// Whether a member has announced itself, and has not [confirmed](Self::confirm_move) the move yet.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn awaits(&self, member: u64) -> Result<bool, DepotError> {
        let mark = self.mark(&format!("{MEMBERS}/{member}")).await?;
        Ok(mark.is_some_and(|mark| mark == PENDING))
    }

    /// Records that the member `me` puts new blobs here, and has copied those that it took just before.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn confirm_move(&self, me: u64) -> Result<(), DepotError> {
        let (objects, name) = (self.objects().await?, format!("{MEMBERS}/{me}"));
        let written = objects.put(&name, "\n".into()).await;
        written.map_err(failed("write a mark"))
    }

    /// Whether this history of the cluster may remove blobs. A restored copy has another history, and
    /// does not know the blobs of the original, which may still run.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn is_ruled_by(&self, history: u64) -> Result<bool, DepotError> {
        self.check_owner(self.mark(OWNER).await?.as_deref())?;
        let home = self.mark(HOME).await?;
        Ok(home.is_some_and(|home| home.trim_end_matches(CLAIMED) == history.to_string()))
    }

    /// Writes the marks that have expired, and notes in `home` that the cluster writes claims.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn mend_marks(&self, history: u64) -> Result<(), DepotError> {
        let objects = self.objects().await?;
        match self.mark(OWNER).await? {
            Some(owner) => self.check_owner(Some(&owner))?,
            None => self.mend_owner().await,
        }
        if self
            .mark(HOME)
            .await?
            .is_none_or(|home| home == history.to_string())
        {
            let written = objects
                .put(HOME, format!("{history}{CLAIMED}").into())
                .await;
            written.map_err(failed("write a mark"))?;
        }
        Ok(())
    }

    /// A store that refuses the mark can still serve blobs, so a failure is only logged.
    async fn mend_owner(&self) {
        let written = self
            .inner
            .objects
            .put(OWNER, self.inner.owner.clone().into())
            .await;
        tracing::error!(
            url = self.url(),
            written_again = written.is_ok(),
            "the owner mark has vanished from the object store: remove any lifecycle rule that \
             expires objects there, because it removes proofs too"
        );
    }

    /// Whether this machine has recorded that the blobs are at this very address.
    async fn is_recorded(&self) -> bool {
        let recorded = tokio::fs::read_to_string(&self.inner.record).await;
        self.is_home() && recorded.is_ok_and(|url| url.trim_end() == self.url())
    }

    async fn has_objects(&self, folder: &str) -> Result<bool, DepotError> {
        let first = self.inner.objects.list(folder).try_next().await;
        Ok(first.map_err(failed("list the blobs"))?.is_some())
    }

    /// Makes this history the only one that may remove blobs.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn take_over(&self, history: u64) -> Result<(), DepotError> {
        let objects = self.objects().await?;
        let written = objects.put(HOME, history.to_string().into()).await;
        written.map_err(failed("write a mark"))
    }

    /// The objects, once the prefix is known to be this cluster's.
    pub(super) async fn objects(&self) -> Result<&dyn Objects, DepotError> {
        // Callers do not wait for each other: during an outage their timeouts would add up.
        if !self.inner.claimed.initialized() {
            self.claim().await?;
            let _ = self.inner.claimed.set(());
        }
        Ok(&*self.inner.objects)
    }

    async fn claim(&self) -> Result<(), DepotError> {
        let (objects, url) = (&self.inner.objects, self.url());
        let mut owner = self.mark(OWNER).await?;
        if owner.is_none() {
            if self.is_home() {
                // An empty prefix is more likely a wrong endpoint than an expired mark.
                if self.is_recorded().await
                    && (self.has_objects(BLOBS).await? || self.has_objects(CLAIMS).await?)
                {
                    self.mend_owner().await;
                    return Ok(());
                }
                let (record, key) = (self.inner.record.display(), &self.inner.owner);
                return Err(misconfigured(format!(
                    "{url} has no owner mark, but this cluster's blobs have moved to the object \
                     store that {record} names: correct depot.s3, or copy the whole prefix here. \
                     If only the mark is lost, write it: printf %s '{key}' | aws s3 cp - {url}/owner"
                )));
            }
            if !self.has_objects(BLOBS).await? {
                let created = objects.create(OWNER, self.inner.owner.clone().into()).await;
                created.map_err(failed("write a mark"))?;
            }
            owner = self.mark(OWNER).await?;
        }
        self.check_owner(owner.as_deref())
    }

    fn check_owner(&self, owner: Option<&str>) -> Result<(), DepotError> {
        let found = match owner {
            Some(owner) if owner == self.inner.owner => return Ok(()),
            Some(owner) => format!("belongs to the cluster with the log key {owner:?}"),
            None => "has no owner mark, and may hold another cluster's blobs".to_owned(),
        };
        let url = self.url();
        Err(misconfigured(format!(
            "{url} {found}: give each cluster a prefix of its own in depot.s3.url"
        )))
    }

    async fn mark(&self, name: &str) -> Result<Option<String>, DepotError> {
        let read = async {
            let Some((_, mut body)) = self.inner.objects.get(name).await? else {
                return Ok(None);
            };
            let mut text = Vec::new();
            while text.len() < MARK_BYTES_MAX
                && let Some(part) = body.try_next().await?
            {
                text.extend_from_slice(&part);
            }
            text.truncate(MARK_BYTES_MAX);
            io::Result::Ok(Some(String::from_utf8_lossy(&text).into_owned()))
        };
        read.await.map_err(failed("read a mark"))
    }
}

fn misconfigured(detail: String) -> DepotError {
    DepotError::Misconfigured { detail }
}
