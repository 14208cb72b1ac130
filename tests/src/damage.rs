//! Damage to the files of a stopped node: flipped bits, torn records.

use std::fs::{self, OpenOptions};
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};

use crate::random::Random;

/// Where a coordinator keeps its log, below its data.
pub const LOG: &str = "raft/log";

/// Bytes of a sector of a coordinator's log, whose form is told in `host/cluster/consensus/src/log/sectors.rs`.
const SECTOR_BYTES: usize = 512;

/// Where a sector says to which record it belongs, big endian.
const RECORD_NUMBER: Range<usize> = 8..16;

/// Where a node keeps the blob of a digest, below its data.
///
/// # Errors
/// When the digest is malformed.
pub fn blob(digest: &str) -> anyhow::Result<PathBuf> {
    let (folder, file) = digest.split_at_checked(2).context("no digest")?;
    Ok(Path::new("depot/blobs").join(folder).join(file))
}

/// Flips one bit of a file at a random place and says which.
///
/// # Errors
/// When the file is empty or cannot be changed.
pub fn flip_bit(file: &Path, random: &mut Random) -> anyhow::Result<(u64, u8)> {
    let open = OpenOptions::new().read(true).write(true).open(file);
    let open = open.with_context(|| format!("could not open {}", file.display()))?;
    let bytes = open.metadata()?.len();
    ensure!(bytes > 0, "{} is empty", file.display());
    let (at, bit) = (random.below(bytes), u8::try_from(random.below(8))?);
    let mut byte = [0];
    open.read_exact_at(&mut byte, at)?;
    byte[0] ^= 1 << bit;
    open.write_all_at(&byte, at)?;
    Ok((at, bit))
}

/// The newest record of a coordinator's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewestRecord {
    /// Its number.
    pub record: u64,
    /// The sectors that it takes in the file.
    pub sectors: Range<usize>,
}

/// Finds the newest record of a coordinator's log, also while it is being written.
///
/// # Errors
/// When the file cannot be read, or has no record.
pub fn newest_record(log: &Path) -> anyhow::Result<NewestRecord> {
    let bytes = fs::read(log).with_context(|| format!("could not read {}", log.display()))?;
    let (sectors, _) = bytes.as_chunks::<SECTOR_BYTES>();
    let number = |sector: &[u8; SECTOR_BYTES]| {
        let number = sector.get(RECORD_NUMBER).unwrap_or_default();
        number
            .iter()
            .fold(0, |all, byte| (all << 8) | u64::from(*byte))
    };
    let written = sectors
        .iter()
        .rposition(|sector| *sector != [0; SECTOR_BYTES]);
    let last = written.with_context(|| format!("{} has no record", log.display()))?;
    let record = sectors.get(last).map(number).unwrap_or_default();
    let mut others = sectors.iter().take(last);
    let first = others.rposition(|sector| number(sector) != record);
    Ok(NewestRecord {
        record,
        sectors: first.map_or(0, |before| before + 1)..last + 1,
    })
}

/// Takes sectors of a record of several away, as a power cut does to one that was not synced: any of
/// them, but never all. Returns how many are gone.
///
/// # Errors
/// When the record has one sector only, or the file cannot be changed.
pub fn tear(log: &Path, newest: &NewestRecord, random: &mut Random) -> anyhow::Result<usize> {
    let mut sectors: Vec<usize> = newest.sectors.clone().collect();
    ensure!(sectors.len() > 1, "{newest:?} cannot be torn");
    let mut take = |sectors: &mut Vec<usize>| -> anyhow::Result<usize> {
        let at = random.below(sectors.len() as u64);
        Ok(sectors.swap_remove(usize::try_from(at)?))
    };
    // One stays and one goes; of the others chance decides.
    take(&mut sectors)?;
    let mut gone = vec![take(&mut sectors)?];
    gone.extend(sectors.into_iter().filter(|_| random.below(2) == 0));
    let open = OpenOptions::new().write(true).open(log)?;
    for sector in &gone {
        open.write_all_at(&[0; SECTOR_BYTES], (sector * SECTOR_BYTES) as u64)?;
    }
    Ok(gone.len())
}

/// The files below a folder that contain a text.
///
/// # Errors
/// When a folder cannot be read.
pub fn files_with(folder: &Path, text: &str) -> anyhow::Result<Vec<PathBuf>> {
    let mut found = files(folder)?;
    // A running node may have removed a file meanwhile.
    found
        .retain(|file| String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).contains(text));
    Ok(found)
}

/// The files below a folder, in the order of their names; none when it is not there.
///
/// # Errors
/// When a folder cannot be read.
pub fn files(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(folder) = folders.pop() {
        let Ok(entries) = fs::read_dir(&folder) else {
            continue;
        };
        for entry in entries {
            let path = entry?.path();
            if path.is_dir() {
                folders.push(path);
            } else {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    //! Damage is what it says.

    use super::{NewestRecord, SECTOR_BYTES, files, flip_bit, newest_record, tear};
    use crate::random::Random;

    #[test]
    fn one_bit_is_flipped() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let file = folder.path().join("below/file");
        std::fs::create_dir(folder.path().join("below"))?;
        std::fs::write(&file, [0; 100])?;
        let (at, bit) = flip_bit(&file, &mut Random::seeded()?)?;
        let bytes = std::fs::read(&file)?;
        assert_eq!(bytes.iter().map(|byte| byte.count_ones()).sum::<u32>(), 1);
        assert_eq!(bytes.get(usize::try_from(at)?), Some(&(1 << bit)));
        assert_eq!(files(folder.path())?, [file]);
        Ok(())
    }

    #[test]
    fn a_torn_record_lacks_some_sectors_and_the_others_are_whole() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let log = folder.path().join("log");
        // Of two, one and five sectors, with space behind them.
        let mut good = Vec::new();
        for record in [0, 0, 1, 300, 300, 300, 300, 300_u64] {
            let mut sector = [7; SECTOR_BYTES];
            sector[8..16].copy_from_slice(&record.to_be_bytes());
            good.extend(sector);
        }
        good.extend([0; 3 * SECTOR_BYTES]);
        std::fs::write(&log, &good)?;
        let newest = newest_record(&log)?;
        let (record, sectors) = (300, 3..8);
        assert_eq!(newest, NewestRecord { record, sectors });
        let gone = tear(&log, &newest, &mut Random::seeded()?)?;
        let torn = std::fs::read(&log)?;
        let sectors = |bytes: &[u8]| bytes.as_chunks::<SECTOR_BYTES>().0.to_vec();
        let (torn, good) = (sectors(&torn), sectors(&good));
        let differs = |at: &usize| torn[*at] != good[*at];
        let differ: Vec<usize> = (0..good.len()).filter(differs).collect();
        assert_eq!(differ.len(), gone);
        assert!((1..5).contains(&gone) && differ.iter().all(|at| newest.sectors.contains(at)));
        assert!(differ.iter().all(|at| torn[*at] == [0; SECTOR_BYTES]));
        std::fs::write(&log, [0; SECTOR_BYTES])?;
        assert!(newest_record(&log).is_err());
        Ok(())
    }
}
