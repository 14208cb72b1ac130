//! Writes the page that compares our prover with its peers, from the result of `tests/bench/peers`.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde_json::{Value, json};

use super::page::{TARGETS, measured, write_block};

/// The page and its chart, relative to the workspace.
pub(super) const PAGE: &str = "tests/bench/prover.md";
const CHART: &str = "docs/benchmarks.svg";

/// From this section on, the page has the figures of other benches.
const OTHERS: &str = "\n## Witnesses in the sandbox\n";

/// Each prover's key in a row, its name, and its colour.
const PROVERS: [(&str, &str, &str); 3] = [
    ("Aureole", "Aureole", "#2563a8"),
    ("Zakura", "Zakura", "#d98a2b"),
    ("Stock", "upstream halo2", "#9aa0a6"),
];

/// The median of some times, and how far the farthest is from it, as a share.
fn median(times: &Value) -> Option<(f64, f64)> {
    let mut times: Vec<f64> = times.as_array()?.iter().filter_map(Value::as_f64).collect();
    times.sort_by(f64::total_cmp);
    let median = *times.get(times.len() / 2)?;
    Some((
        median,
        (times.last()? - median).max(median - times.first()?) / median,
    ))
}

fn middle(times: &Value) -> Option<f64> {
    median(times).map(|(median, _)| median)
}

/// A busy machine only adds time, so the fastest runs of two sides are the most alike.
fn fastest(times: &Value) -> Option<f64> {
    let times = times.as_array()?.iter();
    times.filter_map(Value::as_f64).reduce(f64::min)
}

fn alone(row: &Value, side: &str) -> Option<f64> {
    fastest(&row[side]["one_thread_s"])
}

/// Our fastest proof on one thread over the least time of its multiplications, which is of their fastest run too.
fn over_least(row: &Value) -> Option<f64> {
    Some(alone(row, "Aureole")? / row["Aureole"]["least_s"].as_f64()?)
}

/// The calculated time on one core over that on so many.
fn speed_up(row: &Value, cores: &str) -> Option<f64> {
    let time = |cores| fastest(&row["forecast"][cores]["time_s"]);
    Some(time("one")? / time(cores)?)
}

fn over(a: Option<f64>, b: Option<f64>) -> String {
    a.zip(b)
        .map_or_else(|| "–".to_owned(), |(a, b)| format!("{:.2}", a / b))
}

/// Three significant digits.
fn rounded(value: f64) -> String {
    let decimals = (2.0 - value.log10().floor()).clamp(0.0, 4.0) as usize;
    format!("{value:.decimals$}")
}

/// Our figure over the lowest of the peers'.
fn ratio(row: &Value, figure: impl Fn(&Value) -> Option<f64>) -> String {
    let best = PROVERS[1..]
        .iter()
        .filter_map(|(key, ..)| figure(&row[key]))
        .min_by(f64::total_cmp);
    let ratio = figure(&row["Aureole"]).zip(best);
    ratio.map_or_else(
        || "–".to_owned(),
        |(ours, best)| format!("**{:.2}**", ours / best),
    )
}

/// A cell for each prover.
fn cells(row: &Value, cell: impl Fn(&Value) -> Option<String>) -> String {
    PROVERS
        .map(|(key, ..)| cell(&row[key]).unwrap_or_else(|| "–".to_owned()))
        .join(" | ")
}

fn seconds(row: &Value, field: &str) -> String {
    let cell = |prover: &Value| {
        let (median, spread) = median(&prover[field])?;
        let spread = if prover[field][1].is_null() {
            String::new()
        } else {
            format!(" ±{:.0}%", 100.0 * spread)
        };
        Some(format!("{}{spread}", rounded(median)))
    };
    format!(
        "{} | {}",
        cells(row, cell),
        ratio(row, |prover| Some(median(&prover[field])?.0))
    )
}

fn figure(row: &Value, field: &str) -> String {
    cells(row, |prover| prover[field].as_f64().map(rounded))
}

fn title(row: &Value) -> String {
    let curve = if row["backend"] == "halo2-ipa" {
        "Pasta"
    } else {
        "KZG"
    };
    format!("{} ({curve})", row["title"].as_str().unwrap_or_default())
}

/// A table with a row for each circuit.
fn table(rows: &[Value], headings: &str, cells: &dyn Fn(&Value) -> String) -> String {
    let split = |cells: String| Vec::from_iter(cells.split(" | ").map(str::to_owned));
    let rows = rows
        .iter()
        .map(|row| split(format!("{} | {}", title(row), cells(row))));
    super::markdown::table(
        &split(format!("circuit | {headings}")),
        &Vec::from_iter(rows),
    )
}

fn number(value: &Value) -> String {
    value.as_f64().map(rounded).unwrap_or_default()
}

/// The table for contributors, on the page of targets.
fn limit_and_estimates(rows: &[Value]) -> String {
    table(
        rows,
        "multiplications, millions | their least time, s | fastest run on one thread / that time | estimated / measured time | estimated / measured memory without tables",
        &|row| {
            let ours = &row["Aureole"];
            format!(
                "{} | {} | {} | {} | {}",
                rounded(ours["multiplications"].as_f64().unwrap_or_default() / 1e6),
                number(&ours["least_s"]),
                over(over_least(row), Some(1.0)),
                over(middle(&row["estimated_s"]), middle(&ours["all_cores_s"])),
                over(row["estimated_mib"].as_f64(), ours["first_mib"].as_f64())
            )
        },
    )
}

fn page(line: &Value, rows: &[Value]) -> String {
    let table = |headings: &str, cells: &dyn Fn(&Value) -> String| table(rows, headings, cells);
    let over_peers = |row: &Value, field: &str| {
        format!(
            "{} | {}",
            figure(row, field),
            ratio(row, |prover| prover[field].as_f64())
        )
    };
    let all_cores = table(
        "k | advice columns | lookups | Aureole, s | Zakura, s | upstream, s | Aureole / fastest peer | Aureole, MiB | Zakura, MiB | upstream, MiB",
        &|row| {
            format!(
                "{} | {} | {} | {} | {}",
                row["k"],
                row["advice"],
                row["lookups"],
                seconds(row, "all_cores_s"),
                figure(row, "mib")
            )
        },
    );
    let one_thread = table(
        "Aureole, s | Zakura, s | upstream, s | Aureole / fastest peer | without AVX-512 / fastest peer | without AVX2 / Zakura",
        &|row| {
            let [fma, scalar, zakura, stock] =
                ["Fma", "Scalar", "Zakura", "Stock"].map(|side| alone(row, side));
            format!(
                "{} | {} | {}",
                seconds(row, "one_thread_s"),
                over(fma, zakura.or(stock)),
                over(scalar, zakura)
            )
        },
    );
    let keys = table(
        "Aureole, s | Zakura, s | upstream, s | Aureole / fastest peer",
        &|row| over_peers(row, "key_s"),
    );
    let first = table(
        "Aureole, s | Aureole, MiB | Zakura, MiB | upstream, MiB | Aureole / leanest peer",
        &|row| {
            format!(
                "{} | {}",
                number(&row["Aureole"]["first_s"]),
                over_peers(row, "first_mib")
            )
        },
    );
    let many_cores = table(
        "work, s | critical path, s | speed-up on 16 | on 64 | calculated / measured, one core | all cores",
        &|row| {
            let calculated = |cores: &str, figure: &str| middle(&row["forecast"][cores][figure]);
            let time = |cores| calculated(cores, "time_s");
            let [one, all] = ["one_thread_s", "all_cores_s"].map(|on| middle(&row["Aureole"][on]));
            let [work, path] = ["work_s", "path_s"]
                .map(|it| calculated("64", it).map(rounded).unwrap_or_default());
            let ratios = [
                (speed_up(row, "16"), Some(1.0)),
                (speed_up(row, "64"), Some(1.0)),
                (time("one"), one),
                (time("all"), all),
            ];
            format!(
                "{work} | {path} | {}",
                ratios.map(|(a, b)| over(a, b)).join(" | ")
            )
        },
    );
    let mean = number(&line["summary"]["one_thread"]);
    format!(
        "# Benchmarks of the prover\n\n\
         This page compares our prover with the fastest other halo2 provers, which we call its peers. `A / B` means A divided by B. For times and memory, lower is better: a ratio of 0.5 means twice as fast. The tables come from different machines and days, so compare times only within one table.\n\n\
         The first table has one proof on all cores, with its proving key in memory.\n\
         {} Our SIMD backend was {}.\n\n{all_cores}\n\
         ![Seconds for one proof of each circuit, by prover](../../docs/benchmarks.svg)\n\n\
         - **Zakura** is `zakura-halo2-proofs` 5.0 with assembly and its precomputed tables. It has no KZG.\n\
         - **Upstream** is `halo2_proofs` 0.4.2 or, for KZG, `halo2-axiom` 0.5.3, both with assembly.\n\
         - All provers get the same recorded witness, and take turns, each in its own process. Upstream halo2 verifies their proofs.\n\
         - A time is the median of several runs, and ± says how far the farthest run is from it. A time without ± is one run. The speed-ups, the geometric mean and the ratios without AVX compare the fastest runs. Memory is the process's peak, with precomputed tables.\n\
         - Our time includes making the proof's random polynomials. On a server, an idle worker makes them in advance.\n\n\
         `cargo xtask bench prove` writes the first five tables. [The method](README.md#prove) describes the circuits.\n\
         See also [how the prover works](../../docs/prover.md), and [the figures of whole nodes and clusters](platform.md).\n\n\
         ## On one thread\n\nOver Pasta, the geometric mean of Aureole / Zakura is {mean}.\n\n{one_thread}\n\
         ## On many cores (calculated)\n\nWe [simulate the schedule](README.md#prove) of a proof's jobs. \
         Work is the sum of the jobs' times, and the critical path is their longest chain, both for 64 threads. The last two columns check the simulation against measured times. [Whole tasks](#whole-tasks-also-on-many-cores) also have a witness and a check.\n\n{many_cores}\n\
         ## Making the proving key\n\nThe time to make the verifying key and the proving key on all cores, without precomputed tables.\n\n{keys}\n\
         ## Without tables\n\nA key has no precomputed tables at its first proof. This is the time of that proof on all cores, and the peak memory up to its end.\n\n{first}",
        measured(line),
        line["arithmetic"].as_str().unwrap_or("unknown"),
    )
}

/// A bar for each prover and circuit, as a multiple of our time.
fn chart(rows: &[Value]) -> String {
    const LEFT: f64 = 250.0;
    const WIDTH: f64 = 560.0;
    const BAR: f64 = 14.0;
    let time = |row: &Value, key: &str| Some(median(&row[key]["all_cores_s"])?.0);
    let multiple = |row: &Value, key: &str| Some(time(row, key)? / time(row, "Aureole")?);
    let multiples = rows
        .iter()
        .flat_map(|row| PROVERS.map(|(key, ..)| multiple(row, key)));
    let longest = multiples.flatten().fold(1.0, f64::max).ceil();
    let (mut bars, mut y) = (String::new(), 44.0);
    for row in rows {
        let _ = writeln!(
            bars,
            r#"<text x="{}" y="{}" text-anchor="end">{}, k = {}</text>"#,
            LEFT - 8.0,
            y + 11.0,
            title(row),
            row["k"]
        );
        for (key, _, colour) in PROVERS {
            if let Some((seconds, multiple)) = time(row, key).zip(multiple(row, key)) {
                let width = WIDTH * multiple / longest;
                let _ = writeln!(
                    bars,
                    r#"<rect x="{LEFT}" y="{y}" width="{width:.1}" height="12" fill="{colour}"/><text x="{:.1}" y="{}">{} s</text>"#,
                    LEFT + width + 5.0,
                    y + 10.0,
                    rounded(seconds)
                );
                y += BAR;
            }
        }
        y += BAR;
    }
    let mut frame = String::new();
    for (x, (_, name, colour)) in (250..).step_by(110).zip(PROVERS) {
        let _ = writeln!(
            frame,
            r#"<rect x="{x}" y="12" width="12" height="12" fill="{colour}"/><text x="{}" y="22">{name}</text>"#,
            x + 17
        );
    }
    for tick in 0..=longest as u32 {
        let x = LEFT + WIDTH * f64::from(tick) / longest;
        let _ = writeln!(
            frame,
            r##"<path d="M{x:.1} 38V{y}" stroke="#e3e3e3"/><text x="{x:.1}" y="{}" text-anchor="middle">{tick}</text>"##,
            y + 14.0
        );
    }
    let (caption, height) = (y + 34.0, y + 46.0);
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 880 {height}\" font-family=\"system-ui, sans-serif\" \
         font-size=\"12\" fill=\"#222222\" role=\"img\" aria-label=\"time of one proof, by prover\">\n\
         <rect width=\"880\" height=\"{height}\" fill=\"#ffffff\"/>\n{frame}{bars}\
         <text x=\"{LEFT}\" y=\"{caption}\">time of one proof on all cores, as a multiple of Aureole's</text>\n</svg>\n"
    )
}

/// Writes the page, its chart, and the table for contributors.
pub(super) fn write(workspace: &Path, line: &Value) -> anyhow::Result<()> {
    let rows = line["rows"]
        .as_array()
        .context("the bench's result has no rows")?;
    let old = fs::read_to_string(workspace.join(PAGE)).unwrap_or_default();
    let others = old.find(OTHERS);
    let rest = &old[others.with_context(|| format!("{PAGE} lacks `{}`", OTHERS.trim()))?..];
    for (path, text) in [(PAGE, page(line, rows) + rest), (CHART, chart(rows))] {
        fs::write(workspace.join(path), text).with_context(|| format!("could not write {path}"))?;
    }
    write_block(workspace, TARGETS, "prove", &limit_and_estimates(rows))
}

/// Adds the figures that have a target. Each is the worst or the mean of some rows.
pub(super) fn with_summary(mut line: Value) -> Value {
    let rows = line["rows"].as_array().map_or(&[][..], Vec::as_slice);
    let of =
        |figure: &dyn Fn(&Value) -> Option<f64>| Vec::from_iter(rows.iter().filter_map(figure));
    let on_64 = rows
        .iter()
        .filter(|row| row["name"] == "sha256" || row["name"] == "hashes-18")
        .filter_map(|row| fastest(&row["forecast"]["64"]["time_s"]));
    let highest = |figures: Vec<f64>| figures.into_iter().reduce(f64::max);
    let over_zakura = |side| of(&|row| Some(alone(row, side)? / alone(row, "Zakura")?));
    let vector = over_zakura("Aureole");
    line["summary"] = json!({
        "on_64_s": on_64.reduce(f64::max),
        "scalar": highest(over_zakura("Scalar")),
        "one_thread": vector.iter().product::<f64>().powf(1.0 / vector.len() as f64),
        "over_least": highest(of(&over_least)),
        "kzg_memory": highest(of(&|row| {
            let [ours, stock] = ["Aureole", "Stock"].map(|side| row[side]["first_mib"].as_f64());
            (row["backend"] != "halo2-ipa").then_some(ours? / stock?)
        })),
    });
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_is_held_against_the_worst_of_its_circuits() {
        let row = |name: &str, ours: f64, on_64: f64| {
            json!({
                "name": name, "backend": "halo2-ipa",
                "forecast": {"one": {"time_s": [ours, 9.0, 9.0]}, "64": {"time_s": [on_64]}},
                "Aureole": {"one_thread_s": [9.0, ours, 9.0], "least_s": 0.5, "mib": 9.0},
                "Scalar": {"one_thread_s": [2.0 * ours]},
                "Zakura": {"one_thread_s": [8.0]},
                "Stock": {"mib": 1.0},
            })
        };
        let rows = [
            row("sha256", 1.0, 0.125),
            row("hashes-18", 4.0, 1.0),
            row("wide", 2.0, 2.0),
        ];
        let expected = json!({
            "on_64_s": 1.0, "scalar": 1.0, "one_thread": 0.25, "over_least": 8.0, "kzg_memory": null,
        });
        assert_eq!(with_summary(json!({"rows": rows}))["summary"], expected);
    }

    #[test]
    fn our_time_is_compared_with_the_fastest_peer_that_was_measured() {
        let row = json!({
            "Aureole": {"all_cores_s": [1.1, 1.0, 0.8]},
            "Zakura": {"all_cores_s": [4.0]},
            "Stock": {"all_cores_s": [2.0], "one_thread_s": []},
        });
        assert_eq!(
            seconds(&row, "all_cores_s"),
            "1.00 ±20% | 4.00 | 2.00 | **0.50**"
        );
        assert_eq!(seconds(&row, "one_thread_s"), "– | – | – | –");
        assert_eq!(chart(&[row]).matches(" s</text>").count(), 3);
    }
}
