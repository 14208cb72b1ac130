//! Midnight's built-in circuits: their published digests, and their files in a gateway's folder.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use aureole_store::Digest;

use super::Mirror;

/// The release of the circuits that ledger 9 uses.
pub const RELEASE: u32 = 10;

/// The release that ledger 8 uses. Only its circuit for fees differs.
const RELEASE_OF_LEDGER_8: u32 = 9;

/// The extensions of a circuit's two files. Pairs of digests and contents have this order.
const KINDS: [&str; 2] = ["bzkir", "verifier"];

/// A circuit that wallets name without sending it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BuiltIn {
    /// Its name in a gateway's folder, such as `zswap-spend`.
    pub name: &'static str,
    /// The published SHA-256 of its files in [`RELEASE`].
    digests: [&'static str; 2],
}

/// The circuits of shielded coins and fees.
pub const BUILT_IN: [BuiltIn; 4] = [
    BuiltIn {
        name: "zswap-spend",
        digests: [
            "7cb5bbcf67cb212a3336fb439a77e8f32f0aa8a56185c8e1247d6cbfc7300205",
            "544554effd7ae9fb9063be52a9ec2a986756301071fcd97bb4598fb45a335658",
        ],
    },
    BuiltIn {
        name: "zswap-output",
        digests: [
            "91dc8b401dd8385e8d29eaac018c70b578505f48c7952452ef319bc397fa1f1b",
            "72e8074856f2f5c504ade25a86a2b8902c64aeb9497c4c8e6b26dea842a0ab08",
        ],
    },
    BuiltIn {
        name: "zswap-sign",
        digests: [
            "37ea2094516e145a738126307cf92bd293f7cb524b1ccd49fa6f3225a9ec3a50",
            "e39a727caa0de167e6dd6122a9e3b758fecf48f9093ab77c0309648de8ce07e1",
        ],
    },
    FEES,
];

const FEES: BuiltIn = BuiltIn {
    name: "dust-spend",
    digests: [
        "d211cacb22391b9db60f945787d98c16d344cbb4790246132117084c080399c1",
        "d15a1295780549f534287a39c938005e1faa3232be21861573bd0cdb148949cb",
    ],
};

const FEES_OF_LEDGER_8: [&str; 2] = [
    "904181287e75b0fb596ba5fcc116c882ee5d28e3115304c93ebd913722ce5841",
    "3f1569ebcab0655c5c145b28947c74edc4e3f5c6b276e4404b661cf0905b49d3",
];

/// The files of a built-in circuit, not installed yet.
#[derive(Debug)]
pub struct CircuitFiles {
    /// The circuit.
    pub circuit: BuiltIn,
    /// Its ZKIR and its verifying key.
    pub contents: [Vec<u8>; 2],
    /// Whether their release has known digests, which they then have.
    pub is_checked: bool,
}

impl BuiltIn {
    /// Gets the circuit's files of a release. They pass through `folder`, because a container may write nowhere else.
    ///
    /// # Errors
    /// If the mirror lacks a file, or has another one than Midnight published.
    pub async fn fetch(
        self,
        mirror: &Mirror,
        release: u32,
        folder: &Path,
    ) -> io::Result<CircuitFiles> {
        let digests = match release {
            RELEASE_OF_LEDGER_8 if self == FEES => Some(FEES_OF_LEDGER_8),
            RELEASE_OF_LEDGER_8 | RELEASE => Some(self.digests),
            _ => None,
        };
        let stem = self.name.replace('-', &format!("/{release}/"));
        let mut contents = [Vec::new(), Vec::new()];
        for (index, kind) in KINDS.into_iter().enumerate() {
            let name = format!("{stem}.{kind}");
            contents[index] = mirror.read(&name, folder).await?;
            if digests.is_some_and(|it| Digest::of(&contents[index]).to_string() != it[index]) {
                return Err(io::Error::other(format!(
                    "{name} is not the file that Midnight published"
                )));
            }
        }
        Ok(CircuitFiles {
            circuit: self,
            contents,
            is_checked: digests.is_some(),
        })
    }

    pub(crate) fn is_in(self, folder: &Path) -> bool {
        self.paths(folder).iter().all(|path| path.exists())
    }

    fn paths(self, folder: &Path) -> [PathBuf; 2] {
        KINDS.map(|kind| folder.join(self.name).with_extension(kind))
    }
}

impl CircuitFiles {
    /// Writes the files into a gateway's folder. A running gateway never sees a part of a file.
    ///
    /// # Errors
    /// If the folder cannot be written.
    pub fn install(&self, folder: &Path) -> io::Result<()> {
        for (path, bytes) in self.circuit.paths(folder).iter().zip(&self.contents) {
            aureole_files::write(path, |file| file.write_all(bytes))?;
        }
        Ok(())
    }
}

/// Whether a folder has ledger 8's circuit for fees.
pub(crate) async fn has_ledger_8(folder: &Path) -> bool {
    let [zkir, _] = FEES.paths(folder);
    let read = tokio::fs::read(zkir).await;
    read.is_ok_and(|bytes| Digest::of(&bytes).to_string() == FEES_OF_LEDGER_8[0])
}
