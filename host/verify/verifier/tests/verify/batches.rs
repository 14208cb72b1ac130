//! Many files in one call.

use aureole_proof_file::{CircuitBytes, KeyFile, ProofFile};
use aureole_verify::{
    Computed, Error, Options, ReasonCode, Recipient, Request, Verdict, verify_many, verify_with,
};

use crate::{has_high_degrees, path, vector};

/// What a test expects of a file.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Answer {
    Passes,
    Refused(ReasonCode),
    Unchecked,
}

use Answer::{Passes, Refused, Unchecked};

/// Checks the answers, and that each file has the verdict that it gets alone.
fn assert_answers(cases: &[(Request<'_>, Answer)]) {
    let requests = Vec::from_iter(cases.iter().map(|(request, _)| *request));
    let results = verify_many(&requests, &Computed);
    assert_eq!(results.len(), cases.len());
    for (index, (result, (request, expected))) in results.into_iter().zip(cases).enumerate() {
        let answer = match &result {
            Ok(Verdict {
                reason: Some(reason),
                ..
            }) => Refused(reason.code),
            Ok(_) => Passes,
            Err(_) => Unchecked,
        };
        assert_eq!(answer, *expected, "file {index}");
        let alone = verify_with(request.file, request.recipient, request.options, &Computed);
        let text = |error: Error| error.to_string();
        assert_eq!(result.map_err(text), alone.map_err(text), "file {index}");
    }
}

fn changed(name: &str, change: impl FnOnce(&mut ProofFile)) -> ProofFile {
    let mut file = vector(name);
    change(&mut file);
    file
}

fn other_value(file: &mut ProofFile) {
    file.public_inputs[0].values[0] = "7".into();
}

#[test]
fn valid_and_invalid_files_of_several_circuits_keep_their_own_verdicts() {
    if !has_high_degrees() {
        return;
    }
    let mut files = Vec::new();
    for name in ["range", "preimage-evm", "together", "range", "preimage-evm"] {
        files.extend([
            (vector(name), Passes),
            (changed(name, other_value), Refused(ReasonCode::Proof)),
            (changed(name, |file| file.public_inputs.clear()), Unchecked),
            (
                changed(name, |file| file.key_digest = "0".repeat(64)),
                Refused(ReasonCode::KeyDigest),
            ),
            (vector(name), Passes),
            (
                changed(name, |file| file.proof.0.push(0)),
                Refused(ReasonCode::Proof),
            ),
            (
                changed(name, |file| file.proof.0[40] ^= 1),
                Refused(ReasonCode::Proof),
            ),
            (
                changed(name, |file| file.circuit = CircuitBytes::plain(vec![1])),
                Unchecked,
            ),
        ]);
    }
    let other_key = |file: &mut ProofFile| file.verifying_key.as_mut().unwrap().0[0] ^= 1;
    files.extend([
        (
            changed("preimage-evm", other_key),
            Refused(ReasonCode::KeyDigest),
        ),
        (vector("look-alike-range"), Refused(ReasonCode::UnknownKey)),
        (vector("forgeable"), Refused(ReasonCode::Forgeable)),
    ]);
    let recipient = &Recipient::default();
    let options = &Options::default();
    let cases = files.iter().map(|(file, answer)| {
        (
            Request {
                file,
                recipient,
                options,
            },
            *answer,
        )
    });
    assert_answers(&Vec::from_iter(cases));
}

#[test]
fn each_file_of_a_circuit_meets_the_demands_of_its_own_recipient() {
    let file = &vector("look-alike-range");
    let naming = Recipient {
        key: Some(file.key_digest.clone()),
        ..Recipient::default()
    };
    let named = Request {
        file,
        recipient: &naming,
        options: &Options::default(),
    };
    let anybody = &Recipient::default();
    let mut no_work = Options::default();
    no_work.max_work = Some(0);
    assert_answers(&[
        (named, Passes),
        (
            Request {
                recipient: anybody,
                ..named
            },
            Refused(ReasonCode::UnknownKey),
        ),
        (
            Request {
                options: &no_work,
                ..named
            },
            Unchecked,
        ),
        (named, Passes),
    ]);
}

#[test]
fn small_files_keep_their_own_verdicts_under_a_key_file() {
    if !has_high_degrees() {
        return;
    }
    let key = std::fs::read(path("../tests/vectors/preimage-evm.key.json")).unwrap();
    let mut options = Options::default();
    options.key_files = Some(vec![KeyFile::read(&key).unwrap()]);
    let small = vector("preimage-evm").into_small().unwrap();
    let wrong = changed("preimage-evm", other_value).into_small().unwrap();
    let stranger = vector("look-alike-preimage-evm").into_small().unwrap();
    let valid = Request {
        file: &small,
        recipient: &Recipient::default(),
        options: &options,
    };
    assert_answers(&[
        (valid, Passes),
        (
            Request {
                file: &stranger,
                ..valid
            },
            Refused(ReasonCode::OtherKey),
        ),
        (
            Request {
                file: &wrong,
                ..valid
            },
            Refused(ReasonCode::Proof),
        ),
        (valid, Passes),
    ]);
}
