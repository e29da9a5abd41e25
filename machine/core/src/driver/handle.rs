//! The interface between the embedding program and a running machine.

use alloc::boxed::Box;
use alloc::sync::{Arc, Weak};
use core::sync::atomic::{AtomicU64, Ordering};
use core::time::Duration;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender};

use super::queue::{Queue, Ticket};
use super::reply::{Answer, Reply};
use super::traffic::{Counters, Traffic};
use super::{RequestError, Stopped};
use crate::{Machine, NodeId, RequestId};

/// Sends requests to a running machine and observes it, from any thread.
///
/// # Async code
///
/// The methods that end in `_async` never block, and work on any executor. A call is queued when its
/// future is first polled, in one queue with the blocking calls. Dropping the future withdraws a
/// call that is still queued. A request that the machine has already taken still takes effect.
///
/// For a timeout, use that of the executor:
///
/// ```
/// use std::error::Error;
/// use std::time::Duration;
/// use stormglass_machine::Machine;
/// use stormglass_machine::driver::Handle;
///
/// async fn ask<M: Machine>(
///     handle: &Handle<M>,
///     request: M::Request,
/// ) -> Result<M::Response, Box<dyn Error>> {
///     Ok(tokio::time::timeout(Duration::from_secs(5), handle.request_async(request)).await??)
/// }
/// ```
///
/// Starting, stopping and dropping a [`Running`](super::Running) machine wait for the disk. In async
/// code, leave them to a thread that may block.
pub struct Handle<M: Machine> {
    /// Messages of peers. `None` wakes the machine's thread for an event in the other queue.
    messages: SyncSender<Option<Event<M>>>,
    events: Arc<Queue<Event<M>>>,
    next_request: Arc<AtomicU64>,
    counters: Arc<Counters>,
}

/// An event for the machine's thread.
pub enum Event<M: Machine> {
    Message { from: NodeId, message: M::Message },
    Request { id: RequestId, request: M::Request, reply: Reply<M::Response> },
    Inspect(Box<dyn FnOnce(&M) + Send>),
    Watch(Watcher<M>),
    Stop,
}

/// A call of [`Handle::wait_until`] or [`Handle::wait_until_async`].
pub struct Watcher<M> {
    condition: Box<dyn FnMut(&M) -> bool + Send>,
    /// `None` once the condition has been met.
    done: Option<Reply<()>>,
    /// Dead once the caller has stopped waiting.
    caller: Weak<()>,
}

impl<M> Watcher<M> {
    /// Creates a watcher, which ends when the caller drops the second value.
    fn new(
        condition: impl FnMut(&M) -> bool + Send + 'static,
        done: Reply<()>,
    ) -> (Watcher<M>, Arc<()>) {
        let alive = Arc::new(());
        let caller = Arc::downgrade(&alive);
        (Watcher { condition: Box::new(condition), done: Some(done), caller }, alive)
    }

    /// Checks the condition. Returns false if the watcher is no longer needed.
    pub fn still_waits(&mut self, machine: &M) -> bool {
        if self.caller.strong_count() == 0 {
            return false;
        }
        if (self.condition)(machine)
            && let Some(done) = self.done.take()
        {
            done.send(());
        }
        self.done.is_some()
    }
}

/// The queued call of a future. Dropping it withdraws the call.
struct Queued<'q, T> {
    queue: &'q Queue<T>,
    ticket: Ticket,
}

impl<T> Drop for Queued<'_, T> {
    fn drop(&mut self) {
        self.queue.withdraw(self.ticket);
    }
}

impl<M: Machine> Handle<M> {
    pub(super) fn new(
        messages: SyncSender<Option<Event<M>>>,
        events: Arc<Queue<Event<M>>>,
        first_request: u64,
        counters: Arc<Counters>,
    ) -> Handle<M> {
        let next_request = Arc::new(AtomicU64::new(first_request));
        Handle { messages, events, next_request, counters }
    }

    /// Sends a request to the machine. The returned receiver gets the response. It is disconnected
    /// if the machine stops without a response, or when 65,536 later requests are open.
    ///
    /// # Errors
    ///
    /// [`Stopped`] if the machine has stopped.
    pub fn request(&self, request: M::Request) -> Result<Receiver<M::Response>, Stopped> {
        let (reply, response) = Reply::to_thread();
        self.put(Event::Request { id: self.next_id(), request, reply })?;
        Ok(response)
    }

    /// Sends a request to the machine, and returns the response. See [async code](Self#async-code).
    ///
    /// # Errors
    ///
    /// If the machine stops without a response, or when 65,536 later requests are open.
    pub async fn request_async(&self, request: M::Request) -> Result<M::Response, RequestError> {
        let (reply, response) = Reply::to_task();
        self.call(Event::Request { id: self.next_id(), request, reply }, response).await
    }

    /// Calls `inspect` with the machine between two steps, and returns the result.
    ///
    /// # Errors
    ///
    /// [`Stopped`] if the machine has stopped.
    pub fn inspect<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&M) -> T + Send + 'static,
    ) -> Result<T, Stopped> {
        let (reply, result) = Reply::to_thread();
        self.put(Event::Inspect(Box::new(move |machine| reply.send(inspect(machine)))))?;
        result.recv().map_err(|_| Stopped)
    }

    /// Like [`inspect`](Self::inspect), for [async code](Self#async-code).
    ///
    /// # Errors
    ///
    /// [`Stopped`] if the machine has stopped.
    pub async fn inspect_async<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&M) -> T + Send + 'static,
    ) -> Result<T, Stopped> {
        let (reply, result) = Reply::to_task();
        let event = Event::Inspect(Box::new(move |machine| reply.send(inspect(machine))));
        self.call(event, result).await.map_err(|_| Stopped)
    }

    /// Waits until the machine meets a condition. Checks it now, and after each step with all its
    /// effects. Returns false after `timeout`.
    ///
    /// # Errors
    ///
    /// [`Stopped`] if the machine has stopped.
    pub fn wait_until(
        &self,
        timeout: Duration,
        condition: impl FnMut(&M) -> bool + Send + 'static,
    ) -> Result<bool, Stopped> {
        let (done, met) = Reply::to_thread();
        let (watcher, _alive) = Watcher::new(condition, done);
        self.put(Event::Watch(watcher))?;
        match met.recv_timeout(timeout) {
            Ok(()) => Ok(true),
            Err(RecvTimeoutError::Timeout) => Ok(false),
            Err(RecvTimeoutError::Disconnected) => Err(Stopped),
        }
    }

    /// Like [`wait_until`](Self::wait_until) without a timeout, for [async code](Self#async-code).
    ///
    /// # Errors
    ///
    /// [`Stopped`] if the machine has stopped.
    pub async fn wait_until_async(
        &self,
        condition: impl FnMut(&M) -> bool + Send + 'static,
    ) -> Result<(), Stopped> {
        let (done, met) = Reply::to_task();
        let (watcher, _alive) = Watcher::new(condition, done);
        self.call(Event::Watch(watcher), met).await.map_err(|_| Stopped)
    }

    /// Counters of messages and connections since the start.
    pub fn traffic(&self) -> Traffic {
        self.counters.read()
    }

    pub(super) fn counters(&self) -> &Counters {
        &self.counters
    }

    /// Queues a message for the machine. Blocks while the queue is full.
    pub(super) fn deliver(&self, from: NodeId, message: M::Message) -> Result<(), Stopped> {
        self.messages.send(Some(Event::Message { from, message })).map_err(|_| Stopped)
    }

    /// Queues a message for the machine. Returns false if the queue is full.
    pub(super) fn try_deliver(&self, from: NodeId, message: M::Message) -> bool {
        self.messages.try_send(Some(Event::Message { from, message })).is_ok()
    }

    pub(super) fn stop(&self) {
        // The machine may have stopped by itself.
        let _ = self.put(Event::Stop);
    }

    fn next_id(&self) -> RequestId {
        RequestId(self.next_request.fetch_add(1, Ordering::Relaxed))
    }

    /// Queues an event. Blocks while the queue is full.
    fn put(&self, event: Event<M>) -> Result<(), Stopped> {
        self.events.wait_for_room(self.push(event)?)
    }

    /// Queues an event, and waits for its answer.
    async fn call<T>(&self, event: Event<M>, answer: Answer<T>) -> Result<T, RequestError> {
        let _queued = Queued { queue: &self.events, ticket: self.push(event)? };
        answer.await
    }

    fn push(&self, event: Event<M>) -> Result<Ticket, Stopped> {
        let ticket = self.events.push(event)?;
        // Wakes the machine's thread, which waits for messages. With a full queue it is awake.
        let _ = self.messages.try_send(None);
        Ok(ticket)
    }
}

impl<M: Machine> Clone for Handle<M> {
    fn clone(&self) -> Self {
        Handle {
            messages: self.messages.clone(),
            events: self.events.clone(),
            next_request: self.next_request.clone(),
            counters: self.counters.clone(),
        }
    }
}
