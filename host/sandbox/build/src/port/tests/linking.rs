//! The SDK's allocator and the optimisation across crates give way to what a plugin's own crates define.

use super::*;

/// Builds a plugin and its dependency from these sources, and says whether the module has this text.
fn module_has(plugin: &str, dependency: &str, text: &str) -> bool {
    let folder = Folder::new("");
    folder.write(
        "port/src/lib.rs",
        &format!("extern crate theirs;\n{plugin}"),
    );
    folder.write("team/theirs/src/lib.rs", dependency);
    let workspace = Workspace::open(&folder.path("port")).unwrap();
    let packages = workspace.plugins_in(&folder.path("port")).unwrap();
    // It has no SDK, so no component is made of the module.
    let error = workspace.build(&packages, Locked::No).unwrap_err();
    assert!(matches!(error, Error::World { .. }), "{error}");
    let module = folder.path("port/target/guest/wasm32-unknown-unknown/release/port.wasm");
    String::from_utf8_lossy(&fs::read(module).unwrap()).contains(text)
}

#[test]
fn the_sdks_allocator_is_used_unless_the_plugin_or_a_dependency_has_one() {
    let own = "#[global_allocator] static HEAP: std::alloc::System = std::alloc::System;";
    let sdks = format!(
        "#[cfg(aureole_heap)] mod sdk {{ {own} #[unsafe(no_mangle)] fn of_the_sdk() {{}} }}"
    );
    assert!(module_has(&sdks, "", "of_the_sdk"));
    assert!(!module_has(&sdks, own, "of_the_sdk"));
    assert!(!module_has(&(sdks + own), "", "of_the_sdk"));
}

#[test]
fn a_plugin_is_optimised_together_with_its_dependencies() {
    let dependency =
        r#"#[inline(never)] pub fn check(is_good: bool) { assert!(is_good, "never said") }"#;
    let plugin = "#[unsafe(no_mangle)] fn call() { theirs::check(true) }";
    assert!(!module_has(plugin, dependency, "never said"));
    assert!(module_has(
        &plugin.replace("true", "false"),
        dependency,
        "never said"
    ));
}

#[test]
fn a_symbol_that_two_crates_define_is_the_plugins() {
    let saying = |text| format!("#[unsafe(no_mangle)] fn twice() {{ panic!({text:?}) }}");
    assert!(module_has(
        &saying("the plugin's"),
        &saying("the other's"),
        "the plugin's"
    ));
}
