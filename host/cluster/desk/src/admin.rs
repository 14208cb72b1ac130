//! Operations on tenants, API keys and the audit trail, and the check of callers' keys.

use std::iter;

use aureole_api::{Problem, codes, rest};
use aureole_ledger::commands;
use aureole_ledger::limits::{LABEL_BYTES_MAX, WEIGHT_MAX};
use aureole_ledger::{
    AuditAction, AuditEntry, KeyRecord, Millis, Naming, Quotas, Role, State, TenantId,
    TenantRecord, Visibility,
};
use aureole_verbs::{
    Authenticate, Caller, CreateApiKey, CreatedKey, Credential, Gateway, GetApiKey, GetMe,
    GetTenant, GetUsage, KeyHash, ListActs, ListApiKeys, ListTenants, PutTenant, RevokeApiKey,
    unauthenticated,
};

use super::{Desk, Handle, storage};

/// Why a credential is refused between a restore and its end.
pub const HELD: &str = "the cluster was restored from a backup, which lacks later revocations; its operator must run \
     `aureole admin finish-restore`";

// === impl Desk ===

impl Handle<Authenticate, Gateway> for Desk {
    async fn handle(
        &self,
        _: &Gateway,
        Authenticate { key }: Authenticate,
    ) -> Result<Option<Caller>, Problem> {
        let now = self.coordinator.now();
        let caller = self.coordinator.read(|state| holder(state, &key, now));
        caller.iter().try_for_each(|it| self.check_released(it))?;
        Ok(caller)
    }
}

impl Handle<GetMe> for Desk {
    async fn handle(&self, caller: &Caller, _: GetMe) -> Result<rest::Me, Problem> {
        Ok(rest::Me {
            tenant: caller.tenant.to_string(),
            role: role(caller.role),
            credential: caller.credential.to_string(),
            usage: self.usage_of(&caller.tenant),
        })
    }
}

impl Handle<ListTenants> for Desk {
    async fn handle(&self, _: &Caller, _: ListTenants) -> Result<rest::TenantList, Problem> {
        let records: Vec<(TenantId, TenantRecord)> = self.coordinator.read(|state| {
            let tenants = state.tenants();
            tenants.map(|(id, record)| (id.clone(), *record)).collect()
        });
        let views = records.iter().map(|(id, record)| tenant_view(id, record));
        let mut tenants: Vec<rest::Tenant> = views.collect();
        let default = TenantId::default();
        if !records.iter().any(|(id, _)| *id == default) {
            tenants.insert(0, tenant_view(&default, &TenantRecord::default()));
        }
        Ok(rest::TenantList { tenants })
    }
}

impl Handle<PutTenant> for Desk {
    async fn handle(&self, caller: &Caller, put: PutTenant) -> Result<rest::Tenant, Problem> {
        let PutTenant {
            tenant,
            change,
            only_if,
        } = put;
        let _guard = self
            .lock_for_change(&only_if, async { self.tenant(&tenant) })
            .await?;
        if let Some(weight) = change.weight
            && !(1..=WEIGHT_MAX).contains(&weight)
        {
            let detail = format!("the weight must be 1 to {WEIGHT_MAX}, not {weight}");
            return Err(Problem::new(codes::access::TENANT_FIELD, detail).at("/weight"));
        }
        // The ledger fills in absent fields when it applies the command.
        let command = commands::PutTenant {
            tenant: tenant.clone(),
            weight: change.weight,
            quotas: change.quotas.as_ref().map(ledger_quotas),
            suspended: change.suspended,
            actor: caller.actor(),
            now: self.coordinator.now(),
        };
        // The outcome is not needed: the record is read back below.
        let _ = self.propose(command).await?;
        tracing::info!(target: "audit", actor = %caller.credential, %tenant, "tenant put");
        self.tenant(&tenant)
    }
}

impl Handle<ListApiKeys> for Desk {
    async fn handle(
        &self,
        _: &Caller,
        ListApiKeys { tenant }: ListApiKeys,
    ) -> Result<rest::KeyList, Problem> {
        let records: Vec<KeyRecord> = self.coordinator.read(|state| {
            let of = |key: &&KeyRecord| tenant.as_ref().is_none_or(|tenant| key.tenant == *tenant);
            state.keys().filter(of).cloned().collect()
        });
        let keys = records.iter().map(key_view).collect();
        Ok(rest::KeyList { keys })
    }
}

impl Handle<ListActs> for Desk {
    async fn handle(&self, caller: &Caller, page: ListActs) -> Result<rest::AuditTrail, Problem> {
        let only = (caller.role != Role::Admin).then_some(&caller.tenant);
        self.audit_trail(only, page).await
    }
}

impl Desk {
    /// Returns a page of the audit log, of one tenant or of all.
    ///
    /// # Errors
    /// The page needs the archive, which cannot be read.
    pub async fn audit_trail(
        &self,
        only: Option<&TenantId>,
        ListActs { before, limit }: ListActs,
    ) -> Result<rest::AuditTrail, Problem> {
        // Fetch one extra entry to learn whether there is a next page.
        let wanted = limit as usize + 1;
        let (mut acts, oldest) = self.coordinator.read(|state| {
            let oldest = state.audit().last().map(|entry| entry.number);
            let seen = |entry: &&AuditEntry| {
                only.is_none_or(|tenant| *tenant == entry.tenant)
                    && before.is_none_or(|before| entry.number < before)
            };
            let acts = state.audit().filter(seen).take(wanted).map(act_view);
            (acts.collect::<Vec<rest::AuditEntry>>(), oldest)
        });
        if acts.len() < wanted {
            let older = aureole_store::ActFilter {
                tenant: only.map(TenantId::to_string),
                before: oldest.into_iter().chain(before).min(),
                limit: u32::try_from(wanted - acts.len()).unwrap_or(limit),
            };
            let archived = self.whole_archive().await?.acts(&older).await;
            let archived =
                archived.map_err(|error| storage(&error, "the archive cannot be read"))?;
            for act in archived {
                let read = serde_json::from_value(act.document);
                acts.push(
                    read.map_err(|error| storage(&error, "an archived audit entry is damaged"))?,
                );
            }
        }
        let more = acts.len() >= wanted;
        acts.truncate(limit as usize);
        let next = acts.last().filter(|_| more).map(|act| act.number);
        Ok(rest::AuditTrail { acts, next })
    }
}

impl Handle<GetTenant> for Desk {
    async fn handle(&self, _: &Caller, get: GetTenant) -> Result<rest::Tenant, Problem> {
        self.tenant(&get.tenant)
    }
}

impl Handle<GetUsage> for Desk {
    async fn handle(&self, _: &Caller, get: GetUsage) -> Result<rest::Usage, Problem> {
        self.tenant(&get.tenant)?;
        Ok(self.usage_of(&get.tenant))
    }
}

impl Handle<CreateApiKey> for Desk {
    async fn handle(&self, caller: &Caller, create: CreateApiKey) -> Result<CreatedKey, Problem> {
        // Such a key would keep its holder an administrator after the provider has removed them.
        if create.role == rest::Role::Admin && matches!(caller.credential, Credential::Token(_)) {
            let detail =
                "a token cannot create a key with the role admin; use an administrator's API key";
            return Err(Problem::new(codes::access::FORBIDDEN, detail).at("/role"));
        }
        let record = KeyRecord {
            id: create.key.id,
            secret: create.key.secret,
            tenant: create.tenant,
            role: ledger_role(create.role),
            label: create.label,
            created_at: self.coordinator.now(),
            expires_at: create.expires_at,
            revoked_at: None,
        };
        match create.idempotency_key {
            Some(name) => {
                let made = self.create_named_key(caller, &name, record).await;
                made.map(CreatedKey::NewKey)
            }
            None => self.create_key(caller, record).await.map(CreatedKey::Key),
        }
    }
}

impl Handle<GetApiKey> for Desk {
    async fn handle(&self, _: &Caller, GetApiKey { key }: GetApiKey) -> Result<rest::Key, Problem> {
        let record = self.coordinator.read(|state| state.key(&key).map(key_view));
        let unknown = || Problem::new(codes::access::KEY_UNKNOWN, format!("there is no key {key}"));
        record.ok_or_else(unknown)
    }
}

impl Handle<RevokeApiKey> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        RevokeApiKey { key }: RevokeApiKey,
    ) -> Result<rest::Key, Problem> {
        let command = commands::RevokeKey {
            key,
            actor: caller.actor(),
            now: self.coordinator.now(),
        };
        // The outcome is not needed: the record is read back below.
        let _ = self.propose(command).await?;
        tracing::info!(target: "audit", actor = %caller.credential, %key, "key revoked");
        self.handle(caller, GetApiKey { key }).await
    }
}

impl Desk {
    /// The caller that an API key identifies; `None` if the key is unknown, revoked, expired or held.
    pub fn holder(&self, key: &KeyHash) -> Option<Caller> {
        let now = self.coordinator.now();
        let caller = self.coordinator.read(|state| holder(state, key, now));
        caller.filter(|it| self.check_released(it).is_ok())
    }

    /// Refuses the credentials from before a restore, until the ledger says that it is finished.
    pub fn hold_credentials(&self, restored_at: Millis) {
        let _ = self.restored_at.set(restored_at);
    }

    fn check_released(&self, caller: &Caller) -> Result<(), Problem> {
        let Some(&at) = self.restored_at.get() else {
            return Ok(());
        };
        let is_held = self.coordinator.read(|state| {
            let may_be_revoked = match &caller.credential {
                Credential::Key(id) => state.key(id).is_some_and(|key| key.created_at <= at),
                // Every other tenant may have been suspended.
                Credential::Token(_) => caller.tenant != TenantId::default(),
                Credential::Bootstrap(_) => false,
            };
            may_be_revoked && !state.has_finished_restore(at)
        });
        if is_held {
            let detail = format!("this credential is held: {HELD}");
            return Err(Problem::new(codes::access::UNAUTHENTICATED, detail));
        }
        Ok(())
    }

    /// Whether the local ledger has a key with this id. A lagging member may not have it yet.
    pub fn knows(&self, key: &KeyHash) -> bool {
        self.coordinator.read(|state| state.key(&key.id).is_some())
    }

    /// Checks a caller again: its key may have been revoked, or its tenant suspended, since it was
    /// authenticated.
    pub fn recheck_caller(&self, caller: &Caller) -> Result<(), Problem> {
        let now = self.coordinator.now();
        let known = self.coordinator.read(|state| {
            let key = match &caller.credential {
                Credential::Key(id) => state.key(id).is_some_and(|key| {
                    key.is_alive(now) && key.tenant == caller.tenant && key.role == caller.role
                }),
                Credential::Bootstrap(_) | Credential::Token(_) => true,
            };
            key && state.has_tenant(&caller.tenant) && !state.tenant(&caller.tenant).suspended
        });
        match caller.credential {
            _ if known => self.check_released(caller),
            Credential::Token(_) => {
                let detail = format!(
                    "the tenant {} does not exist or is suspended; ask your administrator",
                    caller.tenant
                );
                Err(Problem::new(codes::access::UNAUTHENTICATED, detail))
            }
            _ => Err(unauthenticated()),
        }
    }

    pub(super) fn tenant(&self, id: &TenantId) -> Result<rest::Tenant, Problem> {
        let found = self.coordinator.read(|state| {
            let here = state.has_tenant(id);
            here.then(|| tenant_view(id, &state.tenant(id)))
        });
        let unknown = || {
            let detail =
                format!("there is no tenant {id}; create it with PUT /api/v1/admin/tenants/{id}");
            Problem::new(codes::access::TENANT_UNKNOWN, detail)
        };
        found.ok_or_else(unknown)
    }

    pub(super) async fn create_key(
        &self,
        caller: &Caller,
        key: KeyRecord,
    ) -> Result<rest::Key, Problem> {
        let wrong =
            |detail: String, path| Err(Problem::new(codes::access::TENANT_FIELD, detail).at(path));
        if key.label.len() > LABEL_BYTES_MAX || key.label.chars().any(char::is_control) {
            let detail = format!("the label must be at most {LABEL_BYTES_MAX} bytes of plain text");
            return wrong(detail, "/label");
        }
        if key.expires_at.is_some_and(|end| end <= key.created_at) {
            return wrong("the expiry must be in the future".to_owned(), "/expires_at");
        }
        // An earlier attempt of this request may have succeeded, with an earlier timestamp.
        let known = self.coordinator.read(|state| state.key(&key.id).cloned());
        if known
            .as_ref()
            .is_some_and(|known| known.secret == key.secret)
        {
            return Ok(key_view(&known.unwrap_or(key)));
        }
        let view = key_view(&key);
        let (id, tenant, role) = (key.id, key.tenant.clone(), key.role);
        let command = commands::CreateKey {
            key,
            actor: caller.actor(),
        };
        // The command has only one successful outcome.
        let _ = self.propose(command).await?;
        tracing::info!(
            target: "audit", actor = %caller.credential, key = %id, %tenant, %role, "key created"
        );
        Ok(view)
    }

    fn usage_of(&self, tenant: &TenantId) -> rest::Usage {
        let now = self.coordinator.now();
        self.coordinator.read(|state| {
            let (usage, holdings) = (state.usage(tenant), state.holdings(tenant));
            rest::Usage {
                tenant: tenant.to_string(),
                tasks: usage.tasks,
                proofs: usage.proofs,
                failed: usage.failed,
                core_seconds: usage.core_ms / 1000,
                input_bytes: usage.input_bytes,
                core_seconds_this_hour: usage.within(now) / 1000,
                live_tasks: holdings.live_tasks,
                queued_bytes: holdings.queued_bytes,
                running: holdings.running,
                plugins: holdings.plugins,
                stored_bytes: holdings.stored_bytes,
                quotas: quotas_view(&state.tenant(tenant).quotas),
            }
        })
    }
}

/// Returns the caller that a key identifies, if the key is valid at `now`.
fn holder(state: &State, key: &KeyHash, now: Millis) -> Option<Caller> {
    let record = state.key(&key.id)?;
    let known = KeyHash {
        id: record.id,
        secret: record.secret,
    };
    let opens =
        known.matches(key) && record.is_alive(now) && !state.tenant(&record.tenant).suspended;
    opens.then(|| Caller {
        tenant: record.tenant.clone(),
        role: record.role,
        credential: Credential::Key(record.id),
    })
}

fn tenant_view(id: &TenantId, record: &TenantRecord) -> rest::Tenant {
    let created = Some(record.created_at).filter(|at| *at > 0);
    rest::Tenant {
        id: id.to_string(),
        weight: record.weight,
        quotas: quotas_view(&record.quotas),
        suspended: record.suspended,
        created_at: created.map(rest::Timestamp::from_millis),
    }
}

pub(super) fn key_view(key: &KeyRecord) -> rest::Key {
    rest::Key {
        id: key.id.to_string(),
        tenant: key.tenant.to_string(),
        role: role(key.role),
        label: key.label.clone(),
        created_at: rest::Timestamp::from_millis(key.created_at),
        expires_at: key.expires_at.map(rest::Timestamp::from_millis),
        revoked_at: key.revoked_at.map(rest::Timestamp::from_millis),
    }
}

/// Converts an entry of the audit trail into the API's form.
pub(crate) fn act_view(entry: &AuditEntry) -> rest::AuditEntry {
    let (subject, detail) = match &entry.act {
        AuditAction::TenantPut {
            weight,
            quotas,
            suspended,
        } => (
            None,
            format!("weight {weight}, suspended {suspended}, {}", words(quotas)),
        ),
        AuditAction::TenantChanged { before, after } => (None, changes(before, after)),
        AuditAction::KeyCreated {
            key,
            role,
            expires_at,
        } => {
            let end = expires_at.map(rest::Timestamp::from_millis);
            let end = end.map_or("no expiry".to_owned(), |end| format!("until {end}"));
            (Some(key.to_string()), format!("{role}, {end}"))
        }
        AuditAction::KeyRevoked { key } => (Some(key.to_string()), "revoked".to_owned()),
        AuditAction::PluginShared {
            component,
            visibility,
        } => {
            let with = match visibility {
                Visibility::Private => "private".to_owned(),
                Visibility::Public => "public".to_owned(),
                Visibility::Shared(with) => {
                    let with: Vec<&str> = with.iter().map(TenantId::as_str).collect();
                    format!("shared with {}", with.join(", "))
                }
            };
            (Some(component.to_string()), with)
        }
        AuditAction::PluginConfigured {
            component,
            settings,
        } => {
            let naming = match settings.naming {
                Naming::Standby => "standby",
                Naming::Automatic => "automatic",
                Naming::Pinned => "pinned",
            };
            let (declared, use_only) = (settings.declared, settings.use_only);
            let detail = format!("naming {naming}, declared {declared}, use only {use_only}");
            (Some(component.to_string()), detail)
        }
        AuditAction::PluginRetired { component } => {
            (Some(component.to_string()), "retired".to_owned())
        }
        AuditAction::VerifyingKeyRevoked { key } => (Some(key.to_string()), "revoked".to_owned()),
        AuditAction::WorkerTrusted { worker } => {
            (Some(worker.to_string()), "trusted again".to_owned())
        }
        AuditAction::MemberAdded { member, address } => {
            (Some(member.to_string()), format!("at {address}"))
        }
        AuditAction::MemberRemoved { member } => (Some(member.to_string()), "removed".to_owned()),
        AuditAction::LeaderMoved { member } => {
            (Some(member.to_string()), "made the leader".to_owned())
        }
        AuditAction::CertificateSigned { name } => {
            (Some(name.clone()), "for a join token".to_owned())
        }
        AuditAction::CertificateRevoked { what, name } => {
            let detail = format!("revoked {name}");
            (Some(what.to_string()), detail.trim_end().to_owned())
        }
        AuditAction::TaskErased { task } => (Some(task.to_string()), "erased".to_owned()),
        AuditAction::WebhookCreated { webhook } => {
            (Some(webhook.to_string()), "created".to_owned())
        }
        AuditAction::WebhookDeleted { webhook } => {
            (Some(webhook.to_string()), "deleted".to_owned())
        }
        AuditAction::WebhookChanged { webhook, change } => {
            let detail = match change {
                aureole_ledger::WebhookChange::Disable => "disabled",
                aureole_ledger::WebhookChange::Enable => "enabled",
                aureole_ledger::WebhookChange::RotateSecret => "got a new secret",
            };
            (Some(webhook.to_string()), detail.to_owned())
        }
        AuditAction::RestoreFinished { .. } => (None, "released the held credentials".to_owned()),
        AuditAction::TenantSuspended { tenant } => {
            (Some(tenant.to_string()), "suspended".to_owned())
        }
        AuditAction::BlobsCollected {
            blobs,
            bytes,
            failed,
        } => {
            let removed = format!("{blobs} blobs of {bytes} bytes");
            let failed = match failed {
                0 => String::new(),
                _ => format!("; {failed} coordinators failed"),
            };
            (None, removed + &failed)
        }
        AuditAction::ArchiveAccepted { mark } => {
            let detail = match mark {
                Some(_) => "history is now kept in this archive",
                None => "history is no longer kept in an archive",
            };
            (mark.map(|mark| mark.archive.to_string()), detail.to_owned())
        }
    };
    rest::AuditEntry {
        number: entry.number,
        at: rest::Timestamp::from_millis(entry.at),
        actor: entry.actor.clone(),
        tenant: entry.tenant.to_string(),
        act: entry.act.name().to_owned(),
        subject,
        detail,
    }
}

fn words(quotas: &Quotas) -> String {
    let words = limits(quotas).map(|(name, limit)| format!("{limit} {name}"));
    words.join(", ")
}

/// Names each setting of a tenant that differs, with its old and its new value.
fn changes(before: &TenantRecord, after: &TenantRecord) -> String {
    let weight = |tenant: &TenantRecord| ("weight", tenant.weight.to_string());
    let [old, new] = [before, after].map(|it| iter::once(weight(it)).chain(limits(&it.quotas)));
    let numbers = old.zip(new).filter(|(old, new)| old != new);
    let numbers = numbers.map(|((name, old), (_, new))| format!("{name} from {old} to {new}"));
    let suspension = match (before.suspended, after.suspended) {
        (false, true) => Some("suspended".to_owned()),
        (true, false) => Some("no longer suspended".to_owned()),
        _ => None,
    };
    let changes = Vec::from_iter(suspension.into_iter().chain(numbers));
    match changes.is_empty() {
        true => "no setting changed".to_owned(),
        false => changes.join(", "),
    }
}

fn limits(quotas: &Quotas) -> [(&'static str, String); 4] {
    let limits = [
        ("live tasks", quotas.live_tasks),
        ("queued bytes", quotas.queued_bytes),
        ("core-seconds an hour", quotas.core_seconds),
        ("stored bytes", quotas.stored_bytes),
    ];
    limits.map(|(name, limit)| (name, limit.map_or("any".to_owned(), |it| it.to_string())))
}

fn quotas_view(quotas: &Quotas) -> rest::Quotas {
    rest::Quotas {
        live_tasks: quotas.live_tasks,
        queued_bytes: quotas.queued_bytes,
        core_seconds: quotas.core_seconds,
        stored_bytes: quotas.stored_bytes,
    }
}

fn ledger_quotas(quotas: &rest::Quotas) -> Quotas {
    Quotas {
        live_tasks: quotas.live_tasks,
        queued_bytes: quotas.queued_bytes,
        core_seconds: quotas.core_seconds,
        stored_bytes: quotas.stored_bytes,
    }
}

fn role(role: Role) -> rest::Role {
    match role {
        Role::Admin => rest::Role::Admin,
        Role::Author => rest::Role::Author,
        Role::Submitter => rest::Role::Submitter,
        Role::Auditor => rest::Role::Auditor,
    }
}

fn ledger_role(role: rest::Role) -> Role {
    match role {
        rest::Role::Admin => Role::Admin,
        rest::Role::Author => Role::Author,
        rest::Role::Submitter => Role::Submitter,
        rest::Role::Auditor => Role::Auditor,
    }
}
