//! circom and snarkjs as programs, and the circuits of `tests/circom`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::ensure;
use aureole_servers::{Need, npm_folder};
use halo2_axiom::halo2curves::bn256::Bn256;
use halo2_axiom::poly::{commitment::Params as _, kzg::commitment::ParamsKZG};
use sha2::{Digest as _, Sha256};

const CORPUS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/circom");

/// `circom2` is circom compiled to WebAssembly.
const PACKAGES: [&str; 8] = [
    "circom-2.1@npm:circom2@0.2.19",
    "circom-2.2@npm:circom2@0.2.23",
    "snarkjs@0.7.6",
    "circomlib@2.0.5",
    "@semaphore-protocol/circuits@4.14.2",
    "@zk-kit/binary-merkle-root.circom@2.0.0",
    "@zk-email/circuits@6.3.4",
    "@zk-email/zk-regex-circom@2.3.2",
];

/// The folders in which circom looks for the corpus's includes.
const LIBRARIES: [&str; 3] = [
    "node_modules",
    "node_modules/circomlib/circuits",
    "node_modules/@zk-kit/binary-merkle-root.circom/src",
];

/// A release of circom, and its option for optimising.
#[derive(Clone, Copy, Debug)]
pub struct Compiler {
    /// `2.1` or `2.2`.
    pub release: &'static str,
    /// `--O0`, `--O1` or `--O2`.
    pub optimisation: &'static str,
    /// The prime of the corpus: `bn128` or `bls12381`.
    pub prime: &'static str,
}

impl Compiler {
    /// The newest circom with its default.
    pub const USUAL: Self = Self {
        release: "2.2",
        optimisation: "--O1",
        prime: "bn128",
    };

    /// The same with the default prime of circom 2.3, which npm does not have.
    pub const BLS12_381: Self = Self {
        prime: "bls12381",
        ..Self::USUAL
    };

    /// The script that `node` runs as this circom.
    ///
    /// # Errors
    /// If npm cannot install it.
    pub fn script(self) -> anyhow::Result<PathBuf> {
        Ok(packages()?.join(format!("node_modules/circom-{}/cli.js", self.release)))
    }

    /// Compiles a file into its own folder, and returns the `.r1cs` file.
    ///
    /// # Errors
    /// With circom's messages.
    pub fn compile(self, source: &Path, options: &[&str]) -> anyhow::Result<PathBuf> {
        let mut circom = node()?;
        circom.arg(self.script()?).arg(source).args(options);
        circom.args(["--r1cs", "--wasm", "--sym", self.optimisation]);
        circom.arg("-o").arg(source.with_file_name(""));
        succeed(circom.args(LIBRARIES.iter().flat_map(|library| ["-l", library])))?;
        Ok(source.with_extension("r1cs"))
    }

    /// An input for a circuit of the corpus. Most serve both primes.
    #[must_use]
    pub fn input(self, name: &str) -> PathBuf {
        let own = input(&format!("{name}-{}", self.prime));
        if own.exists() { own } else { input(name) }
    }

    /// The `.r1cs` file of a circuit of the corpus, which is compiled once.
    ///
    /// # Errors
    /// With circom's messages.
    pub fn corpus(self, name: &str) -> anyhow::Result<PathBuf> {
        let folder = packages()?.join(format!(
            "{name}-{}{}-{}",
            self.release, self.optimisation, self.prime
        ));
        fs::create_dir_all(&folder)?;
        let lock = fs::File::create(folder.join("lock"))?;
        lock.lock()?;
        let text = fs::read_to_string(Path::new(CORPUS).join(format!("{name}.circom")))?;
        let source = folder.join(format!("{name}.circom"));
        let stamp = folder.join("compiled");
        let wanted = format!("{PACKAGES:?}\n{text}");
        if !fs::read_to_string(&stamp).is_ok_and(|compiled| compiled == wanted) {
            fs::write(&source, text)?;
            self.compile(&source, &["--prime", self.prime])?;
            fs::write(stamp, wanted)?;
        }
        Ok(source.with_extension("r1cs"))
    }
}

/// The folder with circom, snarkjs and the published circuits.
///
/// # Errors
/// If npm cannot install them.
pub fn packages() -> anyhow::Result<PathBuf> {
    npm_folder("circom", &PACKAGES, &[])
}

/// An input for a circuit of the corpus.
#[must_use]
pub fn input(name: &str) -> PathBuf {
    Path::new(CORPUS).join(format!("{name}.json"))
}

/// Where circom puts the witness module of a `.r1cs` file.
#[must_use]
pub fn witness_module(r1cs: &Path) -> PathBuf {
    let stem = r1cs.file_stem().unwrap_or_default().display();
    r1cs.with_file_name(format!("{stem}_js/{stem}.wasm"))
}

/// Writes the witness that circom's own script computes.
///
/// # Errors
/// If the script refuses the input.
pub fn write_witness(r1cs: &Path, input: &Path, out: &Path) -> anyhow::Result<()> {
    let module = witness_module(r1cs);
    let script = module.with_file_name("generate_witness.js");
    succeed(node()?.arg(script).arg(module).arg(input).arg(out)).map(drop)
}

/// Makes the parameters `own.params` for 2^k rows, and imports them into the folder's `params`. `params.json` chooses
/// them for a circuit.
///
/// # Errors
/// If the disk or the import fails.
pub fn own_ceremony(folder: &Path, k: u32) -> anyhow::Result<()> {
    let mut setup = Vec::new();
    ParamsKZG::<Bn256>::setup(k, rand_core::OsRng).write(&mut setup)?;
    // The file ends with the secret's point in G2.
    let fingerprint = hex::encode(Sha256::digest(&setup[setup.len() - 128..]));
    fs::write(folder.join("own.params"), setup)?;
    let choice = format!(r#"{{"$ceremony": "{fingerprint}"}}"#);
    fs::write(folder.join("params.json"), choice)?;
    let import = ["params", "import", "own.params", "--trust", &fingerprint];
    crate::cli::aureole_with(&folder.join("params"), None, folder, import)?.text()?;
    Ok(())
}

/// Node.js in the folder of the packages.
///
/// # Errors
/// If it or a package is missing.
pub fn node() -> anyhow::Result<Command> {
    let mut node = Command::new(Need::Node.require()?);
    node.current_dir(packages()?);
    Ok(node)
}

/// The command `snarkjs`.
///
/// # Errors
/// If it cannot be installed.
pub fn snarkjs() -> anyhow::Result<Command> {
    let mut snarkjs = node()?;
    snarkjs.arg("node_modules/snarkjs/build/cli.cjs");
    Ok(snarkjs)
}

/// Runs a program that must succeed, and returns its standard output.
///
/// # Errors
/// With all that it printed.
pub fn succeed(command: &mut Command) -> anyhow::Result<String> {
    let output = crate::cli::run(command)?;
    ensure!(
        output.code == Some(0),
        "{command:?}: {}{}",
        output.stdout,
        output.stderr
    );
    Ok(output.stdout)
}
