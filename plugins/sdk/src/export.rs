//! The macro that exports a crate's plugin.

/// Exports a [`Plugin`](crate::Plugin) as a component of the contract in `wit/`.
///
/// Call it once, in a crate whose `crate-type` includes `cdylib`. On any target but `wasm32` it
/// emits nothing, so the crate is an ordinary library in tests.
///
/// ```text
/// aureole_sdk::export!(MyPlugin);
/// ```
///
/// A plugin over another field than `Fp` is named together with it:
///
/// ```text
/// aureole_sdk::export!(Over<MyPlugin, bn254::Fr>);
/// ```
#[macro_export]
macro_rules! export {
    (Over<$plugin:ty, $field:ty>) => {
        $crate::export!($crate::Over<$plugin, $field>);
    };
    ($plugin:ty) => {
        #[cfg(target_arch = "wasm32")]
        #[allow(unexpected_cfgs, reason = "cargo does not know the flag `aureole_heap`")]
        const _: () = {
            // `aureole plugin build` sets this flag, unless the plugin or one of its dependencies has an allocator.
            #[cfg(aureole_heap)]
            #[global_allocator]
            static HEAP: $crate::heap::Heap = $crate::heap::Heap::empty();

            type Component = $crate::guest::Component<$plugin>;
            $crate::guest::v0_2::bindings::export!(
                Component with_types_in $crate::guest::v0_2::bindings
            );
            $crate::guest::v0_5::bindings::export!(
                Component with_types_in $crate::guest::v0_5::bindings
            );
            $crate::guest::v0_6::bindings::export!(
                Component with_types_in $crate::guest::v0_6::bindings
            );
        };
    };
}
