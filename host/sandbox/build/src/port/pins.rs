//! Makes the plugin's other dependencies give way to the versions that a ported crate has locked.
//!
//! At a conflict cargo keeps the package that it meets first, and the SDK's newest dependencies ask for recent releases
//! of serde and others. Only an exact requirement makes cargo look for earlier releases of those dependencies.

use std::collections::BTreeSet;

use serde_json::json;

use super::lock::{Id, Lock};
use crate::cargo::asked;
use crate::error::Error;
use crate::files::{self, Saved};
use crate::workspace::{Package, Workspace};

impl Workspace {
    /// The lock file that cargo makes of `seed` with these exact packages of crates.io, if they fit the plugin.
    /// The plugin's files stay as they are.
    pub(super) fn lock_with(
        &self,
        package: &Package,
        seed: &Lock,
        pins: &BTreeSet<Id>,
    ) -> Result<Option<String>, Error> {
        let manifest = Saved::new(package.folder.join("Cargo.toml"))?;
        let lock = Saved::new(self.root().join("Cargo.lock"))?;
        let mut text = manifest.text().to_owned();
        for (index, Id { name, version, .. }) in pins.iter().enumerate() {
            let (name, version) = (json!(name), json!(format!("={version}")));
            // With the mark, the next build removes these lines if this one is interrupted.
            for line in [
                format!("[target.'cfg(any())'.dependencies.pinned-{index}]"),
                format!("package = {name}"),
                format!("version = {version}"),
                "default-features = false".to_owned(),
            ] {
                text += &format!("\n{line} {}", super::settings::MARK);
            }
        }
        let resolved = files::update(&manifest.path, &text)
            .and_then(|()| files::update(&lock.path, &seed.to_string()))
            .and_then(|()| asked(self.cargo().args(["update", "--workspace"]), "cargo"))
            .and_then(|_| files::read(&lock.path));
        manifest.restore()?;
        lock.restore()?;
        match resolved {
            Err(Error::Failed { .. }) => Ok(None),
            other => other,
        }
    }
}
