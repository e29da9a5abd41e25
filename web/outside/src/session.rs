//! One connection to a provider.

use std::time::Duration;

use crate::answers::Answer;
use crate::call::{Call, Next};
use crate::config::{MAIL_PORTS, SECURE_MAIL_PORTS};
use crate::http::Http;
use crate::smtp::{GREETING, Smtp};
use crate::tls::{HANDSHAKE, Tls, hash};

/// The other side of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The number of its node.
    pub node: u32,
    /// The number of the connection, which is unique in the run.
    pub connection: u32,
}

enum Protocol {
    Http(Http),
    Smtp(Smtp),
}

/// The provider's side of a connection.
pub struct Session {
    pub(crate) caller: Caller,
    port: u16,
    seed: u64,
    protocol: Protocol,
    tls: Option<Tls>,
    /// No byte has arrived yet.
    is_new: bool,
    /// The plain text that is not read yet.
    input: Vec<u8>,
    output: Vec<u8>,
    /// A late answer, with the time at which it is due and the pattern of its call.
    pub(crate) held: Option<(Duration, Answer, String)>,
    /// The name of the answer in the output.
    name: Option<String>,
    is_ended: bool,
    problem: Option<String>,
}

impl Session {
    /// Begins a connection at a port, which decides its protocol. All its random numbers follow from the seed.
    pub fn new(caller: Caller, port: u16, seed: u64) -> Session {
        let is_secure = SECURE_MAIL_PORTS.contains(&port);
        let is_mail = is_secure || MAIL_PORTS.contains(&port);
        let mut session = Session {
            caller,
            port,
            seed,
            protocol: match is_mail {
                true => Protocol::Smtp(Smtp::default()),
                false => Protocol::Http(Http::default()),
            },
            tls: is_secure.then(|| Tls::new(seed)),
            is_new: true,
            input: Vec::new(),
            output: Vec::new(),
            held: None,
            name: None,
            is_ended: false,
            problem: None,
        };
        session.send(if is_mail { GREETING } else { &[] });
        session
    }

    /// Takes bytes that have arrived.
    pub fn receive(&mut self, bytes: &[u8]) {
        if self.is_ended || bytes.is_empty() {
            return;
        }
        if std::mem::take(&mut self.is_new) && bytes[0] == HANDSHAKE && !self.is_mail() {
            self.tls = Some(Tls::new(self.seed));
        }
        let Some(tls) = &mut self.tls else { return self.input.extend(bytes) };
        let decrypted = tls.decrypt(bytes, &mut self.input);
        tls.encrypt(&[], &mut self.output);
        match decrypted {
            Ok(()) => {}
            Err(rustls::Error::NoApplicationProtocol) => self.refuse("it speaks only HTTP/2"),
            Err(error) => {
                self.refuse(&format!("TLS fails, so it may not trust the authority: {error}"))
            }
        }
    }

    /// The bytes that wait to be sent. Remove those that were.
    pub fn output(&mut self) -> &mut Vec<u8> {
        &mut self.output
    }

    /// Takes the name of the answer that the output ends with, such as `HTTP 200 for GET example.com/`.
    pub fn take_name(&mut self) -> Option<String> {
        self.name.take()
    }

    /// The time at which a late answer is due.
    pub fn deadline(&self) -> Option<Duration> {
        self.held.as_ref().map(|(due, ..)| *due)
    }

    /// True if the connection closes after its output.
    pub fn is_ended(&self) -> bool {
        self.is_ended
    }

    /// Takes the provider and the reason, if it cannot serve this connection.
    pub fn take_problem(&mut self) -> Option<String> {
        self.problem.take()
    }

    fn is_mail(&self) -> bool {
        matches!(self.protocol, Protocol::Smtp(_))
    }

    /// Reads up to the end of the next call. That must get its answer before another one is read.
    pub(crate) fn next_call(&mut self) -> Option<Call> {
        if self.is_ended || self.held.is_some() || self.input.is_empty() {
            return None;
        }
        let mut plain = Vec::new();
        let next = match &mut self.protocol {
            Protocol::Http(http) => http.next(&mut self.input, &mut plain),
            Protocol::Smtp(smtp) => smtp.next(&mut self.input, &mut plain, self.tls.is_some()),
        };
        self.send(&plain);
        match next {
            Next::Call(call) => return Some(call),
            Next::Wait => {}
            Next::StartTls => (self.tls, self.input) = (Some(Tls::new(self.seed)), Vec::new()),
            Next::End => self.close(),
            Next::Refusal(problem) => self.refuse(problem),
        }
        None
    }

    /// Answers the latest call, which has this pattern. Returns the code that the client sees.
    pub(crate) fn answer(&mut self, answer: &Answer, pattern: &str) -> u16 {
        let mut plain = Vec::new();
        let (protocol, code, is_last) = match &self.protocol {
            Protocol::Http(http) => ("HTTP", answer.status, http.write(answer, &mut plain)),
            Protocol::Smtp(_) => {
                let (code, text) = match answer.status {
                    429 => (450, "4.7.0 Too many messages"),
                    503 => (451, "4.3.0 Try again later"),
                    _ => (250, "2.0.0 Queued"),
                };
                plain.extend(format!("{code} {text}\r\n").bytes());
                ("SMTP", code, false)
            }
        };
        self.send(&plain);
        self.name = Some(format!("{protocol} {code} for {pattern}"));
        if is_last {
            self.close();
        }
        code
    }

    /// Fifteen random digits, which JavaScript can hold as a number.
    pub(crate) fn fresh_id(&mut self) -> String {
        const LEAST: u64 = 100_000_000_000_000;
        let random = hash(&self.seed.to_le_bytes());
        self.seed = u64::from_le_bytes(*random.first_chunk().expect("it is longer"));
        (LEAST + self.seed % (9 * LEAST)).to_string()
    }

    /// Ends the connection without a further byte.
    pub(crate) fn abort(&mut self) {
        self.is_ended = true;
    }

    fn close(&mut self) {
        self.tls.iter_mut().for_each(|tls| tls.close(&mut self.output));
        self.is_ended = true;
    }

    fn refuse(&mut self, reason: &str) {
        let host = self.tls.as_ref().and_then(Tls::host).map(|host| format!("{host} at "));
        self.problem = Some(format!("{}port {}: {reason}", host.unwrap_or_default(), self.port));
        self.is_ended = true;
    }

    fn send(&mut self, plain: &[u8]) {
        match &mut self.tls {
            Some(tls) => tls.encrypt(plain, &mut self.output),
            None => self.output.extend(plain),
        }
    }
}
