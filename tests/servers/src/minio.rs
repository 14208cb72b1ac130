//! A MinIO server, which speaks S3.

use std::io::Write as _;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use rustix::process::Signal;
use tempfile::TempDir;

use crate::Need;
use crate::child::Server;
use crate::ports::free_port;

/// A running server with one bucket. Dropped, it is killed and its folder removed.
#[derive(Debug)]
pub struct Minio {
    server: Server,
    program: PathBuf,
    address: SocketAddr,
    /// After the server: fields are dropped in order.
    folder: TempDir,
}

// === impl Minio ===

impl Minio {
    /// The bucket's name.
    pub const BUCKET: &str = "aureole";
    /// The id of the access key.
    pub const KEY_ID: &str = "test-key";
    /// Its secret.
    pub const SECRET: &str = "secret-of-the-test";

    /// Starts a server on the loopback address.
    ///
    /// # Errors
    /// When MinIO is not installed or does not start.
    pub fn start() -> anyhow::Result<Self> {
        Self::start_on(Ipv4Addr::LOCALHOST)
    }

    /// Starts a server on an address of this machine.
    ///
    /// # Errors
    /// As [`Minio::start`].
    pub fn start_on(host: Ipv4Addr) -> anyhow::Result<Self> {
        let server = Self {
            server: Server::default(),
            program: Need::Minio.require()?,
            address: (host, free_port()?).into(),
            folder: tempfile::Builder::new()
                .prefix("aureole-minio-")
                .tempdir()?,
        };
        std::fs::write(server.folder.path().join("secret"), Self::SECRET)?;
        server.restart()?;
        server.request("PUT", Self::BUCKET, b"")?;
        Ok(server)
    }

    /// Starts it again on its port and folder, after it was killed.
    ///
    /// # Errors
    /// When it does not start.
    pub fn restart(&self) -> anyhow::Result<()> {
        let command = || {
            let mut command = Command::new(&self.program);
            command
                .args(["server", "data", "--address", &self.address.to_string()])
                .current_dir(self.folder.path())
                .env_clear()
                .env("HOME", self.folder.path())
                .env("MINIO_ROOT_USER", Self::KEY_ID)
                .env("MINIO_ROOT_PASSWORD", Self::SECRET)
                .env("MINIO_UPDATE", "off")
                .env("MINIO_BROWSER", "off");
            command
        };
        let log = self.folder.path().join("log");
        self.server
            .start(command, &log, || self.request("GET", "", b"").is_ok())
    }

    /// Kills it.
    ///
    /// # Errors
    /// When it does not run.
    pub fn kill(&self) -> anyhow::Result<()> {
        self.server.end(Signal::KILL)
    }

    /// Stops it (SIGSTOP): its sockets stay open and nothing answers.
    ///
    /// # Errors
    /// When it does not run.
    pub fn pause(&self) -> anyhow::Result<()> {
        self.server.send(Signal::STOP)
    }

    /// Lets it go on.
    ///
    /// # Errors
    /// When it does not run.
    pub fn resume(&self) -> anyhow::Result<()> {
        self.server.send(Signal::CONT)
    }

    /// Gives the bucket a quota of one byte, or lifts it.
    ///
    /// # Errors
    /// When it refuses.
    pub fn set_full(&self, is_full: bool) -> anyhow::Result<()> {
        let path = format!("minio/admin/v3/set-bucket-quota?bucket={}", Self::BUCKET);
        let quota = serde_json::json!({"quota": u8::from(is_full), "quotatype": "hard"});
        self.request("PUT", &path, quota.to_string().as_bytes())
            .map(drop)
    }

    /// Its address.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// The section of a coordinator's configuration for a prefix of the bucket.
    #[must_use]
    pub fn section(&self, prefix: &str) -> String {
        format!(
            "\n[depot.s3]\nurl = \"s3://{}/{prefix}\"\nendpoint = \"{}\"\nregion = \"us-east-1\"\n\
             access_key_id = \"{}\"\nsecret_key_file = \"{}\"\n",
            Self::BUCKET,
            self.endpoint(),
            Self::KEY_ID,
            self.folder.path().join("secret").display()
        )
    }

    /// Sends a signed request for a path such as `BUCKET/KEY`, and returns the answer's body.
    ///
    /// # Errors
    /// When it does not answer, or with an error.
    pub fn request(&self, method: &str, path: &str, body: &[u8]) -> anyhow::Result<Vec<u8>> {
        let mut curl = Command::new("curl")
            .args(["--silent", "--show-error", "--fail", "--max-time", "30"])
            .args(["--noproxy", "*", "--request", method, "--data-binary", "@-"])
            .args(["--aws-sigv4", "aws:amz:us-east-1:s3", "--user"])
            .arg(format!("{}:{}", Self::KEY_ID, Self::SECRET))
            .args(["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"])
            .args(["--header", "content-type: application/octet-stream"])
            .arg(format!("{}/{path}", self.endpoint()))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        curl.stdin.take().context("no input")?.write_all(body)?;
        let answer = curl.wait_with_output()?;
        let why = String::from_utf8_lossy(&answer.stderr);
        ensure!(answer.status.success(), "{method} {path}: {why}");
        Ok(answer.stdout)
    }
}
