//! The result of a call, on its way from the machine's thread to a thread or an async task.

use alloc::sync::Arc;
use core::pin::Pin;
use core::task::{Context, Poll, Waker};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::RequestError;

/// Sends one result. Dropping it tells the caller that the machine has stopped.
pub enum Reply<T> {
    Thread(Sender<T>),
    Task(Promise<T>),
}

/// The sending end of an [`Answer`].
pub struct Promise<T>(Arc<Mutex<Slot<T>>>);

/// The future of a result.
pub struct Answer<T>(Arc<Mutex<Slot<T>>>);

struct Slot<T> {
    result: Option<Result<T, RequestError>>,
    /// Whether the promise has been dropped.
    ended: bool,
    waker: Option<Waker>,
}

impl<T> Reply<T> {
    pub fn to_thread() -> (Reply<T>, Receiver<T>) {
        let (sender, receiver) = mpsc::channel();
        (Reply::Thread(sender), receiver)
    }

    pub fn to_task() -> (Reply<T>, Answer<T>) {
        let slot = Arc::new(Mutex::new(Slot { result: None, ended: false, waker: None }));
        (Reply::Task(Promise(slot.clone())), Answer(slot))
    }

    /// Sends the result, which is lost if the caller has stopped waiting.
    pub fn send(self, result: T) {
        match self {
            Reply::Thread(sender) => drop(sender.send(result)),
            Reply::Task(promise) => lock(&promise.0).result = Some(Ok(result)),
        }
    }

    /// Tells the caller that too many later requests are open.
    pub fn evict(self) {
        if let Reply::Task(promise) = self {
            lock(&promise.0).result = Some(Err(RequestError::Evicted));
        }
    }
}

impl<T> Drop for Promise<T> {
    fn drop(&mut self) {
        let mut slot = lock(&self.0);
        slot.ended = true;
        let waker = slot.waker.take();
        // An executor may poll the task within `wake`.
        drop(slot);
        if let Some(waker) = waker {
            waker.wake();
        }
    }
}

impl<T> Future for Answer<T> {
    type Output = Result<T, RequestError>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let mut slot = lock(&self.0);
        if slot.ended {
            return Poll::Ready(slot.result.take().unwrap_or(Err(RequestError::Stopped)));
        }
        slot.waker = Some(context.waker().clone());
        Poll::Pending
    }
}

impl<T> Drop for Answer<T> {
    fn drop(&mut self) {
        // The waker would keep its task in memory as long as the request is open.
        let waker = lock(&self.0).waker.take();
        drop(waker);
    }
}

fn lock<T>(slot: &Mutex<Slot<T>>) -> MutexGuard<'_, Slot<T>> {
    slot.lock().unwrap_or_else(PoisonError::into_inner)
}
