//! A server on loopback that stands in for one of Midnight's: its mirror of files, or its proof server.

use std::net::TcpListener;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::{fs, thread};

use axum::Router;
use axum::body::to_bytes;
use axum::extract::Request;
use axum::http::{HeaderMap, StatusCode};
use tempfile::TempDir;
use tokio::sync::oneshot;

/// Answers every request with the file at its path, or with 404. It stops when it is dropped.
#[derive(Debug)]
pub struct StandIn {
    /// Where it listens.
    pub url: String,
    folder: TempDir,
    seen: Arc<Mutex<Vec<Seen>>>,
    _stop: oneshot::Sender<()>,
}

/// A request's path without the first slash, its headers and its body.
pub type Seen = (String, HeaderMap, Vec<u8>);

impl StandIn {
    /// Starts it without files. It has a thread of its own, so a test may block.
    pub fn start() -> anyhow::Result<Self> {
        let (folder, listener) = (tempfile::tempdir()?, TcpListener::bind("127.0.0.1:0")?);
        listener.set_nonblocking(true)?;
        let url = format!("http://{}", listener.local_addr()?);
        let (root, seen) = (folder.path().to_owned(), Arc::<Mutex<Vec<Seen>>>::default());
        let noted = Arc::clone(&seen);
        let router = Router::new().fallback(move |request: Request| async move {
            let (head, body) = request.into_parts();
            let body = to_bytes(body, usize::MAX).await.unwrap_or_default();
            let path = head.uri.path().trim_start_matches('/');
            let mut seen = noted.lock().unwrap_or_else(PoisonError::into_inner);
            seen.push((path.to_owned(), head.headers, body.into()));
            fs::read(root.join(path)).map_err(|_| StatusCode::NOT_FOUND)
        });
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let (stop, stopped) = oneshot::channel();
        runtime.spawn(async {
            axum::serve(tokio::net::TcpListener::from_std(listener)?, router).await
        });
        thread::spawn(move || runtime.block_on(stopped));
        Ok(Self {
            url,
            folder,
            seen,
            _stop: stop,
        })
    }

    /// Where it looks for the file of a path.
    pub fn file(&self, path: &str) -> PathBuf {
        self.folder.path().join(path)
    }

    /// The requests since the last call.
    pub fn take_requests(&self) -> Vec<Seen> {
        std::mem::take(&mut self.seen.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
