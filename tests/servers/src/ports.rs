//! Ports for servers that bind them later, or again after a restart.

use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::ops::Range;

use anyhow::bail;
use socket2::{Domain, Socket, Type};

/// These are below the ports of outgoing connections, one of which could take the port of a server that is down.
/// Ten rounds of the cluster tests take thousands of them.
const PORTS: Range<u16> = 11_000..32_000;

/// Returns a free TCP port, which no other test gets until this process ends.
///
/// # Errors
/// When all ports are taken.
pub fn free_port() -> anyhow::Result<u16> {
    free_ports(1)
}

/// Returns the loopback address with a [`free_port`].
///
/// # Errors
/// When all ports are taken.
pub fn free_address() -> anyhow::Result<SocketAddr> {
    Ok((Ipv4Addr::LOCALHOST, free_port()?).into())
}

/// Returns the first of `count` consecutive free TCP ports, which no other test gets until this process ends.
///
/// # Errors
/// When there are no such ports.
pub fn free_ports(count: u16) -> anyhow::Result<u16> {
    crate::raise_open_file_limit();
    let starts = PORTS.start..=PORTS.end - count;
    // A random start makes it unlikely that a client left over from an earlier run reaches the new server.
    let random = usize::try_from(RandomState::new().hash_one(()) % starts.len() as u64)?;
    for first in starts.clone().skip(random).chain(starts) {
        match (first..first + count).map(reserve).collect() {
            Ok(sockets) => {
                Vec::leak(sockets);
                return Ok(first);
            }
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => {}
            Err(error) => return Err(error.into()),
        }
    }
    bail!("could not find {count} consecutive free ports in {PORTS:?}")
}

/// Binds the UDP port of the same number as a lock. It holds across processes, and leaves the TCP port free.
fn reserve(port: u16) -> io::Result<UdpSocket> {
    let lock = UdpSocket::bind((Ipv4Addr::LOCALHOST, port))?;
    probe(port)?;
    Ok(lock)
}

/// Fails if a server listens on the port.
///
/// A child that another thread is starting holds a copy of this socket for a moment. If the socket listened, that copy
/// would keep the test's own server from the port.
fn probe(port: u16) -> io::Result<Socket> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.set_reuse_address(true)?;
    socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, port)).into())?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    #[cfg(target_os = "linux")]
    fn a_probe_notices_a_server_and_keeps_none_from_its_port() -> anyhow::Result<()> {
        let address = free_address()?;
        let _held_by_a_child = probe(address.port())?;
        let _server = std::net::TcpListener::bind(address)?;
        let refused = probe(address.port()).map_err(|error| error.kind());
        assert_eq!(refused.err(), Some(io::ErrorKind::AddrInUse));
        Ok(())
    }

    #[test]
    fn no_port_is_given_twice_although_nothing_listens_on_it() -> anyhow::Result<()> {
        let mut given = BTreeSet::new();
        for count in [1, 3].repeat(200) {
            let first = free_ports(count)?;
            for port in first..first + count {
                assert!(given.insert(port), "{port} was given twice");
            }
        }
        Ok(())
    }
}
