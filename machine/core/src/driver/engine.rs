//! The main loop: steps the machine and performs its effects in order.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::mem;
use core::time::Duration;
use std::sync::mpsc::Receiver;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::clock::Clock;
use super::flush::flush;
use super::handle::{Event, Watcher};
use super::outgoing::Outgoing;
use super::queue::Consumer;
use super::reply::Reply;
use super::ring::{Recorder, State};
use super::store::Store;
use super::timers::Timers;
use super::traffic::Counters;
use super::wire::{self, FrameError};
use super::{DriverError, Handle};
use crate::{Effect, Env, Input, Machine, NodeId, RequestId, Rng};

/// Maximum number of open requests. Beyond it, the oldest gets no response.
const MAX_OPEN_REQUESTS: usize = 65_536;

/// Maximum number of messages in a row while other events are waiting.
const MAX_MESSAGES_AHEAD: u32 = 16;

pub struct Engine<M: Machine> {
    node: NodeId,
    machine: M,
    clock: Clock,
    rng: Rng,
    store: Store,
    outgoing: Outgoing,
    handle: Handle<M>,
    timers: Timers<M::Timer>,
    /// Empty between steps. Kept to reuse its memory.
    effects: Vec<Effect<M>>,
    requests: BTreeMap<RequestId, Reply<M::Response>>,
    watchers: Vec<Watcher<M>>,
    messages_ahead: u32,
    recorder: Option<Recorder<M>>,
}

impl<M> Engine<M>
where
    M: Machine,
    M::Message: Serialize,
    M::Record: Serialize + DeserializeOwned,
{
    /// Expects a machine with restored records that has not been started.
    pub fn new(
        node: NodeId,
        machine: M,
        rng: Rng,
        store: Store,
        outgoing: Outgoing,
        handle: Handle<M>,
        recorder: Option<Recorder<M>>,
    ) -> Engine<M> {
        Engine {
            node,
            machine,
            clock: Clock::start(),
            rng,
            store,
            outgoing,
            handle,
            timers: Timers::new(),
            effects: Vec::new(),
            requests: BTreeMap::new(),
            watchers: Vec::new(),
            messages_ahead: 0,
            recorder,
        }
    }

    /// Runs the machine until it is stopped or its disk fails.
    ///
    /// Each round fires at most one timer and handles at most one event, so that neither can starve
    /// the other.
    pub fn run(
        mut self,
        messages: &Receiver<Option<Event<M>>>,
        events: &Consumer<Event<M>>,
    ) -> Result<M, DriverError> {
        self.record_state(true);
        self.step(Input::Start)?;
        loop {
            if let Some(timer) = self.timers.take_due(self.clock.now()) {
                self.step(Input::Timer(timer))?;
            }
            match self.next_event(messages, events) {
                Some(Event::Message { from, message }) => {
                    self.step(Input::Message { from, message })?;
                }
                Some(Event::Request { id, request, reply }) => {
                    self.open_request(id, reply);
                    self.step(Input::Request { id, request })?;
                }
                Some(Event::Inspect(look)) => look(&self.machine),
                Some(Event::Watch(watcher)) => {
                    self.watchers.push(watcher);
                    self.notify_watchers();
                }
                Some(Event::Stop) => break,
                None => {}
            }
        }
        self.flush()?;
        if let Some(recorder) = &mut self.recorder {
            recorder.stopped();
        }
        Ok(self.machine)
    }

    /// Waits for the next event. Returns `None` when the timers and queues have to be checked
    /// again.
    ///
    /// Messages have priority. Otherwise a burst of requests, each with its own flush, could delay
    /// the responses of a leader's followers until it steps down.
    fn next_event(
        &mut self,
        messages: &Receiver<Option<Event<M>>>,
        events: &Consumer<Event<M>>,
    ) -> Option<Event<M>> {
        if self.messages_ahead < MAX_MESSAGES_AHEAD
            && let Some(message) = messages.try_iter().flatten().next()
        {
            self.messages_ahead += 1;
            return Some(message);
        }
        self.messages_ahead = 0;
        if let Some(event) = events.pop() {
            return Some(event);
        }
        if let Some(recorder) = &mut self.recorder {
            recorder.write();
        }
        let wait = self.timers.wait(self.clock.now()).unwrap_or(Duration::MAX);
        messages.recv_timeout(wait).ok().flatten()
    }

    fn open_request(&mut self, id: RequestId, reply: Reply<M::Response>) {
        self.requests.insert(id, reply);
        if self.requests.len() > MAX_OPEN_REQUESTS
            && let Some((_, oldest)) = self.requests.pop_first()
        {
            oldest.evict();
        }
    }

    fn step(&mut self, input: Input<M>) -> Result<(), DriverError> {
        if self.recorder.as_ref().is_some_and(Recorder::needs_state) {
            self.record_state(false);
        }
        let mut effects = mem::take(&mut self.effects);
        let (now, wall) = (self.clock.now(), self.clock.wall());
        if let Some(recorder) = &mut self.recorder {
            recorder.input(&input, now, wall);
        }
        let mut env = Env::new(self.node, now, wall, &mut self.rng, &mut effects);
        self.machine.step(input, &mut env);
        if let Some(recorder) = &mut self.recorder {
            recorder.stepped(&effects);
        }
        for effect in effects.drain(..) {
            self.perform(effect)?;
        }
        self.effects = effects;
        self.notify_watchers();
        Ok(())
    }

    /// Begins a segment of the recording, if there is one.
    #[cold]
    fn record_state(&mut self, starts: bool) {
        let Some(recorder) = &mut self.recorder else { return };
        let state = State {
            machine: &self.machine,
            timers: self.timers.all(),
            rng: self.rng.clone(),
            starts,
            now: self.clock.now(),
            wall: self.clock.wall(),
        };
        recorder.state(state, self.store.content());
    }

    fn notify_watchers(&mut self) {
        self.watchers.retain_mut(|watcher| watcher.still_waits(&self.machine));
    }

    /// Performs an effect. An error ends the machine before the next effect: a message must not
    /// promise a record that the disk has refused.
    fn perform(&mut self, effect: Effect<M>) -> Result<(), DriverError> {
        match effect {
            Effect::Send { to, message } => self.send(to, message)?,
            Effect::SetTimer { timer, after } => self.timers.set(timer, self.clock.now() + after),
            Effect::CancelTimer { timer } => self.timers.cancel(timer),
            Effect::Write(record) => self.store.write(&record)?,
            Effect::Checkpoint(record) => self.store.checkpoint(&record)?,
            Effect::Flush => self.flush()?,
            Effect::Respond { id, response } => {
                if let Some(reply) = self.requests.remove(&id) {
                    reply.send(response);
                }
            }
        }
        Ok(())
    }

    /// Flushes the store. Blocks the machine meanwhile.
    fn flush(&mut self) -> Result<(), DriverError> {
        let (store, recorder, clock) = (&mut self.store, &mut self.recorder, self.clock);
        flush(&mut self.machine, || {
            let Some(recorder) = recorder else { return store.flush() };
            recorder.write();
            let flushed = store.flush();
            recorder.flushed(clock.now(), flushed.as_ref().err().map(DriverError::as_flush_error));
            flushed
        })
    }

    fn send(&mut self, to: NodeId, message: M::Message) -> Result<(), DriverError> {
        let counters = self.handle.counters();
        if to == self.node {
            if !self.handle.try_deliver(to, message) {
                Counters::count(&counters.lost);
            }
            return Ok(());
        }
        match wire::frame(&message) {
            Ok(frame) => self.outgoing.send(to, frame),
            Err(FrameError::TooLong) => Counters::count(&counters.too_long),
            Err(FrameError::Encode(reason)) => {
                return Err(DriverError::Encode { what: "message", reason });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::thread;

    use super::*;
    use crate::driver::Driver;

    /// Records the order of its inputs.
    #[derive(Default)]
    struct Inputs(Vec<&'static str>);

    impl Machine for Inputs {
        type Message = ();
        type Request = ();
        type Response = ();
        type Timer = ();
        type Record = ();

        fn restore(&mut self, (): ()) {}

        fn step(&mut self, input: Input<Self>, _: &mut Env<'_, Self>) {
            match input {
                Input::Message { .. } => self.0.push("message"),
                Input::Request { .. } => self.0.push("request"),
                Input::Start | Input::Timer(()) => {}
            }
        }

        fn state(&self) -> &'static str {
            "Recording"
        }
    }

    #[test]
    fn messages_have_priority_but_do_not_starve_requests() {
        let folder = tempfile::tempdir().expect("there is room for a folder");
        let address = "127.0.0.1:0".parse().expect("it is an address");
        let driver = Driver::bind(NodeId(0), address, folder.path().join("data"));
        let driver = driver.expect("loopback has a free port");
        let node = driver.start(Inputs::default()).expect("the node starts");

        // Blocks the machine until all inputs are queued.
        let (begin, begun) = mpsc::channel();
        let (end, ended) = mpsc::channel::<()>();
        let handle = node.handle().clone();
        let busy = thread::spawn(move || {
            handle.inspect(move |_| {
                begin.send(()).expect("the test waits");
                ended.recv().expect_err("the test drops the sender");
            })
        });
        begun.recv().expect("the machine is inspected");
        for _ in 0..2 {
            node.handle().request(()).expect("the node runs");
        }
        for _ in 0..=MAX_MESSAGES_AHEAD {
            node.handle().deliver(NodeId(1), ()).expect("the node runs");
        }
        drop(end);
        busy.join().expect("it does not panic").expect("the node runs");

        let inputs = node.stop().expect("the node stops cleanly").0;
        let (first, rest) = inputs.split_at(MAX_MESSAGES_AHEAD as usize);
        assert!(first.iter().all(|input| *input == "message"), "{inputs:?}");
        assert_eq!(rest, ["request", "message", "request"]);
    }
}
