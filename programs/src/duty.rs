//! The duty of a node that takes requests: a client that speaks in lines, a command, an agent or a service.

use std::any::Any;
use std::cell::{Cell, RefCell};

use stormglass_history::History;
use stormglass_kernel::Kernel;
use stormglass_kernel::internal::Dialed;
use stormglass_machine::{RequestId, Time};

use crate::Executable;
use crate::agent::{Agent, Peers};
use crate::output::with_output;
use crate::outside::{Fires, Service};
use crate::running::End;

/// Number of lines of output in the failure of a command.
const LAST_LINES: usize = 5;

/// The way in which an executable takes requests.
#[non_exhaustive]
pub enum Duty<Q, A> {
    /// It reads requests from its standard input, and prints the answers.
    Client(Box<dyn Protocol<Q, A>>),
    /// It starts for a request, unless it is still running. Its end is the answer.
    Command {
        /// True for the requests that start it.
        starts: fn(&Q) -> bool,
        /// Gets the description of its end, unless that is an exit with status 0.
        answer: fn(Option<String>) -> A,
    },
    /// Code of the test answers the requests.
    Agent(Box<RefCell<dyn Agent<Q, A>>>),
    /// It takes none. Code of the test serves the connections of other nodes.
    Service(Box<dyn Service>),
}

/// The lines of a client.
pub trait Protocol<Q, A> {
    /// The line for a request. `None` if it is not one for a client.
    fn line(&mut self, id: RequestId, request: Q) -> Option<String>;

    /// Reads a line of the client's output.
    ///
    /// # Errors
    ///
    /// What is wrong with the line.
    fn answer(&mut self, line: &str) -> Result<(RequestId, A), String>;
}

/// A duty, and its progress.
pub(crate) struct OnDuty<Q, A> {
    duty: Duty<Q, A>,
    /// The request for which a command runs.
    running_for: Option<RequestId>,
    /// The first line of a client that is no valid answer.
    pub(crate) wrong_answer: Option<String>,
    has_printed: bool,
    /// The output of a client ends within a line.
    lacks_newline: bool,
    /// An agent leaves the connections of unanswered requests open.
    pub(crate) keeps_connections: Cell<bool>,
}

impl<Q, A> OnDuty<Q, A> {
    pub(crate) fn new(duty: Duty<Q, A>) -> Self {
        OnDuty {
            duty,
            running_for: None,
            wrong_answer: None,
            has_printed: false,
            lacks_newline: false,
            keeps_connections: Cell::new(false),
        }
    }

    pub(crate) fn is_client(&self) -> bool {
        matches!(self.duty, Duty::Client(_))
    }

    /// True if its executable shall not start now.
    pub(crate) fn is_idle(&self) -> bool {
        match &self.duty {
            Duty::Client(_) => false,
            Duty::Command { .. } => self.running_for.is_none(),
            Duty::Agent(agent) => !agent.borrow().runs_command(),
            Duty::Service(_) => true,
        }
    }

    /// Prepares a kernel for the first process.
    pub(crate) fn connect(&self, kernel: Kernel) -> Kernel {
        match &self.duty {
            Duty::Client(_) => kernel.with_requests(),
            Duty::Agent(agent) if agent.borrow().reads_output() => kernel.with_captured_output(),
            _ => kernel,
        }
    }

    /// Shows an agent the run, before an input of its node.
    pub(crate) fn show(&self, history: &History<Q, A>, peers: &dyn Peers, is_request: bool) {
        if let Duty::Agent(agent) = &self.duty {
            agent.borrow_mut().read_history(history, is_request);
            agent.borrow_mut().look_around(peers);
        }
    }

    pub(crate) fn read_notes(&self, read: &mut dyn FnMut(&dyn Any)) {
        match &self.duty {
            Duty::Agent(agent) => agent.borrow().notes().into_iter().for_each(read),
            Duty::Service(service) => read(&**service),
            Duty::Client(_) | Duty::Command { .. } => {}
        }
    }

    /// See [`Agent::route`].
    pub(crate) fn route(&self) -> Option<String> {
        if let Duty::Agent(agent) = &self.duty { agent.borrow().route() } else { None }
    }

    /// Lets an agent continue.
    pub(crate) fn advance(&mut self, kernel: &mut Kernel, answers: &mut Vec<(RequestId, A)>) {
        let Duty::Agent(agent) = &mut self.duty else { return };
        // It reads packets whole.
        while !agent.get_mut().runs_command() && kernel.deliver_rest() {}
        if self.keeps_connections.get() {
            Dialed::keep_abandoned(kernel);
        }
        if let Err(problem) = agent.get_mut().advance(kernel, answers) {
            self.wrong_answer.get_or_insert(problem);
        }
    }

    pub(crate) fn service(&self) -> Option<&dyn Service> {
        if let Duty::Service(service) = &self.duty { Some(&**service) } else { None }
    }

    /// Lets a service continue.
    pub(crate) fn serve(&mut self, kernel: &mut Kernel, fires: &mut Fires<'_>) {
        let Duty::Service(service) = &mut self.duty else { return };
        while kernel.deliver_rest() {}
        service.advance(kernel, fires);
    }

    /// The time at which an agent, a service or one of their connections continues.
    pub(crate) fn deadline(&self, kernel: &Kernel) -> Option<Time> {
        let own = match &self.duty {
            Duty::Agent(agent) => agent.borrow().deadline(),
            _ => self.service()?.deadline(),
        };
        own.into_iter().chain(kernel.network_deadline()).min()
    }

    /// Takes a request. Returns false if it is of the wrong kind.
    pub(crate) fn take(&mut self, id: RequestId, request: Q, kernel: &mut Kernel) -> bool {
        match &mut self.duty {
            Duty::Client(protocol) => {
                protocol.line(id, request).map(|line| kernel.give_line(&line)).is_some()
            }
            Duty::Command { starts, .. } => {
                self.running_for.get_or_insert(id);
                starts(&request)
            }
            Duty::Agent(agent) => agent.get_mut().take(id, request, kernel),
            Duty::Service(_) => false,
        }
    }

    /// Collects the answers that a client has printed.
    pub(crate) fn collect(&mut self, kernel: &mut Kernel, answers: &mut Vec<(RequestId, A)>) {
        let Duty::Client(protocol) = &mut self.duty else { return };
        self.lacks_newline = kernel.has_unfinished_answer();
        for line in kernel.take_answers().lines().filter(|line| !line.trim().is_empty()) {
            self.has_printed = true;
            match protocol.answer(line) {
                Ok(answer) => answers.push(answer),
                Err(problem) => drop(self.wrong_answer.get_or_insert(problem)),
            }
        }
    }

    /// The probable mistake of a client that does not answer.
    pub(crate) fn cause_of_silence(&self) -> Option<&'static str> {
        if self.lacks_newline {
            return Some(
                "The client's output ends within a line: end each answer with a newline, and flush it",
            );
        }
        (!self.has_printed && !matches!(self.duty, Duty::Agent(_))).then_some(
            "The client has printed nothing on standard output: end each answer with a newline, and \
             flush it. If it waits for a server, give it a timeout",
        )
    }

    /// Passes the end of a command with this output to its agent. False if it has none, or if the end fails the run.
    pub(crate) fn ended_for_agent(&mut self, end: &End, output: &str, kernel: &mut Kernel) -> bool {
        let (Duty::Agent(agent), End::Exited(_) | End::Killed(_)) = (&mut self.duty, end) else {
            return false;
        };
        let streams = kernel.take_captured().unwrap_or_else(|| [String::new(), output.to_owned()]);
        agent.get_mut().command_ended(match (end, streams) {
            (End::Exited(0), [output, _]) => Ok(output),
            (_, streams) => Err(with_output(&end.to_string(), &streams.concat(), LAST_LINES)),
        });
        true
    }

    /// The answer for the end of a command with this output. `None` if the end fails the run.
    pub(crate) fn ended(
        &mut self,
        end: &End,
        output: &str,
        hints: impl FnOnce() -> String,
    ) -> Option<(RequestId, A)> {
        let Duty::Command { answer, .. } = self.duty else { return None };
        let failure = match end {
            End::Exited(0) => None,
            End::Exited(_) | End::Killed(_) => Some(
                with_output(&end.to_string(), output, LAST_LINES)
                    + &hints().replacen('\n', ". ", 1).replace('\n', " "),
            ),
            _ => return None,
        };
        Some((self.running_for.take()?, answer(failure)))
    }
}

impl Executable {
    /// Marks it as one with a [`Duty`]. It takes no part in the measurement of the warm-up.
    #[doc(hidden)]
    pub fn driven(mut self) -> Self {
        self.is_driven = true;
        self
    }
}
