//! Flows as the requests of clients: each request replays one user's way through the application.

pub(crate) mod client;
mod double;
mod ledger;
pub(crate) mod study;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use stormglass_decoders::secrets::SHORTEST as SHORTEST_SECRET;
use stormglass_flows::{Dropped, Flow, Replay};
use stormglass_http::Response;
use stormglass_machine::NodeId;
use stormglass_process::internal::HttpRequest;
use stormglass_simulator::Counters;
use stormglass_simulator::internal::{NAMELY, ScopePart};

pub(crate) use self::double::double_click;
pub(crate) use self::ledger::{Attempt, Ledger, Mishap, Refusal, StepId};
use crate::Manifest;
use crate::http::Endpoint;

/// The group of the node that [compares the data](crate::automatic::footprint::checker).
pub(crate) const CHECKER: &str = "stormglass-data";

/// The keys `flows` and `flow` of `[clients]`.
#[derive(Clone, Debug)]
pub(crate) struct Flows {
    /// The `url` and the `headers` of `[clients]`.
    pub(crate) site: Endpoint,
    /// The readings of each flow, the most probable first.
    pub(crate) variants: Vec<Vec<Arc<Flow>>>,
    /// The recordings, each with its checksum.
    pub(crate) files: Vec<(PathBuf, u32)>,
    /// Their passwords and tokens.
    pub(crate) secrets: Vec<String>,
}

impl Flows {
    pub(crate) fn all(&self) -> impl Iterator<Item = &Flow> {
        self.variants.iter().map(|variants| &*variants[0])
    }

    /// The method and the route of a step.
    pub(crate) fn label(&self, StepId { flow, step }: StepId) -> &str {
        self.variants[flow][0].steps()[step].label()
    }

    pub(crate) fn describe(&self, id: StepId) -> String {
        let name = self.variants[id.flow][0].name();
        format!("step {} of `{name}` ({})", id.step + 1, self.operation(id))
    }

    fn operation_name(&self, StepId { flow, step }: StepId) -> Option<&str> {
        self.variants[flow][0].steps()[step].operation()
    }

    /// Its label, with the name of its operation if many share its route.
    pub(crate) fn operation(&self, id: StepId) -> String {
        Vec::from_iter([self.label(id)].into_iter().chain(self.operation_name(id))).join(" ")
    }

    /// The name of a finding at a step, with the particulars and the operation that it has.
    pub(crate) fn finding(&self, name: String, particulars: &str, step: StepId) -> String {
        match (particulars, self.operation_name(step)) {
            ("", None) => name,
            ("", Some(operation)) => format!("{name}{NAMELY}in {operation}"),
            (_, None) => format!("{name}{NAMELY}{particulars}"),
            (_, Some(operation)) => format!("{name}{NAMELY}{particulars} in {operation}"),
        }
    }

    /// Adds the recorded requests that are no steps to the scope of a run.
    pub(crate) fn count_dropped(&self, counters: &mut Counters) {
        for Dropped { label, obstacle, is_write } in
            BTreeSet::from_iter(self.all().flat_map(Flow::dropped))
        {
            counters.raise(ScopePart::Dropped.of(label, &obstacle.to_string()));
            if *is_write {
                crate::gaps::warn(counters, &format!("the recorded write {label} is not replayed"));
            }
        }
    }

    /// An answer for a message, which is part of the run. So it must not depend on the secrets of other manifests.
    fn without_secrets(&self, response: &Response) -> Response {
        let text = String::from_utf8_lossy(&response.body).into_owned();
        let secrets = self.secrets.iter().filter(|it| it.len() >= SHORTEST_SECRET);
        let body = secrets.fold(text, |text, it| text.replace(it, &"*".repeat(it.len()))).into();
        Response { body, ..response.clone() }
    }

    /// The request of a client for the current step of a replay.
    fn request(&self, client: usize, replay: &Replay) -> HttpRequest {
        let Endpoint { url, hosts, headers: shared, .. } = &self.site;
        let host = shared.iter().find(|(name, _)| name.eq_ignore_ascii_case("host"));
        let request = replay.request(&host.map_or_else(|| url.authority(), |it| it.1.clone()));
        let (mut url, mut headers) = (url.clone(), request.headers);
        (url.host, url.target) = (hosts[client % hosts.len()].clone(), request.target);
        // The exchange adds the length.
        headers.retain(|(name, _)| !name.eq_ignore_ascii_case("content-length"));
        headers
            .extend(shared.iter().map(|(name, it)| (name.clone(), it.replace(['\r', '\n'], " "))));
        HttpRequest { method: request.method, url, headers, body: request.body }
    }
}

impl Manifest {
    /// True if all runs have the code that the study has seen, and their data are compared.
    fn compares_data(&self) -> bool {
        let has_old_side =
            self.operators.platform.deploy.as_ref().is_some_and(|it| it.has_old_side);
        self.data_checker().is_some() && !has_old_side
    }

    /// The node that compares the data with the footprints of the flows.
    pub(crate) fn data_checker(&self) -> Option<NodeId> {
        self.flows.as_ref()?;
        let position = self.groups.iter().rposition(|group| group.name == CHECKER)?;
        Some(NodeId(self.groups[..position].iter().map(|group| group.nodes.len() as u32).sum()))
    }
}
