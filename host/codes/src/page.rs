//! Writes `docs/errors.md`, the documentation page of the error codes.

use std::fmt::Write as _;

use super::all;

const HEAD: &str = "# Error codes

Every error response has an `application/problem+json` body with one of these codes in `code`. Its other fields are `type`, `title`, `status`, `detail` and `request_id`. Some errors also have `path`, a JSON pointer to the wrong value in the request's body or in the input, and `task`.
A failed task has the same document in its `error`.
Codes are stable: a code keeps its meaning and its status in all later versions.
This page is generated from `host/codes`. A running node returns the same list as JSON at `GET /api/v1/errors`.
";

const TABLE_HEAD: &str = "| code | status | what happened | what to do |\n|---|---|---|---|\n";

/// Writes the page in Markdown.
pub fn markdown() -> String {
    let mut page = String::from(HEAD);
    let mut family = "";
    for code in all() {
        let of = code.code.split('.').next().unwrap_or_default();
        if of != family {
            family = of;
            let _infallible = write!(page, "\n## {family}\n\n{TABLE_HEAD}");
        }
        let _infallible = writeln!(
            page,
            "| `{}` | {} | **{}.** {} | {} |",
            code.code,
            code.status,
            capitalised(code.title),
            code.meaning,
            code.what_to_do
        );
    }
    page
}

fn capitalised(text: &str) -> String {
    let mut rest = text.chars();
    rest.next().map_or_else(String::new, |first| {
        first.to_uppercase().chain(rest).collect()
    })
}
