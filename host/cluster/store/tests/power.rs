//! What the depot and the vault have acknowledged survives a power cut under a real file system.
//!
//! The disk is a file. A copy of it has what the file system has written, and nothing that was only in memory.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use aureole_store::{Depot, DepotConfig, InputVault, Sealed, TaskId, seal_input};

/// A mounted file system. It is unmounted even if the test fails.
struct Mounted(PathBuf);

impl Drop for Mounted {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(&self.0).status();
    }
}

/// Runs a command in a folder, and returns its exit code.
fn run(folder: &Path, line: &str) -> i32 {
    let mut shell = Command::new("sh");
    let output = shell.args(["-c", line]).current_dir(folder).output();
    output.unwrap().status.code().unwrap()
}

fn mount(folder: &Path, disk: &str) -> Mounted {
    let line = format!("mkdir {disk}.d && mount -o loop {disk} {disk}.d");
    assert_eq!(run(folder, &line), 0, "`{line}` needs a loop device");
    Mounted(folder.join(format!("{disk}.d")))
}

fn open(Mounted(folder): &Mounted) -> (Depot, InputVault) {
    let config = DepotConfig {
        reserve_bytes: Some(0),
        ..DepotConfig::default()
    };
    let depot = Depot::open_with(&folder.join("depot"), config).unwrap();
    (depot, InputVault::open(&folder.join("vault")).unwrap())
}

#[tokio::test]
async fn inputs_and_keys_survive_a_power_cut_on_ext4_with_and_without_a_journal() {
    aureole_servers::Need::Mount.require().unwrap();
    for feature in ["^has_journal", "has_journal"] {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let line = format!("truncate -s 64M before && mkfs.ext4 -q -O {feature} before");
        assert_eq!(run(folder, &line), 0, "`{line}` needs e2fsprogs");
        let before = mount(folder, "before");
        let (depot, vault) = open(&before);
        rustix::fs::syncfs(File::open(&before.0).unwrap()).unwrap();

        let mut acknowledged = Vec::new();
        for task in (1..=20).map(|number| TaskId::from_bytes([number; 16])) {
            let Sealed { digest, key, bytes } = seal_input(task, b"a private input").unwrap();
            vault.put(task, &digest, &key).unwrap();
            depot.put(bytes).await.unwrap();
            acknowledged.push((task, digest));
        }
        // e2fsck ends with 1 if it has repaired something.
        let repaired = run(
            folder,
            "cp --sparse=always before after && e2fsck -fy after",
        );
        assert!(repaired <= 1, "{feature}: e2fsck ended with {repaired}");

        let after = mount(folder, "after");
        let (depot, vault) = open(&after);
        for (task, digest) in acknowledged {
            assert!(vault.key(task, &digest).unwrap().is_some(), "{feature}");
            depot.get(&digest, 1 << 10).await.unwrap();
        }
        // Nothing would ever destroy a key there.
        let strays = fs::read_dir(after.0.join("lost+found")).unwrap();
        assert_eq!(strays.count(), 0, "{feature}");
    }
}
