//! With our edits, halo2-base makes the keys and witnesses of the published crate.

use crate::workspace::{Workspace, files, output};

fn on(version: &str) -> Workspace {
    let features = if version < "0.5.4" {
        "'halo2-axiom'"
    } else {
        ""
    };
    Workspace::new(&format!(
        "halo2-base = {{ version = '={version}', default-features = false, features = [{features}] }}\n\
         [profile.dev]\ndebug = false\nincremental = false"
    ))
}

#[test]
fn each_release_lays_out_random_circuits_as_it_does_unpatched() {
    // Release 0.5.4 has the sources of 0.5.5.
    for version in ["0.5.5", "0.5.1", "0.5.0", "0.4.1"] {
        let app = on(version);
        app.write("src/main.rs", include_str!("base/main.rs"));
        app.write("src/circuit.rs", include_str!("base/circuit.rs"));
        let run = || {
            // The releases 0.4 need features of nightly Rust.
            let printed = output(app.command("cargo").env("RUSTC_BOOTSTRAP", "1").arg("run"));
            assert!(printed.is_ok(), "{version}: {}", printed.unwrap_err());
            printed.unwrap()
        };
        let published = run();
        assert_eq!(published.lines().count(), 42);
        app.says(
            &["--leave", "halo2-axiom"],
            &format!("Patched halo2-base {version}."),
        );
        assert_eq!(run(), published, "{version}");
        app.says(&["check"], "The patch is used");
    }
}

#[test]
fn a_fork_stays_as_it_is_and_its_halo2_is_still_patched() {
    let fork = Workspace::empty();
    for (name, text) in files(&on("0.5.5").source_of("halo2-base")) {
        fork.write(&name, &text);
    }
    fork.append("src/lib.rs", "// Changed.\n");
    fork.commit();
    let app = Workspace::new(&format!(
        "halo2-base.git = 'file://{}'",
        fork.path().display()
    ));
    app.says(&[], "Patched halo2-axiom 0.5.3. Commit");
    app.says(&["check"], "Left unpatched: halo2-base 0.5.5.");
}
