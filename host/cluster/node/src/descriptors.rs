//! The process's limit of open files, and how much of it incoming connections may use.
//!
//! A coordinator that cannot open a file cannot write a snapshot, and stops. So peers must never
//! use up the descriptors. Each port gets at most a quarter of them. Half remain for files,
//! children and outgoing connections.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Enough for both ports, given [`PORT_PART`]. macOS allows no more than 10,240.
const WANTED: u64 = if cfg!(target_os = "macos") {
    10_240
} else {
    34_400
};

/// A port that gets this many connections causes no warning: only a large fleet needs more.
const ORDINARY: u32 = 2_500;

/// A port may use the limit of open files divided by this.
const PORT_PART: u64 = 4;

/// Most concurrent connections on the internal port: four for each of up to 2,048 workers (tasks,
/// heartbeats, blobs and the denylist), and a few hundred for gateways, members and operators. One address gets at
/// most half, which is enough for a thousand workers behind it.
pub(crate) const INTERNAL_MAX: u32 = 8_600;

/// Raises the soft limit of open files to what a node needs. Shells and service managers usually
/// set it to 1,024, with a much higher hard limit.
pub fn raise_open_file_limit() {
    let limit = getrlimit(Resource::Nofile);
    let wanted = limit.maximum.map_or(WANTED, |maximum| maximum.min(WANTED));
    if limit.current.is_none_or(|current| current >= wanted) {
        return;
    }
    let wider = Rlimit {
        current: Some(wanted),
        maximum: limit.maximum,
    };
    if let Err(error) = setrlimit(Resource::Nofile, wider) {
        tracing::warn!(%error, wanted, "cannot raise the limit of open files");
    }
}

/// The connection limit of a port: `most`, or less if the limit of open files is low.
pub(crate) fn connections(port: &'static str, most: u32) -> u32 {
    let files = getrlimit(Resource::Nofile).current;
    let taken = within(files, most);
    if taken < most.min(ORDINARY) {
        tracing::warn!(
            port,
            files,
            taken,
            most,
            "the limit of open files is low, so this port accepts fewer connections: raise the hard limit \
             (ulimit -Hn, LimitNOFILE)"
        );
    }
    taken
}

fn within(files: Option<u64>, most: u32) -> u32 {
    let part = files.and_then(|files| u32::try_from(files / PORT_PART).ok());
    part.map_or(most, |part| part.max(1).min(most))
}

#[cfg(test)]
mod tests {
    //! A port's connection limit under low and high limits of open files.

    use super::*;

    #[test]
    fn a_port_gets_a_quarter_of_the_files_up_to_its_own_limit() {
        assert_eq!(within(Some(1_024), 1_000), 256);
        assert_eq!(within(Some(1 << 20), 1_000), 1_000);
        assert_eq!(within(Some(u64::MAX), 1_000), 1_000);
        assert_eq!(within(None, 1_000), 1_000);
        assert_eq!(within(Some(3), 1_000), 1);
    }

    #[test]
    #[cfg(not(target_os = "macos"))]
    fn the_requested_file_limit_is_enough_for_both_ports() {
        let http = aureole_gateway::Config::default().connections_max;
        for most in [http, INTERNAL_MAX] {
            assert_eq!(within(Some(WANTED), most), most);
        }
    }
}
