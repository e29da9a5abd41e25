//! Collects the texts of replays that answers have shown.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_flows::{Flow, FreshValues, Replay, Sign};
use stormglass_http::Response;
use stormglass_oracle::knowledge::foreign_in;
use stormglass_oracle::steps::StepId;

/// The fresh values in the answers of all trials.
#[derive(Default)]
pub(super) struct Seen {
    pub(super) begun: Vec<Replay>,
    /// The fresh values of those replays.
    pub(super) fresh: FreshValues,
    /// The own texts that each step has always shown.
    pub(super) own: BTreeMap<StepId, BTreeSet<Sign>>,
    /// The steps that have shown a value of another replay.
    pub(super) shared: BTreeSet<StepId>,
    /// The replays that have reached their ends.
    whole: Vec<Replay>,
}

impl Seen {
    pub(super) fn add(&mut self, step: StepId, replay: &Replay, answer: &Response) {
        let mut texts = replay.signs(answer);
        texts.retain(|sign| matches!(sign, Sign::Text(_)));
        self.own.entry(step).and_modify(|it| *it = &*it & &texts).or_insert(texts);
        if !self.shared.contains(&step) && foreign_in(answer, replay, &self.fresh).is_some() {
            self.shared.insert(step);
        }
        self.whole.extend(replay.step().is_none().then(|| replay.clone()));
    }

    /// The replays that have all values of a flow, the oldest first.
    pub(super) fn whole_replays(&self, flow: &Flow) -> impl Iterator<Item = &Replay> {
        let own = (flow.name(), flow.reading());
        self.whole.iter().filter(move |it| (it.flow().name(), it.flow().reading()) == own)
    }

    /// Forgets the answers of a flow, which has had other readings.
    pub(super) fn forget(&mut self, flow: usize) {
        self.own.retain(|it, _| it.flow != flow);
        self.shared.retain(|it| it.flow != flow);
    }

    /// The steps that show only their own user's texts. A page without own texts may be a public list from a cache.
    pub(super) fn private(&self) -> Vec<(StepId, BTreeSet<Sign>)> {
        let all =
            self.own.iter().filter(|(step, own)| !self.shared.contains(step) && !own.is_empty());
        all.map(|(step, own)| (*step, own.clone())).collect()
    }
}
