//! Version 2 of the protocol of Redis.

use crate::bytes::lossy;
use crate::{Error, MAX_BYTES, MAX_ROWS};

pub const UNEXPECTED: Error = Error::Broken("the server does not follow the protocol of Redis");
const MAX_LINE: usize = 1024;
/// A field of a stream's entry in a transaction is in four lists.
const MAX_DEPTH: usize = 4;

#[derive(Clone)]
pub enum Reply {
    Null,
    /// A string, a status or an integer.
    Bytes(Vec<u8>),
    List(Vec<Reply>),
    Error(String),
}

impl Reply {
    pub fn bytes(&self) -> Result<&[u8], Error> {
        if let Self::Bytes(bytes) = self { Ok(bytes) } else { Err(self.error()) }
    }

    pub fn list(&self) -> Result<&[Self], Error> {
        if let Self::List(list) = self { Ok(list) } else { Err(self.error()) }
    }

    /// The error for a reply that has not the expected form.
    pub fn error(&self) -> Error {
        let Self::Error(message) = self else { return UNEXPECTED };
        match message.split(' ').next().unwrap_or_default() {
            "NOAUTH" | "WRONGPASS" | "NOPERM" | "DENIED" => Error::Refused(message.clone()),
            "LOADING" | "BUSY" | "MASTERDOWN" => Error::NotReady(message.clone()),
            _ if message.starts_with("ERR max number of clients") => {
                Error::NotReady(message.clone())
            }
            // A key has changed its type during the reading.
            "WRONGTYPE" => Error::NotReady(message.clone()),
            "CROSSSLOT" | "MOVED" | "CLUSTERDOWN" => Error::Unsupported("Redis Cluster".into()),
            _ => Error::Failed(message.clone()),
        }
    }
}

/// Builds replies from their elements, so that no byte is parsed twice.
#[derive(Clone, Default)]
pub struct Parser {
    /// The incomplete lists from the outermost, each with its final length.
    open: Vec<(Vec<Reply>, usize)>,
}

impl Parser {
    /// Reads one element if it has arrived. Returns its length, and the reply that it completes.
    pub fn step(&mut self, input: &[u8]) -> Result<Option<(usize, Option<Reply>)>, Error> {
        if input.first().is_some_and(|tag| !b"+-:$*".contains(tag)) {
            return Err(UNEXPECTED);
        }
        // The explanation of the protected mode is longer than other lines.
        let limit = if input.starts_with(b"-") { 4 * MAX_LINE } else { MAX_LINE };
        let Some(end) = input.iter().take(limit).position(|byte| *byte == b'\n') else {
            return if input.len() < limit { Ok(None) } else { Err(UNEXPECTED) };
        };
        let [tag, line @ .., b'\r'] = &input[..end] else { return Err(UNEXPECTED) };
        let mut used = end + 1;
        let count =
            || str::from_utf8(line).ok().and_then(|line| line.parse().ok()).ok_or(UNEXPECTED);
        let mut reply = match tag {
            b'+' | b':' => Reply::Bytes(line.into()),
            b'-' => Reply::Error(lossy(line)),
            _ if line == b"-1" => Reply::Null,
            b'$' => {
                let length: usize = count()?;
                if length > MAX_BYTES {
                    return Err(Error::TooMuch);
                }
                let Some(string) = input.get(used..used + length + 2) else { return Ok(None) };
                used += string.len();
                Reply::Bytes(string.strip_suffix(b"\r\n").ok_or(UNEXPECTED)?.into())
            }
            _ => match count()? {
                0 => Reply::List(Vec::new()),
                length if length > 4 * MAX_ROWS => return Err(Error::TooMuch),
                _ if self.open.len() == MAX_DEPTH => return Err(UNEXPECTED),
                length => {
                    self.open.push((Vec::new(), length));
                    return Ok(Some((used, None)));
                }
            },
        };
        while let Some((mut list, length)) = self.open.pop() {
            list.push(reply);
            if list.len() < length {
                self.open.push((list, length));
                return Ok(Some((used, None)));
            }
            reply = Reply::List(list);
        }
        Ok(Some((used, Some(reply))))
    }
}
