//! Codes of an input and of the witness that a plugin makes from it.

codes! {
    INPUT_SCHEMA = "input.schema", 422, "the input does not match its schema",
        "The plugin describes its inputs with a JSON Schema, and this input does not match it. An input is also refused if its check exceeds the limit on time or memory.",
        "Correct the input as the detail says. GET /api/v1/plugins/{name} shows the schema.";
    INPUT_INVALID = "input.invalid", 422, "the plugin refused the input",
        "The input matches the schema, but the plugin's own check refused it.",
        "Correct the input as the detail says, which is the plugin's message.";
    INPUT_TOO_LARGE = "input.too_large", 413, "the input is too large",
        "An input may have up to 8 MiB as JSON.",
        "Send less in one task.";
    SHAPE = "witness.shape", 422, "the witness does not fit the circuit",
        "The plugin assigned cells that the circuit does not have, or too many values.",
        "Correct the plugin: it must build circuit and witness from the same parameters.";
    UNSATISFIED = "witness.unsatisfied", 422, "the input does not satisfy the circuit",
        "A gate, copy constraint or lookup is not satisfied. The detail names the first ones, never their values.",
        "Check the input. No proof was made.";
    LOOKUP = "witness.lookup", 422, "a value is not in its lookup table",
        "A lookup constraint is not satisfied.",
        "Check that the input's values are in their ranges.";
    FIELD_NON_CANONICAL = "witness.field_non_canonical", 422, "a witness value is not canonical",
        "A witness value is written as 32 bytes. Their number must be below the field's modulus.",
        "Build the plugin with the SDK.";
}
