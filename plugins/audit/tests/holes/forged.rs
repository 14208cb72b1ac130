//! The solver forges a proof where one exists, refutes a false example where none does, and raises no alarm from a guess.

use aureole_audit::{Accepted, Failure, Report, audit, impossible};
use aureole_sdk::native;
use serde_json::json;

use crate::adult::{Adult, Mistake, Params};

const ADULT: &str = r#"{"ages": [42]}"#;
const MINOR: &str = r#"{"ages": [17]}"#;

fn with(mistake: Mistake) -> Params {
    Params {
        mistake,
        ..Params::default()
    }
}

fn report(params: Params, input: &str) -> Report {
    match audit::<Adult>(&json!(params).to_string(), input) {
        Err(Failure::Findings(report)) => *report,
        other => other.unwrap(),
    }
}

fn verdict(params: Params, input: &str, public: &str) -> String {
    match impossible::<Adult>(&json!(params).to_string(), input, public) {
        Ok(()) => "refuted".to_owned(),
        Err(failure) => failure.to_string(),
    }
}

#[test]
fn a_minor_is_forged_only_if_the_bound_is_advice_also_where_the_plugin_refuses_the_input() {
    for refuses in [false, true] {
        let verdict = |mistake| {
            verdict(
                Params {
                    refuses,
                    ..with(mistake)
                },
                MINOR,
                "{}",
            )
        };
        assert_eq!(verdict(Mistake::None), "refuted");
        let forged = verdict(Mistake::Least);
        assert!(
            forged.contains("has a forged proof")
                && forged.contains("`least`, region 'adult', offset 1"),
            "{forged}"
        );
    }
}

#[test]
fn an_example_may_give_a_false_public_input() {
    assert_eq!(
        verdict(with(Mistake::None), ADULT, r#"{"total": 48}"#),
        "refuted"
    );
    let true_one = verdict(with(Mistake::None), ADULT, r#"{"total": "0x2f"}"#);
    assert!(
        true_one.contains("the plugin's own witness satisfies the circuit"),
        "{true_one}"
    );
    let misspelt = verdict(with(Mistake::None), ADULT, r#"{"sum": 48}"#);
    assert!(
        misspelt.starts_with("undecided: a fact is missing: `public` gives 1 values for `sum`"),
        "{misspelt}"
    );
}

#[test]
fn a_refused_input_that_the_circuit_accepts_is_found_without_a_false_example() {
    for refuses in [false, true] {
        let findings = |mistake| {
            report(
                Params {
                    refuses,
                    ..with(mistake)
                },
                ADULT,
            )
            .findings
        };
        assert!(findings(Mistake::None).is_empty());
        let findings = findings(Mistake::Least);
        let found = findings
            .iter()
            .find(|it| it.rule == "refused_input")
            .unwrap();
        let text = found.to_string();
        assert!(
            text.contains(
                "= forged: a proof for an input with `/ages/0` = 0 verifies with total = 5"
            ),
            "{text}"
        );
        assert!(text.contains(r#"with the parameters {"#), "{text}");
    }
}

#[test]
fn a_forgery_from_a_private_input_shows_no_value() {
    let report = report(with(Mistake::Least), r#"{"ages": [97]}"#);
    let text = json!(report).to_string();
    assert!(
        text.contains("with another total") && !text.contains("97") && !text.contains("102"),
        "{text}"
    );
}

#[test]
fn an_input_whose_cells_are_not_known_fails_without_a_forgery_until_the_author_names_them_or_accepts_that()
 {
    let salted = Params {
        salted: true,
        ..Params::default()
    };
    let named = r#"{"ages": [42], "name": "Ada"}"#;
    for (input, part) in [(ADULT, "`/ages`, `/name`"), (named, "`/name`")] {
        let mut report = report(salted, input);
        assert!(
            report.findings.iter().all(|it| it.forgery().is_none()),
            "{report:?}"
        );
        let first = &report.findings[0];
        assert!(
            first.title.ends_with(&format!(
                "did not run: the cells that hold {part} are not known"
            )),
            "{first}"
        );
        let entry = format!(
            "[[accepted]]\nrule = 'not_searched'\nregion = '{}'\nplaces = 1\nreason = 'reviewed'",
            part.replace('`', "")
        );
        report.findings.truncate(1);
        assert!(!report.passes());
        entry
            .parse::<Accepted>()
            .unwrap()
            .apply(&json!(salted), &mut report);
        assert!(report.passes(), "{report:?}");
    }
    let other_total = r#"{"total": 60}"#;
    assert!(
        verdict(salted, ADULT, other_total)
            .starts_with("undecided: a fact is missing: the cells that hold `/ages`")
    );
    assert!(
        verdict(salted, named, other_total)
            .starts_with("undecided: a fact is missing: the cells that hold `/name`")
    );
    assert_eq!(
        verdict(
            Params {
                named: true,
                ..salted
            },
            named,
            other_total
        ),
        "refuted"
    );
}

#[test]
fn a_lookup_that_is_never_on_and_a_check_of_copies_that_is_off_are_findings() {
    for (mistake, off) in [
        (Mistake::Lookup, "lookup 0 on row 1"),
        (Mistake::Repeated, "gate 0 'sum' constraint 0 on row 2"),
    ] {
        let findings = report(with(mistake), ADULT).findings;
        let mut titles = findings
            .iter()
            .filter(|it| it.rule == "gate_off")
            .map(|it| &it.title);
        assert!(titles.any(|it| it.ends_with(off)), "{findings:?}");
    }
}

#[test]
fn a_key_without_a_constraint_of_assign_fails_the_mock_and_the_audit() {
    let params = json!(with(Mistake::Shape)).to_string();
    let words = "`shape` and `assign` lay out different circuits: only `assign` enables selector 1 on row 1";
    assert!(native::mock::<Adult>(&params, ADULT).unwrap_err()[0].starts_with(words));
    assert!(
        audit::<Adult>(&params, ADULT)
            .unwrap_err()
            .to_string()
            .starts_with(words)
    );
    assert_eq!(
        native::mock::<Adult>(&json!(Params::default()).to_string(), ADULT),
        Ok(())
    );
}
