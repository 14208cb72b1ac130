//! Finds the verifying keys that workers have stored in their reports on large circuits.

use std::collections::BTreeMap;

use aureole_ledger::limits::CIRCUIT_REPORT_BYTES_MAX;
use aureole_store::Digest;
use parking_lot::Mutex;
use serde_json::Value;

use super::{Inner, Provers};
use crate::error::Error;

/// By circuit, the digests of its key and of its report. The ledger limits the number of circuits.
pub(super) type StoredKeys = Mutex<BTreeMap<Digest, [Digest; 2]>>;

impl Provers {
    /// Names a circuit's trusted key digest and its report in the depot. If the circuit is large and the report has its
    /// verifying key, later calls read that key instead of making it.
    pub fn expect_key(&self, circuit: Digest, key: Digest, report: Digest) {
        let mut stored = self.inner.stored.lock();
        stored.insert(circuit, [key, report]);
    }
}

impl Inner {
    /// The expected digest and the bytes of a circuit's stored key, if it has one.
    pub(super) async fn stored_key(
        &self,
        circuit: &Digest,
    ) -> Result<Option<(Digest, Vec<u8>)>, Error> {
        let named = self.stored.lock().get(circuit).copied();
        let Some([key, report]) = named else {
            return Ok(None);
        };
        let report = self.depot.get(&report, CIRCUIT_REPORT_BYTES_MAX).await?;
        let report: Value = serde_json::from_slice(&report).unwrap_or_default();
        // The backend refuses a key without bytes as malformed.
        Ok(report["verifying_key"]
            .as_str()
            .map(|digits| (key, hex::decode(digits).unwrap_or_default())))
    }
}
