//! Runs the threads of a node until each one traps or waits.

use std::collections::BTreeMap;
use std::mem::{swap, take};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

use libc::{SIGALRM, SIGSEGV, SIGSYS, SIGVTALRM};
use stormglass_decoders::stacks::Caller;
use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::Reason;
use stormglass_kernel::{Kernel, Launch, ProcessId, ThreadId};

use crate::code::loader::Program;
use crate::code::loops::find_loops;
use crate::counter::Counter;
use crate::forks::Forks;
use crate::interpreters::Interpreter;
use crate::interpreters::tracing::Untraced;
use crate::memory::{NodeMemory, Space, text};
use crate::processor::{computer, frames};
use crate::protocol::{END_OF_TURN, NUMBER, PC, Registers, Trap};
use crate::real::{Channels, Pin};
use crate::spins::{self, Finding};
use crate::stub::TICK;
use crate::thread::Thread;
use crate::trace::Trace;
use crate::turns::END_OF_SLICE;
use crate::{End, Error};

/// The reason for which the code of a thread has stopped.
pub(crate) enum Stop {
    Trapped(Trap),
    /// It waits in a loop.
    Spins,
    Preempted,
}

/// Gets the id of a real process, the address of its next instruction, and its files with their relocations.
pub(crate) type Pause = Box<dyn FnOnce(u32, u64, Vec<(PathBuf, u64)>)>;

/// The wanted stacks, by the positions of their actions among those of the current input.
pub(crate) type Inquiry = BTreeMap<usize, Vec<Vec<Caller>>>;

/// Virtual time for which a thread may wait in a loop without system calls.
pub(crate) const LONGEST_SPIN: Duration = Duration::from_secs(60);

/// Number of interruptions after which any loop counts as a wait for a thread that is preempted at an instruction.
const LONGEST_LOOP: u64 = 64;

/// The processes of one node. Dropping it kills and reaps their real processes.
///
/// While any exists, the calling thread stays on one core.
pub struct Processes {
    /// The threads that have not ended, except the running one.
    pub(crate) threads: BTreeMap<ThreadId, Box<Thread>>,
    pub(crate) kernel: Kernel,
    pub(crate) channels: Rc<Channels>,
    pub(crate) memory: Rc<NodeMemory>,
    /// Number of their system calls.
    pub(crate) calls: u64,
    /// Number of their readings of a clock that have met a breakpoint.
    pub(crate) trapped_readings: u64,
    /// In ascending order.
    loaded: Vec<PathBuf>,
    pub(crate) counter: Counter,
    pub(crate) forks: Forks,
    /// The lines of Python code are places.
    pub(crate) traces_lines: bool,
    pub(crate) untraced: Option<Untraced>,
    pub(crate) trace: Option<Trace>,
    /// Called before the next instruction of any thread.
    pub(crate) pause: Option<Pause>,
    pub(crate) inquiry: Option<Box<Inquiry>>,
    /// Number of the times that any thread has got the processor.
    turn_count: u64,
    pub(crate) find_loops: fn(&Path) -> Vec<u8>,
    patience: Duration,
    end: Option<End>,
    _pin: Option<Rc<Pin>>,
}

/// The state of a thread after a trap.
#[derive(PartialEq, Eq)]
pub(crate) enum Next {
    Runs,
    /// It waits, or has ended.
    Stops,
}

impl Processes {
    /// Loads the executable of the kernel's launch. Its first instruction runs in [`run`](Self::run).
    pub fn start(kernel: Kernel) -> Result<Processes, Error> {
        let mut processes = Processes::without_program(kernel)?;
        let id = processes.kernel.create_thread();
        processes.launch(id).map(|()| processes)
    }

    /// Creates those of a node that runs only [commands](Self::start_command).
    #[doc(hidden)]
    pub fn without_program(kernel: Kernel) -> Result<Processes, Error> {
        computer::check()?;
        let kernel = kernel.with_low_descriptors();
        let channels = Channels::new();
        Ok(Processes {
            threads: BTreeMap::new(),
            memory: NodeMemory::new(kernel.memory_beside_files()),
            kernel,
            channels: channels
                .map_err(|error| Error(format!("cannot create a memory file: {error}")))?,
            calls: 0,
            trapped_readings: 0,
            loaded: Vec::new(),
            counter: Counter::default(),
            forks: Forks::default(),
            traces_lines: false,
            untraced: None,
            trace: None,
            pause: None,
            inquiry: None,
            turn_count: 0,
            find_loops,
            patience: Duration::from_secs(20),
            end: None,
            _pin: Pin::current_thread(),
        })
    }

    /// Loads a [command](Kernel::create_command) beside the other processes.
    #[doc(hidden)]
    pub fn start_command(&mut self, launch: &Launch) -> Result<ProcessId, Error> {
        let thread = self.kernel.create_command(launch);
        let command = self.kernel.process_of(thread);
        self.launch(thread).map(|()| command).inspect_err(|_| self.kernel.kill_command(command))
    }

    /// Loads the executable of the running process for its first thread.
    fn launch(&mut self, id: ThreadId) -> Result<(), Error> {
        let launch = self.kernel.launch().clone();
        let name = text(&launch.executable);
        let program = Program::open(
            &mut self.kernel,
            launch.executable,
            launch.arguments,
            launch.environment,
        );
        let program = program.map_err(|(error, file)| match text(&file) {
            file if file == name => Error(format!("cannot execute {name}: {error}")),
            file => Error(format!("cannot execute {name}: its interpreter {file}: {error}")),
        })?;
        let thread = self.begin(id, program)?;
        let thread = thread
            .ok_or_else(|| Error(format!("cannot execute {name}: it does not fit into memory")))?;
        self.threads.insert(id, thread.into());
        Ok(())
    }

    /// The operating system of the node.
    pub fn kernel(&mut self) -> &mut Kernel {
        &mut self.kernel
    }

    /// The operating system, for reading.
    #[doc(hidden)]
    pub fn peek_kernel(&self) -> &Kernel {
        &self.kernel
    }

    /// Number of their system calls so far.
    #[doc(hidden)]
    pub fn call_count(&self) -> u64 {
        self.calls
    }

    /// Number of their system calls and trapped readings of clocks so far. Both cost about the same real time.
    #[doc(hidden)]
    pub fn trap_count(&self) -> u64 {
        self.calls + self.trapped_readings
    }

    /// See [`Kernel::copy_files`].
    pub fn copy_files(&self) -> stormglass_kernel::files::Files {
        self.kernel.copy_files()
    }

    /// The real paths of all executables and libraries that were mapped, in alphabetical order.
    pub fn loaded(&self) -> impl Iterator<Item = &Path> {
        self.loaded.iter().map(PathBuf::as_path)
    }

    /// Passes each further system call and signal to `print`, as a line like those of `strace`. The run stays
    /// the same.
    pub fn trace_calls(&mut self, print: impl FnMut(&str) + 'static) {
        self.trace = Some(Trace::new(print));
    }

    /// Sets the real processor time that a thread may use between two system calls, before it counts as an
    /// [endless loop](End::Loops). The default is 20 seconds.
    pub fn limit_computation(&mut self, time: Duration) {
        self.patience = time;
    }

    /// Runs the threads of all processes until each of them waits. After an end, it only repeats that.
    pub fn run(&mut self) -> Result<(), End> {
        if self.end.is_none() {
            self.end = self.run_threads().err();
        }
        self.end.clone().map_or(Ok(()), Err)
    }

    fn run_threads(&mut self) -> Result<(), End> {
        self.free_ended()?;
        while let Some(id) = self.kernel.next_runnable() {
            let mut thread = self.threads.remove(&id).expect("each thread has registers");
            self.turn_count += 1;
            thread.latest_turn = self.turn_count;
            self.release_killed(None);
            let result = self.run_thread(&mut thread);
            self.note_stop(&thread);
            self.note_loaded(&mut thread.space.borrow_mut());
            self.check_limits(&mut thread.space.borrow_mut())?;
            result?;
            thread.space.borrow().stub.check()?;
            self.release_killed(Some(&thread));
            if !self.kernel.has_ended(id) {
                self.threads.insert(id, thread);
            }
            self.free_ended()?;
        }
        // A deferred signal may have killed the last thread that could run.
        if self.kernel.next_killed().is_some() {
            return self.run_threads();
        }
        self.free_ended()
    }

    pub(crate) fn note_loaded(&mut self, space: &mut Space) {
        while let Some(path) = space.loaded.pop() {
            if let Err(place) = self.loaded.binary_search(&path) {
                self.loaded.insert(place, path);
            }
        }
    }

    /// Releases the robust mutexes of killed threads, while their memory still exists.
    pub(crate) fn release_killed(&mut self, running: Option<&Thread>) {
        while let Some(id) = self.kernel.next_killed() {
            let thread = self
                .threads
                .get(&id)
                .map(Box::as_ref)
                .or(running)
                .expect("each thread has its memory");
            let space = &mut *thread.space.borrow_mut();
            space.fetched.clear();
            self.kernel.release_mutexes(id, space);
        }
    }

    /// Frees the threads of processes that have ended.
    fn free_ended(&mut self) -> Result<(), End> {
        self.release_killed(None);
        while let Some((process, status)) = self.kernel.take_ended() {
            self.threads.retain(|id, _| !self.kernel.has_ended(*id));
            self.forks.note_end(status, self.kernel.now());
            if process == ProcessId::FIRST {
                return Err(match libc::WTERMSIG(status) {
                    0 => End::Exited(libc::WEXITSTATUS(status)),
                    signal => End::Killed(signal),
                });
            }
        }
        Ok(())
    }

    /// Runs a thread until it waits or ends.
    fn run_thread(&mut self, thread: &mut Thread) -> Result<(), End> {
        if thread.is_in_call {
            swap(&mut thread.space.borrow_mut().fetched, &mut thread.fetched);
        }
        loop {
            let number = thread.registers.general[NUMBER];
            if thread.is_in_call
                && (self.call(thread)? == Next::Stops
                    || self.is_preempted_at_call(thread, number, true)
                    || self.passes_turn(thread))
            {
                return Ok(());
            }
            self.release_killed(Some(thread));
            self.enter_handlers(thread);
            if self.kernel.has_ended(thread.id) {
                return Ok(());
            }
            let trap = match self.advance(thread)? {
                Stop::Trapped(trap) => trap,
                Stop::Spins => return self.pause(thread),
                Stop::Preempted => return Ok(()),
            };
            thread.spun = Duration::ZERO;
            if trap.signal == SIGSYS {
                self.begin_call(thread, trap)?;
                let number = thread.registers.general[NUMBER];
                if self.account_for_call(thread, Sysno::new(number as usize)) == Next::Stops
                    || self.is_preempted_at_call(thread, number, false)
                {
                    // Other threads may change the arguments in memory.
                    thread.fetched.clear();
                    return Ok(());
                }
            } else if trap.signal == END_OF_SLICE {
                if self.end_slice_in_loop(thread) == Next::Stops {
                    return Ok(());
                }
            } else if thread.registers.general[PC] == END_OF_TURN {
                self.end_turn(thread);
                return Ok(());
            } else if self.fault(thread, trap) == Next::Stops {
                return Ok(());
            }
        }
    }

    fn enter_handlers(&mut self, thread: &mut Thread) {
        while let Some(delivery) = self.kernel.take_signal(thread.id) {
            if let Some(trace) = &mut self.trace {
                trace.signal(self.kernel.tid(thread.id), delivery.signal);
            }
            let (space, exception) = (&mut *thread.space.borrow_mut(), take(&mut thread.exception));
            thread.spun = Duration::ZERO;
            if frames::enter(&mut thread.registers, &delivery, exception, space).is_err() {
                return self.kernel.end_process(self.kernel.process_of(thread.id), SIGSEGV);
            }
        }
    }

    /// The part of [`execute`](Self::execute) that takes real time.
    pub(crate) fn run_code(&mut self, thread: &mut Thread) -> Result<Option<Trap>, End> {
        let (space, registers) = (&mut *thread.space.borrow_mut(), &mut *thread.registers);
        if let Some(pause) = self.pause.take() {
            // A debugger needs the code in memory, and must not meet that of the simulator.
            space.stub.bar_visits(crate::real::Fallback::Debugger);
            space.stub.flush();
            pause(space.stub.id(), registers.general[PC], space.code_files());
        }
        let clocks = &mut space.stub.message().clocks;
        let [monotonic, wall] = self.kernel.clocks();
        clocks.monotonic = [monotonic.as_secs(), monotonic.subsec_nanos().into()];
        clocks.wall = [wall.as_secs(), wall.subsec_nanos().into()];
        let mut steps = if thread.spun.is_zero() { 0 } else { thread.loop_length };
        let mut interruptions = 0_u64;
        let start = registers.general[PC];
        let predicted =
            space.approaches.predict(start).inspect(|_| space.stub.set_alarm(spins::SOON));
        loop {
            if steps > 0 {
                match spins::examine(space, registers, steps)? {
                    Finding::Spins(length) => {
                        if thread.spun.is_zero() {
                            space.approaches.note(start, length);
                        }
                        thread.loop_length = length;
                        return Ok(None);
                    }
                    Finding::Trapped(trap) => return Ok(Some(trap)),
                    Finding::Works => {}
                }
            }
            let trap = space.run(registers)?;
            if trap.signal == SIGALRM {
                steps = predicted.unwrap_or(0);
                continue;
            }
            if trap.signal != SIGVTALRM {
                return Ok(Some(trap));
            }
            self.check_limits(space)?;
            // The stub reports every second tick. Single steps are slow, so their number grows with the
            // time of the computation, and they become rarer.
            interruptions += 1;
            if interruptions >= LONGEST_LOOP && self.kernel.is_preempted_in_code() {
                return Ok(None);
            }
            let is_due = interruptions.is_power_of_two() || interruptions.is_multiple_of(64);
            steps = if is_due { spins::LONGEST.min(32 * interruptions as usize) } else { 0 };
            thread.slices.interruptions += u64::from(space.counts_loops());
            let ticks = 2 * interruptions.max(thread.slices.interruptions);
            if Duration::from_micros(TICK * ticks) > self.patience {
                space.leave_counter(registers)?;
                return Err(self.endless_loop(space, registers));
            }
        }
    }

    fn endless_loop(&self, space: &mut Space, registers: &Registers) -> End {
        let frames = Interpreter::of(space)
            .and_then(|it| it.describe_loop(space, registers, self.kernel.pid()));
        let place = frames.unwrap_or_else(|| space.describe(registers.general[PC]));
        End::Loops { executable: self.executable(), place }
    }

    pub(crate) fn executable(&self) -> String {
        text(&self.kernel.launch().executable)
    }

    /// True if neither another thread nor a timer could end a loop of the running thread.
    pub(crate) fn is_alone(&self) -> bool {
        self.threads.is_empty()
            && self.kernel.deadline().is_none()
            && !self.kernel.has_processor_timer()
    }

    /// Lets a thread sleep that waits in a loop. The longer it has waited, the longer it sleeps.
    fn pause(&mut self, thread: &mut Thread) -> Result<(), End> {
        if self.is_alone() || thread.spun >= LONGEST_SPIN {
            return Err(self.endless_loop(&mut thread.space.borrow_mut(), &thread.registers));
        }
        let pause = (thread.spun / 4).clamp(Duration::from_millis(1), Duration::from_secs(1));
        thread.spun += pause;
        let until = self.kernel.now() + pause;
        self.kernel.use_processor(thread.id, pause);
        self.kernel.wait_for(thread.id, Reason::Sleep, Some(until));
        Ok(())
    }
}
