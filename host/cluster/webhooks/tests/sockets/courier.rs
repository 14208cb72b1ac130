//! Deliveries are retried until they are accepted or given up, and a bad receiver does not delay
//! others.

use std::collections::BTreeSet;
use std::future::Future as _;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Waker};
use std::time::Duration;

use async_trait::async_trait;
use aureole_ledger::{Failure, Settlement, TaskId, TenantId};
use aureole_webhooks::limits::TRIALS_MAX;
use aureole_webhooks::{
    Denied, Dispatcher, Notification, Resolve, ResolveError, Rules, SendError, Sender,
};

use crate::kit::{KEY, MemoryOutbox, Receiver, millis, round, rules, task, webhook};

/// Longer than any of these stories.
const NEVER: Duration = Duration::from_secs(600);

/// A resolver that never answers.
#[derive(Default)]
struct Silent {
    asked: AtomicUsize,
}

#[async_trait]
impl Resolve for Silent {
    async fn resolve(&self, _: &TenantId, _: &str, _: u16) -> Result<Vec<IpAddr>, ResolveError> {
        self.asked.fetch_add(1, Ordering::SeqCst);
        std::future::pending().await
    }
}

fn tasks(from: u8, count: u8) -> Vec<TaskId> {
    (from..from + count).map(task).collect()
}

#[tokio::test]
async fn a_dead_receiver_does_not_delay_other_receivers() {
    let (silent, failing) = (
        Receiver::silent().await,
        Receiver::answering("HTTP/1.1 500 X\r\ncontent-length: 0\r\n\r\n").await,
    );
    let good = Receiver::good().await;
    let shelf = MemoryOutbox::new(vec![
        (webhook(1), silent.url(), tasks(1, 40)),
        (webhook(2), failing.url(), tasks(50, 40)),
        (webhook(3), good.url(), tasks(100, 40)),
    ]);
    let _round = round(&shelf, rules(&[&silent, &failing, &good]), NEVER);
    let got = good.until(|got| got.len() == 40).await;
    assert!(got.iter().all(|got| got.is_signed(&KEY)));
    let ids: BTreeSet<&str> = got.iter().map(|got| got.id()).collect();
    assert_eq!(ids.len(), 40, "each once");
    let settled = shelf.until(|settled| settled.len() == 40).await;
    let delivered = Settlement::Delivered { status: 204 };
    assert!(
        settled
            .iter()
            .all(|each| each.2 == delivered && each.3 == 1)
    );
    // It is tried on and on meanwhile, one at a time once it has failed.
    failing.until(|got| got.len() >= 6).await;
}

#[tokio::test]
async fn a_receiver_that_fails_for_ever_gets_the_same_events_again_until_they_are_given_up() {
    let failing = Receiver::answering("HTTP/1.1 500 X\r\ncontent-length: 0\r\n\r\n").await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), failing.url(), tasks(1, 2))]);
    let round = round(&shelf, rules(&[&failing]), Duration::from_secs(3));
    failing.until(|got| got.len() >= 5).await;
    let progress = round.dispatcher.progress(webhook(1), task(1));
    let progress = progress.or_else(|| round.dispatcher.progress(webhook(1), task(2)));
    let progress = progress.expect("attempts are shown while it waits");
    assert_eq!(progress.last.failure, Failure::Status(500));
    let settled = shelf.until(|settled| settled.len() == 2).await;
    for (_, _, settlement, attempts) in settled {
        let failure = Failure::Status(500);
        assert_eq!(settlement, Settlement::Dead { failure });
        assert!(attempts >= 2, "{attempts}");
    }
    let got = failing.until(|_| true).await;
    let ids: BTreeSet<&str> = got.iter().map(|got| got.id()).collect();
    assert_eq!(ids.len(), 2, "an event keeps its id over all attempts");
}

#[tokio::test]
async fn a_receiver_that_comes_back_gets_what_waited() {
    let back = Receiver::new(|mut stream, turn| async move {
        let answer: &[u8] = match turn {
            1..=3 => b"HTTP/1.1 503 X\r\ncontent-length: 0\r\n\r\n",
            _ => b"HTTP/1.1 200 X\r\ncontent-length: 0\r\n\r\n",
        };
        tokio::io::AsyncWriteExt::write_all(&mut stream, answer)
            .await
            .unwrap();
    })
    .await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), back.url(), tasks(1, 12))]);
    let _round = round(&shelf, rules(&[&back]), NEVER);
    let settled = shelf.until(|settled| settled.len() == 12).await;
    let done = Settlement::Delivered { status: 200 };
    assert!(settled.iter().all(|each| each.2 == done));
}

#[tokio::test]
async fn events_older_than_the_retry_period_are_still_tried_after_an_outage() {
    let good = Receiver::good().await;
    // It came back with the cluster, and a moment later.
    let late = Receiver::new(|mut stream, turn| async move {
        let answer: &[u8] = match turn {
            1..=3 => b"HTTP/1.1 503 X\r\ncontent-length: 0\r\n\r\n",
            _ => b"HTTP/1.1 204 X\r\n\r\n",
        };
        tokio::io::AsyncWriteExt::write_all(&mut stream, answer)
            .await
            .unwrap();
    })
    .await;
    let shelf = MemoryOutbox::new(vec![
        (webhook(1), good.url(), tasks(1, 12)),
        (webhook(2), late.url(), tasks(50, 12)),
    ]);
    // Everything was off for three times as long, or the clock was set.
    *shelf.ahead.lock() = 1_800_000;
    let _round = round(&shelf, rules(&[&good, &late]), NEVER);
    let settled = shelf.until(|settled| settled.len() == 24).await;
    let delivered = Settlement::Delivered { status: 204 };
    assert!(
        settled.iter().all(|each| each.2 == delivered),
        "{settled:?}"
    );
}

#[tokio::test]
async fn a_receiver_that_is_gone_is_disabled_and_gets_what_waited_once_it_is_enabled() {
    let gone = Receiver::new(|mut stream, turn| async move {
        let status = if turn == 1 { 410 } else { 200 };
        let answer = format!("HTTP/1.1 {status} X\r\ncontent-length: 0\r\n\r\n");
        tokio::io::AsyncWriteExt::write_all(&mut stream, answer.as_bytes())
            .await
            .unwrap();
    })
    .await;
    let other = Receiver::good().await;
    let shelf = MemoryOutbox::new(vec![
        (webhook(1), gone.url(), tasks(1, 1)),
        (webhook(2), other.url(), Vec::new()),
    ]);
    let round = round(&shelf, rules(&[&gone, &other]), NEVER);
    while !shelf.is_disabled(webhook(1)) {
        tokio::task::yield_now().await;
    }
    shelf.add(webhook(1), task(2));
    // Those after it are looked at in the same round, many times.
    for number in 10..40 {
        shelf.add(webhook(2), task(number));
        round.dispatcher.wake();
        other
            .until(|got| got.len() == usize::from(number - 9))
            .await;
    }
    assert_eq!(gone.connections(), 1, "it is left alone");
    shelf.set_disabled(webhook(1), false);
    round.dispatcher.recovered(webhook(1));
    let got = gone.until(|got| got.len() == 3).await;
    assert_eq!(
        got[1..]
            .iter()
            .filter(|each| each.id() == got[0].id())
            .count(),
        1
    );
}

#[tokio::test]
async fn events_of_a_disabled_receiver_expire() {
    let gone = Receiver::good().await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), gone.url(), tasks(1, 2))]);
    shelf.set_disabled(webhook(1), true);
    let _round = round(&shelf, rules(&[&gone]), Duration::from_millis(50));
    let settled = shelf.until(|settled| settled.len() == 2).await;
    let failure = Failure::Unattempted;
    assert_eq!(settled[0].2, Settlement::Dead { failure });
    assert_eq!(gone.connections(), 0);
}

#[tokio::test]
async fn a_receiver_is_left_alone_for_as_long_as_it_asks() {
    let busy = "HTTP/1.1 503 X\r\nretry-after: 600\r\ncontent-length: 0\r\n\r\n";
    let busy = Receiver::answering(busy).await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), busy.url(), tasks(1, 1))]);
    let round = round(&shelf, rules(&[&busy]), NEVER);
    busy.until(|got| got.len() == 1).await;
    let progress = loop {
        match round.dispatcher.progress(webhook(1), task(1)) {
            Some(progress) => break progress,
            None => tokio::task::yield_now().await,
        }
    };
    let wait = progress.next_at - progress.last.at;
    assert!((599_000..=600_000).contains(&wait), "{wait} ms");
}

#[tokio::test]
async fn an_event_for_a_receiver_that_is_gone_and_cannot_be_disabled_is_given_up() {
    let gone = Receiver::answering("HTTP/1.1 410 Gone\r\ncontent-length: 0\r\n\r\n").await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), gone.url(), tasks(1, 1))]);
    *shelf.lose.lock() = 1;
    let _round = round(&shelf, rules(&[&gone]), NEVER);
    let settled = shelf.until(|settled| settled.len() == 1).await;
    let failure = Failure::Status(410);
    assert_eq!(settled[0].2, Settlement::Dead { failure });
    assert_eq!(gone.connections(), 1);
}

#[tokio::test]
async fn an_unrecorded_delivery_is_repeated_with_the_same_id() {
    let good = Receiver::good().await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), good.url(), tasks(1, 1))]);
    *shelf.lose.lock() = 2;
    let _round = round(&shelf, rules(&[&good]), NEVER);
    shelf.until(|settled| settled.len() == 1).await;
    let got = good.until(|got| got.len() == 3).await;
    assert!(got.iter().all(|each| each.id() == got[0].id()));
}

#[tokio::test]
async fn an_event_without_a_task_is_given_up_unsent() {
    let good = Receiver::good().await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), good.url(), tasks(1, 1))]);
    shelf.forgotten.lock().push(task(1));
    let _round = round(&shelf, rules(&[&good]), NEVER);
    let settled = shelf.until(|settled| settled.len() == 1).await;
    let failure = Failure::Forgotten;
    assert_eq!(settled[0].2, Settlement::Dead { failure });
    assert_eq!(good.connections(), 0);
}

#[tokio::test]
async fn a_signature_uses_the_wall_clock_and_not_the_ledgers_time() {
    let good = Receiver::good().await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), good.url(), tasks(1, 1))]);
    // More than the five minutes that receivers bear with.
    *shelf.ahead.lock() = 400_000;
    let _round = round(&shelf, rules(&[&good]), NEVER);
    let got = good.until(|got| got.len() == 1).await.remove(0);
    let signed: u64 = got.fields["webhook-timestamp"].parse().unwrap();
    let off = signed.abs_diff(millis() / 1000);
    assert!(off < 60, "{off} s off");
    assert!(got.is_signed(&KEY));
}

#[tokio::test]
async fn only_the_leader_delivers() {
    let good = Receiver::good().await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), good.url(), tasks(1, 1))]);
    *shelf.leads.lock() = false;
    let round = round(&shelf, rules(&[&good]), NEVER);
    // It has looked at least once more when it is asked again.
    round.dispatcher.wake();
    tokio::task::yield_now().await;
    assert_eq!(good.connections(), 0);
    *shelf.leads.lock() = true;
    round.dispatcher.wake();
    good.until(|got| got.len() == 1).await;
}

#[tokio::test]
async fn trials_beyond_a_tenants_share_are_refused_before_the_resolver_is_asked() {
    let resolver = Arc::new(Silent::default());
    let sender = Sender::new(Rules::default(), resolver.clone(), None).unwrap();
    let schedule = aureole_webhooks::Schedule {
        first: NEVER,
        longest: NEVER,
        give_up: NEVER,
    };
    let dispatcher = Dispatcher::new(MemoryOutbox::new(Vec::new()), sender, schedule);
    let (tenant, other) = (TenantId::default(), "other".parse().unwrap());
    let mut trials: Vec<_> = (0..TRIALS_MAX / 2)
        .map(|_| Box::pin(dispatcher.check(&tenant, "https://slow.example/")))
        .collect();
    for trial in &mut trials {
        let mut context = Context::from_waker(Waker::noop());
        assert!(trial.as_mut().poll(&mut context).is_pending());
    }
    let notification = Notification {
        id: "evt_1",
        body: "{}".into(),
        keys: &[KEY],
    };
    let checked = dispatcher.check(&tenant, "https://slow.example/").await;
    let tested = dispatcher
        .test(&tenant, "https://slow.example/", &notification)
        .await;
    assert!(matches!(checked, Err(Denied::Busy { .. })), "{checked:?}");
    assert!(
        matches!(tested, Err(SendError::Denied(Denied::Busy { .. }))),
        "{tested:?}"
    );
    assert_eq!(resolver.asked.load(Ordering::SeqCst), TRIALS_MAX / 2);
    let checked = dispatcher.check(&other, "ftp://slow.example/").await;
    assert!(matches!(checked, Err(Denied::Scheme { .. })), "{checked:?}");
    drop(trials);
    let checked = dispatcher.check(&tenant, "ftp://slow.example/").await;
    assert!(matches!(checked, Err(Denied::Scheme { .. })), "{checked:?}");
}

#[tokio::test]
async fn a_replayed_event_skips_its_backoff() {
    let failing = Receiver::new(|mut stream, turn| async move {
        let status = if turn == 1 { 500 } else { 200 };
        let answer = format!("HTTP/1.1 {status} X\r\ncontent-length: 0\r\n\r\n");
        tokio::io::AsyncWriteExt::write_all(&mut stream, answer.as_bytes())
            .await
            .unwrap();
    })
    .await;
    let shelf = MemoryOutbox::new(vec![(webhook(1), failing.url(), tasks(1, 1))]);
    let schedule = aureole_webhooks::Schedule {
        first: NEVER,
        longest: NEVER,
        give_up: NEVER,
    };
    let sender = crate::kit::sender(rules(&[&failing]));
    let dispatcher = Dispatcher::new(shelf.clone(), sender, schedule);
    let stop = tokio_util::sync::CancellationToken::new();
    let (running, until) = (dispatcher.clone(), stop.clone());
    tokio::spawn(async move { running.run(until).await });
    failing.until(|got| got.len() == 1).await;
    while dispatcher.progress(webhook(1), task(1)).is_none() {
        tokio::task::yield_now().await;
    }
    dispatcher.again(webhook(1), task(1));
    shelf.until(|settled| settled.len() == 1).await;
    stop.cancel();
}
