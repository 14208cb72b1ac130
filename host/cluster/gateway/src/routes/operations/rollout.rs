//! The operations for rolling out a plugin.

use aureole_api::{
    codes::{access, plugin, request, verifying_key},
    rest::{CeremonyList, Circuit, PluginSettings, PluginSettingsRequest, PreflightRequest},
};
use aureole_verbs::{
    ConfigurePlugin, GetPluginSettings, KeepCircuit, ListCeremonies, PreflightPlugin,
};
use serde_json::json;

use super::{
    Route,
    operation::{Operation, Shape},
    parameters,
    refusals::{OF_COMPONENTS, families, node_errors, storage_errors},
};
use crate::{access::of, routes};

const SETTINGS: &str = "/api/v1/plugins/{plugin}/settings";

pub(super) fn operations() -> Vec<Operation> {
    vec![settings(), configure(), preflight(), keep(), ceremonies()]
}

fn settings() -> Operation {
    Route::get("plugins", "showPluginSettings", SETTINGS)
        .performs_on(|path| path.plugin().map(|plugin| GetPluginSettings { plugin }))
        .rpc("/aureole.v1.Plugins/GetPluginSettings")
        .says(
            "Shows a plugin's settings",
            "Only the tenant that uploaded the plugin has settings for it.",
        )
        .with(parameters::plugin())
        .answers::<PluginSettings>(200, &[], "The settings.")
        .refuses([plugin::UNKNOWN, plugin::NOT_YOURS])
        .refuses(node_errors())
}

fn configure() -> Operation {
    Route::put("plugins", "configurePlugin", SETTINGS)
        .handled_by(of::<ConfigurePlugin>(), routes::rollout::configure)
        .rpc("/aureole.v1.Plugins/ConfigurePlugin")
        .says(
            "Changes a plugin's settings",
            "Sets whether the bare name means this version, and whether sharing withholds its \
             component. A digest can be put on standby before its upload.",
        )
        .with(parameters::plugin())
        .takes::<PluginSettingsRequest>("The settings to change.")
        .example("pinned", json!({"naming": "pinned"}))
        .answers::<PluginSettings>(200, &[], "The new settings.")
        .refuses([plugin::UNKNOWN, plugin::NOT_YOURS, plugin::VERSION_REQUIRED])
        .refuses([plugin::NOT_READY, plugin::REJECTED, plugin::RETIRED])
        .refuses([access::TENANT_SUSPENDED, verifying_key::REVOKED])
        .refuses(node_errors())
}

fn preflight() -> Operation {
    let path = "/api/v1/plugins/{plugin}/preflight";
    Route::post("plugins", "preflightPlugin", path)
        .handled_by(of::<PreflightPlugin>(), routes::rollout::preflight)
        .rpc("/aureole.v1.Plugins/PreflightPlugin")
        .says(
            "Checks a planned upload or sharing",
            "Checks the signer, the name and version, the number of plugins, the caller's role and \
             the tenants, and changes nothing. Name a new component by its digest.",
        )
        .with(parameters::plugin())
        .takes::<PreflightRequest>("The plan.")
        .example("upload", json!({"upload": true}))
        .replies(204, "", Shape::Empty, &[], "The checks passed.")
        .refuses([plugin::UNKNOWN, plugin::NOT_YOURS, request::ID])
        .refuses([
            plugin::UNSIGNED,
            plugin::SIGNATURE,
            plugin::SIGNER_UNTRUSTED,
        ])
        .refuses([plugin::VERSION_IMMUTABLE, plugin::PUBLIC_NAME_TAKEN])
        .refuses([access::TENANT_UNKNOWN, access::TENANT_FIELD])
        .refuses(node_errors())
        .refuses(storage_errors())
}

fn keep() -> Operation {
    let path = "/api/v1/circuits/{circuit}/keep";
    Route::post("circuits", "keepCircuit", path)
        .performs_on(|path| path.circuit().map(|circuit| KeepCircuit { circuit }))
        .rpc("/aureole.v1.Circuits/KeepCircuit")
        .says(
            "Keeps a circuit",
            "A ready circuit is then not forgotten to make room for others. It still counts for \
             its tenant's number of circuits. Repeating the request changes nothing.",
        )
        .with(parameters::circuit())
        .answers::<Circuit>(200, &[], "The circuit.")
        .refuses(families(OF_COMPONENTS))
        .refuses(node_errors())
}

fn ceremonies() -> Operation {
    Route::get("circuits", "listCeremonies", "/api/v1/ceremonies")
        .performs(ListCeremonies)
        .rpc("/aureole.v1.Circuits/ListCeremonies")
        .says(
            "Lists ceremonies",
            "The public parameters that were imported into the cluster.",
        )
        .answers::<CeremonyList>(200, &[], "One item for each file.")
        .refuses(node_errors())
}
