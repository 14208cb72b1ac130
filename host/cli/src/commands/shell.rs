//! `aureole completions` and `aureole man`, generated from the declaration of the arguments.

use std::path::Path;

use anyhow::Context as _;
use clap::CommandFactory as _;
use clap_complete::Shell;
use clap_mangen::Man;
use serde_json::json;

use crate::arguments::Arguments;
use crate::context::Context;
use crate::print;

/// Prints the completions of a shell.
pub(crate) fn completions(context: &Context, shell: Shell) -> anyhow::Result<()> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Arguments::command(), "aureole", &mut script);
    let script = String::from_utf8(script)?;
    print::result(context.output, &json!({"script": script}), |_| {
        print::line(script.trim_end())
    })
}

/// Writes a page for each command into a folder.
pub(crate) fn pages(context: &Context, folder: &Path) -> anyhow::Result<()> {
    let failed = || format!("could not write pages into {}", folder.display());
    std::fs::create_dir_all(folder).with_context(failed)?;
    let mut command = Arguments::command().disable_help_subcommand(true);
    command.build();
    page(&command, folder).with_context(failed)?;
    let folder = folder.display().to_string();
    print::result(context.output, &json!({"folder": folder}), |_| {
        print::line(format_args!("the pages are in {folder}"));
    })
}

/// Writes the page of a command and those of the commands below it.
fn page(command: &clap::Command, folder: &Path) -> std::io::Result<()> {
    for below in command
        .get_subcommands()
        .filter(|below| !below.is_hide_set())
    {
        page(below, folder)?;
    }
    Man::new(command.clone())
        .source(concat!("aureole ", env!("CARGO_PKG_VERSION")))
        .manual("Aureole")
        .generate_to(folder)?;
    Ok(())
}
