//! Adds the node of the outside world, tells it about clients, and reads its notes.

use std::path::PathBuf;
use std::sync::Arc;

use stormglass_decoders::secrets::tokens_in_path;
use stormglass_history::Outcome;
use stormglass_machine::{Kind as _, NodeId};
use stormglass_outside::{Config, Effect, authority_pem, java_store};
use stormglass_process::Executable;
use stormglass_process::internal::{OutsideServer as Server, Peers, Rules};
use stormglass_simulator::{ClientEvent, Cluster, Event};

use super::Outside;
use crate::change::Change;
use crate::manifest::{self, Command, Group, Manifest, Role, Secrets};
use crate::protocol::body;
use crate::requests::Node;
use crate::workload::type_of;

/// The remedy for a call that is not simulated.
pub(super) const OWN_ANSWER: &str =
    "give the call an answer in [outside.answers], or serve its host by a node with `aliases`";

/// The name of its group, and that for a manifest which has taken the first.
const NAMES: [&str; 2] = ["outside", "stormglass-outside"];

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

pub(super) fn server(cluster: &Cluster<Node>) -> Option<&Server> {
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
