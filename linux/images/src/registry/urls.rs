//! The parts of URLs that decide where a request and its credentials go.

use std::net::IpAddr;

use ureq::http::Uri;

use crate::error::{Error, Result};

/// The error does not show the URL, which may have a signature.
pub fn parse(url: &str) -> Result<Uri> {
    let url =
        url.parse().ok().filter(|url: &Uri| matches!(url.scheme_str(), Some("http" | "https")));
    url.ok_or_else(|| {
        Error::new("a URL of its registry is invalid; check the name and the mirrors")
    })
}

/// The scheme, the host and the port in their one spelling: RFC 9110, section 4.2.3.
pub fn origin(url: &Uri) -> String {
    let (scheme, host) = (url.scheme_str().unwrap_or_default(), url.host().unwrap_or_default());
    let port = url.port_u16().filter(|port| *port != if scheme == "https" { 443 } else { 80 });
    let port = port.map(|port| format!(":{port}")).unwrap_or_default();
    format!("{scheme}://{}{port}", host.to_ascii_lowercase())
}

/// The target of a reference that may be relative: RFC 3986, section 5.2.
pub(super) fn resolve(base: &Uri, reference: &str) -> Result<Uri> {
    let reference = reference.split('#').next().unwrap_or_default();
    let (path, query) = reference.split_at(reference.find('?').unwrap_or(reference.len()));
    let has_scheme = path.split('/').next().is_some_and(|first| first.contains(':'));
    let path = match path {
        _ if has_scheme => return parse(reference),
        _ if path.starts_with("//") => {
            return parse(&format!("{}:{reference}", base.scheme_str().unwrap_or_default()));
        }
        _ if path.starts_with('/') => without_dots(path),
        "" if query.is_empty() => return Ok(base.clone()),
        "" => base.path().to_owned(),
        _ => {
            without_dots(&format!("{}/{path}", base.path().rsplit_once('/').unwrap_or_default().0))
        }
    };
    parse(&format!("{}{path}{query}", origin(base)))
}

/// Applies the segments `.` and `..` of an absolute path.
fn without_dots(path: &str) -> String {
    let mut kept = Vec::new();
    for segment in path.split('/').skip(1) {
        match segment {
            "." => {}
            ".." => _ = kept.pop(),
            name => kept.push(name),
        }
    }
    kept.extend((path.ends_with("/.") || path.ends_with("/..")).then_some(""));
    format!("/{}", kept.join("/"))
}

pub(super) fn address(url: &Uri) -> Option<IpAddr> {
    url.host()?.trim_matches(['[', ']']).parse().ok()
}

pub(super) fn is_loopback(url: &Uri) -> bool {
    url.host() == Some("localhost") || address(url).is_some_and(|it| it.is_loopback())
}

/// A range of addresses.
pub(super) struct Network(IpAddr, u32);

impl Network {
    /// Reads the notation of CIDR, such as `10.0.0.0/8`.
    pub(super) fn parse(text: &str) -> Option<Network> {
        let (address, bits) = text.split_once('/')?;
        Some(Network(address.parse().ok()?, bits.parse().ok()?))
    }

    pub(super) fn contains(&self, address: IpAddr) -> bool {
        let equal_bits = match (self.0, address) {
            (IpAddr::V4(own), IpAddr::V4(other)) => {
                (own.to_bits() ^ other.to_bits()).leading_zeros()
            }
            (IpAddr::V6(own), IpAddr::V6(other)) => {
                (own.to_bits() ^ other.to_bits()).leading_zeros()
            }
            _ => return false,
        };
        equal_bits >= self.1
    }
}
