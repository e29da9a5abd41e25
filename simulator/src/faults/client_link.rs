//! The request of a client, or the answer to it, is late or lost.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{
    Change, Drawn, Entry, Family, Fate, Fault, Fields, LONGEST_DELAY, Onset, Size, Words, ordinal,
};
use crate::Deviation;
use crate::decisions::Passage;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::deviation::Nonsense;
use crate::decisions::simpler::shorter;
use crate::internal::Names;
use crate::world::clients::Attempt;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "client link",
        what: "A client's request or its response is delayed or lost. Needs `Scenario::clients`.",
        parameters: "client, nth operation, attempt, request or response; delay, or lost",
        dull: "0 s, not lost",
        only_finds: "a request that is not idempotent and is retried after a lost response",
        switch: |faults, on| faults.client_link = on,
    }],
    drawn: Drawn::Otherwise,
    recorded: |change| match *change {
        Change::ClientLink { passage, fate } => Some(Deviation::ClientLink(passage.with(fate))),
        _ => None,
    },
    candidates,
};

/// What passes between a client and a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Way {
    /// From the client to the node.
    Request,
    /// From the node to the client.
    Answer,
}

/// The request of a client, or the answer to it, does not simply arrive after the latency of
/// clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClientLink {
    /// Number of the client.
    pub client: u32,
    /// Number of its operation, from 0.
    pub nth: u32,
    /// Number of the attempt, from 0.
    pub attempt: u32,
    /// The request or the answer.
    pub way: Way,
    /// Its outcome: it is delayed or dropped.
    pub fate: Fate,
}

impl Fault for ClientLink {
    fn onset(&self) -> Onset<'_> {
        let ClientLink { client, nth, attempt, way, fate } = *self;
        let passage = Passage { attempt: Attempt { client, nth, attempt }, way };
        Onset::Event(Change::ClientLink { passage, fate })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields::default()
    }

    fn check(&self) -> Result<(), Nonsense> {
        let fits = matches!(self.fate, Fate::Dull | Fate::Delayed { .. } | Fate::Dropped);
        Nonsense::unless(
            fits,
            "requests and responses of clients are neither duplicated nor corrupted",
        )
    }

    fn simpler(&self) -> Vec<Self> {
        let Fate::Delayed { by } = self.fate else { return Vec::new() };
        let late = shorter(by).filter(|by| !by.is_zero()).map(|by| Fate::Delayed { by });
        let with = |fate| ClientLink { fate, ..self.clone() };
        std::iter::once(Fate::Dropped).chain(late).map(with).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.fate(self.fate);
    }

    fn words(&self, _: &Names) -> Words {
        let (client, nth, attempt) = (self.client, ordinal(self.nth), ordinal(self.attempt));
        let what = match self.way {
            Way::Request => "request",
            Way::Answer => "answer",
        };
        let fate = self.fate.in_words();
        Words::Change(format!(
            "the {what} of the {attempt} attempt at client {client}'s {nth} operation {fate}"
        ))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Passage(at, passage) = place else { return };
    if !list.settings.faults.client_link {
        return;
    }
    list.add(Deviation::ClientLink(passage.with(Fate::Dropped)));
    let longest = list.settings.latency * LONGEST_DELAY;
    let late: Vec<Duration> = list.delays(at, longest).filter(|by| !by.is_zero()).collect();
    for by in late {
        list.add(Deviation::ClientLink(passage.with(Fate::Delayed { by })));
    }
}
