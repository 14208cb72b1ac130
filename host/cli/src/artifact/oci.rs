//! Pushes and pulls components in the Wasm OCI layout, with docker's credentials.
//!
//! The layout allows one layer, the component itself. So the signature is an annotation of the manifest.

mod address;
mod credentials;
mod repository;

use std::collections::BTreeMap;

use anyhow::{Context as _, bail, ensure};
use aureole_ledger::Digest;
use reqwest::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};
use wasmparser::{Parser, Payload};

pub(crate) use self::address::Address;
use self::repository::{MANIFEST_TYPE, Refusal, Repository};
use super::Artifact;

const LAYER_TYPE: &str = "application/wasm";
const CONFIG_TYPE: &str = "application/vnd.wasm.config.v0+json";
const SIGNATURE: &str = "aureole.signature";

/// What we read of a manifest, or of an index of manifests.
#[derive(Deserialize)]
struct Manifest {
    #[serde(default)]
    layers: Vec<Descriptor>,
    manifests: Option<Vec<Descriptor>>,
    annotations: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Descriptor {
    media_type: String,
    digest: String,
    size: u64,
    #[serde(default)]
    platform: Value,
}

/// Downloads a component of at most `max` bytes.
pub(super) async fn pull(address: &Address, max: u64) -> anyhow::Result<Artifact> {
    let mut repository = Repository::new(address, "pull")?;
    let manifest = manifest(&mut repository, address.reference()).await?;
    let layers = manifest.layers.iter();
    let layers: Vec<_> = layers.filter(|it| it.media_type == LAYER_TYPE).collect();
    let [layer] = layers[..] else {
        bail!(
            "expected one layer of the type {LAYER_TYPE}, found {}; with oras, push FILE.wasm:{LAYER_TYPE}",
            layers.len()
        );
    };
    let size = layer.size;
    ensure!(
        size <= max,
        "the component has {size} bytes, and the limit is {max}"
    );
    let component = repository.blob(&layer.digest, size).await?;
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
    mut to: Address,
    artifact: Artifact,
    name: &str,
    version: &str,
) -> anyhow::Result<String> {
    // A tag cannot contain a plus. Helm replaces it in the same way.
    let version_tag = version.replace('+', "_");
    ensure!(to.digest.is_none(), "give a tag in place of the digest");
    to.tag.get_or_insert_with(|| version_tag.clone());
    let digest = digest_of(&artifact.component);
    let mut signature = artifact.signature.map(|it| it.to_string());
    let config = json!({
        // With a fixed time, the same plugin always gets the same manifest.
        "created": "1970-01-01T00:00:00Z",
        "architecture": "wasm",
        // The layout's name for components, whether or not they use WASI.
        "os": "wasip2",
        "layerDigests": [digest],
        "component": interfaces(&artifact.component)?,
    });

    // Some registries deny reading a repository that does not exist yet. So the blobs go first, and after them only
    // "not found" counts as a free tag.
    let mut repository = Repository::new(&to, "pull,push")?;
    let mut upload = async |kind: &str, bytes: &[u8]| {
        repository.put_blob(bytes).await?;
        anyhow::Ok(json!({"mediaType": kind, "digest": digest_of(bytes), "size": bytes.len()}))
    };
    let config = upload(CONFIG_TYPE, config.to_string().as_bytes()).await?;
    let mut layer = upload(LAYER_TYPE, &artifact.component).await?;
    layer["annotations"] = json!({"org.opencontainers.image.title": format!("{name}.wasm")});

    match manifest(&mut repository, to.reference()).await {
        Ok(earlier) if earlier.layers.iter().any(|it| it.digest == digest) => {
            signature = signature.or_else(|| earlier.annotations?.remove(SIGNATURE));
        }
        Ok(_) => ensure!(
            to.reference() != version_tag,
            "the tag {version_tag} already holds other bytes: raise the plugin's version"
        ),
        Err(error) => match error.downcast_ref() {
            Some(Refusal {
                status: StatusCode::NOT_FOUND,
                ..
            }) => {}
            _ => {
                return Err(error
                    .context("could not find out whether the tag is free, so it was not changed"));
            }
        },
    }
    let mut manifest = json!({"schemaVersion": 2, "mediaType": MANIFEST_TYPE, "config": config, "layers": [layer]});
    if let Some(signature) = signature {
        manifest["annotations"] = json!({SIGNATURE: signature});
    }
    manifest.sort_all_objects();
    repository
        .put_manifest(to.reference(), &manifest.to_string())
        .await?;
    Ok(to.to_string())
}

/// Reads a manifest. Of an index it reads the only one, or else the only one for WebAssembly.
async fn manifest(repository: &mut Repository<'_>, reference: &str) -> anyhow::Result<Manifest> {
    let mut read = async |reference: &str| {
        let bytes = repository.manifest(reference).await?;
        serde_json::from_slice::<Manifest>(&bytes).context("the registry sent a malformed manifest")
    };
    let mut manifest = read(reference).await?;
    let Some(mut entries) = manifest.manifests.take() else {
        return Ok(manifest);
    };
    if entries.len() > 1 {
        entries.retain(|entry| entry.platform["architecture"] == "wasm");
    }
    match &entries[..] {
        [entry] => read(&entry.digest).await,
        _ => bail!(
            "the index has {} manifests for the architecture wasm: name one with @sha256:DIGEST",
            entries.len()
        ),
    }
}

fn digest_of(bytes: &[u8]) -> String {
    format!("sha256:{}", Digest::of(bytes))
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
