//! The instructions that this processor has, and the choice among them.

use std::{env, sync::OnceLock};

/// The instructions that the kernels compute with. A value exists only if this processor has them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arithmetic(pub(super) Kind);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Scalar,
    /// Limbs, which are multiplied in NEON on AArch64 and in plain integers elsewhere.
    #[cfg(any(test, not(target_arch = "x86_64")))]
    Portable,
    #[cfg(target_arch = "x86_64")]
    Avx2,
    /// For multiplications. All other operations are those of AVX2.
    #[cfg(avx512)]
    Avx512,
}

impl Arithmetic {
    /// 64-bit words, one element after another.
    pub const SCALAR: Self = Self(Kind::Scalar);

    /// The fastest arithmetic of this processor. It stays the same for the life of the process. On Arm, the first
    /// call finds it by a measurement of less than a millisecond.
    ///
    /// The environment variable `AUREOLE_ARITHMETIC` can [name](Self::name) another one. A name that is not among
    /// [`Arithmetic::all`] is ignored, so one setting can serve different machines.
    #[must_use]
    pub fn fastest() -> Self {
        static CHOSEN: OnceLock<Arithmetic> = OnceLock::new();
        *CHOSEN.get_or_init(|| {
            let (all, name) = (
                Self::all(),
                env::var("AUREOLE_ARITHMETIC").unwrap_or_default(),
            );
            let named = all.iter().find(|arithmetic| arithmetic.name() == name);
            named.copied().unwrap_or_else(|| {
                // A browser gives WebAssembly no clock, and the limbs are three times as fast there.
                #[cfg(not(any(target_arch = "x86_64", target_family = "wasm")))]
                if !super::race::limbs_win() {
                    return Self::SCALAR;
                }
                all[all.len() - 1]
            })
        })
    }

    /// Every arithmetic of this processor. The scalar one is the first, and the widest is the last.
    #[must_use]
    pub fn all() -> Vec<Self> {
        #[cfg(target_arch = "x86_64")]
        let has_avx2 = std::arch::is_x86_feature_detected!("avx2");
        let kinds = [
            Some(Kind::Scalar),
            #[cfg(not(target_arch = "x86_64"))]
            Some(Kind::Portable),
            #[cfg(target_arch = "x86_64")]
            has_avx2.then_some(Kind::Avx2),
            #[cfg(avx512)]
            (has_avx2 && std::arch::is_x86_feature_detected!("avx512f")).then_some(Kind::Avx512),
        ];
        kinds.into_iter().flatten().map(Self).collect()
    }

    /// `scalar`; on x86-64 also `avx2` or `avx512`; on AArch64 also `neon`; elsewhere also `limbs`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self.0 {
            Kind::Scalar => "scalar",
            #[cfg(any(test, not(target_arch = "x86_64")))]
            Kind::Portable => match cfg!(target_arch = "aarch64") {
                true => "neon",
                false => "limbs",
            },
            #[cfg(target_arch = "x86_64")]
            Kind::Avx2 => "avx2",
            #[cfg(avx512)]
            Kind::Avx512 => "avx512",
        }
    }
}
