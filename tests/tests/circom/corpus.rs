//! Published circuits prove with the public signals of circom, under the keys that they always had.

use std::fs;

use aureole_tests::circom::Compiler;
use aureole_tests::{Application, cli, verify_on_chain};
use halo2_axiom::halo2curves::bn256::Bn256;
use halo2_axiom::poly::{commitment::Params as _, kzg::commitment::ParamsKZG};
use sha2::{Digest as _, Sha256};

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
        "0b686c0c6bc3acd8cc301f9a3df0f2594b96da2e0bf46b4b06edb142ae54a943",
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
        "e77986ffd0dfab7ec974f00673d582334a7e6bbf0952beada7ffe7a0acd9f86c",
    ),
    (
        "email",
        "6186e94a39cdeab728fdd2ce8b4c44e6e98d86963a869a8b99fc4bae61c0cccf",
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
    let mut setup = Vec::new();
    ParamsKZG::<Bn256>::setup(12, rand_core::OsRng).write(&mut setup)?;
    let fingerprint = hex::encode(Sha256::digest(&setup[setup.len() - 128..]));
    fs::write(app.path().join("own.params"), setup)?;
    fs::write(
        app.path().join("params.json"),
        format!(r#"{{"$ceremony": "{fingerprint}"}}"#),
    )?;
    let import = ["params", "import", "own.params", "--trust", &fingerprint];
    cli::aureole_with(&app.path().join("params"), None, app.path(), import)?.text()?;
    app.run(None, &["circom.mjs"])
}
