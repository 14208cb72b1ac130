//! The two runs that record a circuit, and their limits.

use std::time::Duration;

use aureole_handmade::Parts;
use aureole_worker::{Error, Sandboxes};
use serde_json::{Value, json};

use crate::fixture::{Fixture, eventually};

const GROWS: &str = "(drop (memory.grow (i32.const 62)))";

/// Their plugins have 1 MiB, and one at a time can have 8 MiB.
fn sandboxes(fixture: &Fixture, call_time: Duration) -> Sandboxes {
    let config = fixture.sandboxes_config().with_call_time(call_time);
    let mut config = config.within(24 << 20);
    config.limits.memory_bytes = 1 << 20;
    Sandboxes::new(config, fixture.depot.clone().into()).unwrap()
}

async fn regions_of(plugin: Parts<'_>) -> Result<Value, Error> {
    let fixture = Fixture::new("two-runs");
    let component = fixture.depot.put(plugin.build()).await.unwrap();
    let sandboxes = sandboxes(&fixture, Duration::from_millis(100));
    let (first, second) = sandboxes.record(&component, b"{}").await?;
    second.confirm(&first.value).await
}

#[tokio::test]
async fn a_circuit_that_depends_on_an_earlier_layout_is_refused_for_good_at_any_size() {
    for size in ["", GROWS] {
        let circuit = format!("{size} i32.const 1536");
        let steady = Parts {
            circuit: &circuit,
            ..Parts::default()
        };
        assert_eq!(regions_of(steady).await.unwrap(), json!([]));
        // It changes the value of the circuit's fixed cell.
        let annotate = "(i32.store (i32.const 2056) (i32.const 9)) i32.const 1792";
        let error = regions_of(Parts { annotate, ..steady }).await.unwrap_err();
        let (problem, retryable) = error.to_problem();
        assert_eq!(
            (&*problem.code, retryable),
            ("plugin.nondeterministic", false)
        );
        assert!(problem.detail.contains("`HashMap`"), "{error}");
    }
}

#[tokio::test]
async fn a_plugin_that_cannot_name_its_regions_still_has_its_circuit() {
    let nameless = Parts {
        annotate: "unreachable",
        ..Parts::default()
    };
    assert_eq!(regions_of(nameless).await.unwrap(), Value::Null);
}

#[tokio::test]
async fn a_recording_gets_more_time_only_with_more_memory() {
    for (size, limit) in [("", "100"), (GROWS, "800")] {
        let circuit = &format!("{size} (loop $l (br $l)) i32.const 1536");
        let error = regions_of(Parts {
            circuit,
            ..Parts::default()
        })
        .await
        .unwrap_err();
        let problem = error.to_problem().0;
        assert_eq!(problem.code, "plugin.timeout");
        assert!(problem.detail.contains(limit), "{error}");
    }
}

#[tokio::test]
async fn a_large_recording_waits_for_memory_in_its_process_and_no_recording_waits_for_names() {
    let fixture = Fixture::new("paused-run");
    let sandboxes = sandboxes(&fixture, Duration::from_secs(60));
    let circuit = &format!("{GROWS} i32.const 1536");
    let annotate = &format!("{GROWS} (loop $l (br $l)) i32.const 1792");
    let large = Parts {
        circuit,
        annotate,
        ..Parts::default()
    };
    let large = fixture.depot.put(large.build()).await.unwrap();
    let small = fixture.depot.put(Parts::default().build()).await.unwrap();

    let (first, endless) = sandboxes.record(&large, b"{}").await.unwrap();
    fixture.busy("sandbox").await;
    let waiting = sandboxes.clone();
    let waiting = tokio::spawn(async move { waiting.circuit(&large, b"{}").await });
    sandboxes.circuit(&small, b"{}").await.unwrap();
    eventually(|| fixture.children("sandbox").len() == 2).await;
    assert!(!waiting.is_finished());

    drop(endless);
    assert_eq!(waiting.await.unwrap().unwrap().value, first.value);
    eventually(|| fixture.children("sandbox").is_empty()).await;
}
