//! A helper program with stock halo2 that runs beside a bench and answers each line with a line.
//! `AUREOLE_STOCK` names it.

use std::ffi::OsStr;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use anyhow::{Context as _, ensure};

pub(crate) struct StockProcess {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

impl StockProcess {
    pub(crate) fn start(arguments: &[&OsStr]) -> anyhow::Result<Self> {
        let program = std::env::var_os("AUREOLE_STOCK")
            .context("AUREOLE_STOCK names no program; `cargo xtask bench` builds one")?;
        let mut child = Command::new(program)
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let input = child.stdin.take().context("its input is not a pipe")?;
        let output = child.stdout.take().context("its output is not a pipe")?;
        let output = BufReader::new(output);
        Ok(Self {
            child,
            input,
            output,
        })
    }

    /// Asks for a piece of work, and returns its time in milliseconds.
    pub(crate) fn time(&mut self, request: &str) -> anyhow::Result<f64> {
        writeln!(self.input, "{request}")?;
        self.line()?.parse().context("it prints milliseconds")
    }

    pub(crate) fn line(&mut self) -> anyhow::Result<String> {
        let mut line = String::new();
        let read = self.output.read_line(&mut line)?;
        ensure!(read > 0, "stock halo2 ended");
        Ok(line.trim().to_owned())
    }
}

impl Drop for StockProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
