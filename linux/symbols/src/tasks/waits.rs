//! Finds the places at which tasks wait.
//!
//! A waiting task has no stack. So it is polled once more, and the stack is taken wherever a future clones its waker. A
//! future skips that if it has an equal waker already, so all wakers in the heap first get a copy of their table.

use std::mem::{ManuallyDrop, transmute};
use std::ptr::from_ref;
use std::task::{RawWaker, RawWakerVTable, Waker};

use super::layout::{Layout, overwrite};
use super::list::WaitingTask;
use super::spawned::{layout, task_of};
use crate::memory::heap;
use crate::process::Process;

/// The four functions of a waker. Their order is private to the standard library.
type Words = [usize; 4];

type Cloner = unsafe fn(*const ()) -> RawWaker;

impl Process {
    /// Polls each task once more, and returns those that have not ended before. It leaves out the tasks of a blocked thread.
    ///
    /// The polls run code of the program, so the process must never run again.
    #[doc(hidden)]
    pub fn end_with_waiting_tasks(&self) -> Vec<WaitingTask> {
        let mut process = ManuallyDrop::new(Process(self.0));
        let (all, common) = (process.tasks().all.clone(), process.tasks().common.clone());
        // Only then does it use the heap, and no other real thread uses wakers.
        let Some(layout) = layout().filter(|_| self.has_own_statics() && !all.is_empty()) else {
            return Vec::new();
        };
        common.is_inspected.set(true);
        let woken = all.clone();
        process.call(move || {
            for task in &woken {
                task.waker.borrow().iter().for_each(|waker| waker.wake_by_ref());
            }
        });
        // SAFETY: no node runs, and the process has no other thread.
        unsafe { while_clones_are_noted(layout, || run_without_faults(&mut process)) };
        let inspected = all.iter().filter_map(|task| Some((task, task.inspected.take()?)));
        Vec::from_iter(inspected.map(|(task, inspected)| WaitingTask {
            task: task.number,
            entries: task.entries,
            stacks: inspected.stacks,
            has_ended: inspected.has_ended,
        }))
    }
}

fn run_without_faults(process: &mut Process) {
    while process.run().is_ok()
        && (process.decide_fault(|_| None) || process.kernel().decide_call(&mut |_| None))
    {}
}

/// # Safety
///
/// No node runs, and the process has no other thread.
unsafe fn while_clones_are_noted(layout: &Layout, work: impl FnOnce()) {
    let noting = RawWakerVTable::new(clone_and_note, |_| (), |_| (), |_| ());
    // SAFETY: the caller's. The copy has the same functions as the original, and the new function calls the old one.
    unsafe {
        let noting = transmute::<RawWakerVTable, Words>(noting);
        let new = clone_and_note as Cloner as usize;
        let position = noting.iter().position(|it| *it == new).expect("a waker can be cloned");
        let (table, copy) = (from_ref(layout.waker).addr(), &layout.copy_of_waker);
        let old = transmute::<RawWakerVTable, Words>(*copy)[position];
        heap::replace_words(table, from_ref(copy).addr());
        let slot = table + position * size_of::<usize>();
        if overwrite([(slot, new)]).is_ok() {
            work();
            // A process that is rewound keeps its constants.
            overwrite([(slot, old)]).expect("it has been written before");
        }
    }
}

unsafe fn clone_and_note(header: *const ()) -> RawWaker {
    let layout = layout().expect("it has replaced this function");
    // SAFETY: the data of such a waker is a live task.
    unsafe {
        if let Some(task) = task_of(header.cast_mut().cast()) {
            task.note_stack();
        }
        let original = ManuallyDrop::new(Waker::new(header, &layout.copy_of_waker));
        std::mem::forget((*original).clone());
    }
    RawWaker::new(header, layout.waker)
}
