//! What an author must hear about a plugin's dependencies: unsound gadgets, and why they may not compile.

use aureole_releases::{Sources, unsound};
use cargo_metadata::{Message, Metadata};

use crate::error::Error;
use crate::fork::{FORKS, Family, Halo2, SDK};
use crate::graph::{below, dependencies, folder, has_feature};
use crate::patched;
use crate::workspace::{Package, Workspace};

impl Workspace {
    /// A warning for each known fault of soundness in the gadgets that a plugin links.
    ///
    /// # Errors
    /// When cargo cannot resolve the dependencies.
    pub fn unsound_gadgets(&self, package: &Package) -> Result<Vec<String>, Error> {
        Ok(unsound_gadgets(&self.graph(package)?, package))
    }

    /// What a plugin's manifest lacks for its halo2. The compiler only says that `Circuit` is not implemented.
    /// `is_fitted` says whether [the SDK was given](Self::fit_sdk) that halo2.
    ///
    /// # Errors
    /// As [`Self::halo2`].
    pub fn advice_on_halo2(
        &self,
        package: &Package,
        is_fitted: bool,
    ) -> Result<Option<String>, Error> {
        let Some(halo2) = self.halo2(package)? else {
            return Ok(None);
        };
        let graph = self.graph(package)?;
        let direct = dependencies(&graph, &package.id);
        let direct = || direct.iter().map(|(_, it)| *it);
        let find = |name| direct().find(|it| it.name.as_str() == name);
        let has = |name, feature| find(name).is_some_and(|it| has_feature(&graph, it, feature));
        let Halo2 { through, name, .. } = &halo2;
        let has_other = direct().any(|it| {
            FORKS.contains(&it.name.as_str()) && format!("{}@{}", it.name, it.version) != *name
        });
        let advice = match halo2.family {
            _ if !is_fitted && !halo2.is_default() => {
                "To use it, remove the folder .aureole-sdk and add to Cargo.toml\n  \
                 [package.metadata.aureole]\n  halo2 = \"auto\""
            }
            Family::Axiom if find("aureole-axiom").is_none() => {
                "Its circuits need the wrapper `aureole_axiom::Axiom`, and in Cargo.toml\n  \
                 aureole-axiom = { path = \".aureole-sdk/plugins/axiom\" }\n\
                 Over BN254, implement `Plugin<bn254::Fr>`. Over `pasta::Fp`, add the feature `pasta` to that line"
            }
            Family::Axiom if name.contains("@0.4.") && !self.has_system => {
                "It needs this release's SDK, and in Cargo.toml\n  [package.metadata.aureole]\n  system = true"
            }
            Family::Pse if !has("aureole-axiom", "pse") => {
                "Circuits of PSE's fork need the wrapper `aureole_axiom::Pse`, and in Cargo.toml\n  \
                 aureole-axiom = { path = \".aureole-sdk/plugins/axiom\", features = [\"pse\"] }\n\
                 Over BN254, implement `Plugin<bn254::Fr>`. Over `pasta::Fp`, add the feature `pasta` to that line"
            }
            _ if halo2.needs_circuit_params() && !has("aureole-sdk", "circuit-params") => {
                "Its feature `circuit-params` is on, so aureole-sdk and aureole-audit need their feature of that name \
                 in Cargo.toml"
            }
            Family::Zcash if has_other => {
                "The SDK uses it too: import `aureole_sdk::halo2_proofs`, and remove the other halo2 from Cargo.toml"
            }
            _ => return Ok(None),
        };
        Ok(Some(format!("`{through}` brings {name}. {advice}")))
    }

    /// Warnings for a build that failed with these JSON `messages`, unless all dependencies have compiled.
    /// `features` are those that only a ported crate's workspace turns on.
    pub(crate) fn suspects(
        &self,
        package: &Package,
        features: &[String],
        messages: &str,
    ) -> Result<Vec<String>, Error> {
        let graph = self.graph(package)?;
        let mut unbuilt = dependencies(&graph, &package.id);
        for message in Message::parse_stream(messages.as_bytes()) {
            if let Ok(Message::CompilerArtifact(built)) = message
                && !built.target.is_custom_build()
            {
                unbuilt.retain(|(_, it)| it.id != built.package_id);
            }
        }
        if unbuilt.is_empty() {
            return Ok(Vec::new());
        }
        let of_features = (!features.is_empty()).then(|| {
            format!(
                "the ported crate's workspace turns on {features:?}. If one of these features does not compile for \
                 WebAssembly and cannot change the circuit, list it in Cargo.toml, below [package.metadata.aureole], \
                 in `may-differ = []`"
            )
        });
        Ok(of_features
            .into_iter()
            .chain(self.obstacles(package)?)
            .collect())
    }
}

pub(crate) fn unsound_gadgets(graph: &Metadata, plugin: &Package) -> Vec<String> {
    let mut warnings = Vec::new();
    for package in below(graph, &plugin.id, &SDK) {
        let (name, version) = (package.name.as_str(), &package.version.to_string());
        for fault in unsound::faults(name, version, |it| has_feature(graph, package, it)) {
            let sources = patched::original_sources(folder(package));
            let is = match sources.map(|it| Sources::of(name, version, &it)) {
                Ok(Sources::Released) => "is",
                Ok(Sources::Changed) => "is a changed copy, and may still be",
                _ => "may be",
            };
            warnings.push(format!(
                "{name} {version} {is} unsound: {fault}. If the circuit uses this gadget, every verifier accepts \
                 forged proofs: move to a sound one, and expect a new key"
            ));
        }
    }
    warnings
}
