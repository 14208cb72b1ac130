//! Components of a release, for both versions of the WIT, give this build the same circuit digests,
//! key digests and calldata. So do this build's first-party plugins.
#![cfg(target_os = "linux")]

use anyhow::Context as _;
use aureole_tests::released::{ReleasedData, check_components};

use crate::each;

/// The release that was recorded without components. Its depots have some, which `data.rs` proves with.
const WITHOUT: &str = "646502ce";

#[tokio::test]
async fn digests_bundles_and_contracts_of_released_components_stay() -> anyhow::Result<()> {
    for release in each()?.iter().filter(|release| !release.ends_with(WITHOUT)) {
        let kept = ReleasedData::open(&release.join("components.tar.xz")).await?;
        check_components(kept.path()).with_context(|| release.display().to_string())?;
    }
    Ok(())
}
