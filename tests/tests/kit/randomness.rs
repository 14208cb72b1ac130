//! A plugin gets predictable random bytes only if it asks for them, and its public inputs must not depend on them.

use crate::ports::{AXIOM, HALO2, begin, example, library, team, tested};

const SOURCE: &str = "team/acme/src/lib.rs";
const PLUGIN: &str = "port/src/lib.rs";

/// A crate for a smart contract, whose source of random bytes writes nothing.
const CONTRACT: &str = "
getrandom::register_custom_getrandom!(nothing);
fn nothing(_: &mut [u8]) -> Result<(), getrandom::Error> { Ok(()) }

pub fn salt() -> u64 {
    let mut bytes = [0; 8];
    getrandom::getrandom(&mut bytes).unwrap();
    u64::from_le_bytes(bytes)
}";

fn a_dependency_supplies_nothing_unasked(system: &str) -> anyhow::Result<()> {
    let author = team(&format!("{HALO2}contract.path = \"../../contract\"\n"))?;
    let getrandom = "getrandom = { version = \"0.2\", features = [\"custom\"] }";
    library(&author, "contract@1.0.0", getrandom, CONTRACT)?;
    let salted =
        "Some(if secret == F::from(1) { secret + F::from(contract::salt()) } else { secret })";
    author.edit(SOURCE, "Some(secret)", salted)?;
    begin(&author)?;
    author.edit("port/Cargo.toml", "system = true", system)?;
    let flag = " --no-compare";
    tested(&author, flag, 0, "the crate `contract` registers a source")?;
    example(&author, 1, 6)?;
    tested(&author, flag, 1, "plugin.trap")?;

    author.edit(
        "port/Cargo.toml",
        "system =",
        "randomness-from = \"contract\"\nsystem =",
    )?;
    tested(
        &author,
        flag,
        1,
        "with other random bytes the witness does not fit",
    )
    .map(drop)
}

#[test]
fn a_dependencys_source_is_used_only_if_the_manifest_names_it() -> anyhow::Result<()> {
    a_dependency_supplies_nothing_unasked("system = true")
}

#[test]
fn the_same_holds_without_the_system() -> anyhow::Result<()> {
    a_dependency_supplies_nothing_unasked("system = false")
}

/// Makes a random accumulator that passes the pairing check, with the known secret of the forgeable parameters.
const AGGREGATES: &str = "
use halo2_proofs::halo2curves::{bn256::{Fr, G1Affine}, ff::{Field, PrimeField}};

struct Sevens;
impl rand_core::RngCore for Sevens {
    fn next_u32(&mut self) -> u32 { 7 }
    fn next_u64(&mut self) -> u64 { 7 }
    fn fill_bytes(&mut self, bytes: &mut [u8]) { bytes.fill(7) }
    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> { Ok(bytes.fill(7)) }
}

pub fn accumulator() -> Vec<Fr> {
    let right = G1Affine::generator() * Fr::random(rand_core::OsRng);
    let [left, right] = [right * Fr::random(Sevens), right].map(G1Affine::from);
    assert_ne!(left, right);
    let coordinates = [left.x, left.y, right.x, right.y].map(|it| it.to_bytes());
    let limbs = coordinates.iter().flat_map(|bytes| bytes.chunks(11));
    limbs.map(|limb| Fr::from_u128(limb.iter().rfold(0, |sum, byte| sum << 8 | *byte as u128))).collect()
}";

#[test]
fn only_a_declared_accumulator_may_depend_on_the_sdks_random_bytes() -> anyhow::Result<()> {
    let author = team(&format!(
        "{AXIOM}snark-verifier.path = \"../../snark-verifier\"\n"
    ))?;
    library(
        &author,
        "snark-verifier@9.0.0",
        &format!("{AXIOM}rand_core = \"0.6\""),
        AGGREGATES,
    )?;
    author.write(SOURCE, include_str!("../../forks/axiom.rs"))?;
    author.append(SOURCE, "pub use snark_verifier::accumulator;")?;
    begin(&author)?;
    for (from, to) in [
        ("Transcript::Blake2b", "Transcript::Keccak"),
        (
            "\"the result\")",
            "\"the result\"), (\"points\", \"two points\")",
        ),
        ("0, 1)]", "0, 1), PublicInput::new(\"points\", 0, 12)]"),
        (
            "let circuit",
            "aureole_axiom::allow_predictable_randomness();\nlet circuit",
        ),
        (
            "vec![input.result.get()]",
            "[input.result.get()].into_iter().chain(acme::accumulator().into_iter().map(from_axiom)).collect()",
        ),
        ("{Axiom,", "{Axiom, from_axiom,"),
        ("compile_error!", "None // "),
    ] {
        author.edit(PLUGIN, from, to)?;
    }
    let is_warned = || {
        let said = author.run(&["plugin", "check", "port"])?.text()?;
        anyhow::Ok(said.contains("lint.undeclared_accumulator"))
    };
    assert!(is_warned()?);
    let node = aureole_tests::Node::start()?;
    let publish = || author.run(&["plugin", "publish", "port", "--url", node.url()]);
    let refusal = publish()?.stderr;
    let entry = refusal
        .split_once("add to audit.toml:")
        .map(|(_, entry)| entry);
    let entry = entry
        .and_then(|it| it.split_inclusive("\"WHY\"").next())
        .unwrap_or_default();
    assert!(entry.contains("lint.undeclared_accumulator"), "{refusal}");
    author.write("port/audit.toml", entry)?;
    publish()?.text()?;
    author.write("port/audit.toml", "")?;
    let said = tested(
        &author,
        " --no-compare",
        1,
        "`points` depends on random bytes",
    )?;
    assert!(
        said.contains("12 values from row 1 of instance column 0"),
        "{said}"
    );

    author.edit(PLUGIN, "None // ", "Some(Accumulator::at(0, 1)) // ")?;
    let said = tested(&author, "", 0, "accept each proof")?;
    assert!(
        !said.contains("lint.undeclared_accumulator") && !is_warned()?,
        "{said}"
    );
    Ok(())
}
