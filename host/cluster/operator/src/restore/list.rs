//! The list of all that is withdrawn, as text in each coordinator's folder. It is readable when the ledger no longer
//! is, so that a restore can repeat the withdrawals.

use std::collections::BTreeSet;
use std::error::Error;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use aureole_api::Problem;
use aureole_coordinator::Coordinator;
use aureole_desk::Desk;
use aureole_ledger::TaskId;
use aureole_verbs::ListActs;

use super::{FinishError, Withdrawal};
use aureole_authority::write_private;

const FILE: &str = "revocations.txt";

/// Begins the line that says how far the audit log has been read.
const READ_THROUGH: &str = "# audit entries read: ";

/// The pause between two writes that only add erasures, for each listed erasure: ten seconds for a million.
const PAUSE_PER_ERASURE: Duration = Duration::from_micros(10);

/// The file of a running coordinator.
#[derive(Debug)]
pub(super) struct WithdrawalFile {
    path: PathBuf,
    listed: BTreeSet<Withdrawal>,
    /// Apart from the others, because there may be millions.
    erased: BTreeSet<TaskId>,
    /// The number of the last audit entry that is accounted for.
    read_through: u64,
    /// When the file must be written next.
    due: Option<Instant>,
    has_warned: bool,
}

/// Reads the list of a coordinator from before a restore. `path` is its folder, or the file.
///
/// # Errors
/// [`FinishError`] names the file, and the line that cannot be read.
pub fn surviving_withdrawals(path: &Path) -> Result<BTreeSet<Withdrawal>, FinishError> {
    let path = match path.is_dir() {
        true => path.join(FILE),
        false => path.to_owned(),
    };
    let text = aureole_text::read(&path).map_err(FinishError::at(&path))?;
    let lines = (1..).zip(text.lines().map(str::trim));
    let lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let at = |number: u64| format!("{}, line {number}", path.display());
    lines
        .map(|(number, line)| {
            let read = line.parse();
            read.map_err(|why| FinishError::Refused(format!("{}: {why}", at(number))))
        })
        .collect()
}

impl WithdrawalFile {
    pub(super) async fn open(folder: &Path) -> Self {
        let path = folder.join(FILE);
        let text = tokio::fs::read_to_string(&path).await.unwrap_or_default();
        let mut file = Self {
            path,
            listed: BTreeSet::new(),
            erased: BTreeSet::new(),
            read_through: 0,
            due: Some(Instant::now()),
            has_warned: false,
        };
        for line in text.lines() {
            match line.parse() {
                Ok(Withdrawal::Erased(task)) => drop(file.erased.insert(task)),
                Ok(other) => drop(file.listed.insert(other)),
                Err(_) => {
                    let through = line
                        .strip_prefix(READ_THROUGH)
                        .and_then(|number| number.parse().ok());
                    // After a damaged line, the whole audit log is read again.
                    file.read_through = through.unwrap_or(0);
                }
            }
        }
        file
    }

    /// Writes the file if something more is withdrawn. `is_last` writes it without a pause.
    pub(super) async fn update(&mut self, coordinator: &Coordinator, desk: &Desk, is_last: bool) {
        let (mut earlier, erased_before) = (self.listed.clone(), self.erased.len());
        // The next round tries again. The health checks report an archive that cannot be read.
        let _unread = self.read_acts(coordinator, desk, &mut earlier).await;
        let members = coordinator.member_ids();
        let all = coordinator.read(|state| {
            // A cluster that still has a member of 0.2.0 does not audit erasures.
            self.erased.extend(state.erasures().keys());
            earlier.retain(|it| it.outlasts(state, |id| members.contains(&id)));
            &Withdrawal::all_in(state) | &earlier
        });
        let now = Instant::now();
        if all != self.listed {
            (self.listed, self.due) = (all, Some(now));
        } else if self.erased.len() > erased_before {
            let count = u32::try_from(self.erased.len()).unwrap_or(u32::MAX);
            // A short list is written at once.
            let pause = Duration::from_secs((PAUSE_PER_ERASURE * count).as_secs());
            self.due.get_or_insert(now + pause);
        }
        if self.due.is_some_and(|due| is_last || due <= now) {
            self.write().await;
        }
    }

    /// Adds the withdrawals of the audit entries that are new.
    async fn read_acts(
        &mut self,
        coordinator: &Coordinator,
        desk: &Desk,
        found: &mut BTreeSet<Withdrawal>,
    ) -> Result<(), Problem> {
        let newest = coordinator.read(|state| state.audit().next().map_or(0, |entry| entry.number));
        if newest < self.read_through {
            // The file is newer than the ledger, as after a copy by hand.
            self.read_through = 0;
        }
        let mut before = newest + 1;
        while before - 1 > self.read_through {
            // Small pages come from the ledger, also while the archive is away.
            let limit =
                u32::try_from(before - 1 - self.read_through).map_or(200, |left| left.min(200));
            let page = desk
                .audit_trail(
                    None,
                    ListActs {
                        before: Some(before),
                        limit,
                    },
                )
                .await?;
            for withdrawal in page.acts.iter().filter_map(Withdrawal::of_act) {
                match withdrawal {
                    Withdrawal::Erased(task) => self.erased.insert(task),
                    other => found.insert(other),
                };
            }
            before = page
                .acts
                .last()
                .map_or(1, |entry| entry.number.clamp(1, before - 1));
        }
        self.read_through = newest;
        Ok(())
    }

    async fn write(&mut self) {
        let mut text = format!("{READ_THROUGH}{}\n", self.read_through);
        let erased = self.erased.iter().copied().map(Withdrawal::Erased);
        for withdrawal in self.listed.iter().cloned().chain(erased) {
            let _infallible = writeln!(text, "{withdrawal}");
        }
        let path = self.path.clone();
        let written = tokio::task::spawn_blocking(move || write_private(&path, text.as_bytes()));
        match written.await {
            Ok(Ok(())) => (self.due, self.has_warned) = (None, false),
            Ok(Err(error)) if !self.has_warned => {
                self.has_warned = true;
                let error = &error as &dyn Error;
                tracing::warn!(error, "the list of revocations is not on disk yet");
            }
            _ => {}
        }
    }
}
