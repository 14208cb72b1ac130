//! Turns the routes in a node's advice into the commands of this program.
//!
//! A node words its errors for callers of the API. At a terminal, `aureole plugin list` helps more
//! than `GET /api/v1/plugins`.

/// Routes below `/api/v1/`, each with its command. `*` is one segment, and goes into the command in
/// the same order. The first match counts.
const COMMANDS: [(&str, &str, &str); 19] = [
    ("GET", "circuits/*", "circuit show *"),
    ("GET", "circuits/*/ir", "task bundle TASK -o DIR"),
    ("POST", "circuits", "circuit show PLUGIN"),
    ("GET", "log/checkpoint", "receipts checkpoint"),
    ("GET", "plugins", "plugin list"),
    ("GET", "plugins/*", "plugin show *"),
    ("POST", "plugins", "plugin upload FILE.wasm"),
    ("DELETE", "plugins/*/*", "plugin retire *@*"),
    ("GET", "tasks", "task list"),
    (
        "POST",
        "tasks:together",
        "prove PLUGIN --inputs FILE.jsonl --together",
    ),
    ("GET", "tasks/*?wait=30s", "task watch *"),
    ("GET", "tasks/*", "task show *"),
    ("GET", "tasks/*/explain", "task explain *"),
    ("GET", "tasks/*/proof", "task bundle * -o DIR"),
    ("PUT", "admin/tenants/*", "admin tenant set *"),
    ("GET", "verifying-keys", "verifying-key list"),
    ("GET", "webhooks", "webhook list"),
    ("GET", "workers", "worker list"),
    ("DELETE", "workers/*/quarantine", "worker trust *"),
];

/// Replaces each route that has a command.
pub(crate) fn with_commands(text: &str) -> String {
    let mut words: Vec<String> = Vec::new();
    for word in text.split(' ') {
        let route = word.trim_end_matches(['.', ',', ';', ':', ')']);
        let command = words.last().and_then(|method| command(method, route));
        let Some(command) = command else {
            words.push(word.to_owned());
            continue;
        };
        let punctuation = word.strip_prefix(route).unwrap_or_default();
        words.pop();
        if let Some(verb) = words
            .last_mut()
            .filter(|verb| ["Ask", "Send"].contains(&verb.as_str()))
        {
            "Run".clone_into(verb);
        }
        words.push(format!("`aureole {command}`{punctuation}"));
    }
    words.join(" ")
}

/// The advice for work on this machine. A node's advice is to do nothing where the node retries, but a command exits.
pub(crate) fn without_retries(advice: &str) -> &str {
    match advice.starts_with("Nothing") {
        true => {
            "Check that this machine has free memory and disk space, and run the command again. Report the error if it repeats."
        }
        false => advice,
    }
}

fn command(method: &str, route: &str) -> Option<String> {
    let route = route.strip_prefix("/api/v1/")?;
    let (path, query) = route.split_once('?').unwrap_or((route, ""));
    let known = COMMANDS.iter().filter(|(known, ..)| *known == method);
    let mut matching = known.filter_map(|(_, template, command)| {
        let (template, wanted) = template.split_once('?').unwrap_or((*template, query));
        if wanted != query || template.split('/').count() != path.split('/').count() {
            return None;
        }
        let mut command = (*command).to_owned();
        for (wanted, segment) in template.split('/').zip(path.split('/')) {
            if wanted == "*" {
                command = command.replacen('*', &argument(segment), 1);
            } else if wanted != segment {
                return None;
            }
        }
        Some(command)
    });
    matching.next()
}

/// Writes a placeholder such as `{id}` as the help does: `ID`.
fn argument(segment: &str) -> String {
    let name = segment.strip_prefix('{');
    let name = name.and_then(|name| name.strip_suffix('}'));
    name.map_or_else(|| segment.to_owned(), str::to_uppercase)
}

#[cfg(test)]
mod tests {
    //! Advice names commands that exist.

    use clap::Parser as _;

    use super::{COMMANDS, with_commands, without_retries};
    use crate::arguments::Arguments;

    #[test]
    fn a_route_becomes_its_command_with_the_same_ids() {
        for (advice, expected) in [
            (
                "task tsk_1 is queued; wait for it with GET /api/v1/tasks/tsk_1?wait=30s",
                "task tsk_1 is queued; wait for it with `aureole task watch tsk_1`",
            ),
            (
                "Send DELETE /api/v1/plugins/{name}/{version}, or use the digest.",
                "Run `aureole plugin retire NAME@VERSION`, or use the digest.",
            ),
            ("GET  /api/v1/novel.\n", "GET  /api/v1/novel.\n"),
        ] {
            assert_eq!(with_commands(advice), expected);
        }
    }

    #[test]
    fn no_advice_of_the_table_of_codes_names_a_route() {
        for code in aureole_client::codes::all() {
            let advice = with_commands(code.what_to_do);
            assert!(!advice.contains("/api/v1"), "{}: {advice}", code.code);
        }
    }

    #[test]
    fn no_advice_for_local_work_promises_a_retry() {
        for code in aureole_client::codes::all() {
            let advice = without_retries(code.what_to_do);
            assert!(!advice.contains("tries the task again"), "{}", code.code);
        }
    }

    #[test]
    fn every_command_exists() {
        for (.., command) in COMMANDS {
            let line = format!("aureole {}", command.replace('*', "a"));
            let parsed = Arguments::try_parse_from(line.split(' '));
            assert!(parsed.is_ok(), "{line}: {:?}", parsed.err());
        }
    }
}
