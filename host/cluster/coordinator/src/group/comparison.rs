//! Compares this member's speed with the others', and makes a much slower leader hand over. `speed.rs` has the rule.

use std::sync::Arc;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::{Instant, sleep};

use super::Group;
use crate::limits::{FITNESS_EVERY, HAND_OVER_AGAIN_GAIN, HAND_OVER_GAIN, HAND_OVER_MEMORY};
use crate::speed::TimedPart;

/// Runs on Raft's runtime until the member stops.
pub(crate) async fn hand_over_when_slow(group: Arc<Group>) {
    let (speeds, metrics) = (&group.fitness.speeds, group.raft.metrics());
    let (mut handed_over, mut was_due) = (None::<Instant>, false);
    while metrics.borrow().running_state.is_ok() {
        tokio::spawn(ask_voters(Arc::clone(&group)));
        sleep(FITNESS_EVERY).await;
        let own = speeds.report();
        speeds.log_slow_parts(Some(group.identity.member));
        let gain = match handed_over {
            Some(at) if at.elapsed() < HAND_OVER_MEMORY => HAND_OVER_AGAIN_GAIN,
            _ => HAND_OVER_GAIN,
        };
        let is_faster = |id: &u64| {
            speeds
                .others()
                .get(id)
                .is_some_and(|other| own.is_much_slower_than(other, gain))
        };
        let is_due = group.leads()
            && own.slow.keys().any(|part| speeds.was_just_slow(*part))
            && group.voters().iter().any(is_faster);
        // Wait one more round: the others may be in a slow write that they have yet to report.
        if std::mem::replace(&mut was_due, is_due)
            && is_due
            && let Some(heir) = group
                .fit_heirs(group.timeouts.member_silence())
                .await
                .into_iter()
                .rfind(is_faster)
        {
            group.hand_over(heir, "this member is much slower").await;
            if !group.leads() {
                handed_over = Some(Instant::now());
            }
        }
    }
}

/// Collects the other voters' reports, and times the round trip to a majority.
async fn ask_voters(group: Arc<Group>) {
    let (group, voters, began) = (&*group, group.voters(), Instant::now());
    let mut answers = FuturesUnordered::new();
    for &id in &voters {
        if id != group.identity.member {
            answers.push(group.ask_fitness(id, group.timeouts.member_silence()));
        }
    }
    let mut answered = 0;
    while let Some(answer) = answers.next().await {
        answered += usize::from(answer.is_some());
        if answer.is_some() && answered == voters.len() / 2 {
            group
                .fitness
                .speeds
                .record(TimedPart::Link, began.elapsed());
        }
    }
}
