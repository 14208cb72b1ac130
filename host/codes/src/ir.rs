//! Codes of a circuit description that the validator refuses.

codes! {
    K = "ir.k", 422, "k is out of range",
        "k is 0 or above the limit.",
        "Make the circuit smaller. The detail names the value and the limit.";
    DEGREE = "ir.degree", 422, "the degree is too high",
        "The degree of a gate or lookup is above the limit. The degree determines the size of the proving key.",
        "Split the constraint with helper cells.";
    ROTATION = "ir.rotation", 422, "a rotation is out of range",
        "A query reads a row that is too far from the current one.",
        "Place the cells closer together.";
    COLUMN = "ir.column", 422, "a column does not exist, or there are too many",
        "An index refers to a column that does not exist, a list has a column twice, or there are more columns than the limit.",
        "Correct the column that the detail names.";
    SELECTOR = "ir.selector", 422, "a simple selector is used in a wrong place",
        "Two simple selectors are multiplied, or a simple selector is used in a sum or a lookup.",
        "Use a complex selector there.";
    EXPRESSION = "ir.expression", 422, "an expression is malformed",
        "An expression refers to a later node or to a missing query, or a gate has no polynomial.",
        "Record the circuit with the SDK.";
    SIZE = "ir.size", 422, "the circuit description is too large",
        "It has more nodes, gates, names, fills or copies than the limit that the detail names.",
        "Make the circuit smaller.";
    COPY = "ir.copy", 422, "a copy constraint is invalid",
        "A copy constraint uses a column without equality enabled, or a row outside the usable rows.",
        "Call `enable_equality` for the column, or use fewer rows.";
    LOOKUP = "ir.lookup", 422, "a lookup is malformed",
        "The lookup's table is empty, too long or assigned twice, or inputs and table have different numbers of columns.",
        "Correct the lookup that the detail names.";
    FIELD_NON_CANONICAL = "ir.field_non_canonical", 422, "a field element is not canonical",
        "A field element is written as 32 bytes. Their number must be below the field's modulus.",
        "Reduce the number by the modulus.";
    LAYOUT = "ir.layout", 422, "the circuit's layout is invalid",
        "A fixed cell or a selector is set outside the usable rows, or a cell is assigned twice.",
        "Correct the cell that the detail names.";
    PUBLIC_INPUTS = "ir.public_inputs", 422, "the public inputs are described wrongly",
        "A public input refers to a missing instance column or has no rows, or there are too many public inputs.",
        "Correct `public_inputs` in the plugin.";
    NAME = "ir.name", 422, "a name is malformed",
        "The name of a gate, constraint or public input is empty, too long, or has forbidden characters.",
        "Rename it.";
    MALFORMED = "ir.malformed", 422, "the circuit description cannot be read",
        "The bytes are truncated, or not in the canonical form.",
        "Send the bytes of GET /api/v1/circuits/{id}/ir unchanged.";
}
