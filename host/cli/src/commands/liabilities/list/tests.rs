//! Tests that a list gives the right balances, or names its fault.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use clap::{Args as _, Command, FromArgMatches as _};

use super::{Accounts, Format, amount, read};

fn accounts(text: &str, flags: &str) -> Result<Accounts, String> {
    let command = Format::augment_args(Command::new("check").no_binary_name(true));
    let given = command
        .try_get_matches_from(flags.split_whitespace())
        .unwrap();
    read(text, &Format::from_arg_matches(&given).unwrap()).map_err(|error| format!("{error:#}"))
}

fn balances(text: &str, flags: &str) -> Result<Vec<u128>, String> {
    let customers = accounts(text, flags)?.customers;
    Ok(customers
        .iter()
        .flat_map(|it| &it.balances)
        .map(|it| it.units)
        .collect())
}

fn assert_refused(text: &str, flags: &str, words: &str) {
    let read = balances(text, flags);
    assert!(
        read.as_ref().is_err_and(|it| it.contains(words)),
        "{text}: {read:?}"
    );
}

/// A list with a customer for each balance.
fn list_of(balances: &str) -> String {
    let rows = balances
        .split(' ')
        .zip(2..)
        .map(|(balance, line)| format!("c{line},{balance}"));
    format!("account,balance\n{}", Vec::from_iter(rows).join("\n"))
}

#[test]
fn a_list_reads_the_same_however_it_was_saved() {
    for text in [
        "account,balance\nada,1234.5\nbob,2000\n",
        "Account,Balance\r\n\"ada\",\"$1,234.50\"\r\n,\r\nbob,\"2,000\"",
        "sep=;\rBalances, 2027\r\rBalance;Note;ACCOUNT;\r1.234,50 €;a, b;ada;\r2.000;;bob;\r",
        " account \t balance \n ada \t 1\u{202f}234,500 EUR\nbob\t+2'000,\n",
        "account,balance,note\nada,1234.5,\"1 \"\"Oak\"\" St,\nTroy, NY 12180\"\nbob,2000,5\" disk",
    ] {
        assert_eq!(balances(text, ""), Ok(vec![123_450, 200_000]), "{text}");
    }
    let unclear = "account;balance\nada;1.230";
    assert_eq!(balances(unclear, "--decimal-mark point"), Ok(vec![123]));
    assert_eq!(balances(unclear, "--decimal-mark comma"), Ok(vec![123_000]));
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
        (
            "ada;1\nTotal BTC;7",
            "line 3: this looks like a row of sums",
        ),
        (
            &format!("{:a<251};1", ""),
            "line 2: the account is too long",
        ),
    ] {
        assert_refused(&format!("account;balance\n{rows}"), "", words);
    }
    assert_refused("name,amount\nada,1", "", "--account-column");
}

#[test]
fn no_customer_vanishes_in_a_quote_or_above_the_headings() {
    for (text, words) in [
        (
            "account,balance,note\n\nada,1,\"a\nbob,5,\n",
            "line 3 opens",
        ),
        (
            "account,balance,note\nada,1,\"a\nbob,5,\"b\"\neve,7,",
            "line 2 opens",
        ),
        (
            "account,balance,note\nada,1,\"a\nbob,5,b\"\neve,7,",
            "line 2 opens",
        ),
        ("note,account,balance\n\",ada,1\n\",bob,5", "line 2 opens"),
        ("account,balance,\"note\nada,1,a\"\nbob,5,", "line 1 opens"),
        ("abe,1\naccount,balance\nbob,5", "line 1 looks like a row"),
    ] {
        assert_refused(text, "", words);
    }
}

#[test]
fn the_numbers_reveal_rows_of_sums_and_a_flag_overrules_them() {
    for (list, lines) in [
        ("10 7 0 3.5 20.5", "line 6:"),
        ("20.5 10 7 3.5", "line 2:"),
        ("100.33 200.33 400.33 701", "line 5:"),
        ("1 4 5 7 7 2 9 11", "lines 4, 6, 9:"),
        ("4 4 8 2 9 11 19", "lines 4, 7, 8:"),
        ("5 1 4 11 2 9 16", "lines 2, 5, 8:"),
    ] {
        assert_refused(&list_of(list), "", lines);
        assert_refused(&list_of(list), "--decimals 8", lines);
    }
    for list in ["5 5", "5 0 5", "5 5 5 5", "1 2 3 4 5", "0 0 0", "1 2 3.01"] {
        assert!(balances(&list_of(list), "").is_ok(), "{list}");
    }
    assert_eq!(
        balances(&list_of("1 2 3"), "--not-a-sum c4"),
        Ok(vec![100, 200, 300])
    );
    let of_one_asset = "account,coin,balance\na,X,1\nb,X,4\na,Y,9\nSuma,X,5";
    assert_refused(of_one_asset, "", "line 5: this looks");
}

#[test]
fn each_asset_has_its_own_total_and_decimals() {
    let rows = "\nada,BTC,1.5\nada,ETH,12.5\nbob,BTC,0.25";
    for (text, flags) in [
        (format!("account,Currency,balance{rows}"), ""),
        (
            format!("account,Währung,balance{rows}"),
            "--asset-column währung",
        ),
        (
            "account,BTC,ETH\nada,1.5,12.5\nbob,0.25,\neve,0,0".to_owned(),
            "--balance-column BTC --balance-column ETH",
        ),
    ] {
        let read = accounts(&text, &format!("{flags} --decimals ETH=1 --decimals 3")).unwrap();
        let totals = read
            .assets
            .iter()
            .map(|it| amount::show(it.total, it.decimals));
        assert_eq!(Vec::from_iter(totals), ["1.750", "12.5"]);
        assert_eq!(read.assets[1].accounts, 1);
        assert!(read.customers.iter().all(|it| !it.balances.is_empty()));
    }
}

#[test]
fn a_list_whose_assets_are_in_doubt_is_refused() {
    let many = Vec::from_iter((0..65).map(|at| format!("a,X{at},1"))).join("\n");
    for (heading, rows, flags, words) in [
        ("Währung", "a,BTC,1\nb,SOL,2", "", "--asset-column"),
        ("symbol,currency", "a,X,USD,1\nb,Y,USD,2", "", "`symbol`"),
        (
            "asset",
            "a,BTC,1\nb,ETH,2",
            "--asset BTC",
            "line 3: the list has another",
        ),
        ("asset", "a,BTC,1\nb,BTC.,2", "", "line 3 spells the asset"),
        ("asset", "a,BTC,1\nb,ＢＴＣ,2", "", "outside ASCII"),
        ("asset", "a,BTC,1\nb,btc,2", "", "line 3 spells the asset"),
        ("asset", "a,BTC,1\nA,ETH,2", "", "line 3 spells the account"),
        ("asset", "a,BTC,1\nb,,2", "", "line 3: the asset is empty"),
        ("asset", "a,BTC,1", "--decimals XBT=8", "`XBT`"),
        ("asset", &many, "", "at most 64 assets"),
    ] {
        assert_refused(&format!("account,{heading},balance\n{rows}"), flags, words);
    }
    let in_one = "account,currency,balance\na,USD,1\nb,EUR,2";
    assert_eq!(
        accounts(in_one, "--asset-column=").unwrap().assets[0].total,
        300
    );
}

#[test]
fn a_databases_zeros_and_smallest_amounts_are_read_exactly() {
    let list = list_of("0E-18 -0.00 1E-8 1.5e-7");
    assert_eq!(balances(&list, "--decimals 8"), Ok(vec![0, 0, 1, 15]));
}

#[test]
fn the_advice_on_decimals_fits_the_whole_list() {
    for (list, flags, words) in [
        ("0.125 0.12345", "", "give --decimals 5"),
        ("0.125", "--asset BTC", "give --decimals BTC=3"),
        (
            "0.5 70000000000 60000000000",
            "--decimals 18",
            "give --decimals 1",
        ),
        ("1E-18 90000000000", "", "no --decimals will do"),
        ("1E-29", "", "the limit is 28: round it"),
    ] {
        assert_refused(&list_of(list), flags, words);
    }
}
