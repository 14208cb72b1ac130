//! Configuration of a coordinator's blobs: its disk, and an object store.

use std::path::PathBuf;

use aureole_store::{AccessKey, S3Config};
use serde::{Deserialize, Serialize};
use url::Url;

use super::ConfigError;
use super::services::password;

/// A coordinator's blob store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Depot {
    /// Disk space reserved for the Raft log, in bytes. A blob that would use it is refused.
    /// Default: 5% of the disk, from 128 MiB to 1 GiB.
    pub reserve_bytes: Option<u64>,
    /// The object store that holds the blobs. Default: the coordinators' disks hold them.
    pub s3: Option<S3>,
}

/// S3, or a store that is compatible with it. The same on every coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct S3 {
    /// `s3://BUCKET/PREFIX`. Each cluster needs a prefix of its own.
    pub url: String,
    /// The server, such as `https://minio.example:9000`. Default: AWS.
    pub endpoint: Option<String>,
    /// The bucket's region. Default: `AWS_REGION`.
    pub region: Option<String>,
    /// The id of an access key. Default: the `AWS_*` variables, or the role of the pod or machine.
    pub access_key_id: Option<String>,
    /// A file that holds only the id, for keys whose id changes with a rotation.
    pub access_key_id_file: Option<PathBuf>,
    /// A file that holds only that key's secret. Changes of both files take effect without a restart.
    pub secret_key_file: Option<PathBuf>,
    /// Whether workers get short-lived addresses for large blobs, proving keys and parameters.
    #[serde(default)]
    pub direct: bool,
}

// === impl S3 ===

impl S3 {
    /// Checks the settings and reads the secret.
    pub fn resolve(&self) -> Result<S3Config, ConfigError> {
        let refuse = |key, reason: &str| ConfigError::Service {
            key,
            reason: reason.to_owned(),
        };
        if self.endpoint.as_deref().is_some_and(|it| !is_server(it)) {
            let reason = "the URL must be https://HOST:PORT or http://HOST:PORT, without a user";
            return Err(refuse("depot.s3.endpoint", reason));
        }
        let is_region = |it: &str| it.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        if self.region.as_deref().is_some_and(|it| !is_region(it)) {
            let reason = "a region has only letters, digits and `-`, such as eu-central-1";
            return Err(refuse("depot.s3.region", reason));
        }
        let secret = password(self.secret_key_file.as_deref())?;
        if self.access_key_id.is_some() && self.access_key_id_file.is_some() {
            let reason = "set either this or depot.s3.access_key_id";
            return Err(refuse("depot.s3.access_key_id_file", reason));
        }
        let id = password(self.access_key_id_file.as_deref())?;
        let key = match (id.or_else(|| self.access_key_id.clone()), secret) {
            (Some(id), Some(secret)) if id.chars().all(|c| c.is_ascii_graphic()) => {
                Some(AccessKey {
                    id,
                    secret,
                    id_file: self.access_key_id_file.clone(),
                    secret_file: self.secret_key_file.clone(),
                })
            }
            (None, None) => None,
            _ => {
                let reason = "set it, without spaces, together with depot.s3.secret_key_file; or \
                              set neither, to use the environment's credentials";
                return Err(refuse("depot.s3.access_key_id", reason));
            }
        };
        Ok(S3Config {
            url: self.url.clone(),
            endpoint: self.endpoint.clone(),
            region: self.region.clone(),
            key,
        })
    }
}

/// Errors show the endpoint, so it must hold no credentials.
fn is_server(endpoint: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_graphic() && !"@?#".contains(c);
    let has_scheme = endpoint.starts_with("https://") || endpoint.starts_with("http://");
    has_scheme && endpoint.chars().all(is_plain) && Url::parse(endpoint).is_ok()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::S3;

    #[test]
    fn a_wrong_setting_of_the_object_store_is_named_and_no_password_is_shown() {
        for (line, key) in [
            ("endpoint = 'minio:9000'", "endpoint"),
            ("endpoint = 'http://me:hunter2@minio'", "endpoint"),
            ("region = 'eu central'", "region"),
            ("access_key_id = 'me'", "access_key_id"),
            (
                "access_key_id = 'me'\naccess_key_id_file = 'id'",
                "access_key_id_file",
            ),
        ] {
            let s3: S3 = toml::from_str(&format!("url = 's3://b/p'\n{line}")).unwrap();
            let told = s3.resolve().unwrap_err().to_string();
            assert!(told.starts_with(&format!("depot.s3.{key}: ")), "{told}");
            assert!(!told.contains("hunter2"), "{told}");
        }
    }
}
