//! The configuration files of a cluster under test, with certificates from `aureole cluster init`.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::process::Command;

use aureole_servers::free_address;

use super::{INTERNAL_PORT, Layout, REST_PORT, Server, output, quoted};
use crate::key::ACCESS;
use crate::net::Net;
use crate::place::{binary, params_dir};

/// Where one process listens.
struct Addresses {
    internal: SocketAddr,
    rest: SocketAddr,
}

/// All servers, none started.
pub(super) fn servers(
    layout: &Layout,
    net: Option<&Net>,
    folder: &Path,
) -> anyhow::Result<BTreeMap<String, Server>> {
    let (addresses, metrics) = addresses(layout, net)?;
    let mut metrics = metrics.into_iter();
    let members: Vec<String> = (1..)
        .zip(&addresses)
        .map(|(id, at)| format!("{id} = \"{}\"", at.internal))
        .collect();
    let members = members.join(", ");
    let known: Vec<String> = addresses
        .iter()
        .map(|at| format!("\"{}\"", at.internal))
        .collect();
    let known = known.join(", ");
    let common = |name: &str| -> anyhow::Result<String> {
        let data = folder.join(name).join("data");
        let ceremony = match layout.own_ceremony {
            true => format!("ceremony_dir = {}\n", quoted(&data.join("params/bn254"))),
            false => String::new(),
        };
        let limits = layout.hang_ms;
        let limits = limits.map_or_else(String::new, |ms| format!("[limits]\nhang_ms = {ms}\n"));
        Ok(format!(
            "data_dir = {}\nparams_dir = {}\n{ceremony}{limits}",
            quoted(&data),
            quoted(&params_dir()?)
        ))
    };
    let prover = if layout.slow_prover {
        crate::SLOW_PROVER
    } else {
        ""
    };
    let tables = if layout.tables {
        ""
    } else {
        "table_bytes = 0\n"
    };
    let worker = format!(
        "[worker]\nslots = {}\nthreads = {}\nlease_ms = {}\ndrain_ms = {}\n{tables}{prover}",
        layout.slots, layout.threads, layout.lease_ms, layout.drain_ms
    );
    let made = folder.join("cluster");
    found(layout, &addresses, &made)?;
    let tls = |role: &str, number: u8| {
        let folder = made.join(format!("{role}-{number}/tls"));
        let filter = layout.log;
        format!(
            "[log]\nfilter = \"{filter}\"\n[tls]\ndir = {}\n",
            quoted(&folder)
        )
    };
    let snapshots = layout.snapshot_entries;
    let snapshots = snapshots.map_or_else(String::new, |n| format!("snapshot_entries = {n}\n"));
    let heartbeat = layout.heartbeat_ms;
    let heartbeat = heartbeat.map_or_else(String::new, |ms| format!("heartbeat_ms = {ms}\n"));
    let mut servers = BTreeMap::new();
    for (id, at) in (1_u8..).zip(&addresses) {
        let name = format!("c{id}");
        let told = metrics.next();
        let config = format!(
            "roles = [\"coordinator\", \"gateway\"]\n{}[http]\nlisten = \"{}\"\n[cluster]\n{snapshots}{heartbeat}id = {id}\nfounding = \"founders\"\nmembers = {{ {members} }}\nsecret_file = {}\n[receipts]\nkey_file = {}\n{worker}{}{}{}{}",
            common(&name)?,
            at.rest,
            quoted(&made.join("coordinator-1/secret")),
            quoted(&made.join("coordinator-1/log.key")),
            tls("coordinator", id),
            section(told),
            layout.services,
            ACCESS
        );
        let mut server = Server::new(&name, folder.join(&name), &config, layout.faults)?;
        server.internal = Some(at.internal.to_string());
        server.url = Some(format!("http://{}", at.rest));
        server.metrics = told.map(|at| format!("http://{at}"));
        server.host = net.map(|_| id);
        server.switch_to(layout.program.clone());
        servers.insert(name, server);
    }
    for number in 1..=layout.workers {
        let name = format!("w{number}");
        let told = metrics.next();
        let named = worker.replace("[worker]\n", &format!("[worker]\nname = \"{name}\"\n"));
        let config = format!(
            "roles = [\"worker\"]\n{}[cluster]\ncoordinators = [{known}]\n{named}{}{}",
            common(&name)?,
            tls("worker", number),
            section(told)
        );
        let mut server = Server::new(&name, folder.join(&name), &config, layout.faults)?;
        server.metrics = told.map(|at| format!("http://{at}"));
        server.host = net.map(|_| layout.coordinators + number);
        server.switch_to(layout.program.clone());
        servers.insert(name, server);
    }
    Ok(servers)
}

/// The section that has a process tell its figures.
fn section(metrics: Option<SocketAddr>) -> String {
    metrics.map_or_else(String::new, |at| format!("[metrics]\nlisten = \"{at}\"\n"))
}

/// The coordinators' addresses: fixed ports of hosts of their own, or free ports of this one. And where
/// each process tells its figures, the coordinators first, if they do.
fn addresses(
    layout: &Layout,
    net: Option<&Net>,
) -> anyhow::Result<(Vec<Addresses>, Vec<SocketAddr>)> {
    let one = |host: u8| -> anyhow::Result<Addresses> {
        let own = match net {
            Some(net) => Some(IpAddr::from(net.address(host))),
            None => layout.lasting.then(|| [127, 64, 65, host].into()),
        };
        match own {
            Some(own) => Ok(Addresses {
                internal: (own, INTERNAL_PORT).into(),
                rest: (own, REST_PORT).into(),
            }),
            None => Ok(Addresses {
                internal: free_address()?,
                rest: free_address()?,
            }),
        }
    };
    let coordinators = (1..=layout.coordinators).map(one);
    let coordinators = coordinators.collect::<anyhow::Result<_>>()?;
    let processes = match layout.metrics {
        true => layout.coordinators + layout.workers,
        false => 0,
    };
    let metrics = (0..processes).map(|_| free_address());
    Ok((coordinators, metrics.collect::<anyhow::Result<_>>()?))
}

/// Has the cluster's authority, certificates and secret made.
fn found(layout: &Layout, addresses: &[Addresses], folder: &Path) -> anyhow::Result<()> {
    let internal: Vec<String> = addresses.iter().map(|at| at.internal.to_string()).collect();
    let program = layout.program.clone().map_or_else(binary, Ok)?;
    let mut command = Command::new(program);
    command
        .args(["cluster", "init", "--coordinators", &internal.join(",")])
        .args(["--workers", &layout.workers.to_string(), "--dir"])
        .arg(folder);
    output(&mut command).map(drop)
}
