//! `aureole-patch check`. It says "up to date" only if it could check everything, and otherwise names what it could not.

use std::collections::BTreeSet;

use anyhow::{Result, bail, ensure};

use crate::{
    VERSION,
    cargo::text,
    edits::{CRATES, Edits, is_optional},
    files,
    origin::Patched,
    plan::Plan,
    probe::{self, News},
    project::{Project, Workspace},
};

const UPDATE: &str = "run `aureole-patch` to update the patch";

/// What the user must know although the folder is right. An update cannot mend these.
#[derive(Default)]
pub(crate) struct Findings {
    /// These fail the check.
    pub(crate) faults: BTreeSet<String>,
    pub(crate) notes: BTreeSet<String>,
}

impl Findings {
    pub(crate) fn new(project: &Project, workspaces: &[Workspace]) -> Result<Self> {
        let mut findings = Self::default();
        for workspace in workspaces {
            for patched in Patched::all(project, workspace) {
                findings.add(
                    &patched,
                    project.record.allowed.contains(&patched.origin.spec()),
                )?;
            }
            let meant = project.halo2s(workspace);
            for [name, version, _] in workspace.lock.packages() {
                let is_meant = match is_optional(&name) {
                    true => meant
                        .iter()
                        .any(|it| it["name"] == name && it["version"] == version),
                    false => project.record.is_meant(&name, &version),
                };
                if CRATES.contains(&&name[..]) && !is_meant {
                    findings
                        .notes
                        .insert(format!("Left unpatched: {name} {version}."));
                }
            }
        }
        for other in project.repository.unpatched(project, &mut findings.notes) {
            findings.faults.insert(format!(
                "the workspace in {other} builds with an unpatched halo2. Run `aureole-patch` there, and it will \
                 share this folder. To keep it unpatched, run `aureole-patch --leave-workspace {other}` here."
            ));
        }
        Ok(findings)
    }

    fn add(&mut self, patched: &Patched<'_>, is_allowed: bool) -> Result<()> {
        let (origin, spec) = (patched.origin, patched.origin.spec());
        let edits = Edits::of(&origin.name)?;
        let features = patched
            .workspace
            .graph
            .resolution(patched.package, "features");
        let faults = edits.faults(&origin.version, |name| features.iter().any(|it| it == name));
        let mut faults = Vec::from_iter(
            faults
                .iter()
                .map(|it| format!("{origin} is unsound: {it}.")),
        );
        let mut notes = Vec::new();
        match probe::news(patched) {
            Ok(News::Nothing) => {}
            Ok(News::Yanked) => faults.push(format!("{origin} was yanked from its registry.")),
            Ok(News::Newer(newer)) => notes.push(format!(
                "{origin} is behind the newer {newer}. To take that, run `aureole-patch cargo update {spec}`."
            )),
            Err(error) => notes.push(format!("Not checked: whether {origin} was yanked or has an update ({error}).")),
        }
        if patched.is_fork()? {
            notes.push(format!("{origin} is a fork: its sources differ from that release, and changes.diff does not show how."));
            notes.extend(edits.reader_of_keys(&patched.sources()?).map(|file| {
                format!("{origin} uses the proving key's polynomials in {file}. With our prover they are empty.")
            }));
        }
        self.notes.extend(notes);
        if is_allowed {
            self.notes
                .extend(faults.iter().map(|it| format!("Allowed: {it}")));
        } else if !faults.is_empty() {
            self.faults.insert(format!(
                "{} Move to a newer release, or accept this one with `aureole-patch --allow {spec}`.",
                faults.join(" ")
            ));
        }
        Ok(())
    }
}

pub(crate) fn is_used(project: &Project, workspace: &Workspace) -> Result<()> {
    match project.halo2s(workspace).iter().find(|it| !project.has(it)) {
        Some(package) => bail!(
            "{} has {} {} from {}, which is not patched",
            project.shown(&workspace.root.join("Cargo.lock")),
            text(package, "name"),
            text(package, "version"),
            package["source"]
                .as_str()
                .unwrap_or(text(package, "manifest_path"))
        ),
        None => Ok(()),
    }
}

pub(crate) fn run(project: &Project) -> Result<String> {
    let (workspaces, mut notes) = (project.workspaces()?, BTreeSet::new());
    for workspace in &workspaces {
        if let Err(error) = is_used(project, workspace) {
            bail!("{error}; {UPDATE}");
        }
        for patched in Patched::all(project, workspace) {
            if let Some(reason) = patched.outdated(&mut notes)? {
                let manifest = project.shown(&workspace.root.join("Cargo.toml"));
                bail!(
                    "{manifest} names an outdated copy of {}: {reason}; {UPDATE}",
                    patched.origin
                );
            }
        }
    }
    let mut plan = Plan::new(project, &workspaces, false)?;
    plan.add_record(&project.record);
    if let Some(name) =
        files::differences(&plan.files, &files::read_ours(&project.folder())?).next()
    {
        bail!(
            "{}/{name} is not what aureole-patch {VERSION} writes; {UPDATE}",
            project.shown(&project.folder())
        );
    }
    let findings = Findings::new(project, &workspaces)?;
    ensure!(
        findings.faults.is_empty(),
        Vec::from_iter(findings.faults).join("\nerror: ")
    );
    notes.extend(findings.notes);
    let verdict = match notes.is_empty() {
        true => "The patch is used, unchanged and up to date.",
        false => "The patch is used, and its folder is as the command wrote it.",
    };
    let lines = [verdict.to_owned()]
        .into_iter()
        .chain(project.sharing())
        .chain(notes);
    Ok(Vec::from_iter(lines).join("\n"))
}
