//! Mithril's certificate circuit, through the calls that `mithril-stm` has for its own benches.
//!
//! `mithril SIDE K PROOFS` makes proofs and writes the keys. `mithril SIDE K read` only reads that proving key.

use std::{
    error::Error,
    fs::{self, File},
    io::{BufReader, BufWriter, Write as _},
};

use midnight_proofs::utils::SerdeFormat::RawBytes;
use midnight_zk_stdlib::{MidnightPK, MidnightVK, Relation};
use mithril_stm::circuits::halo2::bench::helpers::BenchEnv;

type Outcome = Result<(), Box<dyn Error>>;

/// The circuit's type has no public name, so it is inferred from a function that returns its key.
fn read<R: Relation>(side: &str, _: fn(&BenchEnv) -> (MidnightVK, MidnightPK<R>)) -> Outcome {
    let mut file = BufReader::new(File::open(format!("{side}.key"))?);
    measure::call("reading the proving key", 0, || {
        MidnightPK::<R>::read(&mut file, RawBytes)
    })?;
    Ok(())
}

fn prove(side: &str, k: u32, proofs: usize) -> Outcome {
    // Mithril's benches have 3 signatures for k = 13, 32 for 16, and 1,024 for 21.
    let signatures = if k == 13 { 3 } else { 1 << (k - 11) };
    let mithril = BenchEnv::new(k, signatures, 10 * signatures)?;
    let witness = mithril.build_witness()?;
    for index in 0..proofs {
        let proof = measure::call("a proof", 1, || mithril.prove(&witness))?;
        fs::write(format!("{side}-{index}.proof"), proof)?;
        mithril.verify(&fs::read(format!("patched-{index}.proof"))?, &witness)?;
    }
    let (vk, pk) = measure::call("making both keys", 0, || mithril.setup_keys_for_bench());
    let mut file = BufWriter::new(File::create(format!("{side}.key"))?);
    pk.write(&mut file, RawBytes)?;
    vk.write(&mut file, RawBytes)?;
    Ok(file.flush()?)
}

fn main() -> Outcome {
    match &Vec::from_iter(std::env::args())[1..] {
        [side, _, step] if step == "read" => read(side, BenchEnv::setup_keys_for_bench),
        [side, k, proofs] => prove(side, k.parse()?, proofs.parse()?),
        _ => Err("usage: mithril SIDE K PROOFS|read".into()),
    }
}
