//! The verifier as a WASI command, which `host/verify/page/web/worker.js` runs.
//!
//! Its input is one line of JSON, `[recipient, published file's size, limit on the work, key files' sizes]`. The bytes
//! of those files follow, and then the proof file.
//! Its output is `{"verdict": …}` or `{"error": "…", "work": …}`. WASI gives halo2-axiom the randomness
//! and the environment variable that it needs.

use std::io::{self, Read as _, Write as _};
use std::sync::Arc;

use aureole_ipa::params_in_memory;
use aureole_ir::CheckedCircuit;
use aureole_proof_file::{KeyFile, ProofFile};
use aureole_verify::{
    Cause, Computed, Error, Options, Parameters, PastaParams, Published, Recipient, Verdict,
    verify_with,
};
use serde_json::json;

/// The files of the parameters over Pasta from [`SHIPPED_K_MIN`] on, one after another. Computing
/// those for 2^10 rows would take seconds. Each is used only if it has its known digest.
const SHIPPED: &[u8] = include_bytes!("../pasta.params");
const SHIPPED_K_MIN: u32 = 4;

/// The first line of the input.
type Demands = (Recipient, Option<u64>, Option<u64>, Option<Vec<u64>>);

struct BundledParameters;

fn shipped(k: u32) -> Option<&'static [u8]> {
    // A file has k, two points for each row and two more.
    let bytes = |k: u32| 4 + 32 * ((2_usize << k) + 2);
    let start: usize = (SHIPPED_K_MIN..k).map(bytes).sum();
    SHIPPED.get(start..)?.get(..bytes(k))
}

impl Parameters for BundledParameters {
    fn has_pasta(&self, k: u32) -> bool {
        shipped(k).is_some()
    }

    fn pasta(&self, circuit: &CheckedCircuit) -> Result<Arc<PastaParams>, Cause> {
        let k = circuit.shape().k;
        match shipped(k) {
            Some(file) => Ok(Arc::new(params_in_memory(k, file)?)),
            None => Computed.pasta(circuit),
        }
    }
}

fn main() -> io::Result<()> {
    let answer = match judge() {
        Ok(verdict) => json!({ "verdict": verdict }),
        Err(error) => {
            let first: &dyn std::error::Error = &*error;
            let chain = std::iter::successors(Some(first), |&error| error.source());
            let work = match error.downcast_ref::<Error>() {
                Some(Error::Work { needed, .. }) => Some(needed),
                _ => None,
            };
            json!({ "error": Vec::from_iter(chain.map(ToString::to_string)).join(": "), "work": work })
        }
    };
    writeln!(io::stdout(), "{answer}")
}

fn next_file(size: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    io::stdin().take(size).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn judge() -> Result<Verdict, Cause> {
    let mut line = String::new();
    io::stdin().read_line(&mut line)?;
    let (recipient, published, max_work, key_files): Demands = serde_json::from_str(&line)
        .map_err(|error| format!("the options are malformed: {error}"))?;
    let mut options = Options::default();
    if let Some(size) = published {
        options.published = Some(Published::read(&next_file(size)?)?);
    }
    options.max_work = max_work;
    let read = |size| Ok::<_, Cause>(KeyFile::read(&next_file(size)?)?);
    options.key_files = key_files
        .map(|sizes| sizes.into_iter().map(read).collect())
        .transpose()?;
    let file = ProofFile::read(&next_file(u64::MAX)?)?;
    Ok(verify_with(
        &file,
        &recipient,
        &options,
        &BundledParameters,
    )?)
}
