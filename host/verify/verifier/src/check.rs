//! From a file to its verdict: what is checked before its proof, and what after.

use aureole_backend::witness_count;
use aureole_ir::{Backend, CheckedCircuit};
use aureole_proof_file::{Compared, Comparisons, Presentation, ProofFile};
use aureole_receipts::TrustedKeys;
use serde_json::Value;

use crate::applications::Application;
use crate::batch::Group;
use crate::comparison::{Comparison, ComparisonFailure};
use crate::error::quoted;
#[cfg(feature = "evm")]
use crate::key_file::find_key as with_key_file;
use crate::keys::{Claim, Fault};
use crate::limits::WORK_DEFAULT;
use crate::public_inputs::PublicInputs;
use crate::verdict::UNKNOWN_KEY;
use crate::{
    About, CeremonyUsed, Error, Expectation, OneOf, Options, Outcome, Publication, Published,
    Reason, ReasonCode, Recipient, Request, Trust, Verdict, key_file_digest, known, reading,
    receipt, work,
};

/// What a proof system is asked.
pub(crate) struct Statement<'a> {
    pub(crate) file: &'a ProofFile,
    pub(crate) circuit: &'a CheckedCircuit,
    pub(crate) witnesses: u32,
    /// The public inputs, 32 bytes each.
    pub(crate) flat: Vec<u8>,
}

/// The key that a proof is to be checked with, or why there is none.
#[derive(Default)]
pub(crate) struct Finding {
    /// The digest of the key that is used. Without one, there is a fault.
    pub(crate) key_digest: Option<String>,
    /// Whether the key was read from the file, and not made of the circuit.
    pub(crate) is_key_from_file: bool,
    pub(crate) ceremony: Option<CeremonyUsed>,
    pub(crate) fault: Fault,
}

/// A file after the checks that come before its proof's.
pub(crate) enum Stage<'a> {
    Refused(Box<Verdict>),
    /// Its group has its key.
    AwaitsProof(Box<Case<'a>>),
}

/// All that a verdict is made of, but for the result of checking the proof.
pub(crate) struct Case<'a> {
    request: Request<'a>,
    pub(crate) statement: Statement<'a>,
    public_inputs: PublicInputs,
    log_keys: Option<TrustedKeys>,
    circuit_digest: String,
    found: Finding,
}

// === impl Stage ===

impl<'a> Stage<'a> {
    pub(crate) fn of(request: Request<'a>, group: &'a Group<'_>) -> Result<Self, Error> {
        let Request {
            file,
            recipient,
            options,
        } = request;
        file.check()?;
        let log_keys = receipt::log_keys(&recipient.log_keys)?;
        let max_work = options.max_work.unwrap_or(WORK_DEFAULT);
        recipient.check(options)?;
        let key_file = request.key_file();
        if let (None, Some(key_files)) = (key_file, &options.key_files) {
            let verdict = Verdict::of_other_key(file, key_files.len());
            return Ok(Self::Refused(Box::new(verdict)));
        }
        let circuit =
            group.circuit(key_file.map_or(&file.circuit, |key| &key.outline), max_work)?;
        let witnesses = witness_count(circuit, file.inputs.unwrap_or(1) as usize);
        let public_inputs = PublicInputs::read(file, circuit.circuit())?;
        let statement = Statement {
            file,
            circuit,
            witnesses: witnesses.map_err(Error::key)?,
            flat: public_inputs.flat(),
        };
        let (mut found, circuit_digest) = match key_file {
            Some(key) => (
                with_key_file(&statement, key, recipient, group)?,
                key.circuit_digest.to_ascii_lowercase(),
            ),
            None => (
                find_key(&statement, recipient, max_work, group)?,
                circuit.digest().to_string(),
            ),
        };
        let refusal = found.fault.take();
        let case = Case {
            request,
            statement,
            public_inputs,
            log_keys,
            circuit_digest,
            found,
        };
        Ok(match refusal {
            Some(reason) => Self::Refused(Box::new(case.conclude(Some(reason))?)),
            None => Self::AwaitsProof(Box::new(case)),
        })
    }
}

// === impl Statement ===

impl Statement<'_> {
    pub(crate) fn claim(&self) -> Claim<'_> {
        (&self.flat, &self.file.proof.0)
    }
}

// === impl Case ===

impl Case<'_> {
    /// The verdict, given the fault of the key or of the proof.
    pub(crate) fn conclude(self, fault: Fault) -> Result<Verdict, Error> {
        let key_file = self.request.key_file();
        let Self {
            request:
                Request {
                    file,
                    recipient,
                    options,
                },
            statement: Statement { circuit, flat, .. },
            public_inputs,
            log_keys,
            circuit_digest,
            found,
        } = self;
        let known = found.key_digest.as_deref().and_then(|key| {
            let key_from_file = found.is_key_from_file.then_some(key);
            known::find(&circuit_digest, key_from_file)
        });
        let is_named = recipient.digests().is_some() || options.key_files.is_some();
        let trust = match (&found.key_digest, known) {
            (Some(_), _) if is_named => Trust::Named,
            (_, Some(_)) => Trust::FirstParty,
            (Some(key), _) if options.own_key.as_ref() == Some(key) => Trust::Own,
            _ => Trust::None,
        };
        let is_own = found.key_digest.is_some() && options.own_key == found.key_digest;
        // What comes with a key that the recipient chose. All else is the sender's word.
        let bound = (known.map(|(plugin, _)| &plugin.presentation))
            .or(key_file
                .map(|key| &key.presentation)
                .filter(|it| !it.is_empty()))
            .or(options.own_presentation.as_ref().filter(|_| is_own));
        let has_input = |name: &str| {
            circuit
                .circuit()
                .public_inputs
                .iter()
                .any(|it| it.name == name)
        };
        let mut signals = recipient.spellings(has_input);
        signals.extend(bound.iter().flat_map(|it| it.signals.clone()));
        let presentation = &Presentation {
            signals: signals.clone(),
            ..bound.unwrap_or(&file.presentation).clone()
        };
        let plugin = known.map(|(plugin, _)| plugin.name.as_str());
        let mut inputs = public_inputs.shown(circuit.circuit(), presentation);
        let opened = match plugin.and_then(Application::of_plugin) {
            Some(application) => application.open_attachment(file.attachment.as_ref(), &mut inputs),
            None => Ok(None),
        };
        let attached_claim = opened.ok().flatten();
        let proof = Comparison {
            inputs: &inputs,
            plugin,
            presentation,
        };

        let changed = opened.err().map(|it| Reason::new(ReasonCode::Proof, it));
        let (expect, one_of) = recipient.in_names_of(has_input);
        let (expect, misfit) = match Expectation::by_name(expect, &circuit.circuit().public_inputs)
        {
            Ok(expect) => (expect, None),
            Err(why) => (Vec::new(), Some(Reason::new(ReasonCode::Expectation, why))),
        };
        let compared = match fault.or(changed).or_else(|| revocation(file)).or(misfit) {
            Some(reason) => Err(reason),
            None => compare(&proof, &expect, &one_of, options)?,
        };
        let (checked, expected) = match compared {
            Ok(met) => (receipt::check(file, &flat, log_keys.as_ref()), met),
            Err(reason) => (Err(reason), Vec::new()),
        };
        let holds = checked.is_ok();
        let is_verified = holds && trust != Trust::None;
        let expects = !expected.is_empty() || options.published.is_some();
        let code = match expects {
            true => ReasonCode::Expectation,
            false => ReasonCode::UnknownKey,
        };
        let unmet = (!is_verified).then(|| Reason::new(code, UNKNOWN_KEY));
        let demanded = match plugin {
            Some(plugin) => Comparisons::of_first_party(plugin, has_input),
            None => presentation.compare.clone(),
        };
        let open = demanded
            .unmet(&compared_names(&proof, &expect, &one_of, options))
            .filter(|_| is_verified);
        let is_published = options.published.is_some() || !demanded.required.is_empty();
        let published = match open {
            Some(_) => Some(Publication::NotCompared),
            None => (is_verified && is_published).then_some(Publication::Matches),
        };
        let unmet = unmet.or(open.map(|why| Reason::new(ReasonCode::Expectation, why)));
        // The comparisons above resist a false reading, and a reader's eye does not.
        if bound.is_none() {
            let plain = Presentation {
                signals,
                ..Presentation::default()
            };
            inputs = public_inputs.shown(circuit.circuit(), &plain);
        }
        let about = |plugin: &str, params: Option<&Value>, how: &Presentation| {
            let claims = inputs.iter().filter(|_| holds).filter_map(|input| {
                let own = attached_claim.map(|template| template(input));
                Some(reading::claim(
                    own.as_ref().or(how.claim.as_ref())?,
                    input,
                    params,
                ))
            });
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
                (true, _) if published == Some(Publication::NotCompared) => Outcome::NotCompared,
                (true, _) => Outcome::Verified,
            },
            reason: checked.clone().err().or(unmet),
            trust,
            key_digest: found.key_digest.unwrap_or_else(|| file.key_digest.clone()),
            key_file_digest: key_file.map(key_file_digest).transpose()?,
            first_party: known
                .filter(|_| key_file.is_none())
                .map(|(plugin, it)| about(&plugin.name, Some(&it.params), &plugin.presentation)),
            sender: about(&file.plugin, file.params.as_ref(), &file.presentation),
            expected: if is_verified { expected } else { Vec::new() },
            published,
            ceremony: found.ceremony,
            receipt: checked.ok().flatten(),
            attachment: file.attachment.clone().filter(|_| attached_claim.is_none()),
            inputs,
        })
    }
}

/// Returns the expectations that the proof meets, or the first value that is not a published or an expected one.
fn compare(
    proof: &Comparison<'_>,
    expect: &[Expectation],
    one_of: &[OneOf],
    options: &Options,
) -> Result<Result<Vec<Expectation>, Reason>, Error> {
    let published = options
        .published
        .iter()
        .try_for_each(|it| it.check(proof, expect));
    match published.and_then(|()| proof.check(expect, one_of)) {
        Ok(met) => Ok(Ok(met)),
        Err(ComparisonFailure::Differs(message)) => {
            Ok(Err(Reason::new(ReasonCode::Expectation, message)))
        }
        Err(ComparisonFailure::Unreadable(message)) => Err(Error::Recipient(message)),
    }
}

/// Returns the public inputs that the recipient has compared in every input of the proof.
fn compared_names<'a>(
    proof: &Comparison<'_>,
    expect: &'a [Expectation],
    one_of: &'a [OneOf],
    options: &'a Options,
) -> Compared<'a> {
    let mut compared = Compared {
        signals: proof.presentation.signals.clone(),
        ..Compared::default()
    };
    compared
        .exactly
        .extend(options.published.iter().flat_map(Published::names));
    let application = proof.plugin.and_then(Application::of_plugin);
    if !application.is_some_and(|it| it.selects(proof.inputs)) {
        compared
            .exactly
            .extend(expect.iter().map(|it| it.name.as_str()));
        compared
            .lists
            .extend(one_of.iter().map(|it| it.name.as_str()));
    }
    compared
}

/// Gets the circuit's key. A finding has its digest only if that is the file's, and among any that the recipient has named.
fn find_key(
    statement: &Statement<'_>,
    recipient: &Recipient,
    max_work: u64,
    group: &Group<'_>,
) -> Result<Finding, Error> {
    let said = &statement.file.key_digest;
    if let Some(named) = recipient.digests()
        && !named
            .iter()
            .any(|key| key.trim().eq_ignore_ascii_case(said))
    {
        let message = other_key(said, named.len());
        return Ok(Finding::refused(ReasonCode::OtherKey, message));
    }
    // A named key bounds nothing: only the work shows whether the circuit has that key. A kept key counts as work too,
    // so that a verdict never depends on earlier files.
    if known::find(&statement.circuit.digest().to_string(), None).is_none() {
        work::admit(work::of_verifying(statement, group.parameters), max_work)?;
    }
    let found = match statement.circuit.circuit().backend {
        Backend::Halo2Ipa => with_ipa(statement.circuit, group)?,
        #[cfg(feature = "evm")]
        Backend::Halo2Kzg { .. } | Backend::Halo2KzgWith { .. } => {
            crate::evm::find_key(statement, recipient, group)?
        }
        #[cfg(feature = "bls12-381")]
        Backend::KzgBls12381 => crate::evm::find_key(statement, recipient, group)?,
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

#[cfg(not(feature = "evm"))]
fn with_key_file(
    statement: &Statement<'_>,
    _: &aureole_proof_file::KeyFile,
    _: &Recipient,
    _: &Group<'_>,
) -> Result<Finding, Error> {
    Err(Error::Backend(statement.circuit.circuit().backend.name()))
}

fn with_ipa(circuit: &CheckedCircuit, group: &Group<'_>) -> Result<Finding, Error> {
    let key = group.key(|keys| {
        let params = group.parameters.pasta(circuit);
        keys.pasta(circuit, params.map_err(Error::Parameters)?)
    })?;
    Ok(Finding {
        key_digest: Some(key.digest.clone()),
        ..Finding::default()
    })
}

fn revocation(file: &ProofFile) -> Option<Reason> {
    let revoked = file.revoked.as_ref()?;
    let (at, why) = (quoted(&revoked.at), quoted(&revoked.reason));
    let message = format!("the proof verifies, but its key was revoked at {at}: {why}");
    Some(Reason::new(ReasonCode::Revoked, message))
}

fn other_key(said: &str, named: usize) -> String {
    let said = quoted(said);
    match named {
        1 => format!("the proof's key is {said}, not the one asked for"),
        _ => format!("the proof's key is {said}, not one of the {named} asked for"),
    }
}

impl Verdict {
    /// For a proof whose key is in no key file. The key files cannot name that proof's public inputs.
    fn of_other_key(file: &ProofFile, key_files: usize) -> Self {
        Self {
            outcome: Outcome::Invalid,
            reason: Some(Reason::new(
                ReasonCode::OtherKey,
                other_key(&file.key_digest, key_files),
            )),
            trust: Trust::None,
            key_digest: file.key_digest.clone(),
            key_file_digest: None,
            first_party: None,
            sender: About {
                plugin: file.plugin.clone(),
                params: file.params.clone(),
                claims: Vec::new(),
            },
            inputs: Vec::new(),
            expected: Vec::new(),
            published: None,
            ceremony: None,
            receipt: None,
            attachment: None,
        }
    }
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
