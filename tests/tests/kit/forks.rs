//! A crate for another halo2 becomes a plugin as it is. `tests/forks/judge.sh` also takes PSE's fork, from git.

use crate::author::{Author, checkout, ran};
use crate::ports::{AXIOM, HALO2, begin, fork, run, team, tested};

const ACCEPTS: &str = "accept each proof";
const SOURCE: &str = "team/acme/src/lib.rs";

/// As in `judge.sh`: these native verifiers have little to compute, and share their build.
const UNOPTIMISED: &str = "[profile.release]\nopt-level = 0\n";

#[test]
fn each_forks_own_key_and_verifier_accept_the_proof_of_its_plugin() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let mut judge = author.program(&checkout()?.join("tests/forks/judge.sh"))?;
    let said = ran(judge.args(["zcash-0.3", "zcash-0.4", "zakura-2.2"]))?.text()?;
    assert_eq!(
        said.matches("its own verifier accepts").count(),
        3,
        "{said}"
    );
    Ok(())
}

#[test]
fn the_verifier_of_halo2_axiom_0_4_accepts_the_proof_of_its_plugin() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let mut judge = author.program(&checkout()?.join("tests/forks/judge.sh"))?;
    let said = ran(judge.arg("axiom-0.4.4"))?.text()?;
    assert!(said.contains("its own verifier accepts"), "{said}");
    Ok(())
}

#[test]
fn a_circuit_of_halo2_axiom_over_pasta_keeps_either_key_or_is_refused_by_name() -> anyhow::Result<()>
{
    let author = team(AXIOM)?;
    author.append("team/Cargo.toml", UNOPTIMISED)?;
    author.write(SOURCE, include_str!("../../forks/pasta.rs"))?;
    begin(&author)?;
    for (from, to) in [
        ("struct Params {}", "struct Params { variant: u8 }"),
        ("Params {}", "Params { variant: 0 }"),
        ("shape(_:", "shape(params:"),
        ("default())", "variant(params.variant))"),
    ] {
        author.edit("port/src/lib.rs", from, to)?;
    }
    tested(&author, "", 0, ACCEPTS)?;
    for (variant, reason) in (1..).zip([
        "has a challenge",
        "advice column 1 is in a later phase",
        "the lookup `memory`",
        "fixed column 1 is read at rotation 1",
        "MAX_DEGREE",
    ]) {
        author.write("params.json", &format!(r#"{{"variant": {variant}}}"#))?;
        let component = "port/target/plugin/port.wasm";
        let refused = author.run(&["plugin", "check", component, "--params", "params.json"])?;
        let said = refused.stderr + &refused.stdout;
        assert!(
            said.contains("circuit.backend") && said.contains(reason),
            "{said}"
        );
    }
    author.edit("port/src/lib.rs", "bool = false", "bool = true")?;
    tested(&author, "", 0, ACCEPTS).map(drop)
}

#[test]
fn a_fork_of_zcashs_halo2_configures_the_circuit_with_its_parameters() -> anyhow::Result<()> {
    let author = team(HALO2)?;
    author.append("team/Cargo.toml", UNOPTIMISED)?;
    fork(&author)?;
    let method = "fn without_witnesses(";
    let of_trait = "type Params: Default;
        #[doc(hidden)] fn params(&self) -> Self::Params { Default::default() }
        #[doc(hidden)] fn configure_with_params(cs: &mut ConstraintSystem<F>, _: Self::Params) -> Self::Config {
            Self::configure(cs)
        }
        #[doc(hidden)] fn without_witnesses(";
    let of_circuit = "type Params = usize;
        fn params(&self) -> usize { 2 }
        fn configure_with_params(cs: &mut ConstraintSystem<F>, columns: usize) -> Self::Config {
            for _ in 0..columns { let column = cs.advice_column(); cs.enable_equality(column); }
            Self::configure(cs)
        }
        fn without_witnesses(";
    let keygen = "halo2/src/plonk/keygen.rs";
    for (file, from, to) in [
        (
            "halo2/Cargo.toml",
            "[features]",
            "[features]\ncircuit-params = []",
        ),
        ("halo2/src/plonk/circuit.rs", method, of_trait),
        (
            "halo2/src/dev/tfp.rs",
            "type Config = C::Config;",
            "type Config = C::Config; type Params = ();",
        ),
        (
            keygen,
            "params: &Params<C>,",
            "params: &Params<C>, circuit: &ConcreteCircuit,",
        ),
        (
            keygen,
            "configure(&mut cs)",
            "configure_with_params(&mut cs, circuit.params())",
        ),
        (
            keygen,
            "ConcreteCircuit>(params)",
            "ConcreteCircuit>(params, circuit)",
        ),
        (
            "team/acme/Cargo.toml",
            "false }",
            "false, features = [\"circuit-params\"] }",
        ),
        (SOURCE, method, of_circuit),
    ] {
        author.edit(file, from, to)?;
    }
    begin(&author)?;
    tested(&author, "", 0, ACCEPTS).map(drop)
}

#[test]
fn the_sdk_compiles_with_the_versions_of_an_old_lock_file() -> anyhow::Result<()> {
    let old = [
        ("serde", "1.0.194"),
        ("serde_json", "1.0.127"),
        ("proc-macro2", "1.0.86"),
        ("unicode-ident", "1.0.12"),
        ("subtle", "2.5.0"),
    ];
    let exact = old
        .map(|(name, version)| format!("{name} = \"={version}\"\n"))
        .concat();
    let author = team(&[HALO2, &exact].concat())?;
    run(&author, "team", "cargo generate-lockfile")?;
    author.edit("team/acme/Cargo.toml", &exact, &exact.replace("\"=", "\""))?;
    let said = begin(&author)?;
    assert!(!said.contains("may-differ"), "{said}");
    let tree = run(&author, "port", "cargo tree --locked")?;
    for (name, version) in old {
        assert!(tree.contains(&format!("{name} v{version}")), "{tree}");
    }
    tested(&author, " --no-compare", 0, "1 of 1").map(drop)
}
