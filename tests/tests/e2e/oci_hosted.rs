//! Registries as providers host them: with token services, rate limits and outages. A proxy adds those to a real one.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;
use std::sync::{Arc, Mutex, PoisonError};

use aureole_sdk::Plugin as _;
use aureole_servers::Registry;
use aureole_tests::{http, plugin};
use axum::body::Bytes;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{AppendHeaders, IntoResponse as _, Redirect, Response};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

use crate::apply::Operator;

const VERSION: &str = aureole_merkle::Merkle::VERSION;

/// What the proxy does.
#[derive(Default)]
struct Rules {
    /// Whether callers need a token in place of the password.
    tokens: bool,
    /// Whether reading needs no account.
    public: bool,
    /// Answers that each replace one read of a path, or one login, with this text. A redirect's text is its target.
    faults: Vec<(&'static str, u16, String)>,
}

struct Proxy {
    registry: Registry,
    address: String,
    rules: Mutex<Rules>,
}

fn password() -> String {
    BASE64_STANDARD.encode(format!("{}:{}", Registry::USER, Registry::PASSWORD))
}

impl Proxy {
    async fn start() -> anyhow::Result<Arc<Self>> {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let proxy = Arc::new(Self {
            registry: Registry::start()?,
            address: listener.local_addr()?.to_string(),
            rules: Mutex::default(),
        });
        let own = Arc::clone(&proxy);
        let router = axum::Router::new().fallback(
            move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| {
                let answer = own.answer(&method, &uri.to_string(), &headers, &body);
                std::future::ready(answer.map_err(|_| StatusCode::BAD_GATEWAY))
            },
        );
        tokio::spawn(axum::serve(listener, router).into_future());
        Ok(proxy)
    }

    fn follow(&self, tokens: bool, public: bool, faults: Vec<(&'static str, u16, String)>) {
        *self.rules.lock().unwrap_or_else(PoisonError::into_inner) = Rules {
            tokens,
            public,
            faults,
        };
    }

    fn answer(
        &self,
        method: &Method,
        path: &str,
        headers: &HeaderMap,
        body: &[u8],
    ) -> anyhow::Result<Response> {
        let mut rules = self.rules.lock().unwrap_or_else(PoisonError::into_inner);
        let header = |name| {
            headers
                .get(name)
                .and_then(|it| it.to_str().ok())
                .unwrap_or("*/*")
        };
        let (login, basic) = (header("authorization"), format!("Basic {}", password()));
        let reads = method == Method::GET;
        if let Some(at) = rules
            .faults
            .iter()
            .position(|it| (reads || it.0 == "/token") && path.contains(it.0))
        {
            let (_, status, body) = rules.faults.remove(at);
            if status == 307 {
                return Ok(Redirect::temporary(&body).into_response());
            }
            return Ok(
                (StatusCode::from_u16(status)?, [("retry-after", "0")], body).into_response(),
            );
        }
        if path.starts_with("/token") {
            let is_user = login == basic || body.ends_with(b"refresh_token=swordfish");
            let token = if is_user { "user" } else { "guest" };
            return Ok(json!({"access_token": token}).to_string().into_response());
        }
        let (is_user, is_guest, scheme) = match rules.tokens {
            true => (login == "Bearer user", login == "Bearer guest", "Bearer"),
            false => (login == basic, true, "Basic"),
        };
        if !(is_user || is_guest && reads && rules.public) {
            let challenge = format!("{scheme} realm=\"http://{}/token\"", self.address);
            return Ok(
                (StatusCode::UNAUTHORIZED, [("www-authenticate", challenge)]).into_response(),
            );
        }
        let sent = [
            ("authorization", &*basic),
            ("accept", header("accept")),
            ("content-type", header("content-type")),
        ];
        let inner = format!("http://{}", self.registry.address());
        let answer = http::send(&inner, method.as_str(), path, &sent, body)?;
        let location = answer
            .header("location")
            .map(|it| ("location", it.replace(&inner, "")));
        Ok((
            StatusCode::from_u16(answer.status)?,
            AppendHeaders(location),
            answer.body,
        )
            .into_response())
    }

    fn publish(&self, file: &str) -> String {
        format!(
            "plugin publish {file} --to oci://{}/team/merkle",
            self.address
        )
    }

    fn upload(&self) -> String {
        format!("plugin upload oci://{}/team/merkle:{VERSION}", self.address)
    }

    /// Docker's file with the password for a path of this registry.
    fn login(&self, path: &str) -> Value {
        json!({"auths": {format!("{}{path}", self.address): {"auth": password()}}})
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_usual_login_works_and_a_missing_one_is_named() -> anyhow::Result<()> {
    let (proxy, mut operator) = (Proxy::start().await?, Operator::new()?);
    let _node = operator.start(false)?;
    // Only writing needs the password.
    proxy.follow(false, true, Vec::new());
    operator.write("config.json", proxy.login("").to_string())?;
    operator.run(&proxy.publish("merkle.wasm"))?.text()?;

    let identity = json!({"auths": {&proxy.address: {"identitytoken": "swordfish"}}});
    let no_store = json!({"credsStore": "not-installed"});
    for (tokens, public, config, refusal) in [
        (true, false, identity, None),
        (true, false, proxy.login("/team"), None),
        (true, false, proxy.login("/other"), Some("docker login")),
        (false, true, no_store.clone(), None),
        (true, true, no_store.clone(), None),
        (true, false, no_store, Some("credsStore")),
    ] {
        proxy.follow(tokens, public, Vec::new());
        operator.write("config.json", config.to_string())?;
        match refusal {
            Some(words) => operator.fails(&proxy.upload(), words)?,
            None => assert!(
                operator
                    .run(&proxy.upload())?
                    .text()?
                    .contains(&operator.digest)
            ),
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn dockers_credential_store_wins_over_a_stale_login_in_its_file() -> anyhow::Result<()> {
    let (proxy, operator) = (Proxy::start().await?, Operator::new()?);
    let (folder, helper) = (operator.folder.path(), "docker-credential-ours");
    proxy.follow(false, true, Vec::new());
    let answer = json!({"Username": Registry::USER, "Secret": Registry::PASSWORD});
    operator.write(
        helper,
        format!("#!/bin/sh\nread -r server\necho '{answer}'\n"),
    )?;
    fs::set_permissions(folder.join(helper), fs::Permissions::from_mode(0o700))?;
    let stale = json!({&proxy.address: {"auth": BASE64_STANDARD.encode("gone:stale")}});
    operator.write(
        "config.json",
        json!({"auths": stale, "credsStore": "ours"}).to_string(),
    )?;
    let published = Command::new(aureole_tests::binary()?)
        .args(proxy.publish("merkle.wasm").split(' '))
        .current_dir(folder)
        .envs([("PATH", folder), ("DOCKER_CONFIG", folder)])
        .output()?;
    assert!(published.status.success(), "{published:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_released_tag_keeps_its_bytes_whatever_the_registry_answers() -> anyhow::Result<()> {
    let (proxy, mut operator) = (Proxy::start().await?, Operator::new()?);
    let _node = operator.start(false)?;
    operator.write("config.json", proxy.login("").to_string())?;
    operator.run(&proxy.publish("merkle.wasm"))?.text()?;
    // The same version, with an empty custom section.
    operator.write(
        "rebuilt.wasm",
        [&plugin("merkle")?[..], b"\0\x02\x01x"].concat(),
    )?;
    let fault = |path, status| (path, status, String::new());
    for (status, times, words) in [
        (503, 1, "raise the plugin's version"),
        (503, 100, "try again later"),
        (403, 1, "whether the tag is free"),
        (200, 1, "malformed manifest"),
    ] {
        proxy.follow(false, false, vec![fault("/manifests/", status); times]);
        operator.fails(&proxy.publish("rebuilt.wasm"), words)?;
    }

    for (path, body, words) in [
        (
            "/manifests/",
            " ".repeat((4 << 20) + 1),
            "limit of 4194304 bytes",
        ),
        ("/blobs/", "other bytes".to_owned(), "does not match"),
    ] {
        proxy.follow(false, true, vec![(path, 200, body)]);
        operator.fails(&proxy.upload(), words)?;
    }

    // A pull gets through an outage of each part, and through an index.
    let (url, path) = (
        format!("http://{}", proxy.address),
        format!("/v2/team/merkle/manifests/{VERSION}"),
    );
    let kind = "application/vnd.oci.image.manifest.v1+json";
    let manifest = http::send(&url, "GET", &path, &[("accept", kind)], b"")?.body;
    let entry = |bytes: &[u8], architecture| {
        let digest = format!("sha256:{}", aureole_ledger::Digest::of(bytes));
        json!({"mediaType": kind, "digest": digest, "size": bytes.len(), "platform": {"architecture": architecture}})
    };
    let index = json!({"manifests": [entry(b"", "amd64"), entry(&manifest, "wasm")]});
    let index = ("/manifests/", 200, index.to_string());
    proxy.follow(
        true,
        false,
        vec![
            fault("/manifests/", 429),
            index,
            fault("/token", 503),
            fault("/blobs/", 502),
        ],
    );
    assert!(
        operator
            .run(&proxy.upload())?
            .text()?
            .contains(&operator.digest)
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn no_credential_follows_redirects_to_another_host() -> anyhow::Result<()> {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let other = format!("http://{}", listener.local_addr()?);
    let (layer, (tell, leaks)) = (plugin("merkle")?, std::sync::mpsc::channel());
    let storage = move |uri: Uri, headers: HeaderMap, body: Bytes| {
        let _ = tell.send(headers.contains_key("authorization") || !body.is_empty());
        std::future::ready(match uri.path() {
            "/region/layer" => layer.clone().into_response(),
            "/region/token" => r#"{"token": "user"}"#.into_response(),
            path => Redirect::temporary(&format!("/region{path}")).into_response(),
        })
    };
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(storage)).into_future());
    let (proxy, mut operator) = (Proxy::start().await?, Operator::new()?);
    let _node = operator.start(false)?;
    let login = proxy.login("");
    operator.write("config.json", login.to_string())?;
    operator.run(&proxy.publish("merkle.wasm"))?.text()?;

    let identity = json!({"auths": {&proxy.address: {"identitytoken": "swordfish"}}});
    let away = |path| format!("{other}/{path}");
    for (tokens, config, path, target, refusal) in [
        (false, &login, "/blobs/", away("layer"), None),
        (true, &login, "/blobs/", away("layer"), None),
        (true, &login, "/token", away("token"), None),
        (true, &login, "/token", "/token/moved".to_owned(), None),
        (true, &identity, "/token", "/token/moved".to_owned(), None),
        (
            true,
            &identity,
            "/token",
            away("token"),
            Some("another host"),
        ),
        (false, &login, "/blobs/", away("loop"), Some("10 times")),
    ] {
        proxy.follow(tokens, false, vec![(path, 307, target)]);
        operator.write("config.json", config.to_string())?;
        match refusal {
            Some(words) => operator.fails(&proxy.upload(), words)?,
            None => drop(operator.run(&proxy.upload())?.text()?),
        }
    }

    // A mirror has its password in its address.
    proxy.follow(false, false, vec![("/mirror", 307, away("layer"))]);
    let url = format!("http://ada:password@{}/mirror", proxy.address);
    let mut file = tokio::fs::File::from_std(tempfile::tempfile()?);
    aureole_client::download::resume(&url, &mut file, u64::MAX, |_, _| {}).await?;
    assert_eq!(Vec::from_iter(leaks.try_iter()), [false; 18]);
    Ok(())
}
