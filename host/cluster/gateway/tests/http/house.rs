//! An in-memory fake platform: it records requests, and tests change its state.

use std::{collections::BTreeMap, net::IpAddr, time::Duration};

use async_trait::async_trait;
use aureole_client::{
    Problem, codes,
    rest::{
        AuditTrail, Bill, BillLine, Cell, CeremonyList, CheckReport, Circuit, CircuitKey,
        CircuitState, ClusterMember, ClusterStanding, Contract, ContractCost, Delivery,
        DeliveryList, DeliveryState, Drawing, Elements, Estimate, EventKind, Explanation, Failure,
        FileVerdict, Health, Key, KeyList, LogProof, Me, NamedRegions, NewKey, Overview, Plugin,
        PluginList, PluginRef, PluginSettings, PluginState, ProofRecord, Quotas, Revocation, Role,
        Task, TaskCounts, TaskKind, TaskPage, TaskState, Tenant, TenantList, TenantLoad, Timestamp,
        Usage, Verdict, VerifyingKey, VerifyingKeyList, VerifyingKeyState, VerifyingKeyVersion,
        Wait, Webhook, WebhookList, WebhookTest, WorkerInfo, WorkerList,
    },
};
use aureole_gateway::Platform;
use aureole_ledger::{CircuitId, Digest, KeyId, TenantId};
use aureole_verbs::*;
use bytes::Bytes;
use serde_json::{Value, json};
use tokio::{sync::watch, time::timeout};

/// The one circuit.
pub(crate) const CIRCUIT: &str = "cir_0000000000000000000000000000000c";
/// A task that is there from the start and done.
pub(crate) const DONE: &str = "tsk_0000000000000000000000000000000d";
/// The one webhook, once it is made.
pub(crate) const WEBHOOK: &str = "whk_0000000000000000000000000000000e";
/// The bytes of every proof.
pub(crate) const PROOF: &[u8] = b"a proof";
/// The bytes of the circuit.
pub(crate) const CIRCUIT_BYTES: &[u8] = b"a circuit";

/// The key that every request of these tests carries unless it names another.
pub(crate) const KEY: &str = "aur_7e57000000000000_7e577e577e577e577e577e577e577e577e577e57";

/// A token of an identity provider, good for a submitter.
pub(crate) const TOKEN: &str = "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhZGEifQ.c2lnbmF0dXJl";

/// A token of an identity provider whose keys are not to be had.
pub(crate) const TOKEN_OF_ONE_AWAY: &str = "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhd2F5In0.c2lnbmF0dXJl";

/// The header with that key.
pub(crate) const AUTH: &str =
    "authorization: Bearer aur_7e57000000000000_7e577e577e577e577e577e577e577e577e577e57\r\n";

/// A key and who holds it.
pub(crate) fn admit(key: &str, tenant: &str, role: aureole_ledger::Role) -> (KeyHash, Caller) {
    let hash = ApiKey::parse(key).unwrap().hash();
    let caller = Caller {
        tenant: tenant.parse().unwrap(),
        role,
        credential: Credential::Key(hash.id),
    };
    (hash, caller)
}

/// What the house knows.
#[derive(Clone, Debug, Default)]
pub(crate) struct Facts {
    pub(crate) plugins: BTreeMap<String, Plugin>,
    pub(crate) tasks: BTreeMap<String, Task>,
    pub(crate) submissions: Vec<SubmitTask>,
    pub(crate) runs: Vec<RunPlugin>,
    pub(crate) verifications: Vec<Claim>,
    pub(crate) filters: Vec<ListTasks>,
    pub(crate) tenant_changes: Vec<PutTenant>,
    pub(crate) new_keys: Vec<CreateApiKey>,
    pub(crate) lists_of_acts: Vec<ListActs>,
    pub(crate) webhooks: BTreeMap<String, Webhook>,
    pub(crate) new_webhooks: Vec<NewWebhook>,
    pub(crate) waits: u32,
    /// Submissions that asked to be held, until all are let go.
    pub(crate) held: u32,
    pub(crate) let_go: bool,
    /// Submissions are accepted, but reading a task fails.
    pub(crate) leaderless: bool,
    pub(crate) unready: bool,
    pub(crate) circuit_bytes: Option<Bytes>,
    pub(crate) keys: Vec<(KeyHash, Caller)>,
    /// Where keys came from.
    pub(crate) clients: Vec<IpAddr>,
}

/// The platform.
#[derive(Debug)]
pub(crate) struct FakePlatform(pub(crate) watch::Sender<Facts>);

/// The usage of a tenant that has used nothing.
fn usage(tenant: &TenantId) -> Usage {
    Usage {
        tenant: tenant.to_string(),
        tasks: 0,
        proofs: 0,
        failed: 0,
        core_seconds: 0,
        input_bytes: 0,
        core_seconds_this_hour: 0,
        live_tasks: 0,
        queued_bytes: 0,
        running: 0,
        plugins: 0,
        stored_bytes: 0,
        quotas: Quotas::default(),
    }
}

// === impl FakePlatform ===

impl Default for FakePlatform {
    fn default() -> Self {
        let mut facts = Facts::default();
        facts.tasks.insert(DONE.to_owned(), done(task(DONE)));
        facts
            .keys
            .push(admit(KEY, "default", aureole_ledger::Role::Admin));
        Self(watch::Sender::new(facts))
    }
}

impl FakePlatform {
    /// Changes the fake platform's state and wakes all waiters.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Facts)) {
        self.0.send_modify(change);
    }

    /// Waits until the house knows something.
    pub(crate) async fn until(&self, mut known: impl FnMut(&Facts) -> bool) -> Facts {
        let mut facts = self.0.subscribe();
        let found = timeout(crate::wire::PATIENCE, facts.wait_for(|facts| known(facts))).await;
        found.expect("it never came to that").unwrap().clone()
    }

    async fn settled<T>(
        &self,
        wait: Duration,
        look: impl Fn(&Facts) -> Result<T, Problem>,
        is_settled: impl Fn(&T) -> bool,
    ) -> Result<T, Problem> {
        let settled = |facts: &Facts| look(facts).is_ok_and(|found| is_settled(&found));
        if !wait.is_zero() && !settled(&self.0.borrow()) {
            self.change(|facts| facts.waits += 1);
            let mut facts = self.0.subscribe();
            let _late = timeout(wait, facts.wait_for(settled)).await;
        }
        look(&self.0.borrow())
    }
}

fn plugin(digest: &Digest, bytes: &[u8]) -> Plugin {
    let known = |text: &str| (!bytes.starts_with(b"slow")).then(|| text.to_owned());
    let rejected = bytes.starts_with(b"bad");
    let denied = || Problem::new(codes::plugin::IMPORT_DENIED, "wasi:cli/environment@0.2.0");
    Plugin {
        digest: digest.to_string(),
        bytes: bytes.len() as u64,
        state: match bytes.get(..4) {
            Some(b"slow") => PluginState::Inspecting,
            _ if rejected => PluginState::Rejected,
            _ => PluginState::Ready,
        },
        task: None,
        registered_at: Timestamp::from_millis(0),
        name: known("merkle"),
        version: known("0.1.0"),
        summary: None,
        backend: None,
        field: None,
        params_schema: None,
        input_schema: None,
        default_params: None,
        default_circuit: None,
        public_inputs: Vec::new(),
        lints: Vec::new(),
        signer: None,
        problem: rejected.then(denied),
        sharing: None,
    }
}

fn circuit() -> Circuit {
    Circuit {
        id: CIRCUIT.to_owned(),
        state: CircuitState::Ready,
        component: Digest::of(b"").to_string(),
        plugin: Some("merkle@0.1.0".to_owned()),
        params: json!({"depth": 16}),
        registered_at: Timestamp::from_millis(0),
        circuit_digest: Some(Digest::of(CIRCUIT_BYTES).to_string()),
        key_digest: None,
        verifying_key: None,
        proof_bytes: Some(PROOF.len() as u64),
        shape: None,
        gates: Vec::new(),
        public_inputs: Vec::new(),
        regions: vec![NamedRegions {
            name: "tree/level #".to_owned(),
            regions: 16,
            rows: 64,
            cells: 192,
            first_row: 2,
            end_row: 66,
        }],
        lints: Vec::new(),
        estimate: None,
        contract: None,
        setup: None,
        field: None,
        inputs: None,
        problem: None,
    }
}

/// A cluster of one that has nothing to do.
fn overview() -> Overview {
    Overview {
        at: Timestamp::from_millis(0),
        cluster: ClusterStanding {
            name: "house".to_owned(),
            term: 1,
            leader: Some(1),
            applied: Some(7),
            members: vec![ClusterMember {
                id: 1,
                leader: true,
                voter: true,
                lag: Some(0),
            }],
        },
        tasks: TaskCounts {
            queued: 0,
            waiting: 0,
            running: 0,
        },
        tenants: vec![TenantLoad {
            tenant: "default".to_owned(),
            live: 0,
            running: 0,
            proofs: 0,
            failed: 0,
        }],
        tenant_count: 1,
        workers: vec![worker("w-1")],
    }
}

/// A queued task.
pub(crate) fn task(id: &str) -> Task {
    Task {
        id: id.to_owned(),
        tenant: "default".to_owned(),
        kind: TaskKind::Prove,
        state: TaskState::Queued,
        stage: None,
        priority: 5,
        plugin: Some("merkle@0.1.0".to_owned()),
        circuit: Some(CIRCUIT.to_owned()),
        submitted_at: Timestamp::from_millis(0),
        deadline: None,
        finished_at: None,
        attempts: Vec::new(),
        timings_ms: None,
        processor_ms: None,
        device: None,
        public_signals: None,
        public_inputs: None,
        together: Vec::new(),
        proof: None,
        receipt: None,
        error: None,
        labels: BTreeMap::new(),
        erased_at: None,
    }
}

/// The same task with its proof.
pub(crate) fn done(task: Task) -> Task {
    let root = Elements::from_big_endian(&[[7; 32]]);
    let record = ProofRecord {
        digest: Digest::of(PROOF).to_string(),
        bytes: PROOF.len() as u64,
        url: format!("/api/v1/tasks/{}/proof", task.id),
        base64: None,
        calldata: None,
        forgeable: false,
        trusted_ceremony: None,
    };
    Task {
        state: TaskState::Done,
        public_inputs: Some(BTreeMap::from([("root".to_owned(), root)])),
        proof: Some(record),
        ..task
    }
}

/// The same task without hope.
pub(crate) fn failed(task: Task) -> Task {
    let problem = Problem::new(codes::witness::UNSATISFIED, "gate \"swap\" at row 3")
        .with_failures(vec![failure(None)]);
    Task {
        state: TaskState::Failed,
        error: Some(problem),
        ..task
    }
}

#[async_trait]
impl Perform<PutPlugin> for FakePlatform {
    async fn perform(&self, _: &Caller, upload: PutPlugin) -> Result<(Plugin, bool), Problem> {
        let digest = Digest::of(&upload.component);
        let plugin = plugin(&digest, &upload.component);
        let mut new = true;
        self.change(|facts| {
            let known = facts.plugins.insert(digest.to_string(), plugin.clone());
            new = known.is_none();
        });
        Ok((plugin, new))
    }
}

#[async_trait]
impl Perform<ListPlugins> for FakePlatform {
    async fn perform(&self, _: &Caller, _: ListPlugins) -> Result<PluginList, Problem> {
        Ok(PluginList {
            plugins: self.0.borrow().plugins.values().cloned().collect(),
        })
    }
}

#[async_trait]
impl Perform<ListVersions> for FakePlatform {
    async fn perform(&self, caller: &Caller, _: ListVersions) -> Result<PluginList, Problem> {
        self.perform(caller, ListPlugins).await
    }
}

#[async_trait]
impl Perform<GetPlugin> for FakePlatform {
    async fn perform(
        &self,
        _: &Caller,
        GetPlugin { plugin, wait }: GetPlugin,
    ) -> Result<Plugin, Problem> {
        let meant = |known: &&Plugin| match &plugin {
            PluginRef::Digest(_) => known.digest == plugin.to_string(),
            PluginRef::Name { name, version } => {
                known.name.as_ref() == Some(name)
                    && version
                        .as_ref()
                        .is_none_or(|v| known.version.as_ref() == Some(v))
            }
        };
        let look = |facts: &Facts| {
            let unknown = || Problem::new(codes::plugin::UNKNOWN, plugin.to_string());
            facts
                .plugins
                .values()
                .find(meant)
                .cloned()
                .ok_or_else(unknown)
        };
        self.settled(wait, look, Plugin::is_settled).await
    }
}

#[async_trait]
impl Perform<GetCircuit> for FakePlatform {
    async fn perform(&self, _: &Caller, verb: GetCircuit) -> Result<Circuit, Problem> {
        let unknown = || Problem::new(codes::circuit::UNKNOWN, verb.circuit.to_string());
        (verb.circuit.to_string() == CIRCUIT)
            .then(circuit)
            .ok_or_else(unknown)
    }
}

#[async_trait]
impl Perform<DownloadCircuit> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        DownloadCircuit { circuit, part }: DownloadCircuit,
    ) -> Result<Blob, Problem> {
        let wait = Duration::ZERO;
        self.perform(caller, GetCircuit { circuit, wait }).await?;
        let other = self.0.borrow().circuit_bytes.clone();
        let whole = other.unwrap_or(Bytes::from_static(CIRCUIT_BYTES));
        let mut parts = whole.chunks(DownloadCircuit::PART_BYTES as usize);
        let part = parts.nth(part as usize).unwrap_or_default();
        let bytes = Bytes::copy_from_slice(part);
        Ok(Blob {
            digest: Digest::of(&bytes),
            bytes,
        })
    }
}

#[async_trait]
impl Perform<DownloadComponent> for FakePlatform {
    async fn perform(&self, caller: &Caller, verb: DownloadComponent) -> Result<Blob, Problem> {
        self.perform(caller, GetPlugin::now(verb.plugin)).await?;
        let bytes = Bytes::from_static(b"\0asm");
        Ok(Blob {
            digest: Digest::of(&bytes),
            bytes,
        })
    }
}

#[async_trait]
impl Perform<DescribeSetup> for FakePlatform {
    async fn perform(&self, _: &Caller, _: DescribeSetup) -> Result<(Digest, usize), Problem> {
        Ok((Digest::of(CIRCUIT_BYTES), CIRCUIT_BYTES.len()))
    }
}

#[async_trait]
impl Perform<DownloadSetup> for FakePlatform {
    async fn perform(&self, _: &Caller, verb: DownloadSetup) -> Result<Blob, Problem> {
        let bytes = Bytes::from_static(&CIRCUIT_BYTES[verb.offset..]);
        Ok(Blob {
            digest: Digest::of(&bytes),
            bytes,
        })
    }
}

#[async_trait]
impl Perform<ListVerifyingKeys> for FakePlatform {
    async fn perform(&self, _: &Caller, _: ListVerifyingKeys) -> Result<VerifyingKeyList, Problem> {
        Ok(VerifyingKeyList {
            keys: vec![verifying_key("votes")],
            revocations: Vec::new(),
        })
    }
}

#[async_trait]
impl Perform<GetVerifyingKey> for FakePlatform {
    async fn perform(
        &self,
        _: &Caller,
        GetVerifyingKey { name }: GetVerifyingKey,
    ) -> Result<VerifyingKey, Problem> {
        match &*name {
            "votes" => Ok(verifying_key(&name)),
            _ => Err(Problem::new(codes::verifying_key::UNKNOWN, name)),
        }
    }
}

#[async_trait]
impl Perform<GetCircuitKey> for FakePlatform {
    async fn perform(
        &self,
        _: &Caller,
        GetCircuitKey { circuit }: GetCircuitKey,
    ) -> Result<CircuitKey, Problem> {
        Ok(circuit_key(circuit, None))
    }
}

#[async_trait]
impl Perform<DrawCircuit> for FakePlatform {
    async fn perform(&self, _: &Caller, _: DrawCircuit) -> Result<Drawing, Problem> {
        Ok(Drawing {
            svg: Some("<svg/>".to_owned()),
            constraints: Vec::new(),
            lookups: Vec::new(),
            more: 0,
        })
    }
}

#[async_trait]
impl Perform<GetContract> for FakePlatform {
    async fn perform(&self, _: &Caller, _: GetContract) -> Result<Contract, Problem> {
        let digest = "ab".repeat(32);
        Ok(Contract {
            solidity: "contract Halo2Verifier {}".to_owned(),
            abi: json!([{"type": "fallback"}]),
            solc_version: "0.8.19".to_owned(),
            solc_settings: json!({"optimizer": {"enabled": false}}),
            key_digest: digest.clone(),
            cost: ContractCost {
                code_bytes: 8514,
                code_bytes_max: 24576,
                calldata_bytes: 1216,
                gas: 270_859,
                params_digest: digest,
                forgeable: false,
            },
        })
    }
}

#[async_trait]
impl Perform<SharePlugin> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        SharePlugin {
            plugin, sharing, ..
        }: SharePlugin,
    ) -> Result<Plugin, Problem> {
        let found = self.perform(caller, GetPlugin::now(plugin)).await?;
        Ok(Plugin {
            sharing: Some(sharing),
            ..found
        })
    }
}

#[async_trait]
impl Perform<GetPluginSettings> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        verb: GetPluginSettings,
    ) -> Result<PluginSettings, Problem> {
        self.perform(caller, GetPlugin::now(verb.plugin)).await?;
        Ok(PluginSettings::default())
    }
}

#[async_trait]
impl Perform<ConfigurePlugin> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        verb: ConfigurePlugin,
    ) -> Result<PluginSettings, Problem> {
        self.perform(caller, GetPlugin::now(verb.plugin)).await?;
        Ok(PluginSettings::default())
    }
}

#[async_trait]
impl Perform<PreflightPlugin> for FakePlatform {
    async fn perform(&self, _: &Caller, _: PreflightPlugin) -> Result<(), Problem> {
        Ok(())
    }
}

#[async_trait]
impl Perform<KeepCircuit> for FakePlatform {
    async fn perform(&self, caller: &Caller, verb: KeepCircuit) -> Result<Circuit, Problem> {
        let (circuit, wait) = (verb.circuit, Duration::ZERO);
        self.perform(caller, GetCircuit { circuit, wait }).await
    }
}

#[async_trait]
impl Perform<ListCeremonies> for FakePlatform {
    async fn perform(&self, _: &Caller, _: ListCeremonies) -> Result<CeremonyList, Problem> {
        Ok(CeremonyList::default())
    }
}

#[async_trait]
impl Perform<RetirePlugin> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        RetirePlugin { plugin, .. }: RetirePlugin,
    ) -> Result<Plugin, Problem> {
        let found = self.perform(caller, GetPlugin::now(plugin)).await?;
        let retired = Plugin {
            state: PluginState::Retired,
            ..found
        };
        self.change(|facts| {
            facts
                .plugins
                .insert(retired.digest.clone(), retired.clone());
        });
        Ok(retired)
    }
}

#[async_trait]
impl Perform<PutCircuit> for FakePlatform {
    async fn perform(
        &self,
        _: &Caller,
        PutCircuit { params, .. }: PutCircuit,
    ) -> Result<(Circuit, bool), Problem> {
        match params {
            Some(Value::String(_)) => {
                let problem = Problem::new(codes::ir::K, "k = 20 is over 14");
                let state = CircuitState::Rejected;
                Ok((
                    Circuit {
                        state,
                        problem: Some(problem),
                        ..circuit()
                    },
                    true,
                ))
            }
            Some(params) => Ok((
                Circuit {
                    params,
                    ..circuit()
                },
                true,
            )),
            None => Ok((circuit(), false)),
        }
    }
}

#[async_trait]
impl Perform<CheckInput> for FakePlatform {
    async fn perform(&self, caller: &Caller, check: CheckInput) -> Result<CheckReport, Problem> {
        let (circuit, wait) = (check.circuit, Duration::ZERO);
        self.perform(caller, GetCircuit { circuit, wait }).await?;
        let value = check.reveal.then(|| "0x7".to_owned());
        let satisfied = parsed(&check.input).get("good").is_some();
        Ok(CheckReport {
            satisfied,
            code: (!satisfied).then(|| "witness.unsatisfied".to_owned()),
            failures: (!satisfied).then(|| failure(value)).into_iter().collect(),
            more: 0,
            public_inputs: done(task(DONE)).public_inputs.filter(|_| satisfied),
        })
    }
}

#[async_trait]
impl Perform<PublishVerifyingKey> for FakePlatform {
    async fn perform(
        &self,
        _: &Caller,
        PublishVerifyingKey { name, circuit, .. }: PublishVerifyingKey,
    ) -> Result<VerifyingKey, Problem> {
        assert_eq!(circuit.to_string(), CIRCUIT);
        Ok(verifying_key(&name))
    }
}

#[async_trait]
impl Perform<RevokeVerifyingKey> for FakePlatform {
    async fn perform(
        &self,
        _: &Caller,
        RevokeVerifyingKey { circuit, reason }: RevokeVerifyingKey,
    ) -> Result<CircuitKey, Problem> {
        Ok(circuit_key(circuit, Some(reason)))
    }
}

#[async_trait]
impl Perform<ListWorkers> for FakePlatform {
    async fn perform(&self, _: &Caller, _: ListWorkers) -> Result<WorkerList, Problem> {
        Ok(WorkerList {
            workers: vec![worker("w-1")],
        })
    }
}

#[async_trait]
impl Perform<TrustWorker> for FakePlatform {
    async fn perform(
        &self,
        _: &Caller,
        TrustWorker { worker: id }: TrustWorker,
    ) -> Result<WorkerList, Problem> {
        Ok(WorkerList {
            workers: vec![worker(id.as_str())],
        })
    }
}

#[async_trait]
impl Perform<GetMe> for FakePlatform {
    async fn perform(&self, caller: &Caller, _: GetMe) -> Result<Me, Problem> {
        Ok(Me {
            tenant: caller.tenant.to_string(),
            role: serde_json::from_value(json!(caller.role.name())).unwrap(),
            credential: caller.credential.to_string(),
            usage: usage(&caller.tenant),
        })
    }
}

#[async_trait]
impl Perform<SubmitTask> for FakePlatform {
    async fn perform(&self, _: &Caller, submission: SubmitTask) -> Result<Task, Problem> {
        let input = parsed(&submission.input);
        assert!(input.get("panic").is_none(), "as the test asked");
        if input.get("hold").is_some() {
            self.change(|facts| facts.held += 1);
            let mut facts = self.0.subscribe();
            drop(facts.wait_for(|facts| facts.let_go).await);
        }
        if input.get("refuse").is_some() {
            let problem = Problem::new(codes::witness::INPUT_SCHEMA, "300 is over the maximum");
            return Err(problem.at("/refuse"));
        }
        let mut accepted = task("");
        self.change(|facts| {
            facts.submissions.push(submission);
            let number = facts.submissions.len();
            accepted.id = format!("tsk_{number:032x}");
            facts.tasks.insert(accepted.id.clone(), accepted.clone());
        });
        Ok(accepted)
    }
}

#[async_trait]
impl Perform<SubmitTogether> for FakePlatform {
    async fn perform(&self, caller: &Caller, together: SubmitTogether) -> Result<Task, Problem> {
        self.perform(caller, together.0).await
    }
}

#[async_trait]
impl Perform<Labelled<SubmitTask>> for FakePlatform {
    async fn perform(&self, caller: &Caller, verb: Labelled<SubmitTask>) -> Result<Task, Problem> {
        let Labelled { submission, labels } = verb;
        let accepted = self.perform(caller, submission).await?;
        Ok(Task { labels, ..accepted })
    }
}

#[async_trait]
impl Perform<Labelled<SubmitTogether>> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        verb: Labelled<SubmitTogether>,
    ) -> Result<Task, Problem> {
        let (submission, labels) = (verb.submission.0, verb.labels);
        self.perform(caller, Labelled { submission, labels }).await
    }
}

#[async_trait]
impl Perform<ListLabelled> for FakePlatform {
    async fn perform(&self, caller: &Caller, verb: ListLabelled) -> Result<TaskPage, Problem> {
        self.perform(caller, verb.list).await
    }
}

#[async_trait]
impl Perform<EraseTask> for FakePlatform {
    async fn perform(&self, caller: &Caller, verb: EraseTask) -> Result<Task, Problem> {
        self.perform(caller, GetTask::now(verb.task)).await
    }
}

#[async_trait]
impl Perform<SubmitSealed> for FakePlatform {
    async fn perform(&self, caller: &Caller, verb: SubmitSealed) -> Result<Task, Problem> {
        let mut accepted = task(&verb.submission.task.to_string());
        accepted.tenant = caller.tenant.to_string();
        self.change(|facts| {
            facts.submissions.push(verb.submission);
            facts.tasks.insert(accepted.id.clone(), accepted.clone());
        });
        Ok(accepted)
    }
}

#[async_trait]
impl Perform<OpenProof> for FakePlatform {
    async fn perform(&self, caller: &Caller, verb: OpenProof) -> Result<Blob, Problem> {
        self.perform(caller, GetProof { task: verb.task }).await
    }
}

#[async_trait]
impl Perform<RunPlugin> for FakePlatform {
    async fn perform(&self, _: &Caller, run: RunPlugin) -> Result<Blob, Problem> {
        let numbers: &[u64] = match parsed(&run.input)["ask"] == "k" {
            true => &[14],
            false => &[0, 4, 65, (1 << 14) + 1, (1 << 32) + 1],
        };
        self.change(|facts| facts.runs.push(run));
        let words = numbers.iter().flat_map(|number| [*number, 0, 0, 0]);
        let bytes: Bytes = words.flat_map(u64::to_le_bytes).collect();
        let digest = Digest::of(&bytes);
        Ok(Blob { digest, bytes })
    }
}

#[async_trait]
impl Perform<PutTogetherCircuit> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        put: PutTogetherCircuit,
    ) -> Result<(Circuit, bool), Problem> {
        let (circuit, wait) = (put.circuit, Duration::ZERO);
        let single = self.perform(caller, GetCircuit { circuit, wait }).await?;
        let inputs = Some(put.inputs);
        Ok((Circuit { inputs, ..single }, true))
    }
}

#[async_trait]
impl Perform<GetTask> for FakePlatform {
    async fn perform(
        &self,
        _: &Caller,
        GetTask { task: id, wait }: GetTask,
    ) -> Result<Task, Problem> {
        let look = |facts: &Facts| {
            if facts.leaderless {
                return Err(Problem::new(codes::node::NO_LEADER, "no leader answered"));
            }
            let unknown = || Problem::new(codes::task::UNKNOWN, id.to_string());
            facts
                .tasks
                .get(&id.to_string())
                .cloned()
                .ok_or_else(unknown)
        };
        self.settled(wait, look, |task: &Task| task.state.is_final())
            .await
    }
}

#[async_trait]
impl Perform<WatchTask> for FakePlatform {
    async fn perform(
        &self,
        _: &Caller,
        WatchTask {
            task: id,
            seen,
            wait,
        }: WatchTask,
    ) -> Result<Task, Problem> {
        let look = |facts: &Facts| {
            let unknown = || Problem::new(codes::task::UNKNOWN, id.to_string());
            let found = facts.tasks.get(&id.to_string());
            found.cloned().ok_or_else(unknown)
        };
        self.settled(wait, look, |task: &Task| Seen::of(task) != seen)
            .await
    }
}

#[async_trait]
impl Perform<ListTasks> for FakePlatform {
    async fn perform(&self, _: &Caller, filter: ListTasks) -> Result<TaskPage, Problem> {
        self.change(|facts| facts.filters.push(filter));
        let tasks = self.0.borrow().tasks.values().rev().cloned().collect();
        Ok(TaskPage {
            tasks,
            next: Some("00ff.1".to_owned()),
        })
    }
}

#[async_trait]
impl Perform<ExplainTask> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        ExplainTask { task }: ExplainTask,
    ) -> Result<Explanation, Problem> {
        let task = self.perform(caller, GetTask::now(task)).await?;
        Ok(Explanation {
            task: task.id,
            state: task.state,
            wait: Wait::Slot,
            summary: "it is next, all 2 slots are taken".to_owned(),
            tenant: "default".to_owned(),
            weight: 100,
            tenant_running: 2,
            ahead: Some(0),
            ahead_is_more: false,
            queued: 1,
            estimate: Estimate {
                duration_ms: 650,
                memory_bytes: 1 << 28,
                threads: 2,
                basis: "measured 12 times here".to_owned(),
            },
            starts_in_ms: Some(300),
            ends_in_ms: Some(950),
            deadline: None,
        })
    }
}

#[async_trait]
impl Perform<CancelTask> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        CancelTask { task, .. }: CancelTask,
    ) -> Result<Task, Problem> {
        let found = self.perform(caller, GetTask::now(task)).await?;
        if found.state == TaskState::Done {
            return Err(Problem::new(codes::task::FINISHED, "it is done"));
        }
        let cancelled = Task {
            state: TaskState::Cancelled,
            ..found
        };
        self.change(|facts| {
            facts.tasks.insert(cancelled.id.clone(), cancelled.clone());
        });
        Ok(cancelled)
    }
}

#[async_trait]
impl Perform<GetProof> for FakePlatform {
    async fn perform(&self, caller: &Caller, GetProof { task }: GetProof) -> Result<Blob, Problem> {
        let task = self.perform(caller, GetTask::now(task)).await?;
        let not_done = || Problem::new(codes::task::NOT_DONE, task.state.name());
        task.proof.as_ref().ok_or_else(not_done)?;
        let bytes = Bytes::from_static(PROOF);
        Ok(Blob {
            digest: Digest::of(&bytes),
            bytes,
        })
    }
}

#[async_trait]
impl Perform<VerifyProof> for FakePlatform {
    async fn perform(&self, _: &Caller, request: VerifyProof) -> Result<Verdict, Problem> {
        let valid = request.claim.proof == PROOF;
        self.change(|facts| facts.verifications.push(request.claim));
        Ok(Verdict {
            valid,
            verifies: Some(valid),
            reason: (!valid).then(|| "it does not verify".to_owned()),
            revoked: None,
            forgeable: false,
            trusted_ceremony: None,
        })
    }
}

#[async_trait]
impl Perform<VerifyFile> for FakePlatform {
    async fn perform(&self, _: &Caller, file: VerifyFile) -> Result<FileVerdict, Problem> {
        let mut verdict = FileVerdict::default();
        verdict.valid = file.claim.proof == PROOF;
        Ok(verdict)
    }
}

#[async_trait]
impl Perform<GetStatement> for FakePlatform {
    async fn perform(&self, _: &Caller, _: GetStatement) -> Result<Statement, Problem> {
        unreachable!("only a node's relay sends this verb")
    }
}

#[async_trait]
impl Perform<VerifyProofs> for FakePlatform {
    async fn perform(&self, _: &Caller, batch: VerifyProofs) -> Result<Vec<Verdict>, Problem> {
        let verdicts = batch.claims.iter().map(|claim| {
            let valid = claim.proof == PROOF;
            Verdict {
                valid,
                verifies: Some(valid),
                reason: (!valid).then(|| "it does not verify".to_owned()),
                revoked: None,
                forgeable: false,
                trusted_ceremony: None,
            }
        });
        Ok(verdicts.collect())
    }
}

#[async_trait]
impl Perform<GetReceipt> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        GetReceipt { task }: GetReceipt,
    ) -> Result<Value, Problem> {
        let task = self.perform(caller, GetTask::now(task)).await?;
        Ok(json!({"format": "aureole-receipt/1", "task": task.id}))
    }
}

#[async_trait]
impl Perform<GetProofFile> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        GetProofFile { task }: GetProofFile,
    ) -> Result<Blob, Problem> {
        self.perform(caller, GetTask::now(task)).await?;
        let bytes = Bytes::from_static(br#"{"format": "aureole-proof/1"}"#);
        let digest = Digest::of(&bytes);
        Ok(Blob { digest, bytes })
    }
}

#[async_trait]
impl Perform<ReadLog> for FakePlatform {
    async fn perform(&self, _: &Caller, read: ReadLog) -> Result<Blob, Problem> {
        let proof = |of, size: Option<u64>| {
            let proof = LogProof {
                of,
                size: size.unwrap_or(10),
                root: "0".repeat(64),
                hashes: Vec::new(),
                checkpoint: String::new(),
            };
            Bytes::from(serde_json::to_vec(&proof).unwrap())
        };
        let bytes = match read {
            ReadLog::Tile(path) if path != "tile/0/x001/234.p/5" => {
                return Err(Problem::new(codes::log::TILE, path));
            }
            ReadLog::Inclusion { index, size } => proof(index, size),
            ReadLog::Consistency { from, to } => proof(from, to),
            read => Bytes::from(format!("{read:?}")),
        };
        Ok(Blob {
            digest: Digest::of(&bytes),
            bytes,
        })
    }
}

fn tenant(id: &TenantId) -> Tenant {
    Tenant {
        id: id.to_string(),
        weight: 100,
        quotas: Quotas::default(),
        suspended: false,
        created_at: None,
    }
}

fn key(id: KeyId) -> Key {
    Key {
        id: id.to_string(),
        tenant: "default".to_owned(),
        role: Role::Submitter,
        label: String::new(),
        created_at: Timestamp::from_millis(0),
        expires_at: None,
        revoked_at: None,
    }
}

#[async_trait]
impl Perform<ListTenants> for FakePlatform {
    async fn perform(&self, _: &Caller, _: ListTenants) -> Result<TenantList, Problem> {
        Ok(TenantList::default())
    }
}

#[async_trait]
impl Perform<GetTenant> for FakePlatform {
    async fn perform(&self, _: &Caller, get: GetTenant) -> Result<Tenant, Problem> {
        Ok(tenant(&get.tenant))
    }
}

#[async_trait]
impl Perform<PutTenant> for FakePlatform {
    async fn perform(&self, _: &Caller, put: PutTenant) -> Result<Tenant, Problem> {
        let shown = tenant(&put.tenant);
        self.change(|facts| facts.tenant_changes.push(put));
        Ok(shown)
    }
}

#[async_trait]
impl Perform<GetUsage> for FakePlatform {
    async fn perform(&self, _: &Caller, get: GetUsage) -> Result<Usage, Problem> {
        Ok(usage(&get.tenant))
    }
}

#[async_trait]
impl Perform<GetBill> for FakePlatform {
    async fn perform(&self, _: &Caller, get: GetBill) -> Result<Bill, Problem> {
        let line = BillLine {
            tenant: get.tenant.unwrap_or_default().to_string(),
            ..BillLine::default()
        };
        Ok(Bill {
            start: Timestamp::from_millis(get.since.unwrap_or(0) * aureole_ledger::DAY_MS),
            end: Timestamp::from_millis(get.before.unwrap_or(0) * aureole_ledger::DAY_MS),
            lines: vec![line],
        })
    }
}

#[async_trait]
impl Perform<ListApiKeys> for FakePlatform {
    async fn perform(&self, _: &Caller, _: ListApiKeys) -> Result<KeyList, Problem> {
        Ok(KeyList::default())
    }
}

#[async_trait]
impl Perform<CreateApiKey> for FakePlatform {
    async fn perform(&self, _: &Caller, create: CreateApiKey) -> Result<CreatedKey, Problem> {
        self.change(|facts| facts.new_keys.push(create.clone()));
        Ok(match create.idempotency_key {
            Some(name) => CreatedKey::NewKey(NewKey {
                key: key(KeyId::from_bytes([7; 8])),
                secret: format!("of {name}"),
            }),
            None => CreatedKey::Key(key(create.key.id)),
        })
    }
}

#[async_trait]
impl Perform<GetApiKey> for FakePlatform {
    async fn perform(&self, _: &Caller, get: GetApiKey) -> Result<Key, Problem> {
        Ok(key(get.key))
    }
}

#[async_trait]
impl Perform<RevokeApiKey> for FakePlatform {
    async fn perform(&self, _: &Caller, revoke: RevokeApiKey) -> Result<Key, Problem> {
        Ok(key(revoke.key))
    }
}

#[async_trait]
impl Perform<ListActs> for FakePlatform {
    async fn perform(&self, _: &Caller, list: ListActs) -> Result<AuditTrail, Problem> {
        self.change(|facts| facts.lists_of_acts.push(list));
        Ok(AuditTrail::default())
    }
}

#[async_trait]
impl Perform<GetOverview> for FakePlatform {
    async fn perform(&self, _: &Caller, _: GetOverview) -> Result<Overview, Problem> {
        Ok(overview())
    }
}

#[async_trait]
impl Platform for FakePlatform {
    async fn authenticate(&self, key: &KeyHash, client: IpAddr) -> Result<Option<Caller>, Problem> {
        self.change(|facts| facts.clients.push(client));
        let facts = self.0.borrow();
        let holder = facts.keys.iter().find(|(known, _)| known.matches(key));
        Ok(holder.map(|(_, caller)| caller.clone()))
    }

    async fn authenticate_token(&self, token: &str) -> Result<Option<(Caller, Duration)>, Problem> {
        if token == TOKEN_OF_ONE_AWAY {
            let detail = "the issuer of tokens is away";
            return Err(Problem::new(codes::access::ISSUER_AWAY, detail).retry_after(10));
        }
        let (token, lifetime) = match token.strip_suffix(".expiring") {
            Some(token) => (token, Duration::from_millis(500)),
            None => (token, Duration::MAX),
        };
        let caller = (token == TOKEN).then(|| Caller {
            tenant: TenantId::default(),
            role: aureole_ledger::Role::Submitter,
            credential: Credential::Token("ada".to_owned()),
        });
        Ok(caller.map(|caller| (caller, lifetime)))
    }

    async fn health(&self) -> Health {
        let ready = !self.0.borrow().unready;
        Health {
            ready,
            version: "0.1.0".to_owned(),
            node: None,
            checks: Vec::new(),
        }
    }
}

fn worker(name: &str) -> WorkerInfo {
    WorkerInfo {
        name: name.to_owned(),
        joined: true,
        slots: Some(1),
        cores: Some(2),
        draining: false,
        leases: 0,
        warm: 0,
        invalid_proofs: 0,
        quarantined_at: None,
        backends: vec!["halo2-ipa".to_owned()],
        k_max: Some(14),
        ceremony_k: None,
        gpus: Vec::new(),
        memory_bytes: Some(1 << 30),
        version: Some("0.1.0".to_owned()),
        set_aside: None,
        lost_at: None,
    }
}

fn verifying_key(name: &str) -> VerifyingKey {
    VerifyingKey {
        name: name.to_owned(),
        tenant: "default".to_owned(),
        versions: vec![VerifyingKeyVersion {
            version: 1,
            state: VerifyingKeyState::Current,
            circuit: CIRCUIT.to_owned(),
            key_digest: "0".repeat(64),
            published_at: Timestamp::from_millis(0),
            revoked: None,
        }],
    }
}

fn circuit_key(circuit: CircuitId, reason: Option<String>) -> CircuitKey {
    let key_digest = "0".repeat(64);
    CircuitKey {
        circuit: circuit.to_string(),
        key_digest: key_digest.clone(),
        circuit_digest: "1".repeat(64),
        url: format!("/api/v1/circuits/{circuit}/ir"),
        proof_bytes: PROOF.len() as u64,
        names: vec!["votes@1".to_owned()],
        also_revoked: Vec::new(),
        revoked: reason.map(|reason| Revocation {
            key_digest,
            reason,
            at: Timestamp::from_millis(0),
        }),
    }
}

fn failure(value: Option<String>) -> Failure {
    Failure {
        fault: "constraint".to_owned(),
        message: "gate 0 'sum' constraint 0 is not zero at sums offset 1".to_owned(),
        gate: Some(0),
        gate_name: Some("sum".to_owned()),
        constraint: Some(0),
        constraint_name: None,
        lookup: None,
        row: 1,
        rows: 1,
        region: None,
        cells: vec![Cell {
            name: "a0".to_owned(),
            kind: "advice".to_owned(),
            column: 0,
            row: 1,
            public_input: None,
            value,
        }],
    }
}

#[async_trait]
impl Perform<CreateWebhook> for FakePlatform {
    async fn perform(&self, _: &Caller, create: CreateWebhook) -> Result<Webhook, Problem> {
        let request = create.request;
        let webhook = Webhook {
            id: WEBHOOK.to_owned(),
            tenant: None,
            url: request.url.clone(),
            events: request.events.clone(),
            public_inputs: request.public_inputs,
            created_at: Timestamp::from_millis(0),
            pending: 0,
            missed: 0,
            disabled_at: None,
            previous_secret_until: None,
            secret: None,
        };
        self.change(|facts| {
            facts.new_webhooks.push(request);
            facts.webhooks.insert(WEBHOOK.to_owned(), webhook.clone());
        });
        let secret = Some("whsec_c2VjcmV0".to_owned());
        Ok(Webhook { secret, ..webhook })
    }
}

#[async_trait]
impl Perform<ListWebhooks> for FakePlatform {
    async fn perform(&self, _: &Caller, _: ListWebhooks) -> Result<WebhookList, Problem> {
        let webhooks = self.0.borrow().webhooks.values().cloned().collect();
        Ok(WebhookList { webhooks })
    }
}

#[async_trait]
impl Perform<GetWebhook> for FakePlatform {
    async fn perform(&self, _: &Caller, get: GetWebhook) -> Result<Webhook, Problem> {
        let known = self
            .0
            .borrow()
            .webhooks
            .get(&get.webhook.to_string())
            .cloned();
        known.ok_or_else(|| Problem::new(codes::webhook::UNKNOWN, "no such webhook is here"))
    }
}

#[async_trait]
impl Perform<DeleteWebhook> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        DeleteWebhook { webhook }: DeleteWebhook,
    ) -> Result<(), Problem> {
        self.perform(caller, GetWebhook { webhook }).await?;
        self.change(|facts| drop(facts.webhooks.remove(&webhook.to_string())));
        Ok(())
    }
}

#[async_trait]
impl Perform<RotateWebhookSecret> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        rotate: RotateWebhookSecret,
    ) -> Result<Webhook, Problem> {
        let webhook = rotate.webhook;
        let mut webhook = self.perform(caller, GetWebhook { webhook }).await?;
        webhook.previous_secret_until = Some(Timestamp::from_millis(1));
        webhook.secret = Some("whsec_bmV3".to_owned());
        Ok(webhook)
    }
}

#[async_trait]
impl Perform<TestWebhook> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        TestWebhook { webhook }: TestWebhook,
    ) -> Result<WebhookTest, Problem> {
        self.perform(caller, GetWebhook { webhook }).await?;
        Ok(WebhookTest {
            delivered: false,
            status: None,
            failure: Some("timeout".to_owned()),
            took_ms: 5000,
        })
    }
}

#[async_trait]
impl Perform<ListDeliveries> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        ListDeliveries { webhook }: ListDeliveries,
    ) -> Result<DeliveryList, Problem> {
        self.perform(caller, GetWebhook { webhook }).await?;
        Ok(DeliveryList {
            deliveries: Vec::new(),
            more: false,
        })
    }
}

#[async_trait]
impl Perform<ReplayDelivery> for FakePlatform {
    async fn perform(
        &self,
        caller: &Caller,
        ReplayDelivery { webhook, task }: ReplayDelivery,
    ) -> Result<Delivery, Problem> {
        self.perform(caller, GetWebhook { webhook }).await?;
        Ok(Delivery {
            id: "evt_1".to_owned(),
            task: task.to_string(),
            event: EventKind::Done,
            state: DeliveryState::Pending,
            since: Timestamp::from_millis(0),
            attempts: 0,
            ended_at: None,
            last_status: None,
            last_failure: None,
            last_attempt_at: None,
            next_attempt_at: None,
        })
    }
}

/// The value of an input, which the gateway passes on as text.
pub(crate) fn parsed(input: &Input) -> Value {
    serde_json::from_str(input.text()).unwrap()
}
