//! An answer of HTTP, with its headers.

/// Stands for a fresh id in an answer.
const ID: &str = "{id}";

/// An answer of HTTP.
#[derive(Clone, Debug, Hash)]
pub struct Answer {
    pub(crate) status: u16,
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) body: Vec<u8>,
}

impl Answer {
    /// An answer with a body of JSON.
    pub fn json(status: u16, body: &str) -> Answer {
        Answer::of_type(status, "application/json", body)
    }

    /// An answer with plain text.
    pub fn text(status: u16, body: &str) -> Answer {
        Answer::of_type(status, "text/plain; charset=utf-8", body)
    }

    pub(crate) fn of_type(status: u16, kind: &str, body: &str) -> Answer {
        let headers = vec![("Content-Type".to_owned(), kind.to_owned())];
        Answer { status, headers, body: body.into() }
    }

    /// Adds a header, in place of those with its name.
    ///
    /// # Errors
    ///
    /// The problem and its remedy, if the header is invalid or belongs to the connection.
    pub fn set_header(&mut self, name: &str, value: &str) -> Result<(), &'static str> {
        check_header(name, value)?;
        self.headers.retain(|(own, _)| !own.eq_ignore_ascii_case(name));
        self.headers.push((name.to_owned(), value.to_owned()));
        Ok(())
    }

    pub(crate) fn with_id(&self, id: &str) -> Answer {
        let headers =
            self.headers.iter().map(|(name, value)| (name.clone(), value.replace(ID, id)));
        let body = String::from_utf8_lossy(&self.body).replace(ID, id).into_bytes();
        Answer { status: self.status, headers: headers.collect(), body }
    }
}

pub(crate) fn check_header(name: &str, value: &str) -> Result<(), &'static str> {
    const OF_CONNECTION: [&str; 5] =
        ["connection", "content-encoding", "content-length", "keep-alive", "transfer-encoding"];
    match http::HeaderName::try_from(name) {
        Err(_) => Err("this is no name of a header; use letters, digits and hyphens"),
        Ok(name) if OF_CONNECTION.contains(&name.as_str()) => {
            Err("the provider frames its answers itself; remove this header")
        }
        Ok(_) if value.contains(char::is_control) => {
            Err("a header has one line of text; shorten it")
        }
        Ok(_) => Ok(()),
    }
}
