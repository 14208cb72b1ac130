//! The Helm chart, which names the release's image.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::ensure;

use super::{filled, put};
use crate::shell;

const FOLDER: &str = "deployments/helm/aureole";

/// Packs it into `out`.
pub(crate) fn build(workspace: &Path, image: Option<&str>, out: &Path) -> anyhow::Result<()> {
    shell::step("the chart");
    let copy = tempfile::tempdir()?;
    put(&workspace.join(FOLDER), copy.path())?;
    if let Some(image) = image {
        let values = copy.path().join("values.yaml");
        fs::write(&values, with_image(&fs::read_to_string(&values)?, image)?)?;
    }
    shell::run(
        Command::new("helm")
            .arg("package")
            .arg(copy.path())
            .arg("--destination")
            .arg(out),
    )
}

fn with_image(values: &str, image: &str) -> anyhow::Result<String> {
    let name = image.rsplit('/').next().unwrap_or_default();
    ensure!(
        !name.is_empty() && !name.contains([':', '@']),
        "`--image` needs a name without a tag or digest, because the tag is the release's version"
    );
    filled(
        values,
        &[(
            "  repository: aureole\n",
            &format!("  repository: {image:?}\n"),
        )],
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_chart_takes_an_image_with_a_port_but_without_a_tag() -> anyhow::Result<()> {
        let values = fs::read_to_string(crate::workspace()?.join(FOLDER).join("values.yaml"))?;
        assert!(
            with_image(&values, "example.org:5000/a")?
                .contains("repository: \"example.org:5000/a\"\n")
        );
        assert!(with_image(&values, "example.org/a:1").is_err());
        Ok(())
    }
}
