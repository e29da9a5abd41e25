//! Operates a server for a driver: runs commands inside its node, stops it, and starts it.
//!
//! A crash loses all state of a [`Program`], but a half-replaced disk must still be replaced. So the driver keeps the
//! [`Orders`] in its ghost state, and shows them before each input. The node works towards them, and answers.

use std::cell::{Cell, RefCell};
use std::ffi::OsString;
use std::time::Duration;

use stormglass_kernel::ProcessId;
use stormglass_kernel::files::Change;
use stormglass_machine::{Env, Machine, NodeId, RequestId, Time};

use super::Program;
use super::replacement::{Disk, Replacement};
use crate::Executable;
use crate::output::with_output;
use crate::running::{End, Running};
use crate::stop::Stop;

/// The pause after a command doubles from the first of these to the second.
const PAUSES: [Duration; 2] = [Duration::from_millis(100), Duration::from_secs(2)];

/// Number of lines of output in the failure of a command.
const LAST_LINES: usize = 3;

/// The state that a driver wants a node to have.
#[derive(Clone, Copy, Debug, Default)]
pub struct Orders {
    /// That of its first process.
    pub server: Server,
    /// The node repeats it in that state, for as long as it is ordered.
    pub task: Option<Task>,
    /// The request of the task has no timeout, so the node answers it even after an exit for good.
    pub is_awaited: bool,
}

/// The wanted state of the first process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Server {
    /// It runs.
    #[default]
    Runs,
    /// It runs, but may exit for good.
    MayExit,
    /// It gets `SIGTERM`, is killed after this time, and stays down.
    Stops(Duration),
    /// It is killed, and stays down. The files return to their prepared state, or become a [given disk](Program::give_disk).
    LosesDisk,
    /// It is stopped for good, so that a replacement can start. The task waits.
    Drains {
        /// Time until its stop signal.
        signal: Duration,
        /// Time until the kill.
        kill: Duration,
    },
    /// It starts as in the warm-up. The task succeeds when the node is ready.
    Replaces(Replacement),
}

/// A command for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Task {
    /// Each result is an answer to this request.
    pub request: RequestId,
    /// A position among the [inner commands](Executable::inner_command). Without one, the task succeeds at once.
    pub command: Option<usize>,
    /// Time after which the command is killed.
    pub limit: Duration,
    /// Stories have the standard error of the command, even if it succeeds.
    pub is_logged: bool,
}

/// The result of a [`Task`].
#[derive(Debug)]
pub enum TaskResult<'r> {
    /// The request has not become a task.
    Skipped,
    /// The command has exited with status 0, after this output.
    Succeeded(&'r [u8]),
    /// The predicate of a sentence about the command.
    Failed(String),
}

type Answer<A> = fn(TaskResult<'_>) -> A;

/// The orders of a node, and its progress.
pub(super) struct Operated<A> {
    pub(super) orders: Cell<Option<(Orders, Answer<A>)>>,
    /// The first process runs, or is about to start.
    pub(super) serves: bool,
    task: Option<Task>,
    /// The task for which the node has started with a new disk.
    new_disk: Option<Task>,
    pub(super) command: Option<ProcessId>,
    /// The end of the command's time, or of the pause after it.
    pub(super) deadline: Option<Time>,
    pause: Duration,
    output: Vec<u8>,
    /// The order with which the node has started, if it replaces another.
    pub(super) replacement: Option<Replacement>,
    pub(super) given_disk: Cell<Option<Disk>>,
    pub(super) withdrawn: RefCell<Option<Vec<NodeId>>>,
}

impl<A> Operated<A> {
    pub(super) fn new(serves: bool) -> Self {
        let (orders, task, command, deadline, pause, output) = Default::default();
        let (new_disk, replacement, given_disk, withdrawn) = Default::default();
        Operated {
            orders,
            serves,
            task,
            new_disk,
            command,
            deadline,
            pause,
            output,
            replacement,
            given_disk,
            withdrawn,
        }
    }

    #[inline]
    pub(super) fn has_orders(&self) -> bool {
        self.orders.get().is_some()
    }

    fn orders(&self) -> Orders {
        self.orders.get().map(|(orders, _)| orders).unwrap_or_default()
    }

    pub(super) fn may_exit(&self) -> bool {
        self.orders().server == Server::MayExit
    }

    /// True if this end of the first process is allowed, and it shall not start again.
    pub(super) fn lets_exit(&mut self, end: &End) -> bool {
        let exits = self.may_exit() && end.is_orderly();
        self.serves &= !exits;
        exits
    }
}

#[doc(hidden)]
impl<Q: 'static, A: 'static> Program<Q, A> {
    /// Sets the orders for its next step.
    pub fn order(&self, orders: Option<Orders>, answer: Answer<A>) {
        self.operated.orders.set(orders.zip(Some(answer)));
    }

    /// The standard output of its latest task.
    pub fn output_of_task(&self) -> &[u8] {
        &self.operated.output
    }

    pub(super) fn answer(&self, request: RequestId, result: TaskResult<'_>) {
        let answer = self.operated.orders.get().map(|(_, answer)| (request, answer(result)));
        self.desk.answers.borrow_mut().extend(answer);
    }

    /// Answers a request, unless it has become the task.
    pub(super) fn skip_unless_ordered(&mut self, request: RequestId) {
        let Orders { task, is_awaited, .. } = self.operated.orders();
        if self.end.is_some() && !is_awaited || task.is_none_or(|task| task.request != request) {
            self.answer(request, TaskResult::Skipped);
        }
    }

    /// Prepares the start of the node.
    #[cold]
    pub(super) fn boot_as_ordered<M: Machine<Record = Change>>(&mut self, env: &mut Env<'_, M>) {
        let Some((Orders { server, task, .. }, _)) = self.operated.orders.get() else { return };
        self.operated.serves = !matches!(server, Server::Stops(_) | Server::LosesDisk);
        if let Server::Replaces(replacement) = server {
            self.begin_replacement(replacement);
        }
        if server == Server::LosesDisk {
            let files = self.files_of_new_disk();
            env.checkpoint(self.files.insert(files).checkpoint());
            env.flush();
            self.operated.new_disk = task;
        }
    }

    /// Works towards the orders, at the end of a step. False if the run fails.
    #[cold]
    pub(super) fn follow_orders<M: Machine>(&mut self, env: &mut Env<'_, M>) -> bool {
        let (now, Orders { server, task, is_awaited }) = (env.now(), self.operated.orders());
        let is_new = std::mem::replace(&mut self.operated.task, task) != task;
        let is_due = self.operated.deadline.take_if(|time| is_new || *time <= now).is_some();
        if !self.is_alive() {
            if let Some(task) = task.filter(|_| is_awaited && self.end.is_some()) {
                self.answer_after_exit(server, task);
            }
            return true;
        }
        if is_new {
            self.operated.pause = PAUSES[0];
        }
        // The previous task may have left the server down.
        let server = if is_new && server == Server::MayExit { Server::Runs } else { server };
        let mut has_acted = self.steer(server, now);
        if is_due && let Some(command) = self.operated.command.take() {
            self.kernel().kill_command(command);
            self.kernel().take_command(command);
            if let Some(task) = task.filter(|_| !is_new) {
                self.finish_task(task, Err(format!("has not ended within {:?}", task.limit)), now);
            }
            has_acted = true;
        }
        if let (Some(task), None, Stop::None(_)) = (task, self.operated.deadline, self.stop)
            && !matches!(server, Server::Drains { .. } | Server::Replaces(_))
        {
            has_acted |= self.begin_task(task, now);
        }
        let continues = !has_acted || !self.is_alive() || self.run(env);
        if let Some(task) = task.filter(|_| continues) {
            match server {
                Server::Replaces(replacement) => self.report_readiness(replacement, task, now),
                _ => self.collect_task(task, now),
            }
        }
        continues
    }

    /// Stops or starts the first process. True if threads may be able to run.
    fn steer(&mut self, server: Server, now: Time) -> bool {
        let has_begun = matches!(self.running, Some(Running::Executable(_)));
        match (server, self.operated.serves, self.stop) {
            (Server::Stops(grace), true, Stop::None(_)) if has_begun => {
                self.stop = Stop::Planned(now, now + grace)
            }
            (Server::Drains { signal, kill }, true, Stop::None(_)) if has_begun => {
                self.stop = Stop::Planned(now + signal, now + kill)
            }
            (Server::Drains { .. }, _, Stop::None(_)) | (Server::Stops(_), true, Stop::None(_)) => {
                self.stop = Stop::Done
            }
            (Server::LosesDisk, ..) if self.operated.new_disk != self.operated.task => {
                self.stop = Stop::Done
            }
            (Server::Runs, false, _) => {
                self.operated.serves = true;
                self.kernel().kill();
                let kernel = self.kernel().restarted();
                self.spawn(kernel, now, Duration::ZERO);
            }
            _ => {}
        }
        let signals = self.stop.advance(now);
        if signals {
            self.send_stop_signal();
        }
        signals
    }

    /// False if the node cannot run commands yet.
    fn begin_task(&mut self, task: Task, now: Time) -> bool {
        let Some(Running::Executable(processes)) = &mut self.running else { return false };
        match task.command.map(|nth| processes.start_command(&self.boot.inner_commands[nth])) {
            Some(Ok(command)) => {
                (self.operated.command, self.operated.deadline) =
                    (Some(command), Some(now + task.limit))
            }
            Some(Err(error)) => {
                self.finish_task(task, Err(format!("has not started: {error}")), now)
            }
            None => self.finish_task(task, Ok(Vec::new()), now),
        }
        true
    }

    fn collect_task(&mut self, task: Task, now: Time) {
        let Some(end) = self.operated.command.and_then(|it| self.kernel().take_command(it)) else {
            return;
        };
        let result = match End::of_status(end.status) {
            End::Exited(0) => {
                if task.is_logged {
                    self.inspection.add_printed(&end.errors);
                }
                Ok(end.output)
            }
            other => {
                let printed = String::from_utf8_lossy(&end.output) + &*end.errors;
                Err(with_output(&other.to_string(), &printed, LAST_LINES))
            }
        };
        self.finish_task(task, result, now);
    }

    fn finish_task(&mut self, task: Task, result: Result<Vec<u8>, String>, now: Time) {
        // The server must find the work of the command, even after a power failure.
        if result.is_ok() && !self.operated.serves {
            self.kernel().sync();
            self.operated.pause = PAUSES[0];
        }
        let operated = &mut self.operated;
        (operated.command, operated.deadline) = (None, Some(now + operated.pause));
        operated.pause = PAUSES[1].min(2 * operated.pause);
        match result {
            Ok(output) => {
                self.answer(task.request, TaskResult::Succeeded(&output));
                self.operated.output = output;
            }
            Err(problem) => self.answer(task.request, TaskResult::Failed(problem)),
        }
    }
}

impl Executable {
    /// Adds a command that a [`Task`] can run inside its node.
    #[doc(hidden)]
    pub fn inner_command(mut self, words: Vec<String>) -> Self {
        self.inner_commands.push(words.into_iter().map(OsString::from).collect());
        self
    }

    /// Lets it start only by [`Orders`]. The warm-up does not wait for it.
    #[doc(hidden)]
    pub fn spare(self) -> Self {
        Executable { is_spare: true, ..self.unawaited() }
    }
}
