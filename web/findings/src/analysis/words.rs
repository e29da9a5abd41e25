//! The sentences of a finding.

use stormglass_simulator::internal::steps::Protocol;

use super::course::Course;
use super::runs::Analysis;
use crate::account::{Act, Fault, FaultKind, Request};
use crate::{Flaw, Harm};

/// The pattern of the calls that send mail.
const MAIL: &str = "mail";
/// Most lines of each fact.
const MOST_LINES: usize = 3;
const SYNC_SQLITE: &str = "Set `PRAGMA synchronous` to EXTRA, or to FULL with a WAL, or switch power failures off in [faults].";
const REPLACE_FILE: &str = "Write a new file, sync it, and rename it over the old one.";

/// The first lines, and the number of the others.
fn few(mut lines: Vec<String>) -> Vec<String> {
    if lines.len() > MOST_LINES {
        let more = lines.split_off(MOST_LINES - 1).len();
        lines.push(format!("and {more} more"));
    }
    lines
}

impl<'a> Analysis<'a> {
    pub(super) fn title(&self, course: &Course<'a>) -> String {
        let request = self.request().map_or("a request", |it| &it.label);
        let beside = match course {
            _ if *self.harm == Harm::Flaw(Flaw::Jam) => "",
            Course::Race(it) if it.sides[1].request.is_double_click => " after a double click",
            Course::Race(it) if it.sides[0].request.user == it.sides[1].request.user => {
                let is_same = it.sides[0].request.step == it.sides[1].request.step;
                if is_same { " beside a second item" } else { " beside another step" }
            }
            Course::Race(_) => " beside another user",
            Course::Interruption(_) => "",
        };
        match (self.harm, &self.run.residue) {
            (Harm::HalfDone | Harm::WrongAmount | Harm::Flaw(_), Some(residue)) => {
                let is_own = residue.requests.iter().any(|it| it == request);
                let request = residue.requests.first().filter(|_| !is_own).map_or(request, |it| it);
                format!("{request} {}{beside}", residue.harm)
            }
            (Harm::Race(status), _) => {
                format!("{} gets {status}{beside}", self.harmed().map_or(request, |it| &it.label))
            }
            (Harm::Lag(status), _) => format!(
                "{} gets {status} while a replica lags",
                self.harmed().map_or(request, |it| &it.label)
            ),
            (Harm::RepeatedCall(pattern), _) => format!("{pattern} takes effect twice"),
            (Harm::FalseSuccess, _) => {
                format!("{request} reports a success without its usual content")
            }
            (Harm::MissingTimeout(node, server), _) if self.has_timed_out() => {
                format!("{node} still waits for {server} after its timeout")
            }
            (Harm::MissingTimeout(node, server), _) => {
                format!("{node} waits for {server} without a timeout")
            }
            (Harm::Hang, _) => format!("{request} never gets an answer{beside}"),
            (Harm::Leak(resource), _) if self.has_user_left() => {
                format!("{request} leaks {resource} if its user leaves")
            }
            (Harm::Leak(resource), _) => format!("errors leak {resource}"),
            (Harm::Stuck, _) => {
                format!("{} keeps failing", self.harmed().map_or("the application", |it| &it.label))
            }
            _ => format!("{request} fails{beside}"),
        }
    }

    /// The answers to the attempts at the step.
    fn answers(&self) -> Option<String> {
        let attempts = self.run.attempts(self.request()?).filter(|it| Some(*it) >= self.request);
        let mut all = Vec::from_iter(attempts.map(|it| self.run.requests[it].answer_in_words()));
        all.truncate(2);
        Some(all.join("; a retry gets "))
    }

    /// The rows of the interrupted work, and the amounts that differ.
    fn left(&self) -> Vec<String> {
        let (Some(residue), work) = (&self.run.residue, self.work_in(self.run)) else {
            return Vec::new();
        };
        let rows = residue
            .rows
            .iter()
            .filter(|it| work.iter().any(|act| act.id == self.run.acts[it.act].id));
        let rows = Vec::from_iter(rows.map(|it| it.text.clone()));
        let amounts = if rows.is_empty() || *self.harm != Harm::HalfDone {
            &residue.amounts[..]
        } else {
            &[]
        };
        few([amounts, &rows].concat())
    }

    pub(super) fn facts(&self, course: &Course<'a>, path: Vec<String>) -> Vec<(String, String)> {
        let mut all = Vec::new();
        let mut add = |heading: &str, lines: Vec<String>| {
            all.extend(lines.into_iter().map(|it| (heading.to_owned(), it)))
        };
        let job =
            self.hit_in_background().map(|it| format!(", and its background work in {}", it.node));
        let request = |it: &Request| {
            format!("{}, step {} of `{}`{}", it.label, it.number, it.flow, job.unwrap_or_default())
        };
        add("request", Vec::from_iter(self.request().map(request)));
        add("path", path);
        let matters = |act: &Act| match self.harm {
            Harm::MissingTimeout(..) | Harm::Leak(_) => false,
            Harm::RepeatedCall(_) => self.hit().is_some_and(|it| it.text == act.text),
            _ => true,
        };
        // The writes to the wrong tables come first if there are too many for all.
        let texts = |acts: &[&Act]| {
            let mut all = Vec::from_iter(acts.iter().filter(|it| matters(it)));
            all.sort_by_key(|it| acts.len() > MOST_LINES && !self.is_to_wrong_data(it));
            let line = |same: &[&&Act]| match same.len() {
                1 => same[0].text.clone(),
                count => format!("{count} times: {}", same[0].text),
            };
            few(all.chunk_by(|one, other| one.text == other.text).map(line).collect())
        };
        if let Course::Interruption(it) = course {
            add("saved", texts(&it.saved));
            add("fault", self.faults());
            add("skipped", texts(&it.skipped));
        }
        add("left", self.left());
        add(
            "differs",
            few(self.run.residue.iter().flat_map(|it| it.differences.clone()).collect()),
        );
        let shown = match course {
            Course::Interruption(_) => {
                add("user sees", Vec::from_iter(self.answers()));
                Vec::from_iter(self.request())
            }
            Course::Race(it) => it.sides.iter().map(|it| it.request).collect(),
        };
        let later = self.harmed().filter(|it| !shown.iter().any(|shown| std::ptr::eq(*shown, *it)));
        add(
            "later",
            Vec::from_iter(later.map(|it| format!("{} gets {}", it.label, it.answer_in_words()))),
        );
        all
    }

    /// True if the power has failed at a commit of SQLite whose request has succeeded.
    fn has_undone_commit(&self) -> bool {
        self.fault.is_some_and(|it| it.kind == FaultKind::PowerFailure)
            && self.hit().is_some_and(|it| it.meaning.protocol == Protocol::Sqlite)
            && self.request().is_some_and(Request::has_succeeded)
    }

    /// True if rows have wrong values after a fault that has given the application an error.
    fn has_ignored_error(&self) -> bool {
        let gives_error = |fault: &Fault| match fault.kind {
            FaultKind::Kill | FaultKind::PowerFailure => {
                self.hit().is_some_and(|it| it.node != fault.node && !it.has_succeeded())
            }
            _ => !fault.is_delay(),
        };
        self.fault.is_some_and(gives_error)
            && self.run.residue.as_ref().is_some_and(|it| !it.differences.is_empty())
    }

    /// True if the node that waits for a lost answer has shown that it has a timeout.
    fn has_timed_out(&self) -> bool {
        let Harm::MissingTimeout(node, server) = self.harm else { return false };
        self.run.cancellations.contains(&(node.clone(), server.clone()))
    }

    pub(super) fn cure(&self, course: &Course<'a>) -> &'static str {
        let work = match (self.harm, course) {
            _ if self.is_of_two_nodes() => {
                return "Let one instance claim the job before the call, with a lock or a lease.";
            }
            (Harm::Flaw(Flaw::Lost), _) if self.has_undone_commit() => return SYNC_SQLITE,
            (Harm::Flaw(flaw), _) if let Some(cure) = flaw.cure() => return cure,
            (Harm::Lag(_), _) => return "Read a user's own recent writes from the primary.",
            (Harm::MissingTimeout(..), _) if self.has_timed_out() => {
                return "The timeout only asks the server to cancel the statement, and the driver then awaits the \
                        lost connection again. Close that connection, or let TCP keepalive probe it within seconds.";
            }
            (Harm::MissingTimeout(..), _) => {
                return "If this connection has no timeout for reading, give it one, or let TCP keepalive probe it \
                        within seconds. If its timeout is longer than the test waits, raise `checks.within`.";
            }
            (Harm::RepeatedCall(it), _) if it == MAIL => {
                return "Let one worker claim a mail before it sends it, with a lock or a lease.";
            }
            (Harm::RepeatedCall(_), _) => {
                return "Store an idempotency key before the call, and send it with each attempt.";
            }
            (Harm::Leak(_), _) if self.has_user_left() => {
                return "Release the resource also if the request is cancelled at this statement, or shield the statement \
                        from cancellation.";
            }
            (Harm::Leak(_), _) => {
                return "Release the resource on each path of an error, as in a `finally` block.";
            }
            (_, Course::Race(it)) => return it.cure(self, self.exception(course).is_some()),
            (Harm::Hang, _) => {
                return "Answer the request on each path of an error, and release its locks there.";
            }
            (_, Course::Interruption(it)) => it,
        };
        let server = work.saved.first().map(|it| &it.server);
        let is_torn = server.is_some() && !work.skipped.is_empty();
        let is_surplus = self.run.residue.as_ref().is_some_and(|it| it.is_surplus);
        match self.harm {
            _ if work.retry.is_some() => {
                "Send the same idempotency key with each attempt of this call, and store it with the write under a unique key."
            }
            _ if !is_surplus
                && work.saved.first().is_some_and(|it| it.meaning.is_acknowledgement) =>
            {
                "Commit the offset only after the work for its message, and make that work idempotent."
            }
            _ if self.hit_in_background().is_some() && !is_surplus => {
                "Mark a job as done only after its work, and take up unfinished jobs again."
            }
            _ if self.request().is_some_and(Request::has_succeeded) && !work.skipped.is_empty() => {
                "Do not report a success after this error: fail the request and undo its writes, or retry."
            }
            _ if is_torn
                && work.skipped.iter().any(|it| Some(&it.server) == server && !it.is_outside) =>
            {
                match work.skipped[0].meaning.protocol == Protocol::Unknown {
                    true => REPLACE_FILE,
                    false => "Put these writes into one transaction.",
                }
            }
            _ if is_torn => {
                "No transaction spans both: record the rest of the work with the first write, and let a job finish it."
            }
            Harm::Stuck if self.hit().is_some_and(Act::is_of_plain_file) => REPLACE_FILE,
            Harm::Stuck => {
                "Recover from this fault: replace broken connections, release locks, and repair files at the start."
            }
            _ if self.has_undone_commit() => SYNC_SQLITE,
            Harm::Flaw(Flaw::Lost) if self.has_ignored_error() => {
                "Fail the request after this error, and do not go on with a default value."
            }
            _ if is_surplus => "Make the work idempotent, for example with a unique key.",
            // The writes of a stored function or procedure are not visible on its connection.
            Harm::HalfDone if work.saved.is_empty() && work.skipped.is_empty() => {
                "Put the writes of this request into one transaction."
            }
            _ => "Answer only when the work is durable, and let a retry finish it.",
        }
    }
}
