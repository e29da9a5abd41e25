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

use std::ops::Deref;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use stormglass_decoders::secrets::in_base64;
use stormglass_flows::{Flow, Reading, Replay};
use stormglass_kernel::Kernel;
use stormglass_machine::{NodeId, Time};
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::steps::Steps;
use stormglass_process::internal::{HttpRequest, Peers};

use crate::http::Endpoint;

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
