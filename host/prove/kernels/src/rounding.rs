//! Gives the kernels the default rounding of doubles, whatever the caller's thread has set.
//!
//! Products in doubles are exact only if the processor rounds to the nearest. A library in another language may have
//! changed that, and new threads inherit it. So every [job](crate::jobs) runs in [`to_nearest`], and so does the little
//! that is computed outside of jobs. Debug builds assert it in each product.

/// Runs `work` with the default rounding and without traps, and then gives the thread its own settings back.
#[inline(always)]
pub(crate) fn to_nearest<T>(work: impl FnOnce() -> T) -> T {
    #[cfg(target_arch = "x86_64")]
    let _own = (!is_default()).then(x86::Settings::replace);
    work()
}

#[cfg(target_arch = "x86_64")]
pub(crate) use x86::is_default;

#[cfg(target_arch = "x86_64")]
#[allow(unsafe_code, reason = "only assembly reaches the register MXCSR")]
mod x86 {
    use std::arch::asm;

    const DEFAULT: u32 = 0x1f80;

    /// These bits only record what has happened.
    const FLAGS: u32 = 0x3f;

    /// A thread's own settings, which it gets back when this is dropped.
    pub(super) struct Settings(u32);

    #[inline(always)]
    fn read() -> u32 {
        let mut bits = 0_u32;
        // SAFETY: the instruction writes four bytes.
        unsafe { asm!("stmxcsr [{}]", in(reg) &raw mut bits, options(nostack, preserves_flags)) };
        bits
    }

    fn write(bits: u32) {
        // SAFETY: the bits are the default, which Rust expects, or those that the thread came with.
        unsafe { asm!("ldmxcsr [{}]", in(reg) &raw const bits, options(nostack)) };
    }

    #[inline(always)]
    pub(crate) fn is_default() -> bool {
        read() & !FLAGS == DEFAULT
    }

    impl Settings {
        #[cold]
        pub(super) fn replace() -> Self {
            let own = Self(read());
            write(DEFAULT);
            own
        }
    }

    impl Drop for Settings {
        fn drop(&mut self) {
            write(self.0);
        }
    }
}
