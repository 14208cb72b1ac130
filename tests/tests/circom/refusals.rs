//! Files that would give a wrong plugin are refused by name, and nothing is written or lost.

use std::fs;

use aureole_tests::circom::witness_module;

use crate::user::User;

const PRODUCT: &str = "template Main() { signal input a, b; signal output c <== a * b; }";

#[test]
fn custom_templates_another_prime_and_files_that_do_not_belong_together_are_refused()
-> anyhow::Result<()> {
    let user = User::alone()?;
    let product = user.compile("product", PRODUCT, &[])?;
    user.compile("bls", PRODUCT, &["--prime", "bls12381"])?;
    user.compile(
        "three",
        "template Main() { signal input a, b, d; signal output c <== a * b + d; }",
        &[],
    )?;
    for prime in [
        "bls12377",
        "goldilocks",
        "grumpkin",
        "pallas",
        "secq256r1",
        "vesta",
    ] {
        user.compile("other", PRODUCT, &["--prime", prime])?;
        let said = user.refusal("plugin build other.r1cs")?;
        assert!(said.contains(&format!("is over `{prime}`")), "{said}");
    }
    user.compile("renamed", &PRODUCT.replace("a, b", "b, a"), &[])?;
    let custom = "pragma custom_templates; template custom Times() { signal input a, b; signal output c <-- a * b; }
        template Main() { signal input a, b; signal output c; component times = Times();
            times.a <== a; times.b <== b; c <== times.c; }";
    user.compile("custom", custom, &[])?;
    let whole = fs::read(&product)?;
    user.write("cut.r1cs", &whole[..whole.len() - 9])?;
    user.write("alone.r1cs", whole)?;

    for (arguments, words) in [
        ("custom.r1cs", "custom.r1cs uses custom templates"),
        ("cut.r1cs", "cut.r1cs is cut short"),
        (
            "alone.r1cs",
            "alone.wasm: compile with `circom --r1cs --wasm --sym`",
        ),
        (
            "product.r1cs --sym three.sym",
            "three.sym is from another compilation",
        ),
        (
            "product.r1cs --witness three_js/three.wasm",
            "three.wasm is from another compilation",
        ),
        (
            "product.r1cs --witness renamed_js/renamed.wasm",
            "no input signal `a`",
        ),
        ("product.r1cs --witness bls_js/bls.wasm", "another prime"),
        ("product.r1cs --witness product.sym", "no witness module"),
        ("product.r1cs --version one", "semantic version"),
    ] {
        let said = user.refusal(&format!("plugin build {arguments} -o out.wasm"))?;
        assert!(said.contains(words), "{arguments}: {said}");
        assert!(!user.path().join("out.wasm").exists());
    }

    let module = fs::read(witness_module(&product))?;
    let said = user.refusal("plugin build product.r1cs -o product_js/product.wasm")?;
    assert!(said.contains("witness module"), "{said}");
    assert_eq!(fs::read(witness_module(&product))?, module);
    Ok(())
}

#[test]
fn a_witness_module_with_another_formula_gives_no_proof() -> anyhow::Result<()> {
    let user = User::alone()?;
    user.compile("product", PRODUCT, &[])?;
    user.compile("other", &PRODUCT.replace("a * b", "a * b + 1"), &[])?;
    user.run("plugin build product.r1cs --witness other_js/other.wasm")?
        .text()?;
    user.write("input.json", r#"{"a": 3, "b": 11}"#)?;
    let said = user.refusal("plugin test product.wasm --input input.json")?;
    assert!(
        said.contains("witness.unsatisfied") && said.contains("main"),
        "{said}"
    );
    Ok(())
}
