//! `plugin fuzz` on circom's usual mistakes, each with an ordinary input and beside its mended twin.

use aureole_tests::circom::Compiler;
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
        ["constrain_", "selector", "cell", "column", "gate"]
            .iter()
            .all(|word| !said.contains(word)),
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
            "`tangent.slope` in Tangent can take another value",
            "template Tangent, main.circom:13",
            "in place of `<--`",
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
        &["`/amount` just beyond the numbers that it takes (1023), but the circuit accepts it"],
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

#[test]
fn an_assert_that_no_constraint_enforces_is_forged_for_a_private_and_a_public_signal()
-> anyhow::Result<()> {
    for (public, words) in [
        ("", "`/day` just beyond the numbers that it takes (1999)"),
        ("{public [day]}", "only the verifier could check (1999)"),
    ] {
        let user = User::alone()?;
        user.write("input.json", r#"{"day": 17, "secret": "314159265358979"}"#)?;
        for (mend, code) in [
            (
                "signal fits <== LessEqThan(32)([day, 1998]); fits === 1;",
                0,
            ),
            ("", 1),
        ] {
            // Only a bisection reaches the one interval that the `assert` leaves out.
            let text = format!(
                "pragma circom 2.1.5; {INCLUDES} template Main() {{ signal input day, secret; signal output stamp <== secret * secret + day;
                 assert(day <= 1998); _ <== Num2Bits(32)(day); {mend} }} component main {public} = Main();"
            );
            Compiler::USUAL.compile(&user.write("main.circom", text)?, &[])?;
            user.run("plugin build main.r1cs")?.text()?;
            let output = user.run("plugin fuzz main.wasm --input input.json --reveal")?;
            assert_eq!(output.code, Some(code), "{output:?}");
            assert!(
                code == 0 || (output.stdout.contains(words) && output.stdout.contains("= forged:")),
                "{output:?}"
            );
        }
    }
    Ok(())
}

#[test]
fn an_open_index_is_tried_with_each_of_its_values() -> anyhow::Result<()> {
    let user = User::alone()?;
    let templates = "template Main() { signal input index, wanted, packed; _ <== Num2Bits(2)(index); signal bits[254] <== Num2Bits(254)(packed);
        for (var i = 0; i < 4; i++) { var entry = 0; for (var j = 0; j < 16; j++) entry += bits[16 * i + j] * 2 ** j;
            ForceEqualIfEnabled()(IsEqual()([index, i]), [entry, wanted]); } }";
    user.compile("main", &format!("{INCLUDES} {templates}"), &[])?;
    user.run("plugin build main.r1cs")?.text()?;
    let input = |wanted: u32| json!({"index": 1, "wanted": wanted, "packed": 0x1234_5678_9abc_u64});
    std::fs::create_dir(user.path().join("examples"))?;
    let examples = json!([
        {"name": "an entry", "input": input(0x5678), "expect": "proves"},
        {"name": "the padding", "input": input(0), "open": ["/index"], "expect": "impossible"},
    ]);
    user.write("examples/all.json", examples.to_string())?;
    assert_says(
        &user.refusal("plugin fuzz main.wasm")?,
        &["`the padding`: forged"],
    );
    Ok(())
}

const DIVIDE: &str = "
    template Divide() { signal input a, b; signal q <-- a \\ b; signal r <-- a % b; a === q * b + r;
        _ <== Num2Bits(16)(q); _ <== Num2Bits(16)(r); _ <== Num2Bits(16)(b); assert(r < b); MEND }
    template Main() { signal input a, b; Divide()(a, b); }";

#[test]
fn an_assert_on_a_hint_is_forged_in_a_circuit_without_outputs() -> anyhow::Result<()> {
    let said = findings(
        DIVIDE,
        "signal less <== LessThan(16)([r, b]); less === 1;",
        &json!({"a": 31_415, "b": 271}),
    )?;
    assert_says(
        &said,
        &["with which the `assert` at main.circom:11 fails", "Divide"],
    );
    Ok(())
}

#[test]
fn without_circoms_current_output_each_choice_in_an_asserted_signal_is_reported()
-> anyhow::Result<()> {
    let user = User::alone()?;
    let templates = format!("{INCLUDES} {}", DIVIDE.replace("MEND", ""));
    let r1cs = user.compile("main", &templates, &[])?;
    user.write("input.json", r#"{"a": 31415, "b": 271}"#)?;
    user.run("plugin build main.r1cs")?.text()?;
    std::fs::File::open(&r1cs)?.set_modified(std::time::UNIX_EPOCH)?;
    let outdated = user.refusal("plugin fuzz main.wasm --input input.json")?;
    std::fs::remove_file(r1cs)?;
    let said = user.refusal("plugin fuzz main.wasm --input input.json")?;
    assert_eq!(said, outdated);
    assert_says(
        &said,
        &["which an `assert` never sees", "keep the output of"],
    );
    Ok(())
}

/// Lets the prover choose between four ways to split 4711, whose first parts are 39, 103, 167 and 231. No signal of
/// `Split` has a wire of its own.
fn split(user: &User, limit: u32, prime: &str) -> anyhow::Result<()> {
    let templates = format!(
        "{INCLUDES} function split(x) {{ return [x % 64, x \\ 64]; }}
        template Split(limit) {{
            signal input x;
            signal output parts[2] <-- split(x);
            assert(parts[0] < limit);
        }}
        template Main() {{
            signal input x;
            signal parts[2] <== Split({limit})(x);
            _ <== Num2Bits(8)(parts[0]);
            _ <== Num2Bits(8)(parts[1]);
            x === parts[0] + 64 * parts[1];
        }}"
    );
    user.compile("main", &templates, &["--prime", prime])?;
    user.write("input.json", r#"{"x": 4711}"#)?;
    user.run("plugin build main.r1cs")?.text().map(drop)
}

#[test]
fn another_witness_is_blamed_on_an_assert_only_if_it_fails_that() -> anyhow::Result<()> {
    for prime in ["bn128", "bls12381"] {
        for (limit, can_fail) in [(232, false), (231, true)] {
            let user = User::alone()?;
            split(&user, limit, prime)?;
            let output = user.run("plugin fuzz main.wasm --input input.json")?;
            let said = output.stdout + &output.stderr;
            assert_eq!(
                said.contains("the `assert` at main.circom:5 fails"),
                can_fail,
                "{said}"
            );
            assert!(!said.contains("undecided"), "{said}");
        }
    }
    Ok(())
}

#[test]
fn a_remainder_of_four_limbs_is_forged_in_the_time_that_the_author_gives() -> anyhow::Result<()> {
    let templates = "template Main() { signal input n[7], m[4]; signal output r[4]; signal q[4], product[7], carry[7];
        var N = 0, M = 0; for (var i = 0; i < 7; i++) N += n[i] << 30 * i; for (var i = 0; i < 4; i++) M += m[i] << 30 * i;
        for (var i = 0; i < 4; i++) { q[i] <-- (N \\ M >> 30 * i) % 2 ** 30; r[i] <-- (N % M >> 30 * i) % 2 ** 30;
            _ <== Num2Bits(30)(q[i]); _ <== Num2Bits(30)(r[i]); _ <== Num2Bits(30)(m[i]); }
        var sums[7]; for (var i = 0; i < 4; i++) for (var j = 0; j < 4; j++) sums[i + j] += q[i] * m[j];
        for (var i = 0; i < 7; i++) { product[i] <-- sums[i]; _ <== Num2Bits(30)(n[i]); }
        for (var x = 0; x < 7; x++) { var at[3];
            for (var i = 0; i < 7; i++) { at[2] += product[i] * x ** i; if (i < 4) { at[0] += q[i] * x ** i; at[1] += m[i] * x ** i; } }
            at[0] * at[1] === at[2]; }
        for (var i = 0; i < 7; i++) { var rest = n[i] - product[i]; if (i < 4) rest -= r[i]; if (i > 0) rest += carry[i - 1];
            carry[i] <== rest / 2 ** 30; _ <== Num2Bits(36)(carry[i] + 2 ** 35); }
        carry[6] === 0; }";
    let user = User::alone()?;
    user.compile("main", &format!("{INCLUDES} {templates}"), &[])?;
    user.run("plugin build main.r1cs")?.text()?;
    let input = json!({
        "n": [314_159_265, 358_979_323, 846_264_338, 327_950_288, 419_716_939, 937_510_582, 97_494_459],
        "m": [271_828_182, 845_904_523, 536_028_747, 135_266_249],
    });
    user.write("input.json", input.to_string())?;
    let said = user.refusal("plugin fuzz main.wasm --input input.json --time 600")?;
    assert_says(&said, &["in Main can take another value", "= forged:"]);
    Ok(())
}

#[test]
fn a_public_root_that_is_never_compared_with_its_hash_is_reported() -> anyhow::Result<()> {
    let user = User::alone()?;
    let root = "7853200120776062878684798364095072458815029376092732009249414926327459813530";
    let input = json!({"leaf": 1, "sibling": 2, "root": root});
    user.write("input.json", input.to_string())?;
    for (mend, code) in [("hash === root;", 0), ("", 1)] {
        let text = format!(
            "pragma circom 2.1.5; {INCLUDES} template Main() {{ signal input root, leaf, sibling;
             signal hash <== Poseidon(2)([leaf, sibling]); signal square <== root * root; {mend} }}
             component main {{public [root]}} = Main();"
        );
        Compiler::USUAL.compile(&user.write("main.circom", text)?, &[])?;
        user.run("plugin build main.r1cs")?.text()?;
        let output = user.run("plugin fuzz main.wasm --input input.json")?;
        assert_eq!(output.code, Some(code), "{output:?}");
    }
    Ok(())
}
