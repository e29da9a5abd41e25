//! Decides by a list, and by a seed where the list says nothing.

use std::time::Duration;

use stormglass_machine::internal::FiredPoint;
use stormglass_machine::{NodeId, Sites};

use super::{Decisions, FlushOutcome, Passage, Replay, Search};
use crate::faults::{Aim, Fate};
use crate::world::disk::RecordOutcome;

/// The decisions of a seed, below those of a list if there is one. The list then has the buggify points.
pub(crate) struct Layers {
    pub(crate) listed: Option<Replay>,
    pub(crate) drawn: Search,
}

impl Layers {
    /// Asks both, so that each counts the event. `usual` is the outcome without a fault.
    fn decide<T: PartialEq>(&mut self, usual: T, ask: impl Fn(&mut dyn Decisions) -> T) -> T {
        let listed = self.listed.as_mut().map(|it| ask(it)).filter(|it| *it != usual);
        listed.unwrap_or(ask(&mut self.drawn))
    }
}

impl Decisions for Layers {
    fn message(&mut self, from: NodeId, to: NodeId, kind: &'static str) -> Fate {
        self.decide(Fate::Dull, |it| it.message(from, to, kind))
    }

    fn timer(&mut self, node: NodeId, kind: &'static str) -> Duration {
        self.decide(Duration::ZERO, |it| it.timer(node, kind))
    }

    fn flush(&mut self, node: NodeId, losable: bool) -> FlushOutcome {
        self.decide(FlushOutcome::default(), |it| it.flush(node, losable))
    }

    fn record(&mut self, node: NodeId, nth: u32) -> RecordOutcome {
        self.decide(RecordOutcome::Sound, |it| it.record(node, nth))
    }

    fn torn(&mut self, node: NodeId, first: u32, last: u32) -> Option<u32> {
        self.decide(None, |it| it.torn(node, first, last))
    }

    fn client_link(&mut self, passage: Passage) -> Fate {
        self.decide(Fate::Dull, |it| it.client_link(passage))
    }

    fn sites(&mut self) -> Option<&mut Sites> {
        match &mut self.listed {
            Some(listed) => listed.sites(),
            None => self.drawn.sites(),
        }
    }

    fn fired(&mut self, _: &FiredPoint) {}

    fn aim(&mut self) -> Option<&mut Aim> {
        self.drawn.aim()
    }
}
