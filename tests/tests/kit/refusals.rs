//! What the kit refuses, and that it says what to do.

use std::os::unix::fs::PermissionsExt as _;

use aureole_tests::{binary, fixture, plugin_path};

use crate::author::{Author, ran};

fn refusal(author: &Author, arguments: &[&str]) -> anyhow::Result<String> {
    let ran = author.run(arguments)?;
    assert_eq!(ran.code, Some(1), "{}", ran.stdout);
    Ok(ran.stderr)
}

#[test]
fn an_invalid_plugin_name_creates_no_files() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let said = refusal(&author, &["plugin", "new", "My_Plugin"])?;
    assert!(said.contains("lower-case letters"), "{said}");
    assert_eq!(author.path().read_dir()?.count(), 0);
    Ok(())
}

#[test]
fn a_folder_that_is_there_is_left_alone() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    let said = refusal(&author, &["plugin", "new", "circles"])?;
    assert!(said.contains("is there already"), "{said}");
    Ok(())
}

#[test]
fn an_invalid_sdk_path_is_refused_before_anything_is_written() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let said = refusal(&author, &["plugin", "new", "circles", "--sdk", "/tmp"])?;
    assert!(said.contains("not an Aureole checkout"), "{said}");
    assert!(!author.path().join("circles").exists());
    Ok(())
}

#[test]
fn a_folder_without_a_plugin_is_refused_with_what_is_missing() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    let said = refusal(&author, &["plugin", "build", "."])?;
    assert!(said.contains("Cargo.toml"), "{said}");
    author.edit(
        "circles/Cargo.toml",
        "crate-type = [\"rlib\", \"cdylib\"]",
        "",
    )?;
    let said = refusal(&author, &["plugin", "build", "circles"])?;
    assert!(said.contains("cdylib"), "{said}");
    Ok(())
}

#[test]
fn a_crate_that_exports_nothing_is_refused_with_the_macro_it_lacks() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    author.edit(
        "circles/src/plugin.rs",
        "aureole_sdk::export!(ProductPlugin);",
        "",
    )?;
    let said = refusal(&author, &["plugin", "build", "circles"])?;
    assert!(said.contains("aureole_sdk::export!"), "{said}");
    Ok(())
}

#[test]
fn wide_arithmetic_is_refused_from_a_compiler_that_can_get_it_wrong() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    author.write(
        "Cargo.toml",
        "[package]\nname = 'wide'\nedition = '2024'\n[lib]\npath = 'lib.rs'\ncrate-type = ['cdylib']",
    )?;
    author.write(
        "lib.rs",
        r#"#![feature(wasm_target_feature)]
        #[target_feature(enable = "wide-arithmetic")]
        #[unsafe(no_mangle)]
        extern "C" fn high(a: u64, b: u64) -> u64 { (a as u128 * b as u128 >> 64) as u64 }"#,
    )?;
    // The build knows an old LLVM only by this line, so the test needs no second toolchain.
    author.write(
        "rustc",
        r#"#!/bin/sh
        PATH=$REAL_PATH
        [ "$1" = -vV ] || exec rustc "$@"
        rustc -vV | sed 's/^LLVM version: .*/LLVM version: 22.1.2/'"#,
    )?;
    let rustc = author.path().join("rustc");
    std::fs::set_permissions(rustc, std::fs::Permissions::from_mode(0o755))?;
    let path = std::env::var("PATH")?;
    let mut build = author.program(&binary()?)?;
    build
        .args(["plugin", "build", "."])
        .env("PATH", format!("{}:{path}", author.path().display()))
        .env("REAL_PATH", path)
        .env_remove("CARGO_TARGET_DIR");
    let built = ran(&mut build)?;
    assert_eq!(built.code, Some(1));
    assert!(built.stderr.contains("LLVM before 23"), "{built:?}");
    Ok(())
}

#[test]
fn a_check_ends_at_the_refusal_with_its_code_and_what_to_do() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    author.write("module.wasm", "\0asm\u{1}\0\0\0")?;
    let checked = author.run(&["plugin", "check", "module.wasm"])?;
    assert_eq!(checked.code, Some(1));
    for word in [
        "REFUSED",
        "plugin.not_component",
        "what to do",
        "refuses it",
    ] {
        assert!(
            checked.stdout.contains(word),
            "no {word:?} in {}",
            checked.stdout
        );
    }
    let document = author.json(&["plugin", "check", "module.wasm"])?;
    assert_eq!(document["ok"], false);
    assert_eq!(document["steps"][0]["code"], "plugin.not_component");
    Ok(())
}

#[test]
fn an_author_is_told_the_cure_for_each_usual_mistake() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    let squared =
        "meta.create_gate(\"twice\", |it| [it.query_selector(step) * it.query_selector(step)]);";
    for (file, right, wrong, cure) in [
        ("plugin", "K::Auto", "K::Fixed(2)", "return `K::Auto`"),
        (
            "circuit",
            "meta.enable_equality(public);",
            "/* no equality */",
            "Call `meta.enable_equality`",
        ),
        (
            "circuit",
            "meta.enable_constant(constants);",
            "/* no constants */",
            "Call `meta.enable_constant`",
        ),
        (
            "circuit",
            "Constraints::with_selector(on, [(\"running * factor = below\", here * factor - below)])",
            "vec![on * here * factor - below]",
            "with parentheses",
        ),
        (
            "circuit",
            "let step = meta.selector();",
            &format!("let step = meta.selector(); {squared}"),
            "complex_selector",
        ),
    ] {
        let file = format!("circles/src/{file}.rs");
        author.edit(&file, right, wrong)?;
        let checked = author.run(&["plugin", "check", "circles"])?;
        let said = checked.stdout + &checked.stderr;
        assert!(
            said.contains(cure) && !said.contains("the plugin's author"),
            "{said}"
        );
        author.edit(&file, wrong, right)?;
    }
    Ok(())
}

#[test]
fn a_broken_constraint_names_its_cell_that_is_assigned_twice() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    author.edit(
        "circles/src/circuit.rs",
        "config.factor, row,",
        "config.factor, 0,",
    )?;
    let said = author.run(&["plugin", "test", "circles"])?.stdout;
    for words in [
        "advice column 1, row 0 is assigned twice, last as `factor 2`",
        "its own offset",
    ] {
        assert!(said.contains(words), "{said}");
    }
    Ok(())
}

#[test]
fn a_check_of_parameters_refuses_them_where_a_node_would() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    author.write("params.json", r#"{"depth": 33}"#)?;
    let file = plugin_path("merkle")?.display().to_string();
    let document = author.json(&["plugin", "check", &file, "--params", "params.json"])?;
    let last = document["steps"]
        .as_array()
        .and_then(|steps| steps.last())
        .cloned();
    let last = last.unwrap_or_default();
    assert_eq!(
        (&last["code"], &last["path"]),
        (&"params.schema".into(), &"/depth".into()),
        "{last}"
    );
    Ok(())
}

#[test]
fn a_circuit_above_a_nodes_largest_k_is_refused_with_the_setting_that_raises_it()
-> anyhow::Result<()> {
    let author = Author::new(None)?;
    std::fs::write(author.path().join("workload.wasm"), fixture("workload")?)?;
    // Its circuit has k = 6.
    let checked = author.run(&["plugin", "check", "workload.wasm", "--k-max", "5"])?;
    assert_eq!(checked.code, Some(1), "{}", checked.stdout);
    for word in ["ir.k", "`k_max` in [limits]", "--k-max"] {
        let stdout = &checked.stdout;
        assert!(stdout.contains(word), "no {word:?} in {stdout}");
    }
    author.run(&["plugin", "check", "workload.wasm"])?.text()?;
    Ok(())
}

#[test]
fn a_plugin_that_fails_the_check_is_not_published() -> anyhow::Result<()> {
    // No node is there: it is not even asked.
    let author = Author::new(Some("http://127.0.0.1:9"))?;
    author.write("module.wasm", "\0asm\u{1}\0\0\0")?;
    let said = refusal(&author, &["plugin", "publish", "module.wasm"])?;
    assert!(
        said.contains("a node would refuse the plugin: plugin.not_component"),
        "{said}"
    );
    assert!(said.contains("what to do"), "{said}");
    Ok(())
}

/// Runs examples against the fixture `workload`, which have to fail with these words.
fn fails_with(examples: &str, words: &[&str]) -> anyhow::Result<()> {
    let author = Author::new(None)?;
    std::fs::write(author.path().join("workload.wasm"), fixture("workload")?)?;
    author.write("aureole-tests.json", examples)?;
    let tested = author.run(&["plugin", "test", "workload.wasm"])?;
    assert_eq!(tested.code, Some(1), "{}", tested.stderr);
    for word in words {
        let stdout = &tested.stdout;
        assert!(stdout.contains(word), "no {word:?} in {stdout}");
    }
    Ok(())
}

#[test]
fn an_example_that_comes_out_otherwise_fails_the_test() -> anyhow::Result<()> {
    fails_with(
        r#"[{"name": "no such field", "input": {"nothing": 1}, "expect": "proves"},
            {"name": "refused for another reason", "input": {"nothing": 1},
             "expect": {"refused": {"code": "input.invalid"}}}]"#,
        &[
            "FAILED",
            "input.schema",
            "expected: a proof",
            "0 of 2 examples",
        ],
    )
}

#[test]
fn an_example_that_breaks_the_circuit_is_told_the_gate_and_the_region() -> anyhow::Result<()> {
    fails_with(
        r#"{"name": "a wrong cell", "input": {"start": 3, "mode": "unsatisfied"},
            "expect": "proves"}"#,
        &[
            "witness.unsatisfied",
            "gate 0 'squares'",
            "at squares offset 0",
        ],
    )
}

#[test]
fn an_example_that_makes_the_plugin_panic_is_told_the_panics_words() -> anyhow::Result<()> {
    fails_with(
        r#"{"name": "a panic", "input": {"start": 3, "mode": "panic"}, "expect": "proves"}"#,
        &["plugin.trap", "the input asked for it"],
    )
}

#[test]
fn a_crate_without_examples_is_told_how_to_write_one() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let file = plugin_path("preimage")?.display().to_string();
    let said = refusal(&author, &["plugin", "test", &file])?;
    assert!(said.contains("examples/NAME.json"), "{said}");
    Ok(())
}
