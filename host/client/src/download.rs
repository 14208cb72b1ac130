//! Downloads a public file, and continues an interrupted download. No API key is sent.

use std::io;
use std::time::Duration;

use reqwest::header::{AUTHORIZATION, CONTENT_RANGE, LOCATION, RANGE};
use reqwest::{Method, RequestBuilder, Response, StatusCode, redirect};
use tokio::fs::File;
use tokio::io::AsyncWriteExt as _;

use crate::plain_http::{PLAIN_HTTP, host_and_port, is_loopback, may_carry_credentials};
use crate::trust;

/// How long a server may send nothing.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// More redirects of one request are taken for a loop.
const REDIRECTS_MAX: usize = 10;

/// Appends what `file` lacks of the file at `url`, which may have `max` bytes. `file` must be open for
/// appending. `progress` gets the bytes so far and in all.
///
/// # Errors
/// If the server refuses or stops, or the file cannot be written. The bytes that arrived are kept.
pub async fn resume(
    url: &str,
    file: &mut File,
    max: u64,
    mut progress: impl FnMut(u64, u64),
) -> io::Result<()> {
    let mut done = file.metadata().await?.len();
    let request = http_client(url, SILENCE_MAX)?
        .get(url)
        .header(RANGE, format!("bytes={done}-"));
    let mut response = follow(request).await?;
    let range = response.headers().get(CONTENT_RANGE);
    let continues = range.is_some_and(|range| {
        range
            .as_bytes()
            .starts_with(format!("bytes {done}-").as_bytes())
    });
    match response.status() {
        StatusCode::PARTIAL_CONTENT if continues => {}
        // The file is complete already.
        StatusCode::RANGE_NOT_SATISFIABLE if done > 0 => return Ok(()),
        // The server ignores ranges.
        StatusCode::OK => {
            file.set_len(0).await?;
            done = 0;
        }
        status => return Err(io::Error::other(format!("the server answered {status}"))),
    }
    let total = response
        .content_length()
        .map_or(max, |rest| done.saturating_add(rest));
    while let Some(bytes) = response.chunk().await.map_err(failed)? {
        done += bytes.len() as u64;
        if done.max(total) > max {
            return Err(io::Error::other(format!(
                "the server sends more than {max} bytes"
            )));
        }
        file.write_all(&bytes).await?;
        file.flush().await?;
        progress(done, total);
    }
    Ok(())
}

/// An HTTP client for the server at `url`, which trusts the system's certificates. It is only for the program `aureole`.
#[doc(hidden)]
pub fn http_client(url: &str, silence_max: Duration) -> io::Result<reqwest::Client> {
    let mut client = reqwest::Client::builder()
        .redirect(redirect::Policy::none())
        .connect_timeout(silence_max)
        .read_timeout(silence_max)
        .tls_backend_preconfigured(trust::of_machine().map_err(io::Error::other)?)
        .user_agent(concat!("aureole-client/", env!("CARGO_PKG_VERSION")));
    if is_loopback(url) {
        client = client.no_proxy();
    }
    client.build().map_err(io::Error::other)
}

/// Sends a request of [`http_client`], and follows redirects. Only the first origin gets the credentials: reqwest would
/// send them to another host that redirects to itself. It is only for the program `aureole`.
///
/// A redirect that cannot be followed, or a password without TLS, is an error of the kind `InvalidData`.
#[doc(hidden)]
pub async fn follow(request: RequestBuilder) -> io::Result<Response> {
    let refused = |why: &str| {
        io::Error::new(
            io::ErrorKind::InvalidData,
            format!("the server redirects {why}: tell its operator"),
        )
    };
    let (client, request) = request.build_split();
    let mut request = request.map_err(failed)?;
    if request.headers().contains_key(AUTHORIZATION) && !may_carry_credentials(request.url()) {
        let host = host_and_port(request.url());
        let advice = format!(
            "your password was not sent, because http://{host} has no TLS: use https://, or set {PLAIN_HTTP}={host}"
        );
        return Err(io::Error::new(io::ErrorKind::InvalidData, advice));
    }
    let origin = request.url().origin();
    for _ in 0..=REDIRECTS_MAX {
        let copy = request.try_clone();
        let response = client.execute(request).await.map_err(failed)?;
        let (status, location) = (response.status().as_u16(), response.headers().get(LOCATION));
        let url = location.and_then(|it| response.url().join(it.to_str().ok()?).ok());
        let (301..=303 | 307 | 308, Some(url), Some(mut next)) = (status, url, copy) else {
            return Ok(response);
        };
        if status == 303 || (status < 303 && next.method() == Method::POST) {
            (*next.method_mut(), *next.body_mut()) = (Method::GET, None);
        }
        if url.origin() != origin {
            // A login's form has the token in its body.
            if next.method() == Method::POST && next.body().is_some() {
                return Err(refused(
                    "a login to another host, which must not get your token",
                ));
            }
            next.headers_mut().remove(AUTHORIZATION);
        }
        *next.url_mut() = url;
        request = next;
    }
    Err(refused(&format!("more than {REDIRECTS_MAX} times")))
}

/// A mirror's address may contain a password, and a redirect's a token.
fn failed(error: reqwest::Error) -> io::Error {
    io::Error::other(error.without_url())
}
