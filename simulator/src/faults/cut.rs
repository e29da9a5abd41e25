//! Links are cut.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::shape::{Handling, Impairment, Links, simpler_spells};
use super::{
    Drawn, Entry, Episode, Episodes, Family, Fault, Fields, Nonsense, Onset, Shape, Size, Words,
    span_in_words,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "cut",
        what: "Links lose all messages for a while: a network partition.",
        parameters: "shape (split, mute, deaf, bridge, ring, star, single links), at, lasts",
        dull: "none: even 0 s can hit the messages of that instant",
        only_finds: "a sender that gives up after a few dozen retries",
        switch: |faults, on| faults.cut = on,
    }],
    // The other cuts share their random numbers with crashes: see the planner.
    drawn: Drawn::Episodes(|episodes| {
        episodes.several("swarm-graph", episodes.settings.faults.cut, Episodes::cut_to_graph);
    }),
    recorded: |_| None,
    candidates,
};

/// Links are cut: they lose all messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cut {
    /// The links.
    pub shape: Shape,
    /// Time of the beginning, since the start.
    #[serde(with = "span")]
    pub at: Duration,
    /// Duration.
    #[serde(with = "span")]
    pub lasts: Duration,
}

impl Cut {
    pub(super) fn impairment(&self) -> Impairment<'_> {
        let Cut { shape, at, lasts } = self;
        let (links, handling) = (Links::Shape(shape), Handling::Lose);
        Impairment { links, plane: None, at: *at, lasts: *lasts, handling }
    }
}

impl Fault for Cut {
    fn onset(&self) -> Onset<'_> {
        Onset::At(self.at, Episode::Links(self.impairment()))
    }

    fn fields(&mut self) -> Fields<'_> {
        let Cut { shape, at, lasts } = self;
        Fields { at: Some(at), lasts: Some(lasts), shape: Some(shape), ..Fields::default() }
    }

    fn check(&self) -> Result<(), Nonsense> {
        self.shape.check("cut")
    }

    fn simpler(&self) -> Vec<Self> {
        let spells = simpler_spells(&self.shape, self.at, self.lasts);
        spells.map(|(shape, at, lasts)| Cut { shape, at, lasts }).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.shape(&self.shape);
        size.time(self.lasts);
    }

    fn words(&self, names: &Names) -> Words {
        let cut = self.shape.in_words_as_cut(names);
        let ends = match self.shape {
            Shape::Links(_) => format!("no longer {cut}"),
            _ => format!("no longer cut: {cut}"),
        };
        let begins = format!("✂ {cut} for {}", span_in_words(self.lasts));
        Words::Episode { begins, ends: Some(ends) }
    }
}

impl Episodes<'_> {
    pub(super) fn cut(&mut self) {
        let at = self.at();
        let lasts = self.span(at);
        let shape = self.earlier_shape();
        self.plan.push(Deviation::Cut(Cut { shape, at, lasts }));
    }

    /// Leaves only the links of one node, or those of a random graph.
    fn cut_to_graph(&mut self) {
        let at = self.at();
        let lasts = self.span(at);
        let shape = self.later_shape();
        self.plan.push(Deviation::Cut(Cut { shape, at, lasts }));
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Links { shape, at, lasts } = place else { return };
    if list.settings.faults.cut {
        list.add(Deviation::Cut(Cut { shape: shape.clone(), at, lasts }));
    }
}
