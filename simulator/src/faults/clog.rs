//! Links are clogged.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::shape::{Handling, Impairment, Links, simpler_spells};
use super::{
    Drawn, Entry, Episode, Episodes, Family, Fault, Fields, Nonsense, Onset, Shape, Size, Words,
    millis, span_in_words,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "clog",
        what: "Links hold back all messages for a while, and then deliver them in order. Some seeds clog \
               several nodes in turn, and release them in another order.",
        parameters: "shape (as for a cut), at, lasts",
        dull: "lasts 0 s",
        only_finds: "a command of an old leader that is accepted after those of the new one",
        switch: |faults, on| faults.clog = on,
    }],
    drawn: Drawn::Episodes(|episodes| {
        episodes.several("swarm-clog", episodes.settings.faults.clog, Episodes::clog);
    }),
    recorded: |_| None,
    candidates,
};

/// Links are clogged: they keep messages, and deliver them when they are free again, in the order
/// in which they were sent.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Clog {
    /// The links.
    pub shape: Shape,
    /// Time of the beginning, since the start.
    #[serde(with = "span")]
    pub at: Duration,
    /// Duration.
    #[serde(with = "span")]
    pub lasts: Duration,
}

impl Clog {
    pub(super) fn impairment(&self) -> Impairment<'_> {
        let Clog { shape, at, lasts } = self;
        let (links, handling) = (Links::Shape(shape), Handling::Keep);
        Impairment { links, plane: None, at: *at, lasts: *lasts, handling }
    }
}

impl Fault for Clog {
    fn onset(&self) -> Onset<'_> {
        Onset::At(self.at, Episode::Links(self.impairment()))
    }

    fn fields(&mut self) -> Fields<'_> {
        let Clog { shape, at, lasts } = self;
        Fields { at: Some(at), lasts: Some(lasts), shape: Some(shape), ..Fields::default() }
    }

    fn check(&self) -> Result<(), Nonsense> {
        self.shape.check("clog")
    }

    fn simpler(&self) -> Vec<Self> {
        let spells = simpler_spells(&self.shape, self.at, self.lasts);
        spells.map(|(shape, at, lasts)| Clog { shape, at, lasts }).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.shape(&self.shape);
        size.time(self.lasts);
    }

    fn words(&self, names: &Names) -> Words {
        let links = self.shape.in_words(names);
        Words::Episode {
            begins: format!("≈ clogged {links} for {}", span_in_words(self.lasts)),
            ends: Some(format!("no longer clogged {links}")),
        }
    }
}

/// The most nodes that are clogged one by one.
const MOST_IN_TURN: u64 = 6;

impl Episodes<'_> {
    fn clog(&mut self) {
        if self.rng.below(4) == 0 {
            return self.swizzle();
        }
        let at = self.at();
        let lasts = self.span(at);
        let shape = self.shape();
        self.plan.push(Deviation::Clog(Clog { shape, at, lasts }));
    }

    /// Clogs nodes one by one, and frees them one by one in another order.
    fn swizzle(&mut self) {
        let from = self.at();
        let whole = self.span(from);
        let half = whole / 2;
        for _ in 0..self.rng.within(2..=MOST_IN_TURN) {
            let (begins, ends) = (self.moment(half), half + self.moment(half));
            let (at, lasts) = (from + begins, ends - begins);
            let shape = Shape::Split(self.one_node());
            self.plan.push(Deviation::Clog(Clog { shape, at, lasts }));
        }
    }

    /// A whole number of milliseconds below this.
    fn moment(&mut self, most: Duration) -> Duration {
        Duration::from_millis(self.rng.below(millis(most)))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Links { shape, at, lasts } = place else { return };
    if list.settings.faults.clog {
        list.add(Deviation::Clog(Clog { shape: shape.clone(), at, lasts }));
    }
}
