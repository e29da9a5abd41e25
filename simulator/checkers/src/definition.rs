//! The definition of a checker with clients: its requests during and after the faults, and its verdicts.
//!
//! A manifest uses a definition as it is. Functions translate its requests into types of their own. Machines have any
//! types, so their properties call the generic functions on which the definition in the same file is built.

use std::fmt::Debug;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use stormglass_history::{Call, CallId, History};
use stormglass_machine::{Kind as _, Rng};
use stormglass_simulator::Verdict;
use stormglass_simulator::internal::{CounterKind, Judged};

use crate::internal::{
    Answer, Keys, OfBank, OfCounter, OfIdentifiers, OfSet, OfStore, OfStream, OfTransactions,
    Request,
};
use crate::{Data, Level, Store};

/// The checkers that a manifest can name.
pub const NAMED: &[Named] = &[
    Named {
        options: &["keys", "supports"],
        extensions: &["delete", "cas"],
        ..Named::new("store", |it| {
            Arc::new(OfStore {
                keys: it.keys.unwrap_or(100),
                deletes: it.has("delete"),
                compares: it.has("cas"),
            })
        })
    },
    Named::new("counter", |_| Arc::new(OfCounter)),
    Named::new("set", |_| Arc::new(OfSet::Linearizable)),
    Named::new("durable-set", |_| Arc::new(OfSet::Durable)),
    Named::new("identifiers", |_| Arc::new(OfIdentifiers)),
    Named {
        options: &["level", "data", "keys"],
        ..Named::new("transactions", |it| {
            let usual = OfTransactions::new(it.level, it.data);
            Arc::new(OfTransactions { keys: it.keys.unwrap_or(usual.keys), ..usual })
        })
    },
    Named::new("bank", |_| Arc::new(OfBank)),
    Named {
        options: &["supports"],
        extensions: &["seek"],
        ..Named::new("stream", |it| Arc::new(OfStream { seeks: it.has("seek") }))
    },
];

/// A checker with its name.
#[derive(Clone, Copy, Debug)]
pub struct Named {
    /// The value of `checker` in a manifest.
    pub name: &'static str,
    /// The fields of [`Options`] that it reads.
    pub options: &'static [&'static str],
    /// The requests that a client gets only if it [supports](Options::supports) them.
    pub extensions: &'static [&'static str],
    /// Creates it.
    pub define: fn(&Options) -> Arc<dyn Definition>,
}

impl Named {
    const fn new(name: &'static str, define: fn(&Options) -> Arc<dyn Definition>) -> Named {
        Named { name, options: &[], extensions: &[], define }
    }
}

/// The options of all checkers.
#[derive(Clone, Debug)]
pub struct Options {
    /// The isolation level of transactions.
    pub level: Level,
    /// The type of their values.
    pub data: Data,
    /// Number of keys that the clients take.
    pub keys: Option<u64>,
    /// The [extensions](Named::extensions) that they take.
    pub supports: Vec<&'static str>,
}

impl Options {
    fn has(&self, extension: &str) -> bool {
        self.supports.contains(&extension)
    }
}

/// The requests and the verdicts of a checker.
pub trait Definition: Debug + Send + Sync + RefUnwindSafe {
    /// Number of keys that its clients take.
    fn keys(&self) -> u64 {
        1
    }

    /// Draws a request.
    fn draw(&self, draw: &Draw<'_>, rng: &mut Rng) -> Request;

    /// The name of the property that [`verdict`](Definition::verdict) decides.
    fn property(&self) -> &'static str {
        Store::CONSISTENT
    }

    /// Judges the history at the end of a run, without the requests that are not its own.
    ///
    /// # Errors
    ///
    /// The calls that no correct system would have answered in this way.
    fn verdict(&self, run: &Judged<'_, Request, Answer>) -> Verdict;

    /// The last reads of each client.
    fn reads(&self) -> Vec<Request>;

    /// The reads of all other data that these requests change. The clients share them.
    fn further_reads(&self, _requests: &[&Request]) -> Vec<Request> {
        Vec::new()
    }

    /// The last changes of a client, one of each kind. `number` returns a number that no request has.
    fn changes(&self, number: &mut dyn FnMut() -> u64) -> Vec<Request>;

    /// The next try of a last request, after so many tries with these answers. `number` is new.
    fn retry(&self, request: &Request, _tries: usize, _answers: &[Answer], number: u64) -> Request {
        let changes =
            if request.is_repeatable() { Vec::new() } else { self.changes(&mut || number) };
        changes
            .into_iter()
            .find(|it| it.kind() == request.kind())
            .unwrap_or_else(|| request.clone())
    }

    /// Number of further tries that a last change needs, since it may depend on the data.
    fn further_tries(&self) -> usize {
        0
    }

    /// True if its verdict accepts a read that lacks a confirmed change.
    fn allows_stale_reads(&self) -> bool {
        false
    }

    /// Holds if a last read shows all confirmed changes. Only a checker that allows stale reads is asked.
    ///
    /// # Errors
    ///
    /// A change that is missing.
    fn shows_changes(&self, _read: &LastRead<'_>) -> Verdict {
        Ok(())
    }

    /// The gap of a run with this history, if the checker cannot judge its last reads.
    fn gap(&self, _history: &History<Request, Answer>) -> Option<CounterKind<'static>> {
        None
    }
}

/// The position of a request in its workload.
#[derive(Clone, Copy, Debug)]
pub struct Draw<'d> {
    /// Its number, from 1.
    pub number: u64,
    /// Number of requests in the fault phase.
    pub times: u32,
    /// The keys of the seed.
    pub keys: Keys,
    /// The requests that are known to be planned before it, in their order.
    pub earlier: &'d [Request],
}

/// The tries of a last read.
#[derive(Debug)]
pub struct LastRead<'h> {
    /// All calls so far.
    pub history: &'h History<Request, Answer>,
    /// The first try.
    pub first: CallId,
    /// The latest try.
    pub latest: CallId,
    /// The answers to all tries.
    pub answers: &'h [Answer],
}

impl LastRead<'_> {
    /// The calls that have completed before the first try.
    pub(crate) fn confirmed(&self) -> impl Iterator<Item = (CallId, &Call<Request, Answer>)> {
        self.history.numbered().filter(|(_, call)| self.follows(call))
    }

    /// True for one of them.
    pub(crate) fn follows(&self, call: &Call<Request, Answer>) -> bool {
        call.result().is_some() && call.precedes(self.history.call(self.first))
    }
}
