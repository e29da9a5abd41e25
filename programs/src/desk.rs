//! Passes requests to the function of a client, and its answers back.
//!
//! A node has its own statics at the addresses of the test's. So a reference into a static would show another value on
//! the other side. Both sides hash each request and answer, and the run fails if they disagree.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::hash::Hash;
use std::task::{Poll, Waker};

use stormglass_machine::RequestId;
use stormglass_machine::internal::hash_of;

use crate::cancellation::Cancellation;

/// A request that the program has not taken yet.
struct Queued<Q> {
    id: RequestId,
    request: Q,
    /// Its hash in the simulation.
    hash: u64,
    cancellation: Option<Cancellation>,
}

/// The place where the simulation leaves requests for a program, and the program its answers.
pub(crate) struct Desk<Q, A> {
    requests: RefCell<VecDeque<Queued<Q>>>,
    /// The requests whose calls may still be cancelled.
    pub(crate) cancellable: RefCell<Vec<RequestId>>,
    /// The requests whose calls were cancelled, until the simulation learns of it.
    pub(crate) abandoned: RefCell<Vec<RequestId>>,
    pub(crate) answers: RefCell<Vec<(RequestId, A)>>,
    /// The hashes of a function's answers in its node.
    hashes: RefCell<Vec<u64>>,
    pub(crate) waiting: RefCell<Option<Waker>>,
}

/// The message for a request or an answer whose hash has changed.
fn has_changed(what: &str) -> String {
    format!(
        "{what} differs between the test and the client's node, which has its own statics. It must not refer to a \
         static that can change, such as a `OnceLock`: pass a copy of the value"
    )
}

impl<Q, A> Desk<Q, A> {
    pub(crate) fn new() -> Self {
        Desk {
            requests: RefCell::default(),
            cancellable: RefCell::default(),
            abandoned: RefCell::default(),
            answers: RefCell::default(),
            hashes: RefCell::default(),
            waiting: RefCell::default(),
        }
    }

    /// Gives a request up. False if it has an answer, or if the fault phase is over.
    pub(crate) fn give_up(&self, id: RequestId) -> bool {
        let is_cancellable = self.cancellable.borrow().contains(&id);
        self.abandoned.borrow_mut().extend(is_cancellable.then_some(id));
        is_cancellable
    }
}

impl<Q: Hash, A: Hash> Desk<Q, A> {
    pub(crate) fn leave(&self, id: RequestId, request: Q, cancellation: Option<Cancellation>) {
        let hash = hash_of(&request);
        self.requests.borrow_mut().push_back(Queued { id, request, hash, cancellation });
        self.cancellable.borrow_mut().extend(cancellation.map(|_| id));
    }

    /// Waits for the next request.
    pub(crate) async fn next(&self) -> (RequestId, Q, Option<Cancellation>) {
        let Queued { id, request, hash, cancellation } =
            poll_fn(|context| match self.requests.borrow_mut().pop_front() {
                Some(request) => Poll::Ready(request),
                None => {
                    self.waiting.replace(Some(context.waker().clone()));
                    Poll::Pending
                }
            })
            .await;
        assert!(hash_of(&request) == hash, "{}", has_changed("a request"));
        (id, request, cancellation)
    }

    pub(crate) fn answer(&self, id: RequestId, answer: A) {
        let hash = hash_of(&answer);
        self.cancellable.borrow_mut().retain(|it| *it != id);
        self.hashes.borrow_mut().push(hash);
        self.answers.borrow_mut().push((id, answer));
    }

    /// Checks that the simulation sees the new answers as the node has.
    pub(crate) fn check_answers(&self) -> Result<(), String> {
        let (answers, mut hashes) = (self.answers.borrow(), self.hashes.borrow_mut());
        if hashes.is_empty() {
            return Ok(());
        }
        let mut pairs = answers.iter().zip(hashes.drain(..));
        let are_same = pairs.all(|((_, answer), hash)| hash_of(answer) == hash);
        are_same.then_some(()).ok_or_else(|| has_changed("an answer"))
    }
}
