//! Remembers the digest of each circuit's halo2 key, so that a revocation finds its twins without making keys.

use minicbor::{Decode, Encode};

use super::Step;
use crate::{Digest, Outcome, State};

/// Records what the leader's verifier found when it made a circuit's key. The circuit may not be ready yet.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct NoteHalo2Key {
    /// The key's digest, which also covers the names of gates.
    #[n(0)]
    pub key: Digest,
    /// The digest of halo2's own key.
    #[n(1)]
    pub halo2: Digest,
}

impl NoteHalo2Key {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        // Circuits are forgotten in several places. Looking only now and then keeps the cost for each key constant.
        if state.facts().circuits.halo2_keys.len() as u64
            > 2 * state.circuit_count() + state.running_count()
        {
            let mut keys = std::mem::take(&mut state.facts_mut().circuits.halo2_keys);
            keys.retain(|key, _| state.circuits_with_key(*key).next().is_some());
            state.facts_mut().circuits.halo2_keys = keys;
        }
        state
            .facts_mut()
            .circuits
            .halo2_keys
            .insert(self.key, self.halo2);
        Ok(Outcome::Halo2KeyNoted)
    }
}

impl State {
    /// Returns the digest of the halo2 key behind a key's digest. A circuit from before level 15 may have none yet.
    pub fn halo2_key(&self, key: &Digest) -> Option<Digest> {
        self.facts().circuits.halo2_keys.get(key).copied()
    }
}
