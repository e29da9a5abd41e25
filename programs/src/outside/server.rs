//! The node of the outside world: moves bytes between its kernel and the providers, and asks for their faults.

use std::cell::{Cell, RefCell, RefMut};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use stormglass_decoders::secrets::masked;
use stormglass_kernel::internal::{Dialed, Family, Listening};
use stormglass_kernel::{Errno, Kernel};
use stormglass_machine::Time;
use stormglass_outside::{
    Caller, Config, Effect, Fault, Ledger, Providers, Refusal, Served, Session,
};

use super::{Fires, Service};

/// Interval at which a node with a late answer checks if the faults have ended.
const POLL: Duration = Duration::from_millis(250);

/// The [`Service`] of the providers.
pub struct Server {
    config: Arc<Config>,
    /// The host names of the servers. Only their calls meet faults, unless it serves only S3.
    servers: Vec<String>,
    /// Their state.
    pub providers: RefCell<Providers>,
    /// Empty until its first step.
    listeners: Vec<(u16, Listening)>,
    connections: Vec<Connection>,
    deadline: Option<Time>,
    /// The faults have ended, so no answer may be late any more.
    is_healed: Cell<bool>,
    /// The time of the run at which each effect has occurred. Its own clock may differ.
    pub times: RefCell<Vec<Time>>,
    /// The reasons for which it could not serve connections.
    pub problems: BTreeSet<String>,
    /// The call that its latest input has completed, with true if that has had an effect.
    pub latest: Option<(String, bool)>,
}

struct Connection {
    socket: Dialed,
    caller: Caller,
    session: Session,
    /// The caller sends no more.
    is_at_end: bool,
}

impl Server {
    /// Creates one that listens from its first step on.
    pub fn new(config: Arc<Config>, servers: Vec<String>, ledger: Ledger) -> Server {
        let providers = Providers::new(config.clone(), ledger).into();
        let (listeners, connections, deadline, is_healed, problems, latest) = Default::default();
        Server {
            config,
            servers,
            providers,
            listeners,
            connections,
            deadline,
            is_healed,
            times: RefCell::default(),
            problems,
            latest,
        }
    }

    /// The effects so far.
    pub fn ledger(&self) -> RefMut<'_, Ledger> {
        RefMut::map(self.providers.borrow_mut(), |it| &mut it.ledger)
    }

    /// The time of the call that this one repeats.
    pub fn time_of_original(&self, copy: &Effect) -> Option<Time> {
        let is_earlier = |it: &Effect| it.content == copy.content && it.at < copy.at;
        let position = self.ledger().effects().iter().rposition(is_earlier)?;
        self.times.borrow().get(position).copied()
    }

    /// Describes the calls that have reused an idempotency key.
    pub fn mismatches(&self) -> Vec<String> {
        let describe = |it| {
            format!(
                "the provider has refused `{it}`, since it had a known idempotency key with other parameters"
            )
        };
        self.providers.borrow().mismatches().map(describe).collect()
    }

    /// Describes the calls that were refused, since they are not simulated.
    pub fn refusals(&self) -> Vec<String> {
        self.providers.borrow().refusals().iter().map(not_simulated).collect()
    }

    /// The name of a caller, if it is a server.
    pub fn host_of(&self, caller: Caller) -> Option<&str> {
        self.servers.get(caller.node as usize).map(String::as_str)
    }

    fn accept(&mut self, kernel: &mut Kernel) {
        if self.listeners.is_empty() {
            let listen = |port| (port, Listening::open(kernel, port).expect("the port is free"));
            self.listeners = self.config.ports().into_iter().map(listen).collect();
        }
        for (port, listener) in &self.listeners {
            while let Some((socket, node, connection)) = listener.accept(kernel) {
                let (caller, mut seed) = (Caller { node: node.0, connection }, [0; 8]);
                kernel.fill_random(&mut seed);
                let session = Session::new(caller, *port, u64::from_le_bytes(seed));
                self.connections.push(Connection { socket, caller, session, is_at_end: false });
            }
        }
    }

    /// Carries out the calls that have arrived on a connection.
    fn serve(&mut self, connection: &mut Connection, kernel: &mut Kernel, fires: &mut Fires<'_>) {
        let (now, session) = (kernel.now().since(Time::ZERO), &mut connection.session);
        let host = self.servers.get(connection.caller.node as usize);
        let (providers, [_, wall]) = (self.providers.get_mut(), kernel.clocks());
        providers.set_date(wall);
        if session.deadline().is_some_and(|due| due <= now || self.is_healed.get()) {
            providers.release(session);
        }
        let has_faults = host.is_some() || self.config.is_only_s3();
        let earlier = providers.ledger.effects().len();
        while let Some(Served { call, outcome, .. }) = providers
            .serve(session, now, |pattern| has_faults.then(|| fault(pattern, kernel, fires))?)
        {
            kernel.print_line(&format!("{} → {outcome}", masked(&call)));
            self.latest = Some((call, providers.ledger.effects().len() > earlier));
        }
        if let Some(problem) = session.take_problem() {
            let host = host.map_or("a node of the test", String::as_str);
            let problem = format!("the outside world cannot serve {host} as {problem}");
            kernel.print_line(&problem);
            self.problems.insert(problem);
        }
    }
}

impl Service for Server {
    fn advance(&mut self, kernel: &mut Kernel, fires: &mut Fires<'_>) {
        self.latest = None;
        self.accept(kernel);
        for mut connection in std::mem::take(&mut self.connections) {
            connection.read(kernel);
            self.serve(&mut connection, kernel, fires);
            match connection.write(kernel) {
                true => self.connections.push(connection),
                false => connection.socket.close(kernel),
            }
        }
        let now = kernel.now();
        let due = self.connections.iter().filter_map(|it| it.session.deadline()).min();
        let poll = self.deadline.filter(|it| *it > now).unwrap_or(now + POLL);
        self.deadline = due.map(|due| poll.min(Time::ZERO + due));
    }

    fn deadline(&self) -> Option<Time> {
        self.deadline
    }

    fn set_healed(&self, is_healed: bool) {
        self.is_healed.set(is_healed);
    }
}

impl Connection {
    fn read(&mut self, kernel: &mut Kernel) {
        let mut buffer = [0; 4096];
        while !self.is_at_end {
            match self.socket.read(kernel, &mut buffer) {
                Ok(count @ 1..) => self.session.receive(&buffer[..count]),
                Err(Errno::EAGAIN) => break,
                Ok(0) | Err(_) => self.is_at_end = true,
            }
        }
    }

    /// Sends as much as the socket takes. Returns false if the connection is over.
    fn write(&mut self, kernel: &mut Kernel) -> bool {
        let (name, output) = (self.session.take_name(), self.session.output());
        while !output.is_empty() {
            match self.socket.write(kernel, output) {
                Ok(count) => drop(output.drain(..count)),
                Err(error) => return error == Errno::EAGAIN,
            }
            name.iter().for_each(|name| self.socket.name_written(kernel, name));
        }
        // A caller that has only closed its own direction still gets a late answer.
        !self.session.is_ended() && (!self.is_at_end || self.session.deadline().is_some())
    }
}

/// Describes a call that was refused.
pub fn not_simulated(Refusal { pattern, part, .. }: &Refusal) -> String {
    masked(&format!("Stormglass does not simulate {part} of `{pattern}`"))
}

/// Decides the fault of a call with this pattern.
fn fault(pattern: &str, kernel: &Kernel, fires: &mut Fires<'_>) -> Option<Fault> {
    use Family::*;
    // Each is asked each time, so that their numbers do not depend on each other.
    let [limited, unavailable, lost, late] =
        [RATE_LIMIT, UNAVAILABLE_PROVIDER, LOST_ANSWER, LATE_ANSWER]
            .map(|family| kernel.ask_about_call(family, pattern, fires));
    limited
        .map(|_| Fault::RateLimit)
        .or(unavailable.map(|_| Fault::Unavailable))
        .or(lost.map(|_| Fault::LostAnswer))
        .or(late.map(|seconds| Fault::LateAnswer(Duration::from_secs(seconds))))
}
