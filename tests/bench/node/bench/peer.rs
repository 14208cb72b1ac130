//! Loops of Zakura in a program of their own, which `AUREOLE_PEERS` names.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use anyhow::Context as _;

pub(crate) struct Zakura {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

impl Zakura {
    /// Starts the program for Merkle paths of a depth.
    pub(crate) fn start(depth: u32, k: u32) -> anyhow::Result<Self> {
        let program = std::env::var_os("AUREOLE_PEERS")
            .context("AUREOLE_PEERS names no program; `cargo xtask bench` builds one")?;
        let mut child = Command::new(program)
            .args(["author", &depth.to_string(), &k.to_string()])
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

    /// Proofs a second of so many loops that share the cores.
    pub(crate) fn rate(&mut self, loops: u32, proofs: u32) -> anyhow::Result<f64> {
        writeln!(self.input, "{loops} {proofs}")?;
        let mut line = String::new();
        self.output.read_line(&mut line)?;
        let seconds: f64 = line.trim().parse().context("Zakura's loop ended")?;
        Ok(f64::from(proofs) / seconds)
    }
}

impl Drop for Zakura {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
