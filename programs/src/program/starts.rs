//! The steps of a program until it is [ready](Startup).

use stormglass_machine::{Env, Machine};

use super::Program;
use crate::running::End;
use crate::startup::{Progress, Startup};

impl<Q: 'static, A: 'static> Program<Q, A> {
    pub(crate) fn startup(&self) -> &Startup {
        &self.boot.startup
    }

    /// True for a command that runs once, until it has succeeded.
    #[doc(hidden)]
    pub fn is_setting_up(&self) -> bool {
        self.startup().runs_once && self.operated.replacement.is_none()
    }

    /// True until its first start has met the conditions of readiness.
    #[doc(hidden)]
    pub fn is_getting_ready(&self) -> bool {
        self.startup().has_conditions() && self.is_alive() && self.operated.replacement.is_none()
    }

    /// See [`Startup::missing`].
    pub(crate) fn missing_condition(&mut self) -> (String, String) {
        self.boot.startup.missing(self.running.as_mut().expect("it has been started").kernel())
    }

    /// Runs the program if it may start, and tests if it is ready. False if the run fails.
    #[cold]
    pub(super) fn run_until_ready<M: Machine>(
        &mut self,
        is_first: bool,
        env: &mut Env<'_, M>,
    ) -> bool {
        // Only the warm-up has an order, and no node crashes in it.
        let is_restart = is_first && !self.elapsed.get().is_zero();
        if is_restart && self.operated.replacement.is_none() && !self.boot.is_directed {
            let status = self.earlier_exit.get().or(self.startup().runs_once.then_some(0));
            self.end = status.map(End::Exited);
            self.boot.startup.finish();
        }
        let rest_of_warm_up = self.boot.warm_up.saturating_sub(self.elapsed.get());
        if self.startup().is_late() && !rest_of_warm_up.is_zero() {
            // A fast clock wakes the node too early, and it waits again.
            self.boot.startup.deadline = Some(env.now() + rest_of_warm_up);
            return true;
        }
        if self.startup().progress() == Progress::Waiting {
            self.restarts.postpone(env.now());
        } else if self.startup().is_cached && self.operated.replacement.is_none() {
            self.end = Some(End::Exited(0));
            self.boot.startup.finish();
        }
        // The threads must see the beginning and the end of each probe.
        for _ in 0..=2 * self.startup().probes() {
            if self.is_alive() && self.startup().progress() != Progress::Waiting && !self.run(env) {
                return false;
            }
            if self.end.is_some() && self.startup().probes() > 0 {
                self.boot.startup.deadline = None;
                break;
            }
            let running = self.running.as_mut().expect("it has been started");
            self.boot.startup.deadline =
                self.boot.startup.advance(running, self.output.latest(), env.now());
        }
        true
    }
}
