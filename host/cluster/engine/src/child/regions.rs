//! The named regions of a circuit, for people who inspect it.
//!
//! They are summarised in the child process, because a plugin may create as many names as fit into
//! its memory.

use aureole_draw::{RegionUse, regions};
use aureole_ir::Annotations;

use crate::limits::{REGION_NAME_CHARS, REGIONS_KEPT};

/// The region names that take the most rows, ordered by their first row.
pub(super) fn largest(annotations: &Annotations) -> Vec<RegionUse> {
    let mut kept = regions(annotations);
    kept.truncate(REGIONS_KEPT);
    for region in &mut kept {
        if let Some((end, _)) = region.name.char_indices().nth(REGION_NAME_CHARS) {
            region.name.truncate(end);
        }
    }
    kept.sort_by_key(|region| region.first_row);
    kept
}

#[cfg(test)]
mod tests {
    //! Tests that the summary is bounded, however many names a plugin makes.

    use aureole_ir::Region;

    use super::*;

    fn named(names: impl Iterator<Item = String>) -> Annotations {
        let regions = names.zip(0..).map(|(name, index)| Region {
            name,
            columns: Vec::new(),
            first_row: index,
            rows: index + 1,
        });
        Annotations {
            regions: regions.collect(),
        }
    }

    #[test]
    fn the_largest_are_kept_in_the_order_of_their_rows() {
        // Use letters, because names that differ only in numbers count as one.
        let names = (0..200).map(|index| "x".repeat(index + 1));
        let kept = largest(&named(names));
        assert_eq!(kept.len(), REGIONS_KEPT);
        assert!(kept.is_sorted_by_key(|region| region.first_row));
        assert_eq!(kept.last().map(|region| region.rows), Some(200));
    }

    #[test]
    fn a_long_name_is_cut_at_a_character() {
        let kept = largest(&named(std::iter::once("é".repeat(REGION_NAME_CHARS + 1))));
        let name = kept.first().map(|region| region.name.as_str());
        assert_eq!(name, Some("é".repeat(REGION_NAME_CHARS).as_str()));
    }
}
