//! TCP proxies on the loopback interface that stand for slow lines. Unlike a [`Net`](crate::Net), they need no root, can
//! limit a rate, and can slow one process's way to a database.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::WriteHalf;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::{Instant, sleep_until};

/// Bytes that travel together.
const PACKET_BYTES: usize = 16 << 10;

/// Packets of one connection that queue before a line, as in a router with a deep buffer: a second at 2 Mbit/s.
const PACKETS_QUEUED: usize = 16;

/// One machine's line, which all its connections share. It is fast at first.
#[derive(Debug, Default)]
pub(crate) struct Line {
    state: Mutex<LineState>,
    /// Closes the connections that this machine has opened.
    pub(crate) reset: Notify,
}

#[derive(Debug, Default)]
pub(crate) struct LineState {
    pub(crate) round_trip: Duration,
    /// Mbit/s in each direction; 0 is no limit.
    pub(crate) megabits: u64,
    /// Packets that were held back.
    pub(crate) delayed: u64,
    /// Until when it is busy sending, and receiving.
    busy: [Option<Instant>; 2],
}

impl Line {
    pub(crate) fn state(&self) -> MutexGuard<'_, LineState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns when a packet has passed this line, unless the line is fast.
    fn pass(&self, bytes: usize, is_incoming: bool) -> Option<Instant> {
        let (mut state, now) = (self.state(), Instant::now());
        if state.megabits == 0 && state.round_trip.is_zero() {
            return None;
        }
        state.delayed += 1;
        let micros = (8 * bytes as u64).checked_div(state.megabits).unwrap_or(0);
        let busy = state.busy[usize::from(is_incoming)].get_or_insert(now);
        *busy = now.max(*busy) + Duration::from_micros(micros);
        Some(*busy + state.round_trip / 2)
    }
}

/// One process's way to one address.
#[derive(Debug, Default)]
pub(crate) struct Way {
    /// While this is set, connections fall silent. They stay so, as if the other machine had been reset meanwhile.
    pub(crate) is_cut: watch::Sender<bool>,
    /// Where new connections lead in place of their target.
    pub(crate) detour: Mutex<Option<String>>,
    /// Closes its connections.
    pub(crate) reset: Notify,
}

/// Returns an address that leads to the targets in turn, over both lines. It has a name, so each connection needs a look-up.
pub(crate) fn proxy(
    near: Arc<Line>,
    far: Arc<Line>,
    way: Arc<Way>,
    targets: Vec<String>,
) -> anyhow::Result<String> {
    let address = aureole_servers::free_address()?;
    let listener = std::net::TcpListener::bind(address)?;
    listener.set_nonblocking(true)?;
    let listener = TcpListener::from_std(listener)?;
    tokio::spawn(async move {
        for target in targets.into_iter().cycle() {
            let Ok((caller, _)) = listener.accept().await else {
                return;
            };
            let detour = way.detour.lock().ok().and_then(|it| it.clone());
            let (near, far, way) = (Arc::clone(&near), Arc::clone(&far), Arc::clone(&way));
            tokio::spawn(join(caller, detour.unwrap_or(target), near, far, way));
        }
    });
    Ok(format!("localhost:{}", address.port()))
}

async fn join(
    mut caller: TcpStream,
    target: String,
    near: Arc<Line>,
    far: Arc<Line>,
    way: Arc<Way>,
) -> io::Result<()> {
    let mut called = TcpStream::connect(target).await?;
    caller.set_nodelay(true)?;
    called.set_nodelay(true)?;
    let (mut caller, called) = (caller.split(), called.split());
    let mut is_cut = way.is_cut.subscribe();
    tokio::select! {
        biased;
        _ = is_cut.wait_for(|is_cut| *is_cut) => {}
        ended = carry(&mut caller.0, called.1, &near, &far) => return ended,
        ended = carry(called.0, caller.1, &far, &near) => return ended,
        () = near.reset.notified() => return Ok(()),
        () = way.reset.notified() => return Ok(()),
    }
    // Both sockets stay open until the caller gives up.
    let swallowed = tokio::io::copy(&mut caller.0, &mut tokio::io::sink()).await;
    swallowed.map(drop)
}

async fn carry(
    mut source: impl AsyncRead + Unpin,
    mut sink: WriteHalf<'_>,
    from: &Line,
    to: &Line,
) -> io::Result<()> {
    let (queue, mut queued) = mpsc::channel(PACKETS_QUEUED);
    let read = async move {
        let mut packet = vec![0; PACKET_BYTES];
        while let Ok(bytes @ 1..) = source.read(&mut packet).await {
            let due = from.pass(bytes, false).max(to.pass(bytes, true));
            queue
                .send((due, packet[..bytes].to_vec()))
                .await
                .map_err(io::Error::other)?;
        }
        io::Result::Ok(())
    };
    let write = async {
        while let Some((due, packet)) = queued.recv().await {
            if let Some(due) = due {
                sleep_until(due).await;
            }
            sink.write_all(&packet).await?;
        }
        Ok(())
    };
    tokio::try_join!(read, write).map(drop)
}
