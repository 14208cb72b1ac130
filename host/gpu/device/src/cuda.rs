//! One of NVIDIA's cards, through its driver. All work goes to one stream, which keeps it in order.

#![allow(unsafe_code, reason = "the driver's calls take addresses")]

use std::{collections::HashMap, ffi::CString, fmt, ptr, slice, sync::Arc};

use aureole_gpu_kernels::ENTRIES;
use cudarc::driver::{CudaContext, CudaStream, DriverError, result, sys};
use parking_lot::Mutex;
use zeroize::Zeroize as _;

use crate::{BLOCK_THREADS, Driver, Fault, Launch, driver::WRITTEN_WORDS_MAX};

/// The kernels' PTX as a zlib stream.
const MODULE: &[u8] = include_bytes!(concat!(env!("MODULE"), "/kernels.bin"));

/// The driver puts so many words into the stream's own commands, and does not wait.
const INLINE_WORDS_MAX: usize = 8192;

/// CUDA 12.1, as the driver counts it.
const DRIVER_VERSION_MIN: i32 = 12_010;

/// An open card. It stays open for the life of the process.
pub struct Cuda {
    name: String,
    context: Arc<CudaContext>,
    stream: Arc<CudaStream>,
    pool: sys::CUmemoryPool,
    kernels: HashMap<&'static str, sys::CUfunction>,
    /// One for each thread that has written at the same time.
    stages: Mutex<Vec<Stage>>,
}

/// Pinned memory, from which the card copies at the bus's full speed.
struct Stage {
    words: *mut u64,
    copied: sys::CUevent,
}

// SAFETY: the driver's handles may be used from any thread, and a stage has one user at a time.
unsafe impl Send for Cuda {}
// SAFETY: as above.
unsafe impl Sync for Cuda {}

/// The kernels as PTX, for cards from the Turing generation on.
///
/// # Errors
/// If the embedded module is damaged.
pub fn ptx() -> Result<Vec<u8>, Fault> {
    let text = miniz_oxide::inflate::decompress_to_vec_zlib(MODULE);
    text.map_err(|error| Fault::Broken(format!("the kernels cannot be unpacked: {error}")))
}

fn fault(during: &str) -> impl Fn(DriverError) -> Fault {
    move |error| match error.0 {
        sys::CUresult::CUDA_ERROR_OUT_OF_MEMORY => Fault::Full,
        code => Fault::Broken(format!("NVIDIA's driver reported {code:?} while {during}")),
    }
}

impl Cuda {
    /// The number of cards that the driver shows to this process. Without a driver or a card it is zero.
    ///
    /// # Errors
    /// If the driver is installed and does not start.
    pub fn count() -> Result<usize, Fault> {
        // SAFETY: loading the library runs its initialisers, as every later call does.
        if !unsafe { sys::is_culib_present() } {
            return Ok(0);
        }
        // An older driver lacks calls that we make, and `cudarc` would panic at them.
        let mut version = 0;
        // SAFETY: the call only writes the number.
        let asked = unsafe { sys::cuDriverGetVersion(&raw mut version) };
        asked.result().map_err(fault("telling its version"))?;
        if version < DRIVER_VERSION_MIN {
            let reason = "NVIDIA's driver is too old: install release 530 or later";
            return Err(Fault::Broken(reason.to_owned()));
        }
        match CudaContext::device_count() {
            Err(DriverError(sys::CUresult::CUDA_ERROR_NO_DEVICE)) => Ok(0),
            count => Ok(count.map_err(fault("listing the cards"))? as usize),
        }
    }

    /// Opens a card, and loads the kernels. The driver compiles them for the card, unless it has them in its cache.
    ///
    /// # Errors
    /// If there is no such card, or it cannot run the kernels.
    pub fn open(number: usize) -> Result<Self, Fault> {
        let count = Self::count()?;
        if number >= count {
            let reason = format!("there is no card {number}: NVIDIA's driver shows {count}");
            return Err(Fault::Broken(reason));
        }
        let opening = fault("opening the card");
        let context = CudaContext::new(number).map_err(&opening)?;
        // A thread that waits for the card leaves its core to the witnesses of other tasks.
        let yielding = sys::CUctx_flags::CU_CTX_SCHED_YIELD;
        context.set_flags(yielding).map_err(&opening)?;
        Ok(Self {
            name: context.name().map_err(&opening)?,
            stream: context.new_stream().map_err(&opening)?,
            pool: keeping_pool(&context).map_err(&opening)?,
            kernels: load_kernels(ptx()?)?,
            stages: Mutex::default(),
            context,
        })
    }

    /// The bytes of the card's memory that all processes together have taken.
    ///
    /// # Errors
    /// If the card has failed.
    pub fn used_bytes(&self) -> Result<u64, Fault> {
        let (free, total) = self.call("asking for the memory", |_| result::mem_get_info())?;
        Ok((total - free) as u64)
    }

    /// Makes a call from any thread.
    fn call<T>(
        &self,
        during: &str,
        call: impl FnOnce(sys::CUstream) -> Result<T, DriverError>,
    ) -> Result<T, Fault> {
        let bound = self.context.bind_to_thread();
        (bound.and_then(|()| call(self.stream.cu_stream()))).map_err(fault(during))
    }

    fn stage(&self) -> Result<Stage, Fault> {
        if let Some(stage) = self.stages.lock().pop() {
            return Ok(stage);
        }
        self.call("pinning memory", |_| {
            let copied = result::event::create(sys::CUevent_flags::CU_EVENT_DISABLE_TIMING)?;
            // SAFETY: the memory is cleared before its first use.
            unsafe {
                let words = result::malloc_host(8 * WRITTEN_WORDS_MAX, 0)?.cast::<u64>();
                words.write_bytes(0, WRITTEN_WORDS_MAX);
                Ok(Stage { words, copied })
            }
        })
    }
}

/// The card's pool of memory, set to keep what is freed. By default it would unmap that at each wait.
fn keeping_pool(context: &CudaContext) -> Result<sys::CUmemoryPool, DriverError> {
    let (threshold, mut all) = (
        sys::CUmemPool_attribute::CU_MEMPOOL_ATTR_RELEASE_THRESHOLD,
        u64::MAX,
    );
    // SAFETY: the device is the context's, and this attribute is a number of 64 bits.
    unsafe {
        let pool = result::device::get_default_mem_pool(context.cu_device())?;
        result::mem_pool::set_attribute(pool, threshold, ptr::from_mut(&mut all).cast())?;
        Ok(pool)
    }
}

fn load_kernels(mut ptx: Vec<u8>) -> Result<HashMap<&'static str, sys::CUfunction>, Fault> {
    ptx.push(0);
    // SAFETY: the text ends with a zero byte.
    let module = unsafe { result::module::load_data(ptx.as_ptr().cast()) };
    let module = module.map_err(fault(
        "loading the kernels, which need a card of the Turing generation or later",
    ))?;
    let find = |name: &&'static str| {
        let text = CString::new(*name).unwrap_or_default();
        // SAFETY: the module is never unloaded.
        let kernel = unsafe { result::module::get_function(module, text) };
        Ok((*name, kernel.map_err(fault("loading a kernel"))?))
    };
    ENTRIES.iter().map(find).collect()
}

// SAFETY: one stream orders all calls, also those that allocate and free.
unsafe impl Driver for Cuda {
    fn name(&self) -> &str {
        &self.name
    }

    fn free_bytes(&self) -> Result<u64, Fault> {
        Ok(self
            .call("asking for the memory", |_| result::mem_get_info())?
            .0 as u64)
    }

    fn allocate(&self, bytes: usize) -> Result<usize, Fault> {
        // SAFETY: the stream is alive.
        let allocate = |stream| unsafe { result::malloc_async(stream, bytes) };
        Ok(self.call("allocating", allocate)? as usize)
    }

    unsafe fn free(&self, address: usize, _: usize) {
        // SAFETY: the caller ends a live allocation. If the card has failed, the next call says so.
        let free = |stream| unsafe { result::free_async(address as u64, stream) };
        let _ = self.call("freeing", free);
    }

    unsafe fn clear(&self, address: usize, bytes: usize) -> Result<(), Fault> {
        // SAFETY: the caller names bytes of an allocation.
        let clear = |stream| unsafe { result::memset_d8_async(address as u64, 0, bytes, stream) };
        self.call("clearing memory", clear)
    }

    unsafe fn write(
        &self,
        address: usize,
        words: usize,
        fill: &mut dyn FnMut(&mut [u64]),
    ) -> Result<(), Fault> {
        const DURING: &str = "copying to the card";
        if words <= INLINE_WORDS_MAX {
            let mut own = vec![0; words];
            fill(&mut own);
            // SAFETY: as in `clear`. The driver has read memory that is not pinned when the call returns.
            let copy = |stream| unsafe { result::memcpy_htod_async(address as u64, &own, stream) };
            let copied = self.call(DURING, copy);
            own.as_mut_slice().zeroize();
            return copied;
        }
        let stage = self.stage()?;
        // SAFETY: this thread alone has the stage.
        let all = unsafe { slice::from_raw_parts_mut(stage.words, WRITTEN_WORDS_MAX) };
        let own = &mut all[..words];
        fill(own);
        // SAFETY: as in `clear`. The stage stays unchanged until the event.
        let copied = self.call(DURING, |stream| unsafe {
            result::memcpy_htod_async(address as u64, own, stream)?;
            result::event::record(stage.copied, stream)?;
            result::event::synchronize(stage.copied)
        });
        // The stage lives on, so the compiler keeps these writes.
        own.fill(0);
        self.stages.lock().push(stage);
        copied
    }

    unsafe fn read(&self, address: usize, out: &mut [u8]) -> Result<(), Fault> {
        // SAFETY: as in `clear`. The copy has ended before `out` is used again.
        let copy = |stream| unsafe { result::memcpy_dtoh_async(out, address as u64, stream) };
        self.call("waiting for the card", copy)?;
        self.finish()
    }

    unsafe fn launch(&self, launch: &Launch<'_>) -> Result<(), Fault> {
        let blocks = u32::try_from(launch.threads.div_ceil(BLOCK_THREADS)).or(Err(Fault::Full))?;
        let (grid, block) = ((blocks, 1, 1), (BLOCK_THREADS as u32, 1, 1));
        let (kernel, mut arguments) = (
            self.kernels[launch.name],
            [launch.argument.cast_mut().cast()],
        );
        // SAFETY: the kernel takes this argument, and checks each index against its buffer.
        let start = |stream| unsafe {
            result::launch_kernel(kernel, grid, block, 0, stream, &mut arguments)
        };
        self.call("starting a kernel", start)
    }

    fn finish(&self) -> Result<(), Fault> {
        self.call("waiting for the card", |_| self.stream.synchronize())
    }

    fn release(&self) {
        // SAFETY: the pool is the card's.
        let trim = |_| unsafe { result::mem_pool::trim_to(self.pool, 0) };
        let _ = self.finish().and_then(|()| self.call("freeing", trim));
    }
}

impl fmt::Debug for Cuda {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Cuda").field(&self.name).finish()
    }
}
