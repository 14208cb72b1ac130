//! One prover in a process of its own, so that its memory is its own. It answers each line with a [`Step`].

use std::{
    collections::{BTreeMap, btree_map::Entry},
    fs,
    io::{BufRead as _, BufReader, Write as _},
    path::Path,
    process::{Child, ChildStdout, Command, Stdio},
    sync::atomic::{AtomicUsize, Ordering},
    time::Instant,
};

use anyhow::Context as _;
use aureole_kernels::{Arithmetic, Bn254, Curve, Forecast, Multiplications, Vesta};
use aureole_peer_zakura::{Zakura, author::Author};
use aureole_prover::{
    Backend, Backends, Halo2Ipa, JobWitness, Options, ParamsDir, ProofJob, ProverKind, Setup,
};
use serde::{Deserialize, Serialize};

use crate::cases::Case;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Prover {
    Aureole,
    /// Ours without AVX2.
    Scalar,
    /// Ours as on a processor without AVX-512.
    Fma,
    Zakura,
    Stock,
}

/// What a step took.
#[derive(Debug, Serialize, Deserialize)]
pub struct Step {
    pub seconds: f64,
    /// The most memory that the process has had since it had its parameters.
    pub peak_mib: f64,
    pub proof: Vec<u8>,
    /// Only after [`Request::Count`]. Then `seconds` is the least time that they take on one thread.
    pub multiplications: Option<u64>,
    /// Only after [`Request::Forecast`]: seconds of work, of the critical path, and on those cores.
    pub forecast: Option<[f64; 3]>,
}

/// What a side is asked for, on so many threads.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Request {
    Key(usize),
    Prove(usize),
    /// A proof of ours whose field multiplications are counted.
    Count(usize),
    /// A proof of ours that is cut for so many threads, and runs on one.
    Forecast(usize),
}

pub struct Side {
    process: Child,
    answers: BufReader<ChildStdout>,
}

pub fn backends(folder: &Path, prover: ProverKind) -> anyhow::Result<Backends> {
    Ok(Backends::open(
        folder,
        folder,
        Setup::Unsafe,
        Options {
            prover,
            ..Options::new(u64::MAX)
        },
    )?)
}

impl Side {
    pub fn start(case: &Case, prover: Prover) -> anyhow::Result<Self> {
        Self::of_program(&std::env::current_exe()?, case, prover)
    }

    /// A side of another build of this program.
    pub fn of_program(program: &Path, case: &Case, prover: Prover) -> anyhow::Result<Self> {
        let mut command = Command::new(program);
        command.envs((prover == Prover::Fma).then_some(("AUREOLE_ARITHMETIC", "fma")));
        command.args(["side", case.name, &serde_json::to_string(&prover)?]);
        let mut process = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let answers = BufReader::new(process.stdout.take().context("the side has no output")?);
        Ok(Self { process, answers })
    }

    pub fn ask(&mut self, request: Request) -> anyhow::Result<Step> {
        let input = self
            .process
            .stdin
            .as_mut()
            .context("the side has no input")?;
        writeln!(input, "{}", serde_json::to_string(&request)?)?;
        let mut line = String::new();
        self.answers.read_line(&mut line)?;
        serde_json::from_str(&line).context("the side ended")
    }
}

impl Drop for Side {
    fn drop(&mut self) {
        // Waiting closes its input, which ends it.
        let _ = self.process.wait();
    }
}

/// The side's own process. Our prover and Zakura get their tables after their first proof.
pub fn serve(folder: &Path, case: &Case, prover: Prover) -> anyhow::Result<()> {
    let (circuit, witness) = case.read(folder)?;
    let (k, kind) = (
        circuit.shape().k,
        if prover == Prover::Stock {
            ProverKind::Stock
        } else {
            ProverKind::Aureole
        },
    );
    let backends = backends(folder, kind)?;
    let scalar = ParamsDir::open(folder)?.with_arithmetic(Arithmetic::SCALAR);
    let (scalar, mut zakura) = (Halo2Ipa::new(scalar, u64::MAX), None);
    let backend: &dyn Backend = match prover {
        Prover::Scalar => &scalar,
        _ => backends.of(&circuit)?,
    };
    match prover {
        Prover::Zakura => {
            zakura = Some(Zakura::new(&fs::read(
                folder.join(format!("halo2-ipa-vesta-k{k}.params")),
            )?)?)
        }
        // The first key reads or makes the parameters. A circuit without rows has the cheapest.
        _ => {
            let empty = aureole_ir::Circuit {
                constraint_system: Default::default(),
                layout: Default::default(),
                public_inputs: Vec::new(),
                ..circuit.circuit().clone()
            };
            backend.keygen(&crate::cases::checked(empty)?)?;
            backend.make_room(&circuit, 0);
        }
    }
    // Linux forgets the peak. Elsewhere no memory is reported.
    let _ = fs::write("/proc/self/clear_refs", "5");

    let (mut proofs, mut pools) = (0, BTreeMap::new());
    for line in std::io::stdin().lines() {
        let request = serde_json::from_str(&line?)?;
        let threads = match request {
            Request::Key(threads) | Request::Prove(threads) | Request::Count(threads) => threads,
            Request::Forecast(_) => 1,
        };
        // A program that proves often keeps its threads, and they keep their memory.
        let pool = match pools.entry(threads) {
            Entry::Occupied(pool) => pool.into_mut(),
            Entry::Vacant(place) => place.insert(
                rayon::ThreadPoolBuilder::new()
                    .num_threads(threads)
                    .build()?,
            ),
        };
        if let (Some(zakura), 1) = (&zakura, proofs) {
            zakura.make_tables();
        }
        let mut forecast = None;
        let mut work = || {
            pool.install(|| match (request, &mut zakura) {
                (Request::Key(_), Some(zakura)) => zakura.keygen(&circuit).map(|()| Vec::new()),
                (Request::Key(_), None) => backend.keygen(&circuit).map(|_| Vec::new()),
                (_, Some(zakura)) => zakura.prove(&circuit, &witness, case.witnesses),
                (_, None) => {
                    let job =
                        ProofJob::new((0..case.witnesses).map(|_| JobWitness::borrowed(&witness)));
                    let prove = || backend.create_proof(&circuit, job).map(|proof| proof.bytes);
                    let Request::Forecast(cores) = request else {
                        return prove();
                    };
                    let (times, proof) = Forecast::of(cores, prove);
                    forecast = Some(
                        [times.work, times.critical_path, times.time].map(|it| it.as_secs_f64()),
                    );
                    proof
                }
            })
        };
        let start = Instant::now();
        let (proof, seconds, multiplications) = if let Request::Count(_) = request {
            let (count, proof) = Multiplications::of(work);
            let least = match circuit.circuit().field {
                aureole_ir::Field::PallasBase => count.least_seconds::<<Vesta as Curve>::Base>(),
                _ => count.least_seconds::<<Bn254 as Curve>::Base>(),
            };
            (proof?, least, Some(count.total()))
        } else {
            (work()?, start.elapsed().as_secs_f64(), None)
        };
        let step = Step {
            seconds,
            peak_mib: peak_mib().unwrap_or(0.0),
            proof,
            multiplications,
            forecast,
        };
        proofs += usize::from(matches!(request, Request::Prove(_)));
        println!("{}", serde_json::to_string(&step)?);
    }
    Ok(())
}

/// Answers each line `LOOPS PROOFS` with the seconds in which so many loops, side by side, make so many proofs in
/// all. The loops share the cores equally.
pub fn serve_loops(depth: u32, k: u32) -> anyhow::Result<()> {
    let (author, cores) = (
        Author::new(depth, k)?,
        std::thread::available_parallelism()?.get(),
    );
    for line in std::io::stdin().lines() {
        let line = line?;
        let (loops, proofs) = line.split_once(' ').context("give loops and proofs")?;
        let (loops, proofs): (usize, usize) = (loops.parse()?, proofs.parse()?);
        let (start, next) = (Instant::now(), AtomicUsize::new(0));
        let one_loop = || {
            let pool = rayon::ThreadPoolBuilder::new()
                .num_threads(cores / loops)
                .build()?;
            while next.fetch_add(1, Ordering::Relaxed) < proofs {
                pool.install(|| author.prove())?;
            }
            anyhow::Ok(())
        };
        std::thread::scope(|scope| {
            let running: Vec<_> = (0..loops).map(|_| scope.spawn(one_loop)).collect();
            running
                .into_iter()
                .try_for_each(|one| one.join().expect("a loop panicked"))
        })?;
        println!("{}", start.elapsed().as_secs_f64());
    }
    Ok(())
}

fn peak_mib() -> Option<f64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let kib = status
        .lines()
        .find_map(|line| line.strip_prefix("VmHWM:"))?;
    Some(kib.split_whitespace().next()?.parse::<f64>().ok()? / 1024.0)
}
