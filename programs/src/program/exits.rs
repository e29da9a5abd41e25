//! The ends of a container: its stop signal, and the exits after which it stays down.

use std::time::Duration;

use stormglass_machine::Time;

use super::Program;
use crate::running::End;
use crate::stop::{SIGTERM, Stop};

impl<Q: 'static, A: 'static> Program<Q, A> {
    /// The status of its first process, if that has ended for good.
    #[doc(hidden)]
    pub fn exit_status(&self) -> Option<i32> {
        self.end.as_ref()?.status()
    }

    /// Lets it start without a process. A crash loses the state of a program, so its driver remembers the exit.
    #[doc(hidden)]
    pub fn stay_down(&self, status: i32) {
        self.earlier_exit.set(Some(status));
    }

    /// True if the node stays down after this end of its first process.
    pub(super) fn is_final(&mut self, end: &End) -> bool {
        end.status().is_some_and(|status| self.boot.common.rules.allowed_exits.contains(&status))
            && !matches!(self.stop, Stop::Signalled(_))
            && !self.boot.startup.runs_once
            && !self.operated.may_exit()
            && self.ends.borrow().is_voluntary()
            && !self.kernel().has_lost_worker()
    }

    pub(super) fn end_for_good(&mut self, end: End) {
        self.ends.borrow_mut().count_final(&end, self.output.latest());
        self.boot.startup.end();
        self.kernel().kill();
        (self.end, self.stop) = (Some(end), Stop::None(Time::ZERO));
    }

    /// Begins a graceful stop in its next step. Any exit is then final.
    pub(crate) fn stop_for_good(&mut self, now: Time, grace: Duration) {
        if self.is_alive() {
            (self.boot.stops, self.boot.is_command) = (Some((grace, Duration::ZERO)), true);
            self.stop = Stop::Planned(now, now + grace);
        }
    }

    pub(super) fn send_stop_signal(&mut self) {
        let signal = self.boot.stop_signal;
        self.kernel().signal_node(signal);
    }

    /// In a graceful stop, the node's own stop signal counts as `SIGTERM`.
    pub(super) fn with_usual_signal(&self, end: End) -> End {
        let own = self.boot.stop_signal;
        let is_answer = matches!(self.stop, Stop::Signalled(_)) && end.signal() == Some(own);
        if is_answer && own != SIGTERM { End::Killed(SIGTERM) } else { end }
    }
}
