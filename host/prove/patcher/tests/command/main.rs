//! The command as a user runs it, in workspaces with published halo2 crates.
#![allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]

mod axiom;
mod base;
mod builds;
mod midnight;
mod origins;
mod proofs;
mod provers;
mod released;
mod scanners;
mod sharing;
mod sources;
mod updates;
mod workspace;

use self::workspace::Workspace;

/// The versions that Zcash's wallets had in their lock files in 2026.
fn wallet() -> Workspace {
    let wallet = Workspace::new(
        "halo2_gadgets = '0.5'\nzeroize = '1'\nrayon = '1'\nsha2 = '0.10'\nthiserror = '1'",
    );
    wallet.lock("halo2_proofs", "0.3.2");
    wallet.lock("pasta_curves", "0.5.1");
    wallet.lock("zeroize", "1.7.0");
    wallet
}

#[test]
fn a_wallets_lock_file_gains_only_our_crates_and_undo_restores_every_byte() {
    let wallet = wallet();
    let (before, packages) = (wallet.files(), wallet.packages());
    let printed = wallet.patch(&[]).unwrap();
    assert!(
        printed.contains("Patched halo2_gadgets 0.5.0 and halo2_proofs 0.3.2"),
        "{printed}"
    );
    let mut after = wallet.packages();
    after.retain(|package| !package.starts_with("aureole-"));
    assert_eq!(after, packages);
    wallet.cargo(&["tree", "--locked", "--invert", "aureole-plonk"]);
    wallet.patch(&["check"]).unwrap();

    let patched = wallet.files();
    wallet.patch(&[]).unwrap();
    assert!(wallet.files() == patched, "a second run changed a file");
    wallet.patch(&["undo"]).unwrap();
    assert_eq!(wallet.files(), before);
}

#[test]
fn the_verifier_stays_upstreams_unless_the_user_asks() {
    let wallet = wallet();
    let is_ours = || {
        let file = "aureole-patch/halo2_proofs-0.3.2/upstream/src/poly/commitment/msm.rs";
        wallet.files()[file].contains("aureole")
    };
    for (arguments, expected) in [
        (&[][..], false),
        (&["--verifier"], true),
        (&[], true),
        (&["--no-verifier"], false),
    ] {
        wallet.patch(arguments).unwrap();
        assert_eq!(is_ours(), expected, "{arguments:?}");
    }
}

#[test]
fn a_manifest_keeps_its_byte_order_mark_line_endings_comments_and_settings() {
    let wallet = wallet();
    let manifest =
        wallet.files()["Cargo.toml"].replace("[workspace]", "[workspace]\nmembers = ['a*'] # all");
    let more = "\n# Ours\n[profile.dev.package]\naureole-ir.opt-level = 1\nff.opt-level = 3\n";
    wallet.write(
        "Cargo.toml",
        &format!("\u{feff}{manifest}{more}").replace('\n', "\r\n"),
    );
    wallet.write(
        "app/Cargo.toml",
        "[package]\nname = 'app'\nedition = '2021'",
    );
    wallet.write("app/src/lib.rs", "");
    wallet.cargo(&["fetch"]);
    let before = wallet.files();

    wallet.patch(&[]).unwrap();
    let patched = &wallet.files()["Cargo.toml"];
    assert_eq!(
        patched.matches('\n').count(),
        patched.matches("\r\n").count()
    );
    assert!(
        patched.contains("aureole-ir.opt-level = 1")
            && patched.contains("aureole-plonk = { opt-level = 3")
    );
    wallet.patch(&["undo"]).unwrap();
    assert_eq!(wallet.files(), before);
}

#[test]
fn an_unknown_version_is_refused_by_name_and_can_be_left_beside_two_known_ones() {
    let both = "halo2_proofs = '=0.3.5'\nnew = { package = 'halo2_proofs', version = '=0.4.2' }";
    let wallet = Workspace::new(&format!(
        "{both}\nold = {{ package = 'halo2_proofs', version = '0.2' }}"
    ));
    let before = wallet.files();
    let error = wallet.patch(&[]).unwrap_err();
    assert!(error.contains("cannot patch halo2_proofs 0.2.0"), "{error}");
    assert_eq!(wallet.files(), before);

    let printed = wallet.patch(&["--leave", "halo2_proofs@0.2.0"]).unwrap();
    assert!(
        printed.contains("Patched halo2_proofs 0.3.5 and halo2_proofs 0.4.2"),
        "{printed}"
    );
    wallet.patch(&["check"]).unwrap();
    wallet.patch(&["undo"]).unwrap();
    assert_eq!(wallet.files(), before);
}

#[test]
fn the_curves_assembly_is_turned_on_for_arm_and_never_for_x86() {
    for (resolver, on_arm) in [("2", true), ("1", false)] {
        let wallet = Workspace::new("halo2_proofs = '0.4'");
        let line = format!("[workspace]\nresolver = '{resolver}'");
        wallet.write(
            "Cargo.toml",
            &wallet.files()["Cargo.toml"].replace("[workspace]", &line),
        );
        wallet.patch(&[]).unwrap();
        let has_assembly = |target| {
            let tree = [
                "tree",
                "--invert=pasta_curves",
                "--depth=0",
                "--format={f}",
                "--target",
                target,
            ];
            wallet.cargo(&tree).contains("asm")
        };
        assert_eq!(has_assembly("aarch64-apple-ios"), on_arm);
        assert!(!has_assembly("x86_64-unknown-linux-gnu"));
    }
}

#[test]
fn a_run_that_cargo_refuses_halfway_changes_nothing() {
    let wallet = Workspace::new("halo2_proofs = '0.3'\nrayon = '=1.4.1'");
    let before = wallet.files();
    let error = wallet.patch(&[]).unwrap_err();
    assert!(
        error.contains("nothing was changed") && error.contains("rayon"),
        "{error}"
    );
    assert_eq!(wallet.files(), before);
}

#[test]
fn an_old_rayon_stays_and_the_user_hears_that_it_needs_threads() {
    let wallet = Workspace::new("halo2_proofs = '0.3'\nrayon = '=1.6.1'");
    for (core, is_warned) in [("1.10.2", true), ("1.11.0", false)] {
        wallet.lock("rayon-core", core);
        let printed = wallet.patch(&[]).unwrap();
        assert_eq!(printed.contains("WebAssembly"), is_warned, "{printed}");
        assert!(wallet.packages().contains(&"rayon 1.6.1".into()));
    }
}

#[test]
fn the_printed_change_is_short_and_is_all_that_differs_from_upstream() {
    let wallet = wallet();
    let upstream = wallet.source_of("halo2_proofs");
    let before = wallet.files();
    let diff = wallet.patch(&["diff", "--verifier"]).unwrap();
    assert_eq!(wallet.files(), before);
    assert!(diff.lines().count() < 150, "{diff}");

    wallet.patch(&["--verifier"]).unwrap();
    for (name, ours) in wallet.files() {
        let Some(name) = name.strip_prefix("aureole-patch/halo2_proofs-0.3.2/upstream/src/") else {
            continue;
        };
        let theirs = std::fs::read_to_string(upstream.join("src").join(name)).unwrap();
        for (sign, these, those) in [('+', &ours, &theirs), ('-', &theirs, &ours)] {
            for line in these.lines().filter(|line| !those.contains(line)) {
                assert!(diff.contains(&format!("{sign}{line}\n")), "{name}: {line}");
            }
        }
    }
}

#[test]
fn check_names_a_changed_file_and_a_halo2_that_the_patch_has_missed() {
    let wallet = Workspace::new("halo2_proofs = '0.3'");
    assert!(
        wallet
            .patch(&["check"])
            .unwrap_err()
            .contains("not patched")
    );
    wallet.patch(&[]).unwrap();
    for file in ["kernels/src/fft.rs", "upstream/src/plonk/prover.rs"] {
        wallet.write(&format!("aureole-patch/halo2_proofs-0.3.5/{file}"), "");
        assert!(wallet.patch(&["check"]).unwrap_err().contains(file));
        wallet.patch(&[]).unwrap();
    }

    wallet.write(
        "Cargo.toml",
        &wallet.files()["Cargo.toml"].replace("'0.3'", "'=0.4.2'"),
    );
    wallet.cargo(&["fetch"]);
    let error = wallet.patch(&["check"]).unwrap_err();
    assert!(
        error.contains("halo2_proofs 0.4.2") && error.contains("not patched"),
        "{error}"
    );
    wallet.patch(&[]).unwrap();
    wallet.patch(&["check"]).unwrap();
    assert!(
        wallet
            .files()
            .iter()
            .all(|(name, text)| !name.contains("0.3.5") && !text.contains("halo2_proofs-0.3.5"))
    );
}
