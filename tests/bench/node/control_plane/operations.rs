//! Times every operation of a node that has many tenants, keys and plugins, and again at a tenth of them.
//!
//! Each row has the median time of a request, the size of its answer, and the longest that the node held the
//! ledger's lock meanwhile. The node logs those holds. The last rows are the ledger's own work.

mod growth;

use std::collections::{BTreeMap, BTreeSet};
use std::hint::black_box;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use aureole_ledger::commands::SubmitTask;
use aureole_ledger::{
    CircuitId, Digest, PlanOptions, PluginBackends, Priority, State, WorkerId, WorkerView, explain,
    plan,
};
use aureole_tests::{KEY, Node, Options, Receiver, http, plugin};
use serde_json::{Value, json};

use crate::group::fresh;
use crate::median;

/// The requests, one on each line.
const REQUESTS: &str = include_str!("operations/requests.txt");

/// How often each request is sent.
const ROUNDS: u32 = 5;

/// Tenants, keys and plugins that are left below the limit for the requests themselves.
const SPARE: u64 = 20;

const PLUGIN: &str = "cubic-c";

/// What one operation took.
struct Row {
    name: String,
    status: u16,
    bytes: usize,
    millis: f64,
    lock_millis: f64,
}

/// A node, and the words that stand for the placeholders of its requests.
struct Subject {
    node: Node,
    component: Vec<u8>,
    tenant_key: String,
    words: BTreeMap<&'static str, String>,
}

pub(crate) async fn run(size: u64) -> anyhow::Result<()> {
    let small = measure(size / 10).await?;
    let large = measure(size).await?;
    println!(
        "{:<72} {:>6} {:>21} {:>19} {:>15}",
        format!("at {} and at {size}", size / 10),
        "status",
        "answer, bytes",
        "time, ms",
        "lock, ms"
    );
    for (small, large) in small.iter().zip(&large) {
        println!(
            "{:<72} {:>6} {:>10} {:>10} {:>9.1} {:>9.1} {:>7.1} {:>7.1}",
            large.name,
            large.status,
            small.bytes,
            large.bytes,
            small.millis,
            large.millis,
            small.lock_millis,
            large.lock_millis
        );
    }
    let longest = large
        .iter()
        .max_by(|one, other| one.lock_millis.total_cmp(&other.lock_millis));
    let longest = longest.context("nothing was measured")?;
    println!(
        "{}",
        json!({"bench": "operations", "size": size, "longest_lock_ms": longest.lock_millis, "longest_lock_of": longest.name})
    );
    Ok(())
}

async fn measure(size: u64) -> anyhow::Result<Vec<Row>> {
    let receiver = Receiver::answering(200)?;
    let mut subject = Subject::start(&receiver)?;
    subject.check_coverage()?;
    subject.node.stop(Duration::from_secs(60))?;
    let circuit = subject.words["circuit"].parse()?;
    let state = growth::grow(
        &subject.node.data_dir(),
        circuit,
        size.saturating_sub(SPARE),
    )
    .await?;
    subject.node.restart()?;
    subject.await_archive()?;
    let metrics = subject.node.metrics_url()?.trim_end_matches("/metrics");
    let mut rows = vec![subject.time("GET /metrics", |_| http::get(metrics, "/metrics"))?];
    for line in REQUESTS.lines().filter(|line| !line.starts_with('#')) {
        let mut parts = line.split_whitespace();
        let [caller, method, route, body] = [(); 4].map(|()| parts.next().unwrap_or_default());
        let name = format!("{caller} {method} {route}");
        rows.push(subject.time(&name, |round| {
            subject.send(
                caller,
                method,
                route,
                &body.replace("{round}", &round.to_string()),
            )
        })?);
    }
    rows.extend(of_ledger(state)?);
    Ok(rows)
}

impl Subject {
    /// Starts a node in which one tenant has a plugin, a proof and a webhook.
    fn start(receiver: &Receiver) -> anyhow::Result<Self> {
        let node = Node::start_with(Options {
            config: format!(
                "[metrics]\nlisten = \"127.0.0.1:0\"\n{}",
                Receiver::config(&[receiver], 60_000)
            ),
            log: "warn,aureole_consensus::machine::holds=debug",
            unlimited: true,
            ..Options::default()
        })?;
        let words = [
            ("tenant", "caller"),
            ("plugin", PLUGIN),
            ("name", "bench"),
            ("code", "node.busy"),
            ("tile", "0/000.p/1"),
            ("receiver", &receiver.url()),
        ];
        let mut subject = Self {
            node,
            component: plugin(PLUGIN)?,
            tenant_key: String::new(),
            words: words.map(|(name, word)| (name, word.to_owned())).into(),
        };
        subject.ask("admin", "PUT", "/api/v1/admin/tenants/caller", "{}")?;
        let author = r#"{"tenant":"caller","role":"author","label":"bench"}"#;
        let key = subject.ask("admin", "POST", "/api/v1/admin/keys", author)?;
        subject.tenant_key = text(&key["secret"])?;
        let plugin = subject.ask("tenant", "POST", "/api/v1/plugins", "")?;
        let webhook = subject.ask(
            "tenant",
            "POST",
            "/api/v1/webhooks",
            r#"{"url":"{receiver}"}"#,
        )?;
        let task = subject.ask("tenant", "POST", "/api/v1/tasks/{task}", r#"{"x":3}"#)?;
        let file = subject.ask(
            "tenant",
            "GET",
            &format!("/api/v1/tasks/{}/bundle", text(&task["id"])?),
            "",
        )?;
        let claim = format!(
            r#""public_inputs":{},"proof":{}"#,
            task["public_inputs"], task["proof"]["base64"]
        );
        subject.words.extend([
            ("key", text(&key["key"]["id"])?),
            ("version", text(&plugin["version"])?),
            ("webhook", text(&webhook["id"])?),
            ("task", text(&task["id"])?),
            ("circuit", text(&task["circuit"])?),
            ("worker", text(&task["attempts"][0]["worker"])?),
            ("key_digest", text(&file["key_digest"])?),
            ("claim", claim),
            ("file", file.to_string()),
        ]);
        Ok(subject)
    }

    /// Fails if the API has an operation that the list of requests lacks.
    fn check_coverage(&self) -> anyhow::Result<()> {
        let listed = REQUESTS.lines().filter_map(|line| {
            let mut parts = line.split_whitespace().skip(1);
            Some((
                parts.next()?.to_lowercase(),
                parts.next()?.split('?').next()?,
            ))
        });
        let listed = BTreeSet::from_iter(listed);
        let document = self.ask("admin", "GET", "/openapi.json", "")?;
        let routes = document["paths"].as_object().into_iter().flatten();
        for (route, methods) in routes.filter(|(route, _)| route.starts_with("/api/")) {
            for (method, _) in methods.as_object().into_iter().flatten() {
                ensure!(
                    listed.contains(&(method.clone(), route.as_str())),
                    "add {method} {route} to requests.txt"
                );
            }
        }
        Ok(())
    }

    /// Waits until the node has archived the audit entries of the growth. Until then it refuses some changes.
    fn await_archive(&self) -> anyhow::Result<()> {
        let begun = Instant::now();
        let share = || self.send("tenant", "PUT", "/api/v1/plugins/{plugin}/settings", "{}");
        while share()?.status == 503 {
            ensure!(
                begun.elapsed() < Duration::from_secs(300),
                "the node stays unavailable"
            );
            std::thread::sleep(Duration::from_millis(200));
        }
        Ok(())
    }

    fn send(
        &self,
        caller: &str,
        method: &str,
        route: &str,
        body: &str,
    ) -> anyhow::Result<http::Answer> {
        let fill = |template: &str| {
            let words = self.words.iter();
            words.fold(template.to_owned(), |text, (name, word)| {
                text.replace(&format!("{{{name}}}"), word)
            })
        };
        let (route, media, body) = match (method, route) {
            ("POST", "/api/v1/plugins") => (route, "application/wasm", self.component.clone()),
            // The OpenAPI document has one name for both meanings of this segment.
            ("POST", "/api/v1/tasks/{task}") => {
                ("/api/v1/tasks/{plugin}", "application/json", body.into())
            }
            _ => (route, "application/json", fill(body).into_bytes()),
        };
        let key = if caller == "admin" {
            KEY
        } else {
            &self.tenant_key
        };
        let bearer = format!("Bearer {key}");
        let headers = [("authorization", bearer.as_str()), ("content-type", media)];
        http::send(self.node.url(), method, &fill(route), &headers, &body)
    }

    fn ask(&self, caller: &str, method: &str, route: &str, body: &str) -> anyhow::Result<Value> {
        let answer = self.send(caller, method, route, body)?;
        ensure!(
            answer.status < 300,
            "{method} {route}: {}",
            String::from_utf8_lossy(&answer.body)
        );
        answer.json()
    }

    fn time(
        &self,
        name: &str,
        request: impl Fn(u32) -> anyhow::Result<http::Answer>,
    ) -> anyhow::Result<Row> {
        let logged = self.node.log()?.len();
        let mut times = Vec::new();
        let mut first = None;
        for round in 0..ROUNDS {
            let begun = Instant::now();
            let answer = request(round)?;
            times.push(begun.elapsed().as_secs_f64() * 1000.0);
            first.get_or_insert(answer);
        }
        let first = first.context("no request was sent")?;
        let log = self.node.log()?;
        let holds = log[logged..]
            .split("held_micros")
            .skip(1)
            .filter_map(|rest| {
                let mut numbers = rest.split(|letter: char| !letter.is_ascii_digit());
                numbers.find_map(|digits| digits.parse::<u32>().ok())
            });
        Ok(Row {
            name: name.to_owned(),
            status: first.status,
            bytes: first.body.len(),
            millis: median(&mut times),
            lock_millis: f64::from(holds.max().unwrap_or(0)) / 1000.0,
        })
    }
}

fn text(value: &Value) -> anyhow::Result<String> {
    Ok(value
        .as_str()
        .with_context(|| format!("{value} is not a text"))?
        .to_owned())
}

/// Times the work that holds the lock without a request, while each tenant has a queued task.
fn of_ledger(mut state: State) -> anyhow::Result<Vec<Row>> {
    let now = state.time();
    let circuits = state
        .circuits()
        .map(|circuit| (circuit.id, circuit.tenant.clone()));
    let mut last = fresh()?;
    for (circuit, tenant) in Vec::<(CircuitId, _)>::from_iter(circuits) {
        last = fresh()?;
        let submit = SubmitTask {
            task: last,
            circuit,
            input: Digest::of(last.as_bytes()),
            priority: Priority::DEFAULT,
            idempotency: None,
            now,
            tenant,
            deadline: None,
            input_bytes: 0,
            labels: Vec::new(),
            submitter: None,
        };
        let _ = state.apply(&submit.into());
    }
    ensure!(state.queued_count() > 0, "the ledger refused all tasks");
    let options = PlanOptions {
        lease_ms: 10_000,
        leads_since: 0,
    };
    let workers = [WorkerView::with_slots(WorkerId::new("free")?, 2)];
    let backends = PluginBackends::new();
    Ok(vec![
        locked("plan, with a free worker", || {
            plan(&state, now, &options, &workers, &backends)
        }),
        locked("plan, without a free worker", || {
            plan(&state, now, &options, &[], &backends)
        }),
        locked("explain a queued task", || {
            explain(&state, now, &last, &workers, &backends)
        }),
        locked("the queues and the usage, for metrics", || {
            (state.backlog(1), state.settled_usage())
        }),
        locked("the copy for a snapshot", || state.without_indexes()),
        locked("the state's digest, for `cluster status`", || {
            state.digest()
        }),
    ])
}

/// Times work that holds the lock from its start to its end. Its result is dropped afterwards.
fn locked<T>(name: &str, work: impl Fn() -> T) -> Row {
    let timed = (0..ROUNDS).map(|_| {
        let begun = Instant::now();
        let _result = black_box(work());
        begun.elapsed().as_secs_f64() * 1000.0
    });
    let mut times = Vec::from_iter(timed);
    Row {
        name: name.to_owned(),
        status: 0,
        bytes: 0,
        lock_millis: times.iter().copied().fold(0.0, f64::max),
        millis: median(&mut times),
    }
}
