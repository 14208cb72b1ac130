//! Reads a list of accounts as spreadsheets save it. A row that cannot be counted stops the reading.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_liabilities::{DECIMALS_MAX, DEPTH_MAX};
use aureole_proof_file::limits::INPUTS_MAX;
use aureole_verify::amount::{self as written, Written};
use clap::Args;

use super::amount::{self, ExactAmount, Mark};
use super::columns::Columns;
use super::{file_name, sums};
use crate::commands::table::{Row, name_lines, with_line_feeds};

/// Cents.
const DECIMALS_DEFAULT: u32 = 2;

/// Bytes of a file's name on common file systems. Each account names a file.
const FILE_NAME_BYTES_MAX: usize = 255;

#[derive(Debug, Args)]
pub(super) struct Format {
    /// Heading of the column with the accounts' names
    #[arg(long, value_name = "HEADING", default_value = "account")]
    pub(super) account_column: String,
    /// Heading of the column with the balances; repeat it if each asset has a column
    #[arg(long, value_name = "HEADING", default_value = "balance")]
    pub(super) balance_column: Vec<String>,
    /// Heading of the column with each row's asset, or '' for none [default: asset, currency or coin]
    #[arg(long, value_name = "HEADING")]
    pub(super) asset_column: Option<String>,
    /// Asset of all balances, if the list does not name it
    #[arg(long, value_name = "NAME")]
    pub(super) asset: Option<String>,
    /// Decimal places of the smallest unit, for all assets or for one: 8, or BTC=8 [default: 2]
    #[arg(long, value_name = "[ASSET=]N", value_parser = parse_decimals)]
    decimals: Vec<(Option<String>, u32)>,
    /// Decimal mark of the balances [default: the one that the list shows]
    #[arg(long, value_name = "MARK")]
    decimal_mark: Option<Mark>,
    /// Count this account although it looks like a row of sums
    #[arg(long, value_name = "ACCOUNT")]
    not_a_sum: Vec<String>,
}

/// All that a list says.
pub(super) struct Accounts {
    pub(super) customers: Vec<Customer>,
    pub(super) assets: Vec<Asset>,
}

pub(super) struct Customer {
    pub(super) name: String,
    /// The first line with this name.
    pub(super) line: u64,
    pub(super) balances: Vec<Balance>,
}

pub(super) struct Balance {
    /// An index into [`Accounts::assets`].
    pub(super) asset: usize,
    /// The number of earlier customers with this asset.
    pub(super) index: u32,
    pub(super) units: u128,
}

pub(super) struct Asset {
    pub(super) name: Option<String>,
    pub(super) decimals: u32,
    pub(super) total: u128,
    pub(super) accounts: u32,
}

/// The rows that were read so far.
#[derive(Default)]
struct Reader {
    customers: Vec<Customer>,
    /// By the name in lower case, because some file systems ignore the case.
    places: HashMap<String, usize>,
    /// By the name in lower case, without points and spaces.
    assets: BTreeMap<Option<String>, AssetRows>,
}

#[derive(Default)]
struct AssetRows {
    name: Option<String>,
    /// The first currency that a cell has, with its line.
    currency: Option<(String, u64)>,
    /// Each with its line.
    balances: Vec<(u64, ExactAmount)>,
    /// For each customer's place, the index of their balance.
    owners: BTreeMap<usize, usize>,
}

pub(super) fn read(text: &str, format: &Format) -> anyhow::Result<Accounts> {
    let text = with_line_feeds(text);
    let columns = Columns::find(&text, format)?;
    let (table, balances) = (&columns.table, &columns.balances);
    let is_amount = |cell: &str| {
        let reads = |mark: Mark| amount::read(cell, Some(mark.into())).is_ok();
        reads(Mark::Point) || reads(Mark::Comma)
    };
    table.check(balances, is_amount)?;
    let shown_mark = |row: Row<'_>| {
        balances
            .iter()
            .find_map(|at| Written::new(row.cell(*at)).ok()?.mark())
    };
    let mark = format.decimal_mark.map(Into::into);
    let mark = mark.or_else(|| table.rows().find_map(shown_mark));

    let mut reader = Reader::default();
    for row in table.rows() {
        reader.add(&row, &columns, mark)?;
    }
    ensure!(
        !reader.customers.is_empty(),
        "no account stands below the headings"
    );
    reader.finish(format)
}

impl Accounts {
    /// The depth of the largest asset's tree.
    pub(super) fn depth(&self) -> u32 {
        let most = self.assets.iter().map(|it| it.accounts).fold(2, u32::max);
        most.next_power_of_two().ilog2()
    }
}

// === impl Reader ===

impl Reader {
    fn add(
        &mut self,
        row: &Row<'_>,
        columns: &Columns<'_>,
        mark: Option<written::Mark>,
    ) -> anyhow::Result<()> {
        let (line, name) = (row.line, row.cell(columns.account));
        let at_line = || format!("line {line}");
        check_name(name).with_context(at_line)?;
        let place = *self.places.entry(name.to_lowercase()).or_insert_with(|| {
            let (name, balances) = (name.to_owned(), Vec::new());
            self.customers.push(Customer {
                name,
                line,
                balances,
            });
            self.customers.len() - 1
        });
        ensure!(
            place >> DEPTH_MAX == 0,
            "line {line}: a list has at most 2^{DEPTH_MAX} accounts: split it"
        );
        // With a column for each asset, a customer may leave all but one empty.
        let is_filled = |at: &usize| !row.cell(*at).is_empty();
        let has_any = columns.balances.iter().any(is_filled);
        for &column in columns
            .balances
            .iter()
            .filter(|at| is_filled(at) || !has_any)
        {
            let (balance, currency) = amount::read(row.cell(column), mark)
                .map_err(|error| anyhow!("line {line}: the balance {error}"))?;
            let asset = columns.asset_of(row, column).with_context(at_line)?;
            let rows = self
                .assets
                .entry(
                    asset
                        .as_deref()
                        .map(|it| it.to_lowercase().replace(['.', ' '], "")),
                )
                .or_default();
            if let Some((first, _)) = rows.balances.first().filter(|_| rows.name != asset) {
                bail!("line {line} spells the asset of line {first} differently: use one spelling");
            }
            rows.name = asset;
            rows.add(line, place, balance, &currency)?;
        }
        let first = &self.customers[place];
        ensure!(
            first.name == name,
            "line {line} spells the account of line {} differently: use one spelling",
            first.line
        );
        Ok(())
    }

    fn finish(self, format: &Format) -> anyhow::Result<Accounts> {
        for name in format.decimals.iter().filter_map(|(name, _)| name.as_ref()) {
            ensure!(
                self.assets
                    .values()
                    .any(|it| it.name.as_ref() == Some(name)),
                "--decimals names the asset `{name}`, which the list lacks: spell it as the list does"
            );
        }
        let (mut customers, mut assets, mut sums) = (self.customers, Vec::new(), BTreeSet::new());
        let mut holds_any = vec![false; customers.len()];
        for rows in self.assets.values() {
            for (&place, &at) in &rows.owners {
                holds_any[place] |= rows.balances[at].1.digits > 0;
            }
        }
        for rows in self.assets.into_values() {
            let given =
                |name: Option<&String>| format.decimals.iter().rfind(|it| it.0.as_ref() == name);
            let decimals = given(rows.name.as_ref()).or_else(|| given(None));
            let decimals = decimals.map_or(DECIMALS_DEFAULT, |it| it.1);
            let units = amount::units(&rows.balances, rows.name.as_deref(), decimals)?;
            let (adding_up, mut accounts) = (BTreeSet::from_iter(sums::find(&units)), 0);
            for (place, at) in rows.owners {
                let (customer, (line, _)) = (&mut customers[place], rows.balances[at]);
                let is_sum = adding_up.contains(&at) || sums::is_named_so(&customer.name);
                if is_sum && !format.not_a_sum.contains(&customer.name) {
                    sums.insert(line);
                }
                // Exports are full of zeros. One is worth a proof only if the customer would have no file.
                if units[at] == 0 && (holds_any[place] || !customer.balances.is_empty()) {
                    continue;
                }
                ensure!(
                    customer.balances.len() < INPUTS_MAX as usize,
                    "line {line}: a customer's file has at most {INPUTS_MAX} assets: split the list by asset"
                );
                customer.balances.push(Balance {
                    asset: assets.len(),
                    index: accounts,
                    units: units[at],
                });
                accounts += 1;
            }
            let (name, total) = (rows.name, units.iter().sum());
            assets.extend((accounts > 0).then_some(Asset {
                name,
                decimals,
                total,
                accounts,
            }));
        }
        ensure!(
            sums.is_empty(),
            "{}: this looks like a row of sums, by its name or its balance: remove it, or give --not-a-sum ACCOUNT if \
             it is a customer",
            name_lines(&Vec::from_iter(sums))
        );
        Ok(Accounts { customers, assets })
    }
}

impl AssetRows {
    fn add(
        &mut self,
        line: u64,
        owner: usize,
        balance: ExactAmount,
        currency: &str,
    ) -> anyhow::Result<()> {
        if !currency.is_empty() {
            let (first, at) = self.currency.get_or_insert((currency.to_owned(), line));
            ensure!(
                first == currency,
                "line {line} has another currency than line {at}: name each row's asset in a column `asset`"
            );
        }
        if let Some(first) = self.owners.insert(owner, self.balances.len()) {
            bail!(
                "line {line} repeats the account of line {}: give --asset-column if their assets differ, or else \
                 join the rows",
                self.balances[first].0
            );
        }
        self.balances.push((line, balance));
        Ok(())
    }
}

fn check_name(name: &str) -> anyhow::Result<()> {
    ensure!(
        !name.is_empty(),
        "the account is empty: name it, or remove the row"
    );
    ensure!(
        !(name.contains("E+") && name.replace(',', ".").parse::<f64>().is_ok()),
        "the account has an exponent, so digits are lost: format the column as text, and save the list again"
    );
    ensure!(
        !name.contains(char::is_control),
        "the account must not have a line break or another control character"
    );
    ensure!(
        file_name(name).len() <= FILE_NAME_BYTES_MAX,
        "the account is too long for a file's name of {FILE_NAME_BYTES_MAX} bytes: use a shorter id that the \
         customer knows"
    );
    Ok(())
}

fn parse_decimals(text: &str) -> Result<(Option<String>, u32), String> {
    let parts = text.rsplit_once('=');
    match parts.map_or(text, |(_, places)| places).parse() {
        Ok(places @ ..=DECIMALS_MAX) => Ok((parts.map(|(asset, _)| asset.to_owned()), places)),
        _ => Err(format!(
            "write 0 to {DECIMALS_MAX} places, such as 8 or BTC=8"
        )),
    }
}
