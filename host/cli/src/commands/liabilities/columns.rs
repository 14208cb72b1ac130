//! Finds a list's columns of accounts, balances and assets.

use anyhow::{Context as _, bail, ensure};

use super::list::Format;
use crate::commands::table::{HEADING_ROWS, Row, Table};

/// Headings that name the column of assets without a flag.
const ASSET_HEADINGS: [&str; 3] = ["asset", "currency", "coin"];

/// Headings that only suggest a column of assets. The user must say whether it is one.
const ASSET_HINTS: [&str; 4] = ["token", "symbol", "ticker", "ccy"];

/// Cells that suggest it under a heading in any language.
const ASSET_CODES: [&str; 10] = [
    "btc", "xbt", "bitcoin", "eth", "usdt", "usdc", "usd", "eur", "gbp", "chf",
];

/// A list, and the meaning of its columns.
pub(super) struct Columns<'a> {
    pub(super) table: Table<'a>,
    pub(super) account: usize,
    /// If there are several, each heading is an asset.
    pub(super) balances: Vec<usize>,
    asset: Option<usize>,
    named_asset: Option<&'a str>,
}

impl<'a> Columns<'a> {
    pub(super) fn find(text: &'a str, format: &'a Format) -> anyhow::Result<Self> {
        let mut wanted = vec![format.account_column.as_str()];
        wanted.extend(format.balance_column.iter().map(String::as_str));
        let table = Table::find(text, &wanted).with_context(|| {
            format!(
                "none of its first {HEADING_ROWS} rows has the headings `{}`: add them, or give --account-column, \
                 and --balance-column for each column of balances",
                wanted.join("` and `")
            )
        })?;
        let used = wanted.iter().map(|heading| table.column(heading));
        let used = used.collect::<anyhow::Result<Vec<_>>>()?;
        let asset = match (format.asset_column.as_deref(), format.balance_column.len()) {
            (Some(""), _) | (None, 2..) => None,
            (Some(_), 2..) => {
                bail!("give --asset-column, or a --balance-column for each asset, but not both")
            }
            (Some(heading), _) => Some(table.column(heading)?),
            (None, _) => asset_column(&table, &used)?,
        };
        Ok(Self {
            table,
            account: used[0],
            balances: used[1..].to_vec(),
            asset,
            named_asset: format.asset.as_deref(),
        })
    }

    /// The asset of the balance in this row and column.
    pub(super) fn asset_of(&self, row: &Row<'_>, column: usize) -> anyhow::Result<Option<String>> {
        let heading = (self.balances.len() > 1).then(|| self.table.headings.cell(column));
        let listed = self.asset.map(|at| row.cell(at)).or(heading);
        let Some(asset) = listed.or(self.named_asset) else {
            return Ok(None);
        };
        ensure!(
            !asset.is_empty() && !asset.contains(char::is_control),
            "the asset is empty, or has a control character: name it, or remove the row"
        );
        // Two names that look alike would split an asset's total. A sign such as € is safe.
        ensure!(
            asset.is_ascii() || asset.chars().count() == 1,
            "the asset has characters outside ASCII: write its code, such as BTC"
        );
        ensure!(
            self.named_asset.is_none_or(|named| named == asset),
            "the list has another asset than --asset: leave that flag out"
        );
        Ok(Some(asset.to_owned()))
    }
}

fn asset_column(table: &Table<'_>, used: &[usize]) -> anyhow::Result<Option<usize>> {
    let is_among =
        |words: &[&str], cell: &str| words.iter().any(|it| it.eq_ignore_ascii_case(cell));
    let others = || (0..table.headings.width()).filter(|at| !used.contains(at));
    let named =
        Vec::from_iter(others().filter(|at| is_among(&ASSET_HEADINGS, table.headings.cell(*at))));
    let varies = |at: usize| {
        let mut rows = table.rows();
        let first = rows.next();
        first.is_some_and(|first| rows.any(|row| row.cell(at) != first.cell(at)))
    };
    // A column `currency` that never varies may stand beside the real assets.
    if let [column] = named[..]
        && varies(column)
    {
        return Ok(Some(column));
    }
    for at in others().filter(|at| varies(*at)) {
        let heading = table.headings.cell(at);
        let has_hint = named.contains(&at)
            || is_among(&ASSET_HINTS, heading)
            || table.rows().any(|row| is_among(&ASSET_CODES, row.cell(at)));
        ensure!(
            !has_hint,
            "the column `{heading}` seems to name several assets, which must not be added: give --asset-column \
             with the assets' heading, or with '' if all balances are in one asset"
        );
    }
    Ok(named.first().copied())
}
