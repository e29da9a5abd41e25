//! A node stands still.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{
    Drawn, Entry, Episode, Episodes, Family, Fault, Fields, Onset, Size, Words, span_in_words,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::shorter;
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "pause",
        what: "A node stops for a while, and then resumes with its memory intact.",
        parameters: "node, at, lasts",
        dull: "lasts 0 s",
        only_finds: "a lease that is not checked again after a pause",
        switch: |faults, on| faults.pause = on,
    }],
    drawn: Drawn::Otherwise,
    recorded: |_| None,
    candidates,
};

/// A node stands still without crashing: a long garbage collection, a moved virtual machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pause {
    /// The node.
    pub node: NodeId,
    /// Time of the beginning, since the start.
    #[serde(with = "span")]
    pub at: Duration,
    /// Duration.
    #[serde(with = "span")]
    pub lasts: Duration,
}

impl Fault for Pause {
    fn onset(&self) -> Onset<'_> {
        let Pause { node, at, lasts } = *self;
        Onset::At(at, Episode::Pause { node, lasts })
    }

    fn fields(&mut self) -> Fields<'_> {
        let Pause { node, at, lasts } = self;
        Fields { at: Some(at), lasts: Some(lasts), node: Some(node), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        let less = shorter(self.lasts).filter(|less| !less.is_zero());
        let mut simpler: Vec<_> = less.map(|lasts| Pause { lasts, ..*self }).collect();
        simpler.extend(shorter(self.at).map(|at| Pause { at, ..*self }));
        simpler
    }

    fn measure(&self, size: &mut Size) {
        size.time(self.lasts);
    }

    fn words(&self, names: &Names) -> Words {
        let Pause { node, lasts, .. } = self;
        let node = names.node(*node);
        Words::Episode {
            begins: format!("{node} stands still for {}", span_in_words(*lasts)),
            ends: Some(format!("{node} goes on")),
        }
    }
}

impl Episodes<'_> {
    pub(super) fn pause(&mut self) {
        let at = self.at();
        let (node, lasts) = (self.node(), self.span(at));
        self.plan.push(Deviation::Pause(Pause { node, at, lasts }));
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Process(node) = place else { return };
    if !list.settings.faults.pause {
        return;
    }
    for at in list.times_at(node) {
        for lasts in list.lengths_at(node, at) {
            list.add(Deviation::Pause(Pause { node, at, lasts }));
        }
    }
}
