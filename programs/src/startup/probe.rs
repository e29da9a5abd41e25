//! Asks a node again and again if it is ready, by HTTP or with a command.

use std::time::Duration;

use stormglass_decoders::secrets::without_secrets;
use stormglass_kernel::{Launch, ProcessId};
use stormglass_machine::Time;

use crate::http::{Exchange, HttpRequest, Url};
use crate::output::last_lines;
use crate::running::{End, Running, file_name};

/// The pause grows by this with each try, since a command may be expensive.
const PAUSE: Duration = Duration::from_millis(100);
/// The usual time after which a try counts as failed.
const TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct Probe {
    kind: Kind,
    /// The time of the next try, or of the current one.
    begins: Time,
    timeout: Duration,
    tries: u32,
    /// The result of the last try.
    failure: String,
}

enum Kind {
    Url(Url, Option<Box<Exchange>>),
    Command(Box<Launch>, Option<ProcessId>),
}

impl Probe {
    pub(super) fn url(url: Url) -> Probe {
        Probe::of(Kind::Url(url, None))
    }

    pub(super) fn command(launch: Launch, timeout: Option<Duration>) -> Probe {
        Probe {
            timeout: timeout.unwrap_or(TIMEOUT),
            ..Probe::of(Kind::Command(launch.into(), None))
        }
    }

    fn of(kind: Kind) -> Probe {
        Probe { kind, begins: Time::ZERO, timeout: TIMEOUT, tries: 0, failure: String::new() }
    }

    pub(super) fn interrupt(&mut self) {
        match &mut self.kind {
            Kind::Url(_, exchange) => *exchange = None,
            Kind::Command(_, process) => *process = None,
        }
    }

    /// Returns the time at which it continues, or `None` after a success.
    pub(super) fn advance(&mut self, running: &mut Running, now: Time) -> Option<Time> {
        if now < self.begins {
            return Some(self.begins);
        }
        if matches!(self.kind, Kind::Url(_, None) | Kind::Command(_, None)) {
            self.begins = now;
        }
        let end = self.begins + self.timeout;
        match self.result(running, now, end) {
            None => Some(now + PAUSE),
            Some(result) => {
                self.failure = result.err()?;
                self.interrupt();
                self.tries += 1;
                self.begins = now + PAUSE * self.tries;
                Some(self.begins)
            }
        }
    }

    /// Begins or continues a try that must succeed by `end`.
    fn result(
        &mut self,
        running: &mut Running,
        now: Time,
        end: Time,
    ) -> Option<Result<(), String>> {
        Some(Err(match (&mut self.kind, running) {
            (Kind::Url(url, exchange), running) => {
                let exchange = exchange.get_or_insert_with(|| {
                    let (method, url) = ("GET".to_owned(), url.clone());
                    Exchange::new(
                        HttpRequest { method, url, headers: Vec::new(), body: Vec::new() },
                        end,
                    )
                    .into()
                });
                match exchange.advance(running.kernel(), now)? {
                    Ok(response) if response.status < 400 => return Some(Ok(())),
                    Ok(response) => response.to_string(),
                    Err(failure) => failure.to_string(),
                }
            }
            (Kind::Command(launch, process @ None), Running::Executable(processes)) => {
                processes.start_command(launch).map(|id| *process = Some(id)).err()?.to_string()
            }
            (Kind::Command(_, None), _) => "the node's program does not run".to_owned(),
            (Kind::Command(_, Some(id)), running) => match running.kernel().take_command(*id) {
                Some(ended) if ended.status == 0 => return Some(Ok(())),
                Some(ended) => {
                    let output =
                        last_lines(&(String::from_utf8_lossy(&ended.output) + &*ended.errors), 2)
                            .join(" ");
                    format!("it {}. {output}", End::of_status(ended.status))
                }
                None if now < end => return None,
                None => {
                    running.kernel().kill_command(*id);
                    format!("it has not ended within {:?}", self.timeout)
                }
            },
        }))
    }

    pub(super) fn missing(&self) -> (String, String) {
        let check = match &self.kind {
            Kind::Url(url, _) => format!("GET {url}"),
            Kind::Command(launch, _) => {
                let words = launch.arguments.iter().enumerate().map(|(nth, word)| {
                    let word = String::from_utf8_lossy(&without_secrets(word)).into_owned();
                    match nth {
                        0 => file_name(&word).to_owned(),
                        _ if word.contains(char::is_whitespace) => format!("'{word}'"),
                        _ => word,
                    }
                });
                Vec::from_iter(words).join(" ")
            }
        };
        (
            format!("has not passed `{check}`"),
            format!("\nThe last try: {}", self.failure.trim_end()),
        )
    }
}
