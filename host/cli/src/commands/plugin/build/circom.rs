//! `aureole plugin build` for circom: translates its output, and checks that the plugin has lost no constraint.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufReader, Read as _};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_build::Component;
use aureole_circom::{Error, Sources, Translated};
use aureole_circom_check::{Certificate, R1cs};
use aureole_ir::{CheckedCircuit, Field, Limits};
use aureole_proof_file::{Presentation, public_name};
use aureole_prover::K_MAX;
use indicatif::ProgressBar;
use serde_json::json;

use super::Circom;
use crate::context::Context;
use crate::host::{Host, failure};
use crate::workbench::Purpose;
use crate::{print, progress};

/// A circuit with fewer constraints has a short proof with any optimisation.
const HINT_FROM_CONSTRAINTS: u32 = 1000;

/// A template with so many instances has a fifth of the 10,000 functions that a plugin may have.
const INSTANCES_BLAMED: usize = 1000;

/// How much older than the R1CS another file of its compilation may be.
const SAME_COMPILATION: Duration = Duration::from_secs(5);

/// What circom writes for one circuit.
struct Files {
    r1cs: PathBuf,
    sym: PathBuf,
    witness_module: PathBuf,
}

/// A plugin that runs circom's checks on the wires that it is given.
pub(in crate::commands::plugin) struct ReplayPlugin {
    pub(in crate::commands::plugin) host: Host,
    pub(in crate::commands::plugin) r1cs: R1cs,
    pub(in crate::commands::plugin) certificate: Certificate,
}

/// Builds a `.r1cs` or `.circom` file, and returns the component with the file that has it.
pub(super) async fn build(
    context: &Context,
    path: &Path,
    options: &Circom,
    out: Option<&Path>,
) -> anyhow::Result<(Component, PathBuf)> {
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let name = options.name.clone().unwrap_or_else(|| plugin_name(&stem));
    let version = options.version.as_deref().unwrap_or("0.1.0");
    let out = out.map_or_else(|| format!("{stem}.wasm").into(), Path::to_owned);
    ensure!(
        !is_core_module(&out),
        "{} looks like circom's witness module, and would be lost: give the plugin another file with -o",
        out.display()
    );

    let compiled = tempfile::tempdir().context("could not create a temporary folder")?;
    let files = if path.extension().is_some_and(|ending| ending == "circom") {
        compile(path, options, compiled.path())?;
        Files::beside(
            &compiled.path().join(format!("{stem}.r1cs")),
            &stem,
            options,
        )
    } else {
        ensure!(
            options.libraries.is_empty() && options.prime.is_none(),
            "-l and --prime are for a .circom file, and {} is compiled",
            path.display()
        );
        Files::beside(path, &stem, options)
    };
    let spinner = progress::spinner(context.output, "reading the constraints");
    let built = checked_component(&files, options, &name, version, &spinner).await;
    spinner.finish_and_clear();
    let component = built?;
    component.write(&out)?;
    Ok((component, out))
}

/// Builds a `.r1cs` file for replays, unless it is not the source of the plugin with this summary and circuit.
pub(in crate::commands::plugin) async fn for_replays(
    path: &Path,
    summary: &str,
    circuit: &CheckedCircuit,
) -> anyhow::Result<ReplayPlugin> {
    let r1cs = read_r1cs(path)?;
    ensure!(aureole_circom::summary(&r1cs) == summary, "another size");
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let (options, hidden) = (Circom::default(), ProgressBar::hidden());
    let files = Files::beside(path, &stem, &options);
    let translated = translate(&files, &options, &r1cs, ("replay", "0.1.0"), true, &hidden)?;
    aureole_circom_check::check(&r1cs, circuit, &translated.certificate)?;
    let component = Component::from_module("replay", translated.module)?;
    let host = Host::open(component.bytes, K_MAX, Purpose::Trial).await?;
    host.compile().await.map_err(failure)?;
    Ok(ReplayPlugin {
        host,
        r1cs,
        certificate: translated.certificate,
    })
}

async fn checked_component(
    files: &Files,
    options: &Circom,
    name: &str,
    version: &str,
    spinner: &ProgressBar,
) -> anyhow::Result<Component> {
    let r1cs = read_r1cs(&files.r1cs)?;
    let Translated {
        module,
        certificate,
        commonest_template,
    } = translate(files, options, &r1cs, (name, version), false, spinner)?;
    let component = Component {
        version: version.to_owned(),
        ..Component::from_module(name, module)?
    };

    spinner.set_message("compiling the plugin");
    let host = Host::open(component.bytes.clone(), K_MAX, Purpose::Trial).await?;
    let too_large = |problem: aureole_worker_engine::Problem| {
        anyhow!(
            "a node would refuse this circuit: {}. Make the circuit smaller",
            problem.detail
        )
    };
    host.scan().map_err(|problem| match commonest_template {
        Some((template, count)) if count >= INSTANCES_BLAMED => anyhow!(
            "a node would refuse this circuit: {}. The template {} has {count} different sets of parameters, and circom \
             writes code for each: pass the parameter that varies as an input signal",
            problem.detail,
            print::foreign(template)
        ),
        _ => too_large(problem),
    })?;
    host.compile().await.map_err(too_large)?;
    let described = host.describe().await;
    let described =
        described.map_err(|problem| anyhow!("{}: choose --name and --version", problem.detail))?;

    // The check reads what the finished component returns, so it covers the linker and the adapter too.
    spinner.set_message("checking that no constraint is lost");
    let circuit = host.recording(json!({})).await.map_err(too_large)?.circuit;
    aureole_circom_check::check(&r1cs, &circuit, &certificate)
        .context("no plugin was written, because of a fault in Aureole's translation; please report this circuit")?;
    let shape = circuit.shape();
    spinner.suspend(|| {
        print::remark(format_args!(
            "checked: {} rows (k = {}) imply all {} constraints",
            shape.rows_used, shape.k, r1cs.constraint_count
        ));
        print::remark(match r1cs.field {
            Field::Bls12381Scalar => "curve: BLS12-381, which is circom's prime `bls12381`",
            _ => "curve: BN254, which is circom's prime `bn128`",
        });
        let inputs = described.public_inputs.iter().map(|it| (&*it.name, &*it.summary));
        let signals = Presentation::default().with_signals(inputs.clone()).signals;
        let names = Vec::from_iter(inputs.map(|(name, _)| match signals.get(name) {
            Some(signal) => format!("{signal} (`{name}` in the API)"),
            None => name.to_owned(),
        }));
        if !names.is_empty() {
            print::remark(format_args!("public inputs, in their order: {}", names.join(", ")));
        }
        if r1cs.constraint_count >= HINT_FROM_CONSTRAINTS && !has_linear_constraint(&r1cs) {
            print::remark("note: this looks like the output of `circom --O2`; that of `--O1` often proves several times faster");
        }
    });
    Ok(component)
}

fn read_r1cs(path: &Path) -> anyhow::Result<R1cs> {
    let shown = path.display();
    let bytes = fs::read(path).with_context(|| format!("could not read {shown}"))?;
    let r1cs = R1cs::read(bytes).map_err(|error| anyhow!("{shown} {error}"))?;
    let public_signals = r1cs.public_signals();
    let most = Limits::default().instance_cells_max;
    ensure!(
        public_signals <= most,
        "{shown} has {public_signals} public signals, and {most} are allowed: pack them, or make their hash public"
    );
    ensure!(
        r1cs.constraint_count > 0 || public_signals > 0,
        "{shown} has no constraint and no public signal, so a proof would say nothing: `<--` and `assert` add no constraint"
    );
    Ok(r1cs)
}

fn translate(
    files: &Files,
    options: &Circom,
    r1cs: &R1cs,
    (name, version): (&str, &str),
    is_for_replays: bool,
    spinner: &ProgressBar,
) -> anyhow::Result<Translated> {
    let missing = |path: &Path, option: &str| {
        format!(
            "could not read {}: compile with `circom --r1cs --wasm --sym`, or name the file with {option}",
            path.display()
        )
    };
    let witness_module = fs::read(&files.witness_module);
    let witness_module =
        witness_module.with_context(|| missing(&files.witness_module, "--witness"))?;
    let sym = File::open(&files.sym).with_context(|| missing(&files.sym, "--sym"))?;
    for (file, named, option) in [
        (&files.sym, &options.sym, "--sym"),
        (&files.witness_module, &options.witness, "--witness"),
    ] {
        ensure!(
            named.is_some() || !is_much_older(file, &files.r1cs)?,
            "{} is older than {}, so it may give values the wrong names: compile once with `--r1cs --wasm --sym`, or \
             name the file with {option} if it is of the same compilation",
            file.display(),
            files.r1cs.display()
        );
    }
    let sources = Sources {
        public_names: &public_names(&options.public_names)?,
        compared: &options.compared,
        has_receipts: options.receipts,
        is_for_replays,
        r1cs,
        sym: &mut BufReader::new(sym),
        witness_module: &witness_module,
        name,
        version,
    };
    let translated =
        aureole_circom::translate(sources, &|stage| spinner.set_message(stage.to_owned()));
    translated.map_err(|error| match error {
        Error::Sym(error) => anyhow!("{} {error}", files.sym.display()),
        Error::Module(error) => anyhow!("{} {error}", files.witness_module.display()),
    })
}

/// circom writes the R1CS first, and a copy or a checkout writes all files within moments.
pub(in crate::commands::plugin) fn is_much_older(file: &Path, r1cs: &Path) -> io::Result<bool> {
    let (own, r1cs) = (
        fs::metadata(file)?.modified()?,
        fs::metadata(r1cs)?.modified()?,
    );
    Ok(r1cs
        .duration_since(own)
        .is_ok_and(|age| age > SAME_COMPILATION))
}

fn public_names(given: &[String]) -> anyhow::Result<BTreeMap<String, String>> {
    let each = given.iter().map(|pair| {
        let parts = pair.split_once('=').filter(|(_, name)| public_name(name) == *name);
        let (signal, name) = parts.with_context(|| {
            format!("--public-name {pair}: write SIGNAL=NAME, with a name of small letters, digits and _, such as N=big_n")
        })?;
        Ok((signal.to_owned(), name.to_owned()))
    });
    each.collect()
}

/// Runs circom, whose own messages name the line of a mistake.
fn compile(source: &Path, options: &Circom, out: &Path) -> anyhow::Result<()> {
    let mut circom = Command::new("circom");
    // circom 2.1 would take `--O2`, whose long sums need more rows.
    circom
        .arg(source)
        .args(["--r1cs", "--wasm", "--sym", "--O1", "-o"])
        .arg(out);
    // Another prime than the compiler's would change the user's hashes, so only the user chooses one.
    circom.args(options.prime.iter().flat_map(|prime| ["--prime", prime]));
    for library in &options.libraries {
        circom.arg("-l").arg(library);
    }
    // Standard output is for this command's result.
    match circom.stdout(io::stderr()).status() {
        Ok(status) if status.success() => Ok(()),
        Ok(_) => bail!("circom could not compile {}", source.display()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => bail!(
            "`circom` is not on the PATH: install it, or compile with `--r1cs --wasm --sym` elsewhere and build the .r1cs file"
        ),
        Err(error) => Err(error).context("could not start `circom`"),
    }
}

impl Files {
    /// The files where circom puts them, unless the options name others.
    fn beside(r1cs: &Path, stem: &str, options: &Circom) -> Self {
        let usual_module = || {
            r1cs.with_file_name(format!("{stem}_js"))
                .join(format!("{stem}.wasm"))
        };
        Self {
            r1cs: r1cs.to_owned(),
            sym: options
                .sym
                .clone()
                .unwrap_or_else(|| r1cs.with_extension("sym")),
            witness_module: options.witness.clone().unwrap_or_else(usual_module),
        }
    }
}

/// A file's name in the letters that a plugin's name may have.
fn plugin_name(stem: &str) -> String {
    let words = stem.split(|character: char| !character.is_ascii_alphanumeric());
    Vec::from_iter(words.filter(|word| !word.is_empty()))
        .join("-")
        .to_ascii_lowercase()
}

fn is_core_module(path: &Path) -> bool {
    let mut head = [0; 8];
    let read = File::open(path).and_then(|mut file| file.read_exact(&mut head));
    read.is_ok() && head == *b"\0asm\x01\0\0\0"
}

fn has_linear_constraint(r1cs: &R1cs) -> bool {
    r1cs.constraints().any(|[a, ..]| a.terms().next().is_none())
}
