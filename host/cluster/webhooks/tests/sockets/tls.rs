//! HTTPS: the certificate must be good for the name in the URL, whatever address it leads to.

use std::net::SocketAddr;
use std::sync::Arc;

use aureole_ledger::Failure;
use aureole_webhooks::{Notification, Rules, SendError, Sender, TrustError};
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

use crate::kit::{KEY, ScriptedResolver, request};

/// A receiver with a certificate for a name, and the file of the authority that gave it.
async fn receiver(name: &str) -> (SocketAddr, tempfile::NamedTempFile) {
    let authority_key = KeyPair::generate().unwrap();
    let mut authority = CertificateParams::new(Vec::new()).unwrap();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let pem = authority.self_signed(&authority_key).unwrap().pem();
    let issuer = Issuer::new(authority, authority_key);
    let key = KeyPair::generate().unwrap();
    let certificate = CertificateParams::new(vec![name.to_owned()]).unwrap();
    let certificate = certificate.signed_by(&key, &issuer).unwrap();
    let config = ServerConfig::builder_with_provider(aws_lc_rs::default_provider().into())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(
            vec![certificate.der().clone()],
            PrivateKeyDer::try_from(key.serialize_der()).unwrap(),
        )
        .unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let acceptor = TlsAcceptor::from(Arc::new(config));
        while let Ok((stream, _)) = listener.accept().await {
            let Ok(mut stream) = acceptor.accept(stream).await else {
                continue;
            };
            let asked_for = stream.get_ref().1.server_name().map(str::to_owned);
            let got = request(&mut stream).await.unwrap();
            assert!(got.is_signed(&KEY) && asked_for.as_deref() == Some("hooks.example"));
            let answer = b"HTTP/1.1 202 Accepted\r\ncontent-length: 0\r\n\r\n";
            stream.write_all(answer).await.unwrap();
            stream.shutdown().await.unwrap();
        }
    });
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), pem).unwrap();
    (address, file)
}

fn rules(port: u16) -> Rules {
    Rules {
        allow: vec!["127.0.0.0/8".parse().unwrap()],
        allow_http: false,
        ports: [port].into_iter().collect(),
    }
}

async fn send(name_of_certificate: &str, trusted: bool) -> Result<u16, SendError> {
    let (address, file) = receiver(name_of_certificate).await;
    send_to(address, trusted.then(|| file.path())).await
}

async fn send_to(address: SocketAddr, file: Option<&std::path::Path>) -> Result<u16, SendError> {
    let sender = Sender::new(
        rules(address.port()),
        ScriptedResolver::new(&["127.0.0.1"]),
        file,
    )
    .unwrap();
    let notification = Notification {
        id: "evt_1",
        body: "{}".into(),
        keys: &[KEY],
    };
    let url = format!("https://hooks.example:{}/", address.port());
    sender.send(&url, &notification).await
}

#[tokio::test]
async fn a_receiver_is_known_by_the_name_in_the_url() {
    assert_eq!(send("hooks.example", true).await.unwrap(), 202);
}

#[tokio::test]
async fn the_authoritys_file_may_begin_with_a_byte_order_mark() {
    let (address, file) = receiver("hooks.example").await;
    let pem = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, format!("\u{feff}{pem}")).unwrap();
    assert_eq!(send_to(address, Some(file.path())).await.unwrap(), 202);
}

#[tokio::test]
async fn an_untrusted_certificate_or_one_for_another_host_is_refused() {
    for (name, trusted) in [("other.example", true), ("hooks.example", false)] {
        let error = send(name, trusted).await.unwrap_err();
        assert_eq!(error.failure(), Failure::Tls, "{name}: {error}");
    }
}

/// The machine's store is chosen by the environment, so this test sends from a second process of itself.
#[tokio::test(flavor = "multi_thread")]
async fn an_authority_that_the_machine_trusts_needs_no_setting() {
    const RECEIVER: &str = "AUREOLE_TEST_RECEIVER";
    if let Ok(address) = std::env::var(RECEIVER) {
        return assert_eq!(send_to(address.parse().unwrap(), None).await.unwrap(), 202);
    }
    let (address, file) = receiver("hooks.example").await;
    let sender = std::process::Command::new(std::env::current_exe().unwrap())
        .args([
            "--exact",
            "tls::an_authority_that_the_machine_trusts_needs_no_setting",
        ])
        .env(RECEIVER, address.to_string())
        .env("SSL_CERT_FILE", file.path())
        .output();
    let printed = String::from_utf8(sender.unwrap().stdout).unwrap();
    assert!(printed.contains(" 1 passed"), "{printed}");
}

#[test]
fn a_missing_or_empty_ca_file_is_refused() {
    let new = |path: &std::path::Path| {
        Sender::new(Rules::default(), ScriptedResolver::new(&[]), Some(path)).unwrap_err()
    };
    let missing = new(std::path::Path::new("/nowhere/ca.pem"));
    assert!(matches!(missing, TrustError::File { .. }), "{missing}");
    let file = tempfile::NamedTempFile::new().unwrap();
    let empty = new(file.path());
    assert!(matches!(empty, TrustError::Empty { .. }), "{empty}");
}
