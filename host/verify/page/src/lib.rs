//! The verifier for browsers: the files of its npm package, and one page that has all of it.
//!
//! `web/` is the npm package, and `page/` has the page's parts. The page loads nothing, and its
//! content security policy lets it connect nowhere.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest as _, Sha256};

/// The package's entry point.
pub const INDEX_JS: &str = include_str!("../web/index.js");
/// The script of the worker that runs the module.
pub const WORKER_JS: &str = include_str!("../web/worker.js");
/// The WebAssembly module, as `cargo xtask modules` packs it.
pub const VERIFIER_BIN: &[u8] = include_bytes!(concat!(env!("MODULES"), "/verifier.bin"));

const TEMPLATE: &str = include_str!("../page/page.html");
const SCRIPT: &str = include_str!("../page/page.js");
const STYLE: &str = include_str!("../page/page.css");
/// Ours, and those of the code in the module. `cargo xtask release` renews them.
const LICENCES: &str = include_str!("../page/LICENSES");

/// The page that verifies a dropped file. With a proof file's bytes, it verifies that file when it opens.
#[must_use]
pub fn page(proof_file: Option<&[u8]>) -> String {
    // A checkout may have CRLF, and a browser hashes the text after it has normalised line ends.
    let (script, style) = (SCRIPT.replace('\r', ""), STYLE.replace('\r', ""));
    let hash = |text: &str| STANDARD.encode(Sha256::digest(text));
    // Base64 has no character that could end its element, or that begins a placeholder.
    let parts = [
        ("{{script-hash}}", hash(&script)),
        ("{{style-hash}}", hash(&style)),
        ("{{style}}", style),
        ("{{script}}", script),
        ("{{worker}}", STANDARD.encode(WORKER_JS)),
        ("{{proof}}", STANDARD.encode(proof_file.unwrap_or_default())),
        ("{{module}}", STANDARD.encode(VERIFIER_BIN)),
        (
            "{{licences}}",
            LICENCES.replace('&', "&amp;").replace('<', "&lt;"),
        ),
    ];
    let fill = |page: String, (place, part): (&str, String)| page.replacen(place, &part, 1);
    parts.into_iter().fold(TEMPLATE.to_owned(), fill)
}
