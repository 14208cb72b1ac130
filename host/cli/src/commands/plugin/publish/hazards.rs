//! Known ways to forge a plugin's proofs that no search shows: unsound gadgets, undeclared accumulators, and
//! a search that has no example.
//!
//! They are findings without places, so that `audit.toml` can accept them.

use std::collections::BTreeSet;

use aureole_audit::Finding;

use crate::commands::plugin::accumulator;
use crate::commands::plugin::examples::{Example, Expectation};
use crate::commands::recorded::whole_witness;
use crate::host::{Host, Recording, Schemas};

/// A finding for each warning of a build. Such a warning begins with its package and version.
pub(super) fn of_gadgets(warnings: &[String]) -> Vec<Finding> {
    let each = warnings.iter().map(|warning| {
        let mut region = Vec::from_iter(warning.split(' ').take(2)).join(" ");
        // An author who accepts one fault of a release has not accepted the other.
        if warning.contains("digests") {
            region += " sha256";
        }
        finding("unsound_gadget", region, warning.clone())
    });
    each.collect()
}

/// The finding for a plugin that gives the search no input to start from.
pub(super) fn of_no_example() -> Finding {
    let title = "the search for a forged proof needs a good input: give one with --input FILE";
    finding(
        Finding::NOT_SEARCHED,
        "no example".to_owned(),
        title.to_owned(),
    )
}

/// The warnings for a component's file, which has no list of packages. The paths in its panic messages name them.
pub(super) fn gadgets_in(component: &[u8]) -> Vec<String> {
    let text = String::from_utf8_lossy(component);
    let has_sha256 = text.contains("/sha256/table16");
    let mut warnings = BTreeSet::new();
    for package in ["halo2_gadgets", "zakura-halo2-gadgets"] {
        for rest in text.split(&format!("/{package}-")).skip(1) {
            let end = rest.find(|it: char| !it.is_ascii_digit() && it != '.');
            let version = &rest[..end.unwrap_or(0)];
            let has_feature = |it: &str| has_sha256 && it == "unstable-sha256-gadget";
            let faults = aureole_releases::unsound::faults(package, version, has_feature);
            let faults = faults.into_iter().filter(|_| version.contains('.'));
            warnings.extend(faults.map(|it| format!("{package} {version} is unsound: {it}")));
        }
    }
    Vec::from_iter(warnings)
}

/// Looks for an undeclared accumulator in the code, and in the public inputs of the good examples.
pub(super) async fn of_accumulator(
    host: &Host,
    schemas: &Schemas,
    recording: &Recording,
    examples: &[Example],
) -> anyhow::Result<Option<Finding>> {
    let circuit = recording.circuit.circuit();
    let mut lint = accumulator::in_code(circuit, host.bytes());
    let good = examples
        .iter()
        .filter(|it| it.expect != Expectation::Impossible);
    for input in good.flat_map(|it| schemas.check_input(&it.input)) {
        if lint.is_none() && accumulator::may_fit(circuit) {
            let witness = whole_witness(host, recording, &input).await?;
            lint = accumulator::in_values(circuit, &witness.public_inputs);
        }
    }
    Ok(lint.map(|it| finding(it.code, it.item, format!("{}: {}", it.code, it.detail))))
}

/// The finding, and the entry of `audit.toml` that accepts it.
pub(super) fn explain(finding: &Finding) -> String {
    let (title, rule, region) = (&finding.title, finding.rule, &finding.region);
    format!(
        "{title}\nIf that cannot affect this circuit, add to audit.toml:\n\
         [[accepted]]\nrule = {rule:?}\nregion = {region:?}\nplaces = 0\nreason = \"WHY\""
    )
}

fn finding(rule: &'static str, region: String, title: String) -> Finding {
    let mut finding = Finding::default();
    (finding.rule, finding.region, finding.title) = (rule, region, title);
    finding
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_components_paths_show_its_unsound_gadgets() {
        for (paths, regions) in [
            ("/halo2_gadgets-0.6.0/src/ecc.rs", vec![]),
            ("/halo2_gadgets-fork/src/ecc.rs", vec![]),
            ("/halo2_gadgets-0.5.0/src/ecc.rs", vec![]),
            (
                "/halo2_gadgets-0.4.0/src/ecc.rs\0/halo2_gadgets-0.4.0/src/poseidon.rs",
                vec!["halo2_gadgets 0.4.0"],
            ),
            (
                "/halo2_gadgets-0.5.0/src/sha256/table16.rs",
                vec!["halo2_gadgets 0.5.0 sha256"],
            ),
        ] {
            let found = of_gadgets(&gadgets_in(paths.as_bytes()));
            assert_eq!(Vec::from_iter(found.iter().map(|it| &it.region)), regions);
        }
    }
}
