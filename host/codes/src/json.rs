//! Codes of reading a JSON body.

codes! {
    SYNTAX = "json.syntax", 400, "the body is not valid JSON",
        "The body is empty, has a syntax error, or has more text after the JSON value.",
        "Correct the body at the line and column that the detail names.";
    ENCODING = "json.encoding", 400, "the body is not UTF-8",
        "JSON must be UTF-8. A byte-order mark at its start is ignored.",
        "Save or send the text as UTF-8. The detail names the encoding that was found, or the first invalid byte.";
    DUPLICATE_KEY = "json.duplicate_key", 400, "an object has the same key twice",
        "JSON readers disagree on which of two equal keys counts, so the document is refused.",
        "Remove one of them. The path names the key.";
    DEPTH = "json.depth", 400, "the JSON is nested too deeply",
        "Arrays and objects may be nested up to 64 levels deep.",
        "Flatten the document.";
    SIZE = "json.size", 422, "the JSON has too many values",
        "A document may have up to 1,000,000 values. Every number, string, array, object, true, false and null counts. Outside its tasks' inputs a request may have 600,000 values and keys, and there an object or an array counts as 16.",
        "Send less in one request.";
    NUMBER = "json.number", 422, "a number would lose digits",
        "Integers must fit into 64 bits. A number with a point or an exponent must be smaller than 2^53, and a fraction may have only as many digits as a 64-bit float holds.",
        "Write the number as a decimal string, in quotes.";
    UNKNOWN_FIELD = "json.unknown_field", 422, "a field is unknown",
        "The object has a field that this request does not have.",
        "Remove the field or correct its spelling. The detail lists the known fields.";
    MISSING_FIELD = "json.missing_field", 422, "a field is missing",
        "The object lacks a required field.",
        "Add the field that the detail names.";
    TYPE = "json.type", 422, "a value has the wrong type or form",
        "The field at the path takes another type of value.",
        "Send what the detail says was expected.";
}
