//! The rules by which a seed aims: at which steps, and with which fault.
//!
//! The odds come from the benchmark of protocol bugs, `stormglass-bench hunts 'protocol-*'`.

use std::hash::{Hash, Hasher};
use std::time::Duration;

use smallvec::SmallVec;
use stormglass_machine::Rng;

use super::Step;
use crate::world::run_hash::Chain;
use crate::{Faults, Settings};

/// Seeds below this one do not aim. They find the common bugs, and tests with few seeds keep their runs.
const FIRST_SEED: u64 = 100;

/// A class of steps.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Moment {
    /// A node keeps its state, and writes a record. A single message would be an answer, so it sends none or
    /// several: the others do not have the record yet.
    Proposal,
    /// A node changes its state, and sends to several others.
    Announcement,
    /// A node sends several messages.
    Broadcast,
    /// A node writes a record and sends one message, such as a vote.
    Reply,
    /// A node changes its state.
    Change,
    /// A node writes a record.
    Write,
    /// A node writes more than one record.
    SeveralWrites,
    /// A node starts again.
    Restart,
}

/// The fault that hits a step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    /// Cuts the node off, and drops the messages of the step. Ends the aimed cut before it, so that the other
    /// nodes can go on.
    Cut,
    /// The same, but one receiver gets its messages.
    CutAfterOne,
    /// Clogs the links of the node, and delays the messages of the step.
    Clog,
    /// Delays the messages of the step, so that later ones overtake them.
    Delay,
    /// Drops the messages of the step, except to nodes that form a bare majority with the sender.
    BareMajority,
    /// Crashes the node in the step.
    Crash,
    /// Moves the next request to this node and time.
    Ask,
    /// Moves the next request to another node and this time.
    AskOther,
}

impl Action {
    fn is_allowed(self, faults: &Faults, moves_requests: bool) -> bool {
        match self {
            Action::Cut | Action::CutAfterOne => faults.cut && faults.drop,
            Action::Clog => faults.clog && faults.delay,
            Action::Delay => faults.delay,
            Action::BareMajority => faults.drop,
            Action::Crash => faults.crash,
            Action::Ask | Action::AskOther => moves_requests,
        }
    }
}

/// A fault, and the steps that it hits.
#[derive(Clone, Copy)]
pub(super) struct Rule {
    pub(super) moment: Moment,
    /// If given, chooses half of the machine's states by their hashes. Only steps that end in these count.
    states: Option<u64>,
    pub(super) action: Action,
    /// Number of matching steps in a million that it hits.
    pub(super) odds: u32,
    /// Typical duration of its episodes.
    pub(super) span: Duration,
}

impl Rule {
    /// True if a step is of its class.
    pub(super) fn matches(&self, step: &Step, changes_state: bool) -> bool {
        let is_of_class = match self.moment {
            Moment::Proposal => step.writes.is_some() && step.sends != 1 && !changes_state,
            Moment::Announcement => changes_state && step.sends > 1,
            Moment::Broadcast => step.sends > 1,
            Moment::Reply => step.writes.is_some() && step.sends == 1,
            Moment::Change => changes_state,
            Moment::Write => step.writes.is_some(),
            Moment::SeveralWrites => step.writes.is_some_and(|(first, last)| first < last),
            Moment::Restart => step.is_start,
        };
        is_of_class
            && self.states.is_none_or(|salt| {
                let mut hash = Chain::default();
                (salt, step.state).hash(&mut hash);
                hash.finish() & 1 == 0
            })
    }
}

/// The rules of a seed.
#[derive(Default)]
pub(super) struct Rules {
    /// If several would add an episode in one step, the first does.
    pub(super) list: SmallVec<Rule, 6>,
    /// The seed has hardly any random faults: they would keep the cluster from reaching the next moment.
    pub(super) is_quiet: bool,
}

impl Rules {
    /// A third of the seeds has no rules. Another adds side rules to its random faults. The last is quiet, and
    /// follows a strategy. `None` if the seed has no rule.
    pub(super) fn draw(
        seed: u64,
        rng: &mut Rng,
        settings: &Settings,
        moves_requests: bool,
    ) -> Option<Rules> {
        let third = rng.below(3);
        if seed < FIRST_SEED || third == 0 {
            return None;
        }
        let is_allowed = |rule: &Rule| rule.action.is_allowed(&settings.faults, moves_requests);
        let strategy = (third == 1).then(|| *rng.pick(&STRATEGIES));
        let main = strategy.map(|it| it.main_rule(rng, settings.storm)).filter(is_allowed);
        let mut list = SmallVec::new();
        for &(moment, action, one_in) in main.and(strategy).map_or(SIDE_RULES, Strategy::side_rules)
        {
            if rng.below(one_in) == 0 {
                list.extend(Some(side_rule(rng, moment, action, settings)).filter(is_allowed));
            }
        }
        list.extend(main);
        (!list.is_empty()).then_some(Rules { list, is_quiet: main.is_some() })
    }
}

/// Rules, each with a number: one in so many seeds draws it.
type SideRules = &'static [(Moment, Action, u64)];

/// The side rules of seeds with random faults.
const SIDE_RULES: SideRules = &[
    (Moment::SeveralWrites, Action::Crash, 2),
    (Moment::Change, Action::Crash, 6),
    (Moment::Proposal, Action::Delay, 4),
    (Moment::Announcement, Action::AskOther, 2),
    (Moment::Restart, Action::Ask, 3),
];

/// The aim of a quiet seed: a main rule, and side rules that suit it.
#[derive(Clone, Copy)]
enum Strategy {
    /// Each node that proposes a record is cut off with it, so that logs diverge.
    Divergence,
    /// Nodes are cut off, clogged or crashed in some kind of step.
    Isolation,
    /// Majorities barely overlap, while several nodes propose at once.
    Contention,
    /// Majorities barely overlap, while nodes restart in the middle of a round and try again.
    Retries,
}

const STRATEGIES: [Strategy; 6] = {
    use Strategy::{Contention, Divergence, Isolation, Retries};
    [Divergence, Divergence, Isolation, Isolation, Contention, Retries]
};

impl Strategy {
    fn main_rule(self, rng: &mut Rng, fault_phase: Duration) -> Rule {
        use Action::{BareMajority, Clog, Crash, Cut, CutAfterOne};
        use Moment::{Announcement, Broadcast, Proposal, Write};
        let span = fault_phase / (4 << rng.below(3));
        let always = |moment, action| Rule { moment, states: None, action, odds: 1_000_000, span };
        match self {
            Strategy::Divergence => always(Proposal, Cut),
            Strategy::Contention | Strategy::Retries => always(Broadcast, BareMajority),
            Strategy::Isolation => {
                let moment = *rng.pick(&[Proposal, Proposal, Announcement, Write]);
                Rule {
                    moment,
                    states: (moment != Proposal || rng.below(2) == 0).then(|| rng.next_u64()),
                    action: *rng.pick(&[Cut, Cut, CutAfterOne, Clog, Crash]),
                    odds: 1_000_000 >> rng.below(3),
                    span,
                }
            }
        }
    }

    fn side_rules(self) -> SideRules {
        use Action::{Ask, AskOther, Crash, Delay};
        use Moment::{Announcement, Reply, Restart, SeveralWrites, Write};
        match self {
            Strategy::Divergence => &[(SeveralWrites, Crash, 2), (Write, AskOther, 2)],
            Strategy::Isolation => SIDE_RULES,
            Strategy::Contention => &[(Reply, Delay, 1), (Announcement, AskOther, 1)],
            Strategy::Retries => {
                &[(Announcement, Crash, 1), (Announcement, Ask, 2), (Restart, Ask, 1)]
            }
        }
    }
}

fn side_rule(rng: &mut Rng, moment: Moment, action: Action, settings: &Settings) -> Rule {
    Rule {
        moment,
        states: (moment == Moment::Change).then(|| rng.next_u64()),
        action,
        odds: match (moment, action) {
            (Moment::Restart, _) | (_, Action::AskOther) => 1_000_000,
            // A node that crashes each time never gets past the step.
            _ => 500_000 >> rng.below(2),
        },
        span: match (moment, action) {
            // These end within the round that they disturb.
            (Moment::Reply | Moment::Announcement, _) => settings.latency * (1 << rng.below(2)),
            (_, Action::Crash) => settings.storm / (16 << rng.below(7)),
            _ => settings.storm / (16 << rng.below(3)),
        },
    }
}
