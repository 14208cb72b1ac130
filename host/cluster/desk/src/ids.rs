//! Random ids. They enter the ledger as fields of commands.

use aureole_ledger::TaskId;

/// A fresh task id from the operating system's randomness.
///
/// # Errors
/// If the operating system's random generator fails.
pub(crate) fn task_id() -> Result<TaskId, getrandom::Error> {
    random().map(TaskId::from_bytes)
}

/// Returns 16 random bytes, for a unique id.
///
/// # Errors
/// If the operating system's random generator fails.
pub(crate) fn random() -> Result<[u8; 16], getrandom::Error> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes)?;
    Ok(bytes)
}
