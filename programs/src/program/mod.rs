mod crashes;
pub(crate) mod exec;
mod exits;
pub(crate) mod jobs;
pub(crate) mod orders;
pub(crate) mod replacement;
mod restarts;
mod sharing;
mod starts;
mod steps;

use std::any::Any;
use std::cell::{Cell, OnceCell, RefCell};
use std::hash::Hash;
use std::rc::Rc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_host::Processes;
use stormglass_kernel::Kernel;
use stormglass_kernel::files::{Files, Layout};
use stormglass_kernel::internal::SharedVolumes;
use stormglass_machine::{Env, Kind, Machine, NodeId, RequestId, Rng, Sites, Time};
use stormglass_simulator::{Counters, Violation};
use stormglass_symbols::internal::{Polls, Tasks};
use stormglass_symbols::{Process, publish};

use self::jobs::Jobs;
use self::orders::Operated;
pub(crate) use self::restarts::LONGEST_DELAY;
use self::restarts::Restarts;
pub(crate) use self::sharing::Shared;
use crate::boot::Boot;
use crate::cancellation::Cancellation;
use crate::desk::Desk;
use crate::driver::{Duty, OnDuty};
use crate::ends::{Ends, Rules, Verdict};
use crate::inspection::Inspection;
use crate::must_end::MustEnd;
use crate::node::Tunables;
use crate::output::Output;
use crate::places::Places;
use crate::preemption::Preemptor;
use crate::running::{End, Running, file_name};
use crate::stop::Stop;
use crate::tasks::order::TaskOrder;
use crate::testing::board::Board;
use crate::{Executable, deadlock, executable};

/// An executable starts after a random time up to this one, since some seed their random numbers from the clock.
const LATEST_START: Duration = Duration::from_millis(10);

/// The request of programs without clients. There is none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub enum NoRequest {}

/// The timer of a program: a sleep, a timeout or an interval ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Kind)]
pub struct Wake;

/// A node that runs a program.
pub struct Program<Q, A> {
    boot: Boot,
    code: Code<Q, A>,
    ends: Rc<RefCell<Ends>>,
    pub(crate) restarts: Restarts,
    pub(crate) running: Option<Running>,
    /// The files that its disk has kept.
    files: Option<Files>,
    volumes: OnceCell<SharedVolumes>,
    /// That of its test, if a body directs it.
    board: OnceCell<Board>,
    /// Number of the names that its kernel has from the board.
    added_names: usize,
    pub(crate) desk: Rc<Desk<Q, A>>,
    /// The time for which the timer is set.
    armed: Option<Time>,
    stop: Stop,
    operated: Operated<A>,
    jobs: Jobs<A>,
    preemptor: Option<Preemptor>,
    /// Set if the order of its tasks varies.
    polls: OnceCell<Polls>,
    task_order: Option<TaskOrder>,
    pub(crate) places: Places,
    /// No thread can ever run again.
    pub(crate) is_inert: bool,
    /// The end of a [command](Boot::is_command).
    pub(crate) end: Option<End>,
    /// The failure of a node that must end, and has ended with an error.
    pub(crate) failed_end: Option<Violation>,
    /// It must end, and has done so before the faults.
    pub(crate) has_ended_in_warm_up: bool,
    /// The status with which it has ended for good, before a crash.
    earlier_exit: Cell<Option<i32>>,
    pub(crate) duty: Option<OnDuty<Q, A>>,
    pub(crate) output: Output,
    pub(crate) inspection: Inspection,
    visit: Option<Box<exec::Visit>>,
    /// Number of files that its executable has loaded.
    loaded: usize,
    /// True time of its latest input, since the start of the run.
    pub(crate) elapsed: Cell<Duration>,
    /// The same on its own clock.
    stepped_at: Time,
    /// Number of new addresses that each node had got by then.
    moves: RefCell<Vec<u8>>,
}

/// The first process of a node.
pub(crate) enum Code<Q, A> {
    /// The executable of the launch.
    File,
    Server(Rc<dyn Fn()>),
    /// A function that answers requests, and the latency of its packets.
    Client(Rc<Answer<Q, A>>, Duration),
}

type Answer<Q, A> = dyn Fn(Rc<Desk<Q, A>>);

impl<Q, A> Code<Q, A> {
    pub(crate) fn of(program: &Executable, knobs: &Tunables) -> Self {
        let executable::Code::Function(main) = &program.code else { return Code::File };
        let (main, knobs) = (main.clone(), knobs.clone());
        Code::Server(Rc::new(move || {
            publish(knobs.clone());
            main();
        }))
    }
}

impl<Q: 'static, A: 'static> Program<Q, A> {
    pub(crate) fn new(boot: Boot, code: Code<Q, A>) -> Self {
        let executable = String::from_utf8_lossy(&boot.launch.executable);
        let name = matches!(code, Code::File).then(|| file_name(&executable).to_owned());
        let mut ends = Ends::new(boot.common.rules.clone(), name);
        ends.is_of_test = matches!(code, Code::Client(..));
        Program {
            ends: Rc::new(ends.into()),
            restarts: Restarts::default(),
            operated: Operated::new(!boot.is_spare),
            preemptor: boot
                .preemption
                .map(|limits| Preemptor::new(boot.node, limits, boot.common.tables.clone())),
            polls: OnceCell::new(),
            task_order: None,
            places: Places::default(),
            jobs: Jobs::new(),
            boot,
            code,
            is_inert: false,
            running: None,
            files: None,
            volumes: OnceCell::new(),
            board: OnceCell::new(),
            added_names: 0,
            desk: Desk::new().into(),
            armed: None,
            stop: Stop::None(Time::ZERO),
            end: None,
            failed_end: None,
            has_ended_in_warm_up: false,
            earlier_exit: Cell::default(),
            duty: None,
            output: Output::default(),
            inspection: Inspection::default(),
            visit: None,
            loaded: 0,
            elapsed: Cell::default(),
            stepped_at: Time::ZERO,
            moves: RefCell::default(),
        }
    }

    /// The last value of this type that the program has [published](crate::publish).
    pub fn published<T: Any>(&self) -> Option<&T> {
        self.process()?.published()
    }

    /// What the processes of the node have printed last, in one step.
    pub fn printed(&self) -> &str {
        self.output.of_step()
    }

    /// The system calls and signals of an executable in the last step, a line each. Empty unless the scenario
    /// [shows](crate::Programs::show_calls) them.
    pub fn calls(&self) -> String {
        self.output.calls.borrow().clone()
    }

    /// The output of the last step, with some lines before it. Empty if that step has printed nothing.
    #[doc(hidden)]
    pub fn new_output(&self) -> &str {
        if self.output.is_new { self.output.latest() } else { "" }
    }

    /// The lines that its processes have written to `/dev/sdk.jsonl` in the last step.
    #[doc(hidden)]
    pub fn reports(&self) -> &str {
        &self.output.reports
    }

    /// The same for the commands of its preparation.
    #[doc(hidden)]
    pub fn prepared_reports(&self) -> &str {
        &self.boot.prepared_reports
    }

    /// What is wrong with the first line of a client that is no valid answer.
    #[doc(hidden)]
    pub fn wrong_answer(&self) -> Option<&str> {
        self.duty.as_ref()?.wrong_answer.as_deref()
    }

    pub(crate) fn node(&self) -> NodeId {
        self.boot.node
    }

    pub(crate) fn host_name(&self) -> &str {
        &self.boot.launch.host_name
    }

    pub(crate) fn rules(&self) -> &Rules {
        &self.boot.common.rules
    }

    pub(crate) fn layout(&self) -> &Layout {
        &self.boot.layout
    }

    pub(crate) fn cause_of_silence(&self) -> Option<&'static str> {
        self.duty.as_ref()?.cause_of_silence()
    }

    /// If it `is_tapped`, its connections are followed in each run.
    pub(crate) fn with_places(self, mut places: Places, is_tapped: bool) -> Self {
        places.tap.is_always_on = is_tapped;
        places.longest_stall = self.boot.common.longest_stall;
        places.longest_delay = self.boot.common.longest_delay;
        Program { places, ..self }
    }

    pub(crate) fn on_duty(mut self, duty: Duty<Q, A>) -> Self {
        self.duty = Some(OnDuty::new(duty));
        self.ends.borrow_mut().is_of_test = true;
        self
    }

    /// True if it is a command that waits for a request.
    fn is_idle(&self) -> bool {
        self.duty.as_ref().is_some_and(OnDuty::is_idle)
    }

    /// Its function's process.
    pub(crate) fn process(&self) -> Option<&Process> {
        if let Some(Running::Function(process)) = &self.running { Some(process) } else { None }
    }

    /// Its files as its processes read them, if it has started.
    pub(crate) fn copy_files(&self) -> Option<Files> {
        self.running.as_ref().map(Running::copy_files)
    }

    /// Its files after the changes that were [restored](Machine::restore).
    pub(crate) fn take_files(&mut self) -> Files {
        self.files.take().unwrap_or_else(|| self.boot.layout.files())
    }

    fn running(&mut self) -> &mut Running {
        self.running.as_mut().expect("it has been started")
    }

    pub(crate) fn kernel(&mut self) -> &mut Kernel {
        self.running().kernel()
    }

    /// The next verdict of a step that has ended.
    #[inline]
    pub(crate) fn take_verdict(&mut self) -> Option<Verdict> {
        self.ends.borrow_mut().take()
    }

    /// True until its first process has ended for good.
    pub(crate) fn is_alive(&self) -> bool {
        self.end.is_none() && self.stop != Stop::Done && !self.ends.borrow().has_failed
    }

    #[cold]
    #[inline(never)]
    fn start(&mut self, now: Time, rng: &mut Rng) {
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
    fn spawn(&mut self, mut kernel: Kernel, now: Time, delay: Duration) {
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
    fn load(&mut self, now: Time) -> Result<(), String> {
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

    /// Runs the threads, and decides their faults, until all wait.
    #[inline(always)]
    fn run_threads<M: Machine>(&mut self, env: &mut Env<'_, M>) -> Result<(), End> {
        let running = self.running.as_mut().expect("it has been started");
        let (now, mut preemptor) =
            (env.now(), self.preemptor.as_mut().filter(|_| running.may_be_preempted()));
        if let Some((preemptor, sites)) = preemptor.as_mut().zip(env.sites()) {
            preemptor.begin(running.kernel(), sites, now, self.elapsed.get());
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
    fn run<M: Machine>(&mut self, env: &mut Env<'_, M>) -> bool {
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
            self.ends.borrow_mut().fail(excess.place(), excess.to_string());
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

    /// Further lines of an error, with the paths of the computer that the node has missed.
    pub(crate) fn hidden_paths(&mut self) -> String {
        let Some(running) = &mut self.running else { return String::new() };
        self.boot.common.rules.hidden_paths(running.kernel(), self.output.latest())
    }

    pub(crate) fn count_missed_libraries(&self, counters: &mut Counters) {
        if let Some(running) = &self.running {
            self.boot.common.rules.count_missed_libraries(running.peek_kernel(), counters);
        }
    }

    /// Leaves a request for the client's function, or passes it to the executable.
    #[inline(never)]
    fn take_request(
        &mut self,
        id: RequestId,
        request: Q,
        cancellation: Option<Cancellation>,
    ) -> Result<(), String>
    where
        Q: Hash,
        A: Hash,
    {
        if self.is_idle() {
            self.output.forget();
        }
        if let (Some(duty), Some(running)) = (&mut self.duty, &mut self.running) {
            let is_taken = duty.take(id, request, running.kernel());
            return is_taken
                .then_some(())
                .ok_or_else(|| "this node takes other requests".to_owned());
        }
        // The shrinker tries requests at other nodes. Silence there would look like a stuck service.
        let (Code::Client(..), Some(Running::Function(process))) = (&self.code, &mut self.running)
        else {
            return Err("only the nodes of clients take requests".to_owned());
        };
        self.desk.leave(id, request, cancellation);
        if let Some(waker) = self.desk.waiting.take() {
            process.call(|| waker.wake());
        }
        Ok(())
    }
}
