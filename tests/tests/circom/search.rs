//! `plugin fuzz` on circom's usual mistakes, each with an ordinary input and beside its mended twin.

use serde_json::{Value, json};

use crate::user::User;

const INCLUDES: &str = r#"include "comparators.circom"; include "poseidon.circom";"#;

/// Its degree is as high as a real hash's, and it compiles quickly.
const HASH: &str = "
    template Hash() {
        signal input a, b;
        signal output out;
        signal state[71];
        state[0] <== a;
        for (var i = 0; i < 70; i++) { state[i + 1] <== (state[i] + b) * (state[i] + i + 3); }
        out <== state[70] + a * b;
    }";

/// The findings for a `Main` whose line `MEND` is empty, after those of the mended twin have been none.
fn findings(templates: &str, mend: &str, input: &Value) -> anyhow::Result<String> {
    let user = User::alone()?;
    user.write("input.json", input.to_string())?;
    let mut said = String::new();
    for (mend, code) in [(mend, 0), ("", 1)] {
        let templates = format!("{INCLUDES} {HASH} {templates}");
        user.compile("main", &templates.replace("MEND", mend), &[])?;
        user.run("plugin build main.r1cs")?.text()?;
        let output = user.run("plugin fuzz main.wasm --input input.json --reveal")?;
        said = output.stdout + &output.stderr;
        assert_eq!(output.code, Some(code), "{said}");
    }
    assert!(
        !said.contains("constrain_") && !said.contains("selector"),
        "{said}"
    );
    Ok(said)
}

#[track_caller]
fn assert_says(said: &str, phrases: &[&str]) {
    for phrase in phrases {
        assert!(said.contains(phrase), "no `{phrase}` in {said}");
    }
}

#[test]
fn a_slope_is_free_for_two_special_inputs_and_the_finding_names_its_template() -> anyhow::Result<()>
{
    let templates = "
        template Tangent() {
            signal input x, y;
            signal square <== x * x;
            signal slope <-- (square - 49) / y;
            slope * y === square - 49;
            signal output out <== slope * slope;
            MEND
        }
        template Main() {
            signal input x, y;
            component tangent = Tangent();
            tangent.x <== x;
            tangent.y <== y;
            signal output out <== tangent.out * tangent.out;
        }";
    let mend = "signal inverse <-- 1 / y; inverse * y === 1;";
    let said = findings(templates, mend, &json!({"x": 4711, "y": 815}))?;
    assert_says(
        &said,
        &[
            "make a factor zero",
            "7 and 0",
            "(Tangent)",
            "tangent.slope",
        ],
    );
    Ok(())
}

#[test]
fn an_input_that_circom_drops_does_not_stop_the_search() -> anyhow::Result<()> {
    let templates = "
        template Main() {
            signal input secret;
            signal low <-- secret & 255;
            signal high <-- secret >> 8;
            _ <== Num2Bits(8)(low);
            _ <== Num2Bits(8)(high);
            MEND
            signal output out <== low * high;
        }";
    let said = findings(
        templates,
        "secret === low + 256 * high;",
        &json!({"secret": 4711}),
    )?;
    assert_says(
        &said,
        &["a proof for the example's input verifies with out ="],
    );
    Ok(())
}

#[test]
fn a_comparison_of_an_unchecked_number_accepts_minus_one() -> anyhow::Result<()> {
    let templates = "
        template Main() {
            signal input nonce;
            MEND
            signal is_small <== LessThan(8)([nonce, 100]);
            is_small === 1;
            signal output out <== nonce * nonce;
        }";
    let said = findings(
        templates,
        "_ <== Num2Bits(8)(nonce);",
        &json!({"nonce": 41}),
    )?;
    assert_says(&said, &["limits `/nonce` from above, but accepts -1"]);
    Ok(())
}

#[test]
fn a_side_that_need_not_be_a_bit_gives_any_leaf_the_same_root() -> anyhow::Result<()> {
    let templates = "
        template Main() {
            signal input leaf, side, sibling;
            MEND
            signal left <== leaf + side * (sibling - leaf);
            signal output root <== Hash()(left, leaf + sibling - left);
        }";
    let input = json!({"leaf": "4711815", "side": 1, "sibling": "90210777"});
    let said = findings(templates, "side * (side - 1) === 0;", &input)?;
    assert_says(
        &said,
        &["`/leaf`", "gives the same hashes and public inputs"],
    );
    Ok(())
}

#[test]
fn a_check_whose_result_nothing_reads_is_reported() -> anyhow::Result<()> {
    let templates = "
        template Main() {
            signal input a, b;
            signal a_is_zero <== IsZero()(a);
            signal b_is_zero <== IsZero()(b);
            signal neither <== (1 - a_is_zero) * (1 - b_is_zero);
            MEND
            signal output out <== a * b;
        }";
    let said = findings(templates, "neither === 1;", &json!({"a": 4711, "b": 815}))?;
    assert_says(
        &said,
        &["is the result of a check, and nothing reads it", "neither"],
    );
    Ok(())
}

#[test]
fn an_input_that_only_the_witness_module_refuses_is_reported() -> anyhow::Result<()> {
    let templates = "
        template Main() {
            signal input amount;
            assert(amount != 1023);
            _ <== Num2Bits(10)(amount);
            MEND
            signal output out <== amount * amount;
        }";
    let mend = "signal inverse <-- 1 / (amount - 1023); inverse * (amount - 1023) === 1;";
    let said = findings(templates, mend, &json!({"amount": 41}))?;
    assert_says(
        &said,
        &["`/amount` at the end of its range (1023), but the circuit accepts it"],
    );
    Ok(())
}

#[test]
fn a_number_with_two_sets_of_bits_is_forged_through_a_later_poseidon() -> anyhow::Result<()> {
    let templates = "
        template Main() {
            signal input key;
            signal bits[254] <== Num2Bits(254)(key);
            MEND
            signal output out <== Poseidon(2)([bits[0] + 2 * bits[1], key]);
        }";
    let said = findings(templates, "bits[253] === 0;", &json!({"key": "4711815"}))?;
    assert_says(&said, &["gives a second result", "--> `bits[253]`"]);
    Ok(())
}

#[test]
fn a_result_that_is_free_only_for_two_equal_lists_is_forged() -> anyhow::Result<()> {
    let templates = "
        template Main() {
            signal input a[3], b[3];
            signal squares[3];
            for (var i = 0; i < 3; i++) { squares[i] <== (a[i] - b[i]) * (a[i] - b[i]); }
            signal first <== IsZero()(squares[0]);
            signal second <== IsZero()(squares[1]);
            signal third <== IsZero()(squares[2]);
            signal both <== first * second;
            signal all <== both * third;
            signal output out <-- a[0];
            (out - a[0]) * (1 - all) === 0;
            signal output others[5] <== [a[1], a[2], b[0], b[1], b[2]];
            MEND
        }";
    let input = json!({"a": [4711, 815, 77], "b": [90210, 1848, 333]});
    let said = findings(templates, "all === 0;", &input)?;
    assert_says(&said, &["the list of `/b/0` equal to the list before it"]);
    Ok(())
}
