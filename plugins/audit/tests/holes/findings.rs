//! The search names each mistake once, at its cells, and `audit.toml` accepts no more than it says.

use std::time::Duration;

use aureole_audit::{Accepted, Effort, Failure, Report, Search, audit, audit_examples, numbers_in};
use aureole_sdk::{Fp, ir, native};
use serde_json::json;

use crate::chain::{Chain, Mistake, Params};

const SMALL: [u64; 6] = [2, 3, 5, 7, 3, 11];
const LARGE: [u64; 6] = [
    0x9e37_79b9_7f4a_7c15,
    0xf39c_c060_5ced_c835,
    0x1082_276b_f3a2_7251,
    0xf86c_6a11_d0c1_8e95,
    77,
    1,
];

fn params(mistake: Mistake, at: &[usize]) -> Params {
    Params {
        steps: 6,
        mistake,
        at: at.to_vec(),
        ..Params::default()
    }
}

fn input(words: &[u64]) -> String {
    json!(Vec::from_iter(words.iter().map(u64::to_string))).to_string()
}

fn report(params: &Params, words: &[u64]) -> Report {
    match audit::<Chain>(&json!(params).to_string(), &input(words)) {
        Err(Failure::Findings(report)) => *report,
        other => other.unwrap(),
    }
}

/// Each finding's rule, and the names and steps of its first cells.
fn found(params: &Params, words: &[u64]) -> Vec<String> {
    let findings = report(params, words).findings.into_iter();
    let findings = findings.map(|finding| {
        let cells = finding.places[0].iter().map(|it| {
            format!(
                " {} {}",
                it.name.as_ref().unwrap(),
                it.region.as_ref().unwrap().rsplit(' ').next().unwrap()
            )
        });
        format!("{}:{}", finding.rule, String::from_iter(cells))
    });
    findings.collect()
}

#[test]
fn a_circuit_that_lacks_nothing_passes_with_small_large_and_repeated_numbers() {
    for (by_table, words) in [
        (false, SMALL),
        (false, LARGE),
        (false, [1; 6]),
        (false, [2, 2, 4, 16, 1, 2]),
        (false, [LARGE[0]; 6]),
        (true, SMALL),
        (true, [9; 6]),
    ] {
        let report = report(
            &Params {
                by_table,
                ..params(Mistake::None, &[])
            },
            &words,
        );
        assert!(report.passes(), "{words:?}: {report:?}");
        assert_eq!(report.free_cells, [("step #".to_owned(), 6)].into());
    }
}

#[test]
fn a_forgotten_copy_in_any_step_is_one_finding_with_both_cells() {
    for (by_table, words, rule) in [
        (false, SMALL, "apart"),
        (false, LARGE, "apart"),
        (true, [3, 5, 7, 12, 3, 13], "untied"),
    ] {
        for step in 1..6 {
            let params = Params {
                by_table,
                ..params(Mistake::Copy, &[step])
            };
            assert_eq!(
                found(&params, &words),
                [format!("{rule}: state {step} next {}", step - 1)],
                "{words:?}"
            );
        }
    }
}

#[test]
fn a_constant_that_is_only_assigned_is_found() {
    assert_eq!(
        found(&params(Mistake::Copy, &[0]), &SMALL),
        ["small: state 0"]
    );
}

#[test]
fn a_forgotten_selector_in_any_step_is_one_finding_with_its_gate() {
    for words in [SMALL, LARGE] {
        for step in 0..6 {
            let params = params(Mistake::Selector, &[step]);
            assert_eq!(
                found(&params, &words),
                [format!("gate_off: next {step}")],
                "{words:?}"
            );
            assert_eq!(report(&params, &words).findings[0].gate, "product");
        }
    }
}

#[test]
fn a_mistake_in_a_gadget_that_is_used_a_thousand_times_is_one_finding() {
    for mistake in [Mistake::Copy, Mistake::Selector] {
        let params = Params {
            steps: 1_001,
            ..params(mistake, &Vec::from_iter(1..=1_000))
        };
        let findings = report(&params, &Vec::from_iter(LARGE[0]..=LARGE[0] + 1_000)).findings;
        assert_eq!(Vec::from_iter(findings.iter().map(|it| it.count)), [1_000]);
        assert!(findings[0].to_string().contains("1000 places in all"));
    }
}

#[test]
fn a_failure_names_region_column_offset_and_cure_but_no_value() {
    let params = params(Mistake::Copy, &[1]);
    let failure = audit::<Chain>(&json!(params).to_string(), &input(&LARGE)).unwrap_err();
    let text = format!("{failure:?} {}", json!(report(&params, &LARGE)));
    for part in [
        "--> `state`, region 'right/step 1', offset 1, advice column 0, row 3",
        "= why: ",
        "= cure: copy",
    ] {
        assert!(text.contains(part), "{text}");
    }
    assert!(
        !text.contains("9e3779") && !text.contains(&LARGE[0].to_string()),
        "{text}"
    );
}

#[test]
fn a_search_that_is_unfinished_or_has_no_valid_witness_never_passes() {
    let params = json!(params(Mistake::None, &[])).to_string();
    let (circuit, regions) = (
        native::check::<Chain>(&params).unwrap(),
        ir::Annotations::default(),
    );
    let mut witness = native::witness::<Chain>(&params, &json!(SMALL).to_string()).unwrap();
    let hurried = Search::new(&circuit, &regions, &witness)
        .run::<Fp>(&Effort::within(Duration::ZERO))
        .unwrap();
    assert!(hurried.findings.is_empty() && !hurried.passes());
    witness.public_inputs[0] ^= 1;
    assert!(
        Search::new(&circuit, &regions, &witness)
            .run::<Fp>(&Effort::unbounded())
            .is_err()
    );
    assert!(matches!(audit_examples::<Chain>(), Err(Failure::NotRun(_))));
}

/// The rules of the findings that a file leaves open.
fn open(file: &str, params: &Params) -> Vec<&'static str> {
    let mut report = report(params, &LARGE);
    file.parse::<Accepted>()
        .unwrap()
        .apply(&json!({"a": 1, "b": 2}), &mut report);
    report.open().map(|it| it.rule).collect()
}

const ENTRY: &str = "\u{feff}[[accepted]]\r\nrule = 'apart'\r\nregion = 'step #'\r\ngate = 'product'\r\nplaces = 1\r\nforged = true\r\nreason = 'meant'";

#[test]
fn an_accepted_finding_survives_moved_rows_but_not_one_more_place() {
    assert!(open(ENTRY, &params(Mistake::Copy, &[2])).is_empty());
    assert!(
        open(
            ENTRY,
            &Params {
                shift: 5,
                ..params(Mistake::Copy, &[3])
            }
        )
        .is_empty()
    );
    assert_eq!(open(ENTRY, &params(Mistake::Copy, &[2, 3])), ["apart"]);
    assert_eq!(open(ENTRY, &params(Mistake::Selector, &[2])), ["gate_off"]);
}

#[test]
fn an_accepted_finding_opens_again_once_a_proof_is_forged() {
    let earlier = ENTRY.replace("forged = true", "");
    assert_eq!(open(&earlier, &params(Mistake::Copy, &[2])), ["apart"]);
}

#[test]
fn an_entry_that_accepts_more_than_is_found_gets_a_warning() {
    let file = ENTRY.parse::<Accepted>().unwrap();
    let unused = |mistake| file.unused(&report(&params(mistake, &[2]), &LARGE));
    assert!(unused(Mistake::Copy).is_empty());
    assert!(
        unused(Mistake::None)[0]
            .contains("accepts `apart` in 'step #' at 1 places, and the search found 0")
    );
}

#[test]
fn a_free_cell_that_no_rule_suspects_fails_only_beyond_the_saved_number() {
    let file = |count| format!("[free-cells.'{{\"b\": 2, \"a\": 1}}']\n'step #' = {count}");
    let params = params(Mistake::Hint, &[2]);
    // No cell holds that step's word, so the solver cannot start.
    assert_eq!(open("", &params), ["not_searched"]);
    assert_eq!(open(&file(6), &params), ["not_searched"]);
    assert_eq!(open(&file(5), &params), ["not_searched", "more_free_cells"]);
}

#[test]
fn a_bad_file_is_refused_with_its_place() {
    for (file, words) in [
        (
            ENTRY.replace("meant", " "),
            "finding 1 has an empty `reason`",
        ),
        (ENTRY.replace("places", "count"), "line 5"),
        ("inputs.age = []".to_owned(), "such as \"/age\""),
        ("[free-cells.default]".to_owned(), "parameters as JSON"),
    ] {
        let error = file.parse::<Accepted>().unwrap_err().to_string();
        assert!(error.contains(words), "{error}");
    }
}

#[test]
fn a_number_of_the_input_is_recognised_in_each_usual_spelling() {
    let number = ir::parse_element("1258").unwrap();
    let little_endian = format!("ea04{}", "00".repeat(30));
    for spelling in [
        json!(1258),
        json!(-1258),
        json!("1258"),
        json!("12.58"),
        json!("0x4ea"),
        json!(little_endian),
        json!(number.0),
    ] {
        let numbers = numbers_in(&json!({"deep": [spelling]}));
        assert_eq!(
            numbers.iter().filter(|it| **it == number).count(),
            1,
            "{spelling}"
        );
    }
}
