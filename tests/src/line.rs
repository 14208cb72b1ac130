//! TCP proxies on the loopback interface that stand for slow lines. Unlike a [`Net`](crate::Net), they need no root, can
//! limit a rate, and can slow one process's way to a database.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, mpsc};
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

/// Returns an address that leads to the targets in turn, over both lines. It has a name, so each connection needs a look-up.
pub(crate) fn proxy(
    near: Arc<Line>,
    far: Arc<Line>,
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
            tokio::spawn(join(caller, target, Arc::clone(&near), Arc::clone(&far)));
        }
    });
    Ok(format!("localhost:{}", address.port()))
}

async fn join(
    mut caller: TcpStream,
    target: String,
    near: Arc<Line>,
    far: Arc<Line>,
) -> io::Result<()> {
    let mut called = TcpStream::connect(target).await?;
    caller.set_nodelay(true)?;
    called.set_nodelay(true)?;
    let (caller, called) = (caller.split(), called.split());
    tokio::select! {
        ended = carry(caller.0, called.1, &near, &far) => ended,
        ended = carry(called.0, caller.1, &far, &near) => ended,
        () = near.reset.notified() => Ok(()),
    }
}

async fn carry(
    mut source: ReadHalf<'_>,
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
