//! Hand-written HTTP/2: floods of frames that cost the sender less than the receiver. Checks the
//! gateway's reaction to each while another client sends requests.

use std::{collections::BTreeMap, pin::pin, time::Duration};

use aureole_gateway::{Config, limits};
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    time::timeout,
};

use crate::wire::{PATIENCE, Server, server, server_with};

const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// `GET / http://a` by the static table, with an authority of one letter.
const ROOT: &[u8] = &[0x82, 0x86, 0x84, 0x41, 0x01, b'a'];
/// The same of a long document.
const DOCUMENT: &[u8] = b"\x82\x86\x04\x0d/openapi.json\x41\x01a";

const DATA: u8 = 0;
const HEAD: u8 = 1;
const PRIORITY: u8 = 2;
const RESET: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const WINDOW: u8 = 8;
const CONTINUATION: u8 = 9;
/// A frame type that HTTP/2 does not define: receivers skip it.
const UNKNOWN: u8 = 0xfa;

const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;
const WHOLE: u8 = END_HEADERS | END_STREAM;

/// Why a stream is refused: there are too many. It was not looked at.
const REFUSED: u32 = 7;
/// Why a sender takes back a request.
const CANCEL: u32 = 8;
/// `ENHANCE_YOUR_CALM`.
const CALM: u32 = 11;

/// What a peer was told until its connection ended.
#[derive(Debug, Default)]
struct ReceivedFrames {
    /// Frames by their kind.
    frames: BTreeMap<u8, u32>,
    /// The gateway's settings by their number.
    settings: BTreeMap<u16, u32>,
    /// Bytes that all streams together may send beyond the protocol's 65,535.
    window: u32,
    /// Bytes of answers.
    bytes: usize,
    /// Streams that were refused.
    refused: usize,
    /// Why the connection ends, and in which words.
    farewell: Option<(u32, String)>,
}

fn frame(kind: u8, flags: u8, stream: u32, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
    let mut frame = length[1..].to_vec();
    frame.extend([kind, flags]);
    frame.extend(stream.to_be_bytes());
    frame.extend_from_slice(payload);
    frame
}

/// Odd numbers, as clients count streams.
fn streams() -> impl Iterator<Item = u32> {
    (0..).map(|number| 2 * number + 1)
}

/// So many streams that begin with the same head.
fn opened(count: usize, flags: u8, head: &[u8]) -> Vec<u8> {
    let streams = streams().take(count);
    streams
        .flat_map(|stream| frame(HEAD, flags, stream, head))
        .collect()
}

/// Idle connections end soon.
fn hasty() -> Config {
    let short = Duration::from_millis(200);
    Config {
        head_timeout: short,
        idle_timeout: short,
        flush_time_max: short,
        ..Config::default()
    }
}

/// Sends frames once, then others over and over, and reads what comes until the gateway ends the connection.
async fn flood(server: &Server, once: &[u8], again: &[u8]) -> ReceivedFrames {
    let (reader, mut writer) = server.connect().await.into_split();
    let opening = [PREFACE, &frame(SETTINGS, 0, 0, &[]), once].concat();
    let send = async {
        let mut sent = writer.write_all(&opening).await;
        while sent.is_ok() && !again.is_empty() {
            sent = writer.write_all(again).await;
        }
        // Dropped it would end our half, and the connection with it.
        writer
    };
    let (_open, told) = tokio::join!(send, ReceivedFrames::read(BufReader::new(reader)));
    told
}

/// Runs a flood while another client sends requests, all of which must be answered.
async fn beside<T>(server: &Server, flood: impl Future<Output = T>) -> T {
    let ended = timeout(PATIENCE, async {
        let mut flood = pin!(flood);
        loop {
            tokio::select! {
                ended = &mut flood => return ended,
                () = server.assert_alive() => {}
            }
        }
    });
    let ended = ended.await.expect("the flood goes on");
    server.assert_alive().await;
    ended
}

// === impl ReceivedFrames ===

impl ReceivedFrames {
    /// Reads to the connection's end; a reset is one as good as another.
    async fn read(mut reader: impl AsyncRead + Unpin) -> Self {
        let mut told = Self::default();
        let mut head = [0; 9];
        while reader.read_exact(&mut head).await.is_ok() {
            let [high, middle, low, kind, flags, ..] = head;
            let length = u32::from_be_bytes([0, high, middle, low]);
            let mut payload = vec![0; length as usize];
            if reader.read_exact(&mut payload).await.is_err() {
                break;
            }
            told.see(kind, flags, &payload);
        }
        told
    }

    fn see(&mut self, kind: u8, flags: u8, payload: &[u8]) {
        let number = |bytes: &[u8]| u32::from_be_bytes(bytes.try_into().unwrap());
        *self.frames.entry(kind).or_default() += 1;
        match kind {
            DATA => self.bytes += payload.len(),
            RESET if number(payload) == REFUSED => self.refused += 1,
            // With its flag it says that ours were read.
            SETTINGS if flags == 0 => {
                let each = payload.as_chunks::<6>().0.iter().map(|setting| {
                    let name = u16::from_be_bytes([setting[0], setting[1]]);
                    (name, number(&setting[2..]))
                });
                self.settings.extend(each);
            }
            WINDOW => self.window += number(payload),
            GOAWAY => {
                let words = String::from_utf8_lossy(&payload[8..]).into_owned();
                self.farewell = Some((number(&payload[4..8]), words));
            }
            _ => {}
        }
    }
}

#[tokio::test]
async fn an_http2_flood_gets_enhance_your_calm_while_other_clients_are_served() {
    let server = server().await;
    let cancel = CANCEL.to_be_bytes();
    let resets = streams().take(100_000).flat_map(|stream| {
        let asked = frame(HEAD, WHOLE, stream, ROOT);
        [asked, frame(RESET, 0, stream, &cancel)].concat()
    });
    let mut endless = frame(HEAD, 0, 1, ROOT);
    // A field `x: y`.
    let piece = frame(CONTINUATION, 0, 1, &[0x40, 1, b'x', 1, b'y']);
    endless.extend(piece.repeat(100_000));
    let mut empty = frame(HEAD, END_HEADERS, 1, ROOT);
    empty.extend(frame(DATA, 0, 1, &[]).repeat(200_000));
    for (what, frames, words) in [
        (
            "requests that are taken back",
            resets.collect(),
            "too_many_resets",
        ),
        (
            "streams without end",
            opened(100_000, END_HEADERS, ROOT),
            "too_many_internal_resets",
        ),
        ("a head without end", endless, "too_many_continuations"),
        ("empty data", empty, "too_many_data_frames"),
    ] {
        let told = beside(&server, flood(&server, &frames, &[])).await;
        assert_eq!(told.farewell, Some((CALM, words.to_owned())), "{what}");
        assert!(told.refused <= limits::REFUSALS_MAX, "{what}: {told:?}");
    }
}

#[tokio::test]
async fn frames_that_are_no_request_keep_no_connection_open() {
    let server = server_with(hasty()).await;
    for (what, frame) in [
        ("settings", frame(SETTINGS, 0, 0, &[])),
        ("pings", frame(PING, 0, 0, &[0; 8])),
        ("windows", frame(WINDOW, 0, 0, &1_u32.to_be_bytes())),
        ("priorities", frame(PRIORITY, 0, 1, &[0, 0, 0, 0, 1])),
        ("frames of no kind", frame(UNKNOWN, 0, 0, &[0; 8])),
    ] {
        // More at a time than the gateway reads before others have their turn.
        let again = frame.repeat(1 << 17);
        let told = timeout(PATIENCE, flood(&server, &[], &again)).await;
        assert!(told.is_ok(), "{what} go on for ever");
        server.assert_alive().await;
    }
}

#[tokio::test]
async fn requests_are_served_during_ping_and_settings_floods() {
    let server = server().await;
    let pings = frame(PING, 0, 0, &[0; 8]).repeat(1 << 16);
    let settings = frame(SETTINGS, 0, 0, &[]).repeat(1 << 16);
    // Theirs is the time of an idle connection and of its last bytes: 70 s.
    let floods = async {
        tokio::join!(
            flood(&server, &[], &pings),
            flood(&server, &[], &settings),
            flood(&server, &[], &pings)
        )
    };
    let neighbour = async {
        for _ in 0..10 {
            assert_eq!(server.ask("GET", "/api/v1/plugins").await.status, 200);
        }
    };
    tokio::select! {
        biased;
        () = neighbour => {}
        ended = floods => panic!("nobody was answered until they ended: {ended:?}"),
    }
}

#[tokio::test]
async fn streams_blocked_by_a_zero_window_are_limited_and_end_with_their_connection() {
    // The first request writes the document. That can hold this test's only thread beyond the short timeouts below.
    server().await.ask("GET", "/openapi.json").await;
    let server = server_with(hasty()).await;
    // An initial window of nothing.
    let mut asked = frame(SETTINGS, 0, 0, &[0, 4, 0, 0, 0, 0]);
    let streams_max = limits::STREAMS_MAX as usize;
    asked.extend(opened(1000, WHOLE, DOCUMENT));
    let told = beside(&server, flood(&server, &asked, &[])).await;
    assert_eq!(told.frames.get(&HEAD), Some(&limits::STREAMS_MAX));
    assert_eq!((told.bytes, told.refused), (0, 1000 - streams_max));
    // What a peer may have here at a time, as it is told: streams, bytes of one, bytes of a head.
    let promised = [
        (3, limits::STREAMS_MAX),
        (4, limits::WINDOW),
        (6, limits::HEAD_MAX),
    ];
    for (name, limit) in promised {
        assert_eq!(told.settings.get(&name), Some(&limit), "setting {name}");
    }
    assert_eq!(told.window, limits::WINDOW - 65_535);
}

#[tokio::test]
async fn a_peer_that_does_not_read_its_answers_is_not_read_either() {
    let server = server().await;
    let mut stream = server.connect().await;
    let opening = [PREFACE, &frame(SETTINGS, 0, 0, &[])].concat();
    stream.write_all(&opening).await.unwrap();
    let pings = frame(PING, 0, 0, &[0; 8]).repeat(1 << 16);
    let mut taken = 0;
    // Each is owed an answer of its own length. The sockets hold some megabytes, and the gateway nothing.
    while let Ok(sent) = timeout(
        Duration::from_secs(1),
        stream.write(&pings[taken % pings.len()..]),
    )
    .await
    {
        taken += sent.unwrap();
        assert!(taken < 256 << 20, "the gateway keeps {taken} bytes for it");
    }
    server.assert_alive().await;
}
