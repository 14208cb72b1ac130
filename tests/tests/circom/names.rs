//! A signal's name is never guessed, and what a build declares reaches the proof's recipient.

use std::fs::File;
use std::time::SystemTime;

use crate::user::User;

const SPEND: &str =
    "template Main() { signal input secret; signal output merkleRoot <== secret * secret;
    signal output nullifierHash <== merkleRoot * secret; }";

#[test]
fn commands_show_a_signals_own_spelling_unless_only_the_sender_has_it() -> anyhow::Result<()> {
    let user = User::alone()?;
    user.compile("spend", SPEND, &[])?;
    user.write("input.json", r#"{"secret": 3}"#)?;
    let said = |line: &str| user.run(line).map(|it| it.stdout + &it.stderr);
    for (line, words) in [
        (
            "plugin build spend.r1cs",
            "merkleRoot (`merkle_root` in the API)",
        ),
        (
            "prove --local spend.wasm --input input.json --file proof.json",
            "merkleRoot = 9",
        ),
        (
            "verifying-key export spend.wasm -o key.json",
            "key file written",
        ),
        ("verify proof.json --key key.json", "nullifierHash = 27"),
        (
            "verify proof.json --key key.json --expect merkle_root=8",
            "`merkleRoot` is 9",
        ),
        (
            "plugin prove spend.wasm --input input.json --for evm -o proof",
            "merkleRoot = 9",
        ),
        (
            "circuit contract spend.wasm --foundry app --proof proof --nullifier nullifierHash",
            "fixed     merkleRoot",
        ),
    ] {
        let said = said(line)?;
        assert!(said.contains(words), "{line}: {said}");
    }

    let mut file: serde_json::Value = serde_json::from_str(&user.read("proof.json")?)?;
    assert!(
        file["presentation"].is_null(),
        "verifiers of 0.2.0 could not read it"
    );
    file["presentation"] = serde_json::json!({"signals": {"merkle_root": "balance"}});
    file["plugin"] = "other".into();
    user.write("sent.json", file.to_string())?;
    let key = file["key_digest"].as_str().unwrap_or_default();
    let said = said(&format!("verify sent.json --key {key}"))?;
    assert!(
        said.contains("merkle_root = 9") && !said.contains("balance"),
        "{said}"
    );
    Ok(())
}

#[test]
fn an_earlier_sym_file_and_an_unknown_signal_to_compare_are_refused() -> anyhow::Result<()> {
    let user = User::alone()?;
    let r1cs = user.compile("spend", SPEND, &[])?;
    let said = user.refusal("plugin build spend.r1cs --compare secret")?;
    assert!(
        said.contains("no public signal `secret` that --compare"),
        "{said}"
    );
    File::open(r1cs.with_extension("sym"))?.set_modified(SystemTime::UNIX_EPOCH)?;
    let said = user.refusal("plugin build spend.r1cs")?;
    assert!(said.contains("spend.sym is older"), "{said}");
    user.run("plugin build spend.r1cs --sym spend.sym")?
        .text()
        .map(drop)
}

#[test]
fn publishing_needs_a_search_and_a_proof_has_a_receipt_only_if_the_build_asked()
-> anyhow::Result<()> {
    let user = User::with_node()?;
    user.write("input.json", r#"{"secret": 3}"#)?;
    user.compile("loose", &SPEND.replace("Hash <==", "Hash <--"), &[])?;
    user.run("plugin build loose.r1cs")?.text()?;
    for (flags, words) in [("", "--input"), (" --input input.json", "can be forged")] {
        let said = user.refusal(&format!("plugin publish loose.wasm{flags}"))?;
        assert!(said.contains(words), "{said}");
    }
    user.refusal("plugin show loose")?;

    user.compile("spend", SPEND, &[])?;
    for (flags, has_receipt) in [("", false), (" --version 0.2.0 --receipts", true)] {
        user.run(&format!("plugin build spend.r1cs{flags}"))?
            .text()?;
        user.run("plugin publish spend.wasm --input input.json")?
            .text()?;
        user.run("prove spend --input input.json --file proof.json")?
            .text()?;
        assert_eq!(
            user.read("proof.json")?.contains("\"receipt\""),
            has_receipt
        );
    }
    Ok(())
}
