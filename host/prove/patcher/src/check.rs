//! `aureole-patch check`. It says "up to date" only if it could check everything, and otherwise names what it could not.

use std::collections::BTreeSet;

use anyhow::{Result, bail, ensure};

use crate::{
    VERSION,
    cargo::text,
    copy,
    edits::{CRATES, Edits, has_prover},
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
                findings.add(project, &patched)?;
            }
            findings.name_provers(project, workspace);
        }
        for other in project.repository.unpatched(project, &mut findings.notes) {
            findings.faults.insert(format!(
                "the workspace in {other} builds with an unpatched halo2. Run `aureole-patch` there, and it will \
                 share this folder. To keep it unpatched, run `aureole-patch --leave-workspace {other}` here."
            ));
        }
        Ok(findings)
    }

    /// Names each halo2 that a build has without our code.
    fn name_provers(&mut self, project: &Project, workspace: &Workspace) {
        let (mut has_ours, mut has_left) = (false, false);
        for package in workspace.graph.packages() {
            let (name, version) = (text(package, "name"), text(package, "version"));
            if !CRATES.contains(&name) || !workspace.built.has(package) {
                continue;
            }
            if project.has(package) {
                has_ours |= has_prover(name);
            } else {
                has_left |= has_prover(name);
                self.notes
                    .insert(format!("Left unpatched: {name} {version}."));
            }
        }
        self.notes.extend(workspace.other_provers());
        let manifest = project.shown(&workspace.root.join("Cargo.toml"));
        match (has_ours, has_left) {
            (true, _) => {}
            (false, true) => {
                _ = self
                    .notes
                    .insert(format!("No build of {manifest} has Aureole's prover."))
            }
            (false, false) => {
                self.faults.insert(format!(
                    "no build of {manifest} has Aureole's prover, or a halo2 that could get it. \
                     Run `aureole-patch undo` in that workspace."
                ));
            }
        }
    }

    fn add(&mut self, project: &Project, patched: &Patched<'_>) -> Result<()> {
        let (origin, spec) = (patched.origin, patched.origin.spec());
        let edits = Edits::of(&origin.name)?;
        let features = patched
            .workspace
            .graph
            .resolution(patched.package, "features");
        let has_feature = |name: &str| features.iter().any(|it| it == name);
        let faults = aureole_releases::unsound::faults(&origin.name, &origin.version, has_feature);
        let is_tested = edits.is_tested(&origin.version);
        let is = if is_tested { "is" } else { "may still be" };
        let mut faults = Vec::from_iter(
            faults
                .iter()
                .map(|it| format!("{origin} {is} unsound: {it}.")),
        );
        let mut notes = Vec::new();
        match probe::news(patched) {
            Ok(News::Nothing) => {}
            Ok(News::Yanked) => faults.push(format!("{origin} was yanked from its registry.")),
            Ok(News::Newer(newer)) => notes.push(format!(
                "{origin} is behind the newer {newer}. To take that, run `aureole-patch cargo update {spec}` beside {}.",
                project.shown(&patched.workspace.root.join("Cargo.lock"))
            )),
            Err(error) => notes.push(format!("Not checked: whether {origin} was yanked or has an update ({error}).")),
        }
        let sources = patched.sources()?;
        if !is_tested {
            notes.push(format!(
                "{origin} is newer than this command. The files that our code replaces are unchanged, \
                 but we have not tested it: verify a proof."
            ));
            if project.record.verifier && origin.name == "halo2_proofs" {
                notes.push(format!("{origin} keeps upstream's verifier, because `--verifier` needs a tested release."));
            }
        } else if copy::is_fork(origin, &sources) {
            notes.push(format!("{origin} is a fork: its sources differ from that release, and changes.diff does not show how."));
        }
        notes.extend(
            edits
                .conflicts(&sources)
                .iter()
                .map(|it| format!("Forced: {origin}. {it}")),
        );
        self.notes.extend(notes);
        if project.record.allowed.contains(&spec) {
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
    notes.extend(findings.notes);
    ensure!(
        findings.faults.is_empty(),
        "{}{}",
        Vec::from_iter(findings.faults).join("\nerror: "),
        String::from_iter(notes.iter().map(|it| format!("\n{it}")))
    );
    let verdict = match notes.is_empty() {
        _ if plan.crates.is_empty() => "No crate is patched, as `--leave` asks.",
        true => "The patch is used, unchanged and up to date.",
        false => "The patch is used, and its folder is as the command wrote it.",
    };
    let lines = [verdict.to_owned()]
        .into_iter()
        .chain(project.sharing())
        .chain(notes);
    Ok(Vec::from_iter(lines).join("\n"))
}
