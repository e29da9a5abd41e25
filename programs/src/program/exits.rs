//! The ends of a node's first process: its stop signal, and the exits after which it restarts or stays down.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::Time;

use super::Program;
use super::restarts::LAST_LINES;
use crate::output::with_output;
use crate::running::End;
use crate::signals::SIGTERM;
use crate::stop::Stop;

impl<Q: 'static, A: 'static> Program<Q, A> {
    /// The status of its first process, if that has ended for good.
    #[doc(hidden)]
    pub fn exit_status(&self) -> Option<i32> {
        self.end.as_ref()?.status()
    }

    /// The places of the panics after which it has gone on.
    pub(crate) fn tolerated_panics(&self) -> BTreeSet<String> {
        self.ends.borrow().survived_panics()
    }

    /// Lets it start without a process. A crash loses the state of a program, so its driver remembers the exit.
    #[doc(hidden)]
    pub fn stay_down(&self, status: i32) {
        self.earlier_exit.set(Some(status));
    }

    /// Handles the end of the first process. `printed` is the output of the step. False if the run fails.
    #[cold]
    #[inline(never)]
    pub(super) fn handle_end(&mut self, end: End, printed: &str, now: Time) -> bool {
        let end = self.with_usual_signal(end);
        self.ends.borrow_mut().note_end();
        if self.rules().must_end {
            return self.handle_required_end(end, printed);
        }
        if self.is_final(&end) {
            self.end_for_good(end);
            return true;
        }
        let kernel = self.running.as_mut().expect("it has been started").kernel();
        let is_done = self.boot.startup.runs_once && end == End::Exited(0);
        if is_done || self.boot.is_command && matches!(end, End::Exited(_) | End::Killed(_)) {
            self.boot.startup.finish();
            // It does not run again, so no power failure may take its work.
            self.volumes.get().inspect(|_| kernel.sync());
            kernel.kill();
            self.end = Some(end);
            return true;
        }
        let output = self.output.latest();
        let hints = || self.boot.common.rules.hidden_paths(kernel, output);
        let answer = self.duty.as_mut().and_then(|it| it.ended(&end, output, hints));
        if answer.is_some()
            || self.duty.as_mut().is_some_and(|it| it.ended_for_agent(&end, output, kernel))
        {
            self.desk.answers.borrow_mut().extend(answer);
            kernel.kill();
            let kernel = kernel.restarted();
            self.spawn(kernel, now, Duration::ZERO);
            return true;
        }
        let is_stopped = matches!(self.stop, Stop::Signalled(_)) && end.is_orderly();
        let output = if matches!(end, End::Panicked(_)) { printed } else { self.output.latest() };
        let may_end = is_stopped || self.operated.lets_exit(&end);
        if !self.ends.borrow_mut().tolerate_end((end.clone(), now), may_end, output, kernel) {
            return false;
        }
        if is_stopped {
            self.stop = Stop::Done;
            return true;
        }
        kernel.kill();
        let kernel = kernel.restarted();
        // No destructor of the old process may run.
        std::mem::forget(self.desk.waiting.take());
        self.output.is_stale = true;
        let output = self.last_output();
        let delay = self.restarts.add(end, &output, now);
        self.stop = Stop::None(now + delay);
        self.spawn(kernel, now, delay);
        true
    }

    /// Judges the end of a node that must end. False if it fails the run at once, as a panic does.
    fn handle_required_end(&mut self, end: End, printed: &str) -> bool {
        let kernel = self.running.as_mut().expect("it has been started").kernel();
        let output = if matches!(end, End::Panicked(_)) { printed } else { self.output.latest() };
        let host = &self.boot.launch.host_name;
        self.failed_end = self.ends.borrow_mut().judge_required_end(&end, host, output, kernel);
        if self.ends.borrow().has_failed {
            return false;
        }
        // It does not run again, so no power failure of a neighbour may take its work.
        self.volumes.get().inspect(|_| kernel.sync());
        kernel.kill();
        self.boot.startup.end();
        self.has_ended_in_warm_up =
            self.elapsed.get() < self.boot.warm_up && !self.boot.is_directed;
        self.end = Some(end);
        true
    }

    /// True if it must end, and a step of it has failed the run.
    pub(crate) fn has_failed_before_its_end(&self) -> bool {
        self.rules().must_end && self.ends.borrow().has_failed
    }

    /// True if the node stays down after this end of its first process.
    fn is_final(&mut self, end: &End) -> bool {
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
    fn with_usual_signal(&self, end: End) -> End {
        let own = self.boot.stop_signal;
        let is_answer = matches!(self.stop, Stop::Signalled(_)) && end.signal() == Some(own);
        if is_answer && own != SIGTERM { End::Killed(SIGTERM) } else { end }
    }
}

#[doc(hidden)]
impl<Q: 'static, A: 'static> Program<Q, A> {
    /// Number of the ends after which its first process was started again, since the node's start.
    pub fn ends(&self) -> u32 {
        self.restarts.count
    }

    /// The latest of those ends as the predicate of a sentence, if it was an error.
    pub fn last_error(&self) -> Option<&str> {
        self.restarts.last_error.as_deref()
    }

    /// A declared port at which it listens.
    pub fn opened_port(&self) -> Option<u16> {
        self.restarts.opened_port
    }

    /// A sentence about its first process, with the last output.
    pub fn condition(&self) -> String {
        let state = match (&self.end, &self.restarts.last_end) {
            (Some(end), _) => format!("it {end}, and stays down"),
            (None, Some(end)) => format!("after start {}, it {end}", self.restarts.count),
            (None, None) => "it is still running".to_owned(),
        };
        with_output(&state, &self.last_output(), LAST_LINES)
    }

    /// Notes a declared port that other nodes can reach. The one that it has noted before comes first.
    #[inline]
    pub(super) fn note_port(&mut self) {
        if let Some(running) = &mut self.running {
            let kernel = running.kernel();
            let is_open = |port: &u16| kernel.listeners_at(*port).any(|ip| !ip.is_loopback());
            let mut ports = self.restarts.opened_port.iter().chain(&self.boot.ports).copied();
            self.restarts.opened_port = ports.find(is_open);
        }
    }
}
