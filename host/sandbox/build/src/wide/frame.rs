//! Finds the slots of a stack frame that only carry a product from `__multi3` to its loads.
//!
//! The compiler gives each such call a slot of 16 bytes, below the function's variables. A slot is private if
//! - every frame address that the function passes on, keeps or computes with lies above it, and
//! - every access to it is a product, or the load of a whole half later in the same block.
//!
//! This relies on the rules of the stack that the compiler relies on too: a frame is dead after the return, and a
//! pointer to a variable reaches that variable only.

use std::collections::BTreeSet;

use super::step::{Kind, Step};

/// Bytes of half a product, and of the widest other access.
pub(super) const HALF: u64 = 8;

/// How a function uses its frame.
struct Uses {
    /// The index of each step that reads or writes at a fixed offset, that offset, and the number of its block.
    accesses: Vec<(usize, u64, usize)>,
    /// The lowest offset whose address is used in any other way.
    escaped: u64,
}

/// Tells the products in private slots and their loads where they are in the frame.
pub(super) fn mark_private_slots(steps: &mut [Step<'_>]) {
    let Some(Uses { accesses, escaped }) = uses(steps) else {
        return;
    };
    // Slots are aligned, so two of them are the same or apart.
    let slot_of = |offset| offset - offset % (2 * HALF);
    let (mut written, mut shared) = (BTreeSet::new(), BTreeSet::new());
    for &(index, offset, block) in &accesses {
        let slot = slot_of(offset);
        match steps[index].kind {
            Kind::Product { .. } if offset == slot => written.extend([(slot, block)]),
            Kind::Product { .. } => shared.extend([slot, slot + 2 * HALF]),
            Kind::Load(_) if offset.is_multiple_of(HALF) && written.contains(&(slot, block)) => {}
            _ => shared.extend([slot, slot_of(offset + HALF - 1)]),
        }
    }
    for (index, offset, _) in accesses {
        let slot = slot_of(offset);
        if slot + 2 * HALF <= escaped && !shared.contains(&slot) {
            steps[index].kind = match steps[index].kind {
                Kind::Product { .. } => Kind::Product { slot: Some(slot) },
                _ => Kind::Half(offset),
            };
        }
    }
}

/// `None` unless the function starts by making a frame, and keeps its address in one local throughout.
fn uses(steps: &[Step<'_>]) -> Option<Uses> {
    use Kind::{Const32, GetGlobal, SetGlobal, Sub32, Tee};
    let prologue = steps.first_chunk::<5>()?.each_ref().map(|step| step.kind);
    let [GetGlobal(0), Const32(size), Sub32, Tee(frame), SetGlobal(0)] = prologue else {
        return None;
    };
    let size = u64::try_from(size).ok()?;
    let (mut accesses, mut escaped, mut block) = (Vec::new(), size, 0);
    // Frame addresses on the operand stack: the place there, and the offset.
    let mut addresses: Vec<(u32, u64)> = Vec::new();
    for (index, step) in steps.iter().enumerate().skip(prologue.len()) {
        while let Some((place, offset)) = addresses.pop_if(|(place, _)| *place >= step.floor) {
            let is_first_operand = place == step.floor;
            match (is_first_operand, steps[index - 1].kind, step.kind) {
                (true, _, Kind::Product { .. }) => accesses.push((index, offset, block)),
                (true, _, Kind::Load(more) | Kind::Access(more)) => {
                    accesses.push((index, offset + more, block));
                }
                (true, Const32(more), Kind::Add32) => {
                    let offset = offset.checked_add_signed(more.into());
                    addresses.push((place, offset.filter(|offset| *offset <= size)?));
                    break;
                }
                _ => escaped = escaped.min(offset),
            }
        }
        match step.kind {
            Kind::Get(local) if local == frame => addresses.push((step.floor, 0)),
            Kind::Set(local) | Tee(local) if local == frame => return None,
            GetGlobal(0) => return None,
            Kind::Boundary => block += 1,
            _ => {}
        }
    }
    Some(Uses { accesses, escaped })
}

#[cfg(test)]
mod tests {
    //! Tests of which products must stay in memory.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::super::{rewrite, step};
    use super::{Kind, mark_private_slots};

    /// Whether the slot at 16 is private, with this code before and after its product.
    fn is_private(before: &str, after: &str) -> bool {
        let text = format!(
            "(module (memory 1) (global (mut i32) i32.const 1024)
               (func $multi3 (param i32 i64 i64 i64 i64)) (func $other (param i32))
               (func (local $frame i32) (local $copy i32)
                 global.get 0 i32.const 64 i32.sub local.tee $frame global.set 0
                 {before} local.get $frame i32.const 16 i32.add PRODUCT {after}))"
        );
        let product = "i64.const 2 i64.const 0 i64.const 3 i64.const 0 call $multi3";
        let module = wat::parse_str(text.replace("PRODUCT", product)).unwrap();
        let mut kinds = Vec::new();
        let read = rewrite(&module, |state, body| {
            let mut steps = step::decode(&module, state, body, 0)?;
            mark_private_slots(&mut steps);
            kinds.extend(steps.iter().map(|step| step.kind));
            Ok(None)
        });
        read.unwrap();
        kinds.contains(&Kind::Product { slot: Some(16) })
    }

    #[test]
    fn a_slot_is_private_if_only_its_block_loads_its_halves() {
        for after in [
            "local.get $frame i64.load offset=24 drop",
            "local.get $frame i64.const 1 i64.store offset=8",
            "local.get $frame i32.const 32 i32.add call $other",
        ] {
            assert!(is_private("", after), "{after}");
        }
    }

    #[test]
    fn a_slot_that_is_reached_in_any_other_way_stays_in_memory() {
        assert!(!is_private(
            "loop local.get $frame i64.load offset=16 drop",
            "end"
        ));
        for after in [
            "block local.get $frame i64.load offset=16 drop end",
            "local.get $frame i64.load offset=20 drop",
            "local.get $frame i32.load offset=16 drop",
            "local.get $frame f64.load offset=16 drop",
            "local.get $frame i64.const 1 i64.store offset=9",
            "local.get $frame i32.const 8 i32.add PRODUCT",
            "local.get $frame call $other",
            "local.get $frame i32.const 24 i32.add local.set $copy",
            "local.get $frame local.get $copy i32.add i64.load offset=32 drop",
            "local.get $copy local.get $frame i32.store",
            "block (result i32) local.get $frame br 0 end call $other",
            "local.get $copy local.set $frame",
            "global.get 0 call $other",
        ] {
            assert!(!is_private("", after), "{after}");
        }
    }
}
