//! Rolling restarts while tasks flow: an upgrade from the released version to this one, a rollback
//! while that is possible, and the upgrade again.

#![cfg(target_os = "linux")]

use std::io::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use aureole_tests::cluster::Layout;
use aureole_tests::{binary, released_binary};

use crate::story::{calm, clients, ends_well, rounds};

/// What a process may take to end well.
const END: Duration = Duration::from_secs(30);

/// The released program; where it is not at hand a copy of this build's, which goes the same way.
fn before(copy: PathBuf) -> anyhow::Result<PathBuf> {
    match released_binary()? {
        Ok(released) => Ok(released),
        Err(why) => {
            // Straight to the terminal: what a passing test prints otherwise is not shown.
            writeln!(
                std::io::stderr(),
                "skipped: the restart from the released version, which is from this build to itself: {why}"
            )?;
            std::fs::copy(binary()?, &copy)?;
            Ok(copy)
        }
    }
}

#[tokio::test]
async fn a_rolling_restart_from_the_released_version_and_back_loses_nothing() -> anyhow::Result<()>
{
    // The way back ends when the last coordinator is upgraded.
    const LAST: &str = "c3";
    let folder = tempfile::tempdir()?;
    let before = before(folder.path().canonicalize()?.join("aureole"))?;
    let layout = Layout {
        program: Some(before.clone()),
        ..Layout::default()
    };
    rounds(layout, async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        let all = cluster.names();
        let but_one: Vec<String> = all.iter().filter(|name| *name != LAST).cloned().collect();
        for (names, to, runs) in [
            (but_one.clone(), None, binary()?),
            (but_one, Some(before.clone()), before.clone()),
            (all, None, binary()?),
        ] {
            for name in names {
                traffic.goes_on(5).await?;
                let server = cluster.server_mut(&name)?;
                assert_ne!(server.executable()?, runs);
                let took = server.stop(END)?;
                server.switch_to(to.clone());
                eprintln!("{name} ended well in {took:?}");
                cluster.start_server(&name)?;
                cluster.ready().await?;
                // From the first to the last of them the versions are mixed.
                assert_eq!(cluster.server(&name)?.executable()?, runs);
            }
        }
        traffic.goes_on(5).await?;
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}
