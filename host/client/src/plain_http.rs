//! Decides where a credential may be sent without TLS.

use std::net::IpAddr;

use reqwest::Url;

/// The variable that lists the hosts beyond this machine that may get a credential without TLS.
pub const PLAIN_HTTP: &str = "AUREOLE_PLAIN_HTTP";

/// Whether a credential may go to this URL: it has TLS, names this machine, or is listed in [`PLAIN_HTTP`].
#[must_use]
pub fn may_carry_credentials(url: &Url) -> bool {
    url.scheme() == "https"
        || is_loopback(url.as_str())
        || is_listed(url, &std::env::var(PLAIN_HTTP).unwrap_or_default())
}

/// The URL's host and port, as [`PLAIN_HTTP`] lists them.
pub(crate) fn host_and_port(url: &Url) -> String {
    let port = url.port_or_known_default().unwrap_or_default();
    format!("{}:{port}", url.host_str().unwrap_or_default())
}

/// An entry without a port means port 80, as in a URL.
fn is_listed(url: &Url, list: &str) -> bool {
    let mut listed = list.split(',').map(str::trim);
    listed.any(|it| Url::parse(&format!("http://{it}")).is_ok_and(|it| it.origin() == url.origin()))
}

/// Whether a URL names this machine, whatever a resolver says (RFC 6761, section 6.3). What stands before an
/// `@` is no host.
#[must_use]
pub fn is_loopback(url: &str) -> bool {
    let Ok(url) = Url::parse(url) else {
        return false;
    };
    let host = url.host_str().unwrap_or_default();
    let name = host.strip_suffix('.').unwrap_or(host);
    if name == "localhost" || name.ends_with(".localhost") {
        return true;
    }
    let address = host.trim_start_matches('[').trim_end_matches(']');
    let address = address.parse::<IpAddr>();
    address.is_ok_and(|address| address.to_canonical().is_loopback())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn an_exception_holds_only_for_its_host_and_port() {
        let list = "Node.example:8080, gateway ,[fd00::1]:81,";
        for (url, expected) in [
            ("http://node.example:8080/below", true),
            ("http://gateway:80", true),
            ("http://[fd00::1]:81", true),
            ("http://node.example", false),
            ("http://gateway:8080", false),
            ("http://other.node.example:8080", false),
            ("http://gateway@other.example", false),
        ] {
            assert_eq!(is_listed(&url.parse().unwrap(), list), expected, "{url}");
        }
    }
}
