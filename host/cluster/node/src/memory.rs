//! How much memory there is for proofs, and for the bodies of requests.

use aureole_worker_engine::memory_bytes;

use aureole_config::{Config, SLOTS_MAX};

/// Reserved for a worker's other processes: the node, the sandboxes and the compiler. They were
/// measured at 110 MiB during proofs of k = 14 (`cargo xtask bench memory`).
const OTHERS_BYTES_MIN: u64 = 256 << 20;

/// The reserve is also at least the total memory divided by this.
const OTHERS_PART: u64 = 8;

/// The memory of a slot's idle sandbox and prover.
const SLOT_BYTES: u64 = 8 << 20;

/// Returns the most slots whose idle processes fit into the reserve.
pub(crate) fn slots_max() -> u32 {
    slots_within(memory_bytes())
}

fn slots_within(there: u64) -> u32 {
    u32::try_from(others(there) / SLOT_BYTES).map_or(SLOTS_MAX, |slots| slots.min(SLOTS_MAX))
}

/// Returns the provers' memory limit in bytes: the configured value, or the total memory minus the
/// reserve for the other processes.
pub(crate) fn of_provers(config: &Config) -> u64 {
    match config.worker.memory_bytes {
        0 => less_others(memory_bytes()),
        given => given,
    }
}

/// Returns the memory for the bodies of requests in bytes. A process that is only a gateway needs little else.
pub(crate) fn of_bodies(config: &Config) -> u64 {
    match config.roles.len() {
        1 => memory_bytes() / 2,
        _ => memory_bytes() / OTHERS_PART,
    }
}

fn less_others(there: u64) -> u64 {
    there.saturating_sub(others(there)).max(there / 2)
}

fn others(there: u64) -> u64 {
    (there / OTHERS_PART).max(OTHERS_BYTES_MIN)
}

#[cfg(test)]
mod tests {
    //! How much memory is reserved.

    use super::{less_others, slots_within};

    #[test]
    fn a_worker_has_only_the_slots_whose_processes_fit() {
        let slots = [1, 4, 16, 1024].map(|gib| slots_within(gib << 30));
        assert_eq!(slots, [32, 64, 256, 256]);
    }

    #[test]
    fn the_other_processes_have_room_beside_the_proofs() {
        assert_eq!(less_others(32 << 30), 28 << 30);
        assert_eq!(less_others(1 << 30), 768 << 20);
        assert_eq!(less_others(256 << 20), 128 << 20);
    }
}
