//! Tenants on a real node: ownership, other tenants' resources answered as unknown, quotas, and
//! keys that are no longer valid.

use std::fs;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, ensure};
use aureole_client::rest::{
    CircuitRequest, KeyRequest, Naming, PluginSettingsRequest, Quotas, Role, Sharing, TaskRequest,
    TaskState, TenantRequest, Timestamp, WebhookRequest,
};
use aureole_client::{Client, Error, TaskQuery};
use aureole_handmade::{Constant, multiply};
use aureole_tests::http::{self, Answer};
use aureole_tests::{
    KEY, MERKLE_REQUEST, Node, Options, Receiver, client_of, eventually, key_of, preimage_input,
};
use serde_json::{Value, json};

/// Asks with a key.
fn ask(node: &Node, key: &str, method: &str, path: &str) -> anyhow::Result<Answer> {
    let bearer = format!("Bearer {key}");
    http::send(node.url(), method, path, &[("authorization", &bearer)], b"")
}

/// The code of a refusal.
fn code<T: std::fmt::Debug>(refused: Result<T, Error>) -> anyhow::Result<String> {
    let error = refused.err().context("it was not refused")?;
    let problem = error.problem().context("it was no refusal of the node")?;
    Ok(problem.code().to_owned())
}

/// What a refusal says, but for the ids that were asked for.
fn refusal(answer: &Answer, asked: &str) -> anyhow::Result<(u16, Value)> {
    let mut body = answer.json()?;
    body["request_id"] = Value::Null;
    let text = body.to_string().replace(asked, "ID");
    Ok((answer.status, serde_json::from_str(&text)?))
}

/// Ways to name a task, a circuit, a plugin, a webhook and a name of keys, with `ID` for its id.
const OF_TASKS: [&str; 9] = [
    "GET /api/v1/tasks/ID",
    "GET /api/v1/tasks/ID?wait=10ms",
    "GET /api/v1/tasks/ID/proof",
    "GET /api/v1/tasks/ID/bundle",
    "GET /api/v1/tasks/ID/explain",
    "GET /api/v1/tasks/ID/receipt",
    "GET /api/v1/tasks/ID/events",
    "DELETE /api/v1/tasks/ID",
    "POST /api/v1/tasks/ID/erase",
];
const OF_CIRCUITS: [&str; 10] = [
    "POST /api/v1/circuits/ID/keep",
    "GET /api/v1/circuits/ID",
    "GET /api/v1/circuits/ID/ir",
    "GET /api/v1/circuits/ID/setup",
    "GET /api/v1/circuits/ID/drawing",
    "GET /api/v1/circuits/ID/key",
    r#"POST /api/v1/circuits/ID/check {"input":{}}"#,
    r#"POST /api/v1/tasks {"circuit":"ID","input":{}}"#,
    r#"POST /api/v1/proofs/verify {"circuit":"ID","public_inputs":{},"proof":"AAAA"}"#,
    r#"POST /api/v1/proofs/verify:batch {"circuit":"ID","proofs":[{"public_inputs":{},"proof":"AAAA"}]}"#,
];
const OF_PLUGINS: [&str; 7] = [
    "DELETE /api/v1/plugins/ID",
    "GET /api/v1/plugins/ID",
    "GET /api/v1/plugins/ID/component",
    "GET /api/v1/plugins/ID/settings",
    r#"PUT /api/v1/plugins/ID/settings {"use_only":false}"#,
    r#"PUT /api/v1/plugins/ID/visibility {"visibility":"private"}"#,
    r#"POST /api/v1/circuits {"plugin":"ID","params":{}}"#,
];
const OF_WEBHOOKS: [&str; 5] = [
    "GET /api/v1/webhooks/ID",
    "GET /api/v1/webhooks/ID/deliveries",
    "POST /api/v1/webhooks/ID/test",
    "POST /api/v1/webhooks/ID/deliveries/tsk_00000000000000000000000000000000/replay",
    "DELETE /api/v1/webhooks/ID",
];
const OF_KEYS: [&str; 1] = ["GET /api/v1/verifying-keys/ID"];

/// Asks for one id in every way, under a key: what each refusal says but for the id.
fn refusals(node: &Node, key: &str, ways: &[&str], id: &str) -> anyhow::Result<Vec<Value>> {
    let bearer = format!("Bearer {key}");
    let headers = [
        ("authorization", &*bearer),
        ("content-type", "application/json"),
    ];
    let asked = ways.iter().map(|way| {
        let request = way.replace("ID", id);
        let mut parts = request.splitn(3, ' ');
        let (method, path) = parts.next().zip(parts.next()).context("no path")?;
        let body = parts.next().unwrap_or_default().as_bytes();
        let answer = http::send(node.url(), method, path, &headers, body)?;
        ensure!(answer.status == 404, "{request}: {answer:?}");
        Ok(refusal(&answer, id)?.1)
    });
    asked.collect()
}

#[tokio::test]
async fn another_tenants_resources_look_like_missing_ones() -> anyhow::Result<()> {
    let receiver = Receiver::answering(200)?;
    let options = Options {
        config: Receiver::config(&[&receiver], 1_000),
        ..Options::default()
    };
    let node = Node::start_with(options)?.having(&["preimage"]).await?;
    let admin = node.client()?;
    let task = admin.submit_to("preimage", &preimage_input(1)).await?;
    let task = node.done(&task.id).await?;
    let circuit = task.circuit.clone().context("no circuit")?;
    let plugin = admin.plugin("preimage", Duration::ZERO).await?;
    let webhook = WebhookRequest {
        url: receiver.url(),
        events: None,
        public_inputs: false,
    };
    let webhook = admin.create_webhook(&webhook).await?;
    let published = json!({"circuit": circuit}).to_string();
    let json = [("content-type", "application/json")];
    let path = "/api/v1/verifying-keys/votes";
    let published = http::send(node.url(), "PUT", path, &json, published.as_bytes())?;
    ensure!(published.status == 200, "{published:?}");
    let key = key_of(node.url(), "acme", Role::Author).await?.secret;
    let none = "0".repeat(32);
    for (ways, foreign, unknown) in [
        (&OF_TASKS[..], &*task.id, format!("tsk_{none}")),
        (&OF_CIRCUITS, &circuit, format!("cir_{none}")),
        (&OF_PLUGINS, &plugin.digest, none.repeat(2)),
        // Retiring needs a version, for every caller.
        (&OF_PLUGINS[1..], "preimage", "nobody".to_owned()),
        (&OF_WEBHOOKS, &webhook.id, format!("whk_{none}")),
        (&OF_KEYS, "votes", "nobody".to_owned()),
    ] {
        let foreign = refusals(&node, &key, ways, foreign)?;
        let unknown = refusals(&node, &key, ways, &unknown)?;
        ensure!(foreign == unknown, "{foreign:?} {unknown:?}");
    }
    let acme = Client::new(node.url())?.with_key(&key);
    let request = TaskRequest {
        circuit: Some(circuit),
        input: preimage_input(1),
        ..TaskRequest::default()
    };
    ensure!(code(acme.submit(&request).await)? == "circuit.unknown");
    ensure!(acme.plugins().await?.plugins.is_empty());
    ensure!(acme.tasks(&TaskQuery::default()).await?.tasks.is_empty());
    // The administrator sees everything, and the task says whose it is; its webhook is still there.
    ensure!(admin.webhooks().await?.webhooks.len() == 1);
    ensure!(admin.task(&task.id, Duration::ZERO).await?.tenant == "default");
    Ok(())
}

#[tokio::test]
async fn an_administrator_finds_and_deletes_a_tenants_webhook_but_gets_no_secret()
-> anyhow::Result<()> {
    let receiver = Receiver::answering(200)?;
    let options = Options {
        config: Receiver::config(&[&receiver], 1_000),
        ..Options::default()
    };
    let node = Node::start_with(options)?;
    let (admin, key) = (
        node.client()?,
        key_of(node.url(), "acme", Role::Author).await?,
    );
    let acme = Client::new(node.url())?.with_key(&key.secret);
    let request = WebhookRequest {
        url: receiver.url(),
        events: None,
        public_inputs: false,
    };
    let id = acme.create_webhook(&request).await?.id;
    let found = admin.webhook(&id).await?;
    ensure!(found.tenant.as_deref() == Some("acme") && found.secret.is_none());
    ensure!(admin.webhooks().await?.webhooks == [found]);
    ensure!(admin.deliveries(&id).await?.deliveries.is_empty());
    ensure!(code(admin.rotate_webhook_secret(&id).await)? == "webhook.unknown");
    ensure!(code(admin.test_webhook(&id).await)? == "webhook.unknown");
    admin.delete_webhook(&id).await?;
    ensure!(acme.webhooks().await?.webhooks.is_empty());
    Ok(())
}

#[tokio::test]
async fn a_shared_plugin_is_used_by_its_recipients_and_retired_only_by_its_uploader()
-> anyhow::Result<()> {
    let node = Node::with_plugins(&["preimage"]).await?;
    let admin = node.client()?;
    let beta = client_of(node.url(), "beta", Role::Author).await?;
    let gamma = client_of(node.url(), "gamma", Role::Author).await?;
    let with = vec!["beta".to_owned()];
    let shared = admin
        .share_plugin("preimage", &Sharing::Shared { with })
        .await?;
    ensure!(shared.sharing.is_some());
    let task = beta.submit_to("preimage", &preimage_input(2)).await?;
    ensure!(beta.wait_task(&task.id, WAIT, |_| {}).await?.state == TaskState::Done);
    let seen = beta.plugin("preimage", Duration::ZERO).await?;
    ensure!(
        seen.sharing.is_none(),
        "whom it is shared with is its uploader's business"
    );
    ensure!(code(gamma.submit_to("preimage", &preimage_input(2)).await)? == "plugin.unknown");
    let retired = beta.retire_plugin(&seen.digest).await;
    ensure!(code(retired)? == "plugin.not_yours");
    let published = beta.share_plugin("preimage", &Sharing::Public).await;
    ensure!(code(published)? == "plugin.not_yours");
    // The same bytes, uploaded by another tenant, are its own; publishing is the administrator's.
    let component = aureole_tests::plugin("preimage")?;
    let (own, new) = gamma
        .upload_plugin(component.into(), WAIT, |_, _| {})
        .await?;
    ensure!(new && own.digest == seen.digest);
    let public = gamma.share_plugin("preimage", &Sharing::Public).await;
    ensure!(code(public)? == "access.forbidden");
    admin.retire_plugin(&seen.digest).await?;
    ensure!(code(beta.submit_to("preimage", &preimage_input(3)).await)? == "plugin.unknown");
    let task = gamma.submit_to("preimage", &preimage_input(3)).await?;
    ensure!(gamma.wait_task(&task.id, WAIT, |_| {}).await?.state == TaskState::Done);
    Ok(())
}

#[tokio::test]
async fn an_idempotency_key_is_each_tenants_own_and_no_oracle() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["preimage"]).await?;
    node.client()?
        .share_plugin("preimage", &Sharing::Public)
        .await?;
    let submit = |key: &str, input: &Value| -> anyhow::Result<(u16, Value)> {
        let bearer = format!("Bearer {key}");
        let headers = [
            ("authorization", &*bearer),
            ("content-type", "application/json"),
            ("idempotency-key", "order-7"),
        ];
        let body = json!({"plugin": "preimage", "input": input}).to_string();
        let answer = http::send(
            node.url(),
            "POST",
            "/api/v1/tasks",
            &headers,
            body.as_bytes(),
        )?;
        Ok((answer.status, answer.json()?))
    };
    let acme = key_of(node.url(), "acme", Role::Submitter).await?.secret;
    let beta = key_of(node.url(), "beta", Role::Submitter).await?.secret;
    let (status, first) = submit(&acme, &preimage_input(1))?;
    ensure!(status == 202 || status == 200, "{first}");
    node.done(first["id"].as_str().context("no id")?).await?;
    // The same input and the same key of another tenant: another task.
    let (status, second) = submit(&beta, &preimage_input(1))?;
    ensure!(status == 202 && second["id"] != first["id"], "{second}");
    ensure!(second["tenant"] == "beta", "{second}");
    let second = node.done(second["id"].as_str().context("no id")?).await?;
    let (_, again) = submit(&acme, &preimage_input(1))?;
    ensure!(again["id"] == first["id"], "{again}");
    let (status, conflict) = submit(&acme, &preimage_input(2))?;
    ensure!(
        status == 409 && conflict["code"] == "request.idempotency_conflict",
        "{conflict}"
    );
    // Two proofs of one input by one circuit differ, and so do the tasks that made them.
    let proof =
        |task: &aureole_client::rest::Task| task.proof.as_ref().map(|proof| proof.digest.clone());
    let first = node.done(first["id"].as_str().context("no id")?).await?;
    ensure!(proof(&first) != proof(&second));
    Ok(())
}

#[tokio::test]
async fn one_idempotency_key_from_many_connections_is_one_task() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["preimage"]).await?;
    let admin = node.client()?;
    admin.share_plugin("preimage", &Sharing::Public).await?;
    let key = key_of(node.url(), "acme", Role::Submitter).await?;
    let bearer = format!("Bearer {}", key.secret);
    // There is room for one task, and one is what all of them ask for.
    let one = Quotas {
        live_tasks: Some(1),
        ..Quotas::default()
    };
    allow(&node, one).await?;
    let body = json!({"plugin": "preimage", "input": preimage_input(9)}).to_string();
    let mut calls = tokio::task::JoinSet::new();
    for _ in 0..32 {
        let (url, body, bearer) = (node.url().to_owned(), body.clone(), bearer.clone());
        calls.spawn_blocking(move || {
            let headers = [
                ("authorization", &*bearer),
                ("content-type", "application/json"),
                ("idempotency-key", "order-32"),
            ];
            http::send(&url, "POST", "/api/v1/tasks", &headers, body.as_bytes())
        });
    }
    let mut ids = Vec::new();
    while let Some(answer) = calls.join_next().await {
        let answer = answer??;
        ensure!(answer.status < 300, "{answer:?}");
        ids.push(answer.json()?["id"].clone());
    }
    ids.dedup();
    ensure!(ids.len() == 1, "{ids:?}");
    Ok(())
}

#[tokio::test]
async fn a_cursor_of_another_tenant_shows_nothing_of_it() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["preimage"]).await?;
    node.client()?
        .share_plugin("preimage", &Sharing::Public)
        .await?;
    let acme = client_of(node.url(), "acme", Role::Submitter).await?;
    let beta = client_of(node.url(), "beta", Role::Submitter).await?;
    let mine = beta.submit_to("preimage", &preimage_input(0)).await?;
    for number in 1..4 {
        acme.submit_to("preimage", &preimage_input(number)).await?;
    }
    let page = acme.tasks(&query(1, None)).await?;
    let page = beta.tasks(&query(10, page.next)).await?;
    let seen: Vec<&str> = page.tasks.iter().map(|task| &*task.id).collect();
    ensure!(seen == [&*mine.id], "{seen:?}");
    let forged = beta
        .tasks(&query(10, Some("ffff.nothing".to_owned())))
        .await;
    ensure!(code(forged)? == "request.cursor");
    Ok(())
}

#[tokio::test]
async fn a_key_that_was_revoked_expired_or_suspended_opens_nothing_at_once() -> anyhow::Result<()> {
    let node = Node::start()?;
    let admin = node.client()?;
    let status =
        |key: &str| -> anyhow::Result<u16> { Ok(ask(&node, key, "GET", "/api/v1/me")?.status) };
    let made = key_of(node.url(), "acme", Role::Auditor).await?;
    ensure!(status(&made.secret)? == 200);
    let me = Client::new(node.url())?.with_key(&made.secret).me().await?;
    ensure!((&*me.tenant, me.role, &*me.credential) == ("acme", Role::Auditor, &*made.key.id));
    let suspend = |suspended| TenantRequest {
        suspended: Some(suspended),
        ..TenantRequest::default()
    };
    admin.put_tenant("acme", &suspend(true)).await?;
    ensure!(status(&made.secret)? == 401);
    admin.put_tenant("acme", &suspend(false)).await?;
    ensure!(status(&made.secret)? == 200);
    admin.revoke_key(&made.key.id).await?;
    ensure!(status(&made.secret)? == 401);
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?;
    let soon = u64::try_from(now.as_millis())? + 2_000;
    let request = KeyRequest {
        tenant: "acme".to_owned(),
        role: Role::Auditor,
        label: Some("short".to_owned()),
        expires_at: Some(Timestamp::from_millis(soon)),
    };
    let short = admin.create_key(&request).await?;
    eventually("the key to expire", || async {
        Ok((status(&short.secret)? == 401).then_some(()))
    })
    .await?;
    // What is refused is no tenant's and no key's to make.
    ensure!(code(admin.put_tenant("default", &suspend(true)).await)? == "tenant.default");
    ensure!(code(admin.create_key(&request).await)? == "tenant.field");
    let nobody = KeyRequest {
        tenant: "nobody".to_owned(),
        expires_at: None,
        ..request
    };
    ensure!(code(admin.create_key(&nobody).await)? == "tenant.unknown");
    ensure!(code(admin.revoke_key("aur_0000000000000000").await)? == "key.unknown");
    ensure!(code(admin.api_key("aur_0000000000000000").await)? == "key.unknown");
    ensure!(code(admin.usage("nobody").await)? == "tenant.unknown");
    // The trail names who did it, and the secret stands nowhere.
    let trail = serde_json::to_string(&admin.audit().await?)?;
    ensure!(
        trail.contains(&made.key.id) && trail.contains(&KEY[..20]),
        "{trail}"
    );
    for secret in [&made.secret[21..], &KEY[21..]] {
        ensure!(!trail.contains(secret) && !node.log()?.contains(secret));
    }
    Ok(())
}

#[tokio::test]
async fn a_quota_refuses_in_its_unit_and_the_usage_shows_why() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["preimage"]).await?;
    let admin = node.client()?;
    admin.share_plugin("preimage", &Sharing::Public).await?;
    let acme = client_of(node.url(), "acme", Role::Author).await?;
    let limit = async |quotas: Quotas| {
        let change = TenantRequest {
            quotas: Some(quotas),
            ..TenantRequest::default()
        };
        admin.put_tenant("acme", &change).await.map(drop)
    };
    let refused = async |quotas: Quotas, wanted: &str, unit: &str| -> anyhow::Result<()> {
        limit(quotas).await?;
        let error = acme.submit_to("preimage", &preimage_input(1)).await;
        let error = error.err().context("it was not refused")?;
        let problem = error.problem().context("no problem")?;
        ensure!(
            (problem.status(), problem.code()) == (429, wanted),
            "{problem}"
        );
        ensure!(problem.detail().contains(unit), "{problem}");
        ensure!(problem.retry_seconds().is_some());
        Ok(())
    };
    let none = Quotas::default();
    let tasks = Quotas {
        live_tasks: Some(0),
        ..none
    };
    refused(tasks, "quota.live_tasks", "unfinished tasks").await?;
    let bytes = Quotas {
        queued_bytes: Some(10),
        ..none
    };
    refused(bytes, "quota.queued_bytes", "bytes of queued inputs").await?;
    let cores = Quotas {
        core_seconds: Some(0),
        ..none
    };
    refused(cores, "quota.core_seconds", "core-seconds within an hour").await?;
    limit(Quotas {
        stored_bytes: Some(10),
        ..none
    })
    .await?;
    let component = aureole_tests::plugin("merkle")?;
    let upload = acme.upload_plugin(component.into(), WAIT, |_, _| {}).await;
    ensure!(code(upload)? == "quota.stored_bytes");
    limit(none).await?;
    let task = acme.submit_to("preimage", &preimage_input(1)).await?;
    ensure!(acme.wait_task(&task.id, WAIT, |_| {}).await?.state == TaskState::Done);
    let usage = admin.usage("acme").await?;
    ensure!(
        (usage.tasks, usage.proofs, usage.live_tasks) == (1, 1, 0),
        "{usage:?}"
    );
    ensure!(
        usage.input_bytes > 10 && usage.queued_bytes == 0,
        "{usage:?}"
    );
    ensure!(acme.me().await?.usage == usage);
    Ok(())
}

/// Sets what acme may have.
async fn allow(node: &Node, quotas: Quotas) -> anyhow::Result<()> {
    let change = TenantRequest {
        quotas: Some(quotas),
        ..TenantRequest::default()
    };
    node.client()?.put_tenant("acme", &change).await?;
    Ok(())
}

#[tokio::test]
async fn an_upload_over_quota_is_refused_before_it_reaches_a_disk() -> anyhow::Result<()> {
    let mut node = Node::with_plugins(&["merkle"]).await?;
    node.client()?
        .share_plugin("merkle", &Sharing::Public)
        .await?;
    // Whatever is stored from now on finds the disk full: the answer tells what was tried first.
    let config = node.data_dir().with_file_name("node.toml");
    let full = format!("[depot]\nreserve_bytes = {}\n", 1_u64 << 60);
    fs::write(&config, fs::read_to_string(&config)? + &full)?;
    node.stop(WAIT)?;
    node.restart()?;
    let acme = client_of(node.url(), "acme", Role::Author).await?;
    let input: Value = serde_json::from_str(MERKLE_REQUEST)?;
    let component = aureole_tests::plugin("range")?;
    let circuit = CircuitRequest {
        plugin: "merkle".parse()?,
        params: Some(json!({"depth": 3})),
    };
    let tried = async || -> anyhow::Result<[String; 3]> {
        let upload = acme.upload_plugin(component.clone().into(), WAIT, |_, _| {});
        Ok([
            code(upload.await)?,
            code(acme.put_circuit(&circuit, WAIT).await)?,
            code(acme.submit_to("merkle", &input).await)?,
        ])
    };
    let none = Quotas::default();
    allow(&node, none).await?;
    ensure!(tried().await? == ["node.disk_full"; 3]);
    let quotas = Quotas {
        live_tasks: Some(0),
        stored_bytes: Some(10),
        ..none
    };
    allow(&node, quotas).await?;
    let refused = tried().await?;
    let expected = ["quota.stored_bytes", "quota.live_tasks", "quota.live_tasks"];
    ensure!(refused == expected, "{refused:?}");
    Ok(())
}

/// How long a proof may take here.
const WAIT: Duration = Duration::from_secs(60);

fn query(limit: u32, before: Option<String>) -> TaskQuery {
    TaskQuery {
        limit: Some(limit),
        before,
        ..TaskQuery::default()
    }
}

#[tokio::test]
async fn names_and_revocations_of_verifying_keys_are_each_tenants_own() -> anyhow::Result<()> {
    let node = Node::start()?;
    let mut tenants = Vec::new();
    for (tenant, name) in [("acme", "preimage"), ("beta", "range")] {
        let client = client_of(node.url(), tenant, Role::Author).await?;
        let component = aureole_tests::plugin(name)?.into();
        let wait = Duration::from_secs(60);
        let (uploaded, _) = client.upload_plugin(component, wait, |_, _| {}).await?;
        let circuit = uploaded.default_circuit.context("no circuit")?;
        // That acme has the name is nothing that beta is told.
        let key = client.publish_verifying_key("votes", &circuit).await?;
        ensure!(key.tenant == tenant && key.versions.len() == 1, "{key:?}");
        tenants.push((client, circuit));
    }
    let admin = node.client()?;
    let reason = "a gate lacks a constraint";
    admin.revoke_verifying_key(&tenants[0].1, reason).await?;
    for (client, seen) in [
        (&tenants[0].0, (1, 1)),
        (&tenants[1].0, (1, 0)),
        (&admin, (2, 1)),
    ] {
        let list = client.verifying_keys().await?;
        ensure!(
            (list.keys.len(), list.revocations.len()) == seen,
            "{list:?}"
        );
    }
    let trail = admin.audit().await?;
    let act = trail.acts.first().context("no act")?;
    ensure!(
        (&*act.act, &*act.tenant, &*act.actor) == ("verifying_key_revoked", "acme", &KEY[..20]),
        "{act:?}"
    );
    Ok(())
}

#[tokio::test]
async fn a_shared_name_means_only_the_owner_that_the_tenant_has_chosen() -> anyhow::Result<()> {
    let node = Node::with_plugins(&[]).await?;
    let customer = client_of(node.url(), "customer", Role::Author).await?;
    let mut offers = Vec::new();
    for (owner, version) in [("vendor", "0.1.0"), ("stranger", "9.9.9")] {
        let owner = client_of(node.url(), owner, Role::Author).await?;
        let mut plugin = Constant::new("product", multiply().0, multiply().1);
        version.clone_into(&mut plugin.version);
        let uploaded = owner.upload_plugin(plugin.build().into(), WAIT, |_, _| {});
        let (digest, with) = (uploaded.await?.0.digest, vec!["customer".to_owned()]);
        owner
            .share_plugin(&digest, &Sharing::Shared { with })
            .await?;
        offers.push((owner, digest));
    }
    let [(vendor, vendors), (_, strangers)] = &offers[..] else {
        anyhow::bail!("two offers were made");
    };
    let meant = async |name| customer.plugin(name, Duration::ZERO).await;
    let refused = meant("product")
        .await
        .err()
        .context("the first to share has the name")?;
    ensure!(refused.to_string().contains("plugin default"), "{refused}");
    let choice = PluginSettingsRequest::naming(Naming::Pinned);
    customer.configure_plugin(vendors, &choice).await?;
    ensure!(meant("product").await?.digest == *vendors);
    vendor.retire_plugin(vendors).await?;
    for name in ["product", "product@9.9.9"] {
        let refused = meant(name).await.err().context("it was not refused")?;
        ensure!(refused.to_string().contains("plugin default"), "{refused}");
    }
    customer.configure_plugin(strangers, &choice).await?;
    ensure!(meant("product").await?.digest == *strangers);
    Ok(())
}
