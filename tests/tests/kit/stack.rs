//! A plugin has the stack of a native main thread, and an overflow is named.

use crate::author::Author;

#[test]
fn a_table_that_fits_a_native_stack_fits_the_plugins_and_an_overflow_names_the_setting()
-> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    author.write("input.json", r#"{"factors": [2, 3, 5]}"#)?;
    let path = author.path().join("circles/src/plugin.rs");
    let source = std::fs::read_to_string(path)?;
    let head = source
        .lines()
        .find(|line| line.contains("fn assign("))
        .unwrap_or_default();
    let table = "std::hint::black_box(&mut [0u8; 3 << 20]);";
    author.edit("circles/src/plugin.rs", head, &format!("{head}\n{table}"))?;
    let prove = |out| {
        author.run(&[
            "plugin",
            "prove",
            "circles",
            "--input",
            "input.json",
            "-o",
            out,
        ])
    };
    prove("first")?.text()?;

    author.edit("circles/Cargo.toml", "stack-mib = 8", "stack-mib = 2")?;
    let said = prove("second")?.stderr;
    assert!(
        said.contains("plugin.stack_overflow")
            && said.contains("2097152 bytes")
            && said.contains("raise `stack-mib`"),
        "{said}"
    );

    author.edit("circles/Cargo.toml", "stack-mib = 2", "stack-mib = 0")?;
    let said = prove("third")?.stderr;
    assert!(said.contains("from 1 to 128"), "{said}");
    Ok(())
}
