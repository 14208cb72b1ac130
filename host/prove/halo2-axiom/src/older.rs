//! The getters and constructors that halo2-axiom has from 0.5.2 on, for its older releases.
//!
//! `aureole-patch` makes this file a part of their module `plonk::permutation`, where it sees the keys' private fields.
//! The library does not compile it.

use crate::{
    arithmetic::{CurveAffine, Field},
    plonk::{ConstraintSystem, Evaluator, ProvingKey, VerifyingKey, permutation},
    poly::{Coeff, LagrangeCoeff, Polynomial},
};

type Values<C> = Polynomial<<C as CurveAffine>::ScalarExt, LagrangeCoeff>;
type Coefficients<C> = Polynomial<<C as CurveAffine>::ScalarExt, Coeff>;

impl<F: Field> ConstraintSystem<F> {
    pub(crate) fn minimum_degree(&self) -> Option<usize> {
        self.minimum_degree
    }
}

impl<C: CurveAffine> permutation::VerifyingKey<C> {
    pub(crate) fn from_commitments(commitments: Vec<C>) -> Self {
        Self { commitments }
    }
}

impl<C: CurveAffine> permutation::ProvingKey<C> {
    pub(crate) fn from_parts(permutations: Vec<Values<C>>, polys: Vec<Coefficients<C>>) -> Self {
        Self {
            permutations,
            polys,
        }
    }

    pub(crate) fn permutations(&self) -> &[Values<C>] {
        &self.permutations
    }

    pub(crate) fn polys(&self) -> &[Coefficients<C>] {
        &self.polys
    }
}

impl<C: CurveAffine> ProvingKey<C> {
    pub(crate) fn from_parts(
        vk: VerifyingKey<C>,
        l0: Coefficients<C>,
        l_last: Coefficients<C>,
        l_active_row: Coefficients<C>,
        fixed_values: Vec<Values<C>>,
        fixed_polys: Vec<Coefficients<C>>,
        permutation: permutation::ProvingKey<C>,
    ) -> Self {
        Self {
            ev: Evaluator::new(vk.cs()),
            vk,
            l0,
            l_last,
            l_active_row,
            fixed_values,
            fixed_polys,
            permutation,
        }
    }

    pub(crate) fn fixed_values(&self) -> &[Values<C>] {
        &self.fixed_values
    }

    pub(crate) fn fixed_polys(&self) -> &[Coefficients<C>] {
        &self.fixed_polys
    }

    pub(crate) fn permutation(&self) -> &permutation::ProvingKey<C> {
        &self.permutation
    }
}
