//! A halo2 that `aureole-patch` has copied. A plugin treats it as the crate that it was copied from.

use std::path::Path;
use std::{fs, io};

use aureole_releases::Files;
use cargo_metadata::{Metadata, Package};

use crate::graph::{edges, folder};

fn is_copy(folder: &Path) -> bool {
    folder.ends_with("upstream") && folder.join("../../patch.toml").is_file()
}

/// The sources of the crate in `folder`, without the patch's edits.
pub(crate) fn original_sources(folder: &Path) -> io::Result<Files> {
    let mut sources = aureole_releases::read(folder)?;
    if is_copy(folder) {
        for (name, bytes) in &mut sources {
            if let Ok(original) = fs::read(folder.join(format!("../original/{name}.txt"))) {
                *bytes = original;
            }
        }
    }
    Ok(sources)
}

/// The package as a plugin must ask for it. A member of the patched workspace reaches a copy through `[patch]`, like
/// the other members. With the copy's path, it would keep the workspace from updating or removing that copy.
pub(crate) fn as_asked(graph: &Metadata, package: &Package) -> Package {
    let mut asked = package.clone();
    let has_joined = graph.workspace_members.len() > 1
        && graph.packages.iter().any(|it| it.name == "aureole-sdk");
    if has_joined && is_copy(folder(package)) {
        let is_user = |it: &&Package| {
            edges(graph, &it.id.repr)
                .iter()
                .any(|edge| edge.pkg == package.id)
        };
        let lines = graph
            .packages
            .iter()
            .filter(is_user)
            .flat_map(|it| &it.dependencies);
        asked.source = lines
            .filter(|it| it.name == package.name.as_str() && it.req.matches(&package.version))
            .find_map(|it| it.source.clone());
    }
    asked
}
