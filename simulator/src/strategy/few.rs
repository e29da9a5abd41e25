//! Seeds with one or two faults. They are cheap, their failures are nearly minimal, and no fault hides another.
//!
//! Seeds of timing combine some of the same kinds.
//!
//! The first fault goes through all kinds in turn, and in each round to the next server. The second one is random.

use std::time::Duration;

use stormglass_machine::{FaultSwitch, NodeId};

use super::Theme;
use super::guide::Guide;
use super::times::{LONG, time_in, whole_millis};
use crate::Deviation;
use crate::faults::{Clog, Crash, Cut, Episodes, Faults, Odds, Pause, Shape, SlowLink};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Calls(Theme),
    SlowLink,
    Kill,
    PowerFailure,
    Blackout,
    Clog,
    Cut,
    Pause,
    /// Some packets are late or lost.
    Packets,
    Plane,
    Domain,
    Upgrade,
}

/// One round. Cheap kinds come first, and those with many targets twice.
const ROUND: [Kind; 18] = [
    Kind::Calls(Theme::Reset),
    Kind::SlowLink,
    Kind::Clog,
    Kind::Kill,
    Kind::Cut,
    Kind::Calls(Theme::Order),
    Kind::PowerFailure,
    Kind::Pause,
    Kind::Upgrade,
    Kind::Calls(Theme::Reset),
    Kind::Kill,
    Kind::Packets,
    Kind::Plane,
    Kind::Blackout,
    Kind::SlowLink,
    Kind::Calls(Theme::Single),
    Kind::Domain,
    Kind::Cut,
];

/// The further kinds in a seed of timing. None restarts a node.
const TIMING: [Kind; 5] =
    [Kind::SlowLink, Kind::Packets, Kind::Clog, Kind::Pause, Kind::Calls(Theme::Reset)];

/// One fault that is being drawn.
struct Strike<'g> {
    guide: &'g Guide<'g>,
    kind: Kind,
    /// Number of earlier faults of its kind. It selects the target.
    nth: u64,
    /// The latest end of the fault phase.
    latest: Duration,
    is_first: bool,
}

impl Episodes<'_> {
    /// Draws the faults of the nth such seed.
    pub(super) fn few(&mut self, guide: &Guide<'_>, nth: u64, latest: Duration, odds: &mut Odds) {
        let kinds = self.kinds(guide);
        let (round, place) = (nth / kinds.len() as u64, (nth % kinds.len() as u64) as usize);
        let count = |among: &[Kind]| among.iter().filter(|it| **it == kinds[place]).count() as u64;
        let nth = round * count(&kinds) + count(&kinds[..place]);
        self.strike(&Strike { guide, kind: kinds[place], nth, latest, is_first: true }, odds);
        if self.rng.below(4) <= round.min(2) {
            let (kind, nth) = (*self.rng.pick(&kinds), self.rng.next_u32().into());
            self.strike(&Strike { guide, kind, nth, latest, is_first: false }, odds);
        }
    }

    /// Draws the faults of a seed of [timing](super::SeedKind::Timing): the order of threads, and each further kind in one
    /// of three seeds.
    pub(super) fn timing(&mut self, guide: &Guide<'_>, latest: Duration, odds: &mut Odds) {
        let allowed = self.kinds(guide);
        let further = TIMING.into_iter().filter(|kind| allowed.contains(kind));
        let further = Vec::from_iter(further.filter(|_| self.rng.below(3) == 0));
        for kind in [Kind::Calls(Theme::Order)].into_iter().chain(further) {
            let nth = self.rng.next_u32().into();
            self.strike(&Strike { guide, kind, nth, latest, is_first: false }, odds);
        }
    }

    /// True if the scenario allows any of the kinds.
    pub(crate) fn has_few(&mut self, guide: &Guide<'_>) -> bool {
        !self.kinds(guide).is_empty()
    }

    fn kinds(&mut self, guide: &Guide<'_>) -> Vec<Kind> {
        let (faults, talks) = (&self.settings.faults, !guide.profile.pairs.is_empty());
        let allows =
            |family: fn(&Faults) -> bool| family(faults) && !guide.targets_of(family).is_empty();
        let is_allowed = |kind: &Kind| match kind {
            Kind::Calls(theme) => !called(guide, *theme).is_empty(),
            Kind::SlowLink => talks && faults.slow_link,
            Kind::Kill => allows(|it| it.crash),
            Kind::PowerFailure => allows(loses_power),
            Kind::Blackout => faults.blackout && guide.servers > 1,
            Kind::Clog => talks && allows(|it| it.clog),
            Kind::Cut => talks && allows(|it| it.cut),
            Kind::Pause => allows(|it| it.pause),
            Kind::Packets => talks && (faults.delay || faults.drop || faults.duplicate),
            Kind::Plane => faults.plane && !self.scenario.planes().is_empty(),
            Kind::Domain => faults.domain && self.planner.has_domains(self.scenario, self.count),
            Kind::Upgrade => faults.upgrade && self.scenario.versions().len() > 1,
        };
        ROUND.into_iter().filter(is_allowed).collect()
    }

    fn strike(&mut self, strike: &Strike<'_>, odds: &mut Odds) {
        let Strike { guide, kind, .. } = *strike;
        match kind {
            Kind::Calls(theme) => self.calls(strike, theme),
            Kind::SlowLink => self.slow_pair(strike),
            Kind::Kill | Kind::PowerFailure => {
                let is_kill = kind == Kind::Kill;
                let (node, at, down) =
                    self.outage(strike, if is_kill { |it| it.crash } else { loses_power });
                let lose = if is_kill { 0 } else { *self.rng.pick(&[1, 2, 1_000, 1_000]) };
                // A node that returns at once finds peers that have not missed it.
                let down =
                    if strike.nth > 0 && self.rng.below(5) == 0 { Duration::ZERO } else { down };
                let after_effects =
                    (strike.nth > 0 && self.rng.below(3) == 0).then(|| self.rng.below(3) as u32);
                self.plan.push(Deviation::Crash(Crash {
                    nodes: vec![node],
                    at,
                    after_effects,
                    down,
                    lose,
                }));
            }
            Kind::Blackout => self.blackout(),
            Kind::Clog => {
                let (node, at, lasts) = self.outage(strike, |it| it.clog);
                self.plan.push(Deviation::Clog(Clog {
                    shape: guide.shape(&mut self.rng, node),
                    at,
                    lasts,
                }));
            }
            Kind::Cut => {
                let (node, at, lasts) = self.outage(strike, |it| it.cut);
                self.plan.push(Deviation::Cut(Cut {
                    shape: guide.shape(&mut self.rng, node),
                    at,
                    lasts,
                }));
            }
            Kind::Pause => {
                let (node, at, lasts) = self.outage(strike, |it| it.pause);
                self.plan.push(Deviation::Pause(Pause { node, at, lasts }));
            }
            Kind::Packets => {
                let (faults, rate) = (&self.settings.faults, 10_000 << self.rng.below(4));
                odds.delay = rate * u32::from(faults.delay);
                odds.duplicate = rate / 4 * u32::from(faults.duplicate);
                odds.drop = odds.drop.max(rate / 4 * u32::from(faults.drop));
                odds.longest = self.settings.latency * (16 << self.rng.below(4));
            }
            Kind::Plane => self.plane(),
            Kind::Domain => self.domain(),
            Kind::Upgrade => (0..guide.servers).for_each(|_| self.upgrade()),
        }
        if matches!(kind, Kind::PowerFailure | Kind::Blackout | Kind::Domain) {
            self.calls(strike, Theme::Crash);
        }
    }

    /// The node, the beginning and the length of an outage.
    fn outage(
        &mut self,
        strike: &Strike<'_>,
        family: fn(&Faults) -> bool,
    ) -> (NodeId, Duration, Duration) {
        let Strike { guide, kind, nth, latest, is_first } = *strike;
        let targets = guide.targets_of(family);
        let (lap, place) = (nth / targets.len() as u64, nth % targets.len() as u64);
        let (node, warm, usual) =
            (targets[place as usize], self.scenario.warm_up(), self.settings.storm);
        // The system has some data before its first fault.
        let lead = whole_millis((usual - warm) / 10);
        let room = guide.strategy.room(warm + lead, latest);
        // Only errors cause retries. Mere delays aim at timeouts.
        let is_delay = matches!(kind, Kind::Clog | Kind::Pause);
        let lasts = match is_first && !is_delay && (lap + place).is_multiple_of(2) {
            true => time_in(&mut self.rng, &LONG).min(room),
            false => guide.profile.outage(&mut self.rng, node, self.settings.latency, room),
        };
        let needs = guide.strategy.span_of_outage(lasts);
        let anywhere = warm + lead..usual.saturating_sub(needs).max(warm + lead * 2);
        // A second fault often comes within the first, or in the recovery from it.
        let earlier = self
            .plan
            .last_mut()
            .filter(|_| !is_first)
            .and_then(|it| Some((it.at()?, *it.lasts_mut()?)));
        let times = match earlier {
            Some((at, length)) if length < room && self.rng.below(2) == 0 => {
                at..(at + length + lead).min(latest)
            }
            _ => anywhere,
        };
        (node, time_in(&mut self.rng, &times), lasts)
    }

    /// Makes one connection slower than the others, so that messages on other ways overtake its own.
    fn slow_pair(&mut self, strike: &Strike<'_>) {
        let Some((one, other)) = strike.guide.pair(&mut self.rng, strike.nth) else { return };
        let (at, shape) = (self.scenario.warm_up(), Shape::Links(vec![(one, other), (other, one)]));
        let by = self.settings.latency * (self.rng.within(4..=8) << self.rng.below(3)) as u32;
        self.plan.push(Deviation::SlowLink(SlowLink {
            shape,
            at,
            lasts: self.settings.storm - at,
            by,
        }));
    }

    fn calls(&mut self, strike: &Strike<'_>, theme: Theme) {
        let focus = &mut self.planner.focus;
        if matches!(theme, Theme::Order | Theme::Crash) {
            let families = strike.guide.strategy.families.iter().filter(|it| it.1 == theme);
            return focus.extend(families.map(|it| (it.0, None)));
        }
        let families = called(strike.guide, theme);
        let (family, calls) = families[(strike.nth % families.len() as u64) as usize];
        let times =
            if theme == Theme::Reset { 32 >> (strike.nth % 4) } else { 2 << self.rng.below(2) };
        focus.push((family, Some((times * 1_000_000 / calls) as u32)));
    }
}

fn loses_power(faults: &Faults) -> bool {
    faults.crash && faults.lose_unflushed
}

/// The families of a theme that can occur, each with its number of calls.
fn called(guide: &Guide<'_>, theme: Theme) -> Vec<(FaultSwitch, u64)> {
    let all = guide.strategy.families.iter().zip(&guide.profile.calls);
    all.filter(|(it, calls)| it.1 == theme && **calls > 0)
        .map(|(it, calls)| (it.0, *calls))
        .collect()
}
