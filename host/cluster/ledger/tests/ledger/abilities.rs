//! Workers that differ: a task goes only to a worker that can run it.

use aureole_ledger::commands::OutgrowWorker;
use aureole_ledger::limits::{CEREMONY_WAIT_MS, REFUSED_PROOF_WAIT_MS};
use aureole_ledger::{
    Command, PluginBackends, Problem, UnmetRequirement, Wait, WorkerView, codes, explain,
    is_workers_refusal, plan,
};

use crate::kit::{Leased, Ledger, OPTIONS, UNKNOWN, digest, task_id, view, worker};

/// A worker for circuits of up to k = 14 with both backends.
fn full(name: &str) -> WorkerView {
    WorkerView {
        backends: ["halo2-ipa".to_owned(), "halo2-kzg".to_owned()].into(),
        k_max: 14,
        version: "0.9.0".to_owned(),
        ..view(name, 1, 1, 0)
    }
}

fn without_kzg(name: &str) -> WorkerView {
    WorkerView {
        backends: ["halo2-ipa".to_owned()].into(),
        ..full(name)
    }
}

fn up_to(k_max: u32, name: &str) -> WorkerView {
    WorkerView {
        k_max,
        ..full(name)
    }
}

fn for_ethereum() -> PluginBackends {
    [(digest("component"), "halo2-kzg".to_owned())].into()
}

/// The leases of one plan, as task and worker.
fn placed(ledger: &Ledger, workers: &[WorkerView], backends: &PluginBackends) -> Vec<(u8, String)> {
    let plan = plan(&ledger.state, ledger.now, &OPTIONS, workers, backends);
    let leases = plan.iter().filter_map(Leased::of);
    leases
        .map(|lease| (lease.attempt.task.as_bytes()[0], lease.worker))
        .collect()
}

/// Lets a worker refuse task 1, which is queued again.
fn refuse(ledger: &mut Ledger, by: &str, code: &str) {
    let attempt = ledger.lease(1, by);
    let _ = ledger.apply(&Command::from(OutgrowWorker {
        task: attempt.task,
        attempt: attempt.attempt,
        worker: worker(by),
        problem: Problem::named(code, "not here"),
        needed_bytes: 0,
        now: ledger.now,
    }));
}

fn uploaded() -> Ledger {
    let mut ledger = Ledger::new();
    let _ = ledger.register_plugin("upload", 1);
    ledger
}

/// Whether task 1 gets another attempt after the first of these workers refused it.
fn is_retried(ledger: &Ledger, code: &str, workers: &[WorkerView]) -> bool {
    let refusal = (&workers[0].id, code);
    let task = ledger.task(task_id(1));
    is_workers_refusal(&ledger.state, task, refusal, workers, &UNKNOWN)
}

#[test]
fn a_proof_goes_only_to_a_worker_with_its_backend_and_its_k() {
    let ledger = Ledger::with_proof();
    let mut workers = vec![without_kzg("a"), up_to(9, "b")];
    assert_eq!(placed(&ledger, &workers, &for_ethereum()), []);
    workers.push(up_to(10, "c"));
    assert_eq!(
        placed(&ledger, &workers, &for_ethereum()),
        [(1, "c".into())]
    );
}

#[test]
fn an_explanation_names_what_the_workers_lack() {
    let ledger = Ledger::with_proof();
    let workers = [without_kzg("a"), without_kzg("b"), up_to(9, "c")];
    let backends = for_ethereum();
    let told = explain(&ledger.state, ledger.now, &task_id(1), &workers, &backends);
    let (needed, largest) = (10, 9);
    let lacks = [
        UnmetRequirement::Backend("halo2-kzg".to_owned()),
        UnmetRequirement::K { needed, largest },
    ];
    let lacks = lacks.into();
    assert_eq!(told.unwrap().wait, Wait::AbleWorker { lacks });
}

#[test]
fn a_preparation_that_waits_for_its_backend_delays_no_other_plugins() {
    let mut ledger = Ledger::with_plugin("component");
    ledger.add_plugin("other", "other", "1.0.0", 201);
    let _ = ledger.apply(&ledger.circuit_command("component", "params", 1));
    let _ = ledger.apply(&ledger.circuit_command("other", "params", 2));
    let leases = placed(&ledger, &[without_kzg("a")], &for_ethereum());
    assert_eq!(leases, [(2, "a".into())]);
}

#[test]
fn a_refused_upload_goes_to_the_worker_that_can_do_more() {
    let newer = WorkerView {
        version: "0.10.0".to_owned(),
        ..full("z")
    };
    for (code, workers) in [
        (
            codes::circuit::BACKEND.code,
            [without_kzg("a"), without_kzg("b"), full("z")],
        ),
        (codes::ir::K.code, [full("a"), full("b"), up_to(16, "z")]),
        ("plugin.world_mismatch", [full("a"), full("b"), newer]),
    ] {
        let mut ledger = uploaded();
        assert!(!is_retried(&ledger, code, &workers[..2]), "{code}");
        assert!(is_retried(&ledger, code, &workers), "{code}");
        refuse(&mut ledger, "a", code);
        assert_eq!(placed(&ledger, &workers, &UNKNOWN), [(1, "z".into())]);
        let [a, b, mut best] = workers;
        best.draining = true;
        let restarting = [best, a, b];
        assert_eq!(placed(&ledger, &restarting, &UNKNOWN), [], "{code}");
        assert!(!is_retried(&ledger, code, &restarting), "{code}");
    }
}

#[test]
fn a_refused_input_is_final_whatever_other_workers_can_do() {
    let old = WorkerView {
        version: String::new(),
        ..without_kzg("a")
    };
    let workers = [old, up_to(18, "b")];
    let ledger = Ledger::with_proof();
    for code in ["input.invalid", "witness.unsatisfied"] {
        assert!(!is_retried(&ledger, code, &workers), "{code}");
    }
}

#[test]
fn a_proof_that_the_only_worker_refuses_waits_and_is_tried_later() {
    let mut ledger = Ledger::with_proof();
    let only = [full("a")];
    assert!(is_retried(
        &ledger,
        codes::circuit::CEREMONY_MISSING.code,
        &only
    ));
    refuse(&mut ledger, "a", codes::circuit::CEREMONY_MISSING.code);
    assert_eq!(placed(&ledger, &only, &UNKNOWN), []);
    let told = explain(&ledger.state, ledger.now, &task_id(1), &only, &UNKNOWN);
    let lacks = [UnmetRequirement::Refusal(
        codes::circuit::CEREMONY_MISSING.code.to_owned(),
    )]
    .into();
    assert_eq!(told.unwrap().wait, Wait::AbleWorker { lacks });
    let two = [full("a"), full("b")];
    assert_eq!(placed(&ledger, &two, &UNKNOWN), [(1, "b".into())]);
    ledger.now += REFUSED_PROOF_WAIT_MS;
    assert_eq!(placed(&ledger, &only, &UNKNOWN), [(1, "a".into())]);
    assert_eq!(ledger.task(task_id(1)).strikes, 0);
}

#[test]
fn an_upload_without_parameters_gives_them_time_to_arrive() {
    let mut ledger = uploaded();
    let workers = [full("a"), full("b")];
    refuse(&mut ledger, "a", codes::circuit::CEREMONY_MISSING.code);
    assert_eq!(ledger.plan_on(&workers), []);
    ledger.now += CEREMONY_WAIT_MS;
    assert_eq!(ledger.run(&workers).len(), 1);
}
