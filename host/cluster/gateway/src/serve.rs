//! The accept loop: accepts connections within the limits until shutdown.
//!
//! `axum::serve` sets no timeouts, so a peer that never finishes its request's head would stay
//! forever. This loop has its own deadlines. It survives every failure of `accept`: when file
//! descriptors run out, it pauses and retries.
//!
//! ```text
//! accept ▸ slot? ─no─▸ 503, close            (none is left, or none for this address)
//!             └─yes─▸ TLS handshake ▸ connection ▸ router ▸ Platform
//! stop ▸ no more accepts ▸ waits cut short ▸ running requests end ▸ (drain_time_max) drop
//! ```

mod connection;
mod linger;
mod refuse;
mod slots;
mod stream;
mod tls;

use std::{io, pin::pin, sync::Arc, time::Duration};

use tokio::{net::TcpListener, time::sleep};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

pub(crate) use self::stream::Streaming;
use self::{connection::Connections, refuse::BusyResponder, slots::Slots};
use crate::{Config, Limiter, Platform, midnight, routes, shared::Shared};

/// The first pause after `accept` failed; it doubles up to [`PAUSE_MAX`].
const PAUSE_FIRST: Duration = Duration::from_millis(10);

/// The longest pause. File descriptors are freed when idle connections end, within seconds.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// Serves the API on a listener until `shutdown` resolves; returns when every connection has
/// ended, which takes at most [`Config::drain_time_max`] from then.
///
/// It returns no error: failures are temporary or affect only one connection.
pub async fn serve(
    listener: TcpListener,
    platform: Arc<dyn Platform>,
    limiter: Arc<dyn Limiter>,
    config: Config,
    shutdown: impl Future<Output = ()> + Send,
) {
    let stopping = CancellationToken::new();
    let tasks = TaskTracker::new();
    let slots = Slots::new(&config);
    let shared = Shared::new(platform, limiter, config.clone(), stopping.clone());
    let router = match &config.midnight {
        None => routes::router(shared),
        Some(own) if own.tenant.is_some() => midnight::router(shared, own),
        Some(own) => routes::router(shared.clone()).merge(midnight::router(shared, own)),
    };
    let connections = Connections::new(router, &config, stopping.clone());
    let busy_responder = BusyResponder::new(&config);
    let mut shutdown = pin!(shutdown);
    let mut pause = PAUSE_FIRST;
    loop {
        let accepted = tokio::select! {
            biased;
            () = &mut shutdown => break,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, peer)) => {
                pause = PAUSE_FIRST;
                match slots.take(peer.ip()) {
                    Some(slot) => tasks.spawn(connections.run(stream, peer.ip(), slot)),
                    None => tasks.spawn(busy_responder.run(stream)),
                };
            }
            Err(error) if is_of_one_connection(&error) => {}
            Err(error) => {
                tracing::warn!(%error, ?pause, "could not accept a connection");
                tokio::select! {
                    () = &mut shutdown => break,
                    () = sleep(pause) => pause = (pause * 2).min(PAUSE_MAX),
                }
            }
        }
    }
    drop(listener);
    stopping.cancel();
    tasks.close();
    if tokio::time::timeout(config.drain_time_max, tasks.wait())
        .await
        .is_err()
    {
        tracing::warn!(
            connections = tasks.len(),
            "the drain time is over; dropping the remaining connections"
        );
        connections.drop_all();
        tasks.wait().await;
    }
}

/// Whether `accept` failed for a peer that is gone already.
fn is_of_one_connection(error: &io::Error) -> bool {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    matches!(
        error.kind(),
        ConnectionAborted | ConnectionRefused | ConnectionReset
    )
}
