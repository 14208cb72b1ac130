//! Maps a valid token to a tenant and a role, by the operator's settings.
//!
//! Customers often choose their organisation's name and their members' roles at the provider. So no
//! claim alone gives the role admin, or the operators' tenant `default`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Once;

use aureole_ledger::{Role, TenantId};
use aureole_oidc::Bearer;
use aureole_verbs::{Caller, Credential};

/// A token with several roles gets the first of these that it has.
const STRONGEST_FIRST: [Role; 4] = [Role::Admin, Role::Author, Role::Submitter, Role::Auditor];

/// The validated settings of `[access.tokens]` that decide what a token may do.
#[derive(Debug)]
pub struct Grants {
    /// The subjects that have the role admin.
    pub admins: BTreeSet<String>,
    /// How a token's tenant is found.
    pub tenants: TenantRule,
    /// The role for each value of a claim. If empty, the value is the role's name.
    pub roles: BTreeMap<String, Role>,
    /// The name of the tenant's claim, for errors.
    pub tenant_claim: String,
    /// The names of the roles' claims, for errors.
    pub role_claims: String,
}

/// How a token's tenant is found.
#[derive(Debug)]
pub enum TenantRule {
    /// All tokens have this tenant.
    Fixed(TenantId),
    /// Only these values of the claim count.
    Mapped(BTreeMap<String, TenantId>),
    /// The claim has the tenant's name. Only a claim that was made for Aureole may name `default`.
    Named {
        /// Whether the claim may name `default`.
        allows_default: bool,
    },
}

// === impl Grants ===

impl Grants {
    /// Returns a token's caller.
    ///
    /// # Errors
    /// The reason why the token gives no tenant or no role.
    pub fn caller(&self, bearer: &Bearer) -> Result<Caller, String> {
        let (tenant, role) = if self.admins.contains(&bearer.subject) {
            (self.tenant(bearer).unwrap_or_default(), Role::Admin)
        } else {
            let tenant = self.tenant(bearer)?;
            let role = self.role(bearer, &tenant)?;
            (tenant, role)
        };
        Ok(Caller {
            tenant,
            role,
            credential: Credential::Token(bearer.subject.clone()),
        })
    }

    fn tenant(&self, bearer: &Bearer) -> Result<TenantId, String> {
        let (claim, values) = (&self.tenant_claim, bearer.tenants.iter());
        let mut found: BTreeSet<TenantId> = match &self.tenants {
            TenantRule::Fixed(tenant) => return Ok(tenant.clone()),
            TenantRule::Mapped(tenants) => {
                values.filter_map(|it| tenants.get(it)).cloned().collect()
            }
            TenantRule::Named { allows_default } => values
                .filter_map(|it| it.parse::<TenantId>().ok())
                .filter(|it| *allows_default || *it != TenantId::default())
                .collect(),
        };
        match found.pop_first() {
            Some(tenant) if found.is_empty() => Ok(tenant),
            Some(_) => Err(format!(
                "its claim {claim} names several tenants; request a token for one of them"
            )),
            None => Err(lacks("tenant", claim, &bearer.tenants, bearer)),
        }
    }

    fn role(&self, bearer: &Bearer, tenant: &TenantId) -> Result<Role, String> {
        static EXPLAINED: Once = Once::new();
        let is_mapped = !self.roles.is_empty();
        let role_of = |value: &String| match is_mapped {
            true => self.roles.get(value).copied(),
            false => value.parse().ok(),
        };
        let found: BTreeSet<Role> = bearer.roles.iter().filter_map(role_of).collect();
        match STRONGEST_FIRST.into_iter().find(|it| found.contains(it)) {
            Some(Role::Admin) if !is_mapped || *tenant != TenantId::default() => {
                EXPLAINED.call_once(|| {
                    tracing::warn!(
                        %tenant,
                        "a token with the role admin counts as an author of its tenant: name the \
                         cluster's administrators in access.tokens.admins"
                    );
                });
                Ok(Role::Author)
            }
            Some(role) => Ok(role),
            None => Err(lacks("role", &self.role_claims, &bearer.roles, bearer)),
        }
    }
}

/// Says why a claim gives no tenant or no role.
fn lacks(what: &str, claim: &str, values: &[String], bearer: &Bearer) -> String {
    if bearer.omits_groups {
        format!(
            "it names no {what}, and the provider left out the user's groups because they are too \
             many; have it send app roles, or only the groups that are assigned to this application"
        )
    } else if values.is_empty() {
        format!(
            "it has no claim {claim} that names its {what}; have the provider add that claim, or \
             ask the operator to change access.tokens.{what}_claim"
        )
    } else {
        format!(
            "no value of its claim {claim} gives a {what} here; ask the operator to map one in \
             access.tokens.{what}s"
        )
    }
}
