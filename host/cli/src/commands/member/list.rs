//! Reads a group's commitments, and refuses a line with which no member could prove.

use std::collections::HashMap;

use anyhow::{Context as _, bail, ensure};
use aureole_member::Poseidon;
use aureole_sdk::{Fp, field_element, ir::Field};

use crate::commands::table::{SEPARATORS, Table, name_lines, with_line_feeds};
use crate::print;

/// Most members in a list: as many as the plugin's default circuit has room for.
const MEMBERS_MAX: usize = 1 << aureole_member::DEPTH_DEFAULT;

/// Bytes of an address on Ethereum. A hash is so short once in 2^94 times.
const ADDRESS_BYTES: usize = 20;

const HEADING: &str = "commitment";

/// The leaves of the group's tree. A removed member leaves a 0, as in Semaphore.
pub(super) fn read<F: Poseidon>(text: &str) -> anyhow::Result<Vec<F>> {
    let (mut leaves, mut lines) = (Vec::new(), HashMap::new());
    let (mut removed, mut short, mut cut) = (Vec::new(), Vec::new(), Vec::new());
    for (line, cell) in cells(text)? {
        let leaf: F = leaf(&cell).with_context(|| format!("line {line}"))?;
        if leaf == F::ZERO {
            removed.push(line);
        } else if let Some(first) = lines.insert(leaf.to_repr(), line) {
            bail!("line {line} repeats line {first}: remove one of them");
        } else if leaf.to_repr()[ADDRESS_BYTES..].iter().all(|it| *it == 0) {
            short.push(line);
        } else if cell.strip_prefix("0x").is_some_and(|it| it.len() < 64) {
            // No refusal, because other tools leave out leading zeros.
            cut.push(line);
        }
        ensure!(
            leaves.len() < MEMBERS_MAX,
            "line {line}: a list has at most {MEMBERS_MAX} members; split the group"
        );
        leaves.push(leaf);
    }
    ensure!(
        !lines.is_empty(),
        "it has no member: write one commitment on each line"
    );
    for (lines, what) in [
        (removed, "0 stands for a removed member, who gets no path"),
        (
            short,
            "the number is too short for a commitment, so no secret can prove with it",
        ),
        (
            cut,
            "fewer than a commitment's 64 digits; if one was lost, that member cannot vote, so check before you publish",
        ),
    ] {
        if !lines.is_empty() {
            print::remark(format_args!("warning: {}: {what}", name_lines(&lines)));
        }
    }
    Ok(leaves)
}

/// The cells below the heading, or else the only cell of each line.
fn cells(text: &str) -> anyhow::Result<Vec<(u64, String)>> {
    let text = with_line_feeds(text);
    let is_separator = |c: char| SEPARATORS.map(char::from).contains(&c);
    let is_padding = |c: char| c.is_whitespace() || c == '"' || is_separator(c);
    // Comments become empty lines, which keeps the lines' numbers.
    let bare = text.lines().map(|line| line.trim_matches(is_padding));
    let bare = Vec::from_iter(bare.map(|it| if it.starts_with('#') { "" } else { it }));
    let is_number = |cell: &str| field_element::<Fp>("", cell).is_ok();
    if let Some(table) = Table::find(&text, &[HEADING]).filter(|it| it.headings.width() > 1) {
        let column = table.column(HEADING)?;
        table.check(&[column], is_number)?;
        let rows = table.rows();
        let rows = rows.filter(|row| !row.cell(0).starts_with('#') || is_number(row.cell(column)));
        return Ok(rows
            .map(|row| (row.line, row.cell(column).to_owned()))
            .collect());
    }
    let mut title = bare.iter().take_while(|it| !is_number(it));
    let heading = title.position(|it| it.eq_ignore_ascii_case(HEADING));
    let below = (1..).zip(bare).skip(heading.map_or(0, |at| at + 1));
    let mut cells = Vec::new();
    for (line, cell) in below.filter(|(_, cell)| !cell.is_empty()) {
        let is_word = cells.is_empty() && !cell.starts_with(|c: char| c.is_ascii_digit());
        ensure!(
            cell.starts_with(super::PREFIX) || !(is_word || cell.contains(is_padding)),
            "line {line} is a title, or has a second column: give each column a heading, and call that of the \
             commitments `{HEADING}`"
        );
        cells.push((line, cell.to_owned()));
    }
    Ok(cells)
}

fn leaf<F: Poseidon>(cell: &str) -> anyhow::Result<F> {
    ensure!(
        !cell.starts_with(super::PREFIX),
        "this is a secret: the member must make a new one, and send only the printed commitment"
    );
    let leaf = field_element::<F>("", cell);
    ensure!(
        leaf.is_ok() || field_element::<Fp>("", cell).is_err(),
        "this commitment was made without `--for evm`: the member must run `aureole member identity` with it"
    );
    let (leaf, digits) = (leaf?, cell.strip_prefix("0x").unwrap_or_default());
    ensure!(
        digits.len() != 2 * ADDRESS_BYTES || leaf == F::ZERO,
        "this is an address: ask the member for the commitment that `aureole member identity` prints"
    );
    let is_for_evm = digits.len() == 64 && digits.contains(char::is_uppercase);
    ensure!(
        !is_for_evm || F::FIELD != Field::PallasBase,
        "capitals mark a commitment that was made with `--for evm`: give that flag to both `identity` and `group`, \
         or to neither"
    );
    Ok(leaf)
}

#[cfg(test)]
mod tests {
    //! Tests of reading a list.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_member::{Group, to_hex};
    use aureole_sdk::bn254::Fr;

    use super::{Fp, read};

    #[test]
    fn a_list_reads_the_same_however_it_was_saved() {
        for text in [
            "1\n0x2",
            "1\r0x2\r",
            "Commitment;\r\n\"1\";\r\n\r\n# new\r\n 0x02 ;\r\n",
            "Our club, 2027\ncommitment\n1\n2",
            "Our club\n\nName;Commitment\nAda;1\n# new\n\"Bob; Jr\";2",
            "#,commitment\n#7,1\n#8,2",
        ] {
            assert_eq!(read::<Fp>(text).unwrap(), [Fp::from(1), Fp::from(2)]);
        }
    }

    #[test]
    fn removed_members_keep_their_places_as_in_the_lean_imt_of_zk_kit() {
        let group = Group::new(read::<Fr>("11\n0\n33\n0x0\n55").unwrap()).unwrap();
        let root = "0x078d91a1f23e6ab73f4370f55be7f142c5e10018a72424ecc2655cd4622d2e9d";
        assert_eq!(to_hex(group.root() - Fr::from(5)), root);
    }

    #[test]
    fn a_bad_line_is_named_and_not_shown() {
        for (text, words) in [
            ("1\r\n\r\n0x01", "line 3 repeats line 1"),
            ("1\n7.7E+75", "line 2: "),
            ("member-secret:0x77", "line 1: this is a secret"),
            (&format!("1\n0x{:7<40}", ""), "line 2: this is an address"),
            ("Members\n1", "line 1 is a title"),
            ("1\n0x77,bob", "line 2 is a title, or has a second column"),
            ("commitment,name\n1,\"ada\n2,bob", "line 2 opens a quote"),
            ("commitment,name\n1,ada\n,bob", "line 3: "),
            ("0\n0", "no member"),
        ] {
            let refusal = format!("{:#}", read::<Fp>(text).unwrap_err());
            assert!(
                refusal.contains(words) && !refusal.contains("0x77"),
                "{refusal}"
            );
        }
    }
}
