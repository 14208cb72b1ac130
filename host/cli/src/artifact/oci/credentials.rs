//! Finds a repository's credentials in docker's `config.json`, which is also the format of Kubernetes' pull secrets.

use std::env;
use std::path::PathBuf;

use anyhow::{Context as _, bail};
use docker_credential::{CredentialRetrievalError, DockerCredential};
use serde_json::{Value, json};

use super::address::{Address, DOCKER_HUB, canonical};

/// The credentials that `docker login` has stored, in its file or with a helper program.
pub(super) fn find(address: &Address) -> anyhow::Result<Option<DockerCredential>> {
    let folder = env::var_os("DOCKER_CONFIG").map(PathBuf::from);
    let folder = folder.or_else(|| Some(env::home_dir()?.join(".docker")));
    let Some(file) = folder
        .map(|it| it.join("config.json"))
        .filter(|it| it.exists())
    else {
        return Ok(None);
    };
    let read = || in_config(&serde_json::from_str(&crate::files::text(&file)?)?, address);
    read().with_context(|| format!("could not get credentials from {}", file.display()))
}

fn in_config(config: &Value, address: &Address) -> anyhow::Result<Option<DockerCredential>> {
    let registry = address.registry.as_str();
    let server = match registry {
        DOCKER_HUB => "https://index.docker.io/v1/",
        other => other,
    };
    let closest = |table: &str| {
        let entries = config[table].as_object().into_iter().flatten();
        let fitting = entries.filter_map(|(key, value)| Some((closeness(key, address)?, value)));
        fitting
            .max_by_key(|(rank, _)| *rank)
            .map(|(_, value)| value)
    };
    let mut login = closest("auths")
        .and_then(Value::as_object)
        .cloned()
        .unwrap_or_default();
    login.retain(|_, value| value != "");
    // The library compares only host names, so it gets a file with nothing but the closest entries.
    let helper = closest("credHelpers").map(|helper| json!({server: helper}));
    let store = config["credsStore"].as_str().filter(|it| !it.is_empty());
    let read = |auths: Value| {
        let narrowed = json!({"auths": auths, "credHelpers": helper, "credsStore": store});
        docker_credential::get_credential_from_reader(narrowed.to_string().as_bytes(), server)
    };
    // As in docker, a helper's login wins over one that was left in the file.
    let found = match read(json!({})) {
        Err(_) if helper.is_none() && !login.is_empty() => read(json!({server: login})),
        found => found,
    };
    match found {
        Ok(found) => Ok(Some(found)),
        Err(CredentialRetrievalError::NoCredentialConfigured) => Ok(None),
        // A helper's output may contain a secret, so it is never shown.
        Err(CredentialRetrievalError::HelperFailure { helper, stdout, .. }) => {
            if stdout.contains("credentials not found") {
                return Ok(None);
            }
            bail!("docker's credential helper {helper} failed: run `docker login {registry}`")
        }
        Err(CredentialRetrievalError::HelperCommunicationError) => {
            bail!(
                "the program that its credsStore or credHelpers names does not start: install it, or remove that line"
            )
        }
        Err(error) => Err(error.into()),
    }
}

/// Ranks a key such as `HOST`, `https://HOST/v1/`, `HOST/PATH` or `*.DOMAIN`, if it covers the repository.
fn closeness(key: &str, address: &Address) -> Option<(bool, usize)> {
    let (is_url, key) = key
        .split_once("://")
        .map_or((false, key), |(_, rest)| (true, rest));
    let (host, path) = key.split_once('/').unwrap_or((key, ""));
    let is_exact = canonical(host) == address.registry;
    let domain = address.registry.split_once('.').map(|(_, domain)| domain);
    if !is_exact && domain != Some(host.strip_prefix("*.")?) {
        return None;
    }
    let path = path.trim_end_matches('/');
    let is_below = format!("{}/", address.repository).starts_with(&format!("{path}/"));
    // Docker ignores the path of a URL, which is usually the version of the API.
    (is_below || is_url || path.is_empty())
        .then_some((is_exact, if is_below { path.len() } else { 0 }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closest_key_that_covers_the_repository_gives_the_login() -> anyhow::Result<()> {
        for (registry, keys, expected) in [
            ("a.b", "a.b/", Some("a.b/")),
            ("a.b", "http://a.b/v2/", Some("http://a.b/v2/")),
            ("a.b", "a.b a.b/team a.b/team/other", Some("a.b/team")),
            ("a.b", "*.b a.b", Some("a.b")),
            ("a.b", "*.b", Some("*.b")),
            ("a.b", "a.b/tea a.b:5000 a.b.c *.a.b", None),
            ("docker.io", "docker.io", Some("docker.io")),
            ("docker.io", "index.docker.io", Some("index.docker.io")),
        ] {
            let entry = |key| (key, json!({"username": key, "password": "p", "auth": ""}));
            let auths: Value = keys.split(' ').map(entry).collect();
            let config = json!({"auths": auths, "credsStore": ""});
            let found = in_config(&config, &format!("oci://{registry}/team/plugin").parse()?)?;
            let login = |key: &str| DockerCredential::UsernamePassword(key.into(), "p".into());
            assert_eq!(found, expected.map(login), "{keys}");
        }
        Ok(())
    }
}
