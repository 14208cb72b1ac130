//! A node behind TLS is trusted only if the client trusts its CA.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use std::sync::Arc;

use aureole_client::{Client, Error, Retries};
use rcgen::{BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

/// A server that answers every request with an empty list of plugins; its URL, and its authority.
async fn server() -> (String, String) {
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let own = CertificateParams::new(vec!["localhost".to_owned()]).unwrap();
    let own = own.signed_by(&key, &authority).unwrap();
    (serve(&own, &key).await, authority.pem())
}

/// Starts such a server with this certificate, and returns its URL.
async fn serve(own: &Certificate, key: &KeyPair) -> String {
    let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(
            vec![own.der().clone()],
            PrivateKeyDer::try_from(key.serialize_der()).unwrap(),
        )
        .unwrap();
    let acceptor = TlsAcceptor::from(Arc::new(config));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let acceptor = acceptor.clone();
            tokio::spawn(async move {
                let Ok(mut stream) = acceptor.accept(stream).await else {
                    return;
                };
                let mut head = [0; 4096];
                drop(stream.read(&mut head).await);
                let answer = "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\n\
                              content-length: 14\r\nconnection: close\r\n\r\n{\"plugins\":[]}";
                drop(stream.write_all(answer.as_bytes()).await);
                drop(stream.shutdown().await);
            });
        }
    });
    format!("https://localhost:{port}")
}

#[tokio::test]
async fn a_nodes_certificate_needs_a_trusted_authority() {
    let (url, authority) = server().await;
    let node = Client::builder(&url).authorities(authority.as_bytes());
    assert!(
        node.build()
            .unwrap()
            .plugins()
            .await
            .unwrap()
            .plugins
            .is_empty()
    );

    let (_, stranger) = server().await;
    for node in [
        Client::builder(&url).authorities(stranger.as_bytes()),
        Client::builder(&url),
    ] {
        let node = node.retries(Retries::NONE).build().unwrap();
        let error = node.plugins().await.unwrap_err();
        assert!(matches!(error, Error::Connect { .. }), "{error:?}");
    }
}

#[test]
fn invalid_ca_certificates_are_refused() {
    for text in [
        "",
        "-----BEGIN CERTIFICATE-----\n!!\n-----END CERTIFICATE-----\n",
    ] {
        let node = Client::builder("https://localhost").authorities(text.as_bytes());
        let error = node.build().unwrap_err();
        assert!(matches!(error, Error::Authorities { .. }), "{error:?}");
    }
}

#[tokio::test]
async fn a_self_signed_authority_may_serve_if_it_is_trusted_valid_and_has_the_hosts_name() {
    let (_, stranger) = server().await;
    for (name, last_year, is_trusted, connects) in [
        ("localhost", 4000, true, true),
        ("localhost", 4000, false, false),
        ("localhost", 2000, true, false),
        ("other.example", 4000, true, false),
    ] {
        let mut own = CertificateParams::new(vec![name.to_owned()]).unwrap();
        own.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        own.not_after = rcgen::date_time_ymd(last_year, 1, 1);
        let key = KeyPair::generate().unwrap();
        let own = own.self_signed(&key).unwrap();
        let trusted = if is_trusted {
            own.pem()
        } else {
            stranger.clone()
        };
        let node = Client::builder(&serve(&own, &key).await).authorities(trusted.as_bytes());
        let answer = node.retries(Retries::NONE).build().unwrap().plugins().await;
        assert_eq!(answer.is_ok(), connects, "{name} {last_year}: {answer:?}");
    }
}
