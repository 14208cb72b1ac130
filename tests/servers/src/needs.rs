//! The tools and rights that some tests need, and how to get each.
//!
//! A test that lacks one fails with [`Need::missing`]. `cargo xtask test` recognises that error and
//! counts the test as skipped, so no test passes without its tool.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Where Debian puts PostgreSQL's programs, below the folder of a version.
const POSTGRESQL: &str = "/usr/lib/postgresql";

/// What Chromium is called, on one system or another.
const BROWSERS: [&str; 4] = [
    "chromium",
    "chromium-browser",
    "google-chrome",
    "google-chrome-stable",
];

/// A tool or a right that not every machine has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    /// PostgreSQL's server programs.
    Postgres,
    /// The Redis server.
    Redis,
    /// The MinIO server, and curl to sign requests to it.
    Minio,
    /// The OCI registry `docker-registry`, and the client `oras`.
    Registry,
    /// Prometheus and `promtool`.
    Prometheus,
    /// Node.js 26 or later, and npm.
    Node,
    /// Python with its module `venv`.
    Python,
    /// The program `openssl`, which makes a certificate for the Python client's tests.
    OpenSsl,
    /// Chromium, and the npm packages that control it.
    Browser,
    /// The program `WebKitWebDriver`, and a display for its browser.
    WebKit,
    /// Schemathesis, which generates requests from the OpenAPI document.
    Schemathesis,
    /// OpenAPI Generator with Java, and the packages that its clients in Python and TypeScript need.
    Generator,
    /// Go, and the package that OpenAPI Generator's client imports.
    Go,
    /// The C compiler that made the committed module of the plugin in C.
    Zig,
    /// Foundry's `forge` and `anvil`, with solc and viem.
    Foundry,
    /// qemu and linkers for Arm, to run the prover's code for other processors.
    Arm,
    /// Network namespaces, to cut links.
    Namespaces,
    /// The right to mount a file system.
    Mount,
    /// A container with its own systemd, to install the Debian package in.
    Container,
}

// === impl Need ===

impl Need {
    /// Where Debian puts the sources of Go's packages.
    pub const GOPATH: &str = "/usr/share/gocode";

    /// All of them. Each comes after those that its installation uses.
    pub const ALL: [Self; 19] = [
        Self::Postgres,
        Self::Redis,
        Self::Minio,
        Self::Registry,
        Self::Prometheus,
        Self::Node,
        Self::Python,
        Self::OpenSsl,
        Self::Browser,
        Self::WebKit,
        Self::Schemathesis,
        Self::Generator,
        Self::Go,
        Self::Zig,
        Self::Foundry,
        Self::Arm,
        Self::Namespaces,
        Self::Mount,
        Self::Container,
    ];

    /// Its name in messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Postgres => "PostgreSQL",
            Self::Redis => "Redis",
            Self::Minio => "MinIO with curl",
            Self::Registry => "docker-registry with oras",
            Self::Prometheus => "Prometheus",
            Self::Node => "Node.js 26 with npm",
            Self::Python => "Python with venv",
            Self::OpenSsl => "OpenSSL",
            Self::Browser => "Chromium with Playwright",
            Self::WebKit => "WebKit with Xvfb",
            Self::Schemathesis => "Schemathesis",
            Self::Generator => "OpenAPI Generator with Java",
            Self::Go => "Go with validator.v2",
            Self::Zig => "Zig's C compiler",
            Self::Foundry => "Foundry with viem",
            Self::Arm => "qemu with linkers for Arm",
            Self::Namespaces => "network namespaces",
            Self::Mount => "the right to mount",
            Self::Container => "a Debian container",
        }
    }

    /// Debian's packages that it needs, if any, separated by spaces.
    #[must_use]
    pub fn package(self) -> Option<&'static str> {
        match self {
            Self::Postgres => Some("postgresql"),
            Self::Redis => Some("redis-server"),
            Self::Minio => Some("curl"),
            Self::Registry => Some("docker-registry"),
            Self::Prometheus => Some("prometheus"),
            Self::Node | Self::Foundry => Some("npm"),
            Self::Python | Self::Schemathesis | Self::Zig => Some("python3-venv"),
            Self::Generator => Some("default-jre-headless"),
            Self::Go => Some("golang-gopkg-validator.v2-dev"),
            Self::OpenSsl => Some("openssl"),
            Self::Browser => Some("chromium"),
            Self::WebKit => Some("webkit2gtk-driver xvfb"),
            Self::Arm => Some(
                "qemu-user gcc-aarch64-linux-gnu libc6-dev-arm64-cross gcc-arm-linux-gnueabihf libc6-dev-armhf-cross",
            ),
            Self::Namespaces => Some("iproute2"),
            Self::Mount => None,
            Self::Container => Some("systemd-container"),
        }
    }

    /// The command that brings it on Debian.
    #[must_use]
    pub fn command(self) -> String {
        let install = format!(
            "sudo apt-get install {}",
            self.package().unwrap_or_default()
        );
        match self {
            Self::Namespaces | Self::Mount | Self::Container => {
                "sudo --preserve-env env PATH=\"$PATH\" cargo xtask test --suite NAME".to_owned()
            }
            Self::Minio | Self::Go | Self::Registry => {
                format!("{install}; install micromamba; cargo xtask test --suite NAME")
            }
            Self::Browser => format!("{install} npm && cargo xtask test --suite NAME"),
            Self::Schemathesis | Self::Generator | Self::Zig | Self::Foundry => {
                format!("{install} && cargo xtask test --suite NAME")
            }
            _ => install,
        }
    }

    /// The folder into which `cargo xtask test` installs its packages of PyPI, npm or conda-forge.
    #[must_use]
    pub fn folder(self) -> PathBuf {
        let tools = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/tools");
        tools.join(format!("{self:?}").to_lowercase())
    }

    /// The program that tests start for it, if that is installed.
    #[must_use]
    pub fn program(self) -> Option<PathBuf> {
        let named = |variable| std::env::var_os(variable).map(PathBuf::from);
        let program = match self {
            Self::Postgres => newest_postgres().or_else(|| on_path("initdb")),
            Self::Redis => on_path("redis-server"),
            Self::Minio => on_path("minio").or_else(|| Some(self.folder().join("bin/minio"))),
            Self::Registry => on_path("docker-registry"),
            Self::Prometheus => on_path("prometheus"),
            Self::Node => on_path("node"),
            Self::Python => on_path("python3"),
            Self::OpenSsl => on_path("openssl"),
            Self::Browser => {
                named("AUREOLE_BROWSER").or_else(|| BROWSERS.into_iter().find_map(on_path))
            }
            Self::WebKit => on_path("WebKitWebDriver"),
            Self::Schemathesis => named("AUREOLE_SCHEMATHESIS")
                .or_else(|| Some(self.folder().join("bin/schemathesis"))),
            Self::Generator => Some(self.folder().join("bin/openapi-generator-cli")),
            Self::Go => Some(self.folder().join("bin/go")),
            Self::Zig => Some(self.folder().join("bin/python")),
            Self::Foundry => Some(crate::foundry::program("forge")),
            Self::Arm => on_path("qemu-aarch64"),
            Self::Namespaces => on_path("ip"),
            Self::Mount => on_path("mount"),
            Self::Container => on_path("systemd-nspawn"),
        };
        program.filter(|program| program.is_file())
    }

    /// Returns [`Need::program`], if the machine has everything else that belongs to it too.
    ///
    /// # Errors
    /// [`Need::missing`].
    pub fn require(self) -> anyhow::Result<PathBuf> {
        let program = self.program().filter(|program| self.works(program));
        program.ok_or_else(|| self.missing())
    }

    fn works(self, program: &Path) -> bool {
        let may_unshare = |kind| succeeds(Path::new("unshare"), &[kind, "true"]);
        match self {
            Self::Postgres | Self::Redis | Self::OpenSsl | Self::Schemathesis => true,
            Self::WebKit => on_path("Xvfb").is_some(),
            Self::Minio => on_path("curl").is_some(),
            Self::Registry => self.folder().join("bin/oras").is_file(),
            Self::Prometheus => program.with_file_name("promtool").is_file(),
            Self::Node => {
                let is_recent = "process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)";
                on_path("npm").is_some() && succeeds(program, &["--eval", is_recent])
            }
            Self::Python => succeeds(program, &["-c", "import ensurepip, venv"]),
            Self::Browser | Self::Foundry => {
                self.folder().join("installed").is_file() && Self::Node.require().is_ok()
            }
            Self::Generator => {
                on_path("java").is_some() && self.folder().join("npm/installed").is_file()
            }
            Self::Go => Path::new(Self::GOPATH)
                .join("src/gopkg.in/validator.v2")
                .is_dir(),
            Self::Zig => succeeds(program, &["-m", "ziglang", "version"]),
            Self::Arm => on_path("aarch64-linux-gnu-gcc")
                .and(on_path("arm-linux-gnueabihf-gcc"))
                .is_some(),
            Self::Namespaces => may_unshare("--net"),
            Self::Mount => may_unshare("--mount"),
            Self::Container => on_path("dpkg-deb").is_some() && may_unshare("--mount"),
        }
    }

    /// The error of a test that lacks it.
    #[must_use]
    pub fn missing(self) -> anyhow::Error {
        anyhow::anyhow!("{} On Debian, run: {}", self.sentence(), self.command())
    }

    /// The need whose [`Need::missing`] is in a test's output.
    #[must_use]
    pub fn missed_in(output: &str) -> Option<Self> {
        let mut all = Self::ALL.into_iter();
        all.find(|need| output.contains(&need.sentence()))
    }

    fn sentence(self) -> String {
        format!("this machine lacks {}.", self.name())
    }
}

fn on_path(program: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut places = std::env::split_paths(&path).map(|folder| folder.join(program));
    places.find(|place| place.is_file())
}

fn newest_postgres() -> Option<PathBuf> {
    let versions = Path::new(POSTGRESQL).read_dir().ok()?.flatten();
    let programs = versions.map(|version| version.path().join("bin/initdb"));
    programs.filter(|program| program.is_file()).max()
}

fn succeeds(program: &Path, arguments: &[&str]) -> bool {
    let mut command = Command::new(program);
    let output = command.args(arguments).stdin(Stdio::null()).output();
    output.is_ok_and(|output| output.status.success())
}

#[cfg(test)]
mod tests {
    use super::Need;

    #[test]
    fn each_need_is_recognised_in_the_output_of_a_test_that_lacks_it() {
        for need in Need::ALL {
            let error = need.missing().context("the server does not start");
            assert_eq!(Need::missed_in(&format!("Error: {error:?}")), Some(need));
        }
        assert_eq!(Need::missed_in("Error: Redis does not answer"), None);
    }
}
