//! A user's machine: the program, the clients, a node, and a folder for each input.

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::Context as _;
use aureole_client::rest::{Task, TaskRequest};
use aureole_tests::circom::succeed;
use aureole_tests::{KEY, Node, Options, PATIENCE, binary, modules, params_dir};
use tempfile::TempDir;
use tokio::runtime::Handle;

use super::inputs::Inputs;

const CLIENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../host/client");

/// The folder of all that calls write.
const OUTPUTS: &str = "outputs";

/// Installs the program and both npm packages. The arguments are their places.
const INSTALL: &str = r#"mkdir node_modules && ln -s "$1" aureole &&
    cp -R "$2" node_modules/aureole && cp -R "$3" node_modules/aureole-verify &&
    cd node_modules/aureole-verify && node embed.mjs"#;

/// What every script of a language begins with.
const TYPESCRIPT: &str = r#"import { readFileSync } from "node:fs";
const n = Number(process.env.n), numbers = [...Array(n).keys()];
const read = (file) => readFileSync(file, "utf8");
"#;
const PYTHON: &str = r#"import json, os
n = int(os.environ["n"])
"#;

/// The most tasks that a node takes in one request.
const BATCH_TASKS: usize = aureole_client::rest::BATCH_TASKS_MAX as usize;

/// What a user calls, in the folder of its inputs.
#[derive(Clone, Copy)]
pub(super) enum Call {
    /// A line for the shell. `$new` is a path for its output that no call has had.
    Shell(&'static str),
    /// A script in which `n` is the size.
    TypeScript(&'static str),
    /// The same.
    Python(&'static str),
    /// A function of the size.
    Rust(fn(&User, u32) -> anyhow::Result<()>),
}

pub(super) struct User {
    pub(super) node: Node,
    home: TempDir,
    outputs: Cell<u32>,
}

/// Runs a future from the synchronous code of this bench.
pub(super) fn wait<T>(future: impl Future<Output = T>) -> T {
    tokio::task::block_in_place(|| Handle::current().block_on(future))
}

impl User {
    pub(super) fn new() -> anyhow::Result<Self> {
        let home = tempfile::tempdir()?;
        fs::create_dir(home.path().join(OUTPUTS))?;
        let mut install = Command::new("sh");
        install.args(["-c", INSTALL, "install"]);
        install.arg(binary()?);
        install.arg(Path::new(CLIENTS).join("typescript"));
        install.arg(modules("host/verify/page/web"));
        succeed(install.current_dir(home.path()))?;

        let node = Node::start_with(Options {
            unlimited: true,
            ..Options::as_by_default()
        })?;
        for plugin in ["liabilities", "member", "merkle"] {
            let component = modules("plugins/bundled").join(format!("{plugin}.wasm"));
            wait(node.upload(fs::read(component)?))?;
        }
        Ok(Self {
            node,
            home,
            outputs: Cell::new(0),
        })
    }

    pub(super) fn folder(&self, inputs: Inputs, size: u32) -> PathBuf {
        self.home.path().join(format!("{inputs:?}-{size}"))
    }

    /// A path for an output. Its last part can name a plugin.
    pub(super) fn new_path(&self) -> PathBuf {
        let number = self.outputs.replace(self.outputs.get() + 1);
        self.home.path().join(format!("{OUTPUTS}/new-{number}"))
    }

    /// Some file systems take milliseconds to remove a file that has reached the disk, so outputs must not stay.
    pub(super) fn remove_outputs(&self) -> anyhow::Result<()> {
        let folder = self.home.path().join(OUTPUTS);
        fs::remove_dir_all(&folder)?;
        Ok(fs::create_dir(folder)?)
    }

    pub(super) fn call(&self, call: Call, inputs: Inputs, size: u32) -> anyhow::Result<()> {
        let home = self.home.path();
        let (program, arguments) = match call {
            Call::Shell(line) => ("sh", vec!["-c".to_owned(), line.to_owned()]),
            Call::TypeScript(script) => {
                fs::write(home.join("call.mjs"), [TYPESCRIPT, script].concat())?;
                ("node", vec!["../call.mjs".to_owned()])
            }
            Call::Python(script) => {
                let arguments = vec!["-c".to_owned(), [PYTHON, script].concat()];
                ("python3", arguments)
            }
            Call::Rust(function) => return function(self, size),
        };
        let mut command = Command::new(program);
        command
            .args(arguments)
            .current_dir(self.folder(inputs, size))
            .env("n", size.to_string())
            .env("new", self.new_path())
            .env("PATH", format!("{}:{}", home.display(), env::var("PATH")?))
            .env("PYTHONPATH", Path::new(CLIENTS).join("python"))
            .env("PYTHONPYCACHEPREFIX", home.join("cache"))
            .env_remove("PYTHONDONTWRITEBYTECODE")
            .env("XDG_CACHE_HOME", home.join("cache"))
            .env("AUREOLE_PARAMS_DIR", params_dir()?)
            .env("AUREOLE_URL", self.node.url())
            .env("AUREOLE_KEY", KEY);
        succeed(&mut command).map(drop)
    }

    /// Submits tasks in batches with the Rust client, and waits until each has ended.
    pub(super) fn finish(&self, requests: &[TaskRequest]) -> anyhow::Result<Vec<Task>> {
        let client = self.node.client()?;
        let mut ended = Vec::new();
        for batch in requests.chunks(BATCH_TASKS) {
            for item in wait(client.submit_batch(batch.to_vec()))?.items {
                let refusal = || format!("the node refuses a task: {:?}", item.problem);
                let task = item.task.as_ref().with_context(refusal)?;
                ended.push(wait(client.wait_task(&task.id, PATIENCE, |_| {}))?);
            }
        }
        Ok(ended)
    }
}
