//! An OCI registry that asks for a password, and the client `oras`.

use std::fs;
use std::net::TcpStream;
use std::process::Command;

use tempfile::TempDir;

use crate::Need;
use crate::child::Server;
use crate::ports::free_port;

/// The bcrypt hash of [`Registry::PASSWORD`].
const PASSWORD_HASH: &str = "$2b$04$i48liOoLvnbM7Av3eath..LNhbMxyBy/fPR20hNkJtxBn1./lmGJi";

/// A running registry without TLS. Dropped, it is killed and its folder removed.
#[derive(Debug)]
pub struct Registry {
    _server: Server,
    address: String,
    /// After the server: fields are dropped in order.
    _folder: TempDir,
}

// === impl Registry ===

impl Registry {
    /// Its only user.
    pub const USER: &str = "author";
    /// That user's password.
    pub const PASSWORD: &str = "swordfish";

    /// Starts an empty registry.
    ///
    /// # Errors
    /// When it is not installed or does not start.
    pub fn start() -> anyhow::Result<Self> {
        let program = Need::Registry.require()?;
        let (folder, address) = (tempfile::tempdir()?, format!("127.0.0.1:{}", free_port()?));
        let file = |name| folder.path().join(name);
        let config = format!(
            "version: 0.1\nhttp: {{addr: '{address}'}}\nstorage: {{filesystem: {{rootdirectory: data}}}}\n\
             auth: {{htpasswd: {{realm: tests, path: users}}}}\n"
        );
        fs::write(file("config.yml"), config)?;
        fs::write(file("users"), format!("{}:{PASSWORD_HASH}\n", Self::USER))?;
        let command = || {
            let mut command = Command::new(&program);
            command.args(["serve", "config.yml"]).current_dir(&folder);
            command
        };
        let server = Server::default();
        server.start(command, &file("log"), || {
            TcpStream::connect(&address).is_ok()
        })?;
        Ok(Self {
            _server: server,
            address,
            _folder: folder,
        })
    }

    /// Its host and port.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// The program `oras`, which is installed with the registry.
    #[must_use]
    pub fn oras() -> Command {
        Command::new(Need::Registry.folder().join("bin/oras"))
    }
}
