//! The first screen of `--help`, which lists the commands in groups. clap has groups only for options.

use clap::error::{ContextKind, ContextValue};
use clap::{Command, CommandFactory as _};

use super::Arguments;

/// A command that is not named here goes into the last group.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Main", &["dev", "prove", "verify", "task"]),
    (
        "Circuit",
        &["plugin", "circuit", "params", "verifying-key", "apply"],
    ),
    (
        "Server",
        &[
            "serve", "cluster", "worker", "admin", "health", "top", "migrate", "midnight",
        ],
    ),
    ("Tenant", &["me", "webhook", "receipts"]),
    ("Application", &["member", "liabilities"]),
    ("Other", &[]),
];

/// The command line with that help.
pub(crate) fn command() -> Command {
    let all = Arguments::command();
    let style = all.get_styles().get_header();
    let group_of = |command: &Command| {
        let found = GROUPS
            .iter()
            .position(|(_, names)| names.contains(&command.get_name()));
        found.unwrap_or(GROUPS.len() - 1)
    };
    let groups = GROUPS.iter().enumerate().filter_map(|(index, (title, _))| {
        let members = all
            .get_subcommands()
            .filter(|it| !it.is_hide_set() && group_of(it) == index);
        let mut list = Command::new("")
            .subcommands(members.cloned())
            .disable_help_subcommand(true)
            .max_term_width(100)
            .help_template("{subcommands}");
        list.has_subcommands().then(|| {
            let lines = list.render_help();
            format!("{style}{title} commands:{style:#}\n{}\n", lines.ansi())
        })
    });
    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{}{style}Global options:{style:#}\n{{options}}{{after-help}}",
        String::from_iter(groups)
    );
    all.help_template(template)
}

/// Gives the unknown commands `init` and `new` a useful tip. clap compares spellings, and would suggest `midnight`.
pub(crate) fn with_tip(mut error: clap::Error) -> clap::Error {
    let unknown = error.get(ContextKind::InvalidSubcommand);
    if matches!(unknown, Some(ContextValue::String(name)) if name == "init" || name == "new") {
        let meant = ["plugin new", "cluster init"].map(String::from);
        let meant = ContextValue::Strings(meant.into());
        error.insert(ContextKind::SuggestedSubcommand, meant);
    }
    error
}
