//! Takes over the tasks that a node spawns.
//!
//! Before `main`, the function `poll` of each table is replaced. At its first turn, a task gets a table of its own, beside
//! which lies its [`Task`]. A task of the test itself gets a copy of its original table, and runs as if nothing had happened.

use std::ptr::null_mut;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::AtomicPtr;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Wake, Waker};

use super::layout::{self, Function, Header, Layout, Table};
use super::list::Task;
use super::turns::{Turn, lower_budget, wake_after_others};
use crate::node::access::with;

/// Set before statics are copied, so all nodes have the same value.
static LAYOUT: AtomicPtr<Option<Layout>> = AtomicPtr::new(null_mut());

/// Called before `main` begins, and before statics are copied.
pub(crate) fn prepare() {
    LAYOUT.store(Box::into_raw(Box::default()), Relaxed);
}

/// Replaces the functions, if the layout is known. The probe changes statics of tokio, which must be copied first.
///
/// # Safety
///
/// Called once after [`prepare`], while no other thread runs.
pub(crate) unsafe fn take_over() {
    // SAFETY: the caller's. The new function passes each call on.
    unsafe {
        let slot = &mut *LAYOUT.load(Relaxed);
        *slot = Layout::find();
        let tables = slot.iter().flat_map(|layout| &layout.tables);
        // It fails only where `/proc/self/mem` cannot be written, and no node runs there.
        let _ = layout::overwrite(tables.map(|(at, _)| (*at, first_poll as Function as usize)));
    }
}

pub(super) fn layout() -> Option<&'static Layout> {
    // SAFETY: it is never freed, and does not change after the start of `main`.
    unsafe { LAYOUT.load(Relaxed).as_ref()?.as_ref() }
}

/// False if the tasks of this version of tokio cannot be followed.
pub fn knows_tokio() -> bool {
    layout().is_some()
}

/// The table of one task of a node.
#[repr(C)]
struct Adopted {
    table: Table,
    original: &'static Table,
    task: Rc<Task>,
}

/// # Safety
///
/// The task is alive and [`Adopted`]. The reference ends before the task is freed.
#[inline(always)]
unsafe fn adopted<'t>(header: *mut Header) -> &'t Adopted {
    // SAFETY: the caller's.
    unsafe { &*(*header).table.cast() }
}

/// The task with this header, if it belongs to a node.
///
/// # Safety
///
/// It is alive as long as the reference.
pub(super) unsafe fn task_of<'t>(header: *mut Header) -> Option<&'t Task> {
    // SAFETY: the caller's. Only adopted tasks have this function.
    unsafe {
        let is_adopted = (*(*header).table).free as usize == free as Function as usize;
        is_adopted.then(|| &*adopted(header).task)
    }
}

unsafe fn first_poll(header: *mut Header) {
    let layout = layout().expect("it has replaced this function");
    // SAFETY: the runtime passes a live task. Real threads may read its table meanwhile, and either one is right for them.
    unsafe {
        if let Some(original) = layout.original((*header).table) {
            let own = if (*header).scheduler == 0 { None } else { adopt(header, original, layout) };
            let table = own.unwrap_or(original).cast_mut();
            AtomicPtr::from_ptr((&raw mut (*header).table).cast()).store(table, Relaxed);
        }
        ((*(*header).table).poll)(header);
    }
}

/// Adds a task to the calling node, if there is one. Returns its new table.
///
/// # Safety
///
/// The task is alive, and has this table.
unsafe fn adopt(
    header: *mut Header,
    original: &'static Table,
    layout: &Layout,
) -> Option<*const Table> {
    with(|state| {
        // SAFETY: the caller's. The list never drops this waker, and forgets it when the task is freed.
        let (waker, entries) =
            unsafe { (Waker::new(header.cast(), layout.waker), layout::entries(header, original)) };
        let task = state.tasks.add(state.own.addr(), waker, entries, false);
        let mut table = *original;
        (table.poll, table.schedule, table.free) = (poll, schedule, free);
        Box::into_raw(Box::new(Adopted { table, original, task })).cast_const().cast()
    })
}

unsafe fn poll(header: *mut Header) {
    // SAFETY: the runtime passes a live task with the reference of its queue, and each branch hands that on at most once.
    unsafe {
        let Adopted { original, task, .. } = adopted(header);
        match task.offer_turn() {
            Turn::Take => take_turn(header),
            Turn::TakeWithBudget(operations) => {
                lower_budget(operations);
                take_turn(header);
            }
            Turn::TakeAndWake => {
                let waker = task.waker.borrow().as_deref().cloned();
                take_turn(header);
                waker.into_iter().for_each(Waker::wake);
            }
            Turn::Requeue => (original.schedule)(header),
            Turn::Yield => wake_after_others(&Arc::new(Unqueued(header.addr())).into()),
            Turn::Inspect => {
                (original.poll)(header);
                if layout::is_complete(header) {
                    task.note_end();
                }
            }
            Turn::Refuse => {}
        }
    }
}

/// Polls a task, which may free it.
///
/// # Safety
///
/// The task is alive and [`Adopted`], and the caller hands on the reference of its queue.
#[inline(always)]
unsafe fn take_turn(header: *mut Header) {
    // SAFETY: the caller's.
    unsafe {
        let Adopted { original, task, .. } = adopted(header);
        let common = task.common.clone();
        common.is_polling.set(true);
        (original.poll)(header);
        common.is_polling.set(false);
    }
}

unsafe fn schedule(header: *mut Header) {
    // SAFETY: a waker passes a live task.
    unsafe {
        let Adopted { original, task, .. } = adopted(header);
        if task.may_be_woken() {
            (original.schedule)(header);
        }
    }
}

unsafe fn free(header: *mut Header) {
    // SAFETY: this is the last use of the task, whose table `adopt` has made of such a box.
    unsafe {
        // An inspection reads the task after its poll.
        if adopted(header).task.common.is_inspected.get() {
            return;
        }
        let own = Box::from_raw((*header).table.cast::<Adopted>().cast_mut());
        (*header).table = own.original;
        own.task.waker.take();
        (own.original.free)(header);
    }
}

/// The address of a ready task that is in no queue. It returns to its queue when the runtime uses or drops this waker.
struct Unqueued(usize);

impl Wake for Unqueued {
    fn wake(self: Arc<Self>) {
        drop(self);
    }
}

impl Drop for Unqueued {
    fn drop(&mut self) {
        // SAFETY: it has the reference of the queue, which keeps the task alive.
        unsafe { schedule(self.0 as *mut Header) };
    }
}
