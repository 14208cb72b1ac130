//! A list's balances: the verifier reads them, and this file adds the limit and the advice.

use anyhow::{anyhow, bail};
use aureole_liabilities::SUM_BITS;
use aureole_verify::amount::{self, Fault, Written};
use clap::ValueEnum;

/// A decimal mark. The other one may separate thousands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Mark {
    Point,
    Comma,
}

impl From<Mark> for amount::Mark {
    fn from(mark: Mark) -> Self {
        match mark {
            Mark::Point => Self::Point,
            Mark::Comma => Self::Comma,
        }
    }
}

/// A cell in units of 10^-decimals, and its currency. An error completes the words "the balance".
pub(super) fn read(
    cell: &str,
    mark: Option<amount::Mark>,
    decimals: u32,
) -> anyhow::Result<(u128, String)> {
    let advise = |fault| match fault {
        Fault::Empty => anyhow!("{fault}: write 0, or remove the row"),
        Fault::Negative => {
            anyhow!("{fault}, and a debt must not lower the total: write 0, or remove the row")
        }
        Fault::Exponent => anyhow!("{fault}: format the column as text, and save the list again"),
        Fault::Ambiguous => anyhow!("{fault}: give --decimal-mark point or comma"),
        Fault::Separators => {
            anyhow!("{fault}, or another decimal mark than the list: write it like 1234.50")
        }
        Fault::Places(places) => anyhow!(
            "{fault}, and the smallest unit has {decimals}: round it, or give --decimals {places}"
        ),
        _ => anyhow!("{fault}: write digits, such as 1234.50"),
    };
    let written = Written::new(cell).map_err(advise)?;
    let digits = written.units(mark, decimals).map_err(advise)?;
    match digits.parse::<u128>() {
        Ok(units) if units >> SUM_BITS == 0 => Ok((units, written.currency)),
        _ => bail!("is above the limit of 2^{SUM_BITS} units: give fewer --decimals"),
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
