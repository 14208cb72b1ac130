//! From a file to its verdict.

use aureole_backend::{Verdict as Holds, circuit_limits, witness_count};
use aureole_ipa::{K_MAX, VerifyingKeys};
use aureole_ir::{Backend, CheckedCircuit, Circuit};
use aureole_proof_file::{Presentation, ProofFile};
use serde_json::Value;

use crate::error::quoted;
use crate::public_inputs::PublicInputs;
use crate::{
    About, CeremonyUsed, Error, Outcome, Parameters, Reason, ReasonCode, Recipient, Trust, Verdict,
    known, reading, receipt,
};

/// What a proof system is asked.
pub(crate) struct Statement<'a> {
    pub(crate) file: &'a ProofFile,
    pub(crate) circuit: &'a CheckedCircuit,
    pub(crate) witnesses: u32,
    /// The public inputs, 32 bytes each.
    pub(crate) flat: &'a [u8],
}

/// What a proof system answers.
#[derive(Default)]
pub(crate) struct Finding {
    /// The digest of the key that was used. Without one, there is a fault.
    pub(crate) key_digest: Option<String>,
    /// Whether the key was read from the file, and not made of the circuit.
    pub(crate) is_key_from_file: bool,
    pub(crate) ceremony: Option<CeremonyUsed>,
    pub(crate) fault: Option<Reason>,
}

/// Verifies a file. Accept its proof only if the verdict's outcome is [`Outcome::Verified`].
///
/// For a circuit over BN254 of a degree above 5, halo2-axiom needs `MAX_DEGREE=129` in the environment.
///
/// # Errors
/// When the file cannot be checked: it is malformed, or its parameters cannot be had.
pub fn verify(
    file: &ProofFile,
    recipient: &Recipient,
    parameters: &dyn Parameters,
) -> Result<Verdict, Error> {
    file.check()?;
    let log_keys = receipt::log_keys(&recipient.log_keys)?;
    let circuit = Circuit::decode(&file.circuit.bytes()?)?.check(&circuit_limits(K_MAX))?;
    let witnesses = witness_count(&circuit, file.inputs.unwrap_or(1) as usize);
    let public_inputs = PublicInputs::read(file, circuit.circuit())?;
    let flat = public_inputs.flat();
    let statement = Statement {
        file,
        circuit: &circuit,
        witnesses: witnesses.map_err(Error::key)?,
        flat: &flat,
    };
    let found = check_proof(&statement, recipient, parameters)?;

    let known = found.key_digest.as_deref().and_then(|key| {
        let key_from_file = found.is_key_from_file.then_some(key);
        known::find(&circuit.digest().to_string(), key_from_file)
    });
    let trust = match (&found.key_digest, &recipient.key, known) {
        (Some(_), Some(_), _) => Trust::Named,
        (_, _, Some(_)) => Trust::FirstParty,
        _ => Trust::None,
    };
    let presentation = known.map_or(&file.presentation, |(plugin, _)| &plugin.presentation);
    let inputs = public_inputs.shown(circuit.circuit(), presentation);

    let unmet = || {
        let mut each = recipient.expect.iter();
        each.find_map(|expected| inputs.iter().find_map(|input| expected.fault(input)))
    };
    let checked = match found.fault.or_else(|| revocation(file)).or_else(unmet) {
        Some(reason) => Err(reason),
        None => receipt::check(file, &flat, log_keys.as_ref()),
    };
    let holds = checked.is_ok();
    let about = |plugin: &str, params: Option<&Value>, how: &Presentation| {
        let claim = how.claim.as_deref().filter(|_| holds);
        let claims = inputs
            .iter()
            .filter_map(|input| Some(reading::claim(claim?, input, params)));
        About {
            plugin: plugin.to_owned(),
            params: params.cloned(),
            claims: claims.collect(),
        }
    };
    Ok(Verdict {
        outcome: match (holds, trust) {
            (false, _) => Outcome::Invalid,
            (true, Trust::None) => Outcome::UnknownKey,
            (true, _) => Outcome::Verified,
        },
        reason: checked.clone().err(),
        trust,
        key_digest: found.key_digest.unwrap_or_else(|| file.key_digest.clone()),
        first_party: known
            .map(|(plugin, it)| about(&plugin.name, Some(&it.params), &plugin.presentation)),
        sender: about(&file.plugin, file.params.as_ref(), &file.presentation),
        expected: Vec::from_iter(recipient.expect.iter().filter(|_| holds).cloned()),
        ceremony: found.ceremony,
        receipt: checked.ok().flatten(),
        attachment: file.attachment.clone(),
        inputs,
    })
}

/// Verifies the proof. A finding has a key digest only if that is the file's, and the recipient's if one is named.
fn check_proof(
    statement: &Statement<'_>,
    recipient: &Recipient,
    parameters: &dyn Parameters,
) -> Result<Finding, Error> {
    let said = &statement.file.key_digest;
    if let Some(named) = &recipient.key
        && !named.trim().eq_ignore_ascii_case(said)
    {
        let message = format!("the proof's key is {}, not the one asked for", quoted(said));
        return Ok(Finding::refused(ReasonCode::OtherKey, message));
    }
    let found = match statement.circuit.circuit().backend {
        Backend::Halo2Ipa => with_ipa(statement, parameters)?,
        #[cfg(feature = "evm")]
        Backend::Halo2Kzg { .. } => crate::evm::verify(statement, recipient, parameters)?,
        other => return Err(Error::Backend(other.name())),
    };
    Ok(match &found.key_digest {
        Some(key) if key != said => Finding::refused(
            ReasonCode::KeyDigest,
            format!(
                "the circuit's key is {key}, the file says {}: another version of the prover, or a \
                 file that was tampered with",
                quoted(said)
            ),
        ),
        _ => found,
    })
}

fn with_ipa(statement: &Statement<'_>, parameters: &dyn Parameters) -> Result<Finding, Error> {
    let Statement { file, circuit, .. } = *statement;
    let params = parameters.pasta(circuit).map_err(Error::Parameters)?;
    let keys = VerifyingKeys::new(circuit, params).map_err(Error::key)?;
    let holds = keys.verify(circuit, statement.witnesses, statement.flat, &file.proof.0);
    Ok(Finding {
        key_digest: Some(keys.key_digest().to_string()),
        fault: match holds.map_err(Error::key)? {
            Holds::Valid => None,
            Holds::Invalid { reason } => Some(Reason::new(ReasonCode::Proof, reason.to_string())),
        },
        ..Finding::default()
    })
}

fn revocation(file: &ProofFile) -> Option<Reason> {
    let revoked = file.revoked.as_ref()?;
    let (at, why) = (quoted(&revoked.at), quoted(&revoked.reason));
    let message = format!("the proof verifies, but its key was revoked at {at}: {why}");
    Some(Reason::new(ReasonCode::Revoked, message))
}

impl Finding {
    /// A refusal before any key was accepted.
    pub(crate) fn refused(code: ReasonCode, message: impl Into<String>) -> Self {
        Self {
            fault: Some(Reason::new(code, message)),
            ..Self::default()
        }
    }
}
