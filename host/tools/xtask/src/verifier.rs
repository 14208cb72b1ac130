//! Builds the verifier for browsers and Node, and packs it.
//!
//! halo2curves links a table of the numbers below 2^16 as field elements: 2 MiB that do not
//! compress. The packed file leaves the table out, and `worker.js` computes it again. The file is a
//! zlib stream of the table's offset, as four little-endian bytes, and the rest of the module.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};

use crate::{shell, wasm};

pub(crate) const TARGET: &str = "wasm32-wasip1";

/// Starts rustc. halo2-base turns on threads in halo2-axiom, and cargo cannot turn them off.
const WITHOUT_THREADS: &str = "host/sandbox/build/src/without-threads.sh";

/// Bytes of the packed file. With the scripts, the package stays below 1.25 MB.
const PACKED_BYTES_MAX: u64 = 1_220_000;

/// The modulus of BN254's scalar field, and 1 in Montgomery form: the low half, then the high one.
const MODULUS: [u128; 2] = [
    0x2833_e848_79b9_7091_43e1_f593_f000_0001,
    0x3064_4e72_e131_a029_b850_45b6_8181_585d,
];
const ONE: [u128; 2] = [
    0x36fc_7695_9f60_cd29_ac96_341c_4fff_fffb,
    0x0e0a_77c1_9a07_df2f_666e_a36f_7879_462e,
];

/// Writes the packed module into a folder.
pub(crate) fn build(workspace: &Path, out: &Path) -> anyhow::Result<()> {
    let file = out.join("verifier.bin");
    fs::write(&file, without_table(&compile(workspace)?)?)?;
    wasm::compress(workspace, std::slice::from_ref(&file))?;
    let bytes = fs::metadata(file)?.len();
    ensure!(
        bytes <= PACKED_BYTES_MAX,
        "the packed verifier has {bytes} bytes, the limit is {PACKED_BYTES_MAX}"
    );
    Ok(())
}

/// Builds the module, without any path of this machine in it.
fn compile(workspace: &Path) -> anyhow::Result<Vec<u8>> {
    shell::step("building the verifier as WebAssembly");
    let mut cargo = wasm::cargo(workspace, TARGET, "verifier", &[])?;
    cargo.env("RUSTC_WRAPPER", workspace.join(WITHOUT_THREADS));
    shell::run(cargo.args(["--package", "aureole-verify-wasm"]))?;
    wasm::lowered(
        workspace,
        &format!("{TARGET}/verifier/aureole-verify-wasm.wasm"),
    )
}

fn without_table(module: &[u8]) -> anyhow::Result<Vec<u8>> {
    let table = table();
    let offset = memchr::memmem::find(module, &table).context(
        "the module lacks halo2curves' table: remove its handling here and in worker.js",
    )?;
    let head = u32::try_from(offset)?.to_le_bytes();
    Ok([&head, &module[..offset], &module[offset + table.len()..]].concat())
}

/// The table as the module has it.
fn table() -> Vec<u8> {
    let entries = std::iter::successors(Some([0_u128; 2]), |[low, high]| {
        let (low, carry) = low.overflowing_add(ONE[0]);
        let high = high + ONE[1] + u128::from(carry);
        let (less, borrow) = low.overflowing_sub(MODULUS[0]);
        let reduced = high.checked_sub(MODULUS[1] + u128::from(borrow));
        Some(reduced.map_or([low, high], |high| [less, high]))
    });
    let halves = entries.take(1 << 16).flatten();
    halves.flat_map(u128::to_le_bytes).collect()
}
