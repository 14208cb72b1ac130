//! halo2-axiom caps the degree of circuits by an environment variable, which must be set when the
//! process starts.

use std::process::Command;

/// Runs the body of the test of this name in a process of its own, where circuits may have this degree.
pub(crate) fn with_max_degree(test: &str, degree: u32, body: impl FnOnce()) {
    const CHILD: &str = "AUREOLE_TEST_CHILD";
    if std::env::var_os(CHILD).is_some_and(|child| child == test) {
        return body();
    }
    let status = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", test, "--nocapture"])
        .env(CHILD, test)
        .env("MAX_DEGREE", degree.to_string())
        .status()
        .unwrap();
    assert!(status.success(), "{test} fails with MAX_DEGREE={degree}");
}
