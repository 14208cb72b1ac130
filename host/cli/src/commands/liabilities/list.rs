//! Reads a list of accounts as spreadsheets save it. A row that cannot be counted stops the reading.

use std::collections::HashMap;

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_liabilities::{Account, DEPTH_MAX, SUM_BITS};
use aureole_verify::amount::Written;
use csv::{ReaderBuilder, StringRecord, Trim};

use super::amount::{self, Mark};

/// Rows in which the headings are sought. A title may stand above them.
const HEADING_ROWS: usize = 50;

/// Names that a spreadsheet gives a row of sums. Counting that row would double the total.
const SUMS: [&str; 7] = [
    "total",
    "totals",
    "grand total",
    "subtotal",
    "sum",
    "summe",
    "gesamt",
];

/// How to read a list.
pub(super) struct Format<'a> {
    pub(super) account_column: &'a str,
    pub(super) balance_column: &'a str,
    pub(super) decimals: u32,
    pub(super) mark: Option<Mark>,
}

/// One account of a list.
pub(super) struct Customer {
    pub(super) name: String,
    pub(super) account: Account,
    /// In the smallest unit.
    pub(super) balance: u128,
    pub(super) line: u64,
}

/// The row of headings.
struct Headings {
    separator: u8,
    line: u64,
    width: usize,
    account: usize,
    balance: usize,
}

pub(super) fn read(text: &str, format: &Format<'_>) -> anyhow::Result<Vec<Customer>> {
    // The parser counts only line feeds.
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let headings = find_headings(&text, format)?;
    let below = || rows(&text, headings.separator).filter(|(line, _)| *line > headings.line);
    let shown_mark =
        |(_, row): (u64, StringRecord)| Written::new(row.get(headings.balance)?).ok()?.mark();
    let mark = format
        .mark
        .map(Into::into)
        .or_else(|| below().find_map(shown_mark));

    let (mut customers, mut lines, mut currency, mut total) = (Vec::new(), HashMap::new(), None, 0);
    for (line, row) in below() {
        ensure!(
            row.iter().skip(headings.width).all(str::is_empty),
            "line {line} has more cells than there are headings: put quotes around a cell that has the separator"
        );
        let [name, cell] =
            [headings.account, headings.balance].map(|at| row.get(at).unwrap_or_default());
        let account = account(name).with_context(|| format!("line {line}"))?;
        // Some file systems do not tell such names apart.
        if let Some(first) = lines.insert(name.to_lowercase(), line) {
            bail!("line {line} repeats the account of line {first}: add the balances in one row");
        }
        let fault = |error| anyhow!("line {line}: the balance {error}");
        let (balance, own) = amount::read(cell, mark, format.decimals).map_err(fault)?;
        if !own.is_empty() {
            let (first, at) = currency.get_or_insert((own.clone(), line));
            ensure!(
                *first == own,
                "line {line} has another currency than line {at}: make a list for each currency"
            );
        }
        total += balance;
        ensure!(
            total >> SUM_BITS == 0 && customers.len() >> DEPTH_MAX == 0,
            "line {line}: a list has at most 2^{DEPTH_MAX} accounts and 2^{SUM_BITS} units: split it"
        );
        customers.push(Customer {
            name: name.to_owned(),
            account,
            balance,
            line,
        });
    }
    ensure!(
        !customers.is_empty(),
        "no account stands below the headings"
    );
    Ok(customers)
}

/// The rows that are not empty, each with the number of its line.
fn rows(text: &str, separator: u8) -> impl Iterator<Item = (u64, StringRecord)> {
    let mut reader = ReaderBuilder::new();
    reader
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .trim(Trim::All);
    // Text in memory, in rows of any length, has no errors.
    let rows = reader
        .from_reader(text.as_bytes())
        .into_records()
        .map_while(Result::ok);
    rows.filter(|row| !row.iter().all(str::is_empty))
        .map(move |row| {
            let (line, byte) = row.position().map_or((0, 0), |at| (at.line(), at.byte()));
            // A row's position is that of the empty lines before it.
            let empty = text
                .bytes()
                .skip(byte as usize)
                .take_while(|byte| *byte == b'\n');
            (line + empty.count() as u64, row)
        })
}

fn find_headings(text: &str, format: &Format<'_>) -> anyhow::Result<Headings> {
    let wanted = [format.account_column, format.balance_column];
    for separator in *b",;\t|" {
        for (line, row) in rows(text, separator).take(HEADING_ROWS) {
            let places = wanted.map(|wanted| {
                let is_it = |at: &usize| {
                    row[*at].trim_matches('"').to_lowercase() == wanted.trim().to_lowercase()
                };
                Vec::from_iter((0..row.len()).filter(is_it))
            });
            match [places[0].as_slice(), places[1].as_slice()] {
                [[], _] | [_, []] => {}
                [&[account], &[balance]] => {
                    let width = (0..row.len())
                        .rfind(|at| !row[*at].is_empty())
                        .map_or(0, |at| at + 1);
                    return Ok(Headings {
                        separator,
                        line,
                        width,
                        account,
                        balance,
                    });
                }
                _ => bail!("line {line} has a heading twice: rename the column that is not meant"),
            }
        }
    }
    let [account, balance] = wanted;
    bail!(
        "none of its first {HEADING_ROWS} rows has the headings `{account}` and `{balance}`: add them, or give \
         --account-column and --balance-column"
    )
}

fn account(name: &str) -> anyhow::Result<Account> {
    ensure!(
        !name.is_empty(),
        "the account is empty: name it, or remove the row"
    );
    ensure!(
        !SUMS.contains(&name.to_lowercase().trim_end_matches(':')),
        "this looks like a row of sums, which would be counted as an account: remove it"
    );
    ensure!(
        !(name.contains("E+") && name.replace(',', ".").parse::<f64>().is_ok()),
        "the account has an exponent, so digits are lost: format the column as text, and save the list again"
    );
    Account::new(name).map_err(|fault| anyhow!("the account {fault}"))
}

#[cfg(test)]
mod tests {
    //! Tests that a list gives the right balances, or names its fault.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    fn balances(text: &str, mark: Option<Mark>) -> Result<Vec<u128>, String> {
        let format = Format {
            account_column: "account",
            balance_column: "balance",
            decimals: 2,
            mark,
        };
        let customers = read(text, &format).map_err(|error| format!("{error:#}"))?;
        Ok(customers.iter().map(|it| it.balance).collect())
    }

    #[test]
    fn a_list_reads_the_same_however_it_was_saved() {
        for text in [
            "account,balance\nada,1234.5\nbob,2000\n",
            "Account,Balance\r\n\"ada\",\"$1,234.50\"\r\n,\r\nbob,\"2,000\"",
            "sep=;\rBalances, 2027\r\rBalance;Note;ACCOUNT;\r1.234,50 €;a, b;ada;\r2.000;;bob;\r",
            " account \t balance \n ada \t 1\u{202f}234,500 EUR\nbob\t+2'000,\n",
        ] {
            assert_eq!(balances(text, None), Ok(vec![123_450, 200_000]), "{text}");
        }
        let unclear = "account;balance\nada;1.230";
        assert_eq!(balances(unclear, Some(Mark::Point)), Ok(vec![123]));
        assert_eq!(balances(unclear, Some(Mark::Comma)), Ok(vec![123_000]));
    }

    #[test]
    fn a_row_that_cannot_be_counted_is_refused_with_its_line_and_its_cause() {
        for (rows, words) in [
            ("ada;1.230", "line 2: the balance may have three"),
            ("ada;1.5\n\n\nbob;1,5", "line 5: the balance has misplaced"),
            ("ada;0.125", "give --decimals 3"),
            ("ada;-5", "negative"),
            ("ada;(5.00)", "negative"),
            ("ada;1.2E+15", "exponent"),
            ("1,2E+15;1", "the account has an exponent"),
            ("ada;5%", "not a number"),
            ("ada;5k", "not a number"),
            ("ada;#REF!", "not a number"),
            ("ada", "the balance is empty"),
            ("ada;1;50", "more cells"),
            ("ada;1\nAda;2", "line 3 repeats the account of line 2"),
            ("ada;$1\nbob;€2", "another currency"),
            ("ada;1\nTotal:;1", "line 3: this looks like a row of sums"),
            (";1", "the account is empty"),
            ("ada;1000000000000000000000000000", "above the limit"),
            ("", "no account"),
        ] {
            let refusal = balances(&format!("account;balance\n{rows}"), None).unwrap_err();
            assert!(refusal.contains(words), "{rows}: {refusal}");
        }
        assert!(
            balances("name,amount\nada,1", None)
                .unwrap_err()
                .contains("--account-column")
        );
    }
}
