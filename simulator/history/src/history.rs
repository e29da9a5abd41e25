//! The record of all invocations and results, in the order of the events.

use std::collections::BTreeMap;

use crate::call::{Call, CallId, ClientId, Moment, Outcome};

/// Maximum number of events in a history.
pub const MAX_EVENTS: usize = 1 << 28;

/// An event that does not fit the history. The history is unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum HistoryError {
    /// A client has one open call at a time. Use another client for a concurrent call.
    #[error("{client} invokes an operation while its call {open} is open")]
    Busy {
        /// The client that invokes the operation.
        client: ClientId,
        /// The call that must end first.
        open: CallId,
    },
    /// A call ends once, after its invocation.
    #[error("{client} has no open call that could complete, fail or time out")]
    NothingOpen {
        /// The client without an open call.
        client: ClientId,
    },
    /// Events must be added in the order in which they happened.
    #[error("the event at {nanoseconds} ns comes after one at {before} ns")]
    TimeGoesBack {
        /// Time of the refused event.
        nanoseconds: u64,
        /// Time of the last event.
        before: u64,
    },
    /// Only a completed call can get further answers.
    #[error("the call {0} has not completed, so it gets no further answer")]
    NotCompleted(CallId),
    /// The history has [`MAX_EVENTS`] events.
    #[error("a history holds at most {MAX_EVENTS} events")]
    TooLong,
}

/// An event of a history, see [`History::events`].
#[derive(Debug, PartialEq, Eq)]
pub enum Event<'a, O, R> {
    /// The client invoked an operation.
    Invoked(&'a O),
    /// The client received the result.
    Completed(&'a R),
    /// The client learned that the operation did not take effect.
    Failed,
    /// The client gave up waiting.
    Unknown,
}

/// A history of concurrent clients with operations `O` and results `R`.
///
/// Events are added in the order in which they happened. [`invoke`](History::invoke) opens a call;
/// [`complete`](History::complete), [`fail`](History::fail) or [`unknown`](History::unknown) ends
/// it. Events that do not fit are refused, so a history is always well formed: each client has at
/// most one open call, and time does not go back. Open calls are of unknown outcome. After a
/// timeout a client may invoke another operation, while the old call may still take effect.
///
/// A watch or a stream gets several answers. The first one is the result of the call, and
/// [`answer`](History::answer) adds the others. These are not events, and [`check`](crate::check)
/// ignores them. [`answers`](History::answers) returns all answers.
///
/// ```
/// use stormglass_history::{ClientId, History, HistoryError};
///
/// let (a, b) = (ClientId(0), ClientId(1));
/// let mut history = History::new();
/// history.invoke(a, 10, "write 1")?;
/// history.invoke(b, 20, "read")?;
/// history.complete(b, 30, "1")?;
/// history.unknown(a, 40)?;
///
/// let late = history.complete(a, 50, "done");
/// assert_eq!(late, Err(HistoryError::NothingOpen { client: a }));
/// assert_eq!(history.calls().len(), 2);
/// # Ok::<(), HistoryError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History<O, R> {
    calls: Vec<Call<O, R>>,
    /// The call of each event.
    events: Vec<CallId>,
    open: BTreeMap<ClientId, CallId>,
    further_answers: Vec<FurtherAnswer<R>>,
    /// Time of the last event or further answer.
    now: u64,
}

/// An answer to a call that had already completed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FurtherAnswer<R> {
    pub(crate) call: CallId,
    pub(crate) at: Moment,
    pub(crate) result: R,
}

impl<O, R> Default for History<O, R> {
    fn default() -> Self {
        History {
            calls: Vec::new(),
            events: Vec::new(),
            open: BTreeMap::new(),
            further_answers: Vec::new(),
            now: 0,
        }
    }
}

impl<O, R> History<O, R> {
    /// An empty history.
    pub fn new() -> Self {
        Self::default()
    }

    /// Removes all events and keeps the allocated memory.
    pub fn clear(&mut self) {
        self.calls.clear();
        self.events.clear();
        self.open.clear();
        self.further_answers.clear();
        self.now = 0;
    }

    /// Opens a call: the client invokes an operation.
    ///
    /// # Errors
    ///
    /// If the client has an open call, or time would go back.
    pub fn invoke(
        &mut self,
        client: ClientId,
        nanoseconds: u64,
        operation: O,
    ) -> Result<CallId, HistoryError> {
        if let Some(&open) = self.open.get(&client) {
            return Err(HistoryError::Busy { client, open });
        }
        let invoked = self.next_moment(nanoseconds)?;
        let call = CallId(self.calls.len() as u32);
        self.calls.push(Call {
            client,
            operation,
            invoked,
            outcome: Outcome::Unknown { at: None },
        });
        self.open.insert(client, call);
        self.add_event(call, nanoseconds);
        Ok(call)
    }

    /// Completes the open call of the client: it took effect and returned this result.
    ///
    /// # Errors
    ///
    /// If the client has no open call, or time would go back.
    pub fn complete(
        &mut self,
        client: ClientId,
        nanoseconds: u64,
        result: R,
    ) -> Result<CallId, HistoryError> {
        self.end(client, nanoseconds, |at| Outcome::Completed { at, result })
    }

    /// Fails the open call of the client: it did not take effect and never will.
    ///
    /// This is a strong claim, for which an error from the server is often not enough. If in doubt,
    /// use [`unknown`](History::unknown).
    ///
    /// # Errors
    ///
    /// If the client has no open call, or time would go back.
    pub fn fail(&mut self, client: ClientId, nanoseconds: u64) -> Result<CallId, HistoryError> {
        self.end(client, nanoseconds, |at| Outcome::Failed { at })
    }

    /// Ends the open call of the client without an answer: it may have taken effect, or may yet.
    ///
    /// # Errors
    ///
    /// If the client has no open call, or time would go back.
    pub fn unknown(&mut self, client: ClientId, nanoseconds: u64) -> Result<CallId, HistoryError> {
        self.end(client, nanoseconds, |at| Outcome::Unknown { at: Some(at) })
    }

    /// Adds a further answer to a completed call.
    ///
    /// ```
    /// use stormglass_history::{ClientId, History};
    ///
    /// let mut history = History::new();
    /// history.invoke(ClientId(0), 10, "watch")?;
    /// let watch = history.complete(ClientId(0), 20, "at 1")?;
    /// history.answer(watch, 30, "at 2")?;
    ///
    /// assert_eq!(history.call(watch).result(), Some(&"at 1"));
    /// assert!(history.answers(watch).map(|(_, answer)| *answer).eq(["at 1", "at 2"]));
    /// # Ok::<(), stormglass_history::HistoryError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// If the call has not completed, or time would go back.
    pub fn answer(
        &mut self,
        call: CallId,
        nanoseconds: u64,
        result: R,
    ) -> Result<(), HistoryError> {
        if self.calls.get(call.index()).is_none_or(|call| call.completion().is_none()) {
            return Err(HistoryError::NotCompleted(call));
        }
        let at = self.next_moment(nanoseconds)?;
        self.further_answers.push(FurtherAnswer { call, at, result });
        self.now = nanoseconds;
        Ok(())
    }

    fn end(
        &mut self,
        client: ClientId,
        nanoseconds: u64,
        outcome: impl FnOnce(Moment) -> Outcome<R>,
    ) -> Result<CallId, HistoryError> {
        let Some(&call) = self.open.get(&client) else {
            return Err(HistoryError::NothingOpen { client });
        };
        let at = self.next_moment(nanoseconds)?;
        self.open.remove(&client);
        self.calls[call.index()].outcome = outcome(at);
        self.add_event(call, nanoseconds);
        Ok(call)
    }

    fn next_moment(&self, nanoseconds: u64) -> Result<Moment, HistoryError> {
        if nanoseconds < self.now {
            return Err(HistoryError::TimeGoesBack { nanoseconds, before: self.now });
        }
        if self.events.len().max(self.further_answers.len()) == MAX_EVENTS {
            return Err(HistoryError::TooLong);
        }
        Ok(Moment { event: self.events.len() as u32, nanoseconds })
    }

    fn add_event(&mut self, call: CallId, nanoseconds: u64) {
        self.events.push(call);
        self.now = nanoseconds;
    }

    /// The calls, in the order of their invocations.
    pub fn calls(&self) -> &[Call<O, R>] {
        &self.calls
    }

    /// The call with this number.
    ///
    /// # Panics
    ///
    /// If the history has no call with this number.
    pub fn call(&self, call: CallId) -> &Call<O, R> {
        assert!(call.index() < self.calls.len(), "there is no call {call} in this history");
        &self.calls[call.index()]
    }

    /// All answers to a call, in the order in which they arrived: its result, then the
    /// [further ones](History::answer). The moment of a further answer has the number of the next
    /// event.
    pub fn answers(&self, call: CallId) -> impl Iterator<Item = (Moment, &R)> {
        let further = self.further_answers.iter().filter(move |answer| answer.call == call);
        let further = further.map(|answer| (answer.at, &answer.result));
        self.call(call).completion().into_iter().chain(further)
    }

    /// The further answers to all calls, in the order in which they arrived.
    pub(crate) fn further_answers(&self) -> &[FurtherAnswer<R>] {
        &self.further_answers
    }

    /// The open call of a client, if any.
    pub fn open_call(&self, client: ClientId) -> Option<&Call<O, R>> {
        self.open.get(&client).map(|&call| self.call(call))
    }

    /// Time of the last event in nanoseconds.
    pub fn now(&self) -> u64 {
        self.now
    }

    /// The calls with their numbers, in the order of their invocations.
    pub fn numbered(&self) -> impl Iterator<Item = (CallId, &Call<O, R>)> {
        self.calls.iter().enumerate().map(|(index, call)| (CallId(index as u32), call))
    }

    /// Converts operations and results, for example to those of a model. Omits calls for which
    /// `operation` returns `None`, and all further answers.
    ///
    /// ```
    /// use stormglass_history::{ClientId, History};
    ///
    /// let mut history = History::new();
    /// history.invoke(ClientId(0), 10, "write 1")?;
    /// history.complete(ClientId(0), 30, "done")?;
    /// history.invoke(ClientId(0), 40, "how are you?")?;
    ///
    /// let words = history.map(|asked| asked.strip_prefix("write "), |_, answer| answer.len());
    /// assert_eq!(words.calls().len(), 1);
    /// assert_eq!(words.calls()[0].operation, "1");
    /// # Ok::<(), stormglass_history::HistoryError>(())
    /// ```
    pub fn map<P, Q>(
        &self,
        mut operation: impl FnMut(&O) -> Option<P>,
        mut result: impl FnMut(&O, &R) -> Q,
    ) -> History<P, Q> {
        let mut mapped = History::new();
        let mut omitted = vec![false; self.calls.len()];
        for (moment, id, event) in self.events() {
            let Call { client, operation: invoked, .. } = self.call(id);
            if omitted[id.index()] {
                continue;
            }
            let fits = match event {
                Event::Invoked(_) => match operation(invoked) {
                    Some(operation) => mapped.invoke(*client, moment.nanoseconds, operation),
                    None => {
                        omitted[id.index()] = true;
                        continue;
                    }
                },
                Event::Completed(answer) => {
                    mapped.complete(*client, moment.nanoseconds, result(invoked, answer))
                }
                Event::Failed => mapped.fail(*client, moment.nanoseconds),
                Event::Unknown => mapped.unknown(*client, moment.nanoseconds),
            };
            fits.expect("a subset of the calls in the same order is well formed");
        }
        mapped
    }

    /// The events in the order in which they happened, each with its moment and its call.
    pub fn events(&self) -> impl Iterator<Item = (Moment, CallId, Event<'_, O, R>)> {
        self.events.iter().enumerate().map(|(number, &id)| {
            let call = self.call(id);
            if call.invoked.event as usize == number {
                return (call.invoked, id, Event::Invoked(&call.operation));
            }
            match &call.outcome {
                Outcome::Completed { at, result } => (*at, id, Event::Completed(result)),
                Outcome::Failed { at } => (*at, id, Event::Failed),
                Outcome::Unknown { at: Some(at) } => (*at, id, Event::Unknown),
                Outcome::Unknown { at: None } => {
                    unreachable!("an open call has no event but its invocation")
                }
            }
        })
    }
}
