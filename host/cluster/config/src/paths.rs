//! The paths of a node's files: configured, or by default below the data folder.

use std::path::PathBuf;

use super::Config;
use aureole_authority::{API_CERTIFICATE, API_KEY};

// === impl Config ===

impl Config {
    /// The folder of certificates.
    #[must_use]
    pub fn tls_dir(&self) -> PathBuf {
        self.tls
            .dir
            .clone()
            .unwrap_or_else(|| self.data_dir.join("tls"))
    }

    /// The files of the API's certificate and of its key.
    pub fn api_files(&self) -> [PathBuf; 2] {
        let (certificate, key) = (&self.http.certificate_file, &self.http.key_file);
        [(certificate, API_CERTIFICATE), (key, API_KEY)]
            .map(|(given, name)| given.clone().unwrap_or_else(|| self.tls_dir().join(name)))
    }

    /// The file of the coordinators' shared secret.
    #[must_use]
    pub fn secret_file(&self) -> PathBuf {
        let given = self.cluster.secret_file.clone();
        given.unwrap_or_else(|| self.data_dir.join("secret"))
    }

    /// The file of the key that signs the log's checkpoints.
    #[must_use]
    pub fn log_key_file(&self) -> PathBuf {
        let given = self.receipts.key_file.clone();
        given.unwrap_or_else(|| self.data_dir.join("log.key"))
    }

    /// The folder of the replicated log. A coordinator makes it at its first start.
    pub fn raft_dir(&self) -> PathBuf {
        self.data_dir.join("raft")
    }

    /// The folder of proving parameters.
    #[must_use]
    pub fn params_dir(&self) -> PathBuf {
        self.params_dir
            .clone()
            .unwrap_or_else(|| self.data_dir.join("params"))
    }

    /// The folder of the parameters for proofs on Ethereum.
    #[must_use]
    pub fn ceremony_dir(&self) -> PathBuf {
        let given = self.ceremony_dir.clone();
        given.unwrap_or_else(|| self.params_dir().join("bn254"))
    }
}
