//! `cargo xtask bench sandbox`: large witnesses in the sandbox, beside native code.

use std::{fs, process::Command};

use anyhow::{bail, ensure};
use large_base::{Params, Work};
use large_pasta::Cubes;
use serde_json::{Value, json};

use crate::{Kind, Row, Run, SECRET, meter::timed, native, node, title};

const ROUNDS: usize = 3;

/// The least seconds of a witness on each side.
struct Times {
    native: f64,
    ours: f64,
}

pub fn table(rows: &[Row], run_of: impl Fn(&Row) -> Run) -> anyhow::Result<()> {
    println!(
        "{}",
        json!(["circuit", "sandbox, s", "native, s", "sandbox / native"])
    );
    let mut line = json!({"bench": "sandbox"});
    let mut show = |title: &str, kind: &str, Times { native, ours }| {
        let ratio = ours / native;
        println!(
            "{}",
            json!([
                title,
                format!("{ours:.2}"),
                format!("{native:.2}"),
                format!("**{ratio:.2}**")
            ])
        );
        line[kind] = json!(ratio.max(line[kind].as_f64().unwrap_or_default()));
    };
    for row @ &(name, k, kind) in rows {
        let run = run_of(row);
        let work = match kind {
            Kind::Base(work) => work,
            Kind::Aggregation => bail!("only `cargo xtask bench large` has the row {name}"),
            Kind::Pasta => {
                let natively = || {
                    let ((circuit, _), building) = timed(|| Cubes::new(k, SECRET));
                    native::over_pasta(&circuit, k)
                        .map(|(seconds, cells)| (building + seconds, cells))
                };
                show(
                    title(name),
                    "other",
                    by_turns(&run, "pasta", &json!({"k": k}), natively)?,
                );
                continue;
            }
        };
        let measure = |params: &Params| {
            by_turns(&run, "base", &json!(params), || {
                let (circuit, building) = timed(|| params.circuit(Some(SECRET)));
                native::over_bn254(&circuit, k).map(|(seconds, cells)| (building + seconds, cells))
            })
        };
        let plain = Params {
            work,
            k,
            pinning: None,
        };
        let pinning = Some(run.stock("pinning", || {
            let shape = plain.circuit(None);
            native::over_bn254(&shape, k)?;
            Ok((shape.config_params.clone(), shape.break_points()))
        })?);
        let kind = if matches!(work, Work::Chain(_)) {
            "other"
        } else {
            "ecc"
        };
        show(title(name), kind, measure(&Params { pinning, ..plain })?);
        if matches!(work, Work::Ecdsa(_)) {
            show(
                "the same in the stage `Mock`, on both sides",
                "mock",
                measure(&plain)?,
            );
        }
    }
    println!("{line}");
    Ok(())
}

/// `natively` returns its seconds and the circuit's advice cells.
fn by_turns(
    run: &Run,
    plugin: &str,
    params: &Value,
    natively: impl Fn() -> anyhow::Result<(f64, usize)>,
) -> anyhow::Result<Times> {
    // Rows of one plugin share its compiled code.
    let run = Run {
        folder: run.folder.with_file_name(plugin),
        ..run.clone()
    };
    node::build(&run, plugin, params)?;
    fs::write(
        run.folder.join("input.json"),
        json!({"secret": SECRET}).to_string(),
    )?;
    let (mut native, mut ours) = (f64::INFINITY, f64::INFINITY);
    for _ in 0..ROUNDS {
        let (seconds, cells) = natively()?;
        native = native.min(seconds);
        let called = Command::new(run.program.with_file_name("bench"))
            .arg("sandbox-call")
            .args([&run.program, &run.folder])
            .arg(cells.to_string())
            .output()?;
        ensure!(
            called.status.success(),
            "{}",
            String::from_utf8_lossy(&called.stderr)
        );
        ours = ours.min(String::from_utf8(called.stdout)?.trim().parse()?);
    }
    Ok(Times { native, ours })
}
