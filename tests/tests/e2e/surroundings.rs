//! A node and the machine around it: the environment variables that its children get, a DNS server that hangs,
//! and a reader of its log that stalls.

use std::fs;
use std::net::{Ipv4Addr, UdpSocket};
use std::time::Duration;

use aureole_servers::Need;
use aureole_tests::{Node, Options, eventually, preimage_input};

/// Becomes its arguments, with the files of a folder in place of those that say how names are looked up.
const WITH_FILES: &str = r#"for file in resolv.conf nsswitch.conf; do
    mount --bind "$0/$file" "/etc/$file" || exit
done
exec "$@""#;

/// A node that has made a proof.
async fn proving(config: &str, through: &[&str]) -> anyhow::Result<Node> {
    let node = Node::start_with(Options {
        config: config.to_owned(),
        log: "info",
        through: through.iter().map(ToString::to_string).collect(),
        ..Options::default()
    })?;
    let node = node.having(&["preimage"]).await?;
    let client = node.client()?;
    let task = client.submit_to("preimage", &preimage_input(1)).await?;
    node.done(&task.id).await?;
    Ok(node)
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_prover_gets_the_arithmetic_that_log_and_metrics_name_and_no_credential()
-> anyhow::Result<()> {
    let through = ["env", "AUREOLE_ARITHMETIC=scalar", "PGPASSWORD=secret"];
    let node = proving("[metrics]\nlisten = \"127.0.0.1:0\"\n", &through).await?;
    let base = node.metrics_url()?.trim_end_matches("/metrics");
    let page = String::from_utf8(aureole_tests::http::get(base, "/metrics")?.body)?;
    assert!(page.contains("aureole_worker_arithmetic_info{arithmetic=\"scalar\"} 1"));
    let names_it = |line: &str| line.contains("arithmetic") && line.contains("scalar");
    assert!(node.log()?.lines().any(names_it));
    let mut provers = node.children()?;
    provers.retain(|child| child.command.contains("child prover"));
    assert!(!provers.is_empty());
    for prover in provers {
        let variables = fs::read_to_string(format!("/proc/{}/environ", prover.id))?;
        assert!(variables.contains("AUREOLE_ARITHMETIC=scalar\0"));
        assert!(!variables.contains("secret"));
    }
    Ok(())
}

#[tokio::test]
async fn a_node_whose_dns_server_never_answers_proves_names_what_is_down_and_stops()
-> anyhow::Result<()> {
    Need::Mount.require()?;
    // A resolver asks port 53 only, so the server takes an address of loopback that nothing else has.
    let [_, high, middle, low] = std::process::id().to_be_bytes();
    let address = Ipv4Addr::new(127, 128 | high, middle, low);
    let server = UdpSocket::bind((address, 53))?;
    let folder = tempfile::tempdir()?;
    // Each lookup hangs for 150 s.
    let resolver = format!("nameserver {address}\noptions timeout:30 attempts:5\n");
    fs::write(folder.path().join("resolv.conf"), resolver)?;
    fs::write(folder.path().join("nsswitch.conf"), "hosts: dns\n")?;

    let config = "[archive]\nurl = \"postgres://aureole@archive.test/aureole\"\n\
                  [cache]\nurl = \"redis://cache.test\"";
    let files = folder.path().to_string_lossy();
    let through = ["unshare", "--mount", "sh", "-c", WITH_FILES, &files];
    let mut node = proving(config, &through).await?;
    eventually("failed checks of both services", || async {
        let health = node.client()?.ready().await?;
        let fails = |name| health.checks.iter().any(|it| it.name == name && !it.ok);
        Ok((health.ready && fails("archive") && fails("cache")).then_some(()))
    })
    .await?;
    server.set_nonblocking(true)?;
    assert!(server.recv(&mut [0; 512]).is_ok(), "no name was looked up");
    node.stop(Duration::from_secs(60))
}

mod suite_node {
    use super::*;

    #[tokio::test]
    async fn a_node_whose_log_is_not_read_drops_lines_proves_and_stops() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let pipe = folder.path().join("log").display().to_string();
        // The node holds both ends of the pipe, and reads neither.
        let through = ["sh", "-c", r#"mkfifo "$0" && exec "$@" 2<> "$0""#, &pipe];
        let mut node = proving("[metrics]\nlisten = \"127.0.0.1:0\"\n", &through).await?;
        let client = node.client()?;
        let base = node.metrics_url()?.trim_end_matches("/metrics").to_owned();
        eventually("a dropped line", || async {
            // Each refused request writes a line.
            for _ in 0..500 {
                aureole_tests::http::get(node.url(), "/api/v1/unknown")?;
            }
            let page = String::from_utf8(aureole_tests::http::get(&base, "/metrics")?.body)?;
            let mut lines = page.lines();
            let dropped =
                lines.find_map(|line| line.strip_prefix("aureole_log_lines_dropped_total "));
            Ok(dropped.filter(|count| *count != "0").map(drop))
        })
        .await?;
        let task = client.submit_to("preimage", &preimage_input(2)).await?;
        node.done(&task.id).await?;
        node.stop(aureole_tests::PATIENCE)
    }
}
