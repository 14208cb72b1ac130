//! What a device needs to run a kernel: its memory, its threads and its name.

#![allow(unsafe_code, reason = "kernels read and write by address")]

use core::{
    fmt,
    marker::PhantomData,
    sync::atomic::{AtomicU32, Ordering::Relaxed},
};

use crate::{Bn254Base, Bn254Scalar, columns, lookup, msm, ntt, program, scan};

/// The arguments of a launch, and the work of one thread. They are `repr(C)`, so both targets lay them out alike.
///
/// No thread may touch a value that another thread writes, except by counting.
pub trait Kernel: Copy {
    /// How many threads run.
    fn threads(&self) -> usize;

    /// The work of one thread.
    ///
    /// # Safety
    /// It must run on the device that has its buffers, and no other launch may use what it writes meanwhile.
    unsafe fn run(&self, thread: usize);
}

/// A kernel that the PTX module has.
pub trait Entry: Kernel {
    /// Its name there.
    const NAME: &'static str;
}

/// The body of a kernel. Only this crate can call it, so only [`Kernel::run`] follows a buffer's address.
pub(crate) trait Work: Copy {
    fn threads(&self) -> usize;
    fn run(&self, thread: usize);
}

impl<W: Work> Kernel for W {
    #[inline(always)]
    fn threads(&self) -> usize {
        Work::threads(self)
    }

    #[inline(always)]
    unsafe fn run(&self, thread: usize) {
        Work::run(self, thread);
    }
}

/// Values in a device's memory. An index out of range ends the launch.
#[derive(Clone, Copy)]
#[repr(C)]
pub struct Buffer<'a, T> {
    address: usize,
    length: usize,
    memory: PhantomData<&'a [T]>,
}

impl<T: Copy> Buffer<'_, T> {
    /// No values.
    pub const EMPTY: Self = Self {
        address: 0,
        length: 0,
        memory: PhantomData,
    };

    /// # Safety
    /// For the buffer's lifetime, the device must have `length` values at this address.
    #[must_use]
    pub const unsafe fn new(address: usize, length: usize) -> Self {
        Self {
            address,
            length,
            memory: PhantomData,
        }
    }

    /// The address on the device.
    #[must_use]
    pub const fn address(self) -> usize {
        self.address
    }

    /// The number of values.
    #[inline(always)]
    #[must_use]
    pub const fn length(self) -> usize {
        self.length
    }

    /// So many of its values, from `first` on.
    ///
    /// # Panics
    /// If it has fewer.
    #[must_use]
    pub fn part(self, first: usize, length: usize) -> Self {
        assert!(first <= self.length && length <= self.length - first);
        Self {
            address: self.address + first * size_of::<T>(),
            length,
            memory: PhantomData,
        }
    }

    #[inline(always)]
    fn place(self, index: usize) -> *mut T {
        if index >= self.length {
            out_of_range();
        }
        core::ptr::with_exposed_provenance_mut(self.address + index * size_of::<T>())
    }

    #[inline(always)]
    pub(crate) fn get(self, index: usize) -> T {
        // SAFETY: the index is in range, and `new` and `Kernel::run` have the rest.
        unsafe { self.place(index).read() }
    }

    #[inline(always)]
    pub(crate) fn set(self, index: usize, value: T) {
        // SAFETY: as in `get`.
        unsafe { self.place(index).write(value) }
    }
}

impl Buffer<'_, u32> {
    /// Adds one to a counter that threads share, and returns its earlier value.
    #[inline(always)]
    pub(crate) fn count(self, index: usize) -> u32 {
        // SAFETY: as in `get`.
        unsafe { AtomicU32::from_ptr(self.place(index)) }.fetch_add(1, Relaxed)
    }
}

impl<T> fmt::Debug for Buffer<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Buffer({} values)", self.length)
    }
}

#[cfg(not(target_arch = "nvptx64"))]
#[cold]
#[allow(clippy::panic, reason = "a GPU ends the launch too")]
fn out_of_range() -> ! {
    panic!("a kernel's index is out of range")
}

#[cfg(target_arch = "nvptx64")]
#[inline(always)]
fn out_of_range() -> ! {
    // SAFETY: a trap only ends the launch.
    unsafe { core::arch::nvptx::trap() }
}

#[cfg(target_arch = "nvptx64")]
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    out_of_range()
}

macro_rules! entries {
    ($($name:ident: $kernel:ty,)*) => {
        /// The names of all kernels in the PTX module.
        pub const ENTRIES: &[&str] = &[$(stringify!($name)),*];

        $(
            impl Entry for $kernel {
                const NAME: &'static str = stringify!($name);
            }

            #[cfg(target_arch = "nvptx64")]
            #[unsafe(no_mangle)]
            #[allow(improper_gpu_kernel_arg, improper_ctypes_definitions, reason = "a test runs the PTX with the host's bytes of the struct")]
            extern "gpu-kernel" fn $name(kernel: $kernel) {
                use core::arch::nvptx::{_block_dim_x, _block_idx_x, _thread_idx_x};
                // SAFETY: these only read the thread's own registers.
                let thread = unsafe { _block_idx_x() * _block_dim_x() + _thread_idx_x() } as usize;
                if thread < Work::threads(&kernel) {
                    Work::run(&kernel, thread);
                }
            }
        )*
    };
}

entries! {
    geometric: columns::Geometric<'_, Bn254Scalar>,
    reduce_wide: columns::ReduceWide<'_, Bn254Scalar>,
    evaluate: columns::Evaluate<'_, Bn254Scalar>,
    divide_up: columns::DivideUp<'_, Bn254Scalar>,
    divide_down: columns::DivideDown<'_, Bn254Scalar>,
    run_program: program::Run<'_, Bn254Scalar>,
    sum_up: scan::Up<'_, scan::Sum>,
    sum_down: scan::Down<'_, scan::Sum>,
    product_up: scan::Up<'_, scan::Product<Bn254Scalar>>,
    product_down: scan::Down<'_, scan::Product<Bn254Scalar>>,
    horner_up: scan::Up<'_, scan::Horner<Bn254Scalar>>,
    horner_down: scan::Down<'_, scan::Horner<Bn254Scalar>>,
    ntt_twiddles: ntt::Twiddles<'_, Bn254Scalar>,
    ntt_two_levels: ntt::Pass<'_, Bn254Scalar, 2>,
    ntt_three_levels: ntt::Pass<'_, Bn254Scalar, 3>,
    lookup_merge: lookup::Merge<'_, Bn254Scalar>,
    lookup_count: lookup::Count<'_, Bn254Scalar>,
    lookup_expand: lookup::Expand<'_, Bn254Scalar>,
    msm_table: msm::Table<'_, Bn254Base>,
    msm_count: msm::Digits<'_, Bn254Scalar, false>,
    msm_sort: msm::Digits<'_, Bn254Scalar, true>,
    msm_accumulate: msm::Accumulate<'_, Bn254Base>,
    msm_join: msm::Join<'_, Bn254Base>,
    msm_buckets: msm::Buckets<'_, Bn254Base>,
    msm_halve: msm::Halve<'_, Bn254Base>,
    msm_results: msm::Results<'_, Bn254Base>,
}
