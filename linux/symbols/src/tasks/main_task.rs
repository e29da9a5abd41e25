//! Lets the future of `block_on`, which tokio does not treat as a task, count as one.

use std::future::poll_fn;
use std::mem::ManuallyDrop;
use std::pin::Pin;
use std::ptr::null;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, RawWaker, RawWakerVTable, Wake, Waker};

use super::list::{MainOrder, Task};
use super::turns::{Turn, wake_after_others};
use crate::node::access::with;

/// Runs the main future of a node as its [main task](crate::internal::MAIN_TASK). Its caller must be `block_on`, whose waker
/// never changes.
pub fn main_task<F: Future>(
    mut future: Pin<&mut F>,
    order: MainOrder,
) -> impl Future<Output = F::Output> {
    let mut main = None;
    poll_fn(move |context| {
        let Some(main) = main.get_or_insert_with(|| Main::new(context.waker(), order)) else {
            return future.as_mut().poll(context);
        };
        let mut output = Poll::Pending;
        let has_ended = main.poll(&mut |context| {
            output = future.as_mut().poll(context);
            output.is_ready()
        });
        if has_ended { output } else { Poll::Pending }
    })
}

/// Passes wake-ups on to the runtime.
struct Relay {
    task: Rc<Task>,
    runtime: Waker,
    /// A `LocalSet` also polls its future whenever one of its tasks is ready. Those polls are no turns.
    is_woken: AtomicBool,
    /// A spawned task has woken it.
    is_woken_by_task: AtomicBool,
}

// SAFETY: the threads of all nodes take turns on one real thread.
unsafe impl Send for Relay {}
// SAFETY: as above.
unsafe impl Sync for Relay {}

impl Wake for Relay {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.task.may_be_woken() {
            self.is_woken.store(true, Relaxed);
            if self.task.common.is_polling.get() {
                self.is_woken_by_task.store(true, Relaxed);
            }
            self.runtime.wake_by_ref();
        }
    }
}

struct Main {
    relay: Arc<Relay>,
    waker: Waker,
    order: MainOrder,
}

impl Main {
    /// `None` outside of a node.
    fn new(runtime: &Waker, order: MainOrder) -> Option<Main> {
        let runtime = runtime.clone();
        with(|state| {
            let task = state.tasks.add(state.own.addr(), Waker::noop().clone(), [0; 2], true);
            let (is_woken, is_woken_by_task) = (AtomicBool::new(true), AtomicBool::new(false));
            let relay = Arc::new(Relay { task, runtime, is_woken, is_woken_by_task });
            let waker = Waker::from(relay.clone());
            relay.task.waker.replace(Some(ManuallyDrop::new(waker.clone())));
            Main { relay, waker, order }
        })
    }

    /// Calls `poll`, which returns true at the end of the future, unless the task must wait. Returns true if the runtime
    /// must end.
    #[inline(never)]
    fn poll(&self, poll: &mut dyn FnMut(&mut Context<'_>) -> bool) -> bool {
        let Relay { task, is_woken, .. } = &*self.relay;
        let is_offer = is_woken.swap(false, Relaxed)
            || task.waiting.get().is_some()
            || task.common.is_inspected.get();
        let turn = match is_offer {
            true if self.lets_others_run() => Turn::Yield,
            true => task.offer_turn(),
            false => Turn::Take,
        };
        match turn {
            Turn::Take | Turn::TakeWithBudget(_) | Turn::TakeAndWake => {
                return poll(&mut Context::from_waker(&self.waker));
            }
            Turn::Requeue => self.waker.wake_by_ref(),
            Turn::Yield => wake_after_others(&self.waker),
            Turn::Inspect => {
                // SAFETY: the task outlives this waker, and its clones have no data.
                let waker = unsafe { Waker::new(Rc::as_ptr(task).cast(), &NOTING) };
                if poll(&mut Context::from_waker(&waker)) {
                    task.note_end();
                }
            }
            Turn::Refuse => {}
        }
        false
    }

    /// True if the task must yield, since a fault may have left other tasks behind. It yields until a whole round has no fault.
    #[inline]
    fn lets_others_run(&self) -> bool {
        let Relay { task, is_woken_by_task, .. } = &*self.relay;
        let may_overtake = is_woken_by_task.swap(false, Relaxed)
            || self.order == MainOrder::Any
            || task.waiting.get().is_some()
            || task.common.is_inspected.get();
        !may_overtake && task.common.has_disturbed.take()
    }
}

impl Drop for Main {
    fn drop(&mut self) {
        drop(self.relay.task.waker.take().map(ManuallyDrop::into_inner));
    }
}

/// A waker that notes the stack of each place at which it is cloned, and wakes nothing.
static NOTING: RawWakerVTable = RawWakerVTable::new(clone_and_note, |_| (), |_| (), |_| ());

unsafe fn clone_and_note(task: *const ()) -> RawWaker {
    // SAFETY: the data is null or a live task.
    if let Some(task) = unsafe { task.cast::<Task>().as_ref() } {
        task.note_stack();
    }
    RawWaker::new(null(), &NOTING)
}
