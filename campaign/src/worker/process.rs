use std::cell::Cell;
use std::io::{BufRead, BufReader, Read, Write as _};
use std::process::{Child, ChildStdin};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread::JoinHandle;
use std::time::Duration;

use super::launch::{Launch, Task};
use super::protocol::{Answer, MARK, Order};
use crate::debugger;
use crate::progress::say;

/// Longest time that one poll waits for an answer.
const POLL_EVERY: Duration = Duration::from_millis(100);

/// Time in which a worker can end by itself.
pub(super) const GRACE: Duration = Duration::from_secs(1);

/// A worker, as its parent sees it. Ends when it is dropped.
pub(crate) struct Worker {
    process: Child,
    /// Closed to ask it to end.
    orders: Option<ChildStdin>,
    answers: Receiver<Answer>,
    /// Returns its last line on standard error.
    last_line: Option<JoinHandle<String>>,
    /// Number of polls since its last answer. They are counted, not measured: a computer that sleeps or is
    /// too busy to run this process does not run the worker either.
    polls: Cell<u32>,
}

/// The output of a worker that is passed on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shown {
    Nothing,
    /// Standard error. On standard output a test also reports its end, which its parent does, too.
    Errors,
    All,
}

/// The result of a poll.
pub(crate) enum Polled {
    Answer(Answer),
    Nothing,
    /// It has ended.
    End,
}

impl Worker {
    /// Starts a worker and waits until it is ready. Returns nothing if it cannot be started, or does not come
    /// to the scenario within this time.
    pub(crate) fn start(
        launch: &Launch,
        task: &Task,
        limit: Duration,
        shown: Shown,
    ) -> Option<Worker> {
        let mut process = launch.start(task).ok()?;
        let orders = Some(process.stdin.take()?);
        let (out, errors) = (process.stdout.take()?, process.stderr.take()?);
        let (sender, answers) = mpsc::channel();
        std::thread::spawn(move || read_answers(out, &sender, shown == Shown::All));
        let last_line =
            Some(std::thread::spawn(move || read_errors(errors, shown != Shown::Nothing)));
        let mut worker = Worker { process, orders, answers, last_line, polls: Cell::new(0) };
        loop {
            match worker.poll() {
                Polled::Answer(Answer::Ready) => return Some(worker),
                Polled::Nothing if !worker.is_silent(limit) => {}
                _ => return None,
            }
        }
    }

    /// Gives an order. If the worker has ended, the next poll shows it.
    pub(crate) fn order(&mut self, order: &Order) {
        let line = serde_json::to_string(order).expect("an order is JSON");
        let Some(orders) = &mut self.orders else { return };
        let _ = writeln!(orders, "{line}").and_then(|()| orders.flush());
    }

    /// Waits a short time for an answer.
    pub(crate) fn poll(&mut self) -> Polled {
        match self.answers.recv_timeout(POLL_EVERY) {
            Ok(answer) => {
                self.polls.set(0);
                Polled::Answer(answer)
            }
            Err(RecvTimeoutError::Timeout) => {
                self.polls.update(|polls| polls + 1);
                Polled::Nothing
            }
            Err(RecvTimeoutError::Disconnected) => Polled::End,
        }
    }

    /// Returns true if there has been no answer for this long. Under a debugger, the time begins anew.
    pub(crate) fn is_silent(&self, limit: Duration) -> bool {
        if self.silence() >= limit && debugger::is_attached_here_or_below() {
            self.polls.set(0);
        }
        self.silence() >= limit
    }

    fn silence(&self) -> Duration {
        POLL_EVERY * self.polls.get()
    }

    /// Waits for its end. Returns the exit status, with the last line on standard error.
    pub(crate) fn end(mut self) -> String {
        // It has closed its output, so it has ended or is about to.
        let status = self.process.wait();
        let status = status.map_or_else(|error| error.to_string(), |status| status.to_string());
        let last_line = self.last_line.take().and_then(|thread| thread.join().ok());
        match last_line.filter(|line| !line.is_empty()) {
            Some(line) => format!("{status}, {line}"),
            None => status,
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // Without orders it ends by itself, and a test in it removes its temporary files.
        self.orders = None;
        while self.silence() < GRACE && !matches!(self.poll(), Polled::End) {}
        // It may have ended already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn lines(from: impl Read) -> impl Iterator<Item = String> {
    let lines = BufReader::new(from).split(b'\n').map_while(Result::ok);
    lines.map(|line| String::from_utf8_lossy(&line).into_owned())
}

/// Passes answers on. The lines between them are the output of the machine under test.
fn read_answers(out: impl Read, answers: &Sender<Answer>, shown: bool) {
    for line in lines(out) {
        match line.strip_prefix(MARK).map(serde_json::from_str) {
            Some(Ok(answer)) => {
                let sent = answers.send(answer);
                if sent.is_err() {
                    return;
                }
            }
            _ if shown && !line.is_empty() => say(&line),
            _ => {}
        }
    }
}

/// Returns the last line that is not empty.
fn read_errors(errors: impl Read, shown: bool) -> String {
    let mut last = String::new();
    for line in lines(errors).filter(|line| !line.trim().is_empty()) {
        if shown {
            say(&line);
        }
        last = line;
    }
    last
}
