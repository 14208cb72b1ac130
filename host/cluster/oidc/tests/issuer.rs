//! A real issuer on a socket: only its tokens are accepted.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test that cannot go on fails"
)]

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aureole_oidc::{Bearer, CheckError, Issuer, Refusal, Rules};
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _, RSA_PKCS1_SHA256, RsaKeyPair,
};
use aws_lc_rs::{hmac, rsa};
use axum::body::Body;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Json, Router};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::watch;

/// A key that signs nothing but these tests' tokens: drawing one takes seconds.
const RSA: &[u8] = include_bytes!("rsa.der");

/// What signs a token.
enum Signer {
    P256(EcdsaKeyPair),
    Rsa(RsaKeyPair),
    Secret(hmac::Key),
}

/// A key of the provider's, and how it is published.
struct Key {
    id: &'static str,
    signs: Signer,
    published: Value,
}

/// What the provider answers.
#[derive(Clone, Debug)]
enum ProviderBehaviour {
    Well,
    NamedOtherwise,
    Failing,
    Chatty,
    Garbled,
    Elsewhere(String),
}

/// A provider on a socket.
struct Provider {
    url: String,
    keys: Arc<Mutex<Vec<Value>>>,
    mood: Arc<Mutex<ProviderBehaviour>>,
    asked: Arc<AtomicUsize>,
    /// Answers wait for it.
    open: watch::Sender<bool>,
}

// === impl Key ===

impl Key {
    fn p256(id: &'static str) -> Self {
        let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let point = pair.public_key_raw();
        let part = |range| URL_SAFE_NO_PAD.encode(&point[range]);
        let signs =
            EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &pair.serialize_der());
        Self {
            id,
            signs: Signer::P256(signs.unwrap()),
            published: json!({
                "kty": "EC", "crv": "P-256", "kid": id, "use": "sig",
                "x": part(1..33), "y": part(33..65),
            }),
        }
    }

    fn rsa(id: &'static str) -> Self {
        let signs = RsaKeyPair::from_der(RSA).unwrap();
        let rsa::PublicKeyComponents::<Vec<u8>> { n, e } = signs.public_key().into();
        let part = |number| URL_SAFE_NO_PAD.encode(number);
        Self {
            id,
            signs: Signer::Rsa(signs),
            published: json!({
                "kty": "RSA", "kid": id, "alg": "RS256", "n": part(n), "e": part(e),
            }),
        }
    }

    fn token(&self, claims: &Value) -> String {
        let algorithm = match &self.signs {
            Signer::P256(_) => "ES256",
            Signer::Rsa(_) => "RS256",
            Signer::Secret(_) => "HS256",
        };
        let header = json!({"typ": "JWT", "alg": algorithm, "kid": self.id});
        let part = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
        let message = format!("{}.{}", part(&header), part(claims));
        let signature = self.signs.sign(message.as_bytes());
        format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature))
    }
}

// === impl Signer ===

impl Signer {
    fn sign(&self, message: &[u8]) -> Vec<u8> {
        let random = SystemRandom::new();
        match self {
            Self::P256(key) => key.sign(&random, message).unwrap().as_ref().to_vec(),
            Self::Rsa(key) => {
                let mut signature = vec![0; key.public_modulus_len()];
                key.sign(&RSA_PKCS1_SHA256, &random, message, &mut signature)
                    .unwrap();
                signature
            }
            Self::Secret(key) => hmac::sign(key, message).as_ref().to_vec(),
        }
    }
}

// === impl Provider ===

impl Provider {
    async fn start(keys: &[&Key]) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let keys: Vec<Value> = keys.iter().map(|key| key.published.clone()).collect();
        let provider = Self {
            url: url.clone(),
            keys: Arc::new(Mutex::new(keys)),
            mood: Arc::new(Mutex::new(ProviderBehaviour::Well)),
            asked: Arc::default(),
            open: watch::Sender::new(true),
        };
        let gate = provider.open.subscribe();
        let (mood, asked) = (Arc::clone(&provider.mood), Arc::clone(&provider.asked));
        let discovery = move || {
            asked.fetch_add(1, Ordering::SeqCst);
            let mood = mood.lock().clone();
            let url = url.clone();
            let mut gate = gate.clone();
            async move {
                gate.wait_for(|open| *open).await.unwrap();
                describe(&mood, &url)
            }
        };
        let published = Arc::clone(&provider.keys);
        let set = move || async move { Json(json!({ "keys": *published.lock() })) };
        let app = Router::new()
            .route("/.well-known/openid-configuration", get(discovery))
            .route("/keys", get(set));
        tokio::spawn(async move { axum::serve(listener, app).await });
        provider
    }

    fn issuer(&self) -> Issuer {
        let rules = Rules::new(&[&self.url], &["aureole"], "tenant", &["/realm/roles"]).unwrap();
        Issuer::new(rules).unwrap()
    }

    fn claims(&self) -> Value {
        json!({
            "iss": self.url, "aud": "aureole", "sub": "ada", "exp": now() + 300,
            "tenant": "acme", "realm": {"roles": ["submitter", "offline"]},
        })
    }

    fn becomes(&self, mood: ProviderBehaviour) {
        *self.mood.lock() = mood;
    }
}

fn describe(mood: &ProviderBehaviour, url: &str) -> Response {
    let document = json!({"issuer": url, "jwks_uri": format!("{url}/keys")});
    match mood {
        ProviderBehaviour::Well => Json(document).into_response(),
        ProviderBehaviour::NamedOtherwise => {
            Json(json!({"issuer": "https://id.example", "jwks_uri": format!("{url}/keys")}))
                .into_response()
        }
        ProviderBehaviour::Failing => StatusCode::BAD_GATEWAY.into_response(),
        ProviderBehaviour::Chatty => Body::from(vec![b' '; 300_000]).into_response(),
        ProviderBehaviour::Garbled => "<html>".into_response(),
        ProviderBehaviour::Elsewhere(keys) => {
            Json(json!({"issuer": url, "jwks_uri": keys})).into_response()
        }
    }
}

fn now() -> u64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap()
        .as_secs()
}

fn with(mut claims: Value, name: &str, value: Value) -> Value {
    claims[name] = value;
    claims
}

async fn refusal(issuer: &Issuer, token: &str) -> Refusal {
    match issuer.check(token).await {
        Err(CheckError::Refused(refusal)) => refusal,
        other => panic!("{other:?}"),
    }
}

async fn away(provider: &Provider) -> String {
    let key = Key::p256("one");
    let token = key.token(&provider.claims());
    match provider.issuer().check(&token).await {
        Err(CheckError::Away { reason }) => reason,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_token_of_either_kind_of_key_says_who_its_bearer_is() {
    let (one, two) = (Key::p256("one"), Key::rsa("two"));
    let provider = Provider::start(&[&one, &two]).await;
    let issuer = provider.issuer();
    for key in [&one, &two] {
        let bearer = issuer.check(&key.token(&provider.claims())).await.unwrap();
        let expected = Bearer {
            subject: "ada".to_owned(),
            tenants: vec!["acme".to_owned()],
            roles: vec!["submitter".to_owned(), "offline".to_owned()],
            omits_groups: false,
            valid_for: bearer.valid_for,
        };
        assert_eq!(bearer, expected);
        assert!((200..=360).contains(&bearer.valid_for.as_secs()));
    }
    assert_eq!(
        provider.asked.load(Ordering::SeqCst),
        1,
        "fetched more than once"
    );
}

#[tokio::test]
async fn whatever_is_wrong_with_a_token_it_is_refused() {
    let key = Key::p256("one");
    let provider = Provider::start(&[&key]).await;
    let issuer = provider.issuer();
    let claims = provider.claims();
    let cases = [
        ("exp", json!(now() - 120), Refusal::Time),
        ("nbf", json!(now() + 120), Refusal::Time),
        ("iss", json!("https://id.example"), Refusal::Issuer),
        ("aud", json!(["another"]), Refusal::Audience),
        ("aud", json!([]), Refusal::Audience),
        ("aud", json!(7), Refusal::Audience),
        ("sub", json!(""), Refusal::Claims),
        ("sub", json!("a".repeat(256)), Refusal::Claims),
        ("sub", json!("ada\u{1b}[2K"), Refusal::Claims),
        ("sub", json!("ada\nroot"), Refusal::Claims),
        ("sub", Value::Null, Refusal::Claims),
        ("exp", Value::Null, Refusal::Claims),
        ("exp", json!("never"), Refusal::Claims),
    ];
    for (name, value, expected) in cases {
        let token = key.token(&with(claims.clone(), name, value.clone()));
        assert_eq!(refusal(&issuer, &token).await, expected, "{name} = {value}");
    }
    for text in ["", "..", "a.b.c", "aur_1_2"] {
        assert_eq!(refusal(&issuer, text).await, Refusal::Malformed, "{text}");
    }
}

#[tokio::test]
async fn a_signature_that_is_not_the_issuers_is_refused() {
    let (key, stranger) = (Key::p256("one"), Key::p256("one"));
    let provider = Provider::start(&[&key]).await;
    let issuer = provider.issuer();
    let claims = provider.claims();
    assert_eq!(
        refusal(&issuer, &stranger.token(&claims)).await,
        Refusal::Signature
    );
    let token = key.token(&claims);
    let changed = key.token(&with(claims.clone(), "tenant", json!("other")));
    let parts: Vec<&str> = token.split('.').collect();
    let body = changed.split('.').nth(1).unwrap();
    let mixed = format!("{}.{body}.{}", parts[0], parts[2]);
    assert_eq!(refusal(&issuer, &mixed).await, Refusal::Signature);
    let unsigned = URL_SAFE_NO_PAD.encode(r#"{"alg":"none","typ":"JWT"}"#);
    let unsigned = format!("{unsigned}.{}.", parts[1]);
    assert_eq!(refusal(&issuer, &unsigned).await, Refusal::Malformed);
    // The public key as an HMAC secret: the confusion of RFC 8725, section 2.1.
    let secret = key.published["x"].as_str().unwrap();
    let confused = Key {
        id: "one",
        signs: Signer::Secret(hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes())),
        published: Value::Null,
    };
    assert_eq!(
        refusal(&issuer, &confused.token(&claims)).await,
        Refusal::Algorithm
    );
}

#[tokio::test]
async fn an_unknown_key_id_has_the_keys_fetched_once_and_no_more() {
    let (one, two) = (Key::p256("one"), Key::p256("two"));
    let provider = Provider::start(&[&one]).await;
    let issuer = provider.issuer();
    let token = two.token(&provider.claims());
    for _ in 0..20 {
        assert_eq!(refusal(&issuer, &token).await, Refusal::Key);
    }
    assert_eq!(provider.asked.load(Ordering::SeqCst), 1);
    issuer.check(&one.token(&provider.claims())).await.unwrap();
}

#[tokio::test]
async fn callers_who_go_away_have_the_keys_fetched_once_and_the_fetch_goes_on() {
    let key = Key::p256("new");
    let provider = Provider::start(&[&key]).await;
    provider.open.send_replace(false);
    let issuer = provider.issuer();
    let token = key.token(&provider.claims());
    let asked = || provider.asked.load(Ordering::SeqCst);
    while asked() == 0 {
        let gone = tokio::time::timeout(Duration::from_millis(20), issuer.check(&token));
        gone.await.unwrap_err();
    }
    for _ in 0..20 {
        let gone = tokio::time::timeout(Duration::from_millis(20), issuer.check(&token));
        gone.await.unwrap_err();
    }
    provider.open.send_replace(true);
    issuer.check(&token).await.unwrap();
    assert_eq!(asked(), 1, "fetched more than once");
}

#[tokio::test]
async fn keys_that_are_known_count_while_the_issuer_is_away() {
    let key = Key::p256("one");
    let provider = Provider::start(&[&key]).await;
    let issuer = provider.issuer();
    issuer.check(&key.token(&provider.claims())).await.unwrap();
    provider.becomes(ProviderBehaviour::Failing);
    issuer.check(&key.token(&provider.claims())).await.unwrap();
}

#[tokio::test]
async fn an_issuer_that_gives_no_keys_is_away_and_says_why() {
    let key = Key::p256("one");
    let provider = Provider::start(&[&key]).await;
    let moods = [
        (ProviderBehaviour::Failing, "answers with status 502"),
        (
            ProviderBehaviour::NamedOtherwise,
            "names another issuer: `https://id.example`",
        ),
        (ProviderBehaviour::Chatty, "returns more than 262144 bytes"),
        (
            ProviderBehaviour::Garbled,
            "returns a document that cannot be read",
        ),
        (
            ProviderBehaviour::Elsewhere("http://192.0.2.1/keys".to_owned()),
            "must begin with https://",
        ),
        (
            ProviderBehaviour::Elsewhere("http://127.0.0.1:1/keys".to_owned()),
            "does not answer",
        ),
    ];
    for (mood, expected) in moods {
        provider.becomes(mood.clone());
        let reason = away(&provider).await;
        assert!(reason.contains(expected), "{mood:?}: {reason}");
    }
    provider.becomes(ProviderBehaviour::Well);
    provider.keys.lock().clear();
    let reason = away(&provider).await;
    assert!(reason.ends_with("has no usable signing key"), "{reason}");
}

#[tokio::test]
async fn a_client_id_replaces_the_audience_only_in_an_access_token_of_cognito() {
    let key = Key::p256("one");
    let provider = Provider::start(&[&key]).await;
    let issuer = provider.issuer();
    let mut other = with(provider.claims(), "client_id", json!("aureole"));
    other.as_object_mut().unwrap().remove("aud");
    let found = refusal(&issuer, &key.token(&other)).await;
    assert_eq!(found, Refusal::NoAudience);
    let cognito = with(other, "token_use", json!("access"));
    issuer.check(&key.token(&cognito)).await.unwrap();
    for name in ["aud", "client_id"] {
        let token = key.token(&with(cognito.clone(), name, json!("another")));
        assert_eq!(refusal(&issuer, &token).await, Refusal::Audience, "{name}");
    }
}

#[tokio::test]
async fn an_issuer_that_hangs_is_away_and_later_tokens_do_not_wait_for_it() {
    let key = Key::p256("one");
    let provider = Provider::start(&[&key]).await;
    provider.open.send_replace(false);
    let (issuer, token) = (provider.issuer(), key.token(&provider.claims()));
    for _ in 0..20 {
        let answer = issuer.check(&token).await;
        assert!(matches!(answer, Err(CheckError::Away { .. })), "{answer:?}");
    }
    assert_eq!(provider.asked.load(Ordering::SeqCst), 1);
}
