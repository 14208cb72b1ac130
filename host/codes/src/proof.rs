//! Codes of proofs and public inputs that are sent for verification.

codes! {
    INVALID = "proof.invalid", 500, "a worker made an invalid proof",
        "The platform verifies every proof before it accepts it. This proof is invalid, so the attempt failed.",
        "Nothing: the platform tries the task again. If every attempt fails, report the circuit to the operator.";
    ENCODING = "proof.encoding", 422, "the proof is not valid base64",
        "`proof` must be standard base64 with padding and without white space.",
        "Encode the bytes of GET /api/v1/tasks/{id}/proof.";
    LENGTH = "proof.length", 422, "the proof has the wrong length",
        "All proofs of a circuit have the same length. Additional bytes at the end are refused.",
        "Send the proof unchanged. The detail names both lengths.";
    FILE = "proof.file", 422, "the proof file is malformed",
        "`file` is not JSON in the format aureole-proof/1, or lacks a member that verification needs.",
        "Send the file as its prover wrote it. The detail names the fault.";
    EXPECTED_KEY = "proof.expected_key", 422, "the request does not say which keys to accept",
        "A proof file cannot choose its own key. The request needs one of `circuit`, `key`, `keys` and `key_name`, and `keys` must not be empty. Only `circuit` and `key` go together, and then the circuit must have that key.",
        "Name the circuit or the keys that your application trusts. Never take them from the file.";
    PUBLIC_INPUTS_LENGTH = "public_inputs.length", 422, "the public inputs do not match the circuit",
        "A name is missing or unknown, or has another number of elements than the circuit declares, or its list in `one_of` is empty.",
        "GET /api/v1/circuits/{id} lists the names and their numbers of rows.";
    PUBLIC_INPUTS_ENCODING = "public_inputs.encoding", 422, "a public input is malformed",
        "An element is a string of decimal digits, or 0x and 1 to 64 hexadecimal digits. Without 0x, 64 digits and leading zeros are refused, because they could be hexadecimal.",
        "Send the public inputs as the task shows them, or in one of these forms.";
    PUBLIC_INPUTS_NON_CANONICAL = "public_inputs.field_non_canonical", 422, "a public input is not below the field's modulus",
        "Only the canonical form of an element is accepted.",
        "Reduce the number by the modulus.";
    FILE_TOO_LARGE = "bundle.too_large", 409, "the proof does not fit one file",
        "A proof file contains the circuit and the public inputs, and these are too large for it. The detail names the limit.",
        "Write a folder with `aureole task bundle ID -o DIR`. `aureole verify DIR` verifies it.";
}
