//! A timer fires late.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{
    Change, Drawn, Entry, Family, Fault, Fields, Onset, Size, Words, ordinal, span_in_words,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity, SetTimer};
use crate::decisions::simpler::{fewer, shorter};
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "late timer",
        what: "A timer fires late.",
        parameters: "node, kind, nth; delay",
        dull: "0 s",
        only_finds: "code that assumes that timers fire in the order of their deadlines",
        switch: |faults, on| faults.late_timer = on,
    }],
    drawn: Drawn::Otherwise,
    recorded: |change| match *change {
        Change::Timer { node, kind, nth, late } => {
            Some(Deviation::Timer(LateTimer { node, kind: kind.to_owned(), nth, late }))
        }
        _ => None,
    },
    candidates,
};

/// A timer fires late.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LateTimer {
    /// The node.
    pub node: NodeId,
    /// The kind of timer.
    pub kind: String,
    /// Number of the timer among those of this kind that this node has set, from 0.
    pub nth: u32,
    /// Its delay.
    #[serde(with = "span")]
    pub late: Duration,
}

impl Fault for LateTimer {
    fn onset(&self) -> Onset<'_> {
        let LateTimer { node, ref kind, nth, late } = *self;
        Onset::Event(Change::Timer { node, kind, nth, late })
    }

    fn fields(&mut self) -> Fields<'_> {
        let LateTimer { node, kind, nth, .. } = self;
        Fields { node: Some(node), name: Some(kind), nth: Some(nth), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        let less = shorter(self.late).filter(|late| !late.is_zero());
        let less = less.map(|late| LateTimer { late, ..self.clone() });
        less.chain(fewer(self.nth).map(|nth| LateTimer { nth, ..self.clone() })).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
        size.time(self.late);
    }

    fn words(&self, names: &Names) -> Words {
        let LateTimer { node, kind, nth, late } = self;
        let node = names.node(*node);
        let (nth, by) = (ordinal(*nth), span_in_words(*late));
        Words::Change(format!("the {nth} {kind} timer of {node} is {by} late"))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Timer(&SetTimer { due, node, kind, nth }) = place else { return };
    if list.settings.faults.late_timer {
        for late in list.delays_at(node, due) {
            list.add(Deviation::Timer(LateTimer { node, kind: kind.to_owned(), nth, late }));
        }
    }
}
