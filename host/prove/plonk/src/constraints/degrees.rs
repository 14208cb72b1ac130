//! The degree of each constraint, with the selectors as halo2 combines them.

use std::collections::BTreeMap;

use aureole_ir::{Expression, NodeIndex};
use aureole_kernels::ScalarField;

use super::{Body, Compiler, ConstraintInPart};

impl<F: ScalarField> Compiler<'_, F> {
    /// For each constraint, the number of cosets that determine its quotient: one less than its degree.
    ///
    /// Selectors that share a column are multiplied together, so all their constraints get the highest number.
    pub(super) fn cosets(&self, constraints: &[ConstraintInPart]) -> Vec<usize> {
        let (degrees, most) = (self.degrees(), self.circuit.shape().degree as usize - 1);
        let own = |(_, (selector_factor, body)): &ConstraintInPart| {
            let of_selector =
                self.builder.degree(selector_factor.column) * selector_factor.sharers as usize;
            let degree = match *body {
                Body::Expression(node) => of_selector.saturating_add(degrees[node as usize]),
                Body::WithoutSelector(node) => degrees[node as usize],
                Body::Built(node) => of_selector.saturating_add(self.builder.degree(node)),
            };
            degree.saturating_sub(1).clamp(1, most)
        };
        let mut of_shared = BTreeMap::new();
        for constraint @ (_, (selector_factor, _)) in constraints {
            if selector_factor.sharers > 1 {
                let highest = of_shared.entry(selector_factor.column).or_insert(0);
                *highest = own(constraint).max(*highest);
            }
        }
        let cosets = |constraint @ (_, (selector_factor, _)): &ConstraintInPart| {
            own(constraint).max(of_shared.get(&selector_factor.column).copied().unwrap_or(0))
        };
        constraints.iter().map(cosets).collect()
    }

    /// The degree of each of the circuit's expressions.
    fn degrees(&self) -> Vec<usize> {
        let mut degrees: Vec<usize> = Vec::with_capacity(self.system.expressions.len());
        for expression in &self.system.expressions {
            let of = |node: NodeIndex| degrees[node as usize];
            degrees.push(match *expression {
                Expression::Constant(_) => 0,
                Expression::Selector(selector) => self.selectors.get(selector).sharers as usize,
                Expression::Fixed(_) | Expression::Advice(_) | Expression::Instance(_) => 1,
                Expression::Negated(a) | Expression::Scaled(a, _) => of(a),
                Expression::Sum(a, b) => of(a).max(of(b)),
                Expression::Product(a, b) => of(a).saturating_add(of(b)),
            });
        }
        degrees
    }
}
