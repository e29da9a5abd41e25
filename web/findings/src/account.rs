//! The requests, statements and faults of one run. Its texts have no secrets.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol};

/// One run after its warm-up. Its parts refer to each other by their positions.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Account {
    /// The requests of users, in the order in which they were sent.
    pub requests: Vec<Request>,
    /// The work of the application, in the order in which it was begun.
    pub acts: Vec<Act>,
    /// The faults, in their order.
    pub faults: Vec<Fault>,
    /// The groups of each node and of its server, if the node has asked that server after a fault to cancel a statement.
    pub cancellations: BTreeSet<(String, String)>,
    /// The difference that the checker of data has found.
    pub residue: Option<Residue>,
}

/// One attempt of a user at a step of a flow.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Request {
    /// The name of the flow.
    pub flow: String,
    /// The position of the step.
    pub step: usize,
    /// Its number in the flow's file, where skipped steps count, too.
    pub number: usize,
    /// Its method and its route.
    pub label: String,
    /// The number of its replay of the flow.
    pub user: u64,
    /// It repeats a request that is still open.
    pub is_double_click: bool,
    /// Its user has closed the connection on purpose, before the answer.
    pub is_abandoned: bool,
    /// It follows the end of all faults.
    pub is_final: bool,
    /// The time at which it was sent.
    pub sent: Duration,
    /// Its end. Without one, the server has neither answered nor closed the connection.
    pub answer: Option<Answer>,
    /// The exceptions that the application has printed in its work for the request.
    pub exceptions: Vec<Exception>,
}

impl Request {
    /// The time of its answer. Without one, it stays open.
    pub(crate) fn end(&self) -> Duration {
        self.answer.as_ref().map_or(Duration::MAX, |it| it.at)
    }

    pub(crate) fn answer_in_words(&self) -> &str {
        match &self.answer {
            _ if self.is_abandoned => "nothing, since the user has left",
            Some(answer) => &answer.text,
            None => "no answer",
        }
    }

    pub(crate) fn has_succeeded(&self) -> bool {
        self.answer.as_ref().is_some_and(|it| matches!(it.status, Some(..400)))
    }
}

/// An exception that the application has printed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Exception {
    /// The first line of its message.
    pub text: String,
    /// Its stack from the innermost frame on.
    pub stack: Vec<Frame>,
}

/// The end of a request.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Answer {
    /// Its time.
    pub at: Duration,
    /// `None` if the connection has broken.
    pub status: Option<u16>,
    /// The status with the beginning of a short body.
    pub text: String,
}

/// The number of an input of any node after the warm-up, and the position of an action of that input.
pub type ActId = (u64, usize);

/// A statement, a command, an outside call or a change of a file.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Act {
    /// Names it in a further run with the same deviations.
    pub id: ActId,
    /// The time at which it was begun.
    pub at: Duration,
    /// The group of its node.
    pub node: String,
    /// The group of its server. A change of a file has none.
    pub server: Option<String>,
    /// That server is the outside world.
    pub is_outside: bool,
    /// The number of its connection.
    pub connection: u32,
    /// The request for which the node works.
    pub request: Option<usize>,
    /// The [key](stormglass_simulator::internal::steps::Operation::key) of its operation.
    pub key: u64,
    /// Its beginning as text.
    pub text: String,
    /// Its tables and its transaction.
    pub meaning: Meaning,
    /// The time at which it was carried out or refused.
    pub ended: Option<Duration>,
    /// The error with which the server has refused it.
    pub refusal: Option<String>,
    /// The server has answered that no row matches.
    pub finds_nothing: bool,
    /// Its stack from the innermost frame on, if that was asked for.
    pub stack: Vec<Frame>,
}

impl Act {
    /// True if it ends a transaction that has written.
    pub fn is_commit(&self) -> bool {
        self.meaning.transaction.is_some() && self.meaning.change == Change::Durable
    }

    /// True if it changes or locks data, at once or with its transaction.
    pub fn is_write(&self) -> bool {
        self.meaning.change != Change::Nothing && !self.is_commit()
    }

    /// True if it begins with this word of SQL.
    pub fn has_verb(&self, verb: &str) -> bool {
        self.text.split([' ', ';']).next().is_some_and(|it| it.eq_ignore_ascii_case(verb))
    }

    pub(crate) fn is_of_plain_file(&self) -> bool {
        self.server.is_none() && self.meaning.protocol != Protocol::Sqlite
    }

    pub(crate) fn has_succeeded(&self) -> bool {
        self.ended.is_some() && self.refusal.is_none()
    }

    pub(crate) fn writes_any(&self, tables: &BTreeSet<String>) -> bool {
        let is_named = |own: &String| tables.iter().any(|it| is_same_table(own, it));
        self.meaning.writes.iter().any(is_named)
    }
}

/// Statements and databases may spell a table with another case, and with or without its schema.
pub fn is_same_table(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|it| it.rsplit('.').next().unwrap_or(it));
    one.eq_ignore_ascii_case(other)
}

/// A line of source code on a stack.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frame {
    /// Tells the functions of a file apart. It may be minified or empty.
    pub function: String,
    /// The path of a file of the project is relative to the manifest.
    pub file: String,
    /// From 1.
    pub line: u32,
    /// The text of that line, if the file can be read.
    pub text: Option<String>,
    /// The package of a file that is not the project's own.
    pub package: Option<String>,
}

impl Frame {
    /// The package of all frames in the library of the language itself. No finding shows such a frame.
    pub const STANDARD_LIBRARY: &str = "<standard library>";
}

/// A fault, as the application meets it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Fault {
    /// Its time.
    pub at: Duration,
    /// Its kind.
    pub kind: FaultKind,
    /// The group of the node at which it occurs.
    pub node: String,
    /// The work that it hits.
    pub act: Option<usize>,
    /// The request that it hits.
    pub request: Option<usize>,
}

impl Fault {
    pub(crate) fn is_delay(&self) -> bool {
        matches!(self.kind, FaultKind::Delay | FaultKind::LateAnswer)
    }
}

/// The kinds of faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FaultKind {
    /// A connection breaks before a message arrives.
    Reset,
    /// A connection breaks before the answer to a message arrives.
    LostAnswer,
    /// A connection is closed in good order before or within that answer.
    Close,
    /// A database refuses a statement as the victim of a deadlock.
    Victim,
    /// A node is killed.
    Kill,
    /// A node loses its power, so its peers learn nothing.
    PowerFailure,
    /// A node cannot be reached for a long time.
    Silence,
    /// A message or a thread is late.
    Delay,
    /// The answer to a message is late.
    LateAnswer,
    /// The replica of this group gets a commit late.
    Lag(String),
    /// Any other fault, in words.
    Other(String),
}

/// The data that a run has left, and that no order of its requests explains.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Residue {
    /// The predicate of a sentence about a request, such as `saves orders without items`.
    pub harm: String,
    /// The labels of the steps that change these data.
    pub requests: Vec<String>,
    /// The tables that differ.
    pub tables: BTreeSet<String>,
    /// The data have too much of a change.
    pub is_surplus: bool,
    /// Two instances have made the same outside call.
    pub is_of_two_nodes: bool,
    /// The changed amounts in words.
    pub amounts: Vec<String>,
    /// The rows that only the nearest reference run has, after `-`, and those that only this run has, after `+`.
    pub differences: Vec<String>,
    /// The new and the updated rows of these tables.
    pub rows: Vec<StoredRow>,
    /// For each wrong table, the name of a finding that has it as its first one.
    pub names: BTreeMap<String, String>,
    /// If background work is lost: such a name for each table that this work has changed before.
    pub earlier_losses: BTreeMap<String, String>,
}

/// A row at the end of a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StoredRow {
    /// Its table with its most telling values.
    pub text: String,
    /// The statement that has written it, if only one fits its values.
    pub act: usize,
}

impl Account {
    /// True if a write is in the data: it has succeeded, and so has the commit of its transaction.
    pub fn is_saved(&self, act: &Act) -> bool {
        let transaction = |it: &Act| (it.connection, it.meaning.transaction);
        let commits =
            |it: &Act| it.is_commit() && it.has_succeeded() && transaction(it) == transaction(act);
        act.has_succeeded() && (act.meaning.transaction.is_none() || self.acts.iter().any(commits))
    }

    pub(crate) fn has_only_delays(&self) -> bool {
        self.faults.iter().all(Fault::is_delay)
    }

    /// The positions of the other requests that overlap with a request.
    pub(crate) fn rivals_of(&self, request: usize) -> Vec<usize> {
        let own = &self.requests[request];
        let overlaps = |it: &Request| it.sent < own.end() && own.sent < it.end();
        let others = (0..self.requests.len()).filter(|it| *it != request);
        others.filter(|it| overlaps(&self.requests[*it])).collect()
    }

    /// The position of the request that the first double click repeats.
    pub(crate) fn double_clicked(&self) -> Option<usize> {
        let click = self.requests.iter().position(|it| it.is_double_click)?;
        self.attempts(&self.requests[click]).take_while(|it| *it < click).last()
    }

    /// The work for a request.
    pub(crate) fn work_for(&self, request: usize) -> impl DoubleEndedIterator<Item = &Act> {
        self.acts.iter().filter(move |it| it.request == Some(request))
    }

    /// The positions of all attempts of a user at the step of a request.
    pub(crate) fn attempts(&self, of: &Request) -> impl Iterator<Item = usize> {
        let is_same =
            move |it: &Request| (&it.flow, it.user, it.step) == (&of.flow, of.user, of.step);
        (0..self.requests.len()).filter(move |it| is_same(&self.requests[*it]))
    }
}
