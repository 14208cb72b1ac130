//! Names a plugin together with its field, where one type has to say both.

use std::marker::PhantomData;

use pasta_curves::Fp;

use crate::{CircuitField, Plugin};

/// A [`Plugin`] over the field `F`, for [`export!`](crate::export) and the functions of
/// [`native`](crate::native): `native::check::<Over<Votes, bn254::Fr>>("{}")`.
///
/// For a plugin over [`Fp`] its own type is enough.
#[derive(Debug)]
pub struct Over<P, F>(PhantomData<(P, F)>);

/// A plugin over any field: every [`Plugin`] over [`Fp`], and [`Over`] for the others.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a plugin over `Fp`",
    note = "implement `Plugin` for it; if it is one over another field, name both: `Over<{Self}, bn254::Fr>`"
)]
pub trait AnyPlugin: 'static {
    /// The field of its circuits.
    type Field: CircuitField;
    /// The type that implements [`Plugin`].
    type Plugin: Plugin<Self::Field>;
}

impl<P: Plugin> AnyPlugin for P {
    type Field = Fp;
    type Plugin = P;
}

impl<P: Plugin<F>, F: CircuitField> AnyPlugin for Over<P, F> {
    type Field = F;
    type Plugin = P;
}
