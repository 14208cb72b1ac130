//! What a recipient demands: expected values, the published ones, and a limit on the work.

use std::sync::{Arc, LazyLock};

use aureole_ipa::ParamsDir;
use aureole_ir::{CheckedCircuit, Circuit, Query, Selector};
use aureole_proof_file::{CircuitBytes, Presentation, ProofFile, Reading};
use aureole_verify::amount::{Fault, Written};
use aureole_verify::{
    Cause, Error, Options, Outcome, Parameters, PastaParams, Publication, Published, Recipient,
    Verdict, verify_with,
};
use serde_json::{Value, json};

use crate::vector;

/// Computes each set of parameters once.
struct Kept;

impl Parameters for Kept {
    fn pasta(&self, circuit: &CheckedCircuit) -> Result<Arc<PastaParams>, Cause> {
        static DIR: LazyLock<ParamsDir> = LazyLock::new(|| {
            ParamsDir::open(concat!(env!("CARGO_TARGET_TMPDIR"), "/demands")).unwrap()
        });
        Ok(DIR.get(circuit.shape().k)?)
    }
}

/// Semicolons separate the expectations.
fn judge(
    file: &ProofFile,
    named: bool,
    expect: &str,
    published: Option<&Value>,
) -> Result<Verdict, Error> {
    let recipient = Recipient {
        key: named.then(|| file.key_digest.clone()),
        expect: expect
            .split_terminator(';')
            .map(|it| it.parse().unwrap())
            .collect(),
        ..Recipient::default()
    };
    let mut options = Options::default();
    options.published = published.map(|it| it.to_string().parse().unwrap());
    verify_with(file, &recipient, &options, &Kept)
}

/// Whether the file has the expected values under its named key. `None` is the recipient's mistake.
fn passes(file: &ProofFile, expect: &str) -> Option<bool> {
    match judge(file, true, expect, None) {
        Err(Error::Recipient(_)) => None,
        verdict => Some(verdict.unwrap().outcome != Outcome::Invalid),
    }
}

fn shown(verdict: &Verdict, input: usize, name: &str) -> String {
    let found = verdict.inputs[input].iter().find(|it| it.name == name);
    found.unwrap().values[0].clone()
}

#[test]
fn an_unknown_key_meets_no_expectation() {
    let file = vector("look-alike-range");
    let verdict = judge(&file, false, "lo=99", None).unwrap();
    assert_eq!(verdict.outcome, Outcome::UnknownKey);
    assert!(!verdict.holds() && verdict.expected.is_empty());
    assert_eq!(passes(&file, "lo=99"), Some(true));
    assert_eq!(passes(&file, "lo=99ABC"), None);
}

#[test]
fn the_sender_does_not_choose_how_a_value_is_shown() {
    let mut file = vector("look-alike-range");
    let plain = shown(&judge(&file, true, "", None).unwrap(), 0, "lo");
    for reading in [Reading::Text, Reading::Time, Reading::Bytes] {
        file.presentation
            .public_inputs
            .insert("lo".to_owned(), reading);
        assert_eq!(
            shown(&judge(&file, true, "", None).unwrap(), 0, "lo"),
            plain
        );
    }
    assert_eq!(plain, "99");
}

#[test]
fn a_sender_cannot_take_back_what_the_recipients_own_plugin_requires() {
    let file = vector("look-alike-range");
    let schema = |compare| json!({"x-aureole": {"compare": compare}});
    let declared = schema(json!({"required": ["lo"], "together": [["lo", "hi"]]}));
    let hi = shown(&judge(&file, true, "", None).unwrap(), 0, "hi");
    for (schema, list, outcome) in [
        (&declared, None, Outcome::NotCompared),
        (&declared, Some("lo=99|98".to_owned()), Outcome::NotCompared),
        (
            &declared,
            Some(format!("lo,hi=98,{hi}|99,1")),
            Outcome::Invalid,
        ),
        (
            &declared,
            Some(format!("Lo,Hi=98,1|99,{hi}")),
            Outcome::Verified,
        ),
        (
            &schema(json!("lo")),
            Some("lo=99".to_owned()),
            Outcome::NotCompared,
        ),
    ] {
        let recipient = Recipient {
            one_of: list.iter().map(|it| it.parse().unwrap()).collect(),
            ..Recipient::default()
        };
        let mut options = Options::default();
        options.own_key = Some(file.key_digest.clone());
        options.own_presentation = Some(Presentation::of_schema(schema));
        let verdict = verify_with(&file, &recipient, &options, &Kept).unwrap();
        assert_eq!(verdict.outcome, outcome, "{list:?}: {:?}", verdict.reason);
    }
}

#[test]
fn an_amount_is_expected_in_whole_units_as_a_list_writes_it() {
    let file = vector("liabilities");
    for (expect, answer) in [
        (
            "balance=1250.5;balance=1,250.50;balance=1.250,50 €;balance=0x1e87a;account=ada@example.org",
            Some(true),
        ),
        ("balance=125050", Some(false)),
        ("balance=1250", Some(false)),
        ("balance=1250.501", Some(false)),
        ("account=ada@example.or", Some(false)),
        ("balance=1,250", None),
        ("root=0xg", None),
    ] {
        assert_eq!(passes(&file, expect), answer, "{expect}");
    }
}

#[test]
fn zeros_and_negative_exponents_are_read_exactly() {
    let units = |cell| Written::new(cell)?.units(None, 8);
    for (cell, digits) in [
        ("0E-18", "0"),
        ("-0.00", "0"),
        ("(0.00)", "0"),
        ("1E-8", "1"),
        ("1.234e-5", "1234"),
    ] {
        assert_eq!(units(cell).as_deref(), Ok(digits), "{cell}");
    }
    assert_eq!(units("-1E-8"), Err(Fault::Negative));
    assert_eq!(units("1E-9"), Err(Fault::Places(9)));
    assert_eq!(units("1E+9"), Err(Fault::Exponent));
}

#[test]
fn a_senders_reading_cannot_move_the_decimal_point() {
    let mut file = vector("look-alike-liabilities");
    file.presentation.public_inputs.clear();
    assert_eq!(passes(&file, "balance=169,022.66;decimals=2"), Some(true));
    assert_eq!(passes(&file, "balance=16902266.00"), Some(false));
    assert_eq!(passes(&file, "balance=16902266"), None);
}

#[test]
fn a_balance_must_be_of_the_published_list_under_a_known_key() {
    let file = vector("liabilities");
    let alone = judge(&file, false, "", None).unwrap();
    assert_eq!(alone.published, Some(Publication::NotCompared));
    assert_eq!(alone.outcome, Outcome::NotCompared);
    let [root, total] = ["root", "total"].map(|name| shown(&alone, 0, name));
    let with = |file, published| judge(file, false, "", Some(&published)).unwrap();
    let right = json!({"root": root, "total": total});
    assert_eq!(
        with(&file, right.clone()).published,
        Some(Publication::Matches)
    );
    let forged = vector("look-alike-liabilities");
    assert!(!with(&forged, right).holds());
    for other in [
        json!({"root": "0x1", "total": total}),
        json!({"root": root, "total": total.replace('.', "")}),
        json!({"root": root, "total": total, "date": "2027-03-31"}),
        json!({"assets": [{"asset": "BTC", "root": root, "total": total}]}),
        json!({"root": root, "last_index": 2}),
    ] {
        assert_eq!(with(&file, other).outcome, Outcome::Invalid);
    }
}

#[test]
fn each_asset_of_a_customers_file_is_compared_on_its_own() {
    let mut file = vector("assets");
    let verdict = judge(&file, false, "account=1001;date=2027-03-31", None).unwrap();
    let assets = [(0, "BTC"), (1, "ETH")].map(|(at, asset)| {
        json!({"asset": asset, "root": shown(&verdict, at, "root"), "total": shown(&verdict, at, "total")})
    });
    let mut published = json!({"date": "2027-03-31", "assets": assets});
    assert_eq!(verdict.outcome, Outcome::NotCompared);
    assert!(
        judge(&file, false, "balance=20 ETH;asset=ETH", Some(&published))
            .unwrap()
            .holds()
    );
    published["assets"][1]["root"] = "0x1".into();
    assert!(
        !judge(&file, false, "asset=BTC", Some(&published))
            .unwrap()
            .holds()
    );
    for unmet in [
        "asset=BTC;balance=20",
        "asset=ETH;balance=20 BTC",
        "asset=SOL",
    ] {
        assert_eq!(passes(&file, unmet), Some(false), "{unmet}");
    }
    assert_eq!(passes(&file, "balance=20"), None);
    file.attachment.as_mut().unwrap()["holdings"][1]["asset"] = "SOL".into();
    assert_eq!(passes(&file, ""), Some(false));
}

#[test]
fn a_published_file_with_two_totals_or_none_is_refused() {
    let tree = |asset| json!({"asset": asset, "root": "0x1", "total": "1"});
    for text in [
        json!({"root": "0x1"}).to_string(),
        json!({"assets": []}).to_string(),
        json!({"assets": [tree("BTC"), tree("btc")]}).to_string(),
        json!({"assets": [tree("BTC")], "root": "0x1", "total": "2"}).to_string(),
        r#"{"root": "0x1", "total": "1", "total": "2"}"#.to_owned(),
    ] {
        assert!(text.parse::<Published>().is_err(), "{text}");
    }
}

#[test]
fn a_small_file_is_refused_before_the_work_whatever_its_circuit_spends_it_on() {
    // The vector, k, and further fixed columns, selectors and rotations.
    for (name, k, fixed, selectors, rotations) in [
        ("range", 20, 0, 0, 0),
        ("range", 13, 400, 0, 0),
        ("range", 12, 0, 0, 1500),
        ("preimage-evm", 20, 0, 200, 0),
    ] {
        let mut file = vector(name);
        let mut circuit = Circuit::decode(&file.circuit.bytes().unwrap()).unwrap();
        circuit.k = k;
        let system = &mut circuit.constraint_system;
        system.fixed_columns += fixed;
        system.selectors.extend(vec![Selector::Simple; selectors]);
        system
            .advice_queries
            .extend((9..rotations).map(|rotation| Query {
                column: 0,
                rotation,
            }));
        file.circuit = CircuitBytes::plain(circuit.encode());
        let refusal = judge(&file, true, "", None);
        assert!(
            matches!(refusal, Err(Error::Work { .. })),
            "{name}, {k}: {refusal:?}"
        );
    }
}
