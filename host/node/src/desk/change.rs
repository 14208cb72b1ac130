//! Changes of documents, one at a time where a change is meant for one state of its document.

use aureole_api::Problem;
use aureole_verbs::Condition;
use futures::future::Either;
use serde::Serialize;
use tokio::sync::{RwLockReadGuard, RwLockWriteGuard};

use super::Desk;

/// The right to change a document, until it is dropped.
pub(super) type Turn<'a> = Either<RwLockReadGuard<'a, ()>, RwLockWriteGuard<'a, ()>>;

// === impl Desk ===

impl Desk {
    /// Waits for the turn of a change. A change under a condition has its turn alone, and only if `current`, the
    /// document as callers are shown it, is in the state that the change is meant for.
    ///
    /// # Errors
    /// `request.precondition` when the document is in another state, and the problem of `current`.
    pub(super) async fn turn<T: Serialize>(
        &self,
        only_if: &Condition,
        current: impl Future<Output = Result<T, Problem>>,
    ) -> Result<Turn<'_>, Problem> {
        if only_if.is_any() {
            return Ok(Either::Left(self.changes.read().await));
        }
        let alone = self.changes.write().await;
        only_if.check(current.await)?;
        Ok(Either::Right(alone))
    }
}
