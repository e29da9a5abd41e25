//! The URLs of simulated servers.

use std::fmt;

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};

/// The characters that no request line may have.
const FORBIDDEN: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>');

/// A URL with the scheme `http`.
#[derive(Clone, Debug)]
pub struct Url {
    /// The name or address of a node.
    pub host: String,
    /// 80, unless the URL names another.
    pub port: u16,
    /// The path with the query.
    pub target: String,
}

impl Url {
    /// Reads a URL.
    ///
    /// # Errors
    ///
    /// The problem, with its remedy.
    pub fn parse(text: &str) -> Result<Url, &'static str> {
        const FORM: &str = "this is no URL; write one such as http://web:8000/path";
        if text.starts_with("https://") {
            return Err("these requests cannot use TLS; write http://, and a port without TLS");
        }
        let rest = text.strip_prefix("http://").and_then(|it| it.split('#').next()).ok_or(FORM)?;
        let (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        if authority.contains('@') {
            return Err("a URL cannot have a user; send the header Authorization");
        }
        let (host, port) = authority.split_once(':').unwrap_or((authority, "80"));
        let is_name = host.chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it));
        let port = port.parse().ok().filter(|port| *port > 0 && is_name && !host.is_empty());
        let target = utf8_percent_encode(target.strip_prefix('/').unwrap_or(target), FORBIDDEN);
        Ok(Url {
            host: host.to_ascii_lowercase(),
            port: port.ok_or(FORM)?,
            target: format!("/{target}"),
        })
    }

    /// The value of the header `Host`.
    pub fn authority(&self) -> String {
        if self.port == 80 { self.host.clone() } else { format!("{}:{}", self.host, self.port) }
    }
}

impl fmt::Display for Url {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "http://{}{}", self.authority(), self.target)
    }
}
