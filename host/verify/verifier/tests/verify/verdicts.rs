//! What the verifier says about good, changed and deceptive files.

use aureole_ir::Circuit;
use aureole_proof_file::{CircuitBytes, ProofFile, Revocation};
use aureole_receipts::{Checkpoint, Digest, Head, Leaf, SignerKey, TaskId};
use aureole_verify::{Computed, Outcome, ReasonCode, Recipient, Trust, Verdict, verify};
use serde_json::json;

use crate::{has_high_degrees, vector};

fn judge(file: &ProofFile, recipient: &Recipient) -> Verdict {
    verify(file, recipient, &Computed).unwrap()
}

fn refusal(file: &ProofFile, recipient: &Recipient) -> ReasonCode {
    let verdict = judge(file, recipient);
    assert_eq!(verdict.outcome, Outcome::Invalid);
    assert!(verdict.sender.claims.is_empty());
    verdict.reason.unwrap().code
}

fn anybody() -> Recipient {
    Recipient::default()
}

fn naming(key: &str) -> Recipient {
    let key = Some(key.to_owned());
    Recipient { key, ..anybody() }
}

#[test]
fn a_first_party_proof_is_described_by_the_verifier_and_not_by_its_sender() {
    let mut file = vector("range");
    (file.plugin, file.presentation.claim) = ("bank".into(), Some("{lo} is owed".into()));
    let verdict = judge(&file, &anybody());
    assert_eq!(verdict.outcome, Outcome::Verified);
    assert_eq!(verdict.trust, Trust::FirstParty);
    assert_eq!(verdict.first_party.unwrap().plugin, "range");
    assert_eq!(verdict.sender.claims, ["18 is owed"]);
    assert_eq!(verdict.inputs[0][1].values, ["18"]);
}

#[test]
fn a_look_alike_holds_only_for_a_circuit_of_the_senders_choice() {
    let (mut file, real) = (vector("look-alike-range"), vector("range").key_digest);
    let verdict = judge(&file, &anybody());
    assert_eq!(verdict.outcome, Outcome::UnknownKey);
    assert!(!verdict.holds());
    assert_eq!(verdict.reason.unwrap().code, ReasonCode::UnknownKey);
    assert_eq!(verdict.first_party, None);
    assert_eq!(judge(&file, &naming(&file.key_digest)).trust, Trust::Named);
    assert_eq!(refusal(&file, &naming(&real)), ReasonCode::OtherKey);
    file.key_digest.clone_from(&real);
    assert_eq!(refusal(&file, &naming(&real)), ReasonCode::KeyDigest);
}

#[test]
fn a_changed_value_and_a_longer_proof_are_invalid_in_both_proof_systems() {
    if !has_high_degrees() {
        return;
    }
    for name in ["range", "together", "preimage-evm"] {
        let (mut changed, mut longer) = (vector(name), vector(name));
        assert_eq!(judge(&changed, &anybody()).outcome, Outcome::Verified);
        *changed.public_inputs[0].values.last_mut().unwrap() = "7".into();
        assert_eq!(refusal(&changed, &anybody()), ReasonCode::Proof);
        longer.proof.0.push(0);
        assert_eq!(refusal(&longer, &anybody()), ReasonCode::Proof);
    }
}

#[test]
fn an_expectation_holds_for_every_input_or_the_proof_is_invalid() {
    let expecting = |text: &str| Recipient {
        expect: vec![text.parse().unwrap()],
        ..anybody()
    };
    let file = vector("together");
    assert_eq!(judge(&file, &expecting("lo=0x12")).expected.len(), 1);
    for unmet in ["lo=19", "lo=18,18", "low=18"] {
        assert_eq!(refusal(&file, &expecting(unmet)), ReasonCode::Expectation);
    }
}

#[test]
fn public_inputs_must_be_exactly_those_of_the_circuit() {
    let (mut twice, mut missing) = (vector("range"), vector("range"));
    twice.public_inputs.push(twice.public_inputs[1].clone());
    missing.public_inputs.pop();
    for (file, fault) in [(twice, "`lo` twice"), (missing, "lacks")] {
        let error = verify(&file, &anybody(), &Computed).unwrap_err();
        assert!(error.to_string().contains(fault), "{error}");
    }
}

#[test]
fn a_forgeable_or_unknown_ceremony_never_passes_even_with_a_named_key() {
    let file = vector("forgeable");
    let named = naming(&file.key_digest);
    assert_eq!(refusal(&file, &named), ReasonCode::Forgeable);
    let mut file = vector("preimage-evm");
    file.verifying_key.as_mut().unwrap().0[40] ^= 1;
    let named = naming(&file.key_digest);
    assert_eq!(refusal(&file, &named), ReasonCode::UnknownCeremony);
}

#[test]
fn a_key_from_the_file_is_first_party_only_with_its_own_circuit_and_commitments() {
    if !has_high_degrees() {
        return;
    }
    // The proof still holds in both files, and the sender writes the new key's digest into them.
    let (mut renamed, mut other_key) = (vector("preimage-evm"), vector("preimage-evm"));
    let mut circuit = Circuit::decode(&renamed.circuit.bytes().unwrap()).unwrap();
    circuit.public_inputs[0].name = "balance".into();
    renamed.public_inputs[0].name = "balance".into();
    renamed.circuit = CircuitBytes::plain(circuit.encode());
    other_key.verifying_key.as_mut().unwrap().0[0] ^= 1;
    for mut file in [renamed, other_key] {
        let reason = judge(&file, &anybody()).reason.unwrap();
        assert_eq!(reason.code, ReasonCode::KeyDigest);
        file.key_digest = reason.message["the circuit's key is ".len()..][..64].into();
        assert_eq!(judge(&file, &anybody()).outcome, Outcome::UnknownKey);
    }
}

#[test]
fn a_revoked_key_makes_a_proof_invalid() {
    let mut file = vector("range");
    let (at, reason) = ("2026-01-01T00:00:00Z".into(), "a bug".into());
    file.revoked = Some(Revocation { at, reason });
    assert_eq!(refusal(&file, &anybody()), ReasonCode::Revoked);
}

#[test]
fn a_receipt_must_be_of_this_proof_and_counts_as_signed_only_with_the_recipients_key() {
    let mut file = vector("range");
    let signer = |seed| SignerKey::from_seed("example.org/log", &[seed; 32]).unwrap();
    let trusting = |seed| Recipient {
        log_keys: vec![signer(seed).verifier().to_string()],
        ..anybody()
    };
    assert_eq!(refusal(&file, &trusting(1)), ReasonCode::Receipt);
    let leaf = Leaf {
        task: TaskId::from_bytes([0; 16]),
        circuit: Digest::of(&file.circuit.bytes().unwrap()),
        key: serde_json::from_value(json!(file.key_digest)).unwrap(),
        public_inputs: Digest::of(b""),
        proof: Digest::of(&file.proof.0),
        verifier: Digest::of(b""),
        submitted_ms: 0,
        finished_ms: 86_400_000,
    };
    let (size, root) = (1, leaf.hash());
    let checkpoint = Checkpoint::new("example.org/log", Head { size, root }).unwrap();
    let signed = checkpoint.sign(&[&signer(1)]).unwrap().to_string();
    file.receipt = Some(json!({
        "format": "aureole-receipt/1", "index": 0, "leaf": leaf, "inclusion": [], "checkpoint": signed
    }));
    let unsigned = judge(&file, &anybody()).receipt.unwrap();
    assert_eq!(unsigned.accepted_at, "1970-01-02T00:00:00Z");
    assert_eq!(unsigned.signed_by, None);
    let signed = judge(&file, &trusting(1)).receipt.unwrap();
    assert_eq!(signed.signed_by.unwrap(), "example.org/log");
    assert_eq!(refusal(&file, &trusting(2)), ReasonCode::Receipt);
    let mut other = vector("together");
    other.receipt = file.receipt;
    assert_eq!(refusal(&other, &anybody()), ReasonCode::Receipt);
}
