//! Reads and writes messages of HTTP/1.1.

use std::io::{self, BufRead, Read, Write};

use stormglass_http::body::{self, Framing};

const LONGEST_HEAD: u64 = 256 << 10;
const MOST_HEADERS: usize = 256;
const LARGEST_BODY: usize = 64 << 20;

/// The headers and the body of a request or an answer.
#[derive(Clone, Default)]
pub(super) struct Message {
    pub(super) headers: Vec<(String, String)>,
    pub(super) body: Vec<u8>,
}

pub(super) struct Request {
    pub(super) method: String,
    pub(super) target: String,
    /// Whether the client closes the connection after the answer.
    pub(super) is_last: bool,
    pub(super) message: Message,
}

pub(super) struct Answer {
    pub(super) status: u16,
    pub(super) reason: String,
    pub(super) message: Message,
}

fn invalid(problem: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, problem.to_string())
}

/// Reads lines up to an empty one. The result is empty if the connection ends before them.
fn head(from: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let (mut head, mut from) = (Vec::new(), from.take(LONGEST_HEAD));
    while !head.ends_with(b"\n\r\n") && !head.ends_with(b"\n\n") {
        if from.read_until(b'\n', &mut head)? == 0 {
            let is_empty = head.trim_ascii().is_empty();
            return if is_empty { Ok(Vec::new()) } else { Err(invalid("the head has no end")) };
        }
    }
    Ok(head)
}

impl Request {
    /// Reads all but the body. Returns `None` at the end of the connection.
    pub(super) fn read_head(from: &mut impl BufRead) -> io::Result<Option<Request>> {
        // A client that speaks TLS would wait for ever.
        if from
            .fill_buf()?
            .first()
            .is_some_and(|byte| !byte.is_ascii_graphic() && !byte.is_ascii_whitespace())
        {
            return Err(invalid("the client does not speak plain HTTP"));
        }
        let (head, mut headers) = (head(from)?, [httparse::EMPTY_HEADER; MOST_HEADERS]);
        let mut parsed = httparse::Request::new(&mut headers);
        if parsed.parse(&head).map_err(invalid)?.is_partial() {
            return Ok(None);
        }
        let message = Message::of(parsed.headers);
        Ok(Some(Request {
            method: parsed.method.unwrap_or_default().to_owned(),
            target: parsed.path.unwrap_or_default().to_owned(),
            is_last: parsed.version == Some(0) || message.has("connection", "close"),
            message,
        }))
    }

    /// Its method and its path.
    pub(super) fn name(&self) -> String {
        format!("{} {}", self.method, stormglass_http::url::split_query(&self.target).0)
    }

    pub(super) fn write(&self, to: &mut impl Write) -> io::Result<()> {
        self.message.write(&format!("{} {} HTTP/1.1", self.method, self.target), to)
    }
}

impl Answer {
    /// An answer of the recorder itself.
    pub(super) fn own(status: u16, text: &str) -> Answer {
        let mut message = Message::default();
        message.set("Content-Type", "text/plain; charset=utf-8");
        message.set_body(format!("stormglass record: {text}\n").into_bytes());
        Answer { status, reason: "Not Recorded".to_owned(), message }
    }

    /// Reads all but the body. Skips interim answers.
    pub(super) fn read_head(from: &mut impl BufRead) -> io::Result<Answer> {
        loop {
            let (head, mut headers) = (head(from)?, [httparse::EMPTY_HEADER; MOST_HEADERS]);
            let mut parsed = httparse::Response::new(&mut headers);
            parsed.parse(&head).map_err(invalid)?;
            let status =
                parsed.code.ok_or_else(|| invalid("the connection ended without an answer"))?;
            if status == 101 || status >= 200 {
                let reason = parsed.reason.unwrap_or_default().to_owned();
                return Ok(Answer { status, reason, message: Message::of(parsed.headers) });
            }
        }
    }

    pub(super) fn write(&self, to: &mut impl Write) -> io::Result<()> {
        self.message.write(&format!("HTTP/1.1 {} {}", self.status, self.reason), to)
    }
}

impl Message {
    fn of(headers: &[httparse::Header]) -> Message {
        let pair =
            |it: &httparse::Header| (it.name.into(), String::from_utf8_lossy(it.value).into());
        Message { headers: headers.iter().map(pair).collect(), body: Vec::new() }
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        stormglass_http::header(&self.headers, name)
    }

    /// True if the value of a header contains a word, which is given in lower case.
    pub(super) fn has(&self, name: &str, word: &str) -> bool {
        self.get(name).is_some_and(|value| value.to_ascii_lowercase().contains(word))
    }

    pub(super) fn remove(&mut self, names: &[&str]) {
        self.headers.retain(|it| !names.iter().any(|name| it.0.eq_ignore_ascii_case(name)));
    }

    pub(super) fn set(&mut self, name: &str, value: &str) {
        self.remove(&[name]);
        self.headers.push((name.to_owned(), value.to_owned()));
    }

    pub(super) fn set_body(&mut self, body: Vec<u8>) {
        self.remove(&["transfer-encoding", "trailer"]);
        self.set("Content-Length", &body.len().to_string());
        self.body = body;
    }

    /// True if its body is of a kind that can have links and ids.
    pub(super) fn is_text(&self) -> bool {
        let kinds = ["text/", "json", "xml", "javascript", "x-www-form-urlencoded"];
        kinds.iter().any(|kind| self.has("content-type", kind))
            || self.get("content-type").is_none()
    }

    /// Such a body, if it is UTF-8.
    pub(super) fn text(&self) -> Option<&str> {
        str::from_utf8(&self.body).ok().filter(|_| self.is_text())
    }

    /// Reads the body, and gives it a length. `copy` gets the bytes as they arrive.
    pub(super) fn read_body(
        &mut self,
        framing: Result<Framing, &str>,
        from: &mut impl BufRead,
        copy: &mut impl Write,
    ) -> io::Result<()> {
        let (mut framing, mut body, mut pending) =
            (framing.map_err(invalid)?, Vec::new(), Vec::new());
        if framing == Framing::Length(0) {
            return Ok(());
        }
        loop {
            let announced = if let Framing::Length(left) = framing { left } else { pending.len() };
            if body.len().saturating_add(announced) > LARGEST_BODY {
                return Err(invalid(format!("the body is over {} MiB", LARGEST_BODY >> 20)));
            }
            let arrived = from.fill_buf()?;
            match (arrived, framing) {
                ([], Framing::Close | Framing::Trailers) => break,
                ([], _) => return Err(invalid("the connection ended within a body")),
                _ => pending.extend_from_slice(arrived),
            }
            let mut rest = &pending[..];
            let is_whole = framing.read(&mut rest, &mut body).map_err(invalid)?;
            let own = arrived.len() - if is_whole { rest.len() } else { 0 };
            copy.write_all(&arrived[..own])?;
            from.consume(own);
            pending.drain(..pending.len() - rest.len());
            if is_whole {
                break;
            }
        }
        self.set_body(body);
        Ok(())
    }

    /// Undoes the compression of the body. Returns false if that fails.
    pub(super) fn decompress(&mut self) -> bool {
        let codings = body::codings(&self.headers);
        if codings.is_empty() || self.body.is_empty() {
            return true;
        }
        let Some(plain) = body::decompressed(&self.body, &codings, LARGEST_BODY) else {
            return false;
        };
        self.remove(&["content-encoding"]);
        self.set_body(plain);
        true
    }

    fn write(&self, first_line: &str, to: &mut impl Write) -> io::Result<()> {
        let mut head = format!("{first_line}\r\n");
        head.extend(self.headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")));
        to.write_all(&[head.as_bytes(), b"\r\n", &self.body].concat())
    }
}
