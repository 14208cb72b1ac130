//! Groups a polynomial's products so that each group fits the first three cells of a row, and prices the polynomial.

use aureole_circom_check::Scalar;
use aureole_circom_tables::Wire;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::polynomial::{Monomial, Polynomial};

/// The passes assume rows of so many cells. The layout may then choose one more or one less.
pub(crate) const USUAL_WIDTH: usize = 4;

/// The gate multiplies only so many cells of a row.
const GROUP_CELLS: usize = 3;

/// A wire that is in very many products would make the search for a group quadratic.
const GROUPS_TRIED: usize = 8;

/// The price of a row. A cell's is far lower, so it only decides between equal numbers of rows.
pub(crate) const ROW: i64 = 640;
const CELL: i64 = 10;

/// The check of a bit nearly always finds room in another constraint's row.
const BIT: i64 = 64;

/// The wires of a row's products. A square has its wire twice.
pub(crate) type Group = SmallVec<Wire, GROUP_CELLS>;

/// Where a polynomial's terms go.
pub(crate) struct Cover {
    pub(crate) groups: Vec<Group>,
    /// For each term, its group. The constant has none, and neither has a wire that is in no product.
    pub(crate) group_of_term: Vec<Option<usize>>,
}

impl Cover {
    pub(crate) fn of<F: Scalar>(polynomial: &Polynomial<F>) -> Self {
        let terms = polynomial.terms();
        let mut groups: Vec<Group> = Vec::new();
        let mut group_of_term = vec![None; terms.len()];
        let mut groups_of_wire = FxHashMap::<Wire, SmallVec<usize, 2>>::default();
        // The largest products have the least choice.
        let mut products = Vec::from_iter(terms.len() - polynomial.products().len()..terms.len());
        products.sort_by_key(|&term| std::cmp::Reverse(terms[term].0.wires().len()));
        for term in products {
            let monomial = terms[term].0;
            let sharing = monomial
                .wires()
                .iter()
                .filter_map(|wire| groups_of_wire.get(wire));
            let sharing = sharing
                .flat_map(|groups| groups.iter().rev().take(GROUPS_TRIED))
                .copied();
            // Fifth powers of different wires can share a row.
            let newest = groups
                .len()
                .checked_sub(1)
                .filter(|_| matches!(monomial, Monomial::Fifth(_)));
            let best = sharing
                .chain(newest)
                .map(|group| (group, missing(&groups[group], monomial.wires())))
                .filter(|(group, missing)| groups[*group].len() + missing.len() <= GROUP_CELLS)
                .min_by_key(|(_, missing)| missing.len());
            let (group, missing) = best.unwrap_or_else(|| {
                groups.push(Group::new());
                (groups.len() - 1, monomial.wires().into())
            });
            for wire in missing {
                groups[group].push(wire);
                groups_of_wire.entry(wire).or_default().push(group);
            }
            group_of_term[term] = Some(group);
        }
        for (place, (monomial, _)) in group_of_term.iter_mut().zip(terms) {
            if let Monomial::Wire(wire) = monomial {
                *place = groups_of_wire.get(wire).map(|groups| groups[0]);
            }
        }
        Self {
            groups,
            group_of_term,
        }
    }

    /// The terms that need a cell of their own, by their positions in the polynomial.
    pub(crate) fn loose_terms<F: Scalar>(
        &self,
        polynomial: &Polynomial<F>,
    ) -> impl Iterator<Item = usize> {
        let first = polynomial.len() - polynomial.variable_terms().len();
        (first..polynomial.len()).filter(|&term| self.group_of_term[term].is_none())
    }
}

/// The needed wires for which the group has no cell.
fn missing(group: &Group, needed: &[Wire]) -> Group {
    let mut missing = Group::from(needed);
    for wire in group {
        if let Some(position) = missing.iter().position(|other| other == wire) {
            missing.remove(position);
        }
    }
    missing
}

/// The price of a constraint's rows and cells.
pub(crate) fn cost<F: Scalar>(polynomial: &Polynomial<F>) -> i64 {
    if polynomial.is_empty() {
        return 0;
    }
    if polynomial.bit().is_some() {
        return BIT;
    }
    let (groups, cells) = match polynomial.products() {
        [] => (0, polynomial.variable_terms().len()),
        _ => {
            let cover = Cover::of(polynomial);
            let grouped: usize = cover.groups.iter().map(Group::len).sum();
            (
                cover.groups.len(),
                grouped + cover.loose_terms(polynomial).count(),
            )
        }
    };
    let rows = cells.div_ceil(USUAL_WIDTH).max(groups).max(1);
    rows as i64 * ROW + cells as i64 * CELL
}
