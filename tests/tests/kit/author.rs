//! Test helpers for a plugin author: a folder, the program, and crates created by `plugin new`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::Context as _;
use aureole_tests::{KEY, Node, Options, binary, cli::CommandOutput, params_dir};
use serde_json::Value;

/// This checkout.
pub(crate) fn checkout() -> anyhow::Result<PathBuf> {
    Ok(fs::canonicalize(
        Path::new(env!("CARGO_MANIFEST_DIR")).join(".."),
    )?)
}

/// An author's folder and node.
#[derive(Debug)]
pub(crate) struct Author {
    folder: tempfile::TempDir,
    url: Option<String>,
}

impl Author {
    /// An author with an empty folder, who talks to a node or to none.
    pub(crate) fn new(url: Option<&str>) -> anyhow::Result<Self> {
        Ok(Self {
            folder: tempfile::Builder::new()
                .prefix("aureole-author-")
                .tempdir()?,
            url: url.map(str::to_owned),
        })
    }

    /// An author who has begun a plugin, with the SDK of this checkout: cargo compiles it once for
    /// all such authors, and what the program writes once for each.
    pub(crate) fn of(name: &str, url: Option<&str>) -> anyhow::Result<Self> {
        let author = Self::new(url)?;
        let sdk = checkout()?.display().to_string();
        author
            .run(&["plugin", "new", name, "--sdk", &sdk])?
            .text()?;
        Ok(author)
    }

    /// The author's folder.
    pub(crate) fn path(&self) -> &Path {
        self.folder.path()
    }

    /// A program with the environment of an author's shell.
    pub(crate) fn program(&self, program: &Path) -> anyhow::Result<Command> {
        let binary = binary()?;
        let folder = binary.parent().context("the binary stands in a folder")?;
        let path = std::env::var("PATH").unwrap_or_default();
        let mut command = Command::new(program);
        command
            .current_dir(self.path())
            .env("PATH", format!("{}:{path}", folder.display()))
            .env("AUREOLE_PARAMS_DIR", params_dir()?)
            .env("XDG_CACHE_HOME", aureole_tests::cli::cache_dir()?)
            .env("AUREOLE_OWN_KEYS", aureole_tests::cli::own_keys())
            .env("CARGO_TARGET_DIR", checkout()?.join("target/guest"))
            .env("AUREOLE_KEY", KEY)
            .env_remove("AUREOLE_URL")
            .stdin(Stdio::null());
        if let Some(url) = &self.url {
            command.env("AUREOLE_URL", url);
        }
        Ok(command)
    }

    /// Runs `aureole`.
    pub(crate) fn run(&self, arguments: &[&str]) -> anyhow::Result<CommandOutput> {
        ran(self.program(&binary()?)?.args(arguments))
    }

    /// Runs `aureole --output json` and reads its document, of a failure as well.
    pub(crate) fn json(&self, arguments: &[&str]) -> anyhow::Result<Value> {
        let ran = self.run(&[&["--output", "json"], arguments].concat())?;
        serde_json::from_str(&ran.stdout)
            .with_context(|| format!("no JSON document: {} {}", ran.stdout, ran.stderr))
    }

    /// Replaces text in a file of the author's.
    pub(crate) fn edit(&self, file: &str, from: &str, to: &str) -> anyhow::Result<()> {
        let path = self.path().join(file);
        let text = fs::read_to_string(&path)?;
        anyhow::ensure!(text.contains(from), "{file} has no `{from}`");
        Ok(fs::write(path, text.replacen(from, to, 1))?)
    }

    /// Adds text to the end of a file of the author's.
    pub(crate) fn append(&self, file: &str, text: &str) -> anyhow::Result<()> {
        self.write(file, &(fs::read_to_string(self.path().join(file))? + text))
    }

    /// Writes a file of the author's.
    pub(crate) fn write(&self, file: &str, text: &str) -> anyhow::Result<()> {
        Ok(fs::write(self.path().join(file), text)?)
    }
}

/// Runs a command to its end.
pub(crate) fn ran(command: &mut Command) -> anyhow::Result<CommandOutput> {
    let output = command
        .output()
        .with_context(|| format!("could not start {command:?}"))?;
    Ok(CommandOutput {
        code: output.status.code(),
        stdout: String::from_utf8(output.stdout).context("the output is no UTF-8")?,
        stderr: String::from_utf8(output.stderr).context("the errors are no UTF-8")?,
    })
}

/// The block of code that follows a text on a page of the manual.
pub(crate) fn block(page: &str, after: &str) -> anyhow::Result<String> {
    let page = fs::read_to_string(checkout()?.join(page))?;
    let (_, rest) = page.split_once(after).context("the page has the block")?;
    Ok(rest.split("```").next().unwrap_or_default().to_owned())
}

/// Runs a page's marked block against a new node, and returns the output.
pub(crate) fn follow(
    page: &str,
    marker: &str,
    unsafe_setup: bool,
) -> anyhow::Result<(Node, Author, String)> {
    let node = Node::start_with(Options {
        first_party: true,
        unsafe_setup,
        ..Options::default()
    })?;
    let author = Author::new(Some(node.url()))?;
    author.write(
        "page.sh",
        &block(page, &format!("<!-- {marker} -->\n```sh\n"))?,
    )?;
    let mut shell = author.program(Path::new("/bin/sh"))?;
    let output = ran(shell.args(["-eu", "page.sh"]))?.text()?;
    Ok((node, author, output))
}
