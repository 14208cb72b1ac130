//! Small proof files, and the key files that verify them.

use aureole_backend::circuit_limits;
use aureole_ir::Circuit;
use aureole_proof_file::{CircuitBytes, KeyFile, ProofFile, Revocation};
use aureole_verify::{
    Computed, Error, Options, ReasonCode, Recipient, Trust, Verdict, key_file, key_file_digest,
    verify, verify_with,
};

use crate::{has_high_degrees, vector};

fn key_of(file: &ProofFile) -> Result<KeyFile, Error> {
    let circuit = Circuit::decode(&file.circuit.bytes().unwrap()).unwrap();
    let circuit = circuit.check(&circuit_limits(24)).unwrap();
    key_file(&circuit, &file.verifying_key.as_ref().unwrap().0)
}

fn judge(file: &ProofFile, key: &KeyFile) -> Result<Verdict, Error> {
    let mut options = Options::default();
    options.key_files = Some(vec![key.clone()]);
    verify_with(file, &Recipient::default(), &options, &Computed)
}

fn small(name: &str) -> ProofFile {
    let text = vector(name).into_small().unwrap().write().unwrap();
    ProofFile::read(text.as_bytes()).unwrap()
}

#[test]
fn a_small_file_has_the_verdict_of_the_whole_one_under_the_committed_key_file() {
    if !has_high_degrees() {
        return;
    }
    let committed = std::fs::read(crate::path("../tests/vectors/preimage-evm.key.json")).unwrap();
    let (whole, key) = (vector("preimage-evm"), KeyFile::read(&committed).unwrap());
    let made = key_of(&whole).unwrap();
    assert_eq!(made.key_digest, whole.key_digest);
    let expected = Verdict {
        trust: Trust::Named,
        key_file_digest: Some(key_file_digest(&key).unwrap()),
        first_party: None,
        ..verify(&whole, &Recipient::default(), &Computed).unwrap()
    };
    assert!(expected.holds());
    for key in [made, key] {
        assert_eq!(judge(&small("preimage-evm"), &key).unwrap(), expected);
        assert_eq!(judge(&whole, &key).unwrap(), expected);
    }
    let alone = verify(&small("preimage-evm"), &Recipient::default(), &Computed);
    assert!(alone.unwrap_err().to_string().contains("key file"));
}

#[test]
fn a_key_file_with_other_names_does_not_show_the_authors_digest() {
    if !has_high_degrees() {
        return;
    }
    let (real, mut file) = (
        key_of(&vector("preimage-evm")).unwrap(),
        small("preimage-evm"),
    );
    let mut outline = Circuit::decode(&real.outline.bytes().unwrap()).unwrap();
    "root".clone_into(&mut outline.public_inputs[0].name);
    "root".clone_into(&mut file.public_inputs[0].name);
    let renamed = KeyFile {
        outline: CircuitBytes::compressed(&outline.encode()),
        ..real.clone()
    };
    let verdict = judge(&file, &renamed).unwrap();
    assert_ne!(
        verdict.key_file_digest.unwrap(),
        key_file_digest(&real).unwrap()
    );
    assert_eq!(verdict.first_party, None);
}

#[test]
fn a_proof_file_cannot_bring_its_own_key_or_hide_a_fault_from_a_key_file() {
    if !has_high_degrees() {
        return;
    }
    let key = key_of(&vector("preimage-evm")).unwrap();
    let refusal = |file: &ProofFile| judge(file, &key).unwrap().reason.unwrap().code;
    let mut look_alike = vector("look-alike-preimage-evm");
    assert_eq!(refusal(&look_alike), ReasonCode::OtherKey);
    assert_eq!(refusal(&vector("range")), ReasonCode::OtherKey);
    look_alike.key_digest.clone_from(&key.key_digest);
    assert_eq!(refusal(&look_alike), ReasonCode::Proof);

    let changed = |change: fn(&mut ProofFile)| {
        let mut file = small("preimage-evm");
        change(&mut file);
        refusal(&file)
    };
    let other_value = changed(|file| file.public_inputs[0].values[0] = "7".into());
    assert_eq!(other_value, ReasonCode::Proof);
    assert_eq!(changed(|file| file.proof.0.push(0)), ReasonCode::Proof);
    assert_eq!(changed(|file| file.forgeable = true), ReasonCode::Forgeable);
    let other_ceremony = changed(|file| file.ceremony = Some("pse-80".into()));
    assert_eq!(other_ceremony, ReasonCode::UnknownCeremony);
    let revoked = changed(|file| {
        file.revoked = Some(Revocation {
            at: "2026-01-31T12:00:00Z".into(),
            reason: "a constraint is missing".into(),
        });
    });
    assert_eq!(revoked, ReasonCode::Revoked);
}

#[test]
fn a_key_file_whose_parts_do_not_give_its_digest_and_ceremony_is_refused() {
    if !has_high_degrees() {
        return;
    }
    let (file, right) = (
        small("preimage-evm"),
        key_of(&vector("preimage-evm")).unwrap(),
    );
    let changes: [fn(&mut KeyFile); 7] = [
        |key| key.circuit_digest = "0".repeat(64),
        |key| key.ceremony = "pse-80".into(),
        // The parameters' digest, the secret's point, and the order and number of the commitments.
        |key| key.verifying_key.0[0] ^= 1,
        |key| key.verifying_key.0[40] ^= 1,
        |key| key.verifying_key.0[160..].rotate_left(64),
        |key| key.verifying_key.0.extend([0; 64]),
        |key| {
            let mut outline = Circuit::decode(&key.outline.bytes().unwrap()).unwrap();
            outline.k += 1;
            key.outline = CircuitBytes::plain(outline.encode());
        },
    ];
    for (index, change) in changes.into_iter().enumerate() {
        let mut key = right.clone();
        change(&mut key);
        let error = judge(&file, &key).unwrap_err().to_string();
        assert!(
            error.contains("key file cannot be used"),
            "{index}: {error}"
        );
    }
    assert!(matches!(key_of(&vector("forgeable")), Err(Error::Key(_))));
}

#[test]
fn a_proof_passes_under_any_of_several_key_files_and_under_none_of_an_empty_list() {
    if !has_high_degrees() {
        return;
    }
    let names = ["preimage-evm", "look-alike-preimage-evm"];
    let mut options = Options::default();
    options.key_files = Some(names.map(|name| key_of(&vector(name)).unwrap()).into());
    let anybody = Recipient::default();
    for file in names.map(small) {
        let verdict = verify_with(&file, &anybody, &options, &Computed).unwrap();
        assert!(verdict.holds());
        assert_eq!(verdict.key_digest, file.key_digest);
    }
    options.key_files = Some(Vec::new());
    let error = verify_with(&vector("preimage-evm"), &anybody, &options, &Computed).unwrap_err();
    assert!(
        error.to_string().contains("list of keys is empty"),
        "{error}"
    );
}
