//! Runs a user's command inside a node, in a [`Branch`] of a run.

mod kept;
mod state;

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_kernel::files::S_IFREG;
use stormglass_kernel::internal::Installed;
use stormglass_kernel::{Launch, ProcessId};
use stormglass_machine::{Machine, NodeId, Time};
use stormglass_simulator::internal::execution::Branch;
use stormglass_simulator::{Scenario, TIME_GOES_ON};

pub use self::state::Console;
use self::state::Session;
pub(crate) use self::state::Visit;
use super::{Program, Wake};
use crate::files::file_type;
use crate::running::{End, Running};
use crate::stop::Stop;

/// Time for the answer to a line of a command that polls its input, since it may poll a socket, too.
const ANSWER: Duration = Duration::from_millis(200);

/// A command of the user.
pub struct Exec<'e> {
    /// The executable and its arguments.
    pub words: &'e [String],
    /// Its whole standard input. `None` if the console gives it on demand.
    pub input: Option<&'e [u8]>,
    /// Virtual time within which it must end, or ask for input.
    pub within: Duration,
    /// Real time for which the run is kept for a further command.
    pub keep: Duration,
}

impl Exec<'_> {
    /// Runs it, and returns its status as a shell would.
    ///
    /// # Errors
    ///
    /// If it cannot start, or does not end by itself.
    pub fn run<Q: 'static, A: 'static, S>(
        &self,
        branch: Branch<S>,
        node: NodeId,
        console: &mut dyn Console,
    ) -> Result<i32, String>
    where
        S: Scenario<Machine = Program<Q, A>>,
        Program<Q, A>: Machine<Timer = Wake>,
    {
        let mut session = Session { branch, node, console, noted: BTreeSet::new() };
        session.noted.extend(session.branch.take_failure().map(|it| it.violation.detail));
        session.recover();
        let command = session.start(self)?;
        session.follow(command, self.within)
    }
}

impl<Q: 'static, A: 'static, S> Session<'_, '_, S>
where
    S: Scenario<Machine = Program<Q, A>>,
    Program<Q, A>: Machine<Timer = Wake>,
{
    /// Starts the command as soon as the node can run one.
    fn start(&mut self, exec: &Exec) -> Result<ProcessId, String> {
        let (node, began) = (self.node, self.branch.cluster().now());
        loop {
            let waited = self.branch.cluster().now().since(began);
            if let Some(program) = self.branch.machine(node) {
                let has_begun = matches!(program.running, Some(Running::Executable(_)));
                let visit = program.visit();
                if let Some(started) = visit.started.take() {
                    if !waited.is_zero() {
                        self.console.note(&format!("the node is down, paused or busy at this step; the command starts {waited:.1?} later"));
                    }
                    return started;
                }
                if visit.wanted.is_none() || has_begun && std::mem::take(&mut visit.was_early) {
                    visit.wanted = Some((exec.words.to_vec(), exec.input.map(Vec::from)));
                    self.branch.wake(node, Wake);
                }
            }
            if !self.branch.advance(began + exec.within) {
                return Err(format!(
                    "it stays down for {:?}; name another step, or raise --within",
                    exec.within
                ));
            }
            self.note_failure()?;
        }
    }

    fn follow(&mut self, command: ProcessId, within: Duration) -> Result<i32, String> {
        const ENDED: &str =
            "its first process has ended, and the command with it; name another step";
        let (mut since, mut pause) = (self.branch.cluster().now(), Duration::ZERO);
        loop {
            let kernel = self
                .branch
                .machine(self.node)
                .and_then(|it| it.running.as_mut())
                .ok_or(ENDED)?
                .kernel();
            let [output, errors] = kernel.take_console_output().ok_or(ENDED)?;
            if !output.is_empty() || !errors.is_empty() {
                self.console.print(&output, &errors);
            }
            match kernel.take_command(command).map(|end| End::of_status(end.status)) {
                Some(End::Exited(status)) => return Ok(status),
                Some(end) => return Ok(128 + end.signal().unwrap_or_default()),
                None => {}
            }
            let demand = kernel.console_demand();
            let (blocks, polls) = demand.unwrap_or_default();
            if blocks || !self.branch.advance(since + if polls { pause } else { within }) {
                let late = format!("the command has not ended within {within:?} of virtual time");
                match demand {
                    None => return Err(format!("{late}; raise --within")),
                    Some((false, false)) => {
                        self.console.note(&format!("{late}; it gets your next line"))
                    }
                    Some(_) => {}
                }
                self.branch
                    .machine(self.node)
                    .ok_or(ENDED)?
                    .kernel()
                    .give_console_input(&self.console.read());
                self.branch.wake(self.node, Wake);
                (since, pause) = (self.branch.cluster().now(), ANSWER);
            }
            self.note_failure()?;
        }
    }

    fn note_failure(&mut self) -> Result<(), String> {
        let Some(failure) = self.branch.take_failure() else { return Ok(()) };
        let detail = failure.violation.detail;
        if failure.property == TIME_GOES_ON {
            return Err(format!("{detail}; name an earlier step"));
        }
        if self.noted.insert(detail.clone()) {
            self.console.note(&format!("meanwhile: {}", detail.lines().next().unwrap_or_default()));
        }
        self.recover();
        Ok(())
    }

    /// Lets the nodes that have failed the run continue.
    fn recover(&mut self) {
        for node in (0..self.branch.cluster().count()).map(NodeId) {
            if let Some(failed) = self.branch.machine(node).filter(|it| it.ends.borrow().has_failed)
            {
                failed.visit();
                self.branch.wake(node, Wake);
            }
        }
    }
}

impl<Q: 'static, A: 'static> Program<Q, A> {
    fn visit(&mut self) -> &mut Visit {
        self.visit.get_or_insert_default()
    }

    /// Continues after a failure, and starts the user's command, before the threads of a step run.
    #[cold]
    pub(super) fn attend(&mut self, now: Time) {
        let has_failed = std::mem::take(&mut self.ends.borrow_mut().has_failed);
        let has_ended =
            has_failed && (self.kernel().excess().is_some() || self.running().run().is_err());
        let lacks_process =
            self.end.is_some() || self.duty.as_ref().is_some_and(|it| !it.is_client());
        if has_ended || lacks_process && self.visit().wanted.is_some() {
            self.retire(now);
        }
        if self.visit().is_retired {
            self.operated.orders.take();
        }
        if let Some((words, input)) = self.visit().wanted.take() {
            match self.start_for_user(&words, input.as_deref()).transpose() {
                None => {
                    (self.visit().wanted, self.visit().was_early) = (Some((words, input)), true)
                }
                started => self.visit().started = started,
            }
        }
    }

    /// Ends all processes. The node keeps its files, and runs only commands.
    fn retire(&mut self, now: Time) {
        self.visit().is_retired = true;
        (self.end, self.duty, self.operated.serves) = (None, None, false);
        self.boot.startup.finish();
        self.kernel().kill();
        let kernel = self.kernel().restarted();
        self.stop = Stop::None(now);
        self.spawn(kernel, now, Duration::ZERO);
    }

    /// `None` if the node cannot run commands yet.
    fn start_for_user(
        &mut self,
        words: &[String],
        input: Option<&[u8]>,
    ) -> Result<Option<ProcessId>, String> {
        let Some(Running::Executable(processes)) = &mut self.running else { return Ok(None) };
        let (mut launch, name) =
            (self.boot.launch.clone(), words.first().ok_or("the command is empty")?);
        let files = processes.copy_files();
        let is_program = |path: &Vec<u8>| {
            files
                .stat(path.into(), true)
                .is_ok_and(|it| file_type(&it) == S_IFREG && it.attributes.mode & 0o111 != 0)
        };
        launch.executable = match name.contains('/') {
            true => name.clone().into(),
            false => search_path(&launch)
                .map(|folder| [folder, b"/", name.as_bytes()].concat())
                .find(is_program)
                .ok_or_else(|| {
                    format!("its PATH has no {name:?}; give the path, or choose a node that has it")
                })?,
        };
        launch.arguments = words.iter().map(|word| word.clone().into()).collect();
        let command =
            processes.start_command(&launch).map_err(|error| format!("{error}; check the path"))?;
        processes.kernel().attach_console(command);
        if let Some(input) = input {
            processes.kernel().give_console_input(input);
            processes.kernel().give_console_input(&[]);
        } else {
            processes.kernel().merge_console_output();
        }
        Ok(Some(command))
    }
}

fn search_path(launch: &Launch) -> impl Iterator<Item = &[u8]> {
    let path = launch.environment.iter().find_map(|it| it.strip_prefix(b"PATH="));
    path.unwrap_or(Installed::USUAL_PATH.as_bytes()).split(|byte| *byte == b':')
}
