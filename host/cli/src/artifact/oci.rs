//! Pushes and pulls components in the Wasm OCI layout, with docker's credentials.
//!
//! The layout allows one layer, the component itself. So the signature is an annotation of the manifest.

use std::path::PathBuf;
use std::time::Duration;
use std::{env, fmt, io::Cursor, str::FromStr};

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_client::is_loopback;
use docker_credential::{CredentialRetrievalError, DockerCredential};
use oci_client::client::{ClientConfig, ClientProtocol, Config, ImageLayer};
use oci_client::errors::OciDistributionError;
use oci_client::manifest::{OCI_IMAGE_MEDIA_TYPE, OciImageManifest};
use oci_client::{Client, Reference, secrets::RegistryAuth};
use serde_json::{Value, json};
use wasmparser::{Parser, Payload};

use super::Artifact;

const LAYER_TYPE: &str = "application/wasm";
const CONFIG_TYPE: &str = "application/vnd.wasm.config.v0+json";
const SIGNATURE: &str = "aureole.signature";

/// Lists the registries that have no TLS. If it is unset, those are the registries on this machine.
const PLAIN_HTTP: &str = "AUREOLE_PLAIN_HTTP";

/// How long a registry may send nothing. The largest component takes that long to push at 70 KB/s.
const SILENCE_MAX: Duration = Duration::from_secs(120);

/// `oci://REGISTRY/REPOSITORY`, with an optional tag or manifest digest.
pub(crate) struct Address {
    reference: Reference,
    /// Whether the user gave neither a tag nor a digest.
    is_bare: bool,
}

/// Downloads a component of at most `max` bytes.
pub(super) async fn pull(address: &Address, max: u64) -> anyhow::Result<Artifact> {
    let reference = &address.reference;
    let (client, auth) = connect(reference)?;
    let manifest = client.pull_image_manifest(reference, &auth).await;
    let (manifest, _) = manifest.map_err(explain)?;
    let layers = manifest.layers.iter();
    let layers: Vec<_> = layers.filter(|it| it.media_type == LAYER_TYPE).collect();
    let [layer] = layers[..] else {
        bail!(
            "expected one layer of the type {LAYER_TYPE}, found {}; with oras, push FILE.wasm:{LAYER_TYPE}",
            layers.len()
        );
    };
    let size = layer.size.unsigned_abs();
    ensure!(
        size <= max,
        "the component has {size} bytes, and the limit is {max}"
    );
    // A fixed buffer stops a registry that sends more than it announced.
    let mut component = vec![0; usize::try_from(size)?];
    let mut buffer = Cursor::new(&mut component[..]);
    // Given the whole descriptor, the client would also follow its URLs to other hosts.
    let pulled = client.pull_blob(reference, layer.digest.as_str(), &mut buffer);
    pulled.await.map_err(explain)?;
    ensure!(
        buffer.position() == size,
        "the layer is shorter than its manifest says: push it again"
    );
    let signature = manifest
        .annotations
        .and_then(|mut all| all.remove(SIGNATURE));
    let signature = signature.map(|text| text.trim().parse()).transpose();
    Ok(Artifact {
        component,
        signature: signature.with_context(|| format!("the annotation {SIGNATURE} is malformed"))?,
    })
}

/// Uploads a plugin, and returns its address. The default tag is the plugin's version.
pub(crate) async fn push(
    to: Address,
    artifact: Artifact,
    name: &str,
    version: &str,
) -> anyhow::Result<String> {
    // A tag cannot contain a plus. Helm replaces it in the same way.
    let version_tag = version.replace('+', "_");
    let mut reference = to.reference;
    ensure!(
        reference.digest().is_none(),
        "give a tag in place of the digest"
    );
    if to.is_bare {
        let (registry, repository) = (reference.registry(), reference.repository());
        reference = Reference::with_tag(registry.into(), repository.into(), version_tag.clone());
    }
    let interfaces = interfaces(&artifact.component)?;
    let title = (
        "org.opencontainers.image.title".into(),
        format!("{name}.wasm"),
    );
    let layer = ImageLayer::new(artifact.component, LAYER_TYPE.into(), Some([title].into()));
    let digest = layer.sha256_digest();
    let mut signature = artifact.signature.map(|it| it.to_string());

    let (client, auth) = connect(&reference)?;
    // Registries differ in their answers for a new repository, so any refusal counts as a free tag.
    if let Ok((earlier, _)) = client.pull_image_manifest(&reference, &auth).await {
        if earlier.layers.iter().any(|it| it.digest == digest) {
            signature = signature.or_else(|| earlier.annotations?.remove(SIGNATURE));
        } else if reference.tag() == Some(version_tag.as_str()) {
            bail!("the tag {version_tag} already holds other bytes: raise the plugin's version");
        }
    }
    let config = json!({
        // With a fixed time, the same plugin always gets the same manifest.
        "created": "1970-01-01T00:00:00Z",
        "architecture": "wasm",
        // The layout's name for components, whether or not they use WASI.
        "os": "wasip2",
        "layerDigests": [digest],
        "component": interfaces,
    });
    let config = Config::new(config.to_string(), CONFIG_TYPE.into(), None);
    let annotations = signature.map(|text| [(SIGNATURE.to_owned(), text)].into());
    let layers = [layer];
    let mut manifest = OciImageManifest::build(&layers, &config, annotations);
    manifest.media_type = Some(OCI_IMAGE_MEDIA_TYPE.into());
    let pushed = client.push(&reference, &layers, config, &auth, Some(manifest));
    pushed.await.map_err(explain)?;
    Ok(format!("oci://{reference}"))
}

/// The names that a component imports and exports, without those of the modules and components inside it.
fn interfaces(component: &[u8]) -> anyhow::Result<Value> {
    let (mut imports, mut exports, mut depth) = (Vec::new(), Vec::new(), 0);
    for payload in Parser::new(0).parse_all(component) {
        match payload? {
            Payload::Version { .. } => depth += 1,
            Payload::End(_) => depth -= 1,
            Payload::ComponentImportSection(all) if depth == 1 => {
                imports.extend(all.into_iter().flatten().map(|it| it.name.name));
            }
            Payload::ComponentExportSection(all) if depth == 1 => {
                exports.extend(all.into_iter().flatten().map(|it| it.name.name));
            }
            _ => {}
        }
    }
    Ok(json!({"imports": imports, "exports": exports}))
}

fn connect(reference: &Reference) -> anyhow::Result<(Client, RegistryAuth)> {
    // This fails only if an earlier call has installed the provider.
    let _ = tokio_rustls::rustls::crypto::ring::default_provider().install_default();
    let registry = reference.registry();
    let url = format!("http://{registry}");
    let is_local = is_loopback(&url);
    let is_listed = |list: String| list.split(',').any(|it| it.trim() == registry);
    let config = ClientConfig {
        protocol: match env::var(PLAIN_HTTP).map_or(is_local, is_listed) {
            true => ClientProtocol::Http,
            false => ClientProtocol::Https,
        },
        // The client ignores the environment's proxy only if it has its own. This one applies to no host.
        http_proxy: is_local.then_some(url),
        no_proxy: Some("*,0.0.0.0/0,::/0".into()),
        // Not every registry takes chunks.
        use_monolithic_push: true,
        connect_timeout: Some(SILENCE_MAX),
        read_timeout: Some(SILENCE_MAX),
        ..ClientConfig::default()
    };
    Ok((config.try_into()?, credentials(registry)?))
}

/// The credentials that `docker login` has stored, in its file or with a helper program.
fn credentials(registry: &str) -> anyhow::Result<RegistryAuth> {
    let folder = env::var_os("DOCKER_CONFIG").map(PathBuf::from);
    let folder = folder.or_else(|| Some(env::home_dir()?.join(".docker")));
    let Some(file) = folder
        .map(|it| it.join("config.json"))
        .filter(|it| it.exists())
    else {
        return Ok(RegistryAuth::Anonymous);
    };
    let server = match registry {
        "docker.io" => "https://index.docker.io/v1/",
        other => other,
    };
    let config = crate::files::text(&file)?;
    match docker_credential::get_credential_from_reader(config.as_bytes(), server) {
        Ok(DockerCredential::UsernamePassword(user, password)) => {
            Ok(RegistryAuth::Basic(user, password))
        }
        Ok(DockerCredential::IdentityToken(_)) => {
            bail!(
                "docker has an identity token for {registry}, which is not supported: log in with a password or an access token"
            )
        }
        Err(CredentialRetrievalError::NoCredentialConfigured) => Ok(RegistryAuth::Anonymous),
        // A helper's output may contain a secret, so it is never shown.
        Err(CredentialRetrievalError::HelperFailure { helper, stdout, .. }) => {
            ensure!(
                stdout.contains("credentials not found"),
                "docker's credential helper {helper} failed: run `docker login {registry}`"
            );
            Ok(RegistryAuth::Anonymous)
        }
        Err(error) => {
            Err(error).context(format!("could not get credentials from {}", file.display()))
        }
    }
}

fn explain(error: OciDistributionError) -> anyhow::Error {
    match error {
        OciDistributionError::UnauthorizedError { .. }
        | OciDistributionError::AuthenticationFailure(_)
        | OciDistributionError::ServerError { code: 401 | 403, .. } => {
            anyhow!("the registry denied access: check the repository's name, and run `docker login` or `oras login`")
        }
        OciDistributionError::RegistryError { envelope, .. } => {
            let messages: Vec<_> = envelope.errors.into_iter().map(|it| it.message).collect();
            anyhow!("the registry answered {messages:?}: check the repository, the tag and your rights")
        }
        OciDistributionError::ServerError { code, .. } => anyhow!("the registry answered with the status {code}"),
        // A redirect's URL may contain a token.
        OciDistributionError::RequestError(error) => anyhow!(error.without_url()).context(format!(
            "the connection failed (list a registry without TLS in {PLAIN_HTTP}, and name a private CA in SSL_CERT_FILE)"
        )),
        other => other.into(),
    }
}

// === impl Address ===

impl FromStr for Address {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let parse = || {
            let name = text.strip_prefix("oci://")?;
            let (registry, path) = name.split_once('/')?;
            let reference = name.parse().ok()?;
            // The parser would take any other first word for a user of Docker Hub.
            let is_host = registry == "localhost" || registry.contains(['.', ':']);
            is_host.then_some(Self {
                reference,
                is_bare: !path.contains(':'),
            })
        };
        parse().context("expected oci://REGISTRY/REPOSITORY:TAG, with a dot or a port in REGISTRY, and REPOSITORY in lower case")
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "oci://{}", self.reference)
    }
}
