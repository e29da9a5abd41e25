//! Passes requests to the function of a client, and its answers back.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::task::{Poll, Waker};

use stormglass_machine::RequestId;

/// The place where the simulation leaves requests for a program, and the program its answers.
pub(crate) struct Desk<Q, A> {
    pub(crate) requests: RefCell<VecDeque<(RequestId, Q)>>,
    pub(crate) answers: RefCell<Vec<(RequestId, A)>>,
    pub(crate) waiting: RefCell<Option<Waker>>,
}

impl<Q, A> Desk<Q, A> {
    pub(crate) fn new() -> Self {
        Desk {
            requests: RefCell::default(),
            answers: RefCell::default(),
            waiting: RefCell::default(),
        }
    }

    /// Waits for the next request.
    pub(crate) async fn next(&self) -> (RequestId, Q) {
        poll_fn(|context| match self.requests.borrow_mut().pop_front() {
            Some(request) => Poll::Ready(request),
            None => {
                self.waiting.replace(Some(context.waker().clone()));
                Poll::Pending
            }
        })
        .await
    }

    pub(crate) fn answer(&self, id: RequestId, answer: A) {
        self.answers.borrow_mut().push((id, answer));
    }
}
