//! Amounts as spreadsheets write them: `1,234.50`, `1.234,50 €`, `$1 234.5`. Nothing is rounded or guessed.

use anyhow::{bail, ensure};
use aureole_liabilities::SUM_BITS;
use clap::ValueEnum;

/// Separators of thousands that are never a decimal mark.
const SPACERS: [char; 6] = [' ', '\u{a0}', '\u{202f}', '\u{2009}', '\'', '’'];

/// Signs of currencies. Codes such as `EUR` are taken too.
const SIGNS: &str = "$€£¥₹₩₽₺₪₿";

/// A decimal mark. The other one may separate thousands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Mark {
    Point,
    Comma,
}

/// A cell's digits and separators, and the currency around them.
pub(super) struct Written<'a> {
    number: &'a str,
    pub(super) currency: String,
}

impl<'a> Written<'a> {
    /// Takes a cell apart. An error completes the words "the balance".
    pub(super) fn new(cell: &'a str) -> anyhow::Result<Self> {
        ensure!(!cell.is_empty(), "is empty: write 0, or remove the row");
        let is_number = |c: char| c.is_ascii_digit() || ".,".contains(c);
        let start = cell.find(is_number).unwrap_or(cell.len());
        let number = cell[start..].trim_end_matches(|c: char| !is_number(c));
        let around = cell[..start].trim_start_matches(['+', '\'']).chars();
        let around = around.chain(cell[start + number.len()..].chars());
        let currency: String = around.filter(|c| !c.is_whitespace()).collect();
        ensure!(
            number.is_empty() || !currency.contains(['-', '−', '–', '(']),
            "is negative, and a debt must not lower the total: write 0, or remove the row"
        );
        ensure!(
            !number.contains(['e', 'E']),
            "has an exponent, so digits may be lost: format the column as text, and save the list again"
        );
        let is_code = currency.len() >= 3 && currency.bytes().all(|c| c.is_ascii_uppercase());
        ensure!(
            number.contains(|c: char| c.is_ascii_digit())
                && (is_code || SIGNS.contains(&currency) || currency.is_empty()),
            "is not a number: write digits, such as 1234.50"
        );
        Ok(Self { number, currency })
    }

    /// The one decimal mark with which the cell is a number, if there is just one.
    pub(super) fn mark(&self) -> Option<Mark> {
        match [Mark::Point, Mark::Comma].map(|mark| self.digits(mark).is_some()) {
            [true, false] => Some(Mark::Point),
            [false, true] => Some(Mark::Comma),
            _ => None,
        }
    }

    /// The amount in units of 10^-decimals. An error completes the words "the balance".
    pub(super) fn units(&self, mark: Option<Mark>, decimals: u32) -> anyhow::Result<u128> {
        let marks = mark.map_or([Mark::Point, Mark::Comma], |mark| [mark; 2]);
        let (whole, fraction) = match marks.map(|mark| self.digits(mark)) {
            [Some(one), Some(other)] if one == other => one,
            [Some(_), Some(_)] => bail!(
                "may have three decimal places or be in thousands: give --decimal-mark point or comma"
            ),
            _ => bail!(
                "has misplaced separators, or another decimal mark than the list: write it like 1234.50"
            ),
        };
        let (fraction, width) = (fraction.trim_end_matches('0'), decimals as usize);
        let places = fraction.len();
        ensure!(
            places <= width,
            "has {places} decimal places, and the smallest unit has {width}: round it, or give --decimals {places}"
        );
        match format!("0{whole}{fraction:0<width$}").parse::<u128>() {
            Ok(units) if units >> SUM_BITS == 0 => Ok(units),
            _ => bail!("is above the limit of 2^{SUM_BITS} units: give fewer --decimals"),
        }
    }

    /// The digits before and after the mark, if the separators of thousands stand where they may.
    fn digits(&self, mark: Mark) -> Option<(String, &'a str)> {
        let (mark, other) = match mark {
            Mark::Point => ('.', ','),
            Mark::Comma => (',', '.'),
        };
        let (whole, fraction) = self.number.split_once(mark).unwrap_or((self.number, ""));
        let groups = Vec::from_iter(whole.split(|c| c == other || SPACERS.contains(&c)));
        let is_grouped = match groups.as_slice() {
            // In India all groups but the last have two digits.
            [first, middle @ .., last] => {
                (1..=3).contains(&first.len())
                    && !first.starts_with('0')
                    && middle.iter().all(|group| matches!(group.len(), 2 | 3))
                    && last.len() == 3
            }
            _ => true,
        };
        let whole = groups.concat();
        let are_digits = whole
            .bytes()
            .chain(fraction.bytes())
            .all(|c| c.is_ascii_digit());
        (is_grouped && are_digits).then_some((whole, fraction))
    }
}

/// Units of 10^-decimals, with a decimal point.
pub(super) fn show(units: u128, decimals: u32) -> String {
    let (one, width) = (10_u128.pow(decimals), decimals as usize);
    match decimals {
        0 => units.to_string(),
        _ => format!("{}.{:0width$}", units / one, units % one),
    }
}
