//! The releases of gadgets in which a prover can forge results. Upstream's change log describes each fault.

struct Fault {
    package: &'static str,
    /// The first major and minor version without the fault.
    before: [u64; 2],
    /// The feature that compiles the gadget, if it needs one.
    feature: Option<&'static str>,
    words: &'static str,
}

const FAULTS: [Fault; 4] = [
    Fault {
        package: "halo2_gadgets",
        before: [0, 5],
        feature: None,
        words: "a prover can forge the result of a variable-base scalar multiplication. Release 0.5.0 fixes that",
    },
    Fault {
        package: "halo2_gadgets",
        before: [0, 6],
        feature: Some("unstable-sha256-gadget"),
        words: "a prover can forge the digests of its feature `unstable-sha256-gadget`. Release 0.6.0 removes that gadget",
    },
    // The same gadget, as older releases and their forks name its feature.
    Fault {
        package: "halo2_gadgets",
        before: [0, 6],
        feature: Some("unstable"),
        words: "a prover can forge the SHA-256 digests of its feature `unstable`. Release 0.6.0 removes that gadget",
    },
    // The same gadget again, with unchanged constraints.
    Fault {
        package: "zakura-halo2-gadgets",
        before: [4, 0],
        feature: Some("unstable-sha256-gadget"),
        words: "a prover can forge the digests of its feature `unstable-sha256-gadget`. Later releases remove that gadget",
    },
];

/// The known faults of soundness in a package of this version and with these features, each in words.
pub fn faults(name: &str, version: &str, has_feature: impl Fn(&str) -> bool) -> Vec<&'static str> {
    let series = || {
        version
            .split('.')
            .map_while(|it| it.parse::<u64>().ok())
            .take(2)
    };
    let found = FAULTS.iter().filter(|it| {
        it.package == name && series().lt(it.before) && it.feature.is_none_or(&has_feature)
    });
    found.map(|it| it.words).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_fault_is_in_every_version_before_its_fix_that_compiles_the_gadget() {
        for (version, feature, count) in [
            ("0.2.0", "unstable", 2),
            ("0.4.7-fork.1", "", 1),
            ("0.5.0", "", 0),
            ("0.5.0", "unstable-sha256-gadget", 1),
            ("0.10.0", "unstable-sha256-gadget", 0),
        ] {
            let faults = |name| super::faults(name, version, |it| it == feature).len();
            assert_eq!(
                ["halo2_gadgets", "other"].map(faults),
                [count, 0],
                "{version}"
            );
        }
    }
}
