//! Errors of building a component from a crate.

use std::io;
use std::path::PathBuf;
use std::process::ExitStatus;

/// What an encoder said.
pub(crate) type Cause = Box<dyn std::error::Error + Send + Sync>;

/// Why there is no component.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A program of the toolchain could not be started.
    #[error("`{program}` could not be started; plugins are built with cargo and rustc from rustup")]
    Start {
        /// Its name.
        program: &'static str,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// A program of the toolchain said no. What it has to say of it, it has said already where
    /// `detail` is empty.
    #[error("`{command}` ended with {status}{}{detail}", if detail.is_empty() { "" } else { ": " })]
    Failed {
        /// What was run.
        command: String,
        /// How it ended.
        status: ExitStatus,
        /// What it said, if it was kept from the terminal.
        detail: String,
    },
    /// A program of the toolchain answered something else than it should.
    #[error("the output of `{command}` cannot be read: {detail}")]
    Answer {
        /// What was run.
        command: &'static str,
        /// What is wrong.
        detail: String,
    },
    /// There is no home to find cargo's packages in.
    #[error("neither CARGO_HOME nor HOME is set, so cargo's packages cannot be found")]
    NoHome,
    /// The folder holds no plugin.
    #[error(
        "{folder} holds no plugin: a package whose [lib] has `crate-type = [\"rlib\", \"cdylib\"]`"
    )]
    NoPlugin {
        /// The folder.
        folder: PathBuf,
    },
    /// The plugin's manifest does not single out one halo2 among its dependencies.
    #[error(
        "cannot tell which halo2 the circuit uses: in Cargo.toml, below [package.metadata.aureole], \
         set `halo2` to one of {found:?}"
    )]
    WhichHalo2 {
        /// The candidates, as `NAME@VERSION`.
        found: Vec<String>,
    },
    /// The circuit's halo2 has other traits than the SDK needs.
    #[error(
        "{halo2} is too old for plugins: move the circuit to version 0.3 or later of the same fork, and expect a new key"
    )]
    OldHalo2 {
        /// As `NAME@VERSION`.
        halo2: String,
    },
    /// The SDK cannot be compiled against the circuit's halo2.
    #[error(
        "plugins do not support {halo2}: move the circuit to {supported}. If this halo2 has the same interface, name \
         it in the plugin's Cargo.toml, below [package.metadata.aureole]: halo2 = \"{halo2}\""
    )]
    #[non_exhaustive]
    UnsupportedHalo2 {
        /// As `NAME@VERSION`.
        halo2: String,
        /// The versions of that fork that fit.
        supported: &'static str,
    },
    /// The folder of a crate to port has a workspace, but no package.
    #[error(
        "{folder} is a workspace: name the folder of its crate that has the circuit, one of {members:?}"
    )]
    #[non_exhaustive]
    NoCrate {
        /// The folder.
        folder: PathBuf,
        /// The folders of the workspace's crates, from that folder.
        members: Vec<PathBuf>,
    },
    /// The plugin cannot compile a ported crate as the crate's own workspace does.
    #[error(
        "the plugin cannot compile the ported crate as the crate's own workspace does, so it could prove another \
         circuit:\n  - {}\nIf these differences cannot change the circuit, accept them in the plugin's Cargo.toml, \
         below [package.metadata.aureole]:\n  may-differ = {may_differ:?}",
        differences.join("\n  - ")
    )]
    #[non_exhaustive]
    Differs {
        /// A sentence for each difference, with its remedy.
        differences: Vec<String>,
        /// The value of `may-differ` that accepts them all.
        may_differ: Vec<String>,
    },
    /// A ported crate's workspace has changed, and the plugin's files may not.
    #[error(
        "the plugin no longer matches the ported crate's workspace:\n  - {}\nBuild it without --locked to take \
         over these changes",
        changes.join("\n  - ")
    )]
    #[non_exhaustive]
    Outdated {
        /// A sentence for each change.
        changes: Vec<String>,
    },
    /// The plugin's manifest asks for a stack that it cannot have.
    #[error(
        "`stack-mib` below [package.metadata.aureole] in Cargo.toml must be a whole number from 1 to {}",
        crate::limits::STACK_MIB_MAX
    )]
    StackSize,
    /// The toolchain lacks the target that plugins are compiled for.
    #[error(
        "plugins compile to {target}, which this toolchain lacks: `rustup target add {target}` \
         installs it"
    )]
    NoTarget {
        /// The target.
        target: &'static str,
        /// What came of trying.
        #[source]
        source: Box<Error>,
    },
    /// The module is no plugin.
    #[error(
        "no component can be made of {package}: its module does not implement the plugins' world; \
         does the crate call `aureole_sdk::export!`?"
    )]
    World {
        /// The package.
        package: String,
        /// What the encoder said.
        #[source]
        source: Cause,
    },
    /// The compiler used instructions that it may get wrong.
    #[error(
        "{package} was compiled with the target feature `wide-arithmetic`, which LLVM before 23 can \
         compile to wrong results; use the SDK's rust-toolchain.toml"
    )]
    WideArithmetic {
        /// The package.
        package: String,
    },
    /// The module of another language does not fit the contract.
    #[error(
        "no component can be made of {module}: it does not export and import what wit/circuit.wit \
         says"
    )]
    Module {
        /// Its name.
        module: String,
        /// What the encoder said.
        #[source]
        source: Cause,
    },
    /// A file could not be read or written.
    #[error("{path} could not be {done}")]
    File {
        /// The file.
        path: PathBuf,
        /// What should have been done with it.
        done: &'static str,
        /// Why not.
        #[source]
        source: io::Error,
    },
    /// Another setting in the plugin's manifest has a wrong value.
    #[error("`{name}` below [package.metadata.aureole] in Cargo.toml must be {expected}")]
    #[non_exhaustive]
    Setting {
        /// Its key.
        name: &'static str,
        /// The values that it can have.
        expected: &'static str,
    },
    /// A ported crate comes from git, but cargo has only a vendored copy of it.
    #[error(
        "the vendored copy of `{name}` lacks the lock file and the settings of its git repository, so the plugin \
         could prove another circuit: clone the repository and depend on the crate's folder. Or accept this in the \
         plugin's Cargo.toml, below [package.metadata.aureole]: may-differ = [\"{name}\"]"
    )]
    #[non_exhaustive]
    Vendored {
        /// The crate's package.
        name: String,
    },
    /// A dependency supplies random bytes, and the build cannot disconnect it.
    #[error(
        "the crate `{name}` registers a source of random bytes with getrandom, and they would be predictable. To \
         build the plugin without that source, set `system = true` below [package.metadata.aureole] in Cargo.toml"
    )]
    #[non_exhaustive]
    Randomness {
        /// The crate.
        name: String,
    },
    /// A crate cannot become a plugin.
    #[error("{reason}")]
    #[non_exhaustive]
    NotPortable {
        /// Why not, and what works.
        reason: String,
    },
    /// No native build of a ported crate can verify the plugin's proofs.
    #[error("{reason}")]
    #[non_exhaustive]
    NoVerifier {
        /// Why not.
        reason: &'static str,
    },
}
