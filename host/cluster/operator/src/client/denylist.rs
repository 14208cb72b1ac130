//! Keeps the operator's commands away from revoked and removed coordinators, which could pretend to obey.

use std::path::Path;

use aureole_ledger::Denylist;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::timeout;

use super::{Operator, PING_TIMEOUT};
use crate::denylist::{Asker, read_denylist, store};
use aureole_authority::Transport;

// === impl Operator ===

impl Operator {
    /// The list that the last command has kept in the administrator's folder.
    #[must_use]
    pub fn kept_denylist(folder: &Path) -> Denylist {
        read_denylist(folder)
    }

    /// Makes the transport refuse what the administrator's folder and the first `enough` coordinators deny. Returns that
    /// list, and keeps it in the folder.
    pub async fn learn_denylist(
        addresses: &[&str],
        enough: usize,
        transport: &Transport,
        folder: &Path,
    ) -> Denylist {
        let Some(asker) = Asker::new(transport) else {
            return Denylist::default();
        };
        asker.credentials.learn(&read_denylist(folder));
        let asked =
            FuturesUnordered::from_iter(addresses.iter().map(|it| asker.ask(it, Vec::new())));
        let answers = asked.filter_map(std::future::ready).take(enough);
        // The command itself reports coordinators that do not answer.
        let _answered = timeout(PING_TIMEOUT, answers.count()).await;
        let list = asker.credentials.denylist().borrow().clone();
        // The folder may be read-only, and the next command asks again.
        let _kept = store(folder, &list);
        list
    }
}
