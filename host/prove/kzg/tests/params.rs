//! Parameters: the smallest file of a real ceremony, and every way in which a file is refused.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test stops at the first broken fact"
)]

use std::{
    fs,
    path::{Path, PathBuf},
};

use aureole_kzg::{
    CEREMONIES, CeremonyName, Curve, Error, Forgeable, K_MAX, K_SLOW, Params, ParamsDir,
    ParamsSource as _, UnsafeSetup,
};
use halo2_axiom::{
    halo2curves::bn256::Bn256,
    poly::{
        commitment::{Params as _, ParamsProver as _},
        kzg::commitment::ParamsKZG,
    },
};
use sha2::{Digest as _, Sha256};
use tempfile::TempDir;

/// The published file for power 8.
fn ptau() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/powersOfTau28_hez_final_08.ptau")
}

fn ceremony(k: u32) -> Params {
    Params::read(&ptau(), k).unwrap()
}

fn in_halo2_form(params: &Params) -> Vec<u8> {
    let mut bytes = Vec::new();
    params.write(&mut bytes).unwrap();
    bytes
}

/// The error for a file with these bytes, read for 2^k rows.
fn refusal(bytes: &[u8], k: u32) -> Error {
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("file");
    fs::write(&path, bytes).unwrap();
    Params::read(&path, k)
        .map(|params| panic!("{params:?} was accepted"))
        .unwrap_err()
}

#[track_caller]
fn assert_refused(bytes: &[u8], k: u32, code: &str, names: &[&str]) {
    let error = refusal(bytes, k);
    assert_eq!(error.code(), code, "{error}");
    let text = error.to_string();
    for name in names {
        assert!(text.contains(name), "`{text}` does not name `{name}`");
    }
}

#[test]
fn a_ceremonys_file_is_read_and_comes_back_from_halo2s_form() {
    let params = ceremony(8);
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("k8.params");
    fs::write(&path, in_halo2_form(&params)).unwrap();
    let again = Params::read(&path, 8).unwrap();
    assert_eq!(again.digest(), params.digest());

    let smaller = Params::read(&path, 6).unwrap();
    assert_eq!(smaller.k(), 6);
    assert_ne!(smaller.digest(), params.digest());
    assert_eq!(smaller.digest(), ceremony(6).digest());
    assert_eq!(smaller.digest(), params.downsized(6).unwrap().digest());
}

#[test]
fn a_folder_keeps_imported_parameters_for_all_smaller_circuits() {
    let folder = TempDir::new().unwrap();
    let kept = ParamsDir::open(folder.path().join("kept")).unwrap();
    let missing = kept.get(9).unwrap_err();
    assert_eq!(missing.code(), "ceremony.missing");
    let text = missing.to_string();
    assert!(text.contains("powersOfTau28_hez_final_09.ptau"), "{text}");

    let imported = kept.import(&ptau(), None).unwrap();
    assert_eq!((imported.k, imported.digest), (8, ceremony(8).digest()));
    assert_eq!(kept.import(&ptau(), None).unwrap(), imported);
    assert_eq!(kept.list().unwrap(), std::slice::from_ref(&imported));

    // The next process finds them, and what it takes from them is kept beside them.
    let kept = ParamsDir::open(folder.path().join("kept")).unwrap();
    assert_eq!(kept.get(6).unwrap().digest(), ceremony(6).digest());
    assert_eq!(kept.get(8).unwrap().digest(), imported.digest);
    let ks: Vec<u32> = kept.list().unwrap().iter().map(|stored| stored.k).collect();
    assert_eq!(ks, [6, 8]);
    assert_eq!(kept.get(9).unwrap_err().code(), "ceremony.missing");
}

#[test]
fn kept_parameters_are_checked_whenever_they_are_read() {
    let folder = TempDir::new().unwrap();
    let stored = ParamsDir::open(folder.path()).unwrap();
    let stored = stored.import(&ptau(), 5).unwrap();
    let mut bytes = fs::read(&stored.path).unwrap();
    bytes[500] ^= 1;
    fs::write(&stored.path, bytes).unwrap();
    let again = ParamsDir::open(folder.path()).unwrap();
    let refused = again.get(5).unwrap_err();
    assert_eq!(refused.code(), "ceremony.points");
    let text = refused.to_string();
    assert!(text.contains(stored.path.to_str().unwrap()), "{text}");
}

#[test]
fn stock_halo2_axiom_reads_what_is_written() {
    let params = ceremony(5);
    let stock = ParamsKZG::<Bn256>::read(&mut in_halo2_form(&params).as_slice()).unwrap();
    let mut bytes = Vec::new();
    stock.write(&mut bytes).unwrap();
    assert_eq!(bytes, in_halo2_form(&params));
}

#[test]
fn a_digest_is_the_sha256_of_halo2s_form() {
    use sha2::{Digest as _, Sha256};
    let params = ceremony(5);
    let expected = Sha256::digest(in_halo2_form(&params));
    assert_eq!(params.digest().0.as_slice(), expected.as_slice());
}

#[test]
fn a_file_that_is_too_small_names_the_one_to_take() {
    let file = fs::read(ptau()).unwrap();
    let names = ["2^8 rows", "2^12", "powersOfTau28_hez_final_12.ptau"];
    assert_refused(&file, 12, "ceremony.too_small", &names);
    let written = in_halo2_form(&ceremony(5));
    let names = ["2^5 rows", "2^6", "powersOfTau28_hez_final_08.ptau"];
    assert_refused(&written, 6, "ceremony.too_small", &names);
}

#[test]
fn an_incomplete_file_is_refused_wherever_it_ends() {
    let file = fs::read(ptau()).unwrap();
    for end in [10, 30, 70, 20_000, 200_000, file.len() - 1] {
        let bytes = end.to_string();
        assert_refused(&file[..end], 8, "ceremony.cut", &["incomplete", &bytes]);
    }
    let written = in_halo2_form(&ceremony(5));
    for end in [4, 100, written.len() - 1] {
        assert_refused(&written[..end], 5, "ceremony.cut", &["incomplete"]);
    }
}

#[test]
fn parameters_for_another_curve_are_refused() {
    // The header of a file for BLS12-381, whose coordinates take 48 bytes.
    let mut file = fs::read(ptau()).unwrap();
    file[24] = 48;
    assert_refused(&file, 8, "ceremony.curve", &["another curve", "bn128"]);
    file[24] = 32;
    file[28] ^= 1;
    assert_refused(&file, 8, "ceremony.curve", &["another curve"]);
}

#[test]
fn a_changed_ptau_file_is_refused_by_its_hash() {
    let mut file = fs::read(ptau()).unwrap();
    let last = file.len() - 1;
    file[last] ^= 1;
    let names = [
        "BLAKE2b",
        "not from a known ceremony",
        "powersOfTau28_hez_final_08.ptau",
    ];
    assert_refused(&file, 5, "ceremony.unknown", &names);
}

#[test]
fn a_file_that_holds_no_parameters_is_refused() {
    for bytes in [b"" as &[u8], b"pt", b"PK\x03\x04 an archive", &[0; 500]] {
        assert_refused(bytes, 5, "ceremony.format", &["not a parameter file"]);
    }
    let mut longer = in_halo2_form(&ceremony(5));
    longer.push(0);
    assert_refused(&longer, 5, "ceremony.format", &["not a parameter file"]);
}

#[test]
fn lengths_that_a_file_claims_are_held_to_the_file_before_anything_is_read() {
    let mut file = fs::read(ptau()).unwrap();
    // The length of section 2, which would be 2^60 bytes.
    file[79] = 0x10;
    assert_refused(&file, 8, "ceremony.cut", &["incomplete"]);
    let claims = [&28_u32.to_le_bytes()[..], &[0; 1000]].concat();
    assert_refused(&claims, 8, "ceremony.cut", &["incomplete"]);
}

#[test]
fn parameters_of_a_known_secret_are_refused_in_halo2s_form() {
    let mut bytes = Vec::new();
    ParamsKZG::<Bn256>::new(5).write(&mut bytes).unwrap();
    let names = [
        "not from a known ceremony",
        "powersOfTau28_hez_final_08.ptau",
    ];
    assert_refused(&bytes, 5, "ceremony.unknown", &names);
}

#[test]
fn a_ceremony_without_contributions_is_refused_although_it_is_trusted() {
    // The file ends with the generator of the second group, and its multiple by the secret.
    let mut bytes = in_halo2_form(&ceremony(5));
    let end = bytes.len();
    bytes.copy_within(end - 256..end - 128, end - 128);
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("file");
    fs::write(&path, &bytes).unwrap();
    let fingerprint = hex::encode(Sha256::digest(&bytes[end - 128..]))
        .parse()
        .unwrap();
    let kept = ParamsDir::open(folder.path().join("kept")).unwrap();
    let refusal = kept
        .import_of(Some(fingerprint), &path, None)
        .unwrap_err()
        .to_string();
    assert!(refusal.contains("no contribution"), "{refusal}");
}

#[test]
fn every_point_of_halo2s_form_is_checked() {
    let written = in_halo2_form(&ceremony(5));
    let changed = |change: &dyn Fn(&mut Vec<u8>)| {
        let mut bytes = written.clone();
        change(&mut bytes);
        bytes
    };
    let point = |index: usize| 4 + 64 * index..4 + 64 * (index + 1);

    let off_curve = changed(&|bytes| bytes[point(7).start] ^= 1);
    assert_refused(&off_curve, 5, "ceremony.points", &["point 7", "curve"]);

    // Points of the curve, each in the place of another.
    let copied =
        |to: usize, from: usize| changed(&|bytes| bytes.copy_within(point(from), point(to).start));
    assert_refused(
        &copied(7, 8),
        5,
        "ceremony.points",
        &["not powers of one secret"],
    );
    assert_refused(
        &copied(0, 1),
        5,
        "ceremony.points",
        &["not powers of one secret"],
    );
    assert_refused(
        &copied(31, 1),
        5,
        "ceremony.points",
        &["not powers of one secret"],
    );
    assert_refused(
        &copied(40, 41),
        5,
        "ceremony.points",
        &["do not match the powers"],
    );
}

#[test]
fn parameters_that_this_process_made_are_of_another_type() {
    let params: Params<Forgeable> = Params::make_forgeable(4).unwrap();
    assert_eq!(params.k(), 4);
    assert!(format!("{params:?}").contains("Forgeable"));
}

#[test]
fn a_k_out_of_range_is_refused() {
    for k in [0, K_MAX + 1, u32::MAX] {
        let error = Params::read(&ptau(), k).unwrap_err();
        assert_eq!(error.code(), "circuit.k");
        assert!(Params::make_forgeable(k).is_err());
    }
}

#[test]
fn small_circuits_need_no_import() {
    let folder = TempDir::new().unwrap();
    let (empty, whole) = (ParamsDir::open(folder.path()).unwrap(), ceremony(8));
    for k in 1..=8 {
        // Stock halo2-axiom computes the points for evaluations, which the folder reads.
        assert_eq!(
            empty.get(k).unwrap().digest(),
            whole.downsized(k).unwrap().digest()
        );
    }
}

#[test]
fn a_ceremony_that_is_trusted_by_its_fingerprint_serves_only_circuits_that_name_it() {
    use sha2::{Digest as _, Sha256};
    let folder = TempDir::new().unwrap();
    let mut bytes = Vec::new();
    Params::make_forgeable(5)
        .unwrap()
        .halo2()
        .write(&mut bytes)
        .unwrap();
    let fingerprint = hex::encode(Sha256::digest(&bytes[bytes.len() - 128..]));
    assert_refused(&bytes, 5, "ceremony.unknown", &[&fingerprint, "--trust"]);
    let file = folder.path().join("own.srs");
    fs::write(&file, bytes).unwrap();

    let kept = ParamsDir::open(folder.path()).unwrap();
    let import = |name: &str| kept.import_of(CeremonyName::from_fingerprint(name), &file, None);
    assert_eq!(
        import(&"0".repeat(64)).unwrap_err().code(),
        "ceremony.unknown"
    );
    let stored = import(&fingerprint).unwrap();
    assert_eq!(kept.list().unwrap(), std::slice::from_ref(&stored));
    let cut = kept.over(Curve::Bn254, Some(&fingerprint), 4).unwrap();
    assert_eq!(cut.digest(), Params::make_forgeable(4).unwrap().digest());
    assert_eq!(kept.get(4).unwrap().digest(), ceremony(4).digest());

    fs::rename(
        folder.path().join(&fingerprint),
        folder.path().join("axiom-85"),
    )
    .unwrap();
    assert_eq!(
        kept.over(Curve::Bn254, Some("axiom-85"), 5)
            .unwrap_err()
            .code(),
        "ceremony.unknown"
    );
}

#[test]
fn each_ceremony_has_one_name() {
    for known in CEREMONIES {
        assert_eq!(
            known.name.parse::<CeremonyName>().unwrap().known(),
            Some(known)
        );
    }
    for name in [
        "",
        "..",
        "unsafe",
        "Hermez",
        CEREMONIES[1].fingerprint,
        &"A".repeat(64),
    ] {
        assert!(name.parse::<CeremonyName>().is_err(), "{name}");
    }
}

#[test]
fn large_forgeable_parameters_are_made_once_and_again_after_damage() {
    let folder = TempDir::new().unwrap();
    let get = || {
        UnsafeSetup::beside(folder.path())
            .get(K_SLOW)
            .unwrap()
            .digest()
    };
    let digest = get();
    let file = folder.path().join(format!("unsafe/{digest}.params"));
    let written = || fs::metadata(&file).unwrap().modified().unwrap();
    let first = written();
    assert_eq!((get(), written()), (digest, first));
    assert!(
        ParamsDir::open(folder.path())
            .unwrap()
            .list()
            .unwrap()
            .is_empty()
    );

    let mut bytes = fs::read(&file).unwrap();
    bytes.copy_within(4..68, 68);
    fs::write(&file, bytes).unwrap();
    assert_eq!(get(), digest);
}
