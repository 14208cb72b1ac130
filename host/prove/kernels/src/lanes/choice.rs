//! The instructions that this processor has, and the choice among them.

use std::{env, ptr, sync::OnceLock};

use crate::{Coordinate, Field, device::Device};

/// The instructions that the kernels compute with, or a device. A value exists only if this processor has them.
#[derive(Clone, Copy, Debug)]
pub struct Arithmetic {
    pub(super) kind: Kind,
    device: Option<&'static dyn Device>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Scalar,
    /// Short limbs, which are multiplied in NEON on AArch64 and in plain integers elsewhere.
    #[cfg(any(test, not(target_arch = "x86_64")))]
    Portable,
    #[cfg(target_arch = "x86_64")]
    Avx2,
    #[cfg(target_arch = "x86_64")]
    Fma,
    /// For multiplications. All other operations are those of AVX2.
    #[cfg(avx512)]
    Avx512,
    #[cfg(avx512)]
    Fma512,
    #[cfg(avx512)]
    Ifma,
    /// IFMA with a plain model of its instructions.
    #[cfg(all(test, target_arch = "x86_64"))]
    IfmaModel,
}

/// What an element is written in.
pub(super) enum Digits {
    Words,
    /// [Short limbs](super::limbs).
    Short,
    #[cfg(target_arch = "x86_64")]
    Doubles,
    #[cfg(all(any(test, avx512), target_arch = "x86_64"))]
    Ifma,
}

impl Kind {
    #[inline(always)]
    pub(super) fn digits(self) -> Digits {
        match self {
            Self::Scalar => Digits::Words,
            #[cfg(target_arch = "x86_64")]
            Self::Fma => Digits::Doubles,
            #[cfg(avx512)]
            Self::Fma512 => Digits::Doubles,
            #[cfg(avx512)]
            Self::Ifma => Digits::Ifma,
            #[cfg(all(test, target_arch = "x86_64"))]
            Self::IfmaModel => Digits::Ifma,
            _ => Digits::Short,
        }
    }
}

impl PartialEq for Arithmetic {
    fn eq(&self, other: &Self) -> bool {
        let address = |it: &Self| it.device.map(|device| ptr::from_ref(device).addr());
        self.kind == other.kind && address(self) == address(other)
    }
}

impl Eq for Arithmetic {}

impl Arithmetic {
    /// 64-bit words, one element after another.
    pub const SCALAR: Self = Self::of(Kind::Scalar);

    pub(super) const fn of(kind: Kind) -> Self {
        Self { kind, device: None }
    }

    /// Computes on a device, with the curve that it serves. Other curves stay with this arithmetic.
    #[must_use]
    pub fn on(self, device: &'static dyn Device) -> Self {
        let device = Some(device);
        Self { device, ..self }
    }

    /// The same without its device.
    #[must_use]
    pub const fn on_processor(self) -> Self {
        Self::of(self.kind)
    }

    /// Whether columns of this field are in a device's memory.
    #[must_use]
    pub fn is_on_device<F: Field>(self) -> bool {
        self.device_for::<F>().is_some()
    }

    pub(crate) fn device_for<F: Field>(self) -> Option<&'static dyn Device> {
        self.device.filter(|device| device.prime() == F::PRIME)
    }

    /// The fastest arithmetic of this processor. It stays the same for the life of the process. The first call finds
    /// it by a measurement of a few milliseconds, and takes none whose results differ from the scalar arithmetic's.
    ///
    /// The environment variable `AUREOLE_ARITHMETIC` can [name](Self::name) another one. A name that is not among
    /// [`Arithmetic::all`] is ignored, so one setting can serve different machines.
    #[must_use]
    pub fn fastest() -> Self {
        static CHOSEN: OnceLock<Arithmetic> = OnceLock::new();
        *CHOSEN.get_or_init(|| {
            let name = env::var("AUREOLE_ARITHMETIC").unwrap_or_default();
            let named = Self::all().into_iter().find(|it| it.name() == name);
            // A browser gives WebAssembly no clock, and the limbs are three times as fast there.
            #[cfg(target_family = "wasm")]
            return named.unwrap_or(Self::of(Kind::Portable));
            #[cfg(not(target_family = "wasm"))]
            crate::rounding::to_nearest(|| super::race::choose(named))
        })
    }

    /// Every arithmetic of this processor. The scalar one is the first, and the widest is the last.
    #[must_use]
    pub fn all() -> Vec<Self> {
        #[cfg(target_arch = "x86_64")]
        macro_rules! with {
            ($kind:ident: $($feature:tt)*) => {
                ($(std::arch::is_x86_feature_detected!($feature))&&*).then_some(Kind::$kind)
            };
        }
        let kinds = [
            Some(Kind::Scalar),
            #[cfg(not(target_arch = "x86_64"))]
            Some(Kind::Portable),
            #[cfg(target_arch = "x86_64")]
            with!(Avx2: "avx2"),
            #[cfg(target_arch = "x86_64")]
            with!(Fma: "avx2" "fma").filter(|_| super::long::fma::IS_COMPILED),
            #[cfg(avx512)]
            with!(Avx512: "avx2" "avx512f"),
            #[cfg(avx512)]
            with!(Fma512: "avx2" "avx512f" "avx512dq").filter(|_| super::long::fma::IS_COMPILED),
            #[cfg(avx512)]
            with!(Ifma: "avx2" "avx512f" "avx512ifma"),
        ];
        kinds.into_iter().flatten().map(Self::of).collect()
    }

    /// `scalar`; on x86-64 also `avx2`, `fma`, `avx512`, `fma512` or `ifma`; on AArch64 also `neon`; elsewhere also
    /// `limbs`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self.kind {
            Kind::Scalar => "scalar",
            #[cfg(any(test, not(target_arch = "x86_64")))]
            Kind::Portable => match cfg!(target_arch = "aarch64") {
                true => "neon",
                false => "limbs",
            },
            #[cfg(target_arch = "x86_64")]
            Kind::Avx2 => "avx2",
            #[cfg(target_arch = "x86_64")]
            Kind::Fma => "fma",
            #[cfg(avx512)]
            Kind::Avx512 => "avx512",
            #[cfg(avx512)]
            Kind::Fma512 => "fma512",
            #[cfg(avx512)]
            Kind::Ifma => "ifma",
            #[cfg(all(test, target_arch = "x86_64"))]
            Kind::IfmaModel => "model of ifma",
        }
    }

    /// What it computes a field with. Doubles leave BLS12-381's scalars to short limbs in the same registers.
    #[allow(
        clippy::extra_unused_type_parameters,
        reason = "only x86-64 has doubles"
    )]
    pub(super) fn kind_for<F: Coordinate>(self) -> Kind {
        match self.kind {
            #[cfg(target_arch = "x86_64")]
            Kind::Fma if !super::long::fma::covers::<F>() => Kind::Avx2,
            #[cfg(avx512)]
            Kind::Fma512 if !super::long::fma::covers::<F>() => Kind::Avx512,
            kind => kind,
        }
    }
}
