//! Codes of verifying keys: names, rotation, revocation.

codes! {
    UNKNOWN = "verifying_key.unknown", 404, "no such verifying key",
        "No verifying key is published under this name, or no circuit has this key.",
        "GET /api/v1/verifying-keys lists the names.";
    REVOKED = "verifying_key.revoked", 409, "the circuit's verifying key is revoked",
        "A fault was found in the circuit or its verifier, so proofs under this key no longer prove anything.",
        "Use the circuit that is current under the key's name. The detail has the reason of the revocation.";
    NAME = "verifying_key.name", 422, "the verifying key's name is malformed",
        "A name has 1 to 63 of the characters a-z, 0-9 and -.",
        "Choose another name.";
    NAME_TAKEN = "verifying_key.name_taken", 409, "the name belongs to another tenant",
        "Nodes no longer return this code: each tenant has its own names.",
        "Choose another name.";
    REASON = "verifying_key.reason", 422, "the reason for the revocation is missing or malformed",
        "A reason has 1 to 512 bytes of plain text without control characters.",
        "Give the reason in one sentence, with a link to more information.";
}
