//! The operations for plugins.

use aureole_api::{
    codes::{node, plugin, request},
    rest::{Plugin, PluginList},
};
use aureole_verbs::{
    DownloadComponent, GetPlugin, ListPlugins, ListVersions, PutPlugin, RetirePlugin,
};

use super::{
    Route,
    operation::{Body, Header, Operation, Shape},
    parameters,
    refusals::{OF_COMPONENTS, families, node_errors, storage_errors},
};
use crate::{access::of, routes};

const TAG: &str = "plugins";

pub(super) fn operations() -> Vec<Operation> {
    let [name, version] = parameters::name_and_version();
    let [name_too, version_too] = parameters::name_and_version();
    vec![
        put(),
        Route::get(TAG, "listPlugins", "/api/v1/plugins")
            .performs(ListPlugins)
            .rpc("/aureole.v1.Plugins/ListPlugins")
            .says(
                "Lists plugins",
                "Sorted by name and version, without their schemas.",
            )
            .answers::<PluginList>(200, &[], "All plugins.")
            .refuses(node_errors()),
        Route::get(TAG, "listVersions", "/api/v1/plugins/{plugin}/versions")
            .performs_on(|path| path.plugin().map(|plugin| ListVersions { plugin }))
            .rpc("/aureole.v1.Plugins/ListVersions")
            .says("Lists a plugin's versions", "Newest first.")
            .with(parameters::plugin())
            .answers::<PluginList>(200, &[], "All versions, without their schemas.")
            .refuses([plugin::UNKNOWN])
            .refuses(node_errors()),
        Route::get(TAG, "showPlugin", "/api/v1/plugins/{plugin}")
            .handled_by(of::<GetPlugin>(), routes::plugins::show)
            .rpc("/aureole.v1.Plugins/GetPlugin")
            .like(show)
            .with(parameters::plugin()),
        Route::get(
            TAG,
            "showPluginVersion",
            "/api/v1/plugins/{plugin}/{version}",
        )
        .handled_by(of::<GetPlugin>(), routes::plugins::show_version)
        .shares_rpc("/aureole.v1.Plugins/GetPlugin")
        .like(show)
        .with(name)
        .with(version),
        component(),
        Route::delete(TAG, "retirePlugin", "/api/v1/plugins/{plugin}")
            .handled_by(of::<RetirePlugin>(), routes::plugins::retire)
            .rpc("/aureole.v1.Plugins/RetirePlugin")
            .like(retire)
            .with(parameters::plugin())
            .refuses([plugin::VERSION_REQUIRED]),
        Route::delete(
            TAG,
            "retirePluginVersion",
            "/api/v1/plugins/{plugin}/{version}",
        )
        .handled_by(of::<RetirePlugin>(), routes::plugins::retire_version)
        .shares_rpc("/aureole.v1.Plugins/RetirePlugin")
        .like(retire)
        .with(name_too)
        .with(version_too),
    ]
}

fn put() -> Operation {
    Route::post(TAG, "putPlugin", "/api/v1/plugins")
        .handled_by(of::<PutPlugin>(), routes::plugins::put)
        .rpc("/aureole.v1.Plugins/PutPlugin")
        .says(
            "Uploads a plugin",
            "The body is a WebAssembly component. The cluster stores it and a worker inspects \
             it. The plugin accepts tasks once it is ready. The component's digest identifies \
             it, so uploading it again changes nothing.",
        )
        .with(parameters::wait("30 s"))
        .with(parameters::idempotency_key(parameters::KEY_OF_CONTENT))
        .with(parameters::signature())
        .takes_body(Body {
            description: "The component.",
            media: &["application/wasm", "application/octet-stream"],
            shape: Shape::Bytes,
            examples: Vec::new(),
        })
        .answers::<Plugin>(200, &[Header::Location], "The plugin already existed.")
        .answers::<Plugin>(201, &[Header::Location], "The plugin is new and ready.")
        .answers::<Plugin>(
            202,
            &[Header::Location],
            "The plugin is still being inspected.",
        )
        .refuses(families(OF_COMPONENTS))
        .refuses(node_errors())
        .refuses(storage_errors())
        .refuses([node::NO_WORKER, request::TOO_LARGE])
        .refuses(families(&["task"]))
        .leads_to("showPlugin", "plugin", "$response.body#/digest")
        .leads_to("retirePlugin", "plugin", "$response.body#/digest")
}

fn show(operation: Operation) -> Operation {
    operation
        .says(
            "Shows a plugin",
            "Includes its schemas, default parameters and warnings. Use `wait` to wait for the \
             end of the inspection.",
        )
        .with(parameters::wait("no wait"))
        .with(parameters::if_none_match())
        .answers::<Plugin>(200, &[Header::Etag], "The plugin.")
        .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
        .refuses([plugin::UNKNOWN])
        .refuses(node_errors())
}

fn component() -> Operation {
    Route::get(
        TAG,
        "downloadComponent",
        "/api/v1/plugins/{plugin}/component",
    )
    .handled_by(of::<DownloadComponent>(), routes::downloads::component)
    .rpc("/aureole.v1.Plugins/DownloadComponent")
    .says(
        "Downloads a plugin's component",
        "Every tenant that may use a ready plugin can download it, for example to prove in a \
         browser, unless it is shared for use only.",
    )
    .with(parameters::plugin())
    .downloads("The component as it was uploaded. The ETag is its SHA-256.")
    .refuses([
        plugin::UNKNOWN,
        plugin::NOT_READY,
        plugin::REJECTED,
        plugin::RETIRED,
        plugin::USE_ONLY,
    ])
    .refuses(node_errors())
    .refuses(storage_errors())
}

fn retire(operation: Operation) -> Operation {
    operation
        .says(
            "Retires a plugin",
            "The plugin gets no new circuits or tasks; its proofs stay available. Name one \
             version or a digest. Retiring it again is allowed.",
        )
        .with(parameters::if_match())
        .answers::<Plugin>(200, &[], "The retired plugin.")
        .refuses([plugin::UNKNOWN, plugin::NOT_READY, plugin::REJECTED])
        .refuses([plugin::NOT_YOURS])
        .refuses([request::PRECONDITION])
        .refuses(node_errors())
}
