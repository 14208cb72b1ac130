//! Gateways, workers and the operator's commands send nothing to a revoked coordinator.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::fs;
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use aureole_authority::{Caller, Identity, Role, Transport};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, eventually, preimage_input};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tonic::body::Body;
use tonic::codegen::http::Request;

use crate::kit::{aureole, coordinators, done, logged, refused};

/// Each caller's name, with a service that it has called.
type Calls = watch::Sender<BTreeSet<(String, String)>>;

/// Listens at the third coordinator's address with its certificate, and refuses every call.
async fn record(cluster: &Cluster, address: &str) -> anyhow::Result<Arc<Calls>> {
    let folder = cluster.folder().join("cluster/coordinator-3/tls");
    let transport = Transport::tls(Identity::load(&folder, Role::Coordinator)?);
    let incoming = futures::stream::unfold(TcpListener::bind(address).await?, |listener| async {
        Some((listener.accept().await.map(|it| it.0), listener))
    });
    let calls = Arc::new(Calls::default());
    let noted = Arc::clone(&calls);
    let service = tower::service_fn(move |request: Request<Body>| {
        let caller = request.extensions().get::<Caller>();
        let caller = caller.and_then(|it| it.peer.as_ref());
        let service = request.uri().path().split(['.', '/']).nth(4);
        if let Some((caller, service)) = caller.zip(service)
            && caller.name.role != Role::Coordinator
        {
            let call = (caller.name.process.clone(), service.to_owned());
            noted.send_if_modified(|all| all.insert(call));
        }
        let refusal = tonic::Status::unavailable("recorded").into_http::<Body>();
        std::future::ready(Ok::<_, Infallible>(refusal))
    });
    tokio::spawn(Transport::server().serve_with_incoming(service, transport.accept(incoming)));
    Ok(calls)
}

async fn proves_through(cluster: &Cluster, gateway: &str) -> anyhow::Result<()> {
    let client = cluster.client(gateway)?;
    let submit = || async { Ok(client.submit_to("preimage", &preimage_input(7)).await.ok()) };
    let task = eventually("a submission", submit).await?;
    done(cluster, &task.id).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_revoked_coordinator_gets_no_call_after_a_restart_an_absence_or_a_damaged_list()
-> anyhow::Result<()> {
    let layout = Layout {
        workers: 1,
        ..Layout::default()
    };
    let mut cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
    let third = coordinators(&cluster)?.pop().context("no member")?;
    cluster.add_gateway("present", "", None).await?;
    cluster.add_gateway("absent", "", None).await?;
    for name in ["present", "absent", "w1", "c3"] {
        cluster.server_mut(name)?.stop(PATIENCE)?;
    }
    for name in ["present", "absent"] {
        let config = cluster.server(name)?.config();
        let third_first = format!("coordinators = [\"{third}\", ");
        let text = fs::read_to_string(&config)?.replace(&format!(", \"{third}\""), "");
        fs::write(config, text.replace("coordinators = [", &third_first))?;
    }
    let calls = record(&cluster, &third).await?;
    cluster.start_server("present")?;
    cluster.start_server("w1")?;
    proves_through(&cluster, "present").await?;
    let desk = ("present".to_owned(), "Desk".to_owned());
    ensure!(calls.borrow().contains(&desk), "{calls:?}");

    let revoke = "cluster revoke --certificate cluster/coordinator-3/tls";
    aureole(&cluster, revoke)?.text()?;
    for name in ["present", "w1"] {
        let file = cluster.server(name)?.data_dir().join("denylist");
        eventually("the list's file", || async {
            Ok(file.exists().then_some(()))
        })
        .await?;
        cluster.server_mut(name)?.kill()?;
    }

    // Only the revoked coordinator can be reached.
    for name in ["c1", "c2"] {
        cluster.server_mut(name)?.kill()?;
    }
    calls.send_modify(BTreeSet::clear);
    fs::write(cluster.server("w1")?.data_dir().join("denylist"), "damaged")?;
    for name in ["present", "absent", "w1"] {
        cluster.start_server(name)?;
    }
    refused(&cluster, "cluster status", "coordinator-3 is revoked")?;
    logged(&cluster, "w1", "refused certificates is damaged").await?;
    let asked = ["absent", "worker-1"].map(|name| (name.to_owned(), "Denylists".to_owned()));
    let asked = BTreeSet::from(asked);
    eventually("both to ask for the list", || async {
        Ok(calls.borrow().is_superset(&asked).then_some(()))
    })
    .await?;
    let input = preimage_input(7);
    let client = cluster
        .client("absent")?
        .with_patience(std::time::Duration::ZERO);
    ensure!(client.submit_to("preimage", &input).await.is_err());

    cluster.start_server("c1")?;
    cluster.start_server("c2")?;
    for gateway in ["present", "absent"] {
        proves_through(&cluster, gateway).await?;
    }
    // A process without the list asks for it, and says nothing else.
    ensure!(*calls.borrow() == asked, "{calls:?}");
    Ok(())
}
