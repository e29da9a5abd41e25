//! Operates a server for a driver: runs commands inside its node, stops it, and starts it.
//!
//! A crash loses all state of a [`Program`], but a half-replaced disk must still be replaced. So the driver keeps the
//! [`Orders`] in its ghost state, and shows them before each input. The node works towards them, and answers.

mod state;

use std::ffi::OsString;
use std::time::Duration;

use stormglass_kernel::files::Change;
use stormglass_machine::{Env, Machine, RequestId, Time};

use self::state::Answer;
pub(crate) use self::state::Operated;
pub use self::state::{Disk, Orders, Replacement, Server, Task, TaskResult};
use super::Program;
use crate::Executable;
use crate::output::with_output;
use crate::running::{End, Running};
use crate::stop::Stop;

/// The pause after a command doubles from the first of these to the second.
const PAUSES: [Duration; 2] = [Duration::from_millis(100), Duration::from_secs(2)];

/// Number of lines of output in the failure of a command.
const LAST_LINES: usize = 3;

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
