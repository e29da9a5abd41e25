use alloc::vec::Vec;
use core::fmt::Debug;
use core::hash::Hash;
use core::time::Duration;

use crate::{AfterFlush, AfterGap, CaughtPanic, Effect, Env, FlushError, Gap, Input, Kind, Time};

/// A deterministic state machine that lives on one node of a cluster.
///
/// All fields of the implementing type are volatile: a crash loses them. Durable state is written
/// as [`Record`](Machine::Record)s, which [`restore`](Machine::restore) gets back.
///
/// A restart creates a new machine, calls `restore` for each durable record, oldest first, and then
/// steps it with [`Input::Start`]. The first start is the same without records.
///
/// ```
/// # use stormglass_machine::{Env, Input, Machine};
/// /// Adds the number of each request, and answers with the total when that is durable.
/// struct Sum {
///     total: u64,
/// }
///
/// impl Machine for Sum {
///     type Message = ();
///     type Request = u64;
///     type Response = u64;
///     type Timer = ();
///     type Record = u64;
///     fn restore(&mut self, total: u64) {
///         self.total = total;
///     }
///     fn state(&self) -> &'static str {
///         "Adding"
///     }
///     fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
///         if let Input::Request { id, request } = input {
///             self.total += request;
///             env.persist(self.total);
///             env.respond(id, self.total);
///         }
///     }
/// }
/// ```
pub trait Machine: Sized {
    /// A message between nodes.
    type Message: Kind + Clone + Hash + Debug;
    /// A request from a client or an operator.
    type Request: Kind + Clone + Hash + Debug;
    /// The response to a request.
    type Response: Clone + Hash + Debug;
    /// Identifies a timer. Setting a timer again moves it.
    type Timer: Kind + Copy + Eq + Hash + Debug;
    /// An entry of the durable log.
    type Record: Clone + Hash + Debug;

    /// Restores one record. Called oldest first, before [`Input::Start`].
    ///
    /// The driver must ensure that the record is durable before the machine gets its first input.
    /// After a failed flush it may have read the record from a page cache that never reached the
    /// disk. So it rewrites the records that it has read, and flushes.
    fn restore(&mut self, record: Self::Record);

    /// Handles unreadable records. Called at their place between the other records.
    ///
    /// By default the machine continues if the gap is at the end, where a crash leaves it.
    /// Elsewhere durable records are missing, and the machine refuses to start.
    ///
    /// Beware: if the *last* record decays after it was durable, it looks like one torn by a crash.
    /// A machine that must keep its promises even then has to refuse every gap, or to write its
    /// records such that the loss of the last one is noticed or harmless.
    fn restore_gap(&mut self, gap: Gap) -> AfterGap {
        if gap.at_end { AfterGap::Continue } else { AfterGap::Refuse }
    }

    /// Handles a failed flush. No effect after the flush has happened. Also called before
    /// [`Input::Start`] if the restored records cannot be flushed.
    ///
    /// By default the process stops and restarts with the records that are really on disk. After
    /// [`FlushError::Io`] a retry is dangerous: many operating systems drop data that they could
    /// not write, so that the next flush succeeds without having written it (Rebello et al. 2020).
    /// After [`FlushError::Full`] it is safe to wait for free space.
    fn flush_failed(&mut self, _error: FlushError) -> AfterFlush {
        AfterFlush::Stop
    }

    /// Closes the connections of a process that is killed while its computer runs on.
    ///
    /// Simulators call it, since in production the operating system does this. Of the effects, only
    /// messages to other nodes are sent, and writes reach the disk without an event. `undone` has the effects of the
    /// last step that have not happened and never will, in their order.
    #[inline]
    fn killed(&mut self, _undone: &[Effect<Self>], _env: &mut Env<'_, Self>) {}

    /// Like [`killed`](Machine::killed), for a power failure that takes so many unflushed records. It is for machines
    /// that share a computer with others. Their flushes count, too.
    #[doc(hidden)]
    #[inline]
    fn loses_power(&mut self, _undone: &[Effect<Self>], _lost: u32, _env: &mut Env<'_, Self>) {}

    /// The work that an operating system has done by itself, until a crash that loses records.
    ///
    /// Returns the number of the newest records that are not durable yet, and further durable ones that precede those.
    #[doc(hidden)]
    #[inline]
    fn written_back(
        &mut self,
        _undone: &[Effect<Self>],
        _now: Time,
    ) -> Option<(usize, Vec<Self::Record>)> {
        None
    }

    /// The time between two calls of [`idles`](Machine::idles) in the fault phase, if it wants any.
    #[doc(hidden)]
    #[inline]
    fn idle_interval(&self) -> Option<Duration> {
        None
    }

    /// Asks for faults between two steps, without any effect. If one occurs, returns the timer for a step at once.
    #[doc(hidden)]
    #[inline]
    fn idles(&mut self, _env: &mut Env<'_, Self>) -> Option<Self::Timer> {
        None
    }

    /// The answer of the operating system to a message for a process that is down, such as *connection
    /// refused*. There is none if the computer is off.
    ///
    /// Simulators call it, since in production the operating system does this.
    #[inline]
    fn refusal(_message: &Self::Message) -> Option<Self::Message> {
        None
    }

    /// Removes and returns the first panic that the last step has caught in other code.
    ///
    /// Simulators call it after each step. It needs no unwinding, so it also works with `panic = "abort"`.
    #[inline]
    fn take_panic(&mut self) -> Option<CaughtPanic> {
        None
    }

    /// True if the process has ended by itself. It starts again like one that was killed.
    ///
    /// Simulators call it after each step. The process ends after the effects of the step, unless these wait
    /// for the disk: then it gets a further input first.
    #[inline]
    fn has_stopped(&self) -> bool {
        false
    }

    /// Handles one input and writes the effects to `env`.
    ///
    /// Must depend only on `self`, `input` and `env`.
    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>);

    /// Name of the current state, for coverage and reports: `"Leader"`.
    fn state(&self) -> &'static str;
}
