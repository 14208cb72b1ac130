//! The long tests, which a whole run leaves out unless it has `--all`.

use std::path::Path;

/// Each line has a test program, and perhaps the beginning of its long tests' names.
const LIST: &str = include_str!("../../../../../tests/long.txt");

/// Ends the output of a run without them.
pub(super) const NOTE: &str =
    "The tests of tests/long.txt did not run: `cargo xtask test --all` includes them.";

/// Whether all tests of a program are long, so that it need not be compiled.
pub(super) fn has_program(name: &str) -> bool {
    LIST.lines().any(|line| line == name)
}

/// The arguments with which a compiled test program leaves its long tests out.
pub(super) fn skips(program: &Path) -> Vec<&'static str> {
    skips_in(LIST, program)
}

fn skips_in<'a>(list: &'a str, program: &Path) -> Vec<&'a str> {
    let file = program.file_name().unwrap_or_default().to_string_lossy();
    // Cargo appends a hash to the name.
    let name = file.rsplit_once('-').map(|(name, _)| name);
    list.lines()
        .filter_map(|line| line.split_once(' '))
        .filter(|(program, _)| Some(*program) == name)
        .flat_map(|(_, test)| ["--skip", test])
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_leaves_out_tests_of_its_own_program_only() {
        let list = "# cluster all\ncluster kills::\ne2e crash::\nsim\n";
        let of = |file| skips_in(list, Path::new(file));
        assert_eq!(of("deps/cluster-95f1"), ["--skip", "kills::"]);
        assert!(of("deps/cluster_smoke-8ffc").is_empty());
    }
}
