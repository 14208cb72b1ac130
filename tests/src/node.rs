//! A node under test: the real binary, in a folder and on a port of its own.

use std::{
    fs,
    io::{BufRead as _, BufReader},
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus, Stdio},
    sync::{Arc, Weak, mpsc},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail, ensure};
use aureole_client::{
    Client, Retries,
    rest::{Circuit, CircuitRequest, Plugin, Task, TaskRequest, TaskState},
};
use rustix::process::Signal;
use serde_json::Value;
use tempfile::TempDir;
use tokio::sync::Mutex;

use crate::{
    key::{ACCESS, KEY, client},
    place::{binary, params_dir, plugin, share_code},
    processes::{Process, descendants, send},
    wait::PATIENCE,
};

/// How long an inspection or preparation may take while other tests use the processors. A compilation has a
/// low priority, and the node itself allows it eight minutes.
const REQUEST_WAIT: Duration = Duration::from_secs(600);

/// What follows the testkit's key in the same section when callers may ask as often as they like.
const UNLIMITED: &str = "key_rate = 0\ntenant_rate = 0\n";

/// Lines of a node's log that a failed test shows.
const LOG_LINES_SHOWN: usize = 60;

/// How a node is started.
#[derive(Clone, Debug)]
pub struct Options {
    /// Its configuration file; what the testkit needs is given by flags, which override it.
    pub config: String,
    /// Which log lines it writes.
    pub log: &'static str,
    /// Whether it makes its administrator's first key itself, in place of the testkit's.
    pub first_key: bool,
    /// Whether its callers may ask as often as they like. Only with the testkit's key.
    pub unlimited: bool,
    /// A command that sets something up and then becomes the node, such as `env NAME=VALUE`. It may be empty.
    pub through: Vec<String>,
    /// Whether it has a folder of public parameters of its own, below its data, in place of the one that all
    /// share.
    pub own_params: bool,
    /// Whether it is a new node as users meet it, with the first-party plugins in it.
    pub first_party: bool,
    /// Whether it proves for Ethereum without a ceremony's parameters.
    pub unsafe_setup: bool,
    /// Whether it serves HTTPS, with a certificate from `aureole cluster init`. Its configuration must have no `[http]`.
    pub https: bool,
}

/// A running node. Dropped, it is killed and its folder removed.
#[derive(Debug)]
pub struct Node {
    process: Child,
    url: String,
    /// Where its figures are, if its configuration says so.
    metrics: Option<String>,
    folder: TempDir,
    options: Options,
}

/// What a node says when it is ready.
struct ReadyLine {
    url: String,
    metrics: Option<String>,
}

// === impl Options ===

impl Default for Options {
    fn default() -> Self {
        Self {
            config: String::new(),
            log: "warn",
            first_key: false,
            unlimited: false,
            through: Vec::new(),
            own_params: false,
            first_party: false,
            unsafe_setup: false,
            https: false,
        }
    }
}

impl Options {
    /// With a slot for each core, as users start a node. The testkit otherwise sets one slot.
    #[must_use]
    pub fn as_by_default() -> Self {
        Self {
            config: "[worker]\nslots = 0".to_owned(),
            ..Self::default()
        }
    }
}

// === impl Node ===

impl Node {
    /// Starts a node with nothing in it and waits until it is ready.
    ///
    /// # Errors
    /// When it is not built, ends, or is not ready in time; its log is in the error.
    pub fn start() -> anyhow::Result<Self> {
        Self::start_with(Options::default())
    }

    /// Starts a node with other options.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn start_with(options: Options) -> anyhow::Result<Self> {
        let folder = tempfile::Builder::new().prefix("aureole-node-").tempdir()?;
        let access = if options.first_key { "" } else { ACCESS };
        let rates = if options.unlimited { UNLIMITED } else { "" };
        let mut config = format!("{}\n{access}{rates}", options.config);
        if options.https {
            let init = "cluster init --dir made --coordinators 127.0.0.1:1 --https 127.0.0.1:2";
            crate::cli::aureole(None, folder.path(), init.split(' '))?.text()?;
            fs::create_dir(folder.path().join("data"))?;
            let made = folder.path().join("made/coordinator-1/tls");
            fs::rename(made, folder.path().join("data/tls"))?;
            config.push_str("[http]\ntls = true\n");
        }
        fs::write(folder.path().join("node.toml"), config)?;
        share_code(&folder.path().join("data"))?;
        let (process, ReadyLine { url, metrics }) = launch(folder.path(), "127.0.0.1:0", &options)?;
        Ok(Self {
            process,
            url,
            metrics,
            folder,
            options,
        })
    }

    /// Starts a node and uploads first-party plugins.
    ///
    /// # Errors
    /// As [`Node::start`], and when a plugin is refused.
    pub async fn with_plugins(names: &[&str]) -> anyhow::Result<Self> {
        Self::start()?.having(names).await
    }

    /// Uploads first-party plugins.
    ///
    /// # Errors
    /// When one is refused.
    pub async fn having(self, names: &[&str]) -> anyhow::Result<Self> {
        for name in names {
            self.upload(plugin(name)?).await?;
        }
        Ok(self)
    }

    /// Where its figures are.
    ///
    /// # Errors
    /// When its configuration names no address for them.
    pub fn metrics_url(&self) -> anyhow::Result<&str> {
        self.metrics.as_deref().context("the node tells no figures")
    }

    /// The node that tests share which neither stop it nor count what it holds, with the
    /// first-party plugins. It lives as long as one of them uses it.
    ///
    /// # Errors
    /// As [`Node::with_plugins`].
    pub async fn shared() -> anyhow::Result<Arc<Self>> {
        static SHARED: Mutex<Weak<Node>> = Mutex::const_new(Weak::new());
        let mut shared = SHARED.lock().await;
        if let Some(node) = shared.upgrade() {
            return Ok(node);
        }
        let node = Arc::new(Self::with_plugins(&["cubic-c", "merkle", "preimage", "range"]).await?);
        *shared = Arc::downgrade(&node);
        Ok(node)
    }

    /// Where it answers, such as `http://127.0.0.1:40123`.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// The id of its process.
    pub fn id(&self) -> u32 {
        self.process.id()
    }

    /// A client of it.
    ///
    /// # Errors
    /// When the node's URL is invalid.
    pub fn client(&self) -> anyhow::Result<Client> {
        if !self.options.https {
            return client(&self.url);
        }
        let builder = Client::builder(&self.url).authorities(fs::read(self.ca_file())?);
        Ok(builder.key(KEY).retries(Retries::NONE).build()?)
    }

    /// The file of the authority that signed its certificate for HTTPS.
    pub fn ca_file(&self) -> PathBuf {
        self.data_dir().join("tls/ca.pem")
    }

    /// Where it keeps its data.
    pub fn data_dir(&self) -> PathBuf {
        self.folder.path().join("data")
    }

    /// All that it has logged, over restarts.
    ///
    /// # Errors
    /// When the log cannot be read.
    pub fn log(&self) -> anyhow::Result<String> {
        read_log(self.folder.path())
    }

    /// The processes below it.
    ///
    /// # Errors
    /// When the system cannot be asked.
    pub fn children(&self) -> anyhow::Result<Vec<Process>> {
        descendants(self.process.id())
    }

    /// Kills it, and waits until it is gone. What it wrote stays, synced or not.
    ///
    /// # Errors
    /// When it cannot be killed.
    pub fn kill(&mut self) -> anyhow::Result<()> {
        self.process.kill()?;
        self.process.wait()?;
        Ok(())
    }

    /// Asks it to stop.
    ///
    /// # Errors
    /// When it is gone already.
    pub fn terminate(&self) -> anyhow::Result<()> {
        send(self.process.id(), Signal::TERM)
    }

    /// Waits until it has ended by itself.
    ///
    /// # Errors
    /// When it goes on for longer than that.
    pub fn ended(&mut self, within: Duration) -> anyhow::Result<ExitStatus> {
        let start = Instant::now();
        loop {
            if let Some(status) = self.process.try_wait()? {
                return Ok(status);
            }
            ensure!(
                start.elapsed() < within,
                "the node still runs after {within:?}"
            );
            thread::park_timeout(Duration::from_millis(10));
        }
    }

    /// Asks it to stop, waits until it has, and wants its exit to be a success.
    ///
    /// # Errors
    /// When it takes longer, or ends otherwise.
    pub fn stop(&mut self, within: Duration) -> anyhow::Result<()> {
        self.terminate()?;
        let status = self.ended(within)?;
        ensure!(status.success(), "the node ended with {status}");
        Ok(())
    }

    /// Starts it again with the same folder and on the same port, after a kill or a stop.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn restart(&mut self) -> anyhow::Result<()> {
        self.restart_with(self.options.clone())
    }

    /// Starts it again as [`Node::restart`] does, with other options; its configuration file stays.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn restart_with(&mut self, options: Options) -> anyhow::Result<()> {
        ensure!(
            self.process.try_wait()?.is_some(),
            "the node still runs: stop it first"
        );
        let (process, ReadyLine { url, metrics }) =
            launch(self.folder.path(), &self.listen(), &options)?;
        self.options = options;
        self.process = process;
        (self.url, self.metrics) = (url, metrics);
        Ok(())
    }

    /// Starts it again and kills it so long after: before, while or just after it recovers.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn die_starting(&mut self, after: Duration) -> anyhow::Result<()> {
        ensure!(
            self.process.try_wait()?.is_some(),
            "the node still runs: stop it first"
        );
        self.process = spawn(self.folder.path(), &self.listen(), &self.options)?;
        thread::sleep(after);
        self.kill()
    }

    /// The address it answers at, as a start takes it.
    fn listen(&self) -> String {
        self.url.trim_start_matches("http://").to_owned()
    }

    /// Uploads a component and waits until it is ready.
    ///
    /// # Errors
    /// When it is refused.
    pub async fn upload(&self, component: Vec<u8>) -> anyhow::Result<Plugin> {
        let client = self.client()?;
        let (plugin, _) = client
            .upload_plugin(component.into(), REQUEST_WAIT, |_, _| {})
            .await?;
        ensure!(
            plugin.is_settled(),
            "{} is still being inspected",
            plugin.label()
        );
        Ok(plugin)
    }

    /// Prepares a plugin's circuit and waits until it is ready.
    ///
    /// # Errors
    /// When it is refused.
    pub async fn circuit(&self, plugin: &str, params: Value) -> anyhow::Result<Circuit> {
        let request = CircuitRequest {
            plugin: plugin.parse()?,
            params: Some(params),
        };
        let (circuit, _) = self.client()?.put_circuit(&request, REQUEST_WAIT).await?;
        ensure!(
            circuit.is_settled(),
            "circuit {} is still being prepared",
            circuit.id
        );
        Ok(circuit)
    }

    /// Submits a task for a circuit and answers at once.
    ///
    /// # Errors
    /// When it is refused.
    pub async fn submit(&self, circuit: &str, input: Value) -> anyhow::Result<Task> {
        let request = TaskRequest {
            circuit: Some(circuit.to_owned()),
            input,
            ..TaskRequest::default()
        };
        Ok(self.client()?.submit(&request).await?)
    }

    /// Waits until a task has its proof.
    ///
    /// # Errors
    /// When it ends otherwise, or not in time.
    pub async fn done(&self, task: &str) -> anyhow::Result<Task> {
        let task = self.client()?.wait_task(task, PATIENCE, |_| {}).await?;
        if task.state != TaskState::Done {
            bail!("task {} is {}: {:?}", task.id, task.state, task.error);
        }
        Ok(task)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // It may be gone already, which is as good.
        let _ = self.process.kill();
        let _ = self.process.wait();
        if thread::panicking() {
            eprintln!("{}", shown_log(self.folder.path()));
        }
        crate::refuse_fallback(&self.log().unwrap_or_default());
    }
}

fn launch(folder: &Path, listen: &str, options: &Options) -> anyhow::Result<(Child, ReadyLine)> {
    let mut process = spawn(folder, listen, options)?;
    match ready(&mut process) {
        Ok(told) => Ok((process, told)),
        Err(error) => {
            let _ = process.kill();
            let status = process.wait();
            Err(error.context(format!("status {status:?}; {}", shown_log(folder))))
        }
    }
}

fn spawn(folder: &Path, listen: &str, options: &Options) -> anyhow::Result<Child> {
    let log = fs::OpenOptions::new()
        .create(true)
        .append(true)
        .open(folder.join("node.log"))?;
    let params = match options.own_params {
        true => folder.join("data/params"),
        false => params_dir()?,
    };
    // A variable, because released binaries that tests start do not know the flag.
    let no_plugins = if options.first_party { "false" } else { "true" };
    // Stories make tasks wait behind one that runs, on any number of cores.
    let one_slot = !options.config.contains("slots =");
    program(&options.through)?
        .env("AUREOLE_NO_PLUGINS", no_plugins)
        .args([
            "dev",
            "--output",
            "json",
            "--listen",
            listen,
            "--log",
            options.log,
        ])
        .arg("--config")
        .arg(folder.join("node.toml"))
        .arg("--data-dir")
        .arg(folder.join("data"))
        .arg("--params-dir")
        .arg(params)
        .args(options.unsafe_setup.then_some("--unsafe-setup"))
        .args(one_slot.then_some("--slots=1"))
        .current_dir(folder)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(log)
        .spawn()
        .context("could not start the node")
}

fn program(through: &[String]) -> anyhow::Result<Command> {
    let Some((first, arguments)) = through.split_first() else {
        return Ok(Command::new(binary()?));
    };
    let mut command = Command::new(first);
    command.args(arguments).arg(binary()?);
    Ok(command)
}

/// Reads the line that says where the node answers.
fn ready(process: &mut Child) -> anyhow::Result<ReadyLine> {
    let stdout = process
        .stdout
        .take()
        .context("the node's output is not ours to read")?;
    let (send, receive) = mpsc::channel();
    // Reads to the end, so that the node never blocks on a full pipe.
    thread::spawn(move || {
        for line in BufReader::new(stdout).lines().map_while(Result::ok) {
            let _ = send.send(line);
        }
    });
    let line = match receive.recv_timeout(PATIENCE) {
        Ok(line) => line,
        Err(mpsc::RecvTimeoutError::Timeout) => bail!("the node was not ready in {PATIENCE:?}"),
        Err(mpsc::RecvTimeoutError::Disconnected) => bail!("the node ended before it was ready"),
    };
    let event: Value = serde_json::from_str(&line)
        .with_context(|| format!("the node's first line is no JSON: {line}"))?;
    ensure!(
        event["event"] == "ready",
        "the node's first line is {event}"
    );
    let text = |name: &str| event[name].as_str().map(str::to_owned);
    Ok(ReadyLine {
        url: text("url").context("the node does not say where it answers")?,
        metrics: text("metrics"),
    })
}

fn read_log(folder: &Path) -> anyhow::Result<String> {
    let log = fs::read(folder.join("node.log")).context("could not read the node's log")?;
    Ok(String::from_utf8_lossy(&log).into_owned())
}

fn shown_log(folder: &Path) -> String {
    let log = read_log(folder).unwrap_or_else(|error| format!("{error:#}"));
    let lines: Vec<&str> = log.lines().collect();
    let from = lines.len().saturating_sub(LOG_LINES_SHOWN);
    format!(
        "the node's log ends with:\n{}",
        lines.get(from..).unwrap_or_default().join("\n")
    )
}
