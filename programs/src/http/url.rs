//! The URLs of simulated servers.

use std::fmt;

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use stormglass_http::url::Absolute;

/// The characters that no request line may have.
const FORBIDDEN: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>');

/// A URL with the scheme `http`.
#[derive(Clone, Debug, Hash)]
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
        let url = Absolute::parse(text).filter(|it| !it.scheme.is_empty()).ok_or(FORM)?;
        if url.scheme == "https" {
            return Err("these requests cannot use TLS; write http://, and a port without TLS");
        }
        if url.has_user {
            return Err("a URL cannot have a user; send the header Authorization");
        }
        if !url.host.chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it)) {
            return Err(FORM);
        }
        let target = utf8_percent_encode(&url.rooted_target(), FORBIDDEN).to_string();
        Ok(Url { host: url.host, port: url.port.unwrap_or(80), target })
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
