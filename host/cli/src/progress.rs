//! Progress bars, on terminals only.

use std::io::IsTerminal as _;
use std::time::Duration;

use aureole_client::rest::Stage;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::output::Output;

/// How often a spinner turns.
pub(crate) const TURN: Duration = Duration::from_millis(100);

fn target(output: Output) -> ProgressDrawTarget {
    if output == Output::Text && std::io::stderr().is_terminal() {
        ProgressDrawTarget::stderr()
    } else {
        ProgressDrawTarget::hidden()
    }
}

/// The node's estimate of a task's remaining time. It stays at zero once the task has outrun it.
/// It is for making the proof, and says nothing about its verification.
pub(crate) fn time_left(stage: Option<Stage>, millis: Option<u64>) -> Option<String> {
    let millis = millis.filter(|_| stage != Some(Stage::Verify))?;
    Some(match millis.div_ceil(1000) {
        0 => "taking longer than estimated".to_owned(),
        seconds @ ..60 => format!("about {seconds} s left"),
        seconds => format!("about {} min {} s left", seconds / 60, seconds % 60),
    })
}

/// A spinner with a message.
pub(crate) fn spinner(output: Output, message: &str) -> ProgressBar {
    let spinner = ProgressBar::with_draw_target(None, target(output));
    if let Ok(style) = ProgressStyle::with_template("{spinner} {msg} ({elapsed})") {
        spinner.set_style(style);
    }
    spinner.set_message(message.to_owned());
    spinner.enable_steady_tick(TURN);
    spinner
}

/// A bar over a number of things that is not known yet; [`set`] moves it.
pub(crate) fn values(output: Output, message: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(0), target(output));
    if let Ok(style) =
        ProgressStyle::with_template("{msg} {wide_bar} {pos}/{len} ({elapsed}, {eta} left)")
    {
        bar.set_style(style);
    }
    bar.set_message(message.to_owned());
    bar
}

/// Moves a bar.
pub(crate) fn set(bar: &ProgressBar, (done, all): (u64, u64)) {
    bar.set_length(all);
    bar.set_position(done);
}

/// A bar over a number of bytes.
pub(crate) fn bytes(output: Output, total: u64, message: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(total), target(output));
    if let Ok(style) = ProgressStyle::with_template("{msg} {wide_bar} {bytes}/{total_bytes}") {
        bar.set_style(style);
    }
    bar.set_message(message.to_owned());
    bar
}

#[cfg(test)]
mod tests {
    use super::{Stage, time_left};

    #[test]
    fn a_proof_that_ends_early_does_not_pass_its_time_left_to_the_verification() {
        assert_eq!(time_left(Some(Stage::Verify), Some(26_000)), None);
    }

    #[test]
    fn the_time_left_is_rounded_up_and_never_promises_zero_seconds() {
        assert_eq!(
            [1, 59_001, 754_000, 0]
                .map(|millis| time_left(Some(Stage::Prove), Some(millis)).unwrap_or_default()),
            [
                "about 1 s left",
                "about 1 min 0 s left",
                "about 12 min 34 s left",
                "taking longer than estimated"
            ]
        );
    }
}
