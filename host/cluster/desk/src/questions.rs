//! Turns the verbs that ask for verdicts into proofs for the verifier, and its verdicts into their answers.
//!
//! The leader and the gateways both use this code, so their answers are the same.

use std::borrow::Cow;
use std::collections::BTreeMap;

use aureole_api::{Problem, ceremony, codes, rest};
use aureole_coordinator::{Claim, Verdict};
use aureole_ir::{Field, FieldElement};
use aureole_proof_file::{ALL_SIGNALS, Compared};
use aureole_verbs::{
    Expected, Statement, StatementField, Verb, VerifyFile, VerifyProof, VerifyProofs,
};

type Inputs = BTreeMap<String, Vec<[u8; 32]>>;

/// A proof for the verifier, or the reason why it is invalid without one.
pub type Screened = Result<Claim, String>;

/// A verb that asks for verdicts.
pub trait Question: Verb {
    /// The circuit that the caller names.
    fn expected(&self) -> Expected;

    /// Checks what needs no verifier.
    ///
    /// # Errors
    /// When the request does not fit the circuit.
    fn screen(&self, statement: &Statement) -> Result<Vec<Screened>, Problem>;

    /// Makes the answer from a verdict for each proof.
    ///
    /// # Errors
    /// When a verdict is missing.
    fn answer(&self, statement: &Statement, found: Vec<Verdict>) -> Result<Self::Answer, Problem>;
}

impl Question for VerifyProof {
    fn expected(&self) -> Expected {
        Expected::Circuit(self.circuit)
    }

    fn screen(&self, statement: &Statement) -> Result<Vec<Screened>, Problem> {
        Ok(vec![screen_claim(statement, &self.claim)?])
    }

    fn answer(&self, statement: &Statement, found: Vec<Verdict>) -> Result<rest::Verdict, Problem> {
        only_verdict(statement, found)
    }
}

impl Question for VerifyProofs {
    fn expected(&self) -> Expected {
        Expected::Circuit(self.circuit)
    }

    fn screen(&self, statement: &Statement) -> Result<Vec<Screened>, Problem> {
        let each = self.claims.iter().enumerate().map(|(index, claim)| {
            screen_claim(statement, claim).map_err(|problem| {
                let path = problem.path().unwrap_or_default().to_owned();
                problem.at(format!("/proofs/{index}{path}"))
            })
        });
        each.collect()
    }

    fn answer(&self, statement: &Statement, found: Vec<Verdict>) -> Result<Self::Answer, Problem> {
        Ok(found.into_iter().map(|it| verdict(statement, it)).collect())
    }
}

impl Question for VerifyFile {
    fn expected(&self) -> Expected {
        self.expected
    }

    fn screen(&self, statement: &Statement) -> Result<Vec<Screened>, Problem> {
        let (circuit, key) = (statement.circuit, statement.facts.key_digest);
        if self.expected_key.is_some_and(|expected| expected != key) {
            let detail = format!("circuit {circuit} has another key: {key}");
            return Err(Problem::new(codes::proof::EXPECTED_KEY, detail).at("/key"));
        }
        let expected = by_name(statement, &self.expected_inputs)?;
        check_names(statement, &expected)?;
        Ok(vec![screen_file(statement, self, &expected)])
    }

    fn answer(&self, statement: &Statement, found: Vec<Verdict>) -> Result<Self::Answer, Problem> {
        let verdict = only_verdict(statement, found)?;
        let mut answer = rest::FileVerdict::default();
        (answer.valid, answer.reason, answer.revoked) =
            (verdict.valid, verdict.reason, verdict.revoked);
        (answer.forgeable, answer.trusted_ceremony) = (verdict.forgeable, verdict.trusted_ceremony);
        answer.circuit = statement.circuit.to_string();
        answer.key_digest = statement.facts.key_digest.to_string();
        let expected = by_name(statement, &self.expected_inputs)?;
        let compared = Compared {
            exactly: expected.keys().map(String::as_str).collect(),
            lists: self.lists.iter().map(String::as_str).collect(),
            ..Compared::default()
        };
        if let Some(why) = statement.compare.unmet(&compared).filter(|_| answer.valid) {
            answer.valid = false;
            answer.reason = Some(format!(
                "the proof verifies, but {why}, in `public_inputs` or `one_of`"
            ));
        }
        if answer.valid {
            for (name, values) in &self.claim.public_inputs {
                let values = rest::Elements::from_big_endian(values);
                answer.public_inputs.insert(name.clone(), values);
            }
        }
        Ok(answer)
    }
}

/// A file that does not fit the circuit is invalid. It is no error, because the caller did not write it.
fn screen_file(statement: &Statement, file: &VerifyFile, expected: &Inputs) -> Screened {
    let (named, key) = (file.file_key, statement.facts.key_digest);
    if named != key {
        return Err(format!(
            "the file names the key {named}, and the expected key is {key}"
        ));
    }
    let [named, inputs] = [file.file_inputs, statement.inputs].map(|count| count.unwrap_or(1));
    if named != inputs {
        return Err(format!(
            "the file's number of inputs is {named}, and the expected circuit proves {inputs}"
        ));
    }
    let claim = screen(statement, &file.claim.public_inputs, &file.claim.proof)
        .map_err(|problem| problem.detail().to_owned())?;
    for (name, values) in expected {
        if file.claim.public_inputs.get(name) != Some(values) {
            return Err(format!(
                "the public input `{name}` does not have the expected value"
            ));
        }
    }
    claim
}

fn screen_claim(statement: &Statement, claim: &aureole_verbs::Claim) -> Result<Screened, Problem> {
    screen(
        statement,
        &*by_name(statement, &claim.public_inputs)?,
        &claim.proof,
    )
}

/// Gives each value of a list of all public signals its name.
fn by_name<'a>(circuit: &Statement, given: &'a Inputs) -> Result<Cow<'a, Inputs>, Problem> {
    let Some(signals) = given.get(ALL_SIGNALS) else {
        return Ok(Cow::Borrowed(given));
    };
    let refuse = |detail: String| {
        Err(Problem::new(codes::proof::PUBLIC_INPUTS_LENGTH, detail).at("/public_inputs"))
    };
    let mut inputs = Vec::from_iter(&circuit.public_inputs);
    inputs.sort_by_key(|input| input.column);
    let all = (0..circuit.inputs.unwrap_or(1)).flat_map(|_| &inputs);
    let (found, wanted) = (
        signals.len(),
        all.clone().map(|input| input.rows as usize).sum::<usize>(),
    );
    if given.len() > 1 {
        return refuse(
            "the list of all public signals must stand alone: remove the names beside it"
                .to_owned(),
        );
    }
    if found != wanted {
        return refuse(format!(
            "the list has {found} public signals, and the circuit has {wanted}"
        ));
    }
    let (mut named, mut signals) = (Inputs::new(), signals.iter());
    for input in all {
        named
            .entry(input.name.clone())
            .or_default()
            .extend(signals.by_ref().take(input.rows as usize));
    }
    Ok(Cow::Owned(named))
}

fn screen(statement: &Statement, given: &Inputs, proof: &[u8]) -> Result<Screened, Problem> {
    let public_inputs = flat(statement, given)?;
    let (found, expected) = (proof.len(), statement.facts.proof_bytes as usize);
    if found != expected {
        return Ok(Err(format!(
            "the proof has {found} bytes; proofs of this circuit have exactly {expected}"
        )));
    }
    let proof = proof.to_vec();
    Ok(Ok(Claim {
        key: statement.facts.key_digest,
        public_inputs,
        proof,
    }))
}

fn only_verdict(statement: &Statement, mut found: Vec<Verdict>) -> Result<rest::Verdict, Problem> {
    let missing = || Problem::new(codes::node::VERIFIER_FAILED, "it returned no verdict");
    Ok(verdict(statement, found.pop().ok_or_else(missing)?))
}

/// Converts the verifier's verdict into the API's form. Under a revoked key, even a proof that
/// verifies is invalid.
fn verdict(statement: &Statement, found: Verdict) -> rest::Verdict {
    let verifies = found == Verdict::Valid;
    let reason = match found {
        Verdict::Valid => statement.revoked.as_ref().map(|revoked| {
            let reason = &revoked.reason;
            format!("the proof verifies, but its key is revoked: {reason}")
        }),
        Verdict::Invalid { reason } => Some(reason),
    };
    let named = statement.ceremony.clone();
    rest::Verdict {
        valid: reason.is_none(),
        verifies: Some(verifies),
        reason,
        revoked: statement.revoked.clone(),
        forgeable: statement.forgeable,
        trusted_ceremony: named.filter(|name| ceremony::is_fingerprint(name)),
    }
}

/// Encodes public inputs in the circuit's order, input after input, as 32 little-endian bytes each.
/// Refuses unknown names, wrong lengths and non-canonical elements.
fn flat(circuit: &Statement, given: &Inputs) -> Result<Vec<u8>, Problem> {
    check_names(circuit, given)?;
    let field = match circuit.field {
        StatementField::Pasta => Field::PallasBase,
        StatementField::Bn254 => Field::Bn254Scalar,
        StatementField::Bls12381 => Field::Bls12381Scalar,
    };
    let count = circuit.inputs.unwrap_or(1) as usize;
    let mut flat = vec![Vec::new(); count];
    for input in &circuit.public_inputs {
        let path = format!("/public_inputs/{}", input.name);
        let values = given.get(&input.name).map_or(&[][..], Vec::as_slice);
        let rows = input.rows as usize;
        if values.len() != rows * count {
            let (name, count, rows) = (&input.name, values.len(), rows * count);
            let detail = format!("`{name}` has {count} elements, the circuit expects {rows}");
            return Err(Problem::new(codes::proof::PUBLIC_INPUTS_LENGTH, detail).at(path));
        }
        for (at, big_endian) in values.iter().enumerate() {
            let mut element = FieldElement(*big_endian);
            element.0.reverse();
            if !element.is_canonical(field) {
                let detail = "the value is not below the field's modulus";
                let code = codes::proof::PUBLIC_INPUTS_NON_CANONICAL;
                return Err(Problem::new(code, detail).at(&path));
            }
            flat[at / rows].extend_from_slice(&element.0);
        }
    }
    Ok(flat.concat())
}

fn check_names(circuit: &Statement, given: &Inputs) -> Result<(), Problem> {
    let inputs = &circuit.public_inputs;
    if let Some(name) = given
        .keys()
        .find(|name| !inputs.iter().any(|input| input.name == **name))
    {
        let known: Vec<&str> = inputs.iter().map(|input| input.name.as_str()).collect();
        let detail = format!(
            "`{}` is not a public input of the circuit; it has: {}",
            name.escape_debug(),
            known.join(", ")
        );
        return Err(Problem::new(codes::proof::PUBLIC_INPUTS_LENGTH, detail).at("/public_inputs"));
    }
    Ok(())
}
