//! Adds a leaf to the log of proofs for each accepted proof, in the order of the Raft log.

use aureole_receipts::limits::{BUILD_BYTES_MAX, LEAVES_MAX};
use aureole_receipts::{Leaf, commit};

use minicbor::{Decode, Encode};

use super::Step;
use crate::limits::BUILDS_MAX;
use crate::{
    Acceptance, Completion, Digest, LogLeaf, Millis, Outcome, Refusal, State, TaskId, TaskKind,
};

/// Records that a plugin is anonymous, so that its leaves hide the digests of its proofs.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct NoteAnonymous {
    /// The plugin.
    #[n(0)]
    pub component: Digest,
}

// === impl NoteAnonymous ===

impl NoteAnonymous {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let plugin = state.plugin_mut(&self.component);
        plugin
            .ok_or(Refusal::UnknownPlugin(self.component))?
            .is_anonymous = true;
        Ok(Outcome::PluginConfigured)
    }
}

// === impl State ===

impl State {
    /// Says whether a plugin's leaves hide the digests of its proofs.
    pub fn is_anonymous(&self, component: &Digest) -> bool {
        self.plugin(component)
            .is_some_and(|plugin| plugin.is_anonymous)
    }

    /// Appends the leaf of a proof that is being accepted; other results have none.
    pub(super) fn append_leaf(
        &mut self,
        id: TaskId,
        completion: &Completion,
        acceptance: &Acceptance,
        now: Millis,
    ) -> Result<Option<Box<LogLeaf>>, Refusal> {
        let Completion::Proved {
            proof,
            public_inputs,
        } = completion
        else {
            return Ok(None);
        };
        let task = self.task(&id).ok_or(Refusal::UnknownTask(id))?;
        let TaskKind::Prove { circuit, .. } = task.kind else {
            return Ok(None);
        };
        // This refuses a proof whose key is only offered.
        let ready = self.ready_circuit(&circuit);
        let (record, facts) = ready.ok_or(Refusal::UnknownCircuit(circuit))?;
        let build = Digest::of(acceptance.verifier.as_bytes());
        let leaf = Leaf {
            task: aureole_receipts::TaskId::from_bytes(*id.as_bytes()),
            circuit: facts.circuit_digest,
            key: facts.key_digest,
            public_inputs: commit(&acceptance.salt, public_inputs),
            proof: match self.is_anonymous(&record.plugin) {
                true => commit(&acceptance.salt, proof),
                false => *proof,
            },
            verifier: build,
            submitted_ms: task.submitted_at,
            finished_ms: now,
        };
        let full = |_| Refusal::Limit {
            item: "leaves of the log".to_owned(),
            value: LEAVES_MAX + 1,
            max: LEAVES_MAX,
        };
        let index = self
            .facts_mut()
            .proof_log
            .tree
            .append(leaf.hash())
            .map_err(full)?;
        self.note_build(build, &acceptance.verifier);
        Ok(Some(Box::new(LogLeaf { index, leaf })))
    }

    fn note_build(&mut self, digest: Digest, name: &str) {
        let builds = &mut self.facts_mut().proof_log.builds;
        if name.len() <= BUILD_BYTES_MAX && builds.len() < BUILDS_MAX {
            builds.entry(digest).or_insert_with(|| name.to_owned());
        }
    }
}
