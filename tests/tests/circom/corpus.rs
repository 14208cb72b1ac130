//! Published circuits prove with the public signals of circom, under the keys that they always had.

use std::fs;

use aureole_tests::circom::{self, Compiler};
use aureole_tests::{Application, verify_on_chain};

use crate::user::User;

/// If one of these changes, users' keys have changed. Undo the change, and make it a part of a new translation.
const CIRCUIT_DIGESTS: [(&str, &str); 7] = [
    (
        "hashes",
        "1187681a74f23314c19a14df6f88060aa9a9cff968bd2a61c00b7cec13b8648d",
    ),
    (
        "wide",
        "72577a7717c9d2098bed42e6f48ed5ac61dc4fee54d2cd6e730bba43b1e53dfd",
    ),
    (
        "semaphore",
        "9df4db9323d40b3903d72f9237044f1aaa9aa863d24765e9327c106200b52ab7",
    ),
    (
        "eddsa",
        "0f036ce4b66a0e9d25ffe8c46837fd9a7a34dbd3186c200be2d6932f3ef6cc1c",
    ),
    (
        "sha256",
        "2672ceb11a5790c86a7d5018789149f72ad73e000f9d7a9990de9c041ed90ce3",
    ),
    (
        "rsa",
        "a1080225930b1fe79faef81bb125fadc8e32b736ba3669500f0d2de4f6b477a1",
    ),
    (
        "email",
        "c65c4c001eb8069cb2c6492b75eb4e290fce8a852f056b3dc83ff19ce965ff3b",
    ),
];

/// Builds, uploads and proves a circuit.
fn proved(name: &str, compiler: Compiler) -> anyhow::Result<User> {
    let user = User::with_node()?;
    let r1cs = user.build(name, compiler)?;
    user.run(&format!("plugin upload {name}.wasm"))?.text()?;
    user.prove_as_circom_does(name, &r1cs)?;
    Ok(user)
}

#[test]
fn each_published_circuit_proves_and_keeps_its_digest() -> anyhow::Result<()> {
    let mut digests = Vec::new();
    for (name, _) in CIRCUIT_DIGESTS {
        let circuit = proved(name, Compiler::USUAL)?.json(&format!("circuit show {name}"))?;
        digests.push((
            name,
            circuit["circuit_digest"]
                .as_str()
                .unwrap_or_default()
                .to_owned(),
        ));
    }
    assert_eq!(
        digests,
        CIRCUIT_DIGESTS.map(|(name, digest)| (name, digest.to_owned()))
    );
    Ok(())
}

#[test]
fn the_output_of_both_releases_of_circom_proves_with_each_optimisation() -> anyhow::Result<()> {
    for release in ["2.1", "2.2"] {
        for optimisation in ["--O0", "--O1", "--O2"] {
            proved(
                "semaphore",
                Compiler {
                    release,
                    optimisation,
                    ..Compiler::USUAL
                },
            )?;
        }
    }
    Ok(())
}

#[test]
fn contracts_accept_the_proofs_of_semaphore_and_of_256_public_signals() -> anyhow::Result<()> {
    for (name, gas_max) in [("semaphore", 420_000), ("wide", 1_000_000)] {
        let user = proved(name, Compiler::USUAL)?;
        let contract = user.json(&format!("circuit contract {name} -o Verifier.sol"))?;
        let deployed = verify_on_chain(user.path(), &contract, name)?;
        // The limit of EIP-170.
        assert!(deployed.code_bytes <= 24_576, "{deployed:?}");
        assert!(deployed.calls[0].gas() <= Some(gas_max), "{deployed:?}");
    }
    Ok(())
}

#[test]
fn semaphore_proves_in_chromium_under_the_key_of_the_program() -> anyhow::Result<()> {
    let app = Application::new(&[])?;
    let user = User::alone()?;
    user.build("semaphore", Compiler::USUAL)?;
    for file in ["semaphore.wasm", "semaphore.json"] {
        fs::copy(user.path().join(file), app.path().join(file))?;
    }
    circom::own_ceremony(app.path(), 12)?;
    app.run(None, &["circom.mjs"])
}

#[test]
fn the_search_forges_no_proof_of_a_sound_published_circuit() -> anyhow::Result<()> {
    // RSA is too large for the solver, so it would pass without a search.
    for name in ["semaphore", "eddsa", "sha256"] {
        let user = User::alone()?;
        user.build(name, Compiler::USUAL)?;
        let output = user.run(&format!("plugin fuzz {name}.wasm --input {name}.json"))?;
        assert!(!output.stdout.contains("NOT SEARCHED"), "{output:?}");
        assert!(output.stdout.contains("changes to"), "{output:?}");
        assert!(!output.stdout.contains("= forged:"), "{output:?}");
    }
    Ok(())
}
