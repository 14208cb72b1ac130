//! BN254's scalar field in the SDK and in the wrapped halo2.

use std::io;

pub(crate) use aureole_sdk::bn254::Fr;
use aureole_sdk::ff::PrimeField as _;
use aureole_sdk::ir;
pub(crate) use halo2_axiom::halo2curves::bn256::Fr as AxiomFr;
use halo2_axiom::halo2curves::serde::SerdeObject as _;

/// The same element for `halo2-axiom`.
#[must_use]
pub fn to_axiom(value: Fr) -> AxiomFr {
    AxiomFr::from_raw(ir::FieldElement(value.to_repr()).to_limbs())
}

/// The same element for the SDK.
#[must_use]
pub fn from_axiom(value: AxiomFr) -> Fr {
    Fr::from_montgomery(&cheapest_bytes(&value)).unwrap_or_default()
}

/// The Montgomery form, which both fields keep.
#[inline]
pub(crate) fn cheapest_bytes(value: &AxiomFr) -> [u8; 32] {
    let mut bytes = [0; 32];
    let written = value.write_raw(&mut Limbs(bytes.as_chunks_mut().0.iter_mut()));
    assert!(
        written.is_ok(),
        "this version of halo2curves is not supported"
    );
    bytes
}

/// Takes eight bytes at a time. A slice's writer copies any length, for which a sandbox calls its host.
struct Limbs<'a>(std::slice::IterMut<'a, [u8; 8]>);

impl io::Write for Limbs<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        let (Some(limb), Ok(bytes)) = (self.0.next(), <[u8; 8]>::try_from(bytes)) else {
            return Err(io::ErrorKind::InvalidInput.into());
        };
        *limb = bytes;
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
