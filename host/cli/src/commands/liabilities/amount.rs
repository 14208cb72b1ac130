//! A list's balances: the verifier reads them, and this file adds the limit and the advice.

use anyhow::{anyhow, bail, ensure};
use aureole_liabilities::{DECIMALS_MAX, SUM_BITS};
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

/// A balance with just the decimal places that it needs.
#[derive(Clone, Copy)]
pub(super) struct ExactAmount {
    pub(super) digits: u128,
    places: u32,
}

/// A cell's value and its currency. An error completes the words "the balance".
pub(super) fn read(
    cell: &str,
    mark: Option<amount::Mark>,
) -> anyhow::Result<(ExactAmount, String)> {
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
        Fault::Places(_) => anyhow!("{fault}, and the limit is {DECIMALS_MAX}: round it"),
        _ => anyhow!("{fault}: write digits, such as 1234.50"),
    };
    let written = Written::new(cell).map_err(advise)?;
    let places = written
        .places(mark)
        .map_err(advise)?
        .min(DECIMALS_MAX as usize) as u32;
    // `units` refuses a number that is too long, and has the whole list for its advice.
    let digits = written
        .units(mark, places)
        .map_err(advise)?
        .parse()
        .unwrap_or(u128::MAX);
    Ok((ExactAmount { digits, places }, written.currency))
}

/// An asset's balances, each with its line, in units of 10^-decimals. A refusal advises only decimals that fit all.
pub(super) fn units(
    balances: &[(u64, ExactAmount)],
    asset: Option<&str>,
    decimals: u32,
) -> anyhow::Result<Vec<u128>> {
    // The error is the line at which the total passes the limit.
    let scaled = |decimals: u32| -> Result<Vec<u128>, u64> {
        let mut total = 0_u128;
        let each = balances.iter().map(|(line, it)| {
            let units = it.digits.saturating_mul(10_u128.pow(decimals - it.places));
            total = total.saturating_add(units);
            (total >> SUM_BITS == 0).then_some(units).ok_or(*line)
        });
        each.collect()
    };
    let finest = balances.iter().rev().max_by_key(|(_, it)| it.places);
    let (finest, places) = finest.map_or((0, 0), |(line, it)| (*line, it.places));
    let too_large =
        |line| format!("line {line}: the total is above the limit of 2^{SUM_BITS} units");
    if let Err(line) = scaled(places) {
        ensure!(places > 0, "{}: split the list", too_large(line));
        bail!(
            "{} with the {places} decimal places of line {finest}, so no --decimals will do: round the balances up \
             to fewer places",
            too_large(line)
        );
    }
    let asset = asset.map(|name| format!("{name}=")).unwrap_or_default();
    let advice = format!("give --decimals {asset}{places}");
    ensure!(
        places <= decimals,
        "line {finest}: the balance has {places} decimal places, and the smallest unit has {decimals}: {advice}"
    );
    scaled(decimals).map_err(|line| anyhow!("{}: {advice}", too_large(line)))
}

/// Units of 10^-decimals, with a decimal point.
pub(super) fn show(units: u128, decimals: u32) -> String {
    let (one, width) = (10_u128.pow(decimals), decimals as usize);
    match decimals {
        0 => units.to_string(),
        _ => format!("{}.{:0width$}", units / one, units % one),
    }
}
