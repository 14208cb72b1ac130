//! What a prover process needs to use a GPU.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use aureole_prover::{Gpus, TestedGpu};
use rustix::process::Signal;
use serde::{Deserialize, Serialize};

/// NVIDIA's driver has one of these files on Linux, and the other under Windows' subsystem for Linux.
const DRIVER_FILES: [&str; 2] = ["/dev/nvidiactl", "/dev/dxg"];

/// The variables by which a container or an operator says where the driver is, and which cards it shows.
const DRIVER_VARIABLES: [&str; 3] = [
    "LD_LIBRARY_PATH",
    "CUDA_VISIBLE_DEVICES",
    "CUDA_DEVICE_ORDER",
];

/// The signals of a fault in native code, such as the driver's. A limit or a lack of memory causes none of them.
const NATIVE_FAULTS: [Signal; 4] = [Signal::SEGV, Signal::BUS, Signal::ILL, Signal::FPE];

/// The driver is the machine's, so this holds for all provers that this process starts.
static DRIVER_HAS_CRASHED: AtomicBool = AtomicBool::new(false);

/// Hears how a prover with a GPU has ended. A driver that crashes would otherwise fail each attempt of a task.
pub(crate) fn after_crash(signal: Option<i32>) {
    let is_native = NATIVE_FAULTS.iter().any(|it| Some(it.as_raw()) == signal);
    if is_native && !DRIVER_HAS_CRASHED.swap(true, Relaxed) {
        let problem = "a prover with a GPU has crashed, so new provers use the processor until the worker restarts";
        tracing::warn!(problem, "a prover has trouble with a GPU");
    }
}

/// Whether a new prover may use a GPU.
pub(crate) fn are_trusted() -> bool {
    !DRIVER_HAS_CRASHED.load(Relaxed)
}

/// Which GPUs prove which circuits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GpuSettings {
    pub(crate) gpus: Gpus,
    pub(crate) k_min: u32,
    /// Where the driver keeps the kernels that it has compiled, which takes seconds.
    code_dir: PathBuf,
    /// The cards that have passed the worker's test.
    #[serde(skip)]
    pub(crate) tested: Vec<TestedGpu>,
}

impl GpuSettings {
    /// `None` if no GPU can be meant. This process does not load the driver to find that out.
    #[must_use]
    pub fn new(gpus: Gpus, k_min: u32, code_dir: PathBuf) -> Option<Self> {
        let may_have_one = match gpus {
            Gpus::None => false,
            Gpus::All => DRIVER_FILES.iter().any(|file| Path::new(file).exists()),
            Gpus::Emulated | Gpus::Numbered(_) => true,
        };
        may_have_one.then_some(Self {
            gpus,
            k_min,
            code_dir,
            tested: Vec::new(),
        })
    }

    /// Leaves only these cards. `None` if there is none.
    pub(crate) fn only(mut self, tested: Vec<TestedGpu>) -> Option<Self> {
        if self.gpus != Gpus::Emulated {
            self.gpus = Gpus::Numbered(tested.iter().map(|gpu| gpu.number).collect());
        }
        self.tested = tested;
        (!self.tested.is_empty()).then_some(self)
    }

    /// The variables that the driver needs in a child, whose environment is otherwise empty.
    pub(crate) fn variables(&self) -> impl Iterator<Item = (&'static str, OsString)> {
        let own = |name| Some((name, std::env::var_os(name)?));
        let inherited = DRIVER_VARIABLES.into_iter().filter_map(own);
        inherited.chain([("CUDA_CACHE_PATH", self.code_dir.clone().into())])
    }
}
