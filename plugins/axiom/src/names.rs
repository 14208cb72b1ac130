//! Names for cells, which halo2-axiom and halo2-base lack. They change neither a key nor a proof.

use halo2_axiom::circuit::Cell;

/// Names an advice cell for reports, together with the caller's line. A name such as `/age` also says which part of the
/// input the cell holds. `place` is called after the circuit is laid out.
#[track_caller]
pub fn name_cell(name: impl std::fmt::Display, place: impl FnOnce() -> Option<Cell> + 'static) {
    aureole_sdk::marks::mark(name, || {
        let cell = place()?;
        Some((
            cell.column.index().try_into().ok()?,
            cell.row_offset.try_into().ok()?,
        ))
    });
}

/// [`name_cell`] for an `AssignedValue` of halo2-base. A report names each later cell by the last name before it.
///
/// ```text
/// let age = ctx.load_witness(age);
/// aureole_axiom::name_value!(ctx, age, "/age");
/// ```
#[macro_export]
macro_rules! name_value {
    ($context:expr, $value:expr, $name:expr) => {{
        let (copies, cell) = ($context.copy_manager.clone(), $value.cell);
        $crate::name_cell($name, move || {
            copies.lock().ok()?.assigned_advices.get(&cell?).copied()
        });
    }};
}
