//! The server's side of HTTP/1.0 and 1.1.

use httparse::{EMPTY_HEADER, Status};
use stormglass_http::body::Framing;
use stormglass_http::url::Absolute;

use crate::answers::Answer;
use crate::call::{Call, Next, Request};

const MOST_HEADERS: usize = 200;

#[derive(Default)]
pub(crate) struct Http {
    /// The request whose body is arriving.
    begun: Option<(Request, Framing)>,
    /// The latest request wants no body.
    is_head: bool,
    /// The latest request is the last one of its connection.
    is_last: bool,
}

impl Http {
    /// Takes the next request out of the input, if it is complete.
    pub(crate) fn next(&mut self, input: &mut Vec<u8>, output: &mut Vec<u8>) -> Next {
        match self.read(input, output) {
            Ok(Some(request)) => Next::Call(Call::Http(request)),
            Ok(None) => Next::Wait,
            Err(problem) => {
                (self.is_head, self.is_last) = (false, true);
                self.write(&Answer::text(400, problem), output);
                Next::Refusal(problem)
            }
        }
    }

    fn read(
        &mut self,
        input: &mut Vec<u8>,
        output: &mut Vec<u8>,
    ) -> Result<Option<Request>, &'static str> {
        if self.begun.is_none() {
            self.begun = self.read_head(input, output)?;
        }
        let Some((request, framing)) = &mut self.begun else { return Ok(None) };
        let mut rest = &input[..];
        let is_complete = framing.read(&mut rest, &mut request.body)?;
        input.drain(..input.len() - rest.len());
        Ok(self.begun.take_if(|_| is_complete).map(|(request, _)| request))
    }

    fn read_head(
        &mut self,
        input: &mut Vec<u8>,
        output: &mut Vec<u8>,
    ) -> Result<Option<(Request, Framing)>, &'static str> {
        let mut headers = [EMPTY_HEADER; MOST_HEADERS];
        let mut head = httparse::Request::new(&mut headers);
        let parsed = head.parse(input).map_err(|_| "it speaks another protocol than HTTP/1")?;
        let (Status::Complete(length), Some(method), Some(target)) =
            (parsed, head.method, head.path)
        else {
            return Ok(None);
        };
        let headers = head.headers.iter().map(|header| {
            (header.name.to_ascii_lowercase(), String::from_utf8_lossy(header.value).into_owned())
        });
        let (method, target, headers) = (method.to_owned(), target.to_owned(), headers.collect());
        let mut request = Request {
            method,
            host: String::new(),
            route: String::new(),
            is_for_s3: false,
            target,
            headers,
            body: Vec::new(),
        };
        let host = request.header("host").and_then(Absolute::parse).map(|it| it.host);
        request.host = host.unwrap_or_default();
        let has = |name, item: &str| {
            let mut items = request.header(name).unwrap_or_default().split(',');
            items.any(|it| it.trim().eq_ignore_ascii_case(item))
        };
        let framing = Framing::of_request(&request.headers)?;
        if has("upgrade", "websocket") {
            return Err("it asks for a WebSocket");
        }
        if has("expect", "100-continue") {
            output.extend(b"HTTP/1.1 100 Continue\r\n\r\n");
        }
        self.is_head = request.method == "HEAD";
        self.is_last = head.version == Some(0) || has("connection", "close");
        input.drain(..length);
        Ok(Some((request, framing)))
    }

    /// Answers the latest request. Returns true if the connection ends with that.
    pub(crate) fn write(
        &self,
        Answer { status, headers, body }: &Answer,
        output: &mut Vec<u8>,
    ) -> bool {
        let reason = http::StatusCode::from_u16(*status).ok().and_then(|it| it.canonical_reason());
        let mut head = format!("HTTP/1.1 {status} {}\r\n", reason.unwrap_or_default());
        head.extend(headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")));
        let has_body = !matches!(status, 204 | 304);
        head.extend(has_body.then(|| format!("Content-Length: {}\r\n", body.len())));
        head += if self.is_last { "Connection: close\r\n\r\n" } else { "\r\n" };
        output.extend(head.bytes());
        if has_body && !self.is_head {
            output.extend(body);
        }
        self.is_last
    }
}
