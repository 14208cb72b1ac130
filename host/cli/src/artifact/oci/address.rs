//! The address of a plugin in an OCI registry.

use std::fmt;
use std::str::FromStr;

use anyhow::Context as _;
use aureole_ledger::Digest;

/// The name of Docker Hub in addresses.
pub(super) const DOCKER_HUB: &str = "docker.io";

/// `oci://REGISTRY/REPOSITORY`, with an optional tag or manifest digest.
pub(crate) struct Address {
    pub(super) registry: String,
    pub(super) repository: String,
    pub(super) tag: Option<String>,
    pub(super) digest: Option<String>,
}

/// Returns one name for all the host names of Docker Hub, and any other host as it is.
pub(super) fn canonical(host: &str) -> &str {
    match host {
        "index.docker.io" | "registry-1.docker.io" => DOCKER_HUB,
        other => other,
    }
}

// === impl Address ===

impl Address {
    /// The digest or the tag by which the registry finds the manifest.
    pub(super) fn reference(&self) -> &str {
        self.digest
            .as_deref()
            .or(self.tag.as_deref())
            .unwrap_or("latest")
    }

    fn parse(text: &str) -> Option<Self> {
        fn split(text: &str, at: char) -> (&str, Option<&str>) {
            text.split_once(at)
                .map_or((text, None), |(head, tail)| (head, Some(tail)))
        }
        let is_name = |text: &str, marks: &str| {
            let is_allowed = |it: char| it.is_ascii_alphanumeric() || marks.contains(it);
            !text.is_empty() && !text.starts_with(['.', '-']) && text.chars().all(is_allowed)
        };
        let (registry, path) = text.strip_prefix("oci://")?.split_once('/')?;
        let (path, digest) = split(path, '@');
        let (path, tag) = split(path, ':');
        if let Some(digest) = digest {
            digest.strip_prefix("sha256:")?.parse::<Digest>().ok()?;
        }
        // Other tools would take any other first word for a user of Docker Hub.
        let is_valid = (registry == "localhost" || registry.contains(['.', ':']))
            && is_name(registry, ".-:[]")
            && path == path.to_lowercase()
            && path.split('/').chain(tag).all(|it| is_name(it, "._-"));
        let registry = canonical(registry);
        let is_official = registry == DOCKER_HUB && !path.contains('/');
        is_valid.then(|| Self {
            registry: registry.to_owned(),
            repository: format!("{}{path}", if is_official { "library/" } else { "" }),
            tag: tag.map(str::to_owned),
            digest: digest.map(str::to_owned),
        })
    }
}

impl FromStr for Address {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        Self::parse(text).context("expected oci://REGISTRY/REPOSITORY:TAG, with a dot or a port in REGISTRY, and REPOSITORY in lower case")
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "oci://{}/{}", self.registry, self.repository)?;
        match (&self.tag, &self.digest) {
            (Some(tag), Some(digest)) => write!(f, ":{tag}@{digest}"),
            (None, Some(digest)) => write!(f, "@{digest}"),
            (_, None) => write!(f, ":{}", self.reference()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_completed_as_docker_does_and_cannot_leave_its_repository() {
        let pinned = format!("a.b:5000/c/d:V1_2@sha256:{}", "0".repeat(64));
        for (text, expected) in [
            ("localhost/a", Some("localhost/a:latest")),
            ("index.docker.io/a:1", Some("docker.io/library/a:1")),
            (&pinned, Some(&pinned)),
            ("team/a:1", None),
            ("user@a.b/c", None),
            ("a.b/C", None),
            ("a.b/../c", None),
            ("a.b/c:1?d", None),
            ("a.b/c@sha256:00", None),
        ] {
            let shown = Address::parse(&format!("oci://{text}")).map(|it| it.to_string());
            assert_eq!(shown, expected.map(|it| format!("oci://{it}")));
        }
    }
}
