//! Decides whether a task takes the turn that its runtime offers, and whether a wake-up may reach it.

use std::backtrace::Backtrace;
use std::pin::pin;
use std::task::{Context, Waker};

use tokio::sync::Semaphore;

use super::list::{Disturbance, FOREIGN_WAKE, Inspected, MAIN_TASK, Task, Waiting};
use crate::ends::Ended;
use crate::node::access::{stop, with};
use crate::node::state::OWNER;
use crate::preemption::places::stack;
use crate::system::caller::frames;
use crate::system::objects;
use crate::system::switches::is_simulated;

/// Most stacks that are kept of a task.
const MOST_STACKS: usize = 8;
/// Number of the operations that tokio allows in one poll of a task.
const BUDGET: u32 = 128;

/// The answer to the offer of a turn.
pub(super) enum Turn {
    Take,
    /// It takes the turn with a budget of so many operations.
    TakeWithBudget(u32),
    /// It takes the turn, and is then woken.
    TakeAndWake,
    /// The task goes to the end of its queue.
    Requeue,
    /// It returns when the runtime has emptied its queues and asked for events, as after `yield_now`.
    Yield,
    /// The run is over, and the task is polled for its stacks.
    Inspect,
    /// It has had that poll, and never runs again.
    Refuse,
}

impl Task {
    /// Answers the offer of a turn.
    #[inline]
    pub(super) fn offer_turn(&self) -> Turn {
        let (common, polls) = (&*self.common, self.polls.get());
        if common.is_inspected.get() {
            return self.begin_inspection();
        }
        let is_due = polls >= self.due.get() && self.waiting.get().is_none();
        let taken = if is_due { self.begin_fault() } else { Turn::Take };
        if let Some(waiting) = self.waiting.take()
            && let Some(turn) = self.continue_delay(waiting)
        {
            self.note_disturbance();
            return turn;
        }
        self.polls.set(polls.wrapping_add(1));
        common.turns.set(common.turns.get() + 1);
        taken
    }

    /// Begins the fault of the coming poll, if it has one. Returns the way in which the task takes its turn.
    #[cold]
    fn begin_fault(&self) -> Turn {
        let disturbance = with(|state| state.tasks.follow_plan(self)).flatten();
        if disturbance.is_some() {
            self.note_disturbance();
        }
        match disturbance {
            Some(Disturbance::Delay(turns)) => {
                let until = self.common.turns.get() + u64::from(turns);
                self.waiting.set(Some(Waiting { until, seen: None, idle: 0 }));
                Turn::Take
            }
            Some(Disturbance::LowBudget(operations)) => Turn::TakeWithBudget(operations),
            Some(Disturbance::SpuriousPoll) => Turn::TakeAndWake,
            None => Turn::Take,
        }
    }

    fn note_disturbance(&self) {
        if self.number != MAIN_TASK {
            self.common.has_disturbed.set(true);
        }
    }

    /// `None` if the delay is over. It also ends if no other task is ready, so it takes no time, even on a paused clock.
    #[cold]
    fn continue_delay(&self, Waiting { until, seen, idle }: Waiting) -> Option<Turn> {
        let turns = self.common.turns.get();
        let idle = if seen == Some(turns) { idle + 1 } else { 0 };
        let turn = match idle {
            _ if turns >= until => return None,
            0 => Turn::Requeue,
            // The queue is empty. The main future, other queues, sockets, timers and tasks that have yielded may have work.
            1 => Turn::Yield,
            // Tasks that were woken together with this one may be behind it.
            2 => Turn::Requeue,
            _ => return None,
        };
        self.waiting.set(Some(Waiting { until, seen: Some(turns), idle }));
        Some(turn)
    }

    #[cold]
    fn begin_inspection(&self) -> Turn {
        if self.inspected.borrow().is_some() {
            return Turn::Refuse;
        }
        with(|_| self.inspected.replace(Some(Inspected { base: stack(), ..Inspected::default() })));
        Turn::Inspect
    }

    /// Keeps the present stack, if the task is in its [last poll](Turn::Inspect).
    pub(super) fn note_stack(&self) {
        with(|_| {
            let mut inspected = self.inspected.borrow_mut();
            let Some(Inspected { base, stacks, .. }) = &mut *inspected else { return };
            let mut own = stack();
            let shared =
                own.iter().rev().zip(base.iter().rev()).take_while(|(a, b)| a == b).count();
            own.truncate(own.len() - shared);
            let own = Vec::from_iter(own.into_iter().filter_map(objects::in_file));
            if stacks.len() < MOST_STACKS && !stacks.contains(&own) {
                stacks.push(own);
            }
        });
    }

    /// Notes that its last poll has completed it.
    pub(super) fn note_end(&self) {
        self.inspected.borrow_mut().iter_mut().for_each(|it| it.has_ended = true);
    }

    /// False if a wake-up must be dropped, since the node of the task has ended. Ends the caller's node if the task
    /// belongs to another one, whose runtime waits on descriptors that the caller does not have.
    #[inline]
    pub(super) fn may_be_woken(&self) -> bool {
        if self.common.has_node_ended.get() {
            return false;
        }
        if OWNER.get().addr() != self.owner && is_simulated() {
            refuse_foreign_wake();
        }
        true
    }
}

#[cold]
fn refuse_foreign_wake() -> ! {
    with(|state| {
        let mut callers = frames(&Backtrace::force_capture().to_string()).into_iter();
        let is_of_program =
            |frame: &String| !frame.contains("tokio::") && !frame.contains("futures_");
        let frame = callers.find(is_of_program).unwrap_or_else(|| "unknown code".to_owned());
        let caller = frame.rsplit(" at ").next().unwrap_or_default().to_owned();
        state.end(Ended::Escaped { call: FOREIGN_WAKE.to_owned(), caller });
    });
    stop()
}

/// Lets the runtime of the calling thread use a waker as it does for `yield_now`.
pub(super) fn wake_after_others(waker: &Waker) {
    let _ = pin!(tokio::task::yield_now()).poll(&mut Context::from_waker(waker));
}

/// Uses up the budget of the current poll, apart from at most so many operations. Older versions of tokio lack `consume_budget`.
pub(super) fn lower_budget(left: u32) {
    let (semaphore, context) = (Semaphore::new(1), &mut Context::from_waker(Waker::noop()));
    for _ in left..BUDGET {
        if pin!(semaphore.acquire()).poll(context).is_pending() {
            break;
        }
    }
}
