//! Makes one proof for Ethereum in this process.

use aureole_ir::{CheckedCircuit, FieldElement, Witness};
use aureole_kzg::{Origin, ProofFormat, ProvingKeys};
use aureole_prover::check_drawn;
use aureole_worker::{Problem, SecondPhase, Unsatisfied, clean_problem};
use tokio::runtime::Handle;
use tokio::task::block_in_place;

/// Proves a witness. If the circuit has challenges, the plugin is asked for the second phase during the proof, and
/// the witness is checked then. The caller checks the witness of any other circuit.
pub(super) fn prove<O: Origin>(
    keys: &ProvingKeys<O>,
    circuit: &CheckedCircuit,
    first: &Witness,
    plugin: &SecondPhase,
) -> Result<Vec<u8>, Problem> {
    let runtime = Handle::current();
    let mut stopped = None;
    let second = Box::new(|drawn: &[FieldElement]| {
        let whole = runtime.block_on(checked(circuit, first, plugin, drawn));
        whole.map_err(|problem| stopped = Some(problem)).ok()
    });
    let proof = block_in_place(|| keys.prove_in_phases(first, second, ProofFormat::Evm));
    proof.map_err(|error| stopped.unwrap_or_else(|| clean_problem(error.code(), &error)))
}

/// The witness with both phases, if it satisfies the circuit with these challenges.
async fn checked(
    circuit: &CheckedCircuit,
    first: &Witness,
    plugin: &SecondPhase,
    drawn: &[FieldElement],
) -> Result<Witness, Problem> {
    let whole = if circuit.circuit().phases().has_second() {
        let challenges: Vec<u8> = drawn.iter().flat_map(|value| value.0).collect();
        let second = plugin.witness(&challenges).await;
        let second = second.map_err(|error| error.to_problem().0)?;
        let second = Witness::decode(second.expose())
            .map_err(|error| clean_problem("plugin.output_malformed", error))?;
        let whole = circuit.join_phases(first, &second);
        whole.map_err(|refusal| clean_problem(refusal.code, &refusal))?
    } else {
        first.clone()
    };
    check_drawn(circuit, &whole, drawn).map_err(|broken| Unsatisfied(broken).to_problem())?;
    Ok(whole)
}
