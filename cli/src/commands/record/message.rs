//! Reads and writes messages of HTTP/1.1.

use std::io::{self, BufRead, Read, Write};

const LONGEST_HEAD: u64 = 256 << 10;
const MOST_HEADERS: usize = 256;
const LARGEST_BODY: u64 = 64 << 20;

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
        self.headers.iter().find(|it| it.0.eq_ignore_ascii_case(name)).map(|it| it.1.as_str())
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

    /// The body, if it is text of a kind that can have links and ids.
    pub(super) fn text(&self) -> Option<&str> {
        let kinds = ["text/", "json", "xml", "javascript", "x-www-form-urlencoded"];
        let is_text = kinds.iter().any(|kind| self.has("content-type", kind))
            || self.get("content-type").is_none();
        str::from_utf8(&self.body).ok().filter(|_| is_text)
    }

    /// Reads the body, and gives it a length. An answer without a length lasts until the connection ends.
    pub(super) fn read_body(&mut self, from: &mut impl BufRead, is_answer: bool) -> io::Result<()> {
        let mut body = Vec::new();
        if self.has("transfer-encoding", "chunked") {
            loop {
                let size = line(from)?;
                let size = size.split(';').next().unwrap_or_default().trim();
                match u64::from_str_radix(size, 16).map_err(|_| invalid("a chunk has no size"))? {
                    0 => break,
                    size => read_exactly(from, size, &mut body)?,
                }
                line(from)?;
            }
            while !line(from)?.trim().is_empty() {}
        } else if let Some(size) = self.get("content-length") {
            let size = size.trim().parse().map_err(|_| invalid("Content-Length is no number"))?;
            read_exactly(from, size, &mut body)?;
        } else if !is_answer {
            return Ok(());
        } else if from.take(LARGEST_BODY + 1).read_to_end(&mut body)? as u64 > LARGEST_BODY {
            return Err(too_large());
        }
        self.set_body(body);
        Ok(())
    }

    fn write(&self, first_line: &str, to: &mut impl Write) -> io::Result<()> {
        let mut head = format!("{first_line}\r\n");
        head.extend(self.headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")));
        to.write_all(&[head.as_bytes(), b"\r\n", &self.body].concat())
    }
}

fn too_large() -> io::Error {
    invalid(format!("the body is over {} MiB", LARGEST_BODY >> 20))
}

fn line(from: &mut impl BufRead) -> io::Result<String> {
    let mut line = String::new();
    from.take(LONGEST_HEAD).read_line(&mut line).map(|_| line)
}

fn read_exactly(from: &mut impl Read, size: u64, body: &mut Vec<u8>) -> io::Result<()> {
    if size > LARGEST_BODY - body.len() as u64 {
        return Err(too_large());
    }
    match from.take(size).read_to_end(body)? as u64 == size {
        true => Ok(()),
        false => Err(invalid("the connection ended within a body")),
    }
}
