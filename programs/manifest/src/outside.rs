//! The outside world: one further node that has all other names, and the checker of its calls.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use stormglass_decoders::secrets::tokens_in_path;
use stormglass_history::{CallId, Outcome};
use stormglass_machine::{Kind as _, NodeId};
use stormglass_outside::{Config, Effect, Ledger, Repetition, authority_pem, java_store};
use stormglass_process::Executable;
use stormglass_process::internal::{
    Key, OutsideServer as Server, Peers, Rules, Service, ServicePlan, not_simulated,
};
use stormglass_simulator::{
    ClientEvent, Cluster, Counters, Event, GapKind, SIMULATED_CALLS, Verdict, Violation,
};

use crate::change::Change;
use crate::checkers::{Checkers, Node};
use crate::findings::Cause;
use crate::manifest::{self, Command, Group, Manifest, Role, Secrets};
use crate::protocol::body;
use crate::scenario::Simulated;
use crate::workload::type_of;

pub(crate) const ONCE: &str = "outside calls take effect once";

/// The remedy for a call that is not simulated.
const OWN_ANSWER: &str =
    "give the call an answer in [outside.answers], or serve its host by a node with `aliases`";

/// The name of its group, and that for a manifest which has taken the first.
const NAMES: [&str; 2] = ["outside", "stormglass-outside"];

/// The settings of the outside world.
#[derive(Hash)]
pub(crate) struct Outside {
    config: Arc<Config>,
    /// The files from which answers come.
    pub(crate) recordings: Vec<PathBuf>,
    /// The host names of the servers. The other nodes belong to the test, so their calls meet no faults.
    servers: Vec<String>,
    round_trip: Duration,
    has_clients: bool,
}

impl fmt::Debug for Outside {
    /// A recording can be large.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Outside").finish_non_exhaustive()
    }
}

impl ServicePlan for Outside {
    fn start(&self) -> Box<dyn Service> {
        let ledger = Ledger::new(self.round_trip, self.has_clients);
        Box::new(Server::new(self.config.clone(), self.servers.clone(), ledger))
    }

    fn key(&self) -> Key {
        Key::of(self)
    }
}

impl Manifest {
    /// Adds the node of the outside world. It comes last, so that all others keep their numbers.
    pub(crate) fn turn_outside_on(&mut self, mut config: Config, recordings: Vec<PathBuf>) {
        let secrets = self.nodes().flat_map(|(_, node)| &node.secrets.0);
        secrets.flat_map(|(_, value)| tokens_in_path(value)).for_each(|it| config.hide(it));
        let mut servers = self.hosts();
        let is_taken = self.groups.iter().any(|it| it.name.eq_ignore_ascii_case(NAMES[0]))
            || servers.contains(&format!("{}-0", NAMES[0]));
        servers.truncate(self.client_nodes().start as usize);
        let node = manifest::Node {
            run: Command { file: self.file.clone(), ..Command::default() },
            ready: None,
            image: None,
            upgrade: None,
            time_to_end: None,
            old: None,
            prepare: Vec::new(),
            env: Vec::new(),
            secrets: Secrets(Vec::new()),
            files: Vec::new(),
            options: Change::from_iter([]),
            rules: Rules::default(),
            inner: Vec::new(),
            is_service: false,
        };
        let name = NAMES[usize::from(is_taken)].to_owned();
        self.groups.push(Group { name, role: Role::Outside, nodes: vec![node] });
        let (round_trip, has_clients) = (self.phases.latency * 2, self.clients.is_some());
        let config = config.into();
        self.outside =
            Some(Outside { config, recordings, servers, round_trip, has_clients }.into());
    }

    /// Lets a node trust the certificates of the outside world, if there is one.
    pub(crate) fn trusting_outside(&self, executable: Executable) -> Executable {
        match self.outside {
            Some(_) => executable.trust(authority_pem(), &java_store()),
            None => executable,
        }
    }

    pub(crate) fn with_outside(&self, programs: Simulated) -> Simulated {
        if self.outside.is_none() {
            return programs;
        }
        let allows = Vec::from_iter(self.nodes().map(|(_, it)| it.rules.allows_unsimulated_calls));
        let manifest = self.clone();
        programs
            .always(SIMULATED_CALLS, move |world, _| is_simulated(world, &allows))
            .finally(ONCE, move |world| {
                verdict(&manifest, world).and(Checkers::verdict(world.ghost(), ONCE))
            })
    }

    /// Tells the outside world what no provider can see: the requests of clients, and the arrival of its answers.
    pub(crate) fn observe_outside(&self, cluster: &Cluster<Node>, event: Event<'_, Node>) {
        let Some(server) = self.outside.as_ref().and_then(|_| server(cluster)) else { return };
        match event {
            Event::Client { what: ClientEvent::Invoked { request }, .. } => {
                let body = body(request);
                server.ledger().note_request(body.as_ref().map_or(request.kind(), type_of));
            }
            Event::Stepped { node, .. } if node.0 + 1 == cluster.count() => {
                server.times.borrow_mut().resize(server.ledger().effects().len(), cluster.now());
            }
            Event::Stepped { node, .. }
                if let Some(connection) = cluster.get(node).and_then(Node::outside_answer) =>
            {
                server.ledger().note_received(connection);
            }
            Event::Input { node, .. } if node.0 + 1 == cluster.count() => {
                let open = cluster.history().calls().iter().rposition(|call| {
                    matches!(call.outcome, Outcome::Unknown { at: None })
                        && self.is_client(call.client.0)
                });
                server.ledger().open_request = open.map(|call| call as u32);
            }
            _ => {}
        }
    }
}

fn server(cluster: &Cluster<Node>) -> Option<&Server> {
    cluster.get(NodeId(cluster.count() - 1))?.service()
}

fn ask<T>(peers: &dyn Peers, outside: NodeId, list: impl Fn(&Server) -> Vec<T>) -> Vec<T> {
    let mut all = Vec::new();
    peers.read_notes(outside, &mut |it| all.extend(it.downcast_ref().into_iter().flat_map(&list)));
    all
}

/// The effects that the servers have had on the outside world so far, the oldest first.
pub(crate) fn effects(peers: &dyn Peers, outside: NodeId) -> Vec<Effect> {
    ask(peers, outside, |server| {
        server
            .ledger()
            .effects()
            .iter()
            .filter(|it| server.host_of(it.caller).is_some())
            .cloned()
            .collect()
    })
}

/// The texts of all calls so far, among which are the mails.
pub(crate) fn messages(peers: &dyn Peers, outside: Option<NodeId>) -> Vec<Arc<str>> {
    let all =
        |server: &Server| server.ledger().effects().iter().map(|it| it.message.clone()).collect();
    outside.map(|it| ask(peers, it, all)).unwrap_or_default()
}

/// The call that the latest input of the outside world has completed, with true if that has had an effect.
pub(crate) fn latest_call(cluster: &Cluster<Node>) -> Option<(String, bool)> {
    server(cluster)?.latest.clone()
}

/// The reasons for which providers have refused connections or calls so far, apart from faults.
pub(crate) fn problems(peers: &dyn Peers, outside: NodeId) -> Vec<String> {
    ask(peers, outside, |it| {
        let refusals = it
            .refusals()
            .into_iter()
            .map(|text| format!("{text}, which is no bug of the program; {OWN_ANSWER}"));
        it.mismatches().into_iter().chain(refusals).chain(it.problems.clone()).collect()
    })
}

/// The keys of all objects in S3.
pub(crate) fn objects(peers: &dyn Peers, outside: NodeId) -> Vec<String> {
    ask(peers, outside, |it| it.providers.borrow().objects().map(str::to_owned).collect())
}

/// The patterns of the calls that have had a known idempotency key so far.
pub(crate) fn repeated(peers: &dyn Peers, outside: NodeId) -> Vec<String> {
    ask(peers, outside, |it| it.providers.borrow().repetitions().map(str::to_owned).collect())
}

/// Ends the run at a call that is not simulated, before its error can look like a bug of the caller. `allows` has true
/// for each node that takes the error instead.
fn is_simulated(cluster: &Cluster<Node>, allows: &[bool]) -> Verdict {
    let Some(providers) = server(cluster).map(|it| it.providers.borrow()) else { return Ok(()) };
    let first = providers.refusals().iter().find(|it| !allows[it.caller.node as usize]);
    let Some(refusal) = first else { return Ok(()) };
    let detail = format!(
        "{}.\nThis is a limit of Stormglass, and no bug of the program: {OWN_ANSWER}. \
         `allow_unsimulated_calls = true` lets the caller get status 501 instead.",
        not_simulated(refusal)
    );
    Err(Violation::new(detail).because(&refusal.part))
}

fn verdict(manifest: &Manifest, cluster: &Cluster<Node>) -> Verdict {
    let Some(server) = server(cluster) else { return Ok(()) };
    let found = {
        let ledger = server.ledger();
        let mut harmful =
            ledger.repeats().into_iter().filter(|it| it.repetition == Repetition::Harmful);
        harmful.find_map(|it| Some((it.effect.clone(), server.host_of(it.effect.caller)?)))
    };
    let Some((call, host)) = found else { return Ok(()) };
    let cause = "after a lost or late answer, without the same idempotency key";
    Err(repetition(manifest, cluster, &call, &format!("{host} has repeated it {cause}")))
}

/// The violation for a call that has taken effect twice.
pub(crate) fn repetition(
    manifest: &Manifest,
    cluster: &Cluster<Node>,
    call: &Effect,
    cause: &str,
) -> Violation {
    let Effect { pattern, open_request, .. } = call;
    let original = server(cluster).and_then(|it| it.time_of_original(call));
    let step = manifest.step_of_call(cluster, pattern, original.unwrap_or(cluster.now()));
    let detail = format!(
        "`{pattern}` has taken effect twice: {cause}. If that is intended, add to [outside]: accept = [\"{pattern}\"]"
    );
    let name = Cause::RepeatedCall(pattern.clone());
    Violation::new(detail).because(format!("{name}{step}")).shown_by(open_request.map(CallId))
}

/// Counts the effects of a run, its tolerated repetitions, and the connections that no provider could serve.
pub(crate) fn count(cluster: &Cluster<Node>, counters: &mut Counters) {
    let Some(server) = server(cluster) else { return };
    let mut counts = BTreeMap::<String, u64>::new();
    let mut add = |name: String| *counts.entry(name).or_default() += 1;
    effects(cluster, NodeId(cluster.count() - 1))
        .iter()
        .for_each(|it| add(format!("outside effects of `{}`", it.pattern)));
    for repeat in server.ledger().repeats() {
        if repeat.repetition == Repetition::Tolerated {
            let pattern = &repeat.effect.pattern;
            let text = format!("`{pattern}` is repeated after a lost or late answer");
            counters.raise(GapKind::Excused.of(&text, ""));
            add(format!("WARNING: {text}"));
        }
    }
    counts.iter().for_each(|(name, count)| counters.add(name, *count));
    server.refusals().iter().for_each(|it| counters.raise(GapKind::Unsimulated.of(it, OWN_ANSWER)));
    server.mismatches().iter().for_each(|it| counters.raise(GapKind::Other.of(it, "")));
    server.problems.iter().for_each(|problem| counters.raise(GapKind::Unsimulated.of(problem, "")));
}
