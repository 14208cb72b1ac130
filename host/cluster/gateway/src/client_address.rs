//! The client's address: the connection's peer, or the address that a trusted proxy reports.
//!
//! Any client can forge `X-Forwarded-For`. So it is used only from a trusted proxy, and only the
//! entries that trusted proxies wrote. Each proxy appends its peer, so the list is read from the
//! end.

use std::net::{IpAddr, Ipv6Addr};

use axum::http::{HeaderMap, HeaderName};
use ipnet::IpNet;

/// The header in which proxies list their peers.
const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// A request extension: the address of the connection's peer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Peer(pub(crate) IpAddr);

/// A request extension: the client's address, as far as it is known.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Client(pub(crate) IpAddr);

/// The client's address. An IPv4-mapped IPv6 address becomes the IPv4 address.
pub(crate) fn of(peer: IpAddr, headers: &HeaderMap, trusted: &[IpNet]) -> IpAddr {
    let is_trusted = |address: IpAddr| trusted.iter().any(|range| range.contains(&address));
    let mut address = peer.to_canonical();
    let named: Vec<&str> = headers
        .get_all(FORWARDED_FOR)
        .iter()
        // An unreadable line must stop the search. Skipping it would expose forged entries before
        // it.
        .map(|value| value.to_str().unwrap_or("?"))
        .flat_map(|list| list.split(','))
        .collect();
    for hop in named.iter().rev() {
        if !is_trusted(address) {
            break;
        }
        match hop.trim().parse::<IpAddr>() {
            Ok(named) => address = named.to_canonical(),
            Err(_) => break,
        }
    }
    address
}

/// The network of one subscriber: an IPv4 address, or an IPv6 /64 prefix.
#[must_use]
pub fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V4(address) => IpAddr::V4(address),
        IpAddr::V6(address) => {
            let [a, b, c, d, ..] = address.segments();
            IpAddr::V6(Ipv6Addr::new(a, b, c, d, 0, 0, 0, 0))
        }
    }
}

#[cfg(test)]
mod tests {
    //! Which entries of `X-Forwarded-For` are trusted.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

    use axum::http::HeaderValue;

    use super::*;

    #[test]
    fn x_forwarded_for_counts_only_as_far_as_trusted_proxies_wrote_it() {
        let trusted: [IpNet; 2] = ["10.0.0.0/8".parse().unwrap(), "fd00::/8".parse().unwrap()];
        for (peer, header, wanted) in [
            ("203.0.113.9", None, "203.0.113.9"),
            ("203.0.113.9", Some("127.0.0.1"), "203.0.113.9"),
            ("10.0.0.1", None, "10.0.0.1"),
            ("10.0.0.1", Some("203.0.113.9"), "203.0.113.9"),
            ("::ffff:10.0.0.1", Some("::ffff:203.0.113.9"), "203.0.113.9"),
            // Entries that the client wrote come before the one that the proxy appended.
            ("10.0.0.1", Some("127.0.0.1, 203.0.113.9"), "203.0.113.9"),
            (
                "10.0.0.1",
                Some("127.0.0.1, 203.0.113.9, 10.0.0.2"),
                "203.0.113.9",
            ),
            ("fd00::1", Some("2001:db8::1 ,10.9.9.9"), "2001:db8::1"),
            ("10.0.0.1", Some("10.0.0.2, 10.0.0.3"), "10.0.0.2"),
            // An entry that is not an address stops the search at the last known address.
            ("10.0.0.1", Some("203.0.113.9, unknown"), "10.0.0.1"),
            ("10.0.0.1", Some("203.0.113.9:80, 10.0.0.2"), "10.0.0.2"),
            ("10.0.0.1", Some(""), "10.0.0.1"),
        ] {
            let mut headers = HeaderMap::new();
            if let Some(header) = header {
                headers.insert(FORWARDED_FOR, header.parse().unwrap());
            }
            let found = of(peer.parse().unwrap(), &headers, &trusted);
            assert_eq!(found.to_string(), wanted, "{peer} {header:?}");
        }
        let mut two = HeaderMap::new();
        two.append(FORWARDED_FOR, "127.0.0.1".parse().unwrap());
        two.append(FORWARDED_FOR, "203.0.113.9".parse().unwrap());
        let peer = "10.0.0.1".parse().unwrap();
        assert_eq!(of(peer, &two, &trusted).to_string(), "203.0.113.9");
        assert_eq!(of(peer, &two, &[]).to_string(), "10.0.0.1");
        // An unreadable line stops the search too.
        let unreadable = HeaderValue::from_bytes(b"\xff, 203.0.113.9").unwrap();
        two.append(FORWARDED_FOR, unreadable);
        assert_eq!(of(peer, &two, &trusted).to_string(), "10.0.0.1");
    }
}
