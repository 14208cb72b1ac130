//! Private inputs cross these connections, and someone may keep a recording until a quantum computer exists.

use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::mpsc;
use std::thread;

use aureole_client::Client;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{KEY, Node, Options};

use crate::kit::{aureole, coordinators};

/// The extension `key_share` of a server's greeting: its number, its 1,124 bytes, and the group X25519MLKEM768.
const POST_QUANTUM: [u8; 6] = [0x00, 0x33, 0x04, 0x64, 0x11, 0xec];

/// Listens on the way to a server, as a recorder would. For each connection it says whether the server chose that group.
fn recorder(server: String) -> io::Result<(String, mpsc::Receiver<bool>)> {
    let (listener, (seen, verdicts)) = (TcpListener::bind("127.0.0.1:0")?, mpsc::channel());
    let address = listener.local_addr()?.to_string();
    let pass_on = move |mut client: TcpStream| -> io::Result<()> {
        let mut server = TcpStream::connect(&server)?;
        let (mut from, mut to) = (client.try_clone()?, server.try_clone()?);
        thread::spawn(move || io::copy(&mut from, &mut to).and(to.shutdown(Shutdown::Both)));
        let mut head = [0; 5];
        server.read_exact(&mut head)?;
        let mut greeting = vec![0; u16::from_be_bytes([head[3], head[4]]).into()];
        server.read_exact(&mut greeting)?;
        let _ = seen.send(greeting.windows(6).any(|bytes| bytes == POST_QUANTUM));
        client.write_all(&[&head[..], &greeting].concat())?;
        thread::spawn(move || io::copy(&mut server, &mut client));
        Ok(())
    };
    thread::spawn(move || listener.incoming().flatten().try_for_each(pass_on));
    Ok((address, verdicts))
}

#[track_caller]
fn assert_all_post_quantum(verdicts: &mpsc::Receiver<bool>) {
    let verdicts = Vec::from_iter(verdicts.try_iter());
    assert!(
        !verdicts.is_empty() && !verdicts.contains(&false),
        "{verdicts:?}"
    );
}

#[tokio::test]
async fn a_client_and_the_api_agree_on_a_post_quantum_key() -> anyhow::Result<()> {
    let node = Node::start_with(Options {
        https: true,
        ..Options::default()
    })?;
    let (address, verdicts) = recorder(node.url().replace("https://", ""))?;
    let client = Client::builder(&format!("https://{address}"));
    let client = client.authorities(std::fs::read(node.ca_file())?).key(KEY);
    client.build()?.plugins().await?;
    assert_all_post_quantum(&verdicts);
    Ok(())
}

#[tokio::test]
async fn the_clusters_own_connections_have_a_post_quantum_key() -> anyhow::Result<()> {
    let cluster = Cluster::start(Layout {
        coordinators: 1,
        workers: 1,
        ..Layout::default()
    })
    .await?;
    let (address, verdicts) = recorder(coordinators(&cluster)?.remove(0))?;
    aureole(&cluster, &format!("cluster status --coordinator {address}"))?.text()?;
    assert_all_post_quantum(&verdicts);
    Ok(())
}
