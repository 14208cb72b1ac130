//! A ported crate may use a little of the system, and the answers come from inside the component.

use std::fs;

use aureole_tests::{Node, Options};

use crate::ports::{HALO2, run, team};

/// Ends the crate's source. The circuit's constant is `offset()`, and its constructor calls `look_at`.
const USES: &str = r#"
fn offset() -> u64 {
    println!("laying out");
    std::env::set_var("OWN", "2");
    assert!(std::env::var("HOME").is_err() && std::fs::read("Cargo.toml").is_err());
    let variables: std::collections::HashMap<_, _> = std::env::vars().collect();
    variables.values().map(|value| value.parse::<u64>().unwrap()).sum()
}

fn look_at(secret: F) {
    let timer = std::time::Instant::now();
    std::thread::sleep(std::time::Duration::from_secs(3600));
    let secret = (0..16).find(|number| F::from(*number) == secret).unwrap();
    eprintln!("the secret is {secret}, after {:?}", timer.elapsed());
    match secret {
        1 => getrandom::getrandom(&mut [0; 16]).unwrap(),
        2 => alert("proving"),
        3 => {
            std::io::Write::write_all(&mut std::io::stdout(), b"\xff\x1b[2J\n").unwrap();
            (0..1_100_000).for_each(|_| println!("a flood of lines"));
            panic!("after the flood");
        }
        _ => {}
    }
}

#[wasm_bindgen::prelude::wasm_bindgen]
extern "C" {
    fn alert(text: &str);
}

#[wasm_bindgen::prelude::wasm_bindgen]
pub fn prove(input: &str) -> String {
    format!("only for browsers: {input}")
}
"#;

#[test]
fn variables_timers_and_printing_work_and_only_the_author_sees_the_lines() -> anyhow::Result<()> {
    // Later releases of wasm-bindgen leave out their imports and exports for this target by themselves.
    let author = team(&format!(
        "{HALO2}wasm-bindgen = \"=0.2.92\"\ngetrandom = {{ version = \"0.2\", features = [\"js\"] }}\n"
    ))?;
    let source = "team/acme/src/lib.rs";
    author.edit(source, "F::from(5)", "F::from(offset())")?;
    author.edit(source, "Self(Some(", "look_at(secret); Self(Some(")?;
    author.append(source, USES)?;
    fs::create_dir(author.path().join("team/.cargo"))?;
    author.write("team/.cargo/config.toml", "[env]\nOF_WORKSPACE = \"3\"\n")?;
    run(&author, "team", "aureole plugin new port --from acme")?;
    run(&author, ".", "aureole plugin build team/port -o port.wasm")?;
    let component = fs::read(author.path().join("port.wasm"))?;
    for absent in ["wasi_snapshot", "only for browsers", "target/guest"] {
        assert!(
            !String::from_utf8_lossy(&component).contains(absent),
            "{absent}"
        );
    }

    for (secret, code, texts) in [
        (
            1,
            1,
            &["plugin: the secret is 1", "asks for random bytes"][..],
        ),
        (2, 1, &["plugin.trap", "wasm-bindgen"]),
        (
            3,
            1,
            &[
                "plugin: \u{fffd}[2J\n",
                "the rest is left out",
                "after the flood",
            ],
        ),
        (
            7,
            0,
            &[
                "plugin: laying out\n",
                "plugin: the secret is 7, after 1ms\n",
            ],
        ),
    ] {
        author.write(
            "input.json",
            &format!(r#"{{"secret": "{secret}", "result": "54"}}"#),
        )?;
        let ran = author.run(&[
            "plugin",
            "prove",
            "port.wasm",
            "--input",
            "input.json",
            "-o",
            "local",
        ])?;
        let is_said = texts.iter().all(|text| ran.stderr.contains(text));
        assert!(ran.code == Some(code) && is_said, "{}", ran.stderr);
    }

    let node = Node::start_with(Options {
        log: "info",
        ..Options::default()
    })?;
    for command in [
        "plugin upload port.wasm",
        "prove port --input input.json -o remote",
    ] {
        run(
            &author,
            ".",
            &format!("aureole --url {} {command}", node.url()),
        )?;
    }
    let log = node.log()?;
    assert!(
        log.contains("INFO") && !log.contains("laying out") && !log.contains("the secret is"),
        "{log}"
    );
    Ok(())
}
