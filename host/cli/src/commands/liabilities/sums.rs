//! Finds the rows of a list that add up other rows. Counting them would raise the total.

/// Words in the names that spreadsheets give such rows. The numbers reveal those in other languages.
const WORDS: [&str; 5] = ["total", "totals", "subtotal", "summe", "gesamt"];

/// A sum may differ from its rounded parts by one in this many. A customer comes so close only by rare chance.
const ROUNDING_RATIO: u128 = 5000;

/// Whether an account is named like a row of sums.
pub(super) fn is_named_so(account: &str) -> bool {
    let name = account.to_lowercase();
    let name = name.trim_end_matches(':');
    name == "sum" || name.split_whitespace().any(|word| WORDS.contains(&word))
}

/// The indices of the balances that are a total or a subtotal of the others.
pub(super) fn find(balances: &[u128]) -> Vec<usize> {
    let rows = balances.iter().copied().enumerate();
    let mut rows = Vec::from_iter(rows.filter(|(_, balance)| *balance > 0));
    // Two equal balances are too common to be taken for a row and its sum.
    if rows.len() < 3 {
        return Vec::new();
    }
    let total: u128 = balances.iter().sum();
    let is_unit = |unit: &u128| rows.iter().all(|(_, it)| it.is_multiple_of(*unit));
    let powers = std::iter::successors(Some(1_u128), |it| it.checked_mul(10));
    let last_digit = powers.take_while(is_unit).last().unwrap_or(1);
    let rounding = (rows.len() as u128 * last_digit / 2).min(total / 2 / ROUNDING_RATIO);
    if let Some((at, _)) = rows
        .iter()
        .find(|(_, it)| total.abs_diff(2 * it) <= rounding)
    {
        return vec![*at];
    }
    let below = |rows: &[(usize, u128)]| subtotals(rows, 1).or_else(|| subtotals(rows, 2));
    let found = below(&rows).or_else(|| {
        // A pivot table has each subtotal above its rows, and the total at the end.
        let last = rows.pop_if(|(_, it)| 3 * *it == total);
        rows.reverse();
        rows.extend(last);
        below(&rows)
    });
    found.unwrap_or_default()
}

/// The sums, if the whole list consists of groups that end with their sum, and perhaps a total.
fn subtotals(rows: &[(usize, u128)], group_min: usize) -> Option<Vec<usize>> {
    let (mut found, mut closed, mut open, mut count, mut longest) = (Vec::new(), 0, 0, 0, 0);
    for &(at, balance) in rows {
        if count >= group_min && balance == open {
            found.push(at);
            (closed, longest) = (closed + open, longest.max(count));
            (open, count) = (0, 0);
        } else {
            (open, count) = (open + balance, count + 1);
        }
    }
    let has_total = count == 1 && open == closed;
    found.extend(rows.last().filter(|_| has_total).map(|(at, _)| *at));
    (longest > 1 && (count == 0 || has_total)).then_some(found)
}
