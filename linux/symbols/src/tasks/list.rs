//! The tasks of a node.
#![cfg_attr(not(target_arch = "x86_64"), expect(dead_code, reason = "no function runs there"))]

use std::cell::{Cell, RefCell};
use std::mem::ManuallyDrop;
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Waker;

/// The number of the future that [`main_task`](crate::internal::main_task) has wrapped. Spawned tasks count from 1.
pub const MAIN_TASK: u32 = 0;

/// The [call](crate::Ended::Escaped) of a node that wakes a task of another one.
pub const FOREIGN_WAKE: &str = "a wake-up of another node's task";

/// A way in which tokio may treat a poll of a task, and seldom does. The main task gets only delays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disturbance {
    /// The task first waits for so many polls of other tasks.
    Delay(u32),
    /// Its cooperative budget has only so many operations left. The next one returns `Pending`, even if it is ready.
    LowBudget(u32),
    /// A further poll follows, although nothing has woken the task.
    SpuriousPoll,
}

/// A disturbance of one poll.
#[derive(Clone, Copy, Debug)]
pub struct Fault {
    /// Number of the task's earlier [polls](Polls).
    pub poll: u32,
    /// The change.
    pub disturbance: Disturbance,
}

/// Gets the number of a task, and the [numbers](Polls) from its first poll to its coming one. Returns its next fault.
pub type Plan = Box<dyn FnMut(u32, RangeInclusive<u32>) -> Option<Fault>>;

/// The order of the main task and the tasks that a fault has left behind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum MainOrder {
    /// The main task may overtake them.
    Any,
    /// It overtakes them only if a task has woken it. After `yield_now`, a timer or a socket, it lets them run first.
    /// That needs a runtime with one thread.
    Last,
}

/// Number of the polls of a node's former tasks, by the numbers of those tasks. After a restart, a task continues the count
/// of the one that has had its number.
#[derive(Clone, Default)]
pub struct Polls(Arc<Mutex<Vec<u32>>>);

impl Polls {
    fn all(&self) -> MutexGuard<'_, Vec<u32>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn of(&self, task: u32) -> u32 {
        self.all().get(task as usize).copied().unwrap_or(0)
    }

    fn keep(&self, task: &Task) {
        let (mut all, position) = (self.all(), task.number as usize);
        if all.len() <= position {
            all.resize(position + 1, 0);
        }
        // A delay that has begun has its poll in the log already.
        all[position] = task.polls.get() + u32::from(task.waiting.get().is_some());
    }
}

/// Addresses in the file of the executable from which a task's future may be polled, the likeliest first. Unknown ones are 0.
pub type Entries = [u64; 2];

/// A fault that has begun.
#[derive(Clone, Copy, Debug)]
pub struct Disturbed {
    /// The number of the task.
    pub task: u32,
    /// Its fault.
    pub fault: Fault,
    /// The task has not run yet.
    pub is_new: bool,
    /// Its code.
    pub entries: Entries,
}

/// A task after the end of a run.
#[derive(Debug)]
pub struct WaitingTask {
    /// Its number.
    pub task: u32,
    /// Its code.
    pub entries: Entries,
    /// The stack of each place at which it has left its waker: addresses in the file, the innermost first.
    pub stacks: Vec<Vec<u64>>,
    /// One more poll has completed it.
    pub has_ended: bool,
}

/// The data that the tasks of a node share. It outlives the node.
#[derive(Default)]
pub(super) struct Common {
    /// Number of all their polls.
    pub(super) turns: Cell<u64>,
    pub(super) has_node_ended: Cell<bool>,
    /// A spawned task is in its poll.
    pub(super) is_polling: Cell<bool>,
    /// A fault has disturbed a spawned task, since the main task has last [let the others run](MainOrder::Last).
    pub(super) has_disturbed: Cell<bool>,
    /// The run is over, and each task is polled only for its stacks.
    pub(super) is_inspected: Cell<bool>,
}

/// The progress of a delay.
#[derive(Clone, Copy)]
pub(super) struct Waiting {
    /// The value of [`Common::turns`] at which it ends.
    pub(super) until: u64,
    /// The value at the last time that the runtime has offered the task a turn.
    pub(super) seen: Option<u64>,
    /// Number of the offers in a row between which no other task has run.
    pub(super) idle: u8,
}

/// The results of a task's poll after the end of a run.
#[derive(Default)]
pub(super) struct Inspected {
    /// The stack of the runtime, below the task.
    pub(super) base: Vec<usize>,
    pub(super) stacks: Vec<Vec<u64>>,
    pub(super) has_ended: bool,
}

pub(super) struct Task {
    pub(super) number: u32,
    pub(super) entries: Entries,
    /// The address of its node's state.
    pub(super) owner: usize,
    pub(super) common: Rc<Common>,
    /// `None` after it has been freed. A spawned task's waker has no reference, so that it keeps nothing alive.
    pub(super) waker: RefCell<Option<ManuallyDrop<Waker>>>,
    /// The number of its first poll, and of its next one.
    first_poll: u32,
    pub(super) polls: Cell<u32>,
    /// The next poll before which the plan is asked.
    pub(super) due: Cell<u32>,
    pub(super) waiting: Cell<Option<Waiting>>,
    pub(super) inspected: RefCell<Option<Inspected>>,
}

/// The tasks of a node that have had a turn.
#[derive(Default)]
pub struct Tasks {
    /// In the order of their first turns. Freed tasks are removed whenever the list would grow.
    pub(super) all: Vec<Rc<Task>>,
    pub(super) common: Rc<Common>,
    spawned: u32,
    has_main: bool,
    former: Option<Polls>,
    plan: Option<Plan>,
    disturbed: Vec<Disturbed>,
}

impl Tasks {
    /// True if it has had more than one task.
    pub fn are_several(&self) -> bool {
        self.spawned + u32::from(self.has_main) > 1
    }

    /// Continues these counts, before any task has run.
    pub fn continue_polls(&mut self, former: Polls) {
        self.former = Some(former);
    }

    /// Sets the faults from now on. Delays that have begun go on.
    pub fn set_plan(&mut self, plan: Option<Plan>) {
        self.plan = plan;
        self.all.iter().for_each(|task| task.due.set(0));
    }

    /// The faults that have begun since the last call.
    #[inline]
    pub fn take_disturbed(&mut self) -> Vec<Disturbed> {
        std::mem::take(&mut self.disturbed)
    }

    /// Number of the polls of all tasks.
    #[inline]
    pub fn turns(&self) -> u64 {
        self.common.turns.get()
    }

    /// Number of the [polls](Polls) of the tasks with a number.
    pub fn polls_of(&self, number: u32) -> u32 {
        match self.all.iter().find(|task| task.number == number) {
            Some(task) => task.polls.get(),
            None => self.former.as_ref().map_or(0, |former| former.of(number)),
        }
    }

    fn keep_polls(&self) {
        if let Some(former) = &self.former {
            self.all.iter().for_each(|task| former.keep(task));
        }
    }

    /// Adds a task. Only the first one that `is_main` gets the number [`MAIN_TASK`].
    pub(super) fn add(
        &mut self,
        owner: usize,
        waker: Waker,
        entries: Entries,
        is_main: bool,
    ) -> Rc<Task> {
        let number = if is_main && !self.has_main {
            self.has_main = true;
            MAIN_TASK
        } else {
            self.spawned = self.spawned.saturating_add(1);
            self.spawned
        };
        if self.all.len() == self.all.capacity() {
            self.keep_polls();
            self.all.retain(|task| task.waker.borrow().is_some());
            self.all.reserve(self.all.len());
        }
        let first_poll = self.former.as_ref().map_or(0, |former| former.of(number));
        let task = Rc::new(Task {
            number,
            entries,
            owner,
            common: self.common.clone(),
            waker: RefCell::new(Some(ManuallyDrop::new(waker))),
            first_poll,
            polls: Cell::new(first_poll),
            due: Cell::new(if self.plan.is_some() { 0 } else { u32::MAX }),
            waiting: Cell::new(None),
            // A task that begins after the end of the run is not polled.
            inspected: RefCell::new(self.common.is_inspected.get().then(Inspected::default)),
        });
        self.all.push(task.clone());
        task
    }

    /// Notes the fault that the plan has for the coming poll of a task, and returns its disturbance.
    pub(super) fn follow_plan(&mut self, task: &Task) -> Option<Disturbance> {
        let poll = task.polls.get();
        let next = self.plan.as_mut().and_then(|plan| plan(task.number, task.first_poll..=poll));
        let Some(fault) = next.filter(|fault| fault.poll == poll) else {
            task.due.set(next.map_or(u32::MAX, |fault| fault.poll));
            return None;
        };
        task.due.set(poll.saturating_add(1));
        // The main task is alone so far.
        if self.spawned == 0 {
            return None;
        }
        let is_new = poll == task.first_poll;
        self.disturbed.push(Disturbed { task: task.number, fault, is_new, entries: task.entries });
        Some(fault.disturbance)
    }
}

impl Drop for Tasks {
    fn drop(&mut self) {
        self.keep_polls();
        self.common.has_node_ended.set(true);
    }
}
