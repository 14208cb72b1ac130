//! OpenAPI operations for rolling out a plugin.

use aureole_api::{
    codes::{access, plugin, request, verifying_key},
    rest::{CeremonyList, Circuit, PluginSettings, PluginSettingsRequest, PreflightRequest},
};
use axum::http::Method;
use serde_json::json;

use super::{
    operation::{Operation, Shape},
    parameters,
    refusals::{OF_COMPONENTS, families, node_errors, storage_errors},
};

const SETTINGS: &str = "/api/v1/plugins/{plugin}/settings";

pub(super) fn operations() -> Vec<Operation> {
    vec![settings(), configure(), preflight(), keep(), ceremonies()]
}

fn settings() -> Operation {
    Operation::new("plugins", "showPluginSettings", Method::GET, SETTINGS)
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
    Operation::new("plugins", "configurePlugin", Method::PUT, SETTINGS)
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
    Operation::new("plugins", "preflightPlugin", Method::POST, path)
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
    Operation::new("circuits", "keepCircuit", Method::POST, path)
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
    Operation::new(
        "circuits",
        "listCeremonies",
        Method::GET,
        "/api/v1/ceremonies",
    )
    .says(
        "Lists ceremonies",
        "The public parameters that were imported into the cluster.",
    )
    .answers::<CeremonyList>(200, &[], "One item for each file.")
    .refuses(node_errors())
}
