//! A user's `input.json` works in each form that circom's script takes, and a wrong one is refused in circom's words.

use aureole_tests::circom::Compiler;
use serde_json::{Value, json};

use crate::user::User;

/// The input of `shapes` with these members in place of its own. `null` removes one.
fn changed(original: &str, members: &Value) -> anyhow::Result<String> {
    let mut input: serde_json::Map<String, Value> = serde_json::from_str(original)?;
    input.extend(members.as_object().cloned().unwrap_or_default());
    input.retain(|_, value| !value.is_null());
    Ok(serde_json::to_string(&input)?)
}

#[test]
fn each_form_of_an_input_gives_the_public_signals_that_circom_computes() -> anyhow::Result<()> {
    let user = User::with_node()?;
    let r1cs = user.build("shapes", Compiler::USUAL)?;
    user.run("plugin upload shapes.wasm")?.text()?;
    let original = user.read("shapes.json")?;
    let above_modulus =
        "21888242871839275222246405745257275088548364400416034343698204186575808495620";
    for members in [
        json!({"isFlipped": false, "tileSize": [3], "matrix": [3, -5, 1_u64 << 60, 4], "none": null}),
        json!({"corners": [["0x1", "0b10"], [" 7", "+9"]], "matrix": [[["1"]], [above_modulus, "0o7", "-0"]]}),
        json!({"corners": null, "corners[0].x": 1, "corners[0].y": 2, "corners[1]": {"x": 5, "y": true}}),
    ] {
        user.write("shapes.json", changed(&original, &members)?)?;
        user.prove_as_circom_does("shapes", &r1cs)?;
        std::fs::remove_dir_all(user.path().join("shapes"))?;
    }
    Ok(())
}

#[test]
fn a_json_number_is_proved_exactly_although_javascript_would_round_it() -> anyhow::Result<()> {
    let user = User::with_node()?;
    let templates = "template Main() { signal input wei[4]; signal output out[4];
        for (var i = 0; i < 4; i++) { out[i] <== wei[i]; } }";
    user.compile("amounts", templates, &[])?;
    user.run("plugin build amounts.r1cs")?.text()?;
    user.run("plugin upload amounts.wasm")?.text()?;
    let wei = [1 << 53, (1 << 53) + 1, 1_230_000_000_000_000_001, u64::MAX];
    user.write("input.json", json!({"wei": wei}).to_string())?;
    user.run("prove amounts --input input.json -o out")?
        .text()?;
    let signals: Value = serde_json::from_str(&user.read("out/public.json")?)?;
    assert_eq!(signals, json!(wei.map(|amount| amount.to_string())));
    Ok(())
}

#[test]
fn powers_are_those_that_circom_computes() -> anyhow::Result<()> {
    let user = User::with_node()?;
    let templates = "template Main() { signal input values[6]; signal output out[6][6];
        for (var i = 0; i < 6; i++) { for (var j = 0; j < 6; j++) {
            out[i][j] <-- values[i] ** values[j]; _ <== out[i][j] * values[i]; } } }";
    let r1cs = user.compile("powers", templates, &[])?;
    user.run("plugin build powers.r1cs")?.text()?;
    user.run("plugin upload powers.wasm")?.text()?;
    let values =
        json!({"values": ["0", "1", "2", "121", "-1", "0x1fedcba9876543210fedcba987654321"]});
    user.write("powers.json", values.to_string())?;
    user.prove_as_circom_does("powers", &r1cs)
}

#[test]
fn a_wrong_input_is_refused_with_its_signal_or_its_template_and_line() -> anyhow::Result<()> {
    let user = User::with_node()?;
    user.build("shapes", Compiler::USUAL)?;
    user.run("plugin upload shapes.wasm")?.text()?;
    let original = user.read("shapes.json")?;
    for (members, words) in [
        (
            json!({"tileSize": null}),
            "\"tileSize\" is a required property",
        ),
        (
            json!({"corners": null}),
            "the input signal `corners` is missing",
        ),
        (
            json!({"corners": [{"x": 1, "y": 2}, {"x": 7}]}),
            "/corners/1/y",
        ),
        (json!({"corners[0].x": 1}), "`corners[0].x` is given twice"),
        (json!({"tilesize": 2}), "/tilesize"),
        (
            json!({"matrix": [1, 2, 3]}),
            "is 3, and the input signal `matrix` needs 4",
        ),
        (json!({"matrix": [[1, 2], [3, ""]]}), "/matrix/1/1"),
        (json!({"matrix": [[1, 2], [3, "s3cret"]]}), "/matrix/1/1"),
        (
            json!({"unused": 1e30}),
            "/unused: the number would lose digits",
        ),
        (
            json!({"isFlipped": 2}),
            "template Bit_0 line: 15; Error in template Shapes_1 line: 28",
        ),
        (
            json!({"tileSize": 0}),
            "the function quotient_0 divides by zero",
        ),
    ] {
        user.write("wrong.json", changed(&original, &members)?)?;
        let said = user.refusal("prove shapes --input wrong.json")?;
        assert!(
            said.contains(words) && !said.contains("s3cret"),
            "{members}: {said}"
        );
    }
    Ok(())
}

#[test]
fn a_witness_module_that_crashes_is_explained_without_the_words_of_rust() -> anyhow::Result<()> {
    let user = User::alone()?;
    let templates = "function endless(x) { if (x == 0) { return 0; } return endless(x + 1); }
        template Main() { signal input index, depth; signal output out; var list[2] = [1, 2];
            signal found <-- list[index] + endless(depth); out <== found * found; }";
    user.compile("crash", templates, &[])?;
    user.run("plugin build crash.r1cs")?.text()?;
    for input in [
        json!({"index": 50_000_000, "depth": 0}),
        json!({"index": 0, "depth": 1}),
    ] {
        user.write("input.json", input.to_string())?;
        let said = user.refusal("plugin test crash.wasm --input input.json")?;
        assert!(said.contains("circom"), "{said}");
    }
    Ok(())
}
