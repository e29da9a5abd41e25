//! Creates the first process of a node.

use super::{Code, Program};
use crate::must_end::MustEnd;
use crate::running::Running;
use crate::stop::Stop;
use crate::tasks::order::TaskOrder;
use std::rc::Rc;
use std::time::Duration;
use stormglass_host::Processes;
use stormglass_kernel::Kernel;
use stormglass_machine::{Rng, Time};
use stormglass_symbols::internal::Polls;
use stormglass_symbols::{Process, publish};

/// An executable starts after a random time up to this one, since some seed their random numbers from the clock.
const LATEST_START: Duration = Duration::from_millis(10);

impl<Q: 'static, A: 'static> Program<Q, A> {
    #[cold]
    #[inline(never)]
    pub(super) fn start(&mut self, now: Time, rng: &mut Rng) {
        let files = self.take_files();
        let kernel = self.boot.kernel(files, rng);
        let delay = match self.code {
            Code::File => Duration::from_nanos(rng.below(LATEST_START.as_nanos() as u64)),
            _ => Duration::ZERO,
        };
        let delay = delay + self.operated.replacement.map_or(Duration::ZERO, |it| it.delay);
        self.stop = Stop::None(now + delay);
        self.spawn(kernel, now, delay);
    }

    /// Lets the first process begin after a delay.
    #[cold]
    #[inline(never)]
    pub(super) fn spawn(&mut self, mut kernel: Kernel, now: Time, delay: Duration) {
        (self.is_inert, self.restarts.opened_port) = (false, None);
        self.jobs.interrupt();
        self.boot.startup.interrupt();
        kernel.forbid_output(&self.boot.common.rules.forbidden_output);
        (self.operated.command, self.operated.deadline) = (None, None);
        kernel.allow_unsimulated_calls(self.boot.common.rules.allows_unsimulated_calls);
        if self.boot.times_work {
            kernel.time_work();
        }
        let main: Rc<dyn Fn()> = match &self.code {
            Code::File => {
                // Only its status judges a preparation: `configure` lets programs crash on purpose.
                if !self.boot.is_command {
                    kernel.collect_endings();
                }
                let kernel = kernel.with_low_descriptors();
                let kernel = self.duty.iter().fold(kernel, |kernel, duty| duty.connect(kernel));
                self.running = Some(Running::Waiting(kernel.into(), now + delay));
                return;
            }
            Code::Server(main) => main.clone(),
            Code::Client(main, _) => {
                let (main, desk) = (main.clone(), self.desk.clone());
                Rc::new(move || main(desk.clone()))
            }
        };
        let workers = self.boot.common.workers.filter(|_| matches!(self.code, Code::Server(_)));
        let must_end = self.rules().must_end.then_some(MustEnd);
        let board = self.board.get().cloned();
        let mut process = Process::new(kernel, move || {
            board.into_iter().for_each(publish);
            workers.into_iter().for_each(publish);
            must_end.into_iter().for_each(publish);
            #[expect(clippy::disallowed_methods, reason = "this thread has the virtual clock")]
            std::thread::sleep(delay);
            main();
        });
        let ends = self.ends.clone();
        process
            .tolerate_panics(move |panic, kernel| ends.borrow_mut().tolerate_panic(panic, kernel));
        let order = |polls: &Polls| TaskOrder::new(self.boot.node, process.tasks(), polls.clone());
        self.task_order = self.polls.get().map(order);
        self.running = Some(Running::Function(process));
    }

    /// Loads the executable, if its time has come.
    #[cold]
    #[inline(never)]
    pub(super) fn load(&mut self, now: Time) -> Result<(), String> {
        if self.is_idle() {
            return Ok(());
        }
        let is_due =
            |running: &mut Running| matches!(running, Running::Waiting(_, start) if *start <= now);
        let Some(Running::Waiting(kernel, _)) = self.running.take_if(is_due) else { return Ok(()) };
        let start =
            if self.operated.serves { Processes::start } else { Processes::without_program };
        let mut processes = start(*kernel).map_err(|error| error.to_string())?;
        processes.find_loops_by(crate::timed_work::cached_loops);
        if self.boot.preemption.is_some_and(|limits| limits.has_lines) {
            processes.trace_lines();
        }
        if self.boot.common.shows_calls {
            let calls = self.output.calls.clone();
            processes.trace_calls(move |line| calls.borrow_mut().extend([line, "\n"]));
        }
        (self.running, self.loaded) = (Some(Running::Executable(processes.into())), 0);
        Ok(())
    }
}
