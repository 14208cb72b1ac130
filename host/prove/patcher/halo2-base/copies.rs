//! Sorts and counts copy constraints without comparing long names, or converting a constant for each comparison.

use std::cmp::Ordering;
use std::hash::{BuildHasher as _, BuildHasherDefault};

use rustc_hash::{FxHashMap, FxHashSet, FxHasher};

use crate::ff::Field;
use crate::halo2_proofs::circuit::Region;
use crate::utils::{halo2::raw_constrain_equal, ScalarField};
use crate::virtual_region::copy_constraints::CopyConstraintManager;
use crate::{Context, ContextCell};

/// The size of the cache of constants. A constant that is not found there is only recorded once more.
const RECENT_CONSTANTS: usize = 1 << 12;

/// The derived order. Equal names nearly always have one address.
impl Ord for ContextCell {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        let places = (self.context_id, self.offset).cmp(&(other.context_id, other.offset));
        match std::ptr::eq(self.type_id, other.type_id) {
            true => places,
            false => self.type_id.cmp(other.type_id).then(places),
        }
    }
}

impl PartialOrd for ContextCell {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<F: ScalarField> Context<F> {
    /// Whether the constant is known to be among the equalities. If not, the caller must add it next.
    #[inline]
    pub(crate) fn has_recorded(&self, constant: &F) -> bool {
        let manager = &mut *self.copy_manager.lock().unwrap();
        manager.recent_constants.resize(RECENT_CONSTANTS, 0);
        let hash = BuildHasherDefault::<FxHasher>::default().hash_one(constant);
        let index = &mut manager.recent_constants[hash as usize % RECENT_CONSTANTS];
        let is_there = manager
            .constant_equalities
            .get(*index)
            .is_some_and(|it| it.0 == *constant);
        if !is_there {
            *index = manager.constant_equalities.len();
        }
        is_there
    }
}

impl<F: ScalarField> CopyConstraintManager<F> {
    pub(crate) fn count_constants(&self) -> usize {
        let mut different = FxHashSet::default();
        self.constant_equalities
            .iter()
            .filter(|it| different.insert(&it.0))
            .count()
    }

    /// Makes the order that `assign_raw` sorts into, so that it finds nothing to do. It cannot hash its field.
    pub(crate) fn presort_constants(&mut self) {
        let mut groups = FxHashMap::<F, Vec<ContextCell>>::default();
        for (constant, cell) in self.constant_equalities.drain(..) {
            groups.entry(constant).or_default().push(cell);
        }
        let mut groups = Vec::from_iter(groups);
        groups.sort_unstable_by_key(|group| group.0);
        for (constant, mut cells) in groups {
            cells.sort_unstable();
            self.constant_equalities
                .extend(cells.into_iter().map(|cell| (constant, cell)));
        }
    }
}

impl<F: Field + Ord> CopyConstraintManager<F> {
    /// Passes all equalities to the region, in their order.
    pub(crate) fn constrain_all(&self, region: &mut Region<F>) {
        let place = |cell| {
            self.assigned_advices
                .find(cell)
                .expect("virtual cell not assigned")
        };
        for pair in &self.advice_equalities {
            raw_constrain_equal(region, place(&pair.0), place(&pair.1));
        }
        for group in self.constant_equalities.chunk_by(|a, b| a.0 == b.0) {
            let fixed = self.assigned_constants[&group[0].0];
            group
                .iter()
                .for_each(|it| raw_constrain_equal(region, fixed, place(&it.1)));
        }
    }
}
