//! `cargo xtask codegen`: turns `proto/` into Rust code and descriptors, and `wit/` into
//! the SDK's bindings.
//!
//! A program of its own, because what it needs would be compiled before every other task.
//! The generated files are committed: no build script calls a compiler, and a reviewer sees what a
//! change of the wire means. The drift test below fails when the two differ. Parsing is done by
//! `protox`, in Rust: no `protoc` is needed.
//!
//! It is a library so that `cargo test --doc` selects it. Without this crate, cargo builds proc-macro2 with
//! other settings, and then nearly every dependency a second time.

mod bindings;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use tonic_prost_build::Builder;

/// Where the protobuf sources are, from the workspace root.
const PROTO: &str = "proto";

/// The folder of each generated file, from the workspace root. Nothing else may live there.
const GENERATED: [(&str, &str); 3] = [
    (DESCRIPTORS, "host/api/src/generated"),
    ("aureole.v1.rs", "host/grpc/src/generated"),
    (
        "aureole.internal.v1.rs",
        "host/cluster/protocol/src/generated",
    ),
];

/// Says where a generated file comes from.
const HEADER: &str =
    "//! Generated from `proto/` by `cargo xtask codegen`: change the proto, not this file.\n\n";

/// The descriptors of the public API. The gateway serves gRPC and reflection by them.
const DESCRIPTORS: &str = "aureole.v1.bin";

/// The folder of the public API's sources, from the root of the sources.
const PUBLIC: &str = "aureole/v1";

/// The package of the public API.
const PUBLIC_PACKAGE: &str = "aureole.v1";

/// Messages that carry a secret. Their `Debug` is written by hand, in `host/cluster/protocol/src/internal.rs`
/// and `host/grpc/src/lib.rs`.
const SECRET_MESSAGES: [&str; 13] = [
    ".aureole.internal.v1.Address",
    ".aureole.internal.v1.GetKeyReply",
    ".aureole.internal.v1.Prove",
    ".aureole.internal.v1.PutKeyRequest",
    ".aureole.internal.v1.SignRequest",
    ".aureole.internal.v1.VerbCall",
    ".aureole.v1.CheckInputReply",
    ".aureole.v1.CheckInputRequest",
    ".aureole.v1.CreateApiKeyReply",
    ".aureole.v1.CreateWebhookReply",
    ".aureole.v1.SubmitTaskRequest",
    ".aureole.v1.SubmitTasksRequest",
    ".aureole.v1.SubmitTogetherRequest",
];

/// Fields of many bytes, which are passed on without a copy.
const SHARED_BYTES: [&str; 3] = [
    ".aureole.internal.v1.BlobChunk.bytes",
    ".aureole.internal.v1.PutBlobRequest.bytes",
    ".aureole.internal.v1.PutPartRequest.bytes",
];

/// Generates all code. With `check` nothing is written, and a difference is an error that names
/// the files.
///
/// # Errors
/// Also if a source is malformed, or a file cannot be written.
pub fn run(workspace: &Path, check: bool) -> anyhow::Result<()> {
    let mut files = generate(workspace)?;
    for (name, folder) in GENERATED {
        let own = BTreeMap::from_iter(files.remove_entry(name));
        update(&workspace.join(folder), &own, check)?;
    }
    if let Some(name) = files.keys().next() {
        bail!("{name} has no folder: add it to `GENERATED` in host/tools/codegen");
    }
    update(
        &workspace.join(bindings::FOLDER),
        &bindings::generate(workspace)?,
        check,
    )
}

/// Gives a folder exactly these files, or with `check` only compares them.
fn update(folder: &Path, generated: &BTreeMap<String, Vec<u8>>, check: bool) -> anyhow::Result<()> {
    let committed = read_folder(folder)?;
    if check {
        return compare(generated, &committed)
            .with_context(|| format!("checking {}", folder.display()));
    }
    fs::create_dir_all(folder).with_context(|| format!("creating {}", folder.display()))?;
    for (name, text) in generated {
        if committed.get(name) != Some(text) {
            let path = folder.join(name);
            fs::write(&path, text).with_context(|| format!("writing {}", path.display()))?;
        }
    }
    for name in committed
        .keys()
        .filter(|name| !generated.contains_key(*name))
    {
        let path = folder.join(name);
        fs::remove_file(&path).with_context(|| format!("removing {}", path.display()))?;
    }
    Ok(())
}

/// Returns each generated file by its name.
fn generate(workspace: &Path) -> anyhow::Result<BTreeMap<String, Vec<u8>>> {
    let root = workspace.join(PROTO);
    let mut sources = Vec::new();
    find_protos(&root, &mut sources)?;
    sources.sort();
    if sources.is_empty() {
        bail!("no .proto file under {}", root.display());
    }
    let descriptors = protox::compile(&sources, [&root]).context("compiling proto/")?;
    let out = tempfile::tempdir().context("making a temporary folder")?;
    for is_public in [true, false] {
        let mut package = descriptors.clone();
        let files = &mut package.file;
        files.retain(|file| (file.package() == PUBLIC_PACKAGE) == is_public);
        let config = tonic_prost_build::configure();
        let config = SHARED_BYTES.into_iter().fold(config, Builder::bytes);
        config
            .out_dir(out.path())
            .emit_rerun_if_changed(false)
            .skip_debug(SECRET_MESSAGES)
            // The gateway serves the public API by its descriptors.
            .build_server(!is_public)
            .compile_fds(package)
            .context("generating the wire code")?;
    }
    let mut files = read_folder(out.path())?;
    for text in files.values_mut() {
        text.splice(0..0, HEADER.bytes());
    }
    let public: Vec<&PathBuf> = sources
        .iter()
        .filter(|source| source.starts_with(root.join(PUBLIC)))
        .collect();
    if !public.is_empty() {
        let descriptors = protox::Compiler::new([&root])
            .and_then(|mut compiler| {
                let compiler = compiler.include_imports(true);
                compiler.open_files(public)?;
                Ok(compiler.encode_file_descriptor_set())
            })
            .context("describing the public API")?;
        files.insert(DESCRIPTORS.to_owned(), descriptors);
    }
    Ok(files)
}

/// Collects the `.proto` files under a folder.
fn find_protos(folder: &Path, found: &mut Vec<PathBuf>) -> anyhow::Result<()> {
    let entries = fs::read_dir(folder).with_context(|| format!("reading {}", folder.display()))?;
    for entry in entries {
        let path = entry?.path();
        if path.is_dir() {
            find_protos(&path, found)?;
        } else if path
            .extension()
            .is_some_and(|extension| extension == "proto")
        {
            found.push(path);
        }
    }
    Ok(())
}

/// Reads every file of a folder; a folder that is not there is empty.
fn read_folder(folder: &Path) -> anyhow::Result<BTreeMap<String, Vec<u8>>> {
    let mut files = BTreeMap::new();
    if !folder.exists() {
        return Ok(files);
    }
    for entry in fs::read_dir(folder).with_context(|| format!("reading {}", folder.display()))? {
        let path = entry?.path();
        let Some(name) = path.file_name().and_then(|name| name.to_str()) else {
            bail!("{} is no UTF-8 file name", path.display());
        };
        let text = fs::read(&path).with_context(|| format!("reading {}", path.display()))?;
        files.insert(name.to_owned(), text);
    }
    Ok(files)
}

/// Fails with the names of the files that differ.
fn compare(
    generated: &BTreeMap<String, Vec<u8>>,
    committed: &BTreeMap<String, Vec<u8>>,
) -> anyhow::Result<()> {
    let mut stale: Vec<&str> = Vec::new();
    for name in generated.keys().chain(committed.keys()) {
        if generated.get(name) != committed.get(name) && !stale.contains(&name.as_str()) {
            stale.push(name);
        }
    }
    if stale.is_empty() {
        return Ok(());
    }
    bail!(
        "the generated code is out of date in {}: run `cargo xtask codegen`",
        stale.join(", ")
    )
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use super::*;

    fn workspace() -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR"))
            .ancestors()
            .nth(3)
            .unwrap()
            .to_owned()
    }

    #[test]
    fn generated_code_is_what_the_protos_and_the_contract_say() {
        run(&workspace(), true).unwrap();
    }

    #[test]
    fn a_stale_file_is_named() {
        let generated = BTreeMap::from([("a.rs".to_owned(), b"new".to_vec())]);
        let committed = BTreeMap::from([
            ("a.rs".to_owned(), b"old".to_vec()),
            ("gone.rs".to_owned(), Vec::new()),
        ]);
        let error = compare(&generated, &committed).unwrap_err().to_string();
        assert!(error.contains("a.rs, gone.rs"), "{error}");
    }

    #[test]
    fn writing_then_checking_agrees_and_removes_strangers() {
        let folder = tempfile::tempdir().unwrap();
        let proto = folder.path().join("proto/aureole");
        fs::create_dir_all(&proto).unwrap();
        fs::write(
            proto.join("x.proto"),
            "syntax = \"proto3\"; package x.v1; message M {}",
        )
        .unwrap();
        let out = folder.path().join("generated");
        fs::create_dir_all(&out).unwrap();
        fs::write(out.join("stranger.rs"), "").unwrap();
        let generated = generate(folder.path()).unwrap();
        assert!(update(&out, &generated, true).is_err());
        update(&out, &generated, false).unwrap();
        update(&out, &generated, true).unwrap();
        assert!(!out.join("stranger.rs").exists());
        assert!(out.join("x.v1.rs").exists());
    }
}
