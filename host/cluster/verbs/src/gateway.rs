//! Verbs that a gateway sends to the leader for itself, before it has identified a caller.

use aureole_api::rest::Check;
use aureole_ledger::CeremonyParams;
use serde::{Deserialize, Serialize};

use crate::{Caller, Gateway, KeyHash, Roles, Verb};

/// Returns the caller that an API key identifies, if the key is valid.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Authenticate {
    /// The key's hash.
    pub key: KeyHash,
}

/// Returns the leader's health checks.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetChecks;

/// Records a ceremony's parameters in the cluster. They are already in the depot.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct KeepCeremony {
    /// The ceremony's name or fingerprint.
    pub name: String,
    /// The parameters.
    pub params: CeremonyParams,
}

/// Asks for Midnight's parameters. The leader starts to download missing ones, if its operator allows that.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WantMidnightParams {
    /// The circuit has 2^k rows.
    pub k: u32,
}

/// Whether a file that may be downloaded is there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Availability {
    /// The file can be used.
    Present,
    /// Its download is running.
    Coming,
    /// Its download has failed, or is not allowed.
    Missing,
}

impl Verb<Gateway> for WantMidnightParams {
    type Answer = Availability;
    const NAME: &'static str = "want_midnight_params";
    const ROLES: Roles = &[];
}

impl Verb<Gateway> for KeepCeremony {
    type Answer = ();
    const NAME: &'static str = "keep_ceremony";
    const ROLES: Roles = &[];
}

impl Verb<Gateway> for Authenticate {
    type Answer = Option<Caller>;
    const NAME: &'static str = "authenticate";
    const ROLES: Roles = &[];
}

impl Verb<Gateway> for GetChecks {
    type Answer = Vec<Check>;
    const NAME: &'static str = "checks";
    const ROLES: Roles = &[];
}
