//! What a prover process needs to use a GPU.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use aureole_prover::Gpus;
use serde::{Deserialize, Serialize};

/// NVIDIA's driver has one of these files on Linux, and the other under Windows' subsystem for Linux.
const DRIVER_FILES: [&str; 2] = ["/dev/nvidiactl", "/dev/dxg"];

/// The variables by which a container or an operator says where the driver is, and which cards it shows.
const DRIVER_VARIABLES: [&str; 3] = [
    "LD_LIBRARY_PATH",
    "CUDA_VISIBLE_DEVICES",
    "CUDA_DEVICE_ORDER",
];

/// Which GPUs prove which circuits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GpuSettings {
    pub(crate) gpus: Gpus,
    pub(crate) k_min: u32,
    /// Where the driver keeps the kernels that it has compiled, which takes seconds.
    code_dir: PathBuf,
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
        })
    }

    /// The variables that the driver needs in a child, whose environment is otherwise empty.
    pub(crate) fn variables(&self) -> impl Iterator<Item = (&'static str, OsString)> {
        let own = |name| Some((name, std::env::var_os(name)?));
        let inherited = DRIVER_VARIABLES.into_iter().filter_map(own);
        inherited.chain([("CUDA_CACHE_PATH", self.code_dir.clone().into())])
    }
}
