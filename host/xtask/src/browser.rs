//! Finds or installs the browser for the console's tests: Chromium, and the npm packages that
//! control it.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;

use crate::{servers, shell};

/// The environment variable that gives the test the browser's path.
pub(crate) const BROWSER: &str = "AUREOLE_BROWSER";

/// The variable's value when no browser could be installed.
pub(crate) const NONE: &str = "none";

/// The environment variable that gives the test the folder of the npm packages.
pub(crate) const TOOLS: &str = "AUREOLE_BROWSER_TOOLS";

/// The npm packages that drive the browser and check accessibility.
const PACKAGES: [&str; 2] = ["playwright-core@1.65.1", "axe-core@4.14.1"];

/// Where they are put, below the workspace.
const FOLDER: &str = "target/console-browser";

/// What Chromium is called, on one system or another.
const NAMES: [&str; 4] = [
    "chromium",
    "chromium-browser",
    "google-chrome",
    "google-chrome-stable",
];

/// A browser, and what drives it.
#[derive(Debug)]
pub(crate) struct Browser {
    pub(crate) program: PathBuf,
    pub(crate) tools: PathBuf,
}

/// The browser: the one that the variable names, one that is installed, or Debian's, where that can be
/// installed.
pub(crate) fn make_ready(workspace: &Path) -> anyhow::Result<Browser> {
    let program: PathBuf = match std::env::var_os(BROWSER) {
        Some(program) => program.into(),
        None => installed()?,
    };
    if program == Path::new(NONE) {
        let tools = PathBuf::new();
        return Ok(Browser { program, tools });
    }
    let tools = match std::env::var_os(TOOLS) {
        Some(tools) => tools.into(),
        None => packages(workspace)?,
    };
    Ok(Browser { program, tools })
}

fn installed() -> anyhow::Result<PathBuf> {
    if let Some(program) = find(&NAMES) {
        return Ok(program);
    }
    servers::install(&["chromium"])
        .context("Chromium is missing; install it, for example with `apt-get install chromium`")?;
    find(&NAMES).context("Chromium was installed but is not in the PATH")
}

fn find(names: &[&str]) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders: Vec<PathBuf> = std::env::split_paths(&path).collect();
    let mut places = names
        .iter()
        .flat_map(|name| folders.iter().map(move |folder| folder.join(name)));
    places.find(|place| place.is_file())
}

/// The packages in their folder, by npm.
fn packages(workspace: &Path) -> anyhow::Result<PathBuf> {
    let folder = workspace.join(FOLDER);
    let wanted = PACKAGES.join(" ");
    let stamp = folder.join("installed");
    if std::fs::read_to_string(&stamp).is_ok_and(|installed| installed == wanted) {
        return Ok(folder);
    }
    shell::step("installing the packages that control the browser");
    std::fs::create_dir_all(&folder)?;
    std::fs::write(folder.join("package.json"), "{\"private\": true}\n")?;
    let mut npm = Command::new("npm");
    npm.args(["install", "--silent", "--no-audit", "--no-fund"])
        .args(["--save-exact", "--ignore-scripts"])
        .args(PACKAGES)
        .current_dir(&folder);
    shell::run(&mut npm)?;
    std::fs::write(stamp, wanted)?;
    Ok(folder)
}

#[cfg(test)]
mod tests {
    //! Tests of the search for a browser.

    use super::find;

    #[test]
    fn a_program_is_found_by_any_of_its_names() {
        assert!(find(&["no-such-browser", "sh"]).is_some());
        assert!(find(&["no-such-browser"]).is_none());
    }
}
