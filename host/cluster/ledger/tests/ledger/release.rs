//! Retired plugins whose tasks have expired make room for new ones, and the owners of names have a limit.

use std::collections::BTreeSet;

use aureole_ledger::commands::{
    ForgetTasks, LeaseTask, PutTenant, RaiseLevel, RegisterCircuit, RegisterPlugin,
    ReleaseCircuits, RetirePlugin, SharePlugin, SubmitTask,
};
use aureole_ledger::limits::{
    DORMANT_NAMES_MAX, DORMANT_NAMES_STEP, PLUGINS_MAX, PLUGINS_OF_TENANT_MAX, RELEASE_MAX,
    SHARED_WITH_MAX,
};
use aureole_ledger::{
    AttemptRef, CircuitId, Command, Completion, Digest, Outcome, Priority, ROOM_LEVEL, TaskId,
    TenantId, Visibility,
};

use crate::kit::{LEASE_MS, Ledger, digest, facts, inspected, proved, worker};

/// A ledger with numbered plugins.
struct Shop {
    ledger: Ledger,
    tasks: u128,
}

fn component(number: u64) -> Digest {
    digest(&number.to_string())
}

fn circuit(number: u64) -> CircuitId {
    CircuitId::of(&component(number), &digest("params"))
}

fn tenant(name: &str) -> TenantId {
    name.parse().unwrap()
}

impl Shop {
    fn new() -> Self {
        let mut shop = Self {
            ledger: Ledger::new(),
            tasks: 0,
        };
        shop.accept(RaiseLevel { level: ROOM_LEVEL });
        shop
    }

    #[track_caller]
    fn accept(&mut self, command: impl Into<Command>) {
        let outcome = self.ledger.apply(&command.into());
        assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
    }

    fn task(&mut self) -> TaskId {
        self.tasks += 1;
        TaskId::from_bytes(self.tasks.to_be_bytes())
    }

    fn registration(&mut self, owner: &str, number: u64) -> RegisterPlugin {
        RegisterPlugin {
            component: component(number),
            bytes: 1,
            task: self.task(),
            now: self.ledger.now,
            tenant: tenant(owner),
        }
    }

    fn finish(&mut self, task: TaskId, completion: Completion) {
        self.accept(LeaseTask {
            task,
            attempt: 1,
            worker: worker("w"),
            expires_at: self.ledger.now + LEASE_MS,
            now: self.ledger.now,
            threads: 1,
            memory_bytes: 0,
            speculative: false,
        });
        let attempt = AttemptRef { task, attempt: 1 };
        self.ledger.complete(attempt, "w", completion);
    }

    fn publish(&mut self, owner: &str, number: u64, name: &str) {
        let registration = self.registration(owner, number);
        let task = registration.task;
        self.accept(registration);
        self.finish(task, inspected(name, &format!("1.0.{number}")));
    }

    /// Publishes a version of the default tenant, and prepares its circuit.
    fn prepare(&mut self, number: u64) {
        self.publish("default", number, "plugin");
        let task = self.task();
        self.accept(RegisterCircuit {
            plugin: component(number),
            params: digest("params"),
            task,
            now: self.ledger.now,
            tenant: TenantId::default(),
            params_bytes: 0,
        });
        self.finish(task, Completion::CircuitPrepared(facts("circuit")));
    }

    fn prove(&mut self, number: u64) -> TaskId {
        let task = self.task();
        self.accept(SubmitTask {
            task,
            circuit: circuit(number),
            input: digest("input"),
            priority: Priority::DEFAULT,
            idempotency: None,
            now: self.ledger.now,
            tenant: TenantId::default(),
            deadline: None,
            input_bytes: 0,
            labels: Vec::new(),
            submitter: None,
        });
        self.finish(task, proved(&task.to_string()));
        task
    }

    fn archive(&mut self, task: TaskId) {
        self.accept(ForgetTasks {
            tasks: vec![task],
            now: self.ledger.now,
        });
    }

    fn retire(&mut self, number: u64) {
        self.ledger.now += 1;
        self.accept(RetirePlugin {
            component: component(number),
            now: self.ledger.now,
            tenant: None,
            actor: "author".into(),
        });
    }

    fn share(&mut self, owner: &str, number: u64, with: &BTreeSet<TenantId>) {
        self.accept(SharePlugin {
            component: component(number),
            tenant: tenant(owner),
            visibility: Visibility::Shared(with.clone()),
            actor: "author".into(),
            now: self.ledger.now,
        });
    }

    /// The release that a leader proposes if its archive is empty.
    fn release(&self) -> ReleaseCircuits {
        let circuits = self.ledger.state.release_candidates(None).candidates;
        ReleaseCircuits { circuits }
    }

    fn knows(&self, number: u64) -> bool {
        self.ledger.state.plugin(&component(number)).is_some()
    }

    /// Uploads plugins until the default tenant has as many as it may.
    fn fill(&mut self, first: u64) {
        for number in first..PLUGINS_OF_TENANT_MAX {
            let registration = self.registration("default", number);
            self.accept(registration);
        }
    }
}

#[test]
fn released_plugins_make_room_one_at_a_time_and_the_oldest_first() {
    let mut shop = Shop::new();
    for number in [1, 0, 2] {
        shop.prepare(number);
        let task = shop.prove(number);
        if number != 2 {
            shop.archive(task);
        }
        shop.retire(number);
    }
    shop.fill(3);
    let more = shop.registration("default", 2_000).into();
    let refusal = shop.ledger.refusal(&more).to_string();
    assert!(refusal.contains("archive.keep"), "{refusal}");
    shop.accept(shop.release());
    assert!(shop.release().circuits.is_empty());
    for (new, gone) in [(2_000, 1), (2_001, 0)] {
        assert!(shop.knows(gone));
        let more = shop.registration("default", new);
        shop.accept(more);
        assert!(!shop.knows(gone) && shop.ledger.state.circuit(&circuit(gone)).is_none());
    }
    // The ledger still has a proof of the third.
    let more = shop.registration("default", 2_002).into();
    assert_eq!(shop.ledger.refusal(&more).code().code, "quota.plugins");
}

#[test]
fn a_proof_that_was_made_after_the_archive_was_asked_keeps_its_plugin() {
    let mut shop = Shop::new();
    shop.prepare(0);
    let task = shop.prove(0);
    shop.archive(task);
    assert!(shop.release().circuits.is_empty(), "it is not retired");
    shop.retire(0);
    let late = shop.release();
    let restored = shop.registration("default", 0);
    shop.accept(restored);
    let task = shop.prove(0);
    shop.archive(task);
    shop.retire(0);
    shop.accept(late);
    shop.fill(1);
    let more = shop.registration("default", 2_000).into();
    assert_eq!(shop.ledger.refusal(&more).code().code, "quota.plugins");
}

#[test]
fn a_pass_names_each_circuit_once_in_commands_that_fit_the_log() {
    let mut shop = Shop::new();
    let count = RELEASE_MAX as u64 + 5;
    for number in 0..count {
        shop.prepare(number);
        let task = shop.prove(number);
        shop.archive(task);
        shop.retire(number);
    }
    let first = shop.ledger.state.release_candidates(None);
    let second = shop.ledger.state.release_candidates(first.next);
    assert_eq!((second.candidates.len(), second.next), (5, None));
    let both = first.candidates.iter().chain(&second.candidates);
    let named: BTreeSet<_> = both.map(|candidate| candidate.circuit).collect();
    assert_eq!(named, (0..count).map(circuit).collect());
    let mut largest = shop.release();
    for candidate in &mut largest.circuits {
        candidate.proofs = u32::MAX;
    }
    Command::from(largest)
        .encode(aureole_ledger::LEVEL)
        .unwrap();
}

#[test]
fn a_full_cluster_forgets_a_retired_plugin_of_any_tenant() {
    let mut shop = Shop::new();
    for number in 0..PLUGINS_MAX {
        let registration = shop.registration(&format!("t{}", number % 100), number);
        shop.accept(registration);
    }
    let more: Command = shop.registration("default", PLUGINS_MAX).into();
    let refusal = shop.ledger.refusal(&more).to_string();
    assert!(refusal.contains("10000 plugins: retire"), "{refusal}");
    shop.retire(7);
    shop.accept(more);
    assert!(!shop.knows(7));
    assert_eq!(shop.ledger.state.plugins().count() as u64, PLUGINS_MAX);
}

#[test]
fn a_flood_of_shared_names_loses_its_own_names_and_frees_no_other() {
    let mut shop = Shop::new();
    let customers = (0..SHARED_WITH_MAX).map(|number| tenant(&format!("c{number}")));
    let customers: BTreeSet<_> = customers.collect();
    for customer in &customers {
        shop.accept(PutTenant {
            tenant: customer.clone(),
            weight: None,
            quotas: None,
            suspended: None,
            actor: "operator".into(),
            now: 0,
        });
    }
    let names = ((DORMANT_NAMES_MAX + 2 * DORMANT_NAMES_STEP) / SHARED_WITH_MAX) as u64;
    // The vendor's name is the last in the alphabet, where an owner's names go first.
    let vendor = ("vendor", 0, "z".to_owned());
    let flood = (1..=names).map(|number| ("flooder", number, format!("n{number:05}")));
    for (owner, number, name) in std::iter::once(vendor).chain(flood) {
        shop.publish(owner, number, &name);
        shop.share(owner, number, &customers);
        shop.retire(number);
    }
    let last = customers.last().unwrap();
    let mut is_free = |number, name: &str| {
        shop.publish("stranger", number, name);
        shop.share("stranger", number, &customers);
        shop.ledger.state.latest_plugin(last, name).is_some()
    };
    assert!(!is_free(names + 1, "z"));
    assert!(is_free(names + 2, "n01000"));
}
