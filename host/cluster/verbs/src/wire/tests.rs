//! A verb that one process writes is read unchanged by another, whichever build that runs.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::time::Duration;

use aureole_api::rest::{EventKind, PluginRef, Role, Sharing, TaskState, TenantRequest};
use aureole_ledger::{CircuitId, Digest, KeyId, Priority, TaskId, TenantId, WebhookId, WorkerId};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::*;
use crate::*;

const CIRCUIT: CircuitId = CircuitId::from_bytes([1; 16]);
const TASK: TaskId = TaskId::from_bytes([7; 16]);
const WAIT: Duration = Duration::from_millis(1_500);

/// Checks the form that a verb has had since the first release.
fn is_written_as<V: Verb<By> + DeserializeOwned + Debug, By>(verb: &V, expected: &Value) {
    let text = write(verb).unwrap();
    assert_eq!(&serde_json::from_slice::<Value>(&text).unwrap(), expected);
    // `Debug` leaves inputs out; what is written again has them.
    let read: V = read(&text).unwrap();
    assert_eq!(write(&read).unwrap(), text, "{read:?}");
    assert_eq!(name_of(&text), Some(V::NAME));
}

fn merkle() -> PluginRef {
    "merkle@0.1.0".parse().unwrap()
}

fn acme() -> TenantId {
    "acme".parse().unwrap()
}

#[test]
fn verbs_of_plugins_and_circuits_keep_the_form_that_other_builds_of_a_cluster_know() {
    let (plugin, circuit) = (merkle(), CIRCUIT.to_string());
    is_written_as(&ListPlugins, &json!("plugins"));
    let get = GetPlugin { plugin, wait: WAIT };
    let expected = json!({"plugin": {"plugin": "merkle@0.1.0", "wait_ms": 1500}});
    is_written_as(&get, &expected);
    let plugin = merkle();
    let expected = json!({"retire_plugin": {"plugin": "merkle@0.1.0"}});
    let only_if = Condition::default();
    is_written_as(&RetirePlugin { plugin, only_if }, &expected);
    let share = SharePlugin {
        plugin: merkle(),
        sharing: Sharing::Public,
        only_if: Condition::default(),
    };
    let sharing = serde_json::to_value(Sharing::Public).unwrap();
    let expected = json!({"share_plugin": {"plugin": "merkle@0.1.0", "sharing": sharing}});
    is_written_as(&share, &expected);
    let together = PutTogetherCircuit {
        circuit: CIRCUIT,
        inputs: 4,
    };
    let expected = json!({"put_together_circuit": {"circuit": circuit, "inputs": 4}});
    is_written_as(&together, &expected);
    let put = PutCircuit {
        plugin: merkle(),
        params: None,
    };
    let expected = json!({"put_circuit": {"plugin": "merkle@0.1.0", "params": null}});
    is_written_as(&put, &expected);
    let get = GetCircuit {
        circuit: CIRCUIT,
        wait: WAIT,
    };
    let expected = json!({"circuit": {"circuit": circuit, "wait_ms": 1500}});
    is_written_as(&get, &expected);
    let download = DownloadCircuit {
        circuit: CIRCUIT,
        part: 1,
    };
    is_written_as(
        &download,
        &json!({"circuit_ir": {"circuit": circuit, "part": 1}}),
    );
    let draw = DrawCircuit { circuit: CIRCUIT };
    is_written_as(&draw, &json!({"draw_circuit": {"circuit": circuit}}));
    let check = CheckInput {
        circuit: CIRCUIT,
        input: json!({"value": 7}).into(),
        reveal: true,
    };
    let expected =
        json!({"check_input": {"circuit": circuit, "input": {"value": 7}, "reveal": true}});
    is_written_as(&check, &expected);
}

#[test]
fn verbs_of_tasks_keep_the_form_that_other_builds_of_a_cluster_know() {
    let task = TASK.to_string();
    let submit = SubmitTask {
        task: TASK,
        target: Target::Plugin {
            plugin: merkle(),
            params: Some(json!({"depth": 8})),
        },
        input: json!({"value": 18_446_744_073_709_551_615_u64}).into(),
        priority: Priority::HIGHEST,
        deadline: Some(253_402_300_799_999),
        idempotency_key: Some("order-7".to_owned()),
    };
    let expected = json!({"submit": {
        "task": task, "circuit": null, "plugin": "merkle@0.1.0", "params": {"depth": 8},
        "input": {"value": 18_446_744_073_709_551_615_u64}, "priority": 9,
        "deadline": 253_402_300_799_999_u64, "idempotency_key": "order-7",
    }});
    is_written_as(&submit, &expected);
    let target = Target::Circuit(CIRCUIT);
    let submit = SubmitTask {
        target,
        deadline: None,
        idempotency_key: None,
        ..submit
    };
    let expected = json!({"submit": {
        "task": task, "circuit": CIRCUIT.to_string(), "plugin": null, "params": null,
        "input": {"value": 18_446_744_073_709_551_615_u64}, "priority": 9, "deadline": null,
        "idempotency_key": null,
    }});
    is_written_as(&submit, &expected);
    let labelled = Labelled {
        submission: submit,
        labels: [("order".to_owned(), "planted".to_owned())].into(),
    };
    let sent = json!({"submission": expected["submit"], "labels": {"order": "planted"}});
    is_written_as(&labelled, &json!({"submit_labelled": sent}));
    let labelled = Labelled {
        submission: SubmitTogether(labelled.submission),
        labels: labelled.labels,
    };
    is_written_as(&labelled, &json!({"submit_together_labelled": sent}));
    assert!(!format!("{labelled:?}").contains("planted"));
    is_written_as(&EraseTask { task: TASK }, &json!({"erase": {"task": task}}));
    let (get, wait) = (TASK, WAIT);
    let expected = json!({"task": {"task": task, "wait_ms": 1500}});
    is_written_as(&GetTask { task: get, wait }, &expected);
    let seen = Seen {
        state: TaskState::Running,
        stage: None,
        attempt: 2,
    };
    let watch = WatchTask {
        task: TASK,
        seen,
        wait,
    };
    let seen = json!({"state": "running", "stage": null, "attempt": 2});
    let expected = json!({"task_change": {"task": task, "seen": seen, "wait_ms": 1500}});
    is_written_as(&watch, &expected);
    let only_if = Condition::default();
    let cancel = CancelTask {
        task: TASK,
        only_if,
    };
    is_written_as(&cancel, &json!({"cancel": {"task": task}}));
    is_written_as(
        &ExplainTask { task: TASK },
        &json!({"explain": {"task": task}}),
    );
    is_written_as(&GetProof { task: TASK }, &json!({"proof": {"task": task}}));
    is_written_as(
        &GetReceipt { task: TASK },
        &json!({"receipt": {"task": task}}),
    );
    is_written_as(
        &GetProofFile { task: TASK },
        &json!({"proof_file": {"task": task}}),
    );
}

#[test]
fn a_list_of_tasks_keeps_its_form_and_a_shorter_one_of_an_earlier_build_is_read() {
    let list = ListTasks {
        state: Some(TaskState::Failed),
        plugin: Some("merkle".parse().unwrap()),
        circuit: Some(CIRCUIT),
        code: Some("task.deadline".to_owned()),
        tenant: Some(acme()),
        since: Some(1),
        until: Some(2),
        sort: Sort::Oldest,
        before: Some("1.2".to_owned()),
        limit: 7,
    };
    let expected = json!({"tasks": {
        "state": "failed", "plugin": "merkle", "circuit": CIRCUIT.to_string(), "code": "task.deadline",
        "tenant": "acme", "since": 1, "until": 2, "sort": "oldest", "before": "1.2", "limit": 7,
    }});
    is_written_as(&list, &expected);
    let label = aureole_ledger::Label::new("order", "planted");
    let labelled = ListLabelled { list, label };
    let sent = json!({"list": expected["tasks"], "label": "order=planted"});
    is_written_as(&labelled, &json!({"tasks_labelled": sent}));
    assert!(!format!("{labelled:?}").contains("planted"));
    let earlier = br#"{"tasks":{"state":null,"plugin":null,"before":null,"limit":1}}"#;
    let earlier: ListTasks = read(earlier).unwrap();
    assert_eq!((earlier.sort, earlier.tenant), (Sort::Newest, None));
}

#[test]
fn verifications_and_the_log_keep_the_form_that_other_builds_of_a_cluster_know() {
    let circuit = CIRCUIT.to_string();
    let claim = Claim {
        public_inputs: BTreeMap::from([("root".to_owned(), vec![[9; 32], [0; 32]])]),
        proof: vec![0, 1, 255],
    };
    let inputs = json!({"root": ["09".repeat(32), "00".repeat(32)]});
    let verify = VerifyProof {
        circuit: CIRCUIT,
        claim: claim.clone(),
    };
    let expected =
        json!({"verify": {"circuit": circuit, "public_inputs": inputs, "proof": "AAH/"}});
    is_written_as(&verify, &expected);
    let (key, expected) = (Digest::of(b"key"), Expected::Circuit(CIRCUIT));
    is_written_as(
        &GetStatement { expected },
        &json!({"statement": {"expected": {"circuit": circuit}}}),
    );
    let verify = VerifyFile {
        expected: Expected::Key(key),
        expected_key: Some(key),
        expected_inputs: BTreeMap::new(),
        lists: Vec::new(),
        file_key: key,
        file_inputs: None,
        claim: claim.clone(),
    };
    let expected = json!({"verify_file": {
        "expected": {"key": key}, "expected_key": key, "expected_inputs": {}, "file_key": key, "file_inputs": null,
        "claim": {"public_inputs": inputs, "proof": "AAH/"},
    }});
    is_written_as(&verify, &expected);
    let verify = VerifyProofs {
        circuit: CIRCUIT,
        claims: vec![claim],
    };
    let claims = json!([{"public_inputs": inputs, "proof": "AAH/"}]);
    let expected = json!({"verify_batch": {"circuit": circuit, "claims": claims}});
    is_written_as(&verify, &expected);
    let (index, size) = (u64::MAX, None);
    for (read, expected) in [
        (ReadLog::Checkpoint, json!("checkpoint")),
        (ReadLog::Key, json!("key")),
        (
            ReadLog::Tile("tile/0/000".to_owned()),
            json!({"tile": "tile/0/000"}),
        ),
        (
            ReadLog::Inclusion { index, size },
            json!({"inclusion": {"index": u64::MAX, "size": null}}),
        ),
        (
            ReadLog::Consistency {
                from: 1,
                to: Some(2),
            },
            json!({"consistency": {"from": 1, "to": 2}}),
        ),
    ] {
        is_written_as(&read, &json!({"log": expected}));
    }
}

#[test]
fn verbs_of_keys_and_workers_keep_the_form_that_other_builds_of_a_cluster_know() {
    let (circuit, name) = (CIRCUIT, "votes".to_owned());
    let text = CIRCUIT.to_string();
    is_written_as(&ListVerifyingKeys, &json!("verifying_keys"));
    let get = GetVerifyingKey { name: name.clone() };
    is_written_as(&get, &json!({"verifying_key": {"name": "votes"}}));
    let expected = json!({"publish_verifying_key": {"name": "votes", "circuit": text}});
    let only_if = Condition::default();
    let publish = PublishVerifyingKey {
        name,
        circuit,
        only_if,
    };
    is_written_as(&publish, &expected);
    let expected = json!({"circuit_key": {"circuit": text}});
    is_written_as(&GetCircuitKey { circuit }, &expected);
    is_written_as(
        &DescribeSetup { circuit },
        &json!({"setup": {"circuit": text}}),
    );
    let expected = json!({"setup_part": {"circuit": text, "offset": 7}});
    is_written_as(&DownloadSetup { circuit, offset: 7 }, &expected);
    let plugin = "merkle".parse().unwrap();
    is_written_as(
        &DownloadComponent { plugin },
        &json!({"component": {"plugin": "merkle"}}),
    );
    let reason = "a gate lacks a constraint".to_owned();
    let expected = json!({"revoke_verifying_key": {"circuit": text, "reason": reason}});
    is_written_as(&RevokeVerifyingKey { circuit, reason }, &expected);
    is_written_as(&ListWorkers, &json!("workers"));
    let worker = WorkerId::new("w-1").unwrap();
    let expected = json!({"trust_worker": {"worker": "w-1"}});
    is_written_as(&TrustWorker { worker }, &expected);
}

#[test]
fn verbs_of_tenants_keep_the_form_that_other_builds_of_a_cluster_know() {
    let (tenant, key) = (acme(), KeyId::from_bytes([1; 8]));
    let administer = |expected: Value| json!({"administer": expected});
    is_written_as(&GetMe, &json!("me"));
    is_written_as(&ListTenants, &administer(json!("tenants")));
    is_written_as(&GetOverview, &administer(json!("overview")));
    let get = GetTenant { tenant };
    is_written_as(&get, &administer(json!({"tenant": "acme"})));
    let get = GetUsage { tenant: acme() };
    is_written_as(&get, &administer(json!({"usage": "acme"})));
    let get = GetBill {
        since: Some(1),
        before: None,
        tenant: Some(acme()),
    };
    let bill = json!({"bill": {"since": 1, "before": null, "tenant": "acme"}});
    is_written_as(&get, &administer(bill));
    let change = TenantRequest {
        weight: Some(200),
        quotas: None,
        suspended: None,
    };
    let shown = serde_json::to_value(change).unwrap();
    let put = PutTenant {
        tenant: acme(),
        change,
        only_if: Condition::default(),
    };
    let expected = json!({"put_tenant": {"tenant": "acme", "change": shown}});
    is_written_as(&put, &administer(expected));
    let only_if = Condition {
        is: Some(vec!["*".to_owned()]),
        is_not: None,
    };
    let expected = json!({"put_tenant": {
        "tenant": "acme", "change": shown, "only_if": {"is": ["*"]},
    }});
    is_written_as(&PutTenant { only_if, ..put }, &administer(expected));
    let list = ListApiKeys { tenant: None };
    is_written_as(&list, &administer(json!({"keys": {"tenant": null}})));
    let revoke = RevokeApiKey { key };
    is_written_as(&revoke, &administer(json!({"revoke_key": key.to_string()})));
    let secret = Digest::of(b"secret");
    let create = CreateApiKey {
        key: KeyHash { id: key, secret },
        tenant: acme(),
        role: Role::Author,
        label: "ci".to_owned(),
        expires_at: None,
        idempotency_key: None,
    };
    let kept = json!({"id": key.to_string(), "secret": secret.to_string()});
    let expected = json!({"create_key": {
        "key": kept, "tenant": "acme", "role": "author", "label": "ci", "expires_at": null,
        "idempotency_key": null,
    }});
    is_written_as(&create, &administer(expected));
    let list = ListActs {
        before: Some(9),
        limit: 7,
    };
    let expected = json!({"audit": {"before": 9, "limit": 7}});
    is_written_as(&list, &administer(expected));
}

#[test]
fn verbs_of_webhooks_and_of_gateways_keep_the_form_that_other_builds_of_a_cluster_know() {
    let (webhook, task) = (WebhookId::from_bytes([2; 16]), TASK);
    let (id, of) = (webhook.to_string(), TASK.to_string());
    let create = CreateWebhook {
        fresh: webhook,
        request: NewWebhook {
            url: "https://hooks.example/".to_owned(),
            events: vec![EventKind::Done],
            public_inputs: true,
            idempotency_key: None,
        },
    };
    let request = json!({
        "url": "https://hooks.example/", "events": ["task.done"], "public_inputs": true,
        "idempotency_key": null,
    });
    let expected = json!({"webhooks": {"create": {"fresh": id, "request": request}}});
    is_written_as(&create, &expected);
    is_written_as(&ListWebhooks, &json!({"webhooks": "list"}));
    let one = |name: &str| json!({"webhooks": {name: {"webhook": id}}});
    is_written_as(&GetWebhook { webhook }, &one("show"));
    is_written_as(&DeleteWebhook { webhook }, &one("delete"));
    is_written_as(&TestWebhook { webhook }, &one("test"));
    is_written_as(&RotateWebhookSecret { webhook }, &one("rotate_secret"));
    is_written_as(&ListDeliveries { webhook }, &one("deliveries"));
    let expected = json!({"webhooks": {"replay": {"webhook": id, "task": of}}});
    is_written_as(&ReplayDelivery { webhook, task }, &expected);
    let secret = Digest::of(b"secret");
    let key = KeyHash {
        id: KeyId::from_bytes([1; 8]),
        secret,
    };
    let kept = json!({"id": key.id.to_string(), "secret": secret.to_string()});
    is_written_as(
        &Authenticate { key },
        &json!({"authenticate": {"key": kept}}),
    );
    is_written_as(&GetChecks, &json!("checks"));
}

#[test]
fn a_value_stands_under_its_name_and_its_group() {
    for (name, value, text) in [
        ("", Some(7), "7"),
        ("", None, "null"),
        ("plugin", Some(7), r#"{"plugin":7}"#),
        ("plugins", None, r#""plugins""#),
        ("webhooks.show", Some(7), r#"{"webhooks":{"show":7}}"#),
        ("webhooks.list", None, r#"{"webhooks":"list"}"#),
    ] {
        assert_eq!(wrap(name, &value).unwrap(), text.as_bytes());
        let inner = inner(name, text.as_bytes()).unwrap();
        assert_eq!(serde_json::from_slice::<Option<u8>>(inner).unwrap(), value);
    }
}

#[test]
fn a_wrong_verb_and_invalid_arguments_are_refused() {
    for text in [
        r#"{"plugin":{"name":"votes"}}"#,
        r#"{"verifying_keys":{"name":"votes"}}"#,
        r#"{"verifying_key":{"name":"votes"}"#,
        r#""verifying_key""#,
        r#"{"verifying_key":{}}"#,
        "",
    ] {
        assert!(
            read::<GetVerifyingKey, _>(text.as_bytes()).is_err(),
            "{text}"
        );
    }
    let submit = |circuit: Value, priority: u8| {
        let arguments = json!({"submit": {
            "task": TASK.to_string(), "circuit": circuit, "input": null, "priority": priority,
        }});
        read::<SubmitTask, _>(arguments.to_string().as_bytes())
    };
    assert!(submit(json!(CIRCUIT.to_string()), 9).is_ok());
    assert!(submit(json!(CIRCUIT.to_string()), 10).is_err());
    assert!(submit(Value::Null, 9).is_err());
    let verify = |input: &str, proof: &str| {
        let inputs = json!({"root": [input]});
        let arguments = json!({"verify": {
            "circuit": CIRCUIT.to_string(), "public_inputs": inputs, "proof": proof,
        }});
        read::<VerifyProof, _>(arguments.to_string().as_bytes())
    };
    assert!(verify(&"00".repeat(32), "").is_ok());
    assert!(verify("00", "").is_err());
    assert!(verify(&"00".repeat(32), "%").is_err());
}

#[test]
fn verbs_of_sealed_work_keep_their_form_and_show_neither_key_nor_input() {
    let (task, bytes) = (TASK, [201; 32]);
    let open = OpenProof {
        task,
        key: TaskKey(bytes),
    };
    is_written_as(&open, &json!({"open_proof": {"task": task, "key": bytes}}));
    let submission = SubmitTask {
        task,
        target: Target::Circuit(CIRCUIT),
        input: json!(201).into(),
        priority: Priority::DEFAULT,
        deadline: None,
        idempotency_key: None,
    };
    let expected = json!({"submit_sealed": {"submission": submission, "key": bytes}});
    let submit = SubmitSealed {
        submission,
        key: TaskKey(bytes),
    };
    is_written_as(&submit, &expected);
    let run = RunPlugin {
        plugin: merkle(),
        params: json!(1),
        input: json!(201).into(),
    };
    let expected = json!({"run_plugin": {"plugin": "merkle@0.1.0", "params": 1, "input": 201}});
    is_written_as(&run, &expected);
    assert!(!format!("{open:?} {submit:?} {run:?}").contains("201"));
}

#[test]
fn verbs_of_a_rollout_keep_their_form() {
    use aureole_api::rest::{Naming, PluginSettingsRequest, PreflightRequest};
    let expected = json!({"plugin_settings": {"plugin": "merkle@0.1.0"}});
    is_written_as(&GetPluginSettings { plugin: merkle() }, &expected);
    let (plugin, mut change) = (merkle(), PluginSettingsRequest::naming(Naming::Pinned));
    change.use_only = Some(true);
    let sent = json!({"plugin": "merkle@0.1.0", "change": {"naming": "pinned", "use_only": true}});
    is_written_as(
        &ConfigurePlugin { plugin, change },
        &json!({"configure_plugin": sent}),
    );
    let (plugin, plan) = (merkle(), PreflightRequest::default());
    let sent = json!({"upload": false, "public": false, "tenants": []});
    let expected = json!({"preflight_plugin": {"plugin": "merkle@0.1.0", "plan": sent}});
    is_written_as(&PreflightPlugin { plugin, plan }, &expected);
    let expected = json!({"keep_circuit": {"circuit": CIRCUIT.to_string()}});
    is_written_as(&KeepCircuit { circuit: CIRCUIT }, &expected);
    is_written_as(&ListCeremonies, &json!("ceremonies"));
}
