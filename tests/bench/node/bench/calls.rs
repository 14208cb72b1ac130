//! `calls [ROW]...`: what users call, at two sizes, beside the least that its work needs. Linux only.
//!
//! `tests/bench/README.md` has the method, and `rows.rs` the table of calls.

mod inputs;
mod least;
mod rows;
mod timer;
mod user;

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use self::least::{Circuit, Step, Steps};
use self::rows::{NPM_VERIFY, ONE_CORE, ROWS, Row, TALLY};
use self::timer::Time;
use self::user::User;
use crate::figures::rounded;

/// The large size over the small one.
const GROWTH: u32 = 100;

/// The first call compiles a plugin and makes keys, and the second makes a node's tables.
const WARM_UP_CALLS: u32 = 2;

/// One call at one size.
struct Measured {
    size: u32,
    time: Time,
    least_ms: f64,
}

pub(crate) fn run(only: &[String]) -> anyhow::Result<Value> {
    let names = Vec::from_iter(ROWS.iter().map(|row| row.name));
    for name in only {
        ensure!(
            names.contains(&name.as_str()),
            "there is no row `{name}`: choose from {}",
            names.join(", ")
        );
    }
    timer::start()?;
    let user = User::new()?;
    let mut steps = Steps::new(&user);
    let mut measured = BTreeMap::new();
    println!(
        "{}",
        json!([
            "call",
            "size",
            "clock, ms",
            "processor, ms",
            "least, ms",
            "processor / least",
            "the least is"
        ])
    );
    for row in ROWS {
        if only.is_empty() || only.iter().any(|name| name == row.name) {
            let sizes = measure(row, &user, &mut steps).with_context(|| row.name)?;
            sizes.iter().for_each(|size| print(row, size));
            measured.insert(row.name, sizes);
        }
    }

    let mut line = json!({"bench": "calls"});
    let mut state = |name: &str, words: &str, ratio: f64| {
        println!("{}", json!(format!("- {words}: {ratio:.3}")));
        line[name] = rounded(ratio).into();
    };
    if let Some(sizes) = measured.get(TALLY) {
        let ratio = each_further_ms(sizes) / sizes[0].time.processor_ms;
        state("tally", "each further vote of a tally / the first", ratio);
    }
    if let Some(sizes) = measured.get(NPM_VERIFY) {
        let first = sizes[0].time.processor_ms - steps.ms(Step::NodeJs, 1)?;
        let words = "a later call of the npm verifier / the first";
        state("npm", words, each_further_ms(sizes) / first);
    }
    if let Some([small, _]) = measured.get(ONE_CORE) {
        let ratio = small.time.processor_ms / steps.ms(Step::Proof(Circuit::Merkle), 1)?;
        let words = "a warm `prove --local` on one core / the bare proof";
        state("local", words, ratio);
    }
    Ok(line)
}

fn measure(row: &Row, user: &User, steps: &mut Steps<'_>) -> anyhow::Result<[Measured; 2]> {
    let large = GROWTH * row.small;
    // Both come first, so that a small list is found among many other tasks.
    row.inputs.prepare(user, row.small)?;
    row.inputs.prepare(user, large)?;
    let call = |size| user.call(row.call, row.inputs, size);
    for _ in 0..WARM_UP_CALLS {
        call(row.small)?;
    }
    let mut at = |size: u32| {
        let time = timer::time(|| call(size))?;
        user.remove_outputs()?;
        let mut least_ms = 0.0;
        for &step in row.once {
            least_ms += steps.ms(step, size)?;
        }
        for &(count, step) in row.each {
            least_ms += f64::from(count * size) * steps.ms(step, size)?;
        }
        anyhow::Ok(Measured {
            size,
            time,
            least_ms,
        })
    };
    Ok([at(row.small)?, at(large)?])
}

fn print(row: &Row, measured: &Measured) {
    let Measured {
        size,
        time,
        least_ms,
    } = measured;
    let each = row.each.iter();
    let each = each.map(|(count, step)| format!("{} × {}", count * size, step.name()));
    let once = row.once.iter().map(|step| step.name().to_owned());
    let cells = json!([
        format!("`{}`", row.name),
        size,
        format!("{:.1}", time.clock_ms),
        format!("{:.1}", time.processor_ms),
        format!("{least_ms:.1}"),
        format!("{:.1}", time.processor_ms / least_ms),
        Vec::from_iter(each.chain(once)).join(", ")
    ]);
    println!("{cells}");
}

fn each_further_ms([small, large]: &[Measured; 2]) -> f64 {
    (large.time.processor_ms - small.time.processor_ms) / f64::from(large.size - small.size)
}
