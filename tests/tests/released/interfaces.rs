//! No interface of the newest release breaks unnoticed. Additions pass.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};
use aureole_tests::binary;
use aureole_tests::released::{Interfaces, lost, of_node, of_program, of_sources, releases};

/// Compares interfaces of this build with the recorded ones.
fn all_stay(now: &Interfaces) -> anyhow::Result<()> {
    let mut gone = Vec::new();
    for (name, now) in now {
        let file = releases().join(format!("interfaces/{name}.json"));
        let old = fs::read(&file).with_context(|| file.display().to_string())?;
        let old = serde_json::from_slice(&old)?;
        gone.extend(lost(&old, now).iter().map(|lost| format!("{name}: {lost}")));
    }
    ensure!(
        gone.is_empty(),
        "these parts of released interfaces are gone or narrower:\n  {}\nIf users gain by that, write the step to take \
         into CHANGELOG.md, and make the same change in tests/released/interfaces.",
        gone.join("\n  ")
    );
    Ok(())
}

#[test]
fn routes_messages_configuration_and_clients_lose_nothing() -> anyhow::Result<()> {
    all_stay(&of_sources(
        &Path::new(env!("CARGO_MANIFEST_DIR")).join(".."),
    )?)
}

#[test]
fn commands_flags_and_error_codes_lose_nothing() -> anyhow::Result<()> {
    all_stay(&of_program(&binary()?)?)
}

#[tokio::test]
async fn every_command_prints_only_json_and_no_field_or_metric_is_lost() -> anyhow::Result<()> {
    all_stay(&of_node().await?)
}
