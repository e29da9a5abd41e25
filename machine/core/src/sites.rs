mod focus;
mod places;
mod search;
pub(crate) mod survey;

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;

pub use self::places::Account;
pub use self::search::SearchState;
use crate::fault_family::Values;
use crate::hash::hash_of_name;
use crate::internal::Point;
use crate::{FaultSwitch, NodeId, Rng};

/// Most calls of a choice by one node that fire in a run. It bounds the size of a log.
const MOST_CHOICES: u32 = 1_000;

/// The buggify points of simulated machines: decides which calls of
/// [`Env::sometimes_here`](crate::Env::sometimes_here) return true, and which calls of
/// [`Env::fault`](crate::Env::fault) return a fault. Production has none.
///
/// In each run a point is active or inactive. An active one fires at some calls. The node and the
/// number of its earlier calls identify such a call, so a recorded list of them can be replayed in
/// another run.
///
/// This is one concrete type with two rules, random and listed, and no trait: a machine asks in the
/// middle of a step, and [`Env`](crate::Env) is not generic over the drivers of a simulation.
#[derive(Clone, Debug, Default)]
pub struct Sites {
    rule: Rule,
    /// Number of the current run.
    run: u32,
    sites: Vec<Site>,
    /// Names and the indices of their sites. A name occurs once for each address in memory, since
    /// these are fast to compare.
    names: Vec<(&'static str, usize)>,
    /// Firings that [`next_fired`](Sites::next_fired) has not returned yet.
    fired: Vec<FiredPoint>,
    /// The setting of points without a switch, and the switches. Without them, all points are allowed.
    switches: Option<(bool, Vec<FaultSwitch>)>,
    /// Empty if all families may fire in this run.
    focus: focus::Focus,
    /// The highest probabilities of some families in this run.
    ceilings: Vec<(FaultSwitch, u32)>,
    /// The families that have probabilities of their own in this run, whatever its focus.
    added: Vec<(FaultSwitch, u32)>,
    /// The families that never fire on a node.
    spared: Vec<(NodeId, &'static str)>,
    /// Called at each firing, in the middle of the step.
    on_firing: Option<fn()>,
    is_closed: bool,
    /// Only choices fire and count.
    is_paused: bool,
    /// See [`Sites::draw_densely`].
    favours_first_calls: bool,
    /// The next aimed point fires, although the run follows a list.
    is_forced: bool,
    /// See [`passes`](Sites::passes).
    passes: BTreeMap<NodeId, BTreeMap<u64, u32>>,
    search: Option<Box<dyn SearchState>>,
}

/// A call at which a buggify point fired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Firing {
    /// Name of the point.
    pub site: &'static str,
    /// Number of earlier calls by the same node in this run.
    pub nth: u32,
}

/// A [`Firing`] with its node and its parameters.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct FiredPoint {
    /// The node that has called.
    pub node: NodeId,
    /// Number of its earlier calls in this run.
    pub nth: u32,
    /// The point.
    pub point: Point,
    /// The values of its parameters.
    pub values: [u64; 4],
    /// Its description for stories, if that says more than its name.
    pub account: Option<&'static dyn Account>,
}

/// Counters of a buggify point.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SiteTally {
    /// Number of calls, including those while the point was inactive.
    pub reached: u64,
    /// Number of calls at which it fired.
    pub fired: u64,
}

#[derive(Clone, Debug)]
enum Rule {
    /// Random calls fire. Each site has its own stream of this seed.
    Drawn(u64),
    /// The same for choices. No other point fires.
    Choices(u64),
    /// The listed calls fire.
    Listed(Listed),
}

/// For each name in a log, the nodes and the numbers of their calls.
type Listed = BTreeMap<String, BTreeSet<(NodeId, u32)>>;

impl Default for Rule {
    /// No call fires.
    fn default() -> Self {
        Rule::Listed(BTreeMap::new())
    }
}

#[derive(Clone, Debug)]
struct Site {
    point: Point,
    /// False if it is switched off. Then it is not counted.
    is_allowed: bool,
    tally: SiteTally,
    /// Number of runs in which it was reached, and in which it fired.
    runs: SiteTally,
    /// The last run in which it fired.
    fired_in: u32,
    /// The run to which the following fields belong.
    run: u32,
    /// Number of calls by each node.
    calls: Vec<u32>,
    /// Probability to fire in a million, for [`Rule::Drawn`].
    odds: u32,
    /// That probability also holds for [`Rule::Choices`].
    is_added: bool,
    rng: Rng,
    /// The calls that fire and their parameters, for [`Rule::Listed`].
    listed: BTreeMap<(NodeId, u32), Values>,
}

impl Sites {
    /// Creates points that call a function at each firing, before the machine learns of it.
    pub fn reporting_to(on_firing: fn()) -> Sites {
        Sites { on_firing: Some(on_firing), ..Sites::default() }
    }

    /// Allows only some points. The last switch of a family decides. A point without one is allowed
    /// if `others` is true, unless it is off by default. `None` if this allows no point.
    #[doc(hidden)]
    pub fn switched(self, others: bool, switches: Vec<FaultSwitch>) -> Option<Sites> {
        let allows_some = others || switches.iter().any(|switch| switch.is_on);
        allows_some.then_some(Sites { switches: Some((others, switches)), ..self })
    }

    /// True if the switches allow a point.
    #[doc(hidden)]
    pub fn allows(&self, point: &Point) -> bool {
        self.switches.as_ref().is_none_or(|(others, switches)| {
            point.switched_by(switches).unwrap_or(*others && point.is_on_by_default)
        })
    }

    /// Starts a run in which random calls fire.
    pub fn draw(&mut self, seed: u64) {
        self.begin(Rule::Drawn(seed));
    }

    /// Like [`draw`](Sites::draw), for runs that may have few calls. The nth call of an active point fires in at least one
    /// of 2n runs, which adds only a few firings to a long run.
    #[doc(hidden)]
    pub fn draw_densely(&mut self, seed: u64) {
        self.draw(seed);
        self.favours_first_calls = true;
    }

    /// Starts a run in which only [choices](crate::FaultFamily::choice) fire.
    #[doc(hidden)]
    pub fn draw_choices(&mut self, seed: u64) {
        self.begin(Rule::Choices(seed));
    }

    /// Starts a run in which exactly the listed calls fire. A call is given by its node, the name
    /// of the point, and the number of earlier calls by this node. The name has the values of
    /// parameters in braces: `a write is short by {3} bytes`.
    pub fn list(&mut self, firings: impl IntoIterator<Item = (NodeId, String, u32)>) {
        self.begin(Rule::default());
        self.list_instead(firings);
    }

    /// Replaces the [list](Sites::list) in the middle of a run.
    #[doc(hidden)]
    pub fn list_instead(&mut self, firings: impl IntoIterator<Item = (NodeId, String, u32)>) {
        let mut listed = Listed::new();
        for (node, site, nth) in firings {
            listed.entry(site).or_default().insert((node, nth));
        }
        self.sites
            .iter_mut()
            .filter(|site| site.run == self.run)
            .for_each(|site| site.list(&listed));
        self.rule = Rule::Listed(listed);
    }

    /// True if the name in a log is that of a known point, and the node has not made this call yet.
    #[doc(hidden)]
    pub fn is_to_come(&self, node: NodeId, logged: &str, nth: u32) -> bool {
        let named = || self.sites.iter().filter(|site| site.point.values_in(logged).is_some());
        named().next().is_some()
            && named().all(|site| self.calls(node, site.point.description) <= nth)
    }

    fn begin(&mut self, rule: Rule) {
        self.rule = rule;
        self.focus.clear();
        self.ceilings.clear();
        self.added.clear();
        self.run = self.run.wrapping_add(1);
        self.fired.clear();
        self.passes.clear();
        self.search = None;
        (self.is_closed, self.is_paused, self.favours_first_calls) = (false, false, false);
    }

    /// Disables all points but [choices](crate::FaultFamily::choice), or enables them again.
    #[doc(hidden)]
    pub fn pause(&mut self, is_paused: bool) {
        self.is_paused = is_paused;
    }

    /// Disables and stops counting all points for the rest of the run.
    pub fn close(&mut self) {
        self.is_closed = true;
    }

    /// Returns true if [`next_fired`](Sites::next_fired) has something to return.
    #[inline]
    pub fn has_fired(&self) -> bool {
        !self.fired.is_empty()
    }

    /// The node of the firings that [`next_fired`](Sites::next_fired) has not returned yet.
    pub fn fired_on(&self) -> Option<NodeId> {
        self.fired.first().map(|fired| fired.node)
    }

    /// Removes and returns the first recorded firing.
    pub fn next_fired(&mut self) -> Option<Firing> {
        self.next_point().map(|fired| Firing { site: fired.point.description, nth: fired.nth })
    }

    /// Like [`next_fired`](Sites::next_fired), with the node and the parameters.
    #[doc(hidden)]
    pub fn next_point(&mut self) -> Option<FiredPoint> {
        self.has_fired().then(|| self.fired.remove(0))
    }

    /// The points that have been called, in any run.
    #[doc(hidden)]
    pub fn points(&self) -> impl Iterator<Item = &Point> {
        self.allowed().map(|site| &site.point)
    }

    fn allowed(&self) -> impl Iterator<Item = &Site> {
        self.sites.iter().filter(|site| site.is_allowed)
    }

    /// Number of calls of a point by a node in this run.
    pub fn calls(&self, node: NodeId, site: &str) -> u32 {
        let found = self.names.iter().find(|(name, _)| *name == site);
        let site = found.map(|(_, index)| &self.sites[*index]);
        let site = site.filter(|site| site.run == self.run);
        site.and_then(|site| site.calls.get(node.index())).copied().unwrap_or(0)
    }

    /// The points that the list of this run names, each with the number of a node's calls.
    #[doc(hidden)]
    pub fn listed_calls(&self, node: NodeId) -> impl Iterator<Item = (&'static str, u32)> {
        let listed = self.sites.iter().filter(|it| it.run == self.run && !it.listed.is_empty());
        listed.filter_map(move |it| Some((it.point.description, *it.calls.get(node.index())?)))
    }

    /// The counters of each point over all runs.
    pub fn tallies(&self) -> BTreeMap<&'static str, SiteTally> {
        self.allowed().map(|site| (site.point.description, site.tally)).collect()
    }

    /// Number of runs in which each point was reached, and in which it fired.
    pub fn runs(&self) -> BTreeMap<&'static str, SiteTally> {
        self.allowed().map(|site| (site.point.description, site.runs)).collect()
    }

    /// Counts a call. Returns the values of the parameters if the point fires.
    pub(crate) fn ask(&mut self, node: NodeId, point: &Point) -> Option<Values> {
        if self.is_closed || self.is_paused && !point.is_choice {
            return None;
        }
        let index = self.index_of(point);
        let known = &self.sites[index].point;
        // They would share the switch of the first that any seed reaches.
        assert!(
            (core::ptr::eq(known.family, point.family) || known.family == point.family)
                && known.is_on_by_default == point.is_on_by_default,
            "two fault families or buggify points are described as {:?}; reword one",
            point.description
        );
        if !self.sites[index].is_allowed || self.spares(node, point) {
            return None;
        }
        if self.sites[index].run != self.run {
            self.start(index, point);
        }
        let site = &mut self.sites[index];
        let nth = site.count_call(node);
        let values = match &self.rule {
            Rule::Drawn(_) | Rule::Choices(_) if point.is_choice => {
                (nth < MOST_CHOICES).then(|| point.draw(&mut site.rng))?
            }
            Rule::Drawn(_) | Rule::Choices(_) if point.is_aimed => point.draw(&mut site.rng),
            Rule::Choices(_) if !site.is_added => return None,
            Rule::Drawn(_) | Rule::Choices(_) => {
                let least = if self.favours_first_calls { 500_000 / (nth + 1) } else { 0 };
                let fires = site.odds > 0 && site.rng.per_million(site.odds.max(least));
                fires.then(|| point.draw(&mut site.rng))?
            }
            Rule::Listed(_) if point.is_aimed && core::mem::take(&mut self.is_forced) => {
                point.draw(&mut site.rng)
            }
            Rule::Listed(_) => *site.listed.get(&(node, nth))?,
        };
        self.fire(index, FiredPoint { node, nth, point: *point, values, account: None });
        Some(values)
    }

    fn fire(&mut self, index: usize, fired: FiredPoint) {
        let site = &mut self.sites[index];
        site.tally.fired += 1;
        site.runs.fired += u64::from(site.fired_in != self.run);
        site.fired_in = self.run;
        self.fired.push(fired);
        if let Some(on_firing) = self.on_firing {
            on_firing();
        }
    }

    /// Index of the site of a point. Creates it at its first call.
    fn index_of(&mut self, point: &Point) -> usize {
        let name = point.description;
        if let Some((_, index)) = self.names.iter().find(|(known, _)| core::ptr::eq(*known, name)) {
            return *index;
        }
        let found = self.names.iter().find(|(known, _)| *known == name).map(|(_, index)| *index);
        let index = found.unwrap_or_else(|| {
            self.sites.push(Site::new(*point, self.allows(point), self.run.wrapping_sub(1)));
            self.sites.len() - 1
        });
        self.names.push((name, index));
        index
    }

    /// Resets a site at its first call in a run, and decides whether it is active.
    #[cold]
    fn start(&mut self, index: usize, point: &Point) {
        let (focused, ceiling) = (self.focused_odds(point), self.ceiling(point));
        let added = self.added.iter().find(|(it, _)| it.family == point.family).map(|it| it.1);
        let site = &mut self.sites[index];
        site.is_added = added.is_some();
        site.run = self.run;
        site.runs.reached += 1;
        site.calls.fill(0);
        match &self.rule {
            Rule::Drawn(seed) | Rule::Choices(seed) => {
                site.rng = Rng::new(*seed, "site", stream(point.description));
                // Active in half of all runs, with its highest rate down to a 32nd of it.
                let odds = match site.rng.per_million(500_000) {
                    true => point.odds >> site.rng.below(6),
                    false => 0,
                };
                site.odds = added.unwrap_or(focused.unwrap_or(odds).min(ceiling));
            }
            Rule::Listed(all) => site.list(all),
        }
    }
}

impl Site {
    fn new(point: Point, is_allowed: bool, run: u32) -> Self {
        Site {
            point,
            is_allowed,
            tally: SiteTally::default(),
            runs: SiteTally::default(),
            fired_in: run,
            run,
            calls: Vec::new(),
            odds: 0,
            is_added: false,
            rng: Rng::new(0, "", 0),
            listed: BTreeMap::new(),
        }
    }

    /// Takes its calls from a list.
    fn list(&mut self, all: &Listed) {
        self.listed.clear();
        for (logged, calls) in all {
            if let Some(values) = self.point.values_in(logged) {
                self.listed.extend(calls.iter().map(|call| (*call, values)));
            }
        }
    }

    /// Counts a call. Returns the number of earlier calls by the same node.
    fn count_call(&mut self, node: NodeId) -> u32 {
        self.tally.reached += 1;
        if self.calls.len() <= node.index() {
            self.calls.resize(node.index() + 1, 0);
        }
        let calls = &mut self.calls[node.index()];
        *calls += 1;
        *calls - 1
    }
}

/// Number of a site's random stream: a hash of its name, so that a new site does
/// not change the others.
fn stream(name: &str) -> u64 {
    hash_of_name(name)
}

#[cfg(test)]
mod tests;
