//! Which documents the strict reader accepts and refuses.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

use serde_json::{Value, json};

use super::{DEPTH_MAX, Step, VALUES_MAX, read, read_metered, typed};
use crate::{
    Problem,
    codes::json,
    rest::{BatchRequest, Sharing, TaskRequest, TenantRequest},
};

fn refusal(text: &str) -> Problem {
    read(text.as_bytes()).unwrap_err()
}

fn misfit(value: Value) -> Problem {
    typed::<TaskRequest>(value).unwrap_err()
}

#[test]
fn a_plain_document_reads_as_serde_json_reads_it() {
    let text = r#"{"a":[1,-2,0.5,"é\n\u0000",true,false,null,{}],"b":18446744073709551615,"":[]}"#;
    assert_eq!(
        read(text.as_bytes()).unwrap(),
        serde_json::from_str::<Value>(text).unwrap()
    );
}

#[test]
fn invalid_json_is_a_syntax_error_with_its_line() {
    for text in [
        "",
        " ",
        "{",
        "[1,",
        "{\"a\":1} x",
        "{}{}",
        "nul",
        "{'a':1}",
        "[1,]",
        "NaN",
        "01",
        "+1",
        "\"\\ud800\"",
        "\"\n\"",
        "{\"a\"}",
        "//",
        "[\u{a0}]",
    ] {
        let problem = refusal(text);
        assert_eq!(problem.code(), "json.syntax", "{text:?}");
        assert!(problem.detail().contains("line 1") || problem.detail().contains("line 2"));
    }
}

#[test]
fn a_byte_order_mark_is_skipped_and_bytes_that_are_no_utf8_are_named() {
    let problem = read(b"{\"a\":\"\xff\"}").unwrap_err();
    assert!(problem.is(json::ENCODING));
    assert_eq!(problem.detail(), "byte 6 is not UTF-8");
    assert_eq!(read(b"\xef\xbb\xbf{}\r\n").unwrap(), json!({}));
    assert!(read(b"{\0}\0").unwrap_err().is(json::SYNTAX));
    for wide in [b"\xff\xfe{\0}\0", b"\xfe\xff\0{\0}"] {
        let problem = read(wide).unwrap_err();
        assert!(problem.is(json::ENCODING));
        assert!(problem.detail().contains("UTF-16"), "{problem}");
    }
}

#[test]
fn a_key_that_stands_twice_is_refused_with_its_path() {
    let problem = refusal(r#"{"a":[{},{"x/y":1,"b":2,"x/y":1}]}"#);
    assert!(problem.is(json::DUPLICATE_KEY));
    assert_eq!(problem.path(), Some("/a/1/x~1y"));
    // An escaped spelling is the same key.
    assert!(refusal(r#"{"a":1,"\u0061":2}"#).is(json::DUPLICATE_KEY));
}

#[test]
fn nesting_is_taken_to_its_limit_and_no_further() {
    let nested = |depth: usize| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
    let max = DEPTH_MAX as usize;
    assert!(read(nested(max).as_bytes()).is_ok());
    assert!(refusal(&nested(max + 1)).is(json::DEPTH));
    assert!(refusal(&"[".repeat(100_000)).is(json::DEPTH));
    assert!(refusal(&"{\"a\":".repeat(100_000)).is(json::DEPTH));
}

#[test]
fn a_document_of_too_many_values_is_refused() {
    let zeros = |count: usize| format!("[{}]", vec!["0"; count].join(","));
    let max = VALUES_MAX as usize;
    assert!(read(zeros(max - 1).as_bytes()).is_ok());
    assert!(refusal(&zeros(max)).is(json::SIZE));
}

#[test]
fn a_number_that_would_lose_digits_is_refused_with_its_path() {
    for text in [
        "18446744073709551616",
        "-9223372036854775809",
        "1e20",
        "9007199254740992.0",
    ] {
        let problem = refusal(&format!("{{\"value\":{text}}}"));
        assert!(problem.is(json::NUMBER), "{text}");
        assert_eq!(problem.path(), Some("/value"), "{text}");
    }
    assert!(refusal("1e400").is(json::NUMBER));
}

#[test]
fn a_fraction_that_a_float_would_round_is_refused_with_its_path() {
    for text in [
        "99.999999999999999999",
        "100.000000000000000001",
        "-0.99999999999999999",
        "4503599627370496.5",
        "9.9999999999999999999e1",
        "99999999999999999999e-18",
        "0.5000000000000000000001",
        "1e-400",
        "1e-99999999999999999999",
    ] {
        let problem = refusal(&format!("{{\"value\":{text}}}"));
        assert!(problem.is(json::NUMBER), "{text}");
        assert_eq!(problem.path(), Some("/value"), "{text}");
    }
}

#[test]
fn a_float_is_taken_as_programs_print_it() {
    for value in [0.1, -99.5, 0.1 + 0.2, 1e-7, 5e-324, 99.999_999_999_999_99] {
        for text in [
            format!("{value}"),
            format!("{value:e}"),
            format!("{value:.16e}"),
        ] {
            assert_eq!(read(text.as_bytes()).unwrap(), json!(value), "{text}");
        }
    }
}

#[test]
fn each_number_is_judged_by_its_own_digits() {
    let text = r#"{"1.5\"2": "3e4\\", "a": [true, -7, 2.0, false, 8, 0.25, "9"], "b": 1E2}"#;
    let expected = json!({"1.5\"2": "3e4\\", "a": [true, -7, 2, false, 8, 0.25, "9"], "b": 100});
    assert_eq!(read(text.as_bytes()).unwrap(), expected);
    let problem = refusal(r#"["1.0", 1, 1.0, 1.00000000000000000001, 1.0]"#);
    assert_eq!(problem.path(), Some("/3"));
}

#[test]
fn whole_numbers_of_64_bits_keep_every_digit() {
    for text in [
        "9007199254740993",
        "18446744073709551615",
        "-9223372036854775808",
    ] {
        assert_eq!(read(text.as_bytes()).unwrap().to_string(), text);
    }
}

#[test]
fn a_whole_number_is_an_integer_however_it_is_written() {
    for (text, number) in [
        ("5.0", "5"),
        ("-5.00", "-5"),
        ("5e0", "5"),
        ("1.5E1", "15"),
        ("-0.0", "0"),
        ("0e99999999999999999999", "0"),
        ("100.000000000000000000", "100"),
        ("0.000000000000000000000125e+24", "125"),
        ("9007199254740991.0", "9007199254740991"),
        ("0.5", "0.5"),
    ] {
        assert_eq!(read(text.as_bytes()).unwrap().to_string(), number, "{text}");
    }
}

#[test]
fn a_type_error_names_the_field_and_its_path() {
    let unknown = misfit(json!({"plugin": "merkle", "input": 1, "prio": 1}));
    assert!(unknown.is(json::UNKNOWN_FIELD), "{unknown}");
    assert_eq!(unknown.path(), Some("/prio"));
    assert!(unknown.detail().contains("`priority`"), "{unknown}");

    let missing = misfit(json!({"plugin": "merkle"}));
    assert!(missing.is(json::MISSING_FIELD), "{missing}");
    assert!(missing.detail().contains("`input`"), "{missing}");

    let wrong = misfit(json!({"plugin": "merkle", "input": 1, "priority": "high"}));
    assert!(wrong.is(json::TYPE), "{wrong}");
    assert_eq!(wrong.path(), Some("/priority"));

    let form = misfit(json!({"plugin": "../etc", "input": 1}));
    assert!(form.is(json::TYPE), "{form}");
    assert_eq!(form.path(), Some("/plugin"));
}

#[test]
fn a_request_must_be_a_json_object() {
    for value in [json!(null), json!([]), json!("x"), json!(1)] {
        let problem = misfit(value);
        assert!(
            problem.is(json::TYPE) || problem.is(json::MISSING_FIELD),
            "{problem}"
        );
    }
}

#[test]
fn an_array_is_refused_in_place_of_an_object_at_any_depth() {
    let batch: Result<BatchRequest, _> = typed(json!({"tasks": [[null, "merkle", null, 1]]}));
    let problem = batch.unwrap_err();
    assert!(problem.is(json::TYPE), "{problem}");
    assert_eq!(problem.path(), Some("/tasks/0"));
    let tenant: Result<TenantRequest, _> = typed(json!({"quotas": [null, null]}));
    let problem = tenant.unwrap_err();
    assert!(problem.is(json::TYPE), "{problem}");
    assert_eq!(problem.path(), Some("/quotas"));
    let whole: TenantRequest = typed(json!({"quotas": {"live_tasks": 7}})).unwrap();
    assert_eq!(whole.quotas.unwrap().live_tasks, Some(7));
}

#[test]
fn only_shared_visibility_takes_a_list_of_tenants() {
    let shared: Sharing = typed(json!({"visibility": "shared", "with": ["acme"]})).unwrap();
    let with = vec!["acme".to_owned()];
    assert_eq!(shared, Sharing::Shared { with });
    let private: Sharing = typed(json!({"visibility": "private"})).unwrap();
    assert_eq!(private, Sharing::Private);
    let public: Sharing = typed(json!({"visibility": "public"})).unwrap();
    assert_eq!(public, Sharing::Public);
    for (wrong, code) in [
        (json!({"visibility": "shared"}), json::MISSING_FIELD),
        (json!({"with": ["acme"]}), json::MISSING_FIELD),
        (
            json!({"visibility": "public", "with": ["acme"]}),
            json::UNKNOWN_FIELD,
        ),
        (
            json!({"visibility": "private", "until": 1}),
            json::UNKNOWN_FIELD,
        ),
        (json!({"visibility": "secret"}), json::TYPE),
    ] {
        let refused = typed::<Sharing>(wrong).unwrap_err();
        assert!(refused.is(code), "{refused}");
    }
}

/// The text that is left in place of a whole document.
fn canonical(text: &str) -> Result<Value, Problem> {
    read_metered(text.as_bytes(), Some(&[]), &|_| Ok(()))
}

#[test]
fn a_text_is_what_its_value_prints_and_is_refused_for_the_same_faults() {
    let many_keys = Vec::from_iter((0..40).rev().map(|key| format!("\"{key}\":[{key}]")));
    for text in [
        " [ 1 , -2, 5.0, 1e15, -0, 0.5, 1e-7, true, null, [], {}, \",\" ] ",
        r#"{"b":{"z":1,"\u0061":[{"y":2.0,"x":"é\n\/\u0000"}]},"a\"":"","":{},"a":18446744073709551615}"#,
        &format!("{{{}}}", many_keys.join(",")),
        r#"{"a":[1,{"y":1,"\u0079":2}]}"#,
        "[1,[2,99.999999999999999999]]",
        "[1,]",
        &"[".repeat(DEPTH_MAX as usize + 1),
        &format!("[{}0]", "0,".repeat(VALUES_MAX as usize)),
    ] {
        let printed = read(text.as_bytes()).map(|value| Value::from(value.to_string()));
        assert_eq!(canonical(text), printed, "{text:.80}");
    }
}

#[test]
fn only_the_values_at_the_given_path_stay_text() {
    let path = [Step::Key("tasks"), Step::Each, Step::Key("input")];
    let text = br#"{"input":[1],"tasks":[{"input":[2.0],"params":{"input":[3]}},{"input":"a"}]}"#;
    assert_eq!(
        read_metered(text, Some(&path), &|_| Ok(())).unwrap(),
        json!({"input": [1], "tasks": [{"input": "[2]", "params": {"input": [3]}}, {"input": "\"a\""}]})
    );
}
