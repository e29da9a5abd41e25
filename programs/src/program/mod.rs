mod crashes;
pub(crate) mod exec;
mod exits;
pub(crate) mod jobs;
mod launch;
pub(crate) mod orders;
pub(crate) mod replacement;
mod restarts;
pub(crate) mod sharing;
mod starts;
mod steps;
mod threads;

use std::any::Any;
use std::cell::{Cell, OnceCell, RefCell};
use std::hash::Hash;
use std::rc::Rc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_kernel::Kernel;
use stormglass_kernel::files::{Files, Layout};
use stormglass_kernel::internal::SharedVolumes;
use stormglass_machine::{Kind, NodeId, RequestId, Time};
use stormglass_simulator::{Counters, Violation};
use stormglass_symbols::internal::Polls;
use stormglass_symbols::{Process, publish};

use self::jobs::Jobs;
use self::orders::Operated;
pub(crate) use self::restarts::LONGEST_DELAY;
use self::restarts::Restarts;
pub(crate) use self::sharing::Shared;
use crate::boot::Boot;
use crate::cancellation::Cancellation;
use crate::desk::Desk;
use crate::duty::{Duty, OnDuty};
use crate::ends::{Ends, Rules, Verdict};
use crate::inspection::Inspection;
use crate::node::Tunables;
use crate::output::Output;
use crate::places::Places;
use crate::preemption::Preemptor;
use crate::running::{End, Running, file_name};
use crate::stop::Stop;
use crate::tasks::order::TaskOrder;
use crate::testing::board::Board;
use crate::{Executable, executable};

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
    /// The time beyond the usual fault phase in which its threads can be held.
    pub(crate) extension_of_holds: Cell<Duration>,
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
            extension_of_holds: Cell::default(),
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

    /// Its files after the changes that were [restored](stormglass_machine::Machine::restore).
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

    /// The output that an error shows. If the first process has ended, it may have gone to a file or a pipe.
    pub(crate) fn last_output(&self) -> String {
        let (printed, ends) = (self.output.latest(), self.ends.borrow());
        let has_ended = self.output.is_stale || self.end.is_some();
        (if has_ended { ends.last_output(printed) } else { printed }).to_owned()
    }

    /// Further lines of an error, with the paths of the computer that the node has missed.
    pub(crate) fn hidden_paths(&mut self) -> String {
        let output = self.last_output();
        let Some(running) = &mut self.running else { return String::new() };
        self.boot.common.rules.hidden_paths(running.kernel(), &output)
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
