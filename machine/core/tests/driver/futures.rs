//! The async calls of the handle, without a runtime and on tokio.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::task::{Context, Poll, Wake, Waker};

use stormglass_machine::driver::{Handle, RequestError, Running, Stopped};
use stormglass_machine::{Env, Input, Kind, Machine};
use tempfile::TempDir;

use crate::cluster::{DEADLINE, bind};

/// More calls than the queue has room for.
const BURST: u64 = 3_000;

/// Collects numbers.
#[derive(Default)]
struct List(Vec<u64>);

#[derive(Clone, Hash, Debug, Kind)]
enum Request {
    /// Responds with the new length.
    Push(u64),
    /// Never responds.
    Ignore,
    Panic,
}

impl Machine for List {
    type Message = ();
    type Request = Request;
    type Response = u64;
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let Input::Request { id, request } = input else { return };
        match request {
            Request::Push(number) => {
                self.0.push(number);
                env.respond(id, self.0.len() as u64);
            }
            Request::Ignore => {}
            Request::Panic => panic!("the machine gives up"),
        }
    }

    fn state(&self) -> &'static str {
        "Listing"
    }
}

fn start() -> (TempDir, Running<List>, Handle<List>) {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let node = bind(&folder, 0).start(List::default()).expect("the node starts");
    let handle = node.handle().clone();
    (folder, node, handle)
}

struct Signal(Sender<()>);

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        let _ = self.0.send(());
    }
}

/// A future that has been polled once, and is polled again only after a wake-up.
struct Task<'f, T> {
    future: Pin<Box<dyn Future<Output = T> + Send + 'f>>,
    signal: Arc<Signal>,
    woken: Receiver<()>,
    latest: Poll<T>,
}

impl<'f, T> Task<'f, T> {
    fn start(future: impl Future<Output = T> + Send + 'f) -> Self {
        let (sender, woken) = mpsc::channel();
        let signal = Arc::new(Signal(sender));
        let mut task = Task { future: Box::pin(future), signal, woken, latest: Poll::Pending };
        task.poll();
        task
    }

    fn poll(&mut self) {
        let waker = Waker::from(self.signal.clone());
        self.latest = self.future.as_mut().poll(&mut Context::from_waker(&waker));
    }

    fn finish(mut self) -> T {
        loop {
            if let Poll::Ready(result) = self.latest {
                return result;
            }
            self.woken.recv_timeout(DEADLINE).expect("the driver wakes the task");
            self.poll();
        }
    }
}

/// Blocks the machine's thread until the result is dropped.
fn block(handle: &Handle<List>) -> Sender<()> {
    let (begin, begun) = mpsc::channel();
    let (end, ended) = mpsc::channel();
    let _task = Task::start(handle.inspect_async(move |_| {
        begin.send(()).expect("the test waits");
        ended.recv().expect_err("the test drops the sender");
    }));
    begun.recv_timeout(DEADLINE).expect("the machine is inspected");
    end
}

fn numbers(handle: &Handle<List>) -> Vec<u64> {
    Task::start(handle.inspect_async(|list| list.0.clone())).finish().expect("the node runs")
}

#[test]
fn a_full_queue_blocks_no_task_and_keeps_the_order() {
    let (_folder, _node, handle) = start();
    let blocked = block(&handle);
    handle.request(Request::Push(0)).expect("the node runs");
    let push = |number| Task::start(handle.request_async(Request::Push(number)));
    let tasks = Vec::from_iter((1..BURST).map(push));
    drop(blocked);
    for (task, length) in tasks.into_iter().zip(2..) {
        assert_eq!(task.finish(), Ok(length));
    }
    assert_eq!(numbers(&handle), Vec::from_iter(0..BURST));
}

#[test]
fn dropping_a_future_withdraws_its_queued_request() {
    let (_folder, _node, handle) = start();
    let blocked = block(&handle);
    let [first, second, third] =
        [1, 2, 3].map(|number| Task::start(handle.request_async(Request::Push(number))));
    drop(second);
    drop(blocked);
    assert_eq!([first.finish(), third.finish()], [Ok(1), Ok(2)]);
    assert_eq!(numbers(&handle), [1, 3]);
}

#[test]
fn a_dropped_future_leaves_no_waker_and_no_condition() {
    let (_folder, _node, handle) = start();
    let captured = Arc::new(());
    let condition = Arc::downgrade(&captured);
    let waiting = Task::start(handle.wait_until_async(move |_| Arc::strong_count(&captured) > 1));
    let open = Task::start(handle.request_async(Request::Ignore));
    handle.inspect(|_| ()).expect("the node runs");
    let waker = Arc::downgrade(&open.signal);
    assert_eq!((waker.strong_count(), condition.strong_count()), (2, 1));

    drop((waiting, open));
    handle.request(Request::Push(1)).expect("the node runs");
    assert_eq!(numbers(&handle), [1]);
    assert_eq!((waker.strong_count(), condition.strong_count()), (0, 0));
}

#[test]
fn the_latest_waker_is_woken() {
    let (_folder, _node, handle) = start();
    let mut future = Box::pin(handle.wait_until_async(|list| list.0 == [7]));
    assert!(future.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
    let moved = Task::start(future);
    handle.request(Request::Push(7)).expect("the node runs");
    assert_eq!(moved.finish(), Ok(()));
}

#[test]
fn a_stop_ends_open_and_later_calls() {
    let (_folder, node, handle) = start();
    let open = Task::start(handle.request_async(Request::Ignore));
    let waiting = Task::start(handle.wait_until_async(|_| false));
    node.stop().expect("the node stops cleanly");
    assert_eq!(open.finish(), Err(RequestError::Stopped));
    assert_eq!(waiting.finish(), Err(Stopped));

    let later = Task::start(handle.request_async(Request::Push(1)));
    assert_eq!(later.finish(), Err(RequestError::Stopped));
    assert_eq!(Task::start(handle.inspect_async(|_| ())).finish(), Err(Stopped));
    assert_eq!(Task::start(handle.wait_until_async(|_| true)).finish(), Err(Stopped));
}

#[test]
fn a_panic_ends_the_queued_calls() {
    let (_folder, _node, handle) = start();
    let blocked = block(&handle);
    let requests = [Request::Panic].into_iter().chain((0..BURST).map(Request::Push));
    let tasks = Vec::from_iter(requests.map(|request| Task::start(handle.request_async(request))));
    drop(blocked);
    for task in tasks {
        assert_eq!(task.finish(), Err(RequestError::Stopped));
    }
}

#[test]
fn the_oldest_of_too_many_open_requests_is_evicted() {
    let (_folder, _node, handle) = start();
    let oldest = Task::start(handle.request_async(Request::Ignore));
    for _ in 0..65_536 {
        handle.request(Request::Ignore).expect("the node runs");
    }
    assert_eq!(oldest.finish(), Err(RequestError::Evicted));
}

#[test]
fn tasks_share_one_thread_of_tokio() {
    let (_folder, _node, handle) = start();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build();
    let all = async {
        for number in 0..BURST {
            let handle = handle.clone();
            tokio::spawn(async move { handle.request_async(Request::Push(number)).await });
        }
        // The tasks above run only while this one waits.
        handle.wait_until_async(|list| list.0.len() as u64 == BURST).await?;
        handle.request_async(Request::Push(BURST)).await
    };
    let runtime = runtime.expect("the runtime starts");
    let length = runtime.block_on(async { tokio::time::timeout(DEADLINE, all).await });
    assert_eq!(length, Ok(Ok(BURST + 1)));
}
