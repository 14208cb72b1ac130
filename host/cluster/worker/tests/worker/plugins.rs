//! Plugins in sandbox children.

use std::time::Duration;

use aureole_store::{Digest, Secret};
use aureole_worker::{Error, Sandboxes};
use tokio::time::timeout;
#[cfg(target_os = "linux")]
use {
    aureole_handmade::{Constant, Parts},
    aureole_prover::{Values, Verdict},
    aureole_sdk::native,
    aureole_worker::Stage,
    aureole_workload::Workload,
};

#[cfg(target_os = "linux")]
use crate::fixture::circuit;
use crate::fixture::{Fixture, component_with, eventually, upload};

fn input(text: &str) -> Secret {
    Secret::new(text.as_bytes().to_vec())
}

#[tokio::test]
async fn a_plugin_is_compiled_once_and_then_called() {
    let fixture = Fixture::new("plugin");
    let component = upload(&fixture.depot).await;
    let sandboxes = fixture.sandboxes();
    assert!(sandboxes.compile(&component).await.unwrap() > Duration::ZERO);
    assert_eq!(sandboxes.compile(&component).await.unwrap(), Duration::ZERO);
    assert_eq!(
        sandboxes.describe(&component).await.unwrap().value.name,
        "tiny"
    );
    let circuit = sandboxes.circuit(&component, b"{}").await.unwrap().value;
    assert_eq!(aureole_ir::Circuit::decode(&circuit).unwrap().k, 4);
    let witness = sandboxes
        .witness(&component, b"{}", &input("{}"))
        .await
        .unwrap()
        .value;
    assert_eq!(
        aureole_ir::Witness::decode(witness.expose())
            .unwrap()
            .advice_rows,
        [1, 0]
    );
    assert!(
        !sandboxes
            .annotate(&component, b"{}")
            .await
            .unwrap()
            .value
            .is_empty()
    );
}

#[tokio::test]
async fn a_code_cache_that_cannot_be_used_is_no_failure() {
    let fixture = Fixture::new("no-cache");
    let component = upload(&fixture.depot).await;
    let (folder, earlier) = (fixture.path().join("code"), fixture.sandboxes());
    std::fs::remove_dir_all(&folder).unwrap();
    // The sandbox makes the folder again, with a secret that its parent does not know.
    earlier.describe(&component).await.unwrap();
    drop(earlier);

    let earlier = fixture.sandboxes();
    std::fs::remove_dir_all(&folder).unwrap();
    std::fs::write(&folder, "a file in the folder's place").unwrap();
    for sandboxes in [earlier, fixture.sandboxes()] {
        let described = sandboxes.describe(&component).await.unwrap();
        assert_eq!(described.value.name, "tiny");
        assert_eq!(sandboxes.compile(&component).await.unwrap(), Duration::ZERO);
    }
}

#[tokio::test]
async fn a_call_compiles_what_is_not_compiled_yet() {
    let fixture = Fixture::new("uncompiled");
    let component = upload(&fixture.depot).await;
    assert_eq!(
        fixture
            .sandboxes()
            .describe(&component)
            .await
            .unwrap()
            .value
            .version,
        "0.1.0"
    );
}

#[tokio::test]
async fn a_hostile_loop_ends_by_timeout_and_the_next_call_works() {
    let fixture = Fixture::new("loop");
    let component = upload(&fixture.depot).await;
    let sandboxes = fixture.sandboxes();
    let error = sandboxes
        .witness(&component, b"{}", &input("spin"))
        .await
        .unwrap_err();
    assert_eq!(error.to_problem().0.code, "plugin.timeout");
    let error = sandboxes
        .witness(&component, b"{}", &input("panic"))
        .await
        .unwrap_err();
    assert_eq!(error.to_problem().0.code, "plugin.trap");
    sandboxes
        .witness(&component, b"{}", &input("{}"))
        .await
        .unwrap();
    assert_eq!(fixture.children("sandbox").len(), 1);
}

#[tokio::test]
async fn a_loop_at_instantiation_ends_by_timeout() {
    let fixture = Fixture::new("start");
    let bytes = component_with(
        "(func $start (loop $l (br $l))) (start $start)",
        "i32.const 1024",
        "i32.const 1920",
    );
    let component = fixture.depot.put(bytes).await.unwrap();
    let error = fixture.sandboxes().describe(&component).await.unwrap_err();
    assert_eq!(error.to_problem(), (error.to_problem().0, false));
    assert_eq!(error.to_problem().0.code, "plugin.timeout");
}

#[tokio::test]
async fn the_scan_refuses_a_file_that_is_not_a_component() {
    let fixture = Fixture::new("scan");
    let text = fixture
        .depot
        .put(b"not a component".to_vec())
        .await
        .unwrap();
    let error = fixture.sandboxes().compile(&text).await.unwrap_err();
    let (problem, retryable) = error.to_problem();
    assert!(
        problem.code.starts_with("plugin.") && !retryable,
        "{problem}"
    );
}

#[tokio::test]
async fn parameters_that_are_not_text_are_refused() {
    let fixture = Fixture::new("utf8");
    let component = upload(&fixture.depot).await;
    let error = fixture
        .sandboxes()
        .circuit(&component, b"{\xff}")
        .await
        .unwrap_err();
    assert_eq!(error.to_problem().0.code, "params.invalid");
}

#[tokio::test]
async fn a_missing_component_is_a_depot_error() {
    let fixture = Fixture::new("nobody");
    let error = fixture
        .sandboxes()
        .describe(&Digest::of(b""))
        .await
        .unwrap_err();
    assert!(matches!(error, Error::Depot(_)), "{error}");
}

#[tokio::test]
async fn the_heaviest_component_that_the_scan_lets_pass_compiles_in_its_child() {
    let fixture = Fixture::new("heavy");
    let component = aureole_handmade::heaviest();
    let component = fixture.depot.put(component).await.unwrap();
    let took = fixture.sandboxes().compile(&component).await.unwrap();
    assert!(took < Duration::from_secs(15), "{took:?}");
    eventually(|| fixture.children("compile").is_empty()).await;
}

#[tokio::test]
async fn a_spinning_plugin_does_not_block_other_plugins() {
    let fixture = Fixture::new("spin");
    let spinning = upload(&fixture.depot).await;
    let neighbour = component_with("", "i32.const 1024", "(nop) i32.const 1920");
    let neighbour = fixture.depot.put(neighbour).await.unwrap();
    let mut config = fixture.sandboxes_config();
    config.size = 2;
    // Long enough that nothing but a share explains why the neighbour is answered.
    config = config.with_call_time(Duration::from_secs(300));
    let sandboxes = Sandboxes::new(config, fixture.depot.clone().into()).unwrap();
    sandboxes.compile(&spinning).await.unwrap();
    sandboxes.compile(&neighbour).await.unwrap();
    let spins: Vec<_> = (0..100)
        .map(|_| {
            let sandboxes = sandboxes.clone();
            tokio::spawn(async move {
                let _ = sandboxes.witness(&spinning, b"{}", &input("spin")).await;
            })
        })
        .collect();
    eventually(|| !fixture.children("sandbox").is_empty()).await;
    for _ in 0..20 {
        sandboxes
            .witness(&neighbour, b"{}", &input("{}"))
            .await
            .unwrap();
    }
    assert!(spins.iter().all(|spin| !spin.is_finished()));
    assert!(fixture.children("sandbox").len() <= 2);
    spins.iter().for_each(tokio::task::JoinHandle::abort);
}

#[tokio::test]
async fn the_sandbox_for_neighbours_starts_when_the_others_are_at_work() {
    let fixture = Fixture::new("spare");
    let component = upload(&fixture.depot).await;
    let neighbour = component_with("", "i32.const 1024", "(nop) i32.const 1920");
    let neighbour = fixture.depot.put(neighbour).await.unwrap();
    let mut config = fixture.sandboxes_config();
    config.size = 2;
    config = config.with_call_time(Duration::from_secs(300));
    let sandboxes = Sandboxes::new(config, fixture.depot.clone().into()).unwrap();
    sandboxes.fill().await.unwrap();
    assert_eq!(fixture.children("sandbox").len(), 1);
    for plugin in [&component, &neighbour] {
        sandboxes.describe(plugin).await.unwrap();
    }
    assert_eq!(fixture.children("sandbox").len(), 1);

    let spin = tokio::spawn({
        let sandboxes = sandboxes.clone();
        async move { sandboxes.witness(&component, b"{}", &input("spin")).await }
    });
    // Answered by the first until the other plugin has that.
    let second = async {
        while fixture.children("sandbox").len() < 2 {
            sandboxes.describe(&neighbour).await.unwrap();
        }
    };
    timeout(Duration::from_secs(60), second).await.unwrap();
    sandboxes.describe(&neighbour).await.unwrap();
    assert!(!spin.is_finished());
    spin.abort();
}

#[tokio::test]
async fn a_compiled_plugin_does_not_wait_for_another_compilation() {
    let fixture = Fixture::new("queue");
    let known = upload(&fixture.depot).await;
    let sandboxes = fixture.sandboxes();
    sandboxes.compile(&known).await.unwrap();
    let heavy = fixture
        .depot
        .put(aureole_handmade::heaviest())
        .await
        .unwrap();
    let compiling = tokio::spawn({
        let sandboxes = sandboxes.clone();
        async move { sandboxes.compile(&heavy).await }
    });
    eventually(|| !fixture.children("compile").is_empty()).await;
    sandboxes.compile(&known).await.unwrap();
    assert!(!compiling.is_finished());
    compiling.await.unwrap().unwrap();
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_large_witness_reaches_the_prover_without_passing_through_the_node() {
    let fixture = Fixture::new("lent");
    // A column of 32,768 values, which stand from the third page on.
    let plugin = Parts {
        memory: "(memory (export \"memory\") 20)",
        witness: "(memory.fill (i32.const 131072) (i32.const 1) (i32.const 1048576)) i32.const 1920",
        data: r#"(data (i32.const 1932) "\00\00\02\00\00\00\10\00")"#,
        ..Parts::default()
    };
    let component = fixture.depot.put(plugin.build()).await.unwrap();
    let sandboxes = fixture.sandboxes();
    let made = sandboxes
        .witness_for_prover(&component, b"{}", &input("{}"))
        .await;
    let lent = made.unwrap().value;
    let made = sandboxes.witness(&component, b"{}", &input("{}")).await;
    let here = made.unwrap().value;
    assert_eq!(lent.len(), here.len() as u64);
    assert!(format!("{lent:?}").contains("Memory"), "{lent:?}");

    // Of another shape than the circuit, which the prover can only say once it has read it.
    let circuit = fixture.depot.put(circuit()).await.unwrap();
    let mut session = fixture.provers().open(&circuit).await.unwrap();
    let refusal = |error: Error| match error {
        Error::Refused(problem) => problem,
        error => panic!("{error}"),
    };
    let one = refusal(session.check(&lent).await.unwrap_err());
    assert_eq!(one, refusal(session.check(&here).await.unwrap_err()));
    lent.forget();
    let error = session.check(&lent).await.unwrap_err();
    assert!(matches!(error, Error::Failed { .. }), "{error}");
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_large_witness_is_proved_or_explained_from_where_it_was_lent() {
    let fixture = Fixture::new("lent-proof");
    // 16 columns of a thousand rows: half a megabyte.
    let params = r#"{"k":10}"#;
    let circuit = native::circuit::<Workload>(params).unwrap();
    let recorded = |input| native::witness::<Workload>(params, input).unwrap();
    let good = recorded(r#"{"start":7}"#);
    let bad = recorded(r#"{"start":7,"mode":"unsatisfied"}"#);
    let plugin = Constant {
        witnesses: vec![good.clone(), bad.clone()],
        ..Constant::new("squares", circuit.clone(), good.clone())
    };
    let component = fixture.depot.put(plugin.build()).await.unwrap();
    let circuit = fixture.depot.put(circuit.encode()).await.unwrap();
    let sandboxes = fixture.sandboxes();
    let mut session = fixture.provers().open(&circuit).await.unwrap();

    let made = sandboxes
        .witness_for_prover(&component, b"{}", &input("0"))
        .await;
    let lent = made.unwrap().value;
    assert!(format!("{lent:?}").contains("Memory"), "{lent:?}");
    // As a worker does: nobody will ask what it breaks.
    let on_stage = |stage| {
        if stage == Stage::Prove {
            lent.forget();
        }
    };
    let proved = session.prove(&lent, on_stage).await.unwrap().unwrap();
    let error = session.check(&lent).await.unwrap_err();
    assert!(matches!(error, Error::Failed { .. }), "{error}");
    assert_eq!(proved.public_inputs, good.public_inputs);
    let verifiers = fixture.provers();
    let verdict = verifiers.verify(&circuit, &proved.public_inputs, &proved.proof);
    assert_eq!(verdict.await.unwrap().0, Verdict::Valid);

    let made = sandboxes
        .witness_for_prover(&component, b"{}", &input("1"))
        .await;
    let (lent, here) = (made.unwrap().value, Secret::new(bad.encode()));
    assert!(format!("{lent:?}").contains("Memory"), "{lent:?}");
    let refused = session.prove(&lent, |_| {}).await.unwrap().unwrap_err();
    assert_eq!(refused.code(), "witness.unsatisfied");
    let same = session.prove(&here, |_| {}).await.unwrap().unwrap_err();
    assert_eq!(refused, same);

    let names = native::annotate::<Workload>(params).unwrap().encode();
    let named = session.diagnose(&names, &lent, Values::Hidden).await;
    let named = named.unwrap().unwrap_err();
    let region = named.0.failures[0].region.as_ref();
    assert!(region.is_some(), "{named:?}");
    let same = session.diagnose(&names, &here, Values::Hidden).await;
    assert_eq!(named, same.unwrap().unwrap_err());
}
