//! The verifier as a WASI command, which `host/verify/page/web/worker.js` runs.
//!
//! Its input is one line of JSON, `[recipient, published file's size, limit on the work, key files' sizes]`. The bytes
//! of those files follow, and then the proof file.
//! Its output is `{"verdict": …}` or `{"error": "…", "work": …}`. WASI gives halo2-axiom the randomness
//! and the environment variable that it needs.
//!
//! After the command has ended, its host may call `verify_next` for each further input. The keys stay in memory.

use std::collections::BTreeMap;
use std::io::{self, BufRead as _, Read as _, Write as _};
use std::sync::{Arc, Mutex, PoisonError};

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

/// The shipped parameters that were read so far, by k. Reading takes a square root for each point.
static READ: Mutex<BTreeMap<u32, Arc<PastaParams>>> = Mutex::new(BTreeMap::new());

/// The first line of the input.
type Demands = (Recipient, Option<usize>, Option<u64>, Option<Vec<usize>>);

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
        let Some(file) = shipped(k) else {
            return Computed.pasta(circuit);
        };
        let mut read = READ.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(params) = read.get(&k) {
            return Ok(Arc::clone(params));
        }
        let params = Arc::new(params_in_memory(k, file)?);
        read.insert(k, Arc::clone(&params));
        Ok(params)
    }
}

/// Runs the command again, which a host may start only once. Returns whether it has written its answer.
#[expect(unsafe_code, reason = "JavaScript calls it by this name")]
#[unsafe(no_mangle)]
extern "C" fn verify_next() -> bool {
    answer_input().is_ok()
}

fn main() -> io::Result<()> {
    answer_input()
}

fn answer_input() -> io::Result<()> {
    // All of it is read first, so that an error leaves no bytes behind for the next input.
    let mut input = Vec::new();
    io::stdin().read_to_end(&mut input)?;
    let answer = match judge(&input) {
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
    io::stdout().write_all(format!("{answer}\n").as_bytes())
}

fn judge(mut input: &[u8]) -> Result<Verdict, Cause> {
    let mut line = String::new();
    input.read_line(&mut line)?;
    let mut next_file = |size: usize| {
        input
            .split_off(..size)
            .ok_or("the input ends within a file")
    };
    let (recipient, published, max_work, key_files): Demands = serde_json::from_str(&line)
        .map_err(|error| format!("the options are malformed: {error}"))?;
    let mut options = Options::default();
    if let Some(size) = published {
        options.published = Some(Published::read(next_file(size)?)?);
    }
    options.max_work = max_work;
    let read = |size| Ok::<_, Cause>(KeyFile::read(next_file(size)?)?);
    options.key_files = key_files
        .map(|sizes| sizes.into_iter().map(read).collect())
        .transpose()?;
    let file = ProofFile::read(input)?;
    Ok(verify_with(
        &file,
        &recipient,
        &options,
        &BundledParameters,
    )?)
}
