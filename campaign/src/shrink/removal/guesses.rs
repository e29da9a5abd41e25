//! Guesses the deviations that an expensive failure needs, from the times and outcomes of its requests.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_replay::AnyWorld;
use stormglass_replay::internal::Role;
use stormglass_simulator::Deviation;
use stormglass_simulator::internal::Anchor;

use crate::needs::Severity;

/// Deviations by their positions in the first list.
pub(super) type List = BTreeMap<usize, Item>;

/// A deviation, with the facts that the failing runs have shown.
#[derive(Clone, Debug)]
pub(super) struct Item {
    pub(super) deviation: Deviation,
    pub(super) severity: Severity,
    pub(super) anchor: Option<Anchor>,
    /// Only a request has one, and only if its list is long.
    pub(super) role: Option<Role>,
}

impl PartialEq for Item {
    fn eq(&self, other: &Self) -> bool {
        (&self.deviation, self.anchor) == (&other.deviation, other.anchor)
    }
}

impl Item {
    pub(super) fn new(world: &dyn AnyWorld, deviation: Deviation, anchor: Option<Anchor>) -> Item {
        Item { severity: Severity::of(world, &deviation), deviation, anchor, role: None }
    }

    pub(super) fn is_request(&self) -> bool {
        matches!(self.deviation, Deviation::Request { .. })
    }

    /// True for a deviation without which a run cannot continue from a snapshot.
    pub(super) fn is_setting(&self) -> bool {
        matches!(self.deviation, Deviation::Clock(_) | Deviation::Knob(_))
    }

    /// True for a request after the `end` of the fault phase.
    pub(super) fn is_last(&self, end: Duration) -> bool {
        self.is_request() && self.deviation.at() > Some(end)
    }

    pub(super) fn is_named(&self) -> bool {
        self.role.is_some_and(|role| role.is_named)
    }

    /// The time for which a request is in flight, or a fault lasts.
    pub(super) fn span(&self) -> Option<RangeInclusive<Duration>> {
        if let Some(Role { begins, ends, .. }) = self.role {
            return Some(begins..=ends);
        }
        let at = self.anchor.map(|anchor| anchor.at).or(self.deviation.at())?;
        let lasts = self.deviation.clone().lasts_mut().copied().unwrap_or_default();
        Some(at..=at.saturating_add(lasts))
    }
}

/// The requests that are in flight during a fault, and the last one before it.
pub(super) fn touched_by(fault: &Item, list: &List) -> Vec<usize> {
    let Some(fault) = fault.span().filter(|_| !fault.is_request()) else { return Vec::new() };
    let requests = list.iter().filter(|it| it.1.is_request());
    let requests =
        Vec::from_iter(requests.filter_map(|(position, it)| Some((*position, it.span()?))));
    let before = requests.iter().filter(|it| it.1.start() <= fault.start());
    let during =
        requests.iter().filter(|it| it.1.start() <= fault.end() && fault.start() <= it.1.end());
    during.chain(before.max_by_key(|it| *it.1.start())).map(|it| it.0).collect()
}

/// The lists to try first, the boldest first. `end` is that of the fault phase.
///
/// They have the requests that the violation names, then also those that have failed, and then all. Each set comes
/// with the faults that have touched it, first without noise. Crashes stay, since they also harm earlier requests.
pub(super) fn guesses(list: &List, end: Duration) -> Vec<List> {
    let mut list = list.clone();
    // A request that has waited for its client would begin earlier without the others, and miss its faults.
    for item in list.values_mut() {
        if let Some((role, at)) =
            item.role.filter(|it| it.begins < end).zip(item.deviation.at_mut())
        {
            *at = role.begins;
        }
    }
    let has_failed = |item: &Item| item.is_named() || item.role.is_some_and(|it| it.has_failed);
    let mut guesses = Vec::new();
    for is_suspect in [&Item::is_named as &dyn Fn(&Item) -> bool, &has_failed] {
        if !list.values().any(|item| is_suspect(item) && !item.is_last(end)) {
            continue;
        }
        let mut guess = list.clone();
        guess.retain(|_, item| match item.is_request() {
            true => is_suspect(item) || item.is_last(end),
            false if item.span().is_none() || item.severity == Severity::Crash => true,
            false => touched_by(item, &list).iter().any(|it| is_suspect(&list[it])),
        });
        guesses.extend([without_noise(&guess), guess]);
    }
    guesses.extend([without_noise(&list), list]);
    guesses
}

/// The lists to try first if a run has only one or two faults, as a swept run has. They keep the faults, and of the last
/// requests only the final one. The first list also lacks the requests that no fault has touched.
pub(super) fn cores(list: &List, end: Duration) -> Vec<List> {
    let faults = list.values().filter(|it| !it.is_request() && !it.is_setting());
    if !(1..=2).contains(&faults.clone().count()) {
        return Vec::new();
    }
    let touched = Vec::from_iter(faults.flat_map(|it| touched_by(it, list)));
    let last = list.iter().filter(|it| it.1.is_last(end)).max_by_key(|it| it.1.deviation.at());
    let mut wide = list.clone();
    wide.retain(|position, item| !item.is_last(end) || last.is_some_and(|it| it.0 == position));
    let mut narrow = wide.clone();
    narrow.retain(|position, item| {
        !item.deviation.is_bound()
            && (!item.is_request() || item.is_last(end) || touched.contains(position))
    });
    vec![narrow, wide]
}

fn without_noise(list: &List) -> List {
    let mut rest = list.clone();
    rest.retain(|_, item| {
        !matches!(item.severity, Severity::Noise | Severity::Preemption) || item.is_setting()
    });
    rest
}
