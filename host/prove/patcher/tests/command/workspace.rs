//! A user's workspace in a temporary folder.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
    rc::Rc,
};

use serde_json::Value;
use tempfile::TempDir;

pub(crate) struct Workspace(PathBuf, Rc<TempDir>);

/// Standard output, or standard error if the command fails.
pub(crate) fn output(command: &mut Command) -> Result<String, String> {
    let output = command.output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    match output.status.success() {
        true => Ok(text(output.stdout)),
        false => Err(text(output.stderr)),
    }
}

impl Workspace {
    pub(crate) fn empty() -> Self {
        let folder = TempDir::new().unwrap();
        Self(folder.path().to_owned(), Rc::new(folder))
    }

    /// A folder within this one.
    pub(crate) fn at(&self, folder: &str) -> Self {
        Self(self.0.join(folder), self.1.clone())
    }

    /// A program whose own `[patch]` takes `halo2_proofs` from the folder `fork`, which has release 0.3.2.
    pub(crate) fn with_fork(dependencies: &str) -> Self {
        let workspace = Self::empty();
        for (name, text) in files(&Self::new("halo2_proofs = '=0.3.2'").source_of("halo2_proofs")) {
            workspace.write(&format!("fork/{name}"), &text);
        }
        workspace.program(&format!("halo2_proofs = '0.3'\n{dependencies}\n[patch.crates-io]\nhalo2_proofs = {{ path = 'fork' }}"))
    }

    /// A program with these lines below `[dependencies]`, and its lock file.
    pub(crate) fn new(dependencies: &str) -> Self {
        Self::empty().program(dependencies)
    }

    pub(crate) fn program(self, dependencies: &str) -> Self {
        let workspace = self;
        let head = "[workspace]\n\n[package]\nname = 'wallet'\nedition = '2021'\n\n[dependencies]";
        workspace.write("Cargo.toml", &format!("{head}\n{dependencies}\n"));
        workspace.write("src/main.rs", "fn main() {}");
        // With our own versions, a release that appears during the test changes nothing.
        workspace.write("Cargo.lock", include_str!("../../../../../Cargo.lock"));
        workspace.cargo(&["fetch"]);
        workspace
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        let path = self.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path().join(name)).unwrap()
    }

    pub(crate) fn append(&self, name: &str, text: &str) {
        self.write(name, &(self.read(name) + text));
    }

    pub(crate) fn replace(&self, name: &str, old: &str, new: &str) {
        assert!(self.read(name).contains(old), "{name} lacks {old}");
        self.write(name, &self.read(name).replace(old, new));
    }

    pub(crate) fn git(&self, line: &str) -> String {
        let mut git = self.command("git");
        git.env("GIT_CONFIG_GLOBAL", "/dev/null");
        output(git.args(line.split(' '))).unwrap().trim().into()
    }

    /// Commits all files that git does not ignore, and returns the commit.
    pub(crate) fn commit(&self) -> String {
        self.git("init -qb release/one");
        self.git("add -A");
        self.git("-c user.name=a -c user.email=a@localhost commit --allow-empty -qm a");
        self.git("rev-parse HEAD")
    }

    /// All workspaces build in one folder, which outlives them.
    pub(crate) fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("patched");
        command
            .current_dir(self.path())
            .env("CARGO_TARGET_DIR", target);
        command
    }

    pub(crate) fn cargo(&self, arguments: &[&str]) -> String {
        let result = output(self.command("cargo").args(arguments));
        assert!(result.is_ok(), "{}", result.unwrap_err());
        result.unwrap()
    }

    pub(crate) fn lock(&self, name: &str, version: &str) {
        self.cargo(&["update", name, "--precise", version]);
    }

    pub(crate) fn patch(&self, arguments: &[&str]) -> Result<String, String> {
        output(
            self.command(env!("CARGO_BIN_EXE_aureole-patch"))
                .args(arguments),
        )
    }

    /// The command succeeds, and prints this text.
    #[track_caller]
    pub(crate) fn says(&self, arguments: &[&str], text: &str) {
        let printed = self.patch(arguments).unwrap();
        assert!(printed.contains(text), "{printed}");
    }

    /// The command fails with this text, and changes no file.
    #[track_caller]
    pub(crate) fn refuses(&self, arguments: &[&str], text: &str) {
        let before = files(self.1.path());
        let error = self.patch(arguments).unwrap_err();
        assert!(error.contains(text), "{error}");
        assert!(files(self.1.path()) == before, "a file changed");
    }

    pub(crate) fn metadata(&self) -> Vec<Value> {
        let json = self.cargo(&["metadata", "--format-version=1", "--locked"]);
        let metadata: Value = serde_json::from_str(&json).unwrap();
        metadata["packages"].as_array().unwrap().clone()
    }

    /// The name and version of each package.
    pub(crate) fn packages(&self) -> Vec<String> {
        let named = |it: &Value| format!("{} {}", it["name"], it["version"]).replace('"', "");
        self.metadata().iter().map(named).collect()
    }

    pub(crate) fn source_of(&self, name: &str) -> PathBuf {
        let package = self.metadata().into_iter().find(|it| it["name"] == name);
        Path::new(package.unwrap()["manifest_path"].as_str().unwrap()).with_file_name("")
    }

    /// Every file's text by its path. None may be a symbolic link.
    pub(crate) fn files(&self) -> BTreeMap<String, String> {
        files(self.path())
    }
}

pub(crate) fn files(top: &Path) -> BTreeMap<String, String> {
    let (mut files, mut open) = (BTreeMap::new(), vec![top.to_owned()]);
    while let Some(path) = open.pop() {
        assert!(!path.is_symlink(), "{path:?}");
        if path.ends_with(".git") {
            continue;
        }
        if path.is_dir() {
            open.extend(fs::read_dir(path).unwrap().map(|it| it.unwrap().path()));
        } else {
            let name = path.strip_prefix(top).unwrap().to_string_lossy().into();
            files.insert(
                name,
                String::from_utf8_lossy(&fs::read(path).unwrap()).into(),
            );
        }
    }
    files
}
