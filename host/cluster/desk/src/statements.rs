//! Finds the circuit that a caller expects, and answers the requests for verdicts that reach the leader.

use std::collections::BTreeMap;

use aureole_api::{Problem, ceremony, codes};
use aureole_ir::Field;
use aureole_ledger::{CircuitId, CircuitState, Digest, TenantId};
use aureole_proof_file::{Comparisons, Presentation};
use aureole_verbs::{
    Caller, Expected, GetStatement, Statement, StatementField, Verb, VerifyFile, VerifyProof,
    VerifyProofs,
};
use parking_lot::Mutex;

use super::{Desk, Handle, circuits::reads, contracts::field, questions::Question};

/// Entries of the cache, at about 500 bytes each. A full cache is cleared.
const KEPT_MAX: usize = 1024;

/// Saves a search of all circuits, and the reading of a report. An entry is checked against the ledger at each use.
pub(crate) type Statements = Mutex<BTreeMap<(TenantId, Expected), Statement>>;

impl Handle<GetStatement> for Desk {
    async fn handle(&self, caller: &Caller, verb: GetStatement) -> Result<Statement, Problem> {
        self.statement(caller, verb.expected).await
    }
}

macro_rules! questions {
    ($($verb:ty),*) => {$(
        impl Handle<$verb> for Desk {
            async fn handle(&self, caller: &Caller, verb: $verb) -> Result<<$verb as Verb>::Answer, Problem> {
                self.verify(caller, verb).await
            }
        }
    )*};
}

questions!(VerifyProof, VerifyProofs, VerifyFile);

impl Desk {
    async fn verify<Q: Question>(
        &self,
        caller: &Caller,
        question: Q,
    ) -> Result<Q::Answer, Problem> {
        let mut statement = self.statement(caller, question.expected()).await?;
        let (facts, proofs) = (statement.facts, question.screen(&statement)?);
        self.verifications.expect_key(&facts);
        let queued = self.verifications.enter(&caller.tenant, &facts, proofs)?;
        let (found, _) = queued.verdicts().await?;
        // The caller's API key or the verifying key may have been revoked during the wait.
        self.recheck_caller(caller)?;
        statement.revoked = self.revocation_of(&facts.key_digest);
        question.answer(&statement, found)
    }

    async fn statement(&self, caller: &Caller, expected: Expected) -> Result<Statement, Problem> {
        let name = (caller.tenant.clone(), expected);
        let kept = self.statements.lock().get(&name).cloned();
        let kept = kept.filter(|it| self.ready_facts(caller, &it.circuit).ok() == Some(it.facts));
        let mut statement = match kept {
            Some(statement) => statement,
            None => {
                let statement = self.read_statement(caller, expected).await?;
                let mut kept = self.statements.lock();
                if kept.len() >= KEPT_MAX {
                    kept.clear();
                }
                kept.insert(name, statement.clone());
                statement
            }
        };
        statement.revoked = self.revocation_of(&statement.facts.key_digest);
        Ok(statement)
    }

    async fn read_statement(
        &self,
        caller: &Caller,
        expected: Expected,
    ) -> Result<Statement, Problem> {
        let circuit = match expected {
            Expected::Circuit(circuit) => circuit,
            Expected::Key(key) => self.circuit_with_key(caller, key).await?,
        };
        let facts = self.ready_facts(caller, &circuit)?;
        let mut record = self.circuit_record(caller, &circuit)?;
        // The view must be of these facts, even if the ledger has changed between the two reads.
        record.state = CircuitState::Ready(facts);
        let view = self.circuit_view(&record).await?;
        let description = self.description_of(&record.plugin).await?;
        let mut compare = Presentation::of_schema(&description["params_schema"]).compare;
        if compare.is_empty() {
            let has_input = |name: &str| view.public_inputs.iter().any(|it| it.name == name);
            compare = Comparisons::of_first_party(
                description["name"].as_str().unwrap_or_default(),
                has_input,
            );
        }
        Ok(Statement {
            compare,
            circuit,
            facts,
            field: match field(&view) {
                Field::Bn254Scalar => StatementField::Bn254,
                Field::Bls12381Scalar => StatementField::Bls12381,
                _ => StatementField::Pasta,
            },
            has_contract: view.contract.is_some(),
            inputs: view.inputs,
            ceremony: ceremony::named(&view.params).map(str::to_owned),
            forgeable: view.is_forgeable(),
            public_inputs: view.public_inputs,
            revoked: None,
        })
    }

    /// Finds a circuit for a single input that has this key, among those that the caller sees.
    async fn circuit_with_key(&self, caller: &Caller, key: Digest) -> Result<CircuitId, Problem> {
        let mut found: Vec<_> = self.coordinator.read(|state| {
            state
                .circuits_with_key(key)
                .filter(|it| reads(state, caller, it))
                .map(|it| {
                    let plugin = state.plugin(&it.plugin);
                    let is_public = plugin.is_some_and(|plugin| plugin.is_public());
                    let is_own =
                        plugin.is_some_and(|plugin| plugin.owners.contains_key(&caller.tenant));
                    (!is_public && !is_own, it.id, it.params)
                })
                .collect()
        });
        // A stranger can share a plugin that has the same key, and declares no comparisons.
        found.sort_by_key(|(is_shared, ..)| *is_shared);
        for (_, circuit, params) in found {
            if self.documents.inputs(&params).await?.is_none() {
                return Ok(circuit);
            }
        }
        let detail = format!(
            "no ready circuit has the key {key}; upload its plugin, and create the circuit with POST /api/v1/circuits"
        );
        Err(Problem::new(codes::verifying_key::UNKNOWN, detail).at("/key"))
    }
}
