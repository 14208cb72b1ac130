//! Tests with the real cargo and git, on crates of a few lines. A vendor folder stands in for crates.io.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod linking;
mod patched;
mod randomness;
mod unlocked;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::{Original, Prepared};
use crate::cargo::{asked, tool};
use crate::error::Error;
use crate::target::{TARGET, folder_with_our_toolchain};
use crate::workspace::{Locked, Workspace};

const MEMBERS: &str = "[workspace]\nresolver = \"2\"\nmembers = [\"theirs\", \"wallet\"]\n";
const VENDORED: &str =
    "[source.crates-io]\nreplace-with = \"vendored\"\n[source.vendored]\ndirectory = \"vendor\"\n";

/// A folder with an author's workspace `team`, whose crate `theirs` is ported by the plugin `port` beside it.
struct Folder(tempfile::TempDir);

impl Folder {
    /// `manifest` is the end of the manifest of `theirs`.
    fn new(manifest: &str) -> Self {
        let folder = Self(folder_with_our_toolchain().unwrap());
        folder.write("team/Cargo.toml", MEMBERS);
        folder.package("team/theirs", "theirs@1.0.0", manifest);
        folder.package("team/wallet", "wallet@1.0.0", "");
        folder.plugin("", "theirs = { path = \"../team/theirs\" }\n");
        folder
    }

    fn plugin(&self, may_differ: &str, dependencies: &str) {
        let manifest = format!(
            "[package.metadata.aureole]\nmay-differ = [{may_differ}]\n[lib]\ncrate-type = [\"rlib\", \"cdylib\"]\n\
             [workspace]\n[dependencies]\n{dependencies}"
        );
        self.package("port", "port@0.1.0", &manifest);
    }

    fn path(&self, path: &str) -> PathBuf {
        self.0.path().canonicalize().unwrap().join(path)
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.path(path)).unwrap()
    }

    fn write(&self, path: &str, text: &str) {
        fs::create_dir_all(self.path(path).parent().unwrap()).unwrap();
        fs::write(self.path(path), text).unwrap();
    }

    fn package(&self, folder: &str, release: &str, manifest: &str) {
        let (name, version) = release.split_once('@').unwrap();
        let head =
            format!("[package]\nname = \"{name}\"\nversion = \"{version}\"\nedition = \"2021\"\n");
        self.write(&format!("{folder}/Cargo.toml"), &(head + manifest));
        self.write(&format!("{folder}/src/lib.rs"), "");
    }

    /// Puts a release into the workspace's vendor folder.
    fn publish(&self, release: &str, manifest: &str) {
        self.write("team/.cargo/config.toml", VENDORED);
        let folder = format!("team/vendor/{release}");
        self.package(&folder, release, manifest);
        self.write(
            &format!("{folder}/.cargo-checksum.json"),
            r#"{"files": {}}"#,
        );
    }

    /// Commits a repository, and returns the commit as cargo shows it.
    fn commit(&self, repository: &str) -> String {
        let git = |arguments: &str| {
            let mut git = Command::new("git");
            git.current_dir(self.path(repository)).args([
                "-c",
                "user.name=Ada",
                "-c",
                "user.email=ada@example.org",
            ]);
            asked(git.args(arguments.split(' ')), "git").unwrap()
        };
        git("init --initial-branch=ada/main");
        git("add .");
        git("commit --no-gpg-sign --allow-empty --message=next");
        git("rev-parse HEAD")[..8].to_owned()
    }

    fn cargo(&self, folder: &str, arguments: &str) -> String {
        asked(
            tool("cargo", &self.path(folder)).args(arguments.split(' ')),
            "cargo",
        )
        .unwrap()
    }

    /// What plain cargo compiles in the plugin's folder.
    fn compiled(&self) -> String {
        self.cargo(
            "port",
            "tree --locked --prefix=none --no-dedupe --format={p}[{f}]",
        )
    }

    fn prepare(&self, locked: Locked) -> Result<Prepared, Error> {
        let mut workspace = Workspace::open(&self.path("port"))?;
        let packages = workspace.plugins_in(&self.path("port"))?;
        workspace.prepare(&packages[0], &self.path("port/.aureole-sdk"), locked)
    }

    fn refusal(&self, locked: Locked) -> String {
        self.prepare(locked).unwrap_err().to_string()
    }

    /// The module of a plugin that exports `theirs::value`.
    fn module(&self) -> Vec<u8> {
        let source =
            "#[no_mangle] pub extern \"C\" fn value(at: usize) -> u8 { theirs::value(at) }";
        self.write("port/src/lib.rs", source);
        let mut workspace = Workspace::open(&self.path("port")).unwrap();
        let packages = workspace.plugins_in(&self.path("port")).unwrap();
        let sdk = self.path("port/.aureole-sdk");
        workspace.prepare(&packages[0], &sdk, Locked::No).unwrap();
        // It has no SDK, so no component is made of the module.
        let error = workspace.build(&packages, Locked::Yes).unwrap_err();
        assert!(matches!(error, Error::World { .. }), "{error}");
        let target_dir = workspace.target_dir_for(workspace.carried.as_ref().unwrap());
        fs::read(target_dir.join(TARGET).join("release/port.wasm")).unwrap()
    }
}

fn contains(module: &[u8], text: &str) -> bool {
    module
        .windows(text.len())
        .any(|part| part == text.as_bytes())
}

#[test]
fn a_plugin_takes_the_commit_that_the_author_locked_and_follows_a_later_update() {
    let folder = Folder::new("");
    folder.package("gadget", "gadget@0.1.0", "");
    let first = folder.commit("gadget");
    let repository = folder.path("gadget");
    let dependency = format!(
        "[dependencies]\ngadget = {{ git = \"file://{}\", branch = \"ada/main\" }}\n",
        repository.display()
    );
    folder.package("team/theirs", "theirs@1.0.0", &dependency);
    folder.cargo("team", "generate-lockfile");
    let second = folder.commit("gadget");

    // An earlier release left the plugin with the newest commit.
    folder.cargo("port", "generate-lockfile");
    let (ours, theirs) = (
        folder.read("port/Cargo.lock"),
        folder.read("team/Cargo.lock"),
    );
    let refusal = folder.refusal(Locked::Yes);
    for part in [
        "team/Cargo.lock has gadget",
        &first,
        &second,
        "without --locked",
    ] {
        assert!(refusal.contains(part), "{refusal}");
    }
    assert_eq!(folder.read("port/Cargo.lock"), ours);

    assert_eq!(folder.prepare(Locked::No).unwrap().changes.len(), 1);
    assert!(folder.compiled().contains(&first), "{}", folder.compiled());
    assert!(folder.prepare(Locked::Yes).unwrap().changes.is_empty());
    assert_eq!(folder.read("team/Cargo.lock"), theirs);

    folder.cargo("team", "update");
    folder.prepare(Locked::No).unwrap();
    assert!(folder.compiled().contains(&second), "{}", folder.compiled());
}

#[test]
fn a_version_that_the_plugin_cannot_take_stops_the_build_until_it_is_accepted() {
    let folder = Folder::new("[dependencies]\nparser = \"1\"\ngadget = \"1\"\n");
    folder.publish("parser@1.0.0", "");
    folder.publish("gadget@1.0.0", "");
    folder.cargo("team", "generate-lockfile");
    folder.publish("parser@1.5.0", "");
    folder.publish("gadget@1.5.0", "");
    folder.publish("wit-bindgen@1.0.0", "[dependencies]\nparser = \"1.5\"\n");
    let dependencies = "theirs = { path = \"../team/theirs\" }\nwit-bindgen = \"1\"\n";
    folder.plugin("", dependencies);

    for _ in 0..2 {
        let refusal = folder.refusal(Locked::No);
        assert!(
            refusal.contains("has parser 1.0.0 in place of the plugin's 1.5.0"),
            "{refusal}"
        );
        assert!(refusal.ends_with("may-differ = [\"parser\"]"), "{refusal}");
    }
    folder.plugin("\"parser\"", dependencies);
    folder.prepare(Locked::No).unwrap();
    let compiled = folder.compiled();
    assert!(
        compiled.contains("parser v1.5.0") && compiled.contains("gadget v1.0.0"),
        "{compiled}"
    );
    folder.prepare(Locked::Yes).unwrap();
}

#[test]
fn a_vendor_folder_that_lacks_the_plugins_dependencies_is_named() {
    let folder = Folder::new("[dependencies]\ngadget = \"1\"\n");
    folder.publish("gadget@1.0.0", "");
    folder.plugin(
        "",
        "theirs = { path = \"../team/theirs\" }\nwit-bindgen = \"1\"\n",
    );
    let refusal = folder.refusal(Locked::No);
    assert!(
        refusal.contains("team/vendor") && refusal.contains("cargo vendor --sync"),
        "{refusal}"
    );
}

#[test]
fn patches_of_the_manifest_and_of_the_configuration_come_and_go() {
    let folder = Folder::new("[dependencies]\ngadget = \"1\"\nchip = \"1\"\n");
    for name in ["gadget", "chip", "unused"] {
        folder.publish(&format!("{name}@1.0.0"), "");
        folder.package(&format!("forks/{name}"), &format!("{name}@1.0.0"), "");
    }
    let patch = |name: &str| format!("[patch.crates-io.{name}]\npath = \"../forks/{name}\"\n");
    let own = folder.read("port/Cargo.toml");
    folder.cargo("team", "generate-lockfile");
    folder.prepare(Locked::No).unwrap();

    folder.write(
        "team/Cargo.toml",
        &[MEMBERS, &patch("gadget"), &patch("unused")].concat(),
    );
    folder.write(
        "team/.cargo/config.toml",
        &[VENDORED, &patch("chip")].concat(),
    );
    assert!(folder.refusal(Locked::Yes).contains("port/Cargo.toml"));
    assert_eq!(folder.read("port/Cargo.toml"), own);
    folder.prepare(Locked::No).unwrap();
    let (compiled, manifest) = (folder.compiled(), folder.read("port/Cargo.toml"));
    assert!(
        compiled.contains("forks/gadget") && compiled.contains("forks/chip"),
        "{compiled}"
    );
    assert!(
        manifest.contains("\"../forks/chip\"") && !manifest.contains("unused"),
        "{manifest}"
    );
    folder.prepare(Locked::Yes).unwrap();

    folder.write("team/Cargo.toml", MEMBERS);
    folder.write("team/.cargo/config.toml", VENDORED);
    folder.prepare(Locked::No).unwrap();
    assert!(
        !folder.compiled().contains("forks"),
        "{}",
        folder.compiled()
    );
    assert_eq!(folder.read("port/Cargo.toml"), own);
}

#[test]
fn features_that_other_members_turn_on_carry_over_and_the_author_gets_no_lock_file() {
    let folder = Folder::new(
        "[features]\ndefault = [\"fast\"]\nfast = []\ndeep = []\n\
         [dependencies]\ngadget = \"1\"\n[build-dependencies]\ngadget = \"1\"\n",
    );
    folder.publish("table@1.0.0", "[features]\nlong = []\n");
    let features = "[features]\nwide = [\"dep:table\"]\ntool = []\nasm = []\ntests = []\n";
    folder.publish(
        "gadget@1.0.0",
        &format!("{features}[dependencies]\ntable = {{ version = \"1\", optional = true }}\n"),
    );
    let wallet = "[dependencies]\ntheirs = { path = \"../theirs\", features = [\"deep\"] }\n\
                  gadget = { version = \"1\", features = [\"wide\", \"asm\"] }\n\
                  table = { version = \"1\", features = [\"long\"] }\n\
                  [build-dependencies]\ngadget = { version = \"1\", features = [\"tool\"] }\n\
                  [dev-dependencies]\ngadget = { version = \"1\", features = [\"tests\"] }\n";
    folder.package("team/wallet", "wallet@1.0.0", wallet);

    let prepared = folder.prepare(Locked::No).unwrap();
    assert_eq!(
        prepared.features,
        ["gadget/tool", "gadget/wide", "table/long", "theirs/deep"]
    );
    let compiled = folder.compiled();
    for unit in [
        "[deep,default,fast]",
        "gadget v1.0.0[wide]",
        "gadget v1.0.0[tool]",
        "table v1.0.0[long]",
    ] {
        assert!(compiled.contains(unit), "{compiled}");
    }
    folder.prepare(Locked::Yes).unwrap();
    assert!(!folder.path("team/Cargo.lock").exists());

    // The author's own choices stay: no default features, another name for a dependency, a feature left out.
    let dependencies = "theirs = { path = \"../team/theirs\", default-features = false }\n\
                        chip = { package = \"gadget\", version = \"1\" }\n";
    folder.plugin("\"table/long\"", dependencies);
    folder.prepare(Locked::No).unwrap();
    let compiled = folder.compiled();
    for unit in ["[deep]", "gadget v1.0.0[wide]", "table v1.0.0[]"] {
        assert!(compiled.contains(unit), "{compiled}");
    }
}

#[test]
fn settings_that_cannot_carry_over_are_named_together_and_no_secret_is_copied() {
    let folder = Folder::new("[dependencies]\ngadget = \"1\"\n");
    folder.publish("gadget@1.0.0", "");
    folder.package("forks/gadget", "gadget@1.0.0", "");
    folder.write(
        "team/Cargo.toml",
        &format!("{MEMBERS}[replace]\n\"gadget:1.0.0\" = {{ path = \"../forks/gadget\" }}\n"),
    );
    let config = "[build]\nrustflags = [\"-Z\", \"unheard-of\", \"-C\", \"target-cpu=native\", \"-Dwarnings\"]\n\
                  [env]\nDEPTH = \"20\"\n\
                  [registries.team]\nindex = \"sparse+https://crates.invalid/\"\ntoken = \"hush\"\n";
    folder.write("team/.cargo/config.toml", &[VENDORED, config].concat());
    folder.write("port/.cargo/config.toml", "[env]\nDEPTH = \"32\"\n");

    let refusal = folder.refusal(Locked::No);
    assert!(
        refusal.ends_with(r#"may-differ = ["-Zunheard-of", "env.DEPTH", "gadget"]"#),
        "{refusal}"
    );
    let copied = folder.read("port/.cargo/config.toml");
    assert!(
        copied.contains("crates.invalid") && !copied.contains("hush"),
        "{copied}"
    );

    // The name of the crate itself accepts everything.
    folder.write(
        "port/.cargo/config.toml",
        &VENDORED.replace("\"vendor\"", "\"../team/vendor\""),
    );
    folder.plugin("\"theirs\"", "theirs = { path = \"../team/theirs\" }\n");
    folder.prepare(Locked::No).unwrap();
}

#[test]
fn flags_are_those_that_cargo_gives_a_native_build() {
    let folder = Folder::new("");
    let flags = |config: &str| {
        folder.write("team/.cargo/config.toml", config);
        Original::open(&folder.path("team/theirs"), &folder.path("port"))
            .unwrap()
            .rustflags
    };
    let build = "[build]\nrustflags = \"--cfg of_build\"\n";
    let target =
        |target: &str| format!("{build}[target.'{target}']\nrustflags = [\"--cfg=of_target\"]\n");
    for other in [
        TARGET,
        "cfg(windows)",
        "cfg(all(unix, target_arch = \"wasm32\"))",
    ] {
        assert_eq!(flags(&target(other)), ["--cfg=of_build"], "{other}");
    }
    let native = target("cfg(all(any(windows, unix), not(target_arch = \"wasm32\")))");
    assert_eq!(flags(&native), ["--cfg=of_target"]);
    folder.write("team/.cargo/more.toml", build);
    assert_eq!(flags("include = [\"more.toml\"]\n"), ["--cfg=of_build"]);
}

#[test]
fn cfg_flags_variables_and_debug_assertions_reach_the_crate_and_its_build_script() {
    let folder = Folder::new("[lints.rust]\nunexpected_cfgs = \"allow\"\n");
    folder.write(
        "team/Cargo.toml",
        &format!("{MEMBERS}[profile.release]\ndebug-assertions = true\n"),
    );
    folder.write(
        "team/theirs/build.rs",
        r#"fn main() { println!("cargo::rustc-env=SCRIPT={}-{}", cfg!(wide), std::env::var("DEPTH").unwrap()); }"#,
    );
    folder.write(
        "team/theirs/src/lib.rs",
        r#"#[cfg(all(wide, debug_assertions))]
        pub fn value(at: usize) -> u8 { concat!(env!("DEPTH"), "-", env!("SCRIPT")).as_bytes()[at] }"#,
    );
    for depth in ["20", "32"] {
        let config = format!(
            "[build]\nrustflags = [\"--cfg\", \"wide\", \"-Awarnings\"]\n[env]\nDEPTH = \"{depth}\"\n"
        );
        folder.write("team/.cargo/config.toml", &config);
        assert!(contains(&folder.module(), &format!("{depth}-true-{depth}")));
    }
}

#[test]
fn a_port_compiles_to_the_same_bytes_in_another_folder() {
    let modules = [(); 2].map(|()| {
        let folder = Folder::new("[dependencies]\ngadget = \"1\"\n");
        folder.publish("gadget@1.0.0", "");
        let function =
            |body: &str| format!("#[inline(never)] pub fn value(at: usize) -> u8 {{ {body} }}");
        folder.write(
            "team/vendor/gadget@1.0.0/src/lib.rs",
            &function("[1, 2, 3][at]"),
        );
        folder.write(
            "team/theirs/src/lib.rs",
            &function("[4, 5, 6][at / 2] + gadget::value(at)"),
        );
        let module = folder.module();
        assert!(!contains(&module, &folder.path("team").to_string_lossy()));
        module
    });
    assert!(contains(&modules[0], "/crates/theirs-1.0.0/src/lib.rs"));
    assert!(modules[0] == modules[1], "the modules differ");
}

#[test]
fn a_crate_from_git_brings_the_lock_file_patches_and_features_of_its_repository() {
    let folder = Folder::new("");
    let url = |repository| format!("file://{}", folder.path(repository).display());
    folder.package("halo2", "halo2_proofs@0.4.0", "[features]\nwide = []\n");
    let locked = folder.commit("halo2");
    folder.package("chip", "chip@1.0.0", "");
    folder.commit("chip");
    let halo2 = format!("[dependencies]\nhalo2_proofs.git = \"{}\"\n", url("halo2"));
    folder.package(
        "team/theirs",
        "theirs@1.0.0",
        &format!("{halo2}chip.git = \"{}\"\n", url("chip")),
    );
    folder.package(
        "team/wallet",
        "wallet@1.0.0",
        &format!("{halo2}halo2_proofs.features = [\"wide\"]\n"),
    );
    folder.package("team/mended", "chip@1.0.1", "");
    folder.write(
        "team/Cargo.toml",
        &format!(
            "{MEMBERS}[patch.\"{}\"]\nchip.path = \"mended\"\n",
            url("chip")
        ),
    );
    folder.cargo("team", "generate-lockfile");
    folder.commit("team");
    folder.commit("halo2");

    folder.plugin(
        "",
        &format!(
            "theirs = {{ git = \"{}\", branch = \"ada/main\" }}\n",
            url("team")
        ),
    );
    folder.prepare(Locked::No).unwrap();
    let compiled = folder.compiled();
    for unit in [&format!("{locked})[wide]"), "chip v1.0.1 (file://"] {
        assert!(compiled.contains(unit), "{compiled}");
    }
    folder.prepare(Locked::Yes).unwrap();

    folder.write(
        "team/.cargo/config.toml",
        "[env]\nTABLE = { value = \"table\", relative = true }\n",
    );
    folder.commit("team");
    folder.cargo("port", "update theirs");
    let refusal = folder.refusal(Locked::No);
    assert!(
        refusal.contains("config.toml of `theirs` sets `env.TABLE`"),
        "{refusal}"
    );
}

#[test]
fn a_published_crate_that_is_named_as_ported_brings_its_lock_file() {
    let folder = Folder::new("[dependencies]\ngadget = \"1\"\n");
    folder.publish("gadget@1.0.0", "");
    folder.cargo("team", "generate-lockfile");
    folder.publish("gadget@1.5.0", "");
    folder.publish("theirs@1.0.0", "[dependencies]\ngadget = \"1\"\n");
    folder.write(
        "team/vendor/theirs@1.0.0/Cargo.lock",
        &folder.read("team/Cargo.lock"),
    );
    folder.write(
        "port/.cargo/config.toml",
        &VENDORED.replace("\"vendor\"", "\"../team/vendor\""),
    );
    let name = |ported: &str| {
        folder.plugin("", "theirs = \"1\"\n");
        let manifest = folder.read("port/Cargo.toml");
        folder.write(
            "port/Cargo.toml",
            &manifest.replace("may-differ = []", &format!("ported = {ported}")),
        );
    };
    for wrong in ["[\"thiers\"]", "\"theirs\""] {
        name(wrong);
        assert!(folder.refusal(Locked::No).starts_with("`ported` below"));
    }
    folder.cargo("port", "generate-lockfile");
    for (ported, gadget) in [("[]", "gadget v1.5.0"), ("[\"theirs\"]", "gadget v1.0.0")] {
        name(ported);
        folder.prepare(Locked::No).unwrap();
        assert!(folder.compiled().contains(gadget), "{}", folder.compiled());
    }
    folder.prepare(Locked::Yes).unwrap();
}

#[test]
fn a_plugin_that_joins_the_authors_workspace_gets_its_features_flags_and_profile() {
    let folder = Folder::new("[features]\ndeep = []\n[lints.rust]\nunexpected_cfgs = \"allow\"\n");
    fs::remove_file(folder.path("team/Cargo.toml")).unwrap();
    folder.write(
        "Cargo.toml",
        "[workspace]\nresolver = \"2\"\nmembers = [\"team/*\", \"port\"]\n",
    );
    let own = folder.read("port/Cargo.toml").replace("[workspace]\n", "");
    folder.write("port/Cargo.toml", &own);
    folder.write(
        ".cargo/config.toml",
        "[build]\nrustflags = [\"--cfg=wide\"]\n",
    );
    folder.package(
        "team/wallet",
        "wallet@1.0.0",
        "[dependencies]\ntheirs = { path = \"../theirs\", features = [\"deep\"] }\n",
    );
    folder.write(
        "team/theirs/src/lib.rs",
        r#"#[cfg(all(wide, feature = "deep", not(debug_assertions)))]
        pub fn value(at: usize) -> u8 { b"as in the workspace"[at] }"#,
    );
    assert!(contains(&folder.module(), "as in the workspace"));

    folder.package("team/wallet", "wallet@1.0.0", "");
    folder.prepare(Locked::No).unwrap();
    assert_eq!(folder.read("port/Cargo.toml"), own);
}

#[test]
fn the_root_of_a_workspace_is_refused_with_its_crates() {
    let folder = Folder::new("");
    let error = Original::open(&folder.path("team"), Path::new("/")).unwrap_err();
    assert!(
        error.to_string().contains(r#"["theirs", "wallet"]"#),
        "{error}"
    );
}
