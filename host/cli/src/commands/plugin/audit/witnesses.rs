//! Gives the search for counterexamples the witnesses of a plugin in the sandbox.

use aureole_audit::Witnesses;
use aureole_client::codes;
use aureole_ir::Witness;
use tokio::runtime::Handle;

use crate::host::{Host, Recording, Schemas, secret};

/// The codes with which a plugin itself refuses an input. Others, such as a time limit, say nothing about the input.
const REFUSALS: [codes::Code; 3] = [
    codes::witness::INPUT_INVALID,
    codes::plugin::TRAP,
    codes::plugin::INTERNAL,
];

/// Its calls block, so they must be made inside `block_in_place`.
pub(super) struct Sandboxed<'a> {
    pub(super) host: &'a Host,
    pub(super) schemas: &'a Schemas,
    pub(super) recording: &'a Recording,
    pub(super) refused_at: Option<String>,
}

impl Witnesses for Sandboxed<'_> {
    fn witness(&mut self, input: &str) -> Result<Option<Witness>, String> {
        self.refused_at = None;
        let input = aureole_client::json::read(input.as_bytes()).ok();
        let Some(input) = input.and_then(|it| self.schemas.check_input(&it).ok()) else {
            return Ok(None);
        };
        // The search tries hundreds of inputs, whose printed lines would bury its result.
        let input = secret(&input);
        match Handle::current().block_on(aureole_worker_engine::quietly(
            self.host.witness(self.recording, &input),
        )) {
            Ok(witness) => Witness::decode(witness.expose())
                .map(Some)
                .map_err(|it| it.to_string()),
            Err(problem) if codes::is_among(&problem.code, &REFUSALS) => {
                self.refused_at = problem.path;
                Ok(None)
            }
            Err(problem) => Err(format!("{}: {}", problem.code, problem.detail)),
        }
    }

    fn refused_at(&self) -> Option<&str> {
        self.refused_at.as_deref()
    }

    fn cell_names(&mut self, cells: &[(u32, u32)]) -> Vec<String> {
        let names = self.host.cell_names(self.recording, cells);
        Handle::current().block_on(names).unwrap_or_default()
    }
}
