//! An unchanged program on two releases of `midnight-proofs` has the same parameters, keys and errors with the patch.
//! The same program without the patch verifies its proofs.

use crate::workspace::{Workspace, files};

/// The cases that upstream's prover gets, each with a part of its reason.
const FALLBACKS: [(&str, &str); 8] = [
    ("Challenge", "challenges or several phases"),
    ("SecondPhase", "challenges or several phases"),
    ("Unblinded", "unblinded advice columns"),
    ("FarRotation", "rotation 32 is beyond the limit"),
    ("ManyAdditive", "more than 255 gates"),
    ("BN254", "not KZG over BLS12-381"),
    ("larger parameters", "another k than the key"),
    ("parameters at infinity", "the point at infinity"),
];

/// A program with 0.7.`release` and 0.8.`release`, which both have these features.
fn app(release: u8, features: &[&str]) -> Workspace {
    let curves = release.min(1);
    let lines = [7, 8].map(|minor| {
        format!(
            "proofs{minor} = {{ package = 'midnight-proofs', version = '=0.{minor}.{release}', \
             default-features = false, features = {:?} }}\n\
             curves{minor} = {{ package = 'midnight-curves', version = '=0.{}.{curves}', features = ['dev-curves'] }}\n",
            [features, &["dev-curves"]].concat(),
            minor - 5
        )
    });
    let app = Workspace::new(&format!(
        "{}blake2b_simd = '1'\nff = '0.13'\nrand_chacha = '0.3'\nrand_core = '0.6'\n\
         log = '0.4'\ntracing = {{ version = '0.1', features = ['log'] }}\n\
         [features]\ndefault = {features:?}\n\
         circuit-params = []\ncommitted-instances = []\ntruncated-challenges = []\n\
         [profile.dev]\ndebug = false\nincremental = false\n\
         [profile.dev.package]\naureole-ir.opt-level = 0\naureole-kernels.opt-level = 0\n\
         aureole-plonk.opt-level = 0\naureole-openings.opt-level = 0",
        lines.concat()
    ));
    app.write("src/main.rs", include_str!("midnight/main.rs"));
    app.write("src/cases.rs", include_str!("midnight/cases.rs"));
    app.write("src/circuit.rs", include_str!("midnight/circuit.rs"));
    app
}

fn compare(release: u8, features: &[&str]) {
    let app = app(release, features);
    let packages = app.packages();
    let diff = app.patch(&["diff"]).unwrap();
    assert!(diff.lines().count() < 2 * 90, "{diff}");
    app.says(&[], "No version in Cargo.lock changed");
    let gained = app.packages();
    assert!(packages.iter().all(|it| gained.contains(it)));
    app.patch(&["check"]).unwrap();
    // Without optimisation, vector instructions take twice as long.
    let scalar = "--config=env.AUREOLE_ARITHMETIC='scalar'";
    let patched = app.cargo(&["run", scalar, "--", "patched"]);
    app.patch(&["undo"]).unwrap();
    let stock = app.cargo(&["run"]);

    let (notes, same): (Vec<_>, Vec<_>) = patched.lines().partition(|it| it.starts_with("note"));
    let (stock_notes, stock): (Vec<_>, Vec<_>) =
        stock.lines().partition(|it| it.starts_with("note"));
    assert_eq!(same, stock);
    assert!(notes.len() > 2 * FALLBACKS.len());
    assert!(stock_notes[0].ends_with("; cosets: true; secret freed: true"));
    assert!(notes[0].contains("INFO") && notes.concat().matches("INFO").count() <= 4);
    for note in notes {
        let fallback = FALLBACKS.iter().find(|it| note.contains(it.0));
        let reason = match features.contains(&"truncated-challenges") {
            true => Some("the feature `truncated-challenges` is on"),
            false => fallback.map(|it| it.1),
        };
        let expected = reason.unwrap_or("prover=aureole; cosets: false; secret freed: false");
        assert!(note.contains(expected), "{note}");
    }
}

#[test]
fn the_newest_releases_in_one_lock_file_give_upstreams_keys_and_valid_proofs() {
    compare(3, &["committed-instances", "circuit-params"]);
}

#[test]
fn the_first_releases_with_their_oldest_curves_need_no_feature() {
    compare(0, &[]);
}

#[test]
fn with_truncated_challenges_upstreams_prover_makes_each_proof() {
    compare(1, &["committed-instances", "truncated-challenges"]);
}

#[test]
fn a_release_is_patched_and_its_fork_with_another_opening_is_refused() {
    app(2, &[]).says(
        &[],
        "Patched midnight-proofs 0.7.2 and midnight-proofs 0.8.2",
    );
    let app = Workspace::new("midnight-proofs = '=0.8.2'");
    let fork = Workspace::empty();
    for (name, text) in files(&app.source_of("midnight-proofs")) {
        fork.write(&name, &text);
    }
    fork.replace("src/poly/kzg/mod.rs", "powers(x2)", "powers(x1)");
    let path = fork.path().display();
    app.append(
        "Cargo.toml",
        &format!("[patch.crates-io]\nmidnight-proofs.path = '{path}'\n"),
    );
    app.cargo(&["fetch"]);
    app.refuses(&[], "ignores the changes in its src/poly/kzg/mod.rs");
}

fn with_circuits(six: &str, seven: &str) -> Workspace {
    Workspace::new(&format!(
        "circuits6 = {{ package = 'midnight-circuits', version = '=6.{six}' }}\n\
         circuits7 = {{ package = 'midnight-circuits', version = '=7.{seven}' }}\n\
         curves6 = {{ package = 'midnight-curves', version = '0.2' }}\n\
         curves7 = {{ package = 'midnight-curves', version = '0.3' }}\n\
         ff = '0.13'\ngroup = '0.13'\nrand_chacha = '0.3'\n\
         [profile.dev]\ndebug = false\nincremental = false"
    ))
}

#[test]
fn midnight_circuits_gives_upstreams_points_and_automata_from_rust_files_alone() {
    let app = with_circuits("3.0", "3.0");
    app.write("src/main.rs", include_str!("midnight/jubjub.rs"));
    let published = app.cargo(&["run"]);
    assert_eq!(published.lines().count(), 202);
    app.says(
        &["--leave", "midnight-proofs"],
        "Patched midnight-circuits 6.3.0 and midnight-circuits 7.3.0.",
    );
    app.patch(&["check"]).unwrap();
    for name in app.files().into_keys() {
        if ![".rs", ".toml", ".lock"]
            .iter()
            .any(|it| name.ends_with(it))
        {
            std::fs::remove_file(app.path().join(name)).unwrap();
        }
    }
    assert!(app.cargo(&["run"]) == published);
}

#[test]
fn the_edits_fit_each_earlier_release_of_midnight_circuits() {
    let sixes = ["0.0", "1.0", "2.0", "2.1"].into_iter().cycle();
    for (six, seven) in sixes.zip(["0.0", "1.0", "2.0", "2.1", "2.2", "2.3", "2.4"]) {
        let diff = with_circuits(six, seven).patch(&["diff"]).unwrap();
        assert_eq!(diff.matches("=== midnight-circuits").count(), 2, "{diff}");
    }
}
