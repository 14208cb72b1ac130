//! The process of halo2-axiom-gpu for one circuit.

use std::{
    env,
    fs::File,
    io::{BufRead as _, BufReader, BufWriter, Write as _},
    path::Path,
    process::{Child, ChildStdout, Command, Stdio},
};

use anyhow::Context as _;
use aureole_kzg::{Forgeable, Params};
use gpu_circuits::{Answer, Request};
use halo2_base::halo2_proofs::SerdeFormat;

pub struct Peer {
    child: Child,
    answers: BufReader<ChildStdout>,
}

impl Peer {
    /// Starts the program beside this one. It makes its key before its first answer.
    pub fn start(name: &str, params: &Params<Forgeable>, folder: &Path) -> anyhow::Result<Self> {
        let path = folder.join(format!("{name}.params"));
        let mut file = BufWriter::new(File::create(&path)?);
        (params.halo2()).write_custom(&mut file, SerdeFormat::RawBytesUnchecked)?;
        file.flush()?;
        let mut command = Command::new(env::current_exe()?.with_file_name("gpu-peer"));
        // The folder has CUDA's runtime too.
        let inherited = env::var_os("LD_LIBRARY_PATH").unwrap_or_default();
        let folders = env::split_paths(&inherited).chain([env::current_exe()?.with_file_name("")]);
        command.env("LD_LIBRARY_PATH", env::join_paths(folders)?);
        command
            .arg(name)
            .arg(path)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut child = command.spawn().context("could not start gpu-peer")?;
        let answers = BufReader::new(child.stdout.take().context("gpu-peer has no output")?);
        Ok(Self { child, answers })
    }

    pub fn ask(&mut self, request: Request) -> anyhow::Result<Answer> {
        let input = self.child.stdin.as_mut().context("gpu-peer has no input")?;
        writeln!(input, "{}", serde_json::to_string(&request)?)?;
        // Its library prints lines of its own.
        let mut lines = (&mut self.answers).lines().map_while(Result::ok);
        let answer = lines.find_map(|line| serde_json::from_str(&line).ok());
        answer.context("gpu-peer has ended")
    }
}

impl Drop for Peer {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
