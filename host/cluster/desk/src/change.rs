//! Runs conditional changes one at a time, so that a resource cannot change between the check of
//! the condition and the write.

use aureole_api::Problem;
use aureole_verbs::Condition;
use futures::future::Either;
use serde::Serialize;
use tokio::sync::{RwLockReadGuard, RwLockWriteGuard};

use super::Desk;

/// Allows a change until it is dropped.
pub(super) type ChangeGuard<'a> = Either<RwLockReadGuard<'a, ()>, RwLockWriteGuard<'a, ()>>;

// === impl Desk ===

impl Desk {
    /// Takes the lock for a change. Unconditional changes share it. A conditional change holds it
    /// exclusively, and proceeds only if `current`, the resource as callers see it, meets the
    /// condition.
    ///
    /// # Errors
    /// `request.precondition` if the condition fails, or the error of `current`.
    pub(super) async fn lock_for_change<T: Serialize>(
        &self,
        only_if: &Condition,
        current: impl Future<Output = Result<T, Problem>>,
    ) -> Result<ChangeGuard<'_>, Problem> {
        if only_if.is_any() {
            return Ok(Either::Left(self.changes.read().await));
        }
        let alone = self.changes.write().await;
        only_if.check(current.await)?;
        Ok(Either::Right(alone))
    }
}
