//! Runs the threads of a node within one step, and judges their output and their ends.

use super::{Code, Program};
use crate::deadlock;
use crate::running::{End, Running};
use crate::tasks::order::TaskOrder;
use stormglass_machine::{Env, Machine, Sites};
use stormglass_symbols::internal::Tasks;

/// Follows the advice to raise a limit.
const ADVICE_ON_RUNAWAY: &str = "But if the run passes without its faults, do not raise the limit: look for an endless \
                                 recursion, a loop or a leak in the node's handling of errors";

impl<Q: 'static, A: 'static> Program<Q, A> {
    /// Runs the threads, and decides their faults, until all wait.
    #[inline(always)]
    fn run_threads<M: Machine>(&mut self, env: &mut Env<'_, M>) -> Result<(), End> {
        let running = self.running.as_mut().expect("it has been started");
        let (now, mut preemptor) =
            (env.now(), self.preemptor.as_mut().filter(|_| running.may_be_preempted()));
        if let Some((preemptor, sites)) = preemptor.as_mut().zip(env.sites()) {
            let extension = self.extension_of_holds.get();
            preemptor.begin(running.kernel(), sites, (now, self.elapsed.get()), extension);
            self.inspection.watch_threads(running.kernel(), self.boot.node, sites);
        }
        self.inspection.prepare(running);
        let (mut result, mut may_interrupt) = (running.run(), true);
        while result.is_ok() {
            let reporter = preemptor.as_ref().zip(env.sites());
            let is_preempted = reporter.is_some_and(|(it, sites)| {
                it.report(running.kernel(), sites, &mut self.inspection.stops)
            });
            let continues = is_preempted
                || running.decide_fault(|point| env.fires(point))
                || self.places.decide_call(running.kernel(), env)
                || running.kernel().deliver_rest()
                || running.kernel().resume_preempted()
                || std::mem::take(&mut may_interrupt)
                    && running.kernel().decide_interruption(&mut |point| env.fires(point));
            if !continues {
                break;
            }
            result = running.run();
        }
        if let Some((preemptor, sites)) = preemptor.zip(env.sites()) {
            preemptor.end(running.kernel(), sites);
            self.places.list_code(running.kernel(), preemptor, sites);
        }
        result
    }

    /// Calls a method of its [`TaskOrder`], if it is a function with that fault.
    #[inline(always)]
    fn order_tasks<M: Machine>(
        &mut self,
        env: &mut Env<'_, M>,
        method: fn(&mut TaskOrder, &mut Tasks, &mut Sites),
    ) {
        if let Some(order) = &mut self.task_order
            && let (Some(Running::Function(process)), Some(sites)) =
                (&mut self.running, env.sites())
        {
            method(order, process.tasks(), sites);
        }
    }

    /// Runs the program until all its threads wait. False if the run fails.
    pub(super) fn run<M: Machine>(&mut self, env: &mut Env<'_, M>) -> bool {
        let now = env.now();
        if let (Some(duty), Some(running)) = (&mut self.duty, &mut self.running) {
            duty.advance(running.kernel(), &mut self.desk.answers.borrow_mut());
            duty.serve(running.kernel(), &mut |point| self.places.decide(point, None, env));
            if duty.service().is_some_and(|it| !self.ends.borrow_mut().tolerate_refusals(it)) {
                return false;
            }
        }
        if matches!(self.running, Some(Running::Waiting(..)))
            && let Err(message) = self.load(now)
        {
            self.ends.borrow_mut().fail("start".to_owned(), message);
            return false;
        }
        self.order_tasks(env, TaskOrder::begin);
        let result = self.run_threads(env);
        self.order_tasks(env, TaskOrder::end);
        let running = self.running.as_mut().expect("it has been started");
        self.inspection.collect(running);
        let loaded = running.loaded().count();
        if std::mem::replace(&mut self.loaded, loaded) != loaded {
            self.boot.common.loaded.add(running.loaded());
        }
        let mut printed = running.take_printed();
        running.kernel().take_edges(&mut self.output.edges);
        let reports = running.kernel().take_reports();
        if !reports.is_empty() {
            printed += self.output.add_reports(reports);
        }
        if !printed.is_empty() {
            self.output.add(&printed);
            self.inspection.add_printed(&printed);
            self.places.prints(&printed, env.sites());
        }
        for feature in running.kernel().take_missing_features() {
            self.ends.borrow_mut().count_missing(feature);
        }
        if let Some(excess) = running.kernel().excess() {
            self.ends.borrow_mut().fail(excess.place(), format!("{excess}. {ADVICE_ON_RUNAWAY}"));
            return false;
        }
        if !printed.is_empty() && !self.ends.borrow_mut().tolerate_output(running.kernel()) {
            return false;
        }
        while let Some(report) = running.kernel().take_sanitizer_report() {
            if !self.ends.borrow_mut().tolerate_report(&report) {
                return false;
            }
        }
        while let Some(ending) = running.kernel().take_ending() {
            if !self.ends.borrow_mut().tolerate_ending(ending, running.kernel()) {
                return false;
            }
        }
        if let Some(duty) = &mut self.duty {
            duty.collect(running.kernel(), &mut self.desk.answers.borrow_mut());
        }
        match result {
            Ok(()) => !self.operated.serves || self.is_free_of_deadlock(),
            Err(end) => self.handle_end(end, &printed, now) && (!self.is_alive() || self.run(env)),
        }
    }

    /// False if all threads of a server wait for each other, and that fails the run.
    fn is_free_of_deadlock(&mut self) -> bool {
        let running = self.running.as_mut().expect("it has been started");
        let has_runtime = matches!(self.code, Code::File);
        if !running.kernel().is_deadlocked(has_runtime)
            || self.preemptor.is_none()
            || self.ends.borrow().is_of_test
            || self.is_inert
        {
            return true;
        }
        self.is_inert = true;
        // A node that must end fails for its hang.
        self.boot.common.rules.must_end
            || deadlock::failure(running)
                .is_none_or(|it| self.ends.borrow_mut().tolerate_deadlock(it))
    }
}
