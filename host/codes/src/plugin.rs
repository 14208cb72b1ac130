//! Codes of plugins: upload, inspection and calls.

codes! {
    UNKNOWN = "plugin.unknown", 404, "no such plugin",
        "No plugin has this name, version or digest.",
        "List the plugins with GET /api/v1/plugins.";
    RETIRED = "plugin.retired", 409, "the plugin is retired",
        "A retired plugin gets no new circuits or tasks. Its proofs stay available.",
        "Use a newer version.";
    NOT_READY = "plugin.inspecting", 409, "the plugin is still being inspected",
        "The platform inspects every uploaded plugin before it can be used.",
        "Ask GET /api/v1/plugins/{digest}?wait=30s until it is ready.";
    REJECTED = "plugin.rejected", 409, "the plugin was rejected",
        "The inspection found a fault in the plugin, or its signers are no longer trusted. The plugin's record says which.",
        "Read `problem` in GET /api/v1/plugins/{digest}, correct or sign the plugin, and upload it again.";
    VERSION_REQUIRED = "plugin.version_required", 422, "the plugin's version is missing",
        "A name alone may stand for several plugins, and only one is changed at a time.",
        "Give name@version or the component's digest, as in DELETE /api/v1/plugins/{name}/{version}.";
    VERSION_IMMUTABLE = "plugin.version_immutable", 409, "this version exists with other content",
        "A published version of a plugin cannot be changed.",
        "Raise the version of the plugin's crate. For a circuit from circom, build with a higher `--version`.";
    PUBLIC_NAME_TAKEN = "plugin.public_name_taken", 409, "another public plugin has this name and version",
        "The name and version of a public plugin must be unique in the whole cluster.",
        "Raise the version, or share the plugin with named tenants only.";
    NOT_YOURS = "plugin.not_yours", 403, "the plugin belongs to another tenant",
        "Your tenant may use the plugin. Only its owner may share, configure or retire it.",
        "Ask the tenant that uploaded it.";
    USE_ONLY = "plugin.use_only", 403, "the plugin is shared for use only",
        "Your tenant may prove and verify with the plugin on this cluster. Its owner withholds the component.",
        "Prove on the node, or ask the owner to share the plugin with its code.";
    EMPTY = "plugin.empty", 422, "the component is empty",
        "The upload has no bytes.",
        "Send the component's bytes as the body.";
    TOO_LARGE = "plugin.too_large", 413, "the component is too large",
        "A component may have up to 8 MiB.",
        "Build in release mode with `strip` and `opt-level = \"s\"`.";
    NOT_COMPONENT = "plugin.not_component", 422, "the file is not a WebAssembly component",
        "The file is a WebAssembly core module, or not WebAssembly at all.",
        "Build the plugin with `aureole plugin build`, which takes a crate or circom's `.r1cs` file. To make a component of another core module, use `aureole plugin encode`.";
    MALFORMED = "plugin.malformed", 422, "the component is malformed",
        "The file is truncated, or is not valid WebAssembly.",
        "Upload the file exactly as the build wrote it.";
    PRECOMPILED_REJECTED = "plugin.precompiled_rejected", 422, "precompiled code is not accepted",
        "The file is compiled machine code. Nodes run only machine code that they compiled themselves.",
        "Upload the component that it was compiled from.";
    IMPORT_DENIED = "plugin.import_denied", 422, "the component has a forbidden import",
        "A plugin may import only aureole:circuit/log. WASI and other host functions are forbidden.",
        "Build for wasm32-unknown-unknown, and remove the code that needs the import that the detail names.";
    WORLD_MISMATCH = "plugin.world_mismatch", 422, "the component does not have the interface of a plugin",
        "An export is missing or has another signature.",
        "Build with a released version of the SDK.";
    FEATURE_DENIED = "plugin.feature_denied", 422, "the component uses a forbidden WebAssembly feature",
        "Threads, garbage collection, exceptions, 64-bit memories and async components are forbidden.",
        "Turn the feature off in the plugin's build.";
    TOO_COMPLEX = "plugin.too_complex", 422, "the component is too complex to compile",
        "It has more functions, types, nested components, blocks or locals than the limit that the detail names.",
        "Make the plugin smaller.";
    LIMITS = "plugin.limits", 422, "the component declares too much memory",
        "The declared size of its memories or tables is above the limit that the detail names.",
        "Lower the declared minimum.";
    COMPILE_TIMEOUT = "plugin.compile_timeout", 422, "compiling the component took too long",
        "The time for compiling a component is limited.",
        "Split very large functions.";
    COMPILE_FAILED = "plugin.compile_failed", 422, "the component cannot be compiled",
        "The WebAssembly compiler reported an error or crashed.",
        "The detail has the compiler's message.";
    NAME = "plugin.name", 422, "the plugin's name is malformed",
        "A name has 1 to 63 lower-case letters, digits and dashes.",
        "Change `NAME` in the plugin.";
    VERSION = "plugin.version", 422, "the plugin's version is malformed",
        "A version is a semantic version such as 1.2.3.",
        "Change `VERSION` in the plugin.";
    DESCRIPTION = "plugin.description", 422, "the plugin's description is malformed",
        "A part of the description is missing, too long or invalid.",
        "Correct the field that the detail names.";
    TRAP = "plugin.trap", 422, "the plugin crashed",
        "The plugin's code ended with a WebAssembly trap: usually a Rust panic, or in circom an index outside its array.",
        "Run the plugin's own tests with this input. The detail names the kind of trap.";
    TIMEOUT = "plugin.timeout", 422, "the plugin ran too long",
        "The processor time of each call is limited.",
        "Look for an endless loop, or ask the operator for a higher `plugin_cpu_ms`. The detail names the limit.";
    MEMORY_LIMIT = "plugin.memory_limit", 422, "the plugin used too much memory",
        "A plugin's memory is limited.",
        "Use less memory. The detail names the limit.";
    STACK_OVERFLOW = "plugin.stack_overflow", 422, "the plugin's stack overflowed",
        "A plugin's stack is limited.",
        "Look for deep recursion, also in circom's functions. In Rust, keep large arrays in a `Vec`, or raise `stack-mib` in the crate's manifest.";
    TABLE_LIMIT = "plugin.table_limit", 422, "the plugin's WebAssembly table grew too large",
        "The size of WebAssembly tables is limited.",
        "Use fewer table entries. The detail names the limit.";
    ABI_VIOLATION = "plugin.abi_violation", 422, "the plugin returned a malformed value",
        "A returned pointer, string, enum or list does not match its declared type.",
        "Build with the SDK.";
    HOSTCALL_LIMIT = "plugin.hostcall_limit", 422, "the plugin exchanged too much data with the host",
        "The bytes that a plugin and the node may exchange in one call are limited.",
        "Return less data.";
    HANDLE_LIMIT = "plugin.handle_limit", 422, "the plugin holds too many handles",
        "The number of open resource handles is limited.",
        "Drop handles that the plugin no longer needs.";
    OUTPUT_LIMIT = "plugin.output_limit", 422, "the plugin's result is too large",
        "The size of a circuit and of a witness is limited.",
        "Make the circuit or the witness smaller. The detail names the limit.";
    NONDETERMINISTIC = "plugin.nondeterministic", 422, "the plugin returns different circuits for the same parameters",
        "The platform asks for the circuit twice with the same parameters, and the two must be equal.",
        "Make the circuit depend on the parameters alone: no random numbers, no order of a hash map.";
    INTERNAL = "plugin.internal", 422, "the plugin reported an internal error",
        "The plugin itself returned this error. The detail is its message.",
        "Ask the plugin's author.";
    OUTPUT_MALFORMED = "plugin.output_malformed", 422, "the plugin's result is malformed",
        "The length of a byte list in the result is not a multiple of its entries' size.",
        "Build with the SDK.";
    SCHEMA = "plugin.schema", 422, "a JSON Schema of the plugin is invalid",
        "`params-schema` or `input-schema` is not a valid JSON Schema, or is too long.",
        "Derive the schema with schemars. The detail names the schema.";
    DEFAULT_PARAMS = "plugin.default_params", 422, "the plugin's default parameters are invalid",
        "They are not JSON, or too long.",
        "Correct `default_params` in the plugin.";
    PUBLIC_INPUTS = "plugin.public_inputs", 422, "the plugin's list of public inputs is invalid",
        "There are too many public inputs, or a name is malformed or used twice.",
        "Correct `PUBLIC_INPUTS` in the plugin.";
    UNSIGNED = "plugin.unsigned", 403, "the component is not signed",
        "This node accepts only components that a trusted publisher has signed.",
        "Publish with a trusted key: `aureole plugin publish --key FILE`.";
    SIGNATURE = "plugin.signature", 422, "the signature is invalid",
        "The header aureole-signature is malformed, or its signature does not match the component and the key.",
        "Let `aureole plugin publish --key FILE` sign and upload the component.";
    SIGNER_UNTRUSTED = "plugin.signer_untrusted", 403, "the publisher's key is not trusted",
        "The signature is valid, but the operator has not listed its key as trusted.",
        "Use another key, or ask the operator to add this one to `trusted_signers` under `[plugins]`.";
    ARTIFACT = "plugin.artifact", 500, "the compiled plugin in the cache is unusable",
        "The cached machine code is damaged, or comes from another node or version. The node did not run it.",
        "Nothing: the node compiles the component again.";
}
