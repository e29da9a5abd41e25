//! The server's side of SMTP, with STARTTLS and AUTH. It takes each login and each recipient.

use mailparse::MailHeaderMap as _;
use stormglass_http::body::take_line;

use crate::call::{Call, Next};
use crate::message::LARGEST;

pub(crate) const GREETING: &[u8] = b"220 outside ESMTP\r\n";

const EXTENSIONS: &str = "250-8BITMIME\r\n250-SMTPUTF8\r\n250 AUTH PLAIN LOGIN XOAUTH2";
const AUTHENTICATED: &str = "235 2.7.0 Authentication successful";
const OK: &str = "250 OK";

#[derive(Default)]
pub(crate) struct Smtp {
    state: State,
    recipients: Vec<String>,
    /// The lines of the message so far.
    source: String,
}

/// The meaning of the next line.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum State {
    #[default]
    Command,
    User,
    Password,
    Data,
}

impl Smtp {
    /// Answers the commands in the input, up to the end of a mail.
    pub(crate) fn next(
        &mut self,
        input: &mut Vec<u8>,
        output: &mut Vec<u8>,
        has_tls: bool,
    ) -> Next {
        let (mut rest, mut next) = (&input[..], Next::Wait);
        while matches!(next, Next::Wait)
            && let Some(line) = take_line(&mut rest)
        {
            let mut reply = |text: &str| output.extend([text, "\r\n"].concat().bytes());
            next = self.read(&String::from_utf8_lossy(line), has_tls, &mut reply);
        }
        input.drain(..input.len() - rest.len());
        next
    }

    fn read(&mut self, line: &str, has_tls: bool, reply: &mut dyn FnMut(&str)) -> Next {
        match self.state {
            State::Command => return self.command(line, has_tls, reply),
            State::User => self.ask(State::Password, "334 UGFzc3dvcmQ6", reply),
            State::Password => self.ask(State::Command, AUTHENTICATED, reply),
            State::Data if line == "." => {
                let Smtp { recipients, source, .. } = std::mem::take(self);
                return Next::Call(Call::Mail {
                    recipients,
                    subject: subject(&source).unwrap_or_default(),
                    source,
                });
            }
            State::Data if self.source.len() > LARGEST => {}
            State::Data => self.source.extend([line.strip_prefix('.').unwrap_or(line), "\r\n"]),
        }
        Next::Wait
    }

    fn ask(&mut self, state: State, text: &str, reply: &mut dyn FnMut(&str)) {
        self.state = state;
        reply(text);
    }

    fn command(&mut self, line: &str, has_tls: bool, reply: &mut dyn FnMut(&str)) -> Next {
        let capitals = line.to_ascii_uppercase();
        match Vec::from_iter(capitals.split_whitespace())[..] {
            ["EHLO", ..] => {
                let tls = if has_tls { "" } else { "250-STARTTLS\r\n" };
                reply(&format!("250-outside\r\n{tls}{EXTENSIONS}"));
            }
            ["HELO" | "NOOP", ..] => reply(OK),
            ["STARTTLS"] if !has_tls => {
                reply("220 2.0.0 Ready to start TLS");
                return Next::StartTls;
            }
            ["AUTH", "LOGIN"] => self.ask(State::User, "334 VXNlcm5hbWU6", reply),
            ["AUTH", "LOGIN", _] => self.ask(State::Password, "334 UGFzc3dvcmQ6", reply),
            ["AUTH", _] => self.ask(State::Password, "334 ", reply),
            ["AUTH", _, _] => reply(AUTHENTICATED),
            ["MAIL" | "RSET", ..] => {
                self.recipients.clear();
                reply(OK);
            }
            ["RCPT", ..] => {
                let address = line.split_once(':').and_then(|it| it.1.split_whitespace().next());
                self.recipients
                    .push(address.unwrap_or_default().trim_matches(['<', '>']).to_owned());
                reply(OK);
            }
            ["DATA"] if self.recipients.is_empty() => reply("503 5.5.1 No recipients"),
            ["DATA"] => self.ask(State::Data, "354 End data with <CR><LF>.<CR><LF>", reply),
            ["QUIT"] => {
                reply("221 2.0.0 Bye");
                return Next::End;
            }
            _ => reply("502 5.5.2 Command not implemented"),
        }
        Next::Wait
    }
}

fn subject(source: &str) -> Option<String> {
    mailparse::parse_headers(source.as_bytes()).ok()?.0.get_first_value("subject")
}
