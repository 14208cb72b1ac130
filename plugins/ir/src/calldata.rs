//! The bytes that a circuit's verifier contract on Ethereum is called with.

use crate::PublicInput;

/// Returns the calldata: the instance columns in order, 32 big-endian bytes for each row, then the proof.
///
/// `flat` has 32 little-endian bytes for each row of `inputs`, in the order of `inputs`. That order is
/// the plugin's choice and may differ from the order of the columns. The caller checks the length of
/// `flat`.
#[must_use]
pub fn calldata(inputs: &[PublicInput], flat: &[u8], proof: &[u8]) -> Vec<u8> {
    let columns = inputs
        .iter()
        .flat_map(|input| std::iter::repeat_n(input.column, input.rows as usize));
    let mut cells: Vec<(u32, &[u8; 32])> = columns.zip(flat.as_chunks::<32>().0).collect();
    // The sort is stable, so the rows of a column keep their order.
    cells.sort_by_key(|(column, _)| *column);
    let words = cells.into_iter().flat_map(|(_, value)| value.iter().rev());
    words.chain(proof).copied().collect()
}
