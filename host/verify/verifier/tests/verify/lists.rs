//! Lists of keys and of expected values.

use aureole_verify::{Computed, OneOf, ReasonCode, Recipient, Trust, Verdict, verify};

use crate::vector;

fn with_keys(keys: &[&str]) -> Recipient {
    Recipient {
        keys: Some(keys.iter().map(|&key| key.to_owned()).collect()),
        ..Recipient::default()
    }
}

fn with_lists(lists: &[&str]) -> Recipient {
    Recipient {
        one_of: lists.iter().map(|list| list.parse().unwrap()).collect(),
        ..Recipient::default()
    }
}

fn judge(name: &str, recipient: &Recipient) -> Verdict {
    verify(&vector(name), recipient, &Computed).unwrap()
}

#[test]
fn a_proof_passes_under_any_listed_key_and_the_verdict_names_that_key() {
    let [old, new] = ["range", "look-alike-range"].map(|name| vector(name).key_digest);
    let both = with_keys(&[&old, &new]);
    for (name, key) in [("range", &old), ("look-alike-range", &new)] {
        let verdict = judge(name, &both);
        assert!(verdict.holds());
        assert_eq!((verdict.trust, &verdict.key_digest), (Trust::Named, key));
    }
    let first_party = judge("merkle", &both).reason.unwrap();
    assert_eq!(first_party.code, ReasonCode::OtherKey);

    let mut disguised = vector("look-alike-range");
    disguised.key_digest = old;
    let verdict = verify(&disguised, &both, &Computed).unwrap();
    assert_eq!(verdict.reason.unwrap().code, ReasonCode::KeyDigest);
}

#[test]
fn a_public_input_needs_one_of_the_listed_values_and_the_verdict_names_it() {
    let verdict = judge("range", &with_lists(&["lo=17|0x12|19", "hi=99"]));
    assert!(verdict.holds());
    let matched = ["lo=0x12", "hi=99"].map(|text| text.parse().unwrap());
    assert_eq!(verdict.expected, matched);
    assert!(judge("together", &with_lists(&["lo=17|18"])).holds());
    for unmet in [&["lo=17|19"][..], &["lo=18", "hi=1|2"], &["low=18|19"]] {
        let verdict = judge("range", &with_lists(unmet));
        assert_eq!(verdict.reason.unwrap().code, ReasonCode::Expectation);
        assert!(verdict.expected.is_empty());
    }
    assert!(!judge("look-alike-range", &with_lists(&["lo=18|99"])).holds());
}

#[test]
fn the_rows_of_a_public_input_are_not_a_list_of_values() {
    let verdict = judge("liabilities", &Recipient::default());
    let mut inputs = verdict.inputs[0].iter();
    let wide = inputs.find(|input| input.hex.len() > 1).unwrap();
    let (name, rows) = (&wide.name, wide.hex.join(","));
    let other = vec!["0x1"; wide.hex.len()].join(",");
    let holds = |list: String| {
        !judge("liabilities", &with_lists(&[&list]))
            .expected
            .is_empty()
    };
    assert!(holds(format!("{name}={other}|{rows}")));
    assert!(!holds(format!("{name}={}", wide.hex.join("|"))));
}

#[test]
fn an_empty_or_malformed_list_is_an_error_even_for_a_good_proof() {
    let key = vector("range").key_digest;
    let mut empty = Recipient::default();
    empty.one_of.push(OneOf {
        name: "lo".to_owned(),
        values: Vec::new(),
    });
    let mut twice = with_keys(&[&key]);
    twice.key = Some(key.clone());
    for (recipient, fault) in [
        (with_keys(&[]), "list of keys is empty"),
        (with_keys(&[&key, "adult"]), "in place of `adult`"),
        (twice, "not both"),
        (empty, "list of values for `lo` is empty"),
        (with_lists(&["lo=18|"]), "value 2 of the list for `lo`"),
        (with_lists(&["lo=18|much"]), "not a number"),
        (with_lists(&["lo=18", "lo=19"]), "two lists"),
    ] {
        let error = verify(&vector("range"), &recipient, &Computed).unwrap_err();
        assert!(error.to_string().contains(fault), "{error}");
    }
    assert!("lo=".parse::<OneOf>().is_err());
}
