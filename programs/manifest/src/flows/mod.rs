//! Flows as the requests of clients: each request replays one user's way through the application.

pub(crate) mod burst;
pub(crate) mod checker;
pub(crate) mod client;
mod detours;
pub(crate) mod double;
pub(crate) mod notes;
pub(crate) mod stores;
pub(crate) mod study;
mod variations;
pub(crate) mod view;

use std::collections::BTreeSet;
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use stormglass_decoders::secrets::in_base64;
use stormglass_flows::{Dropped, Flow, Obstacle, Reading, Replay};
use stormglass_kernel::Kernel;
use stormglass_machine::{NodeId, Time};
use stormglass_process::internal::{HttpRequest, Peers};
use stormglass_simulator::internal::ScopePart;
use stormglass_simulator::{Counters, GapKind};

use crate::Manifest;
use crate::http::Endpoint;
use crate::manifest::Role;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::steps::Steps;

/// The group of the node that [compares the data](crate::flows::checker).
pub(crate) const CHECKER: &str = "stormglass-data";

/// The keys `flows` and `flow` of `[clients]`.
#[derive(Clone, Debug)]
pub(crate) struct Flows {
    /// The `url` and the `headers` of `[clients]`.
    pub(crate) site: Endpoint,
    /// Each flow in its first reading.
    pub(crate) listed: Steps,
    /// Each flow in its latest reading, which takes long to make.
    pub(crate) latest: Arc<Mutex<Vec<Arc<Flow>>>>,
    /// The files of the first flows, each with its checksum.
    pub(crate) files: Vec<(PathBuf, u32)>,
    /// The files that steps send, each with its checksum.
    pub(crate) uploads: Vec<(PathBuf, u32)>,
    /// Their passwords and tokens.
    pub(crate) secrets: Vec<String>,
}

impl Deref for Flows {
    type Target = Steps;

    fn deref(&self) -> &Steps {
        &self.listed
    }
}

impl Flows {
    pub(crate) fn all(&self) -> impl Iterator<Item = &Flow> {
        self.listed.iter().map(|it| &**it)
    }

    pub(crate) fn read_as(&self, flow: usize, reading: &Reading) -> Arc<Flow> {
        let latest = &mut self.latest.lock().unwrap_or_else(PoisonError::into_inner)[flow];
        if latest.reading() != reading {
            *latest = latest.read_as(reading).into();
        }
        latest.clone()
    }

    /// Adds the recorded requests that are no steps to the scope of a run.
    pub(crate) fn count_dropped(&self, counters: &mut Counters) {
        for Dropped { label, obstacle, is_write } in
            BTreeSet::from_iter(self.all().flat_map(Flow::dropped))
        {
            counters.raise(ScopePart::Dropped.of(label, &obstacle.to_string()));
            let gap = match obstacle {
                Obstacle::WebSocket => {
                    format!("the messages of the WebSocket {label} are not replayed")
                }
                _ if *is_write => format!("the recorded write {label} is not replayed"),
                _ => continue,
            };
            crate::gaps::warn(counters, GapKind::Unreplayed, &gap);
        }
    }

    /// The secrets as a login in Base64 has them, if a step sends such a login. Its user may be new in each replay.
    pub(crate) fn secrets_in_base64(&self) -> impl Iterator<Item = String> {
        let has_login = self.all().any(Flow::sends_base64);
        self.secrets.iter().filter(move |_| has_login).flat_map(|secret| in_base64(secret))
    }

    /// The host and the port by which the application knows itself.
    fn authority(&self) -> String {
        let host = self.site.headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("host"));
        host.map_or_else(|| self.site.url.authority(), |it| it.1.clone())
    }

    /// The request of a client for the current step of a replay.
    pub(crate) fn request(&self, client: usize, replay: &Replay) -> HttpRequest {
        let Endpoint { url, hosts, headers: shared, .. } = &self.site;
        let request = replay.request(&self.authority());
        let (mut url, mut headers) = (url.clone(), request.headers);
        (url.host, url.target) = (hosts[client % hosts.len()].clone(), request.target);
        // The exchange adds the length.
        headers.retain(|(name, _)| !name.eq_ignore_ascii_case("content-length"));
        headers
            .extend(shared.iter().map(|(name, it)| (name.clone(), it.replace(['\r', '\n'], " "))));
        HttpRequest { method: request.method, url, headers, body: request.body }
    }
}

/// The seconds since 1970.
fn unix_time(kernel: &mut Kernel) -> u64 {
    kernel.wall().since(Time::ZERO).as_secs()
}

/// The days since 1970.
fn day(kernel: &mut Kernel) -> u64 {
    unix_time(kernel) / (24 * 60 * 60)
}

/// The sum of the ledgers of some clients.
pub(crate) fn ledger_of(peers: &dyn Peers, clients: impl IntoIterator<Item = NodeId>) -> Ledger {
    let mut sum = Ledger::default();
    for node in clients {
        peers.read_notes(node, &mut |notes| {
            notes.downcast_ref().into_iter().for_each(|it| sum.add(it))
        });
    }
    sum
}

impl Manifest {
    /// True if all runs have the code that the study has seen, and their data are compared.
    fn compares_data(&self) -> bool {
        let has_old_side =
            self.operators.platform.deploy.as_ref().is_some_and(|it| it.has_old_side);
        self.data_checker().is_some() && !has_old_side
    }

    /// True if the comparison of data is the only check after the faults.
    pub(crate) fn checks_only_data(&self) -> bool {
        self.compares_data() && self.nodes_of(Role::Finally).len() == 1 && !self.has_own_checks()
    }

    /// True if a command of the user judges runs. It would notice a change of the data that no client has made.
    pub(crate) fn has_own_checks(&self) -> bool {
        let checks =
            self.groups.iter().filter(|it| matches!(it.role, Role::Anytime | Role::Finally));
        checks.flat_map(|it| &it.nodes).any(|it| !it.run.words.is_empty())
    }

    /// The node that compares the data with the footprints of the flows.
    pub(crate) fn data_checker(&self) -> Option<NodeId> {
        self.flows.as_ref()?;
        let position = self.groups.iter().rposition(|group| group.name == CHECKER)?;
        Some(NodeId(self.groups[..position].iter().map(|group| group.nodes.len() as u32).sum()))
    }
}
