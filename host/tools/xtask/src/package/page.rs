//! Turns a package's README into its page on npm or PyPI, whose readers have no checkout.

use std::fs;
use std::path::Path;

use super::VERSION;

/// How a README installs a client from the checkout, and how its page does.
const INSTALLS: [(&str, &str); 2] = [
    ("pip install ./host/client/python", "pip install aureole"),
    (
        "npm install --install-links ./host/client/typescript    # from a checkout",
        "npm install aureole",
    ),
];

/// Rewrites the README in a copy of a package.
pub(super) fn write(folder: &Path, repository: Option<&str>) -> anyhow::Result<()> {
    let file = folder.join("README.md");
    Ok(fs::write(
        &file,
        of(&fs::read_to_string(&file)?, repository),
    )?)
}

/// Each relative link of a README leads through the top of the checkout.
fn of(readme: &str, repository: Option<&str>) -> String {
    let mut page = readme
        .split("\nFor maintainers:")
        .next()
        .unwrap_or(readme)
        .to_owned();
    for (from, to) in INSTALLS {
        page = page.replace(from, to);
    }
    while let Some((before, rest)) = page.split_once("](../")
        && let Some((before, words)) = before.rsplit_once('[')
        && let Some((path, after)) = rest.trim_start_matches("../").split_once(')')
    {
        page = match repository {
            Some(url) => format!("{before}[{words}]({url}/blob/v{VERSION}/{path}){after}"),
            None => format!("{before}{words} (`{path}` in Aureole's repository){after}"),
        };
    }
    page
}

#[cfg(test)]
mod tests {
    use super::super::{npm, wheel};
    use super::*;

    #[test]
    fn each_page_links_to_the_releases_manual_and_needs_no_checkout() -> anyhow::Result<()> {
        for folder in npm::PACKAGES
            .map(|it| it.1)
            .into_iter()
            .chain([wheel::CLIENT])
        {
            let readme = fs::read_to_string(crate::workspace()?.join(folder).join("README.md"))?;
            let pages = [Some("https://example.org/a"), None].map(|it| of(&readme, it));
            assert!(
                pages[0].contains(&format!("](https://example.org/a/blob/v{VERSION}/docs/")),
                "{folder}"
            );
            for text in ["../", "host/", "xtask", "checkout"] {
                assert!(!pages.concat().contains(text), "{folder}: {text}");
            }
        }
        Ok(())
    }
}
