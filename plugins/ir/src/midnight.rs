//! What a circuit of Midnight has beyond halo2's: trash arguments, and a verifying key that is given.

use crate::refusal::{self, Refusal};
use crate::{Backend, Circuit, Expression, Field, Gate, NodeIndex, Selector};

/// The settings of a circuit for Midnight's proof system.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Midnight {
    /// How many of the last gates are [trash arguments](Trash).
    pub trash_arguments: u8,
    /// The first bytes of the verifying key: the version of Midnight's standard library, its chips in use, and the
    /// bits of its range table.
    pub key_header: [u8; 17],
    /// SHA-256 of the verifying key that the circuit must have.
    pub key_digest: [u8; 32],
}

/// Constraints that hold where a selector is on, and whose degree the selector does not raise.
///
/// It is recorded as a gate with the constraints `selector * constraint`. So code that only evaluates a circuit
/// treats it as any other gate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trash {
    /// The selector. In the key of a library, it is a fixed column already.
    pub selector: NodeIndex,
    /// The constraints, without the selector.
    pub constraints: Vec<NodeIndex>,
}

impl Midnight {
    /// The ceremony that every circuit of Midnight names.
    pub const CEREMONY: &'static str = "midnight";
}

impl Circuit {
    /// The gates without the trash arguments.
    #[must_use]
    pub fn plain_gates(&self) -> &[Gate] {
        let gates = &self.constraint_system.gates;
        &gates[..gates.len().saturating_sub(self.trash_arguments().into())]
    }

    /// The trash arguments. [`Circuit::check`] refuses malformed ones, which are left out here.
    #[must_use]
    pub fn trash(&self) -> Vec<Trash> {
        let gates = &self.constraint_system.gates[self.plain_gates().len()..];
        gates.iter().filter_map(|gate| self.factor(gate)).collect()
    }

    /// Rows of random values that hide each advice column. Each trash argument reveals one more evaluation.
    #[must_use]
    pub fn blinding_factors(&self) -> u32 {
        let plain = self.constraint_system.blinding_factors();
        plain.saturating_add(self.trash_arguments().into())
    }

    fn trash_arguments(&self) -> u8 {
        match self.backend {
            Backend::Midnight(midnight) => midnight.trash_arguments,
            _ => 0,
        }
    }

    fn factor(&self, gate: &Gate) -> Option<Trash> {
        let node = |index: NodeIndex| self.constraint_system.expressions.get(index as usize);
        let (mut selector, mut constraints) = (None, Vec::new());
        for constraint in &gate.constraints {
            let Expression::Product(left, right) = *node(constraint.expression)? else {
                return None;
            };
            let is_selector = matches!(node(left)?, Expression::Selector(_) | Expression::Fixed(_));
            if !is_selector || *selector.get_or_insert(left) != left {
                return None;
            }
            constraints.push(right);
        }
        Some(Trash {
            selector: selector?,
            constraints,
        })
    }
}

/// Checks the rules that only Midnight's circuits have.
pub(crate) fn check(circuit: &Circuit, is_for_library: bool) -> Result<(), Refusal> {
    let Backend::Midnight(midnight) = circuit.backend else {
        return Ok(());
    };
    let cs = &circuit.constraint_system;
    let refuse = |code, item: &str, detail: &str| Err(Refusal::new(code, item, detail));
    if circuit.field != Field::Bls12381Scalar
        || circuit.ceremony.as_deref() != Some(Midnight::CEREMONY)
    {
        let detail = "`midnight` needs the field `bls12-381-scalar` and the ceremony `midnight`";
        return refuse(refusal::NAME, "proof system", detail);
    }
    let mut trash = circuit.trash();
    if !is_for_library {
        trash.retain(|it| {
            matches!(
                cs.expressions[it.selector as usize],
                Expression::Selector(_)
            )
        });
    }
    if trash.len() != usize::from(midnight.trash_arguments) {
        let detail = "each must be one of the last gates, with one selector as the left factor of all its constraints";
        return refuse(refusal::EXPRESSION, "trash arguments", detail);
    }
    if cs.selectors.contains(&Selector::Simple) {
        let detail = "`midnight` never combines selectors: record them as complex";
        return refuse(refusal::SELECTOR, "selectors", detail);
    }
    if is_for_library {
        return Ok(());
    }
    if cs.instance_columns != 2 || circuit.public_inputs.iter().any(|input| input.column != 1) {
        let detail = "`midnight` needs two, with all public inputs in the second";
        return refuse(refusal::PUBLIC_INPUTS, "instance columns", detail);
    }
    Ok(())
}
