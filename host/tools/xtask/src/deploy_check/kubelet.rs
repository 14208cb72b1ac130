//! The chart on a real API server and kubelet: installs their programs, and runs
//! `deployments/helm/try.sh`, which names whatever is still missing.

use std::path::Path;
use std::process::Command;

use super::report::Report;
use super::tools::apt;
use crate::shell::{self, on_path};

pub(super) const GROUP: &str = "kubelet";

/// Where conda-forge's programs are put, below the workspace.
const FOLDER: &str = "target/deploy-check/kubelet";

/// Kubernetes 1.35 and later refuse machines with version 1 of control groups.
const CONDA: [&str; 5] = [
    "kubernetes-server=1.34",
    "kubernetes-client=1.34",
    "kubernetes-helm",
    "etcd",
    "coredns",
];

/// Debian's packages, each with a file that it brings.
const DEBIAN: [(&str, &str); 9] = [
    ("/usr/bin/docker-registry", "docker-registry"),
    ("/usr/bin/containerd", "containerd"),
    ("/usr/lib/cni/bridge", "containernetworking-plugins"),
    ("/usr/sbin/iptables", "iptables"),
    ("/usr/sbin/conntrack", "conntrack"),
    ("/bin/ip", "iproute2"),
    ("/usr/bin/jq", "jq"),
    ("/usr/lib/postgresql", "postgresql"),
    ("/usr/bin/redis-server", "redis-server"),
];

/// Installs the chart with the released program, upgrades it to `binary`, and follows the runbooks.
pub(super) fn run(workspace: &Path, binary: &Path, report: &mut Report) -> anyhow::Result<()> {
    if !cfg!(target_os = "linux") || !super::tools::is_root() {
        report.lacks(GROUP, "a kubelet", "it needs Linux and root");
        return Ok(());
    }
    for (file, package) in DEBIAN {
        if !Path::new(file).exists() && !apt(package) {
            report.lacks(GROUP, package, "install it with the package manager");
        }
    }
    let folder = workspace.join(FOLDER);
    if !folder.join("bin/kubelet").is_file() && on_path("micromamba") {
        let mut create = Command::new("micromamba");
        create.args(["create", "--yes", "--quiet", "--channel", "conda-forge"]);
        if let Err(error) = shell::run(create.arg("--prefix").arg(&folder).args(CONDA)) {
            report.lacks(GROUP, "Kubernetes", &format!("{error:#}"));
        }
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    let places = std::iter::once(folder.join("bin")).chain(std::env::split_paths(&path));
    let mut script = Command::new(workspace.join("deployments/helm/try.sh"));
    script.env("PATH", std::env::join_paths(places)?);
    report.checks(GROUP, script.env(super::BINARY, binary))
}
