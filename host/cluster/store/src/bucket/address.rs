//! A short-lived address of one object, with which a process without credentials reads or writes it.

use std::collections::BTreeMap;
use std::fmt;
use std::io;

use aureole_ledger::Digest;

use super::failed;
use super::objects::Body;
use crate::depot::{BlobFile, Depot, DepotError, Incoming};
#[cfg(feature = "services")]
use http::{get, put};

/// A signed URL. It is a secret, so the `Debug` form and errors omit it.
#[derive(Clone, PartialEq, Eq)]
pub struct Address {
    /// The URL.
    pub url: String,
    /// The headers that the signature covers.
    pub headers: BTreeMap<String, String>,
}

// === impl Address ===

impl Address {
    /// Copies the object into a temporary file of `depot`, and checks its digest.
    ///
    /// # Errors
    /// [`DepotError::ObjectStore`], [`DepotError::Corrupt`], and as [`Depot::receive`].
    pub async fn download(
        &self,
        depot: &Depot,
        digest: &Digest,
        max: u64,
    ) -> Result<Incoming, DepotError> {
        let body: Body = get(self).await.map_err(failed("read a blob"))?;
        let incoming = depot.receive(body, max).await?;
        if incoming.digest() != *digest {
            let (digest, bytes) = (*digest, incoming.file().bytes());
            return Err(DepotError::Corrupt { digest, bytes });
        }
        Ok(incoming)
    }

    /// Stores the file. The store refuses other bytes than those that the address was made for.
    ///
    /// # Errors
    /// [`DepotError::ObjectStore`].
    pub async fn upload(&self, file: &BlobFile) -> Result<(), DepotError> {
        put(self, file).await.map_err(failed("store a blob"))
    }

    /// Whether the store refuses this file as wrong. An outage is an error.
    pub(super) async fn refuses(&self, file: &BlobFile) -> io::Result<bool> {
        match put(self, file).await {
            Err(error) if error.kind() == io::ErrorKind::InvalidData => Ok(true),
            stored => stored.map(|()| false),
        }
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Address").finish_non_exhaustive()
    }
}

#[cfg(not(feature = "services"))]
async fn get(_: &Address) -> io::Result<Body> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(not(feature = "services"))]
async fn put(_: &Address, _: &BlobFile) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(feature = "services")]
mod http {
    use std::io;

    use futures::{StreamExt as _, TryStreamExt as _};
    use reqwest::{Client, ClientBuilder, RequestBuilder, Response, StatusCode, redirect};

    use super::{Address, BlobFile, Body};
    use crate::IdleTimer;
    use crate::bucket::resume::resuming;
    use crate::limits::{S3_PATIENCE, S3_SLOW_PATIENCE, unseen_time};

    pub(super) async fn get(address: &Address) -> io::Result<Body> {
        let (first, address) = (get_from(address.clone(), 0).await?, address.clone());
        Ok(resuming(first, move |offset| {
            get_from(address.clone(), offset)
        }))
    }

    async fn get_from(address: Address, offset: u64) -> io::Result<Body> {
        let client = client().read_timeout(S3_SLOW_PATIENCE).build();
        let mut request = client.map_err(hide_url)?.get(&address.url);
        if offset > 0 {
            request = request.header(reqwest::header::RANGE, format!("bytes={offset}-"));
        }
        let parts = send(request, &address).await?.bytes_stream();
        Ok(parts.map_err(hide_url).boxed())
    }

    pub(super) async fn put(address: &Address, file: &BlobFile) -> io::Result<()> {
        let patience = S3_SLOW_PATIENCE + unseen_time(file.bytes());
        let (client, timer) = (client().build(), IdleTimer::default());
        let request = client.map_err(hide_url)?.put(&address.url);
        let request = request.header(reqwest::header::CONTENT_LENGTH, file.bytes());
        let body = reqwest::Body::wrap_stream(timer.watch(file.parts()));
        let sent = send(request.body(body), address);
        timer.run(patience, sent).await?.map(drop)
    }

    /// Transfers are few and large, so each has its own connection.
    fn client() -> ClientBuilder {
        Client::builder()
            .connect_timeout(S3_PATIENCE)
            .redirect(redirect::Policy::none())
    }

    async fn send(mut request: RequestBuilder, address: &Address) -> io::Result<Response> {
        for (name, value) in &address.headers {
            request = request.header(name, value);
        }
        let response = request.send().await.map_err(hide_url)?;
        let kind = match response.status() {
            StatusCode::OK | StatusCode::PARTIAL_CONTENT => return Ok(response),
            StatusCode::BAD_REQUEST => io::ErrorKind::InvalidData,
            _ => io::ErrorKind::Other,
        };
        let told = format!("it answered {}", response.status());
        Err(io::Error::new(kind, told))
    }

    fn hide_url(error: reqwest::Error) -> io::Error {
        io::Error::other(error.without_url())
    }
}
