//! Compares this member's copy of the history with the others, and mends it.
//!
//! Each member mends only its own copy. It takes a row that it lacks, and an erasure, from any other copy: even two
//! copies of three may lack what the third has. It replaces a row with other content only by a majority's. From its
//! first finding to the audit's end, the copy answers no read and its member does not lead.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::Duration;

use aureole_ledger::State;
use aureole_store::{
    Archive as _, ArchivedAct, ArchivedTask, CopyFault, CopyPage, RowDigest, SPAN_ROWS, Span, Table,
};
use aureole_telemetry::causes;
use tokio::time::{sleep, timeout};

use super::copies::{Copies, CopyError};
use super::service::{CALL_PATIENCE, decode, digest_of, encode};

/// How soon the first audit is tried again, and the comparison with a member that did not answer.
const FIRST_RETRY: Duration = Duration::from_millis(250);
const MEMBER_RETRY: Duration = Duration::from_secs(10);

/// Rows that one call fetches. A task may have a megabyte of public inputs.
const ROWS_AT_ONCE: usize = 32;

impl Copies {
    /// Audits the file after the start and after its replacement, and compares it with each member that was silent
    /// then. Every collection audits it again. Runs for ever.
    pub(super) async fn keep_audited(&self) {
        let is_due = || {
            !self.progress.is_audited.load(Ordering::SeqCst)
                || self.file.fault() == Some(CopyFault::Differs)
        };
        loop {
            let audited = match is_due() {
                true => self.audit().await,
                false => {
                    self.compare_all(&mut *self.progress.compared.lock().await)
                        .await
                }
            };
            if let Err(error) = audited {
                tracing::debug!(
                    why = causes(&error),
                    "the copy of the history is not audited yet"
                );
            }
            sleep(FIRST_RETRY).await;
            let due = async {
                while !is_due() {
                    sleep(FIRST_RETRY).await;
                }
            };
            drop(timeout(MEMBER_RETRY, due).await);
        }
    }

    /// Checks every page of the file, and compares its rows with those of each member that answers.
    pub(crate) async fn audit(&self) -> Result<(), CopyError> {
        let mut compared = self.progress.compared.lock().await;
        self.coordinator.caught_up().await?;
        if self.file.fault() == Some(CopyFault::Damaged) {
            return Err(aureole_store::ArchiveError::Damaged.into());
        }
        if let Some(known) = self.coordinator.read(State::archive)
            && self.coordinator.member_count() > 1
            && !self.file.mark().await?.includes(known)
            && !self.file.reaches(known, CALL_PATIENCE).await?
        {
            return Err(CopyError::Behind);
        }
        self.file.check().await?;
        compared.clear();
        self.compare_all(&mut compared).await?;
        self.progress.is_audited.store(true, Ordering::SeqCst);
        // A lone coordinator has no other source, so its operator may still need a file that was set aside.
        if !compared.is_empty() {
            self.file.remove_damaged()?;
        }
        Ok(())
    }

    /// Compares the file with the members that are not in `compared`, and adds those that answer.
    async fn compare_all(&self, compared: &mut BTreeSet<u64>) -> Result<(), CopyError> {
        let group = self.peers.group();
        for (member, address) in group.others() {
            if compared.contains(&member) {
                continue;
            }
            let both = async {
                self.compare(member, address, Table::Acts).await?;
                self.compare(member, address, Table::Tasks).await
            };
            match both.await {
                Ok(()) => drop(compared.insert(member)),
                Err(own @ (CopyError::File(_) | CopyError::NoRoom)) => return Err(own),
                Err(error) => tracing::debug!(
                    member,
                    why = causes(&error),
                    "a copy of the history was not compared"
                ),
            }
        }
        self.file.end_fault(CopyFault::Differs);
        Ok(())
    }

    async fn compare(&self, member: u64, address: &str, table: Table) -> Result<(), CopyError> {
        let mut client = self.client(member, address)?;
        let last_if_full = |rows: &[RowDigest]| rows.get(SPAN_ROWS - 1).map(|(key, _)| key.clone());
        let mut span = Span {
            table,
            after: None,
            through: None,
        };
        loop {
            let own = self.file.row_digests(&span).await?;
            span.through = last_if_full(&own);
            let asked = client.compare(encode(&(&span, digest_of(&own)))?);
            let theirs: Option<Vec<RowDigest>> =
                decode(timeout(CALL_PATIENCE, asked).await??.get_ref())?;
            let (own, theirs) = (BTreeSet::from_iter(own), theirs.unwrap_or_default());
            let differing = theirs.iter().filter(|row| !own.contains(row));
            let differing = Vec::from_iter(differing.map(|(key, _)| key.clone()));
            for keys in differing.chunks(ROWS_AT_ONCE) {
                let page = self.rows_of(member, address, table, keys).await?;
                self.mend(member, table, keys, page).await?;
            }
            span.after = last_if_full(&theirs).or(span.through.take());
            if span.after.is_none() {
                return Ok(());
            }
        }
    }

    async fn rows_of(
        &self,
        member: u64,
        address: &str,
        table: Table,
        keys: &[String],
    ) -> Result<CopyPage, CopyError> {
        let mut client = self.client(member, address)?;
        let reply = timeout(CALL_PATIENCE, client.rows(encode(&(table, keys))?)).await??;
        Ok(decode(reply.get_ref())?)
    }

    /// Takes those of another copy's rows that this one should have.
    async fn mend(
        &self,
        member: u64,
        table: Table,
        keys: &[String],
        mut theirs: CopyPage,
    ) -> Result<(), CopyError> {
        if theirs.mark.archive != self.file.mark().await?.archive {
            return Err(CopyError::Lacking);
        }
        self.file.merge_expiries(&theirs.expiries).await?;
        // Rows that are on their way here are no fault. The ledger is read before the file, which gets them first.
        let known = self.coordinator.read(|state| {
            theirs
                .acts
                .retain(|act| act.number <= state.archived_entries());
            theirs.tasks.retain(|(_, task)| {
                state.task(&task.id).is_none() && !state.erasures().contains_key(&task.id)
            });
            state.archive()
        });
        let own = self.file.rows(table, keys).await?;
        let mut acts: Vec<ArchivedAct> = Vec::new();
        for act in theirs.acts {
            let is_wrong = match own.acts.iter().find(|own| own.number == act.number) {
                None => known.is_some_and(|known| own.mark.includes(known)),
                Some(own) => {
                    *own != act
                        && self
                            .majority_has(table, act.number, |page| page.acts.contains(&act))
                            .await
                }
            };
            acts.extend(is_wrong.then_some(act));
        }
        let mut tasks: Vec<(i64, ArchivedTask)> = Vec::new();
        for (batch, task) in theirs.tasks {
            let is_reached = u64::try_from(batch).is_ok_and(|batch| batch <= own.mark.through);
            let has_task = |page: &CopyPage| page.tasks.iter().any(|(_, other)| *other == task);
            let is_wrong = match own.tasks.iter().find(|(_, own)| own.id == task.id) {
                _ if !is_reached => false,
                None => !own
                    .expiries
                    .iter()
                    .any(|expiry| expiry.covers(batch, &task)),
                Some((_, own)) if own.is_erased() != task.is_erased() => task.is_erased(),
                Some((_, own)) => *own != task && self.majority_has(table, task.id, has_task).await,
            };
            tasks.extend(is_wrong.then_some((batch, task)));
        }
        if acts.is_empty() && tasks.is_empty() {
            return Ok(());
        }
        if self.file.fault().is_none() {
            tracing::error!(
                member,
                "this coordinator's copy of the history differs from another member's, and is mended"
            );
        }
        self.file.note_fault(CopyFault::Differs);
        if !self.has_room(tasks.iter().map(|(_, task)| task)).await {
            return Err(CopyError::NoRoom);
        }
        Ok(self.file.replace_rows(&acts, &tasks).await?)
    }

    /// Says whether a majority of the voters has a certain form of a row.
    async fn majority_has(
        &self,
        table: Table,
        key: impl ToString,
        has_it: impl Fn(&CopyPage) -> bool,
    ) -> bool {
        let (group, keys, mut have) = (self.peers.group(), [key.to_string()], BTreeSet::new());
        for (member, address) in group.others() {
            let page = self.rows_of(member, address, table, &keys).await;
            have.extend(page.is_ok_and(|page| has_it(&page)).then_some(member));
        }
        group.is_majority(&have)
    }
}
