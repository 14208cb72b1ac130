//! The solver finds the digits of the input's numbers, and decides examples that differ in them or leave them open.

use aureole_audit::{Document, Example, Forge, Report, Verdict, Witnesses, public_inputs_in};
use aureole_sdk::ir::{FieldElement, Witness};
use aureole_sdk::{Fp, ff::Field, ff::PrimeField, native};
use serde_json::{Value, json};

use crate::holder::{DEPTH, Holder, Mistake, Params, root};

/// 301 bits, which no field element holds.
const LONG_KEY: &str =
    "3141592653589793238462643383279502884197169399375105820974944592307816406286208998628034825";

struct Native(String, Option<String>);

impl Witnesses for Native {
    fn witness(&mut self, input: &str) -> Result<Option<Witness>, String> {
        let witness = native::witness::<Holder>(&self.0, input);
        self.1 = match &witness {
            Err(native::Error::Input(problem)) => Some(problem.path.clone()),
            _ => None,
        };
        Ok(witness.ok())
    }

    fn refused_at(&self) -> Option<&str> {
        self.1.as_deref()
    }

    fn cell_names(&mut self, cells: &[(u32, u32)]) -> Vec<String> {
        native::cell_names::<Holder>(&self.0, cells).unwrap()
    }
}

fn with(mistake: Mistake) -> Params {
    Params {
        mistake,
        width: 96,
        limbs: 5,
        highest_first: false,
        margin: 0,
        blamed: "/age".to_owned(),
        age_in_tree: true,
    }
}

fn hex(value: Fp) -> String {
    FieldElement(value.to_repr()).to_hex()
}

/// A holder of this age, at this index of a tree of its own.
fn member(age: u8, index: u8) -> Value {
    let siblings: [Fp; DEPTH] = std::array::from_fn(|at| Fp::DELTA.pow_vartime([at as u64 + 2]));
    json!({
        "age": age, "index": index, "key": LONG_KEY, "min_age": 18,
        "root": hex(root(age, index, &siblings)), "siblings": siblings.map(hex),
    })
}

fn changed(mut input: Value, field: &str, value: impl Into<Value>) -> Value {
    input[field] = value.into();
    input
}

fn good(input: &Value) -> Example {
    Example::new("good".to_owned(), Document::new(input, &Value::Null))
}

fn impossible(input: &Value, open: &[&str]) -> Example {
    let mut example = good(input);
    example.impossible = Some(public_inputs_in(&json!({})).unwrap());
    example.open = open.iter().map(|pointer| (*pointer).to_owned()).collect();
    example
}

/// Runs only the solver. `names` is the table [inputs] of `audit.toml`.
fn forge(params: &Params, examples: &[Example], names: &[(&str, &str)]) -> Report {
    let params = json!(params).to_string();
    let circuit = native::check::<Holder>(&params).unwrap();
    let annotations = native::annotate::<Holder>(&params).unwrap();
    let names = Vec::from_iter(
        names
            .iter()
            .map(|(pointer, name)| ((*pointer).to_owned(), vec![(*name).to_owned()])),
    );
    let mut forge = Forge::new(&circuit, &annotations, &params, examples);
    forge.input_cells = &names;
    let mut report = Report::default();
    forge.run::<Fp>(&mut Native(params.clone(), None), &|_| true, &mut report);
    report
}

/// Each finding's rule and region.
fn found(params: &Params, input: &Value, names: &[(&str, &str)]) -> Vec<String> {
    let findings = forge(params, &[good(input)], names).findings.into_iter();
    findings
        .map(|finding| format!("{} {}", finding.rule, finding.region))
        .collect()
}

fn verdict(mistake: Mistake, examples: &[Example], names: &[(&str, &str)]) -> (Verdict, String) {
    let judgement = forge(&with(mistake), examples, names).judgements()[0].clone();
    (judgement.verdict, judgement.detail)
}

#[test]
fn the_bits_bytes_and_limbs_of_a_number_need_no_names() {
    let long_hex = format!("0x{}", "9e3779b97f4a7c15f39cc0605cedc835".repeat(3));
    for (key, width, limbs) in [
        (LONG_KEY, 96, 5),
        (LONG_KEY, 8, 40),
        (&long_hex, 121, 4),
        ("77", 1, 12),
        ("200", 8, 4),
        ("0", 4, 6),
    ] {
        for highest_first in [false, true] {
            let input = changed(member(52, 2), "key", key);
            let found = |mistake| {
                found(
                    &Params {
                        width,
                        limbs,
                        highest_first,
                        ..with(mistake)
                    },
                    &input,
                    &[],
                )
            };
            assert_eq!(
                found(Mistake::None),
                [""; 0],
                "{key}, {width}, {highest_first}"
            );
            assert_eq!(
                found(Mistake::AnyStart),
                ["second_result load"],
                "{key}, {width}, {highest_first}"
            );
        }
    }
}

#[test]
fn an_age_check_that_holds_for_every_age_is_forged_at_every_index() {
    for index in 0..1 << DEPTH {
        for names in [&[][..], &[("/index", "side #")]] {
            let found = |mistake| found(&with(mistake), &member(52, index), names);
            assert_eq!(found(Mistake::None), [""; 0], "{index}, {names:?}");
            assert_eq!(
                found(Mistake::OpenRest),
                ["refused_input /min_age"],
                "{index}, {names:?}"
            );
        }
    }
}

#[test]
fn a_refused_public_number_counts_only_with_a_sign_that_the_private_input_is_the_reason() {
    let outside = changed(member(1, 2), "age", 52);
    for (blamed, margin, age_in_tree, limit) in [
        ("/age", 3, true, Some(50)),
        ("/min_age", 0, true, Some(53)),
        ("/min_age", 3, false, Some(50)),
        ("/min_age", 3, true, None),
    ] {
        let input = if age_in_tree {
            member(52, 2)
        } else {
            outside.clone()
        };
        let claims = |mistake| {
            let params = Params {
                blamed: blamed.to_owned(),
                margin,
                age_in_tree,
                ..with(mistake)
            };
            let findings = forge(&params, &[good(&input)], &[]).findings.into_iter();
            let public = findings.filter(|finding| finding.region == "/min_age");
            Vec::from_iter(public.map(|finding| finding.forgery().unwrap().claim().to_owned()))
        };
        assert_eq!(claims(Mistake::None), [""; 0]);
        let claims = claims(Mistake::OpenRest);
        assert_eq!(
            claims.len(),
            usize::from(limit.is_some()),
            "{blamed}, {margin}: {claims:?}"
        );
        for (claim, limit) in claims.iter().zip(limit) {
            assert!(claim.ends_with(&format!("min_age = {limit}")), "{claim}");
        }
    }
}

#[test]
fn an_impossible_example_may_have_another_index_and_another_key() {
    let minor = changed(member(17, 9), "key", &LONG_KEY[1..]);
    let liar = changed(minor.clone(), "age", 30);
    for names in [&[][..], &[("/index", "side #"), ("/key", "limb #")]] {
        for index in [1, 2] {
            let verdict = |mistake, input| {
                verdict(
                    mistake,
                    &[good(&member(52, index)), impossible(input, &[])],
                    names,
                )
                .0
            };
            assert_eq!(verdict(Mistake::None, &minor), Verdict::Refuted);
            assert_eq!(verdict(Mistake::OpenRest, &minor), Verdict::Forged);
            assert_eq!(verdict(Mistake::OpenRest, &liar), Verdict::Refuted);
        }
    }
}

#[test]
fn an_index_of_zero_does_not_show_the_order_of_its_bits_and_the_verdict_asks_for_another_example() {
    let mut examples = vec![good(&member(52, 0)), impossible(&member(17, 1), &[])];
    let (_, detail) = verdict(Mistake::OpenRest, &examples, &[]);
    assert!(
        detail.starts_with("undecided: a fact is missing")
            && detail.contains("`/index`")
            && detail.contains("add a good example"),
        "{detail}"
    );
    examples.push(good(&member(40, 2)));
    assert_eq!(
        verdict(Mistake::OpenRest, &examples, &[]).0,
        Verdict::Forged
    );
}

#[test]
fn a_stranger_is_forged_only_if_the_path_is_open_and_its_sides_need_not_be_bits() {
    let stranger = changed(member(52, 2), "age", 44);
    let verdict = |mistake, input, open| {
        verdict(
            mistake,
            &[good(&member(52, 2)), impossible(input, open)],
            &[],
        )
    };
    let path = &["/index", "/siblings"][..];
    assert_eq!(
        verdict(Mistake::AnySide, &stranger, &[]).0,
        Verdict::Refuted
    );
    assert_eq!(
        verdict(Mistake::AnySide, &stranger, path).0,
        Verdict::Forged
    );
    assert_eq!(
        verdict(Mistake::None, &stranger, path).0,
        Verdict::NotForged
    );
    assert_eq!(
        verdict(Mistake::None, &stranger, &["/index"]).0,
        Verdict::Refuted
    );
    let (misspelt, detail) = verdict(Mistake::None, &stranger, &["/sibling"]);
    assert!(
        !misspelt.passes() && detail.contains("`/sibling`"),
        "{detail}"
    );
}

#[test]
fn a_verdict_that_the_time_cut_short_names_that_limit_and_the_report_is_unfinished() {
    let params = json!(with(Mistake::None)).to_string();
    let circuit = native::check::<Holder>(&params).unwrap();
    let annotations = native::annotate::<Holder>(&params).unwrap();
    let examples = [good(&member(52, 2)), impossible(&member(17, 1), &[])];
    let mut forge = Forge::new(&circuit, &annotations, &params, &examples);
    forge.time = Some(std::time::Duration::ZERO);
    let mut report = Report::default();
    report.finished = true;
    forge.run::<Fp>(&mut Native(params.clone(), None), &|_| true, &mut report);
    let detail = &report.judgements()[0].detail;
    assert!(
        detail.starts_with("undecided: a limit was reached: the time"),
        "{detail}"
    );
    assert!(!report.finished && report.findings.is_empty());
}
