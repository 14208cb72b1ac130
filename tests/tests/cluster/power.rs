//! All coordinators lose power at once: unsynced writes are lost, but no acknowledged write is.
#![cfg(target_os = "linux")]

use aureole_tests::cluster::Layout;

use crate::story::{calm, clients, ends_well, rounds};

/// Power cuts in one round. Ten rounds are thirty.
const CUTS: u64 = 3;

#[tokio::test]
async fn a_power_cut_of_all_coordinators_takes_nothing_that_was_acknowledged() -> anyhow::Result<()>
{
    let layout = Layout {
        faults: true,
        ..Layout::default()
    };
    rounds(layout, async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        for cut in 1..=CUTS {
            traffic.goes_on(5 + random.below(15)).await?;
            let gone = cluster.cut_power().await?;
            eprintln!("cut {cut}: {gone} writes had not been synced, and are gone");
            assert!(gone > 0, "power failed when everything was synced");
            for name in cluster.coordinators() {
                cluster.start_server(&name)?;
            }
            cluster.ready().await?;
        }
        traffic.goes_on(5).await?;
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}
