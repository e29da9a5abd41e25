//! The outcomes that the requests of a run may rightly have had, as choices beside the footprints of the answered ones.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use crate::data::census::{Census, ONE, Quantity};
use crate::data::snapshot::Snapshot;
use crate::excuses::{Doubt, Excuse, Reason};
use crate::footprints::model::{Effect, Footprints, Measure, Rule, Work};
use crate::footprints::states::Signs;
use crate::gaps::Gap;
use crate::ledger::Ledger;
use crate::steps::StepId;
use crate::sums::{Choice, Span, UNBOUNDED};

/// The numbers that describe the data of a snapshot. They cost a pass over all rows, so the checks of a round share them.
pub(crate) struct Totals {
    pub(crate) census: Census,
    /// The signs of faults that each table has got since the first request.
    pub(crate) signs: BTreeMap<String, Signs>,
}

impl Totals {
    pub(crate) fn of(snapshot: &Snapshot, footprints: &Footprints) -> Totals {
        Totals { census: snapshot.census(), signs: footprints.signs(snapshot) }
    }
}

/// The requests of a run, and the data that they have left.
pub(crate) struct Equation<'r> {
    pub(crate) footprints: &'r Footprints,
    pub(crate) ledger: &'r Ledger,
    census: &'r Census,
    signs: &'r BTreeMap<String, Signs>,
    /// The places at which its verdicts have given up.
    pub(crate) gaps: RefCell<BTreeSet<Gap>>,
}

/// An outcome that needs an excuse.
pub(crate) struct Excused {
    pub(crate) excuse: Excuse,
    pub(crate) choice: Choice,
}

/// Requests of a step whose work has ended in a recorded failure.
pub(crate) struct GivenUp<'r> {
    pub(crate) step: StepId,
    /// The table with that record.
    pub(crate) table: &'r str,
    pub(crate) times: u32,
    /// The changes that the application must have undone.
    pub(crate) owed: Vec<&'r Quantity>,
    /// The record may only accompany the failure of the step's subject, so it explains no missing call by itself.
    is_companion: bool,
    pub(crate) excuse: Excuse,
}

impl<'r> Equation<'r> {
    pub(crate) fn new(footprints: &'r Footprints, ledger: &'r Ledger, totals: &'r Totals) -> Self {
        let Totals { census, signs } = totals;
        Equation { footprints, ledger, census, signs, gaps: RefCell::default() }
    }

    pub(crate) fn found(&self, measure: &Measure) -> i128 {
        self.census
            .amount(&measure.quantity)
            .wrapping_sub(measure.base)
            .clamp(-UNBOUNDED / 2, UNBOUNDED / 2)
    }

    /// The change of each quantity that the answered steps do not explain.
    pub(crate) fn rest(&self) -> Vec<i128> {
        let rest = |it: &Measure| match it.rule {
            Rule::Atomic | Rule::AtLeast => self.found(it).min(it.allowed(self.ledger).high),
            Rule::Exact | Rule::Bookkeeping => self.found(it),
        };
        self.footprints.measures.iter().map(|it| rest(it) - it.of_answered(self.ledger)).collect()
    }

    /// The steps that were sent.
    pub(crate) fn works(&self) -> impl Iterator<Item = (StepId, &'r Work)> {
        let all = self.footprints.works.iter().map(|(step, work)| (*step, work));
        all.filter(|(step, _)| self.ledger.is_sent(*step))
    }

    /// Number of the requests of a step that may have failed.
    pub(crate) fn doubts(&self, step: StepId) -> u32 {
        self.ledger.of(step).unanswered + self.ledger.of(step).repeated
    }

    pub(crate) fn choice(
        &self,
        step: StepId,
        times: u32,
        span: impl Fn(&Measure, Effect) -> Span,
    ) -> Choice {
        let spans = self.footprints.measures.iter().map(|it| span(it, it.effect(step))).collect();
        Choice { spans, times }
    }

    /// The tables of a step's work that have signs.
    fn signs_of(&self, work: &'r Work) -> impl Iterator<Item = (&'r String, &'r Signs)> {
        self.signs.iter().filter(|(table, _)| work.tables.contains(*table))
    }

    fn calls_of(&self, step: StepId) -> impl Iterator<Item = &'r Measure> {
        self.footprints
            .measures
            .iter()
            .filter(move |it| it.quantity.is_call() && it.effect(step).first > 0)
    }

    /// The outcomes that need no excuse, if a failed request changes the measures that are `atomic` all together or not at all.
    pub(crate) fn plain_choices(&self, atomic: impl Fn(&Measure) -> bool) -> Vec<Choice> {
        let mut all = Vec::new();
        for (step, work) in self.works() {
            let tally = self.ledger.of(step);
            let whole = |times, amount: fn(Effect) -> i128| {
                self.choice(step, times, |it, effect| {
                    Span::of(if atomic(it) { amount(effect) } else { 0 })
                })
            };
            all.extend([
                whole(tally.unanswered, |it| it.first),
                whole(tally.repeated, |it| it.again),
            ]);
            all.push(self.choice(step, self.doubts(step), |it, effect| {
                if atomic(it) {
                    Span::default()
                } else {
                    Span::up_to(effect.first).with(effect.again)
                }
            }));
            all.push(self.choice(step, self.late_clicks(step), |_, it| Span::up_to(it.first)));
            all.extend(self.overwritten(step, work));
        }
        all
    }

    /// The outcomes that a recorded failure or a login allows, apart from those of work that was [given up](Self::given_up).
    pub(crate) fn excused_choices(&self) -> Vec<Excused> {
        let mut all = Vec::new();
        for (step, work) in self.works() {
            for (table, signs) in self.signs_of(work) {
                all.push(self.halfway(step, table, signs));
                all.extend(self.logged_attempts((step, work), table, signs));
            }
            if self.footprints.logins.contains(&step) {
                all.extend(work.tables.iter().filter_map(|it| self.careless_login(step, it)));
            }
        }
        all.retain(|it| it.choice.times > 0);
        all
    }

    /// After a fault, a login may succeed without its session or its count of attempts, or without a reset of that count.
    /// A further login repairs both. A surplus could be a session that has survived its logout, if a step removes such rows.
    fn careless_login(&self, step: StepId, table: &str) -> Option<Excused> {
        let is_own = |it: &Measure| it.quantity.owner() == table && !it.is_atomic();
        self.footprints.measures.iter().find(|it| is_own(it) && it.rule == Rule::Bookkeeping)?;
        let excuse = Reason::Noise.of([table.to_owned()]).with_doubt(Doubt::Rows);
        let span = |it: &Measure, effect: Effect| match is_own(it) {
            false => Span::default(),
            true if it.effects.iter().any(|it| it.first < 0) => Span::up_to(-effect.first),
            true => Span::up_to(-effect.first).with(if it.quantity.is_sum() { ONE } else { 1 }),
        };
        let choice = self.choice(step, self.ledger.of(step).answered, span);
        Some(Excused { excuse: excuse.after_failure(false), choice })
    }

    /// Each row in a passing state allows any part of one request.
    fn halfway(&self, step: StepId, table: &str, signs: &Signs) -> Excused {
        let times = self.doubts(step).min(signs.unfinished.count);
        let excuse = Reason::Recorded.of(signs.unfinished.names(table)).with_doubt(Doubt::Rows);
        Excused {
            excuse: excuse.after_failure(self.footprints.has_failure(self.ledger, table, signs)),
            choice: self.choice(step, times, |_, it| Span::up_to(it.first)),
        }
    }

    /// A further row with values of its own records an attempt of a call, or a compensation.
    fn logged_attempts(
        &self,
        (step, work): (StepId, &Work),
        table: &str,
        signs: &Signs,
    ) -> Option<Excused> {
        let has_given_up = self.signs.iter().any(|(name, it)| work.failures_in(name, it) > 0);
        let rows = Quantity::Rows(table.to_owned());
        (has_given_up || self.calls_of(step).next().is_some()).then(|| Excused {
            excuse: Reason::Recorded
                .of(signs.unusual.names(table))
                .after_failure(self.footprints.has_failure(self.ledger, table, signs)),
            choice: self.choice(step, signs.unusual.count, |it, effect| {
                Span::up_to((it.quantity == rows && effect.first > 0).into())
            }),
        })
    }

    /// Number of the double clicks that may have come after a later step had undone their step, as a logout undoes a login.
    pub(crate) fn late_clicks(&self, step: StepId) -> u32 {
        let is_undone_by = |reached: usize| {
            self.footprints.measures.iter().any(|measure| {
                let mut later = measure
                    .effects
                    .iter()
                    .filter(|it| step < it.step && it.step <= StepId { step: reached, ..step });
                later.any(|it| it.first.signum() * measure.effect(step).first < 0)
            })
        };
        let own =
            self.ledger.reached.iter().filter(|it| self.ledger.doubled.get(it.0) == Some(&step));
        own.filter(|it| is_undone_by(*it.1)).count() as u32
    }

    /// A double click that has come after a later edit of the same tables may have replaced that edit.
    fn overwritten(&self, edit: StepId, work: &Work) -> Option<Choice> {
        let is_idempotent =
            |step| self.footprints.measures.iter().all(|it| it.effect(step).again == 0);
        let is_late = |&(number, &step): &(&u64, &StepId)| {
            let is_alike = self.works().any(|it| it.0 == step && it.1.tables == work.tables);
            let has_passed = self.ledger.reached.get(number).is_some_and(|it| edit.step <= *it);
            step.flow == edit.flow && step < edit && has_passed && is_alike && is_idempotent(step)
        };
        let times = self.ledger.doubled.iter().filter(is_late).count() as u32;
        (times > 0 && is_idempotent(edit)).then(|| {
            self.choice(edit, times, |it, effect| match it.rule {
                _ if it.quantity.is_call() => Span::of(0),
                Rule::Exact => Span::of(-effect.first),
                _ => Span::up_to(-effect.first),
            })
        })
    }

    /// The work that may have ended in a recorded failure.
    pub(crate) fn given_up(&self) -> Vec<GivenUp<'_>> {
        let mut all = Vec::new();
        for (step, work) in self.works() {
            // A provider takes the success of its second delivery for the end of the event.
            let is_redelivered = self.ledger.errors.keys().any(|it| it.0 == step)
                && self.ledger.of(step).unanswered == 0;
            if self.footprints.events.contains(&step) && is_redelivered && !work.has_background {
                continue;
            }
            for (table, signs) in self.signs {
                let times = work.failures_in(table, signs);
                if times == 0 {
                    continue;
                }
                let has_failed = |it| self.signs.get(it).is_some_and(|its| its.failed.count > 0);
                let is_companion =
                    !work.subjects.contains(table) && work.subjects.iter().any(has_failed);
                let (owed, names) = match signs.strange {
                    0 if work.subjects.contains(table) => {
                        (self.owed(step, table), signs.failed.names(table))
                    }
                    0 => (Vec::new(), signs.failed.names(table)),
                    _ => (self.states_of_success(step, work), vec![table.clone()]),
                };
                let has_failure = self.footprints.has_failure(self.ledger, table, signs);
                let settled = self.settled(work, &owed).min(times);
                let amounts = Vec::from_iter(owed.iter().copied().filter(|it| !it.is_call()));
                for (times, owed, is_settled) in
                    [(times - settled, owed, false), (settled, amounts, true)]
                {
                    // A whole compensation may be that of a request which has lost a race.
                    let has_lost = !has_failure && !owed.is_empty() && self.has_raced(step);
                    let excuse = Reason::Recorded
                        .of(Vec::clone(&names))
                        .with_doubt(
                            (owed.is_empty() || is_settled || has_lost).then_some(Doubt::Rows),
                        )
                        .after_failure(has_failure || has_lost);
                    all.push(GivenUp { step, table, times, owed, is_companion, excuse });
                }
            }
        }
        all.retain(|it| it.times > 0);
        all
    }

    /// True if one user has sent a step twice, or has made two items at once.
    fn has_raced(&self, step: StepId) -> bool {
        self.ledger.of(step).repeated > 0
            || self
                .ledger
                .scripted
                .iter()
                .any(|it| !it.script.has_several_users() && !it.script.gives_up())
    }

    /// Number of the failures whose owed calls the application may have dealt with. Each needs a further attempt, or a
    /// further call to their host.
    fn settled(&self, work: &'r Work, owed: &[&Quantity]) -> u32 {
        let retries: u32 = self.signs_of(work).map(|(_, signs)| signs.renumbered).sum();
        let cancellations = owed.iter().filter(|it| it.is_call()).map(|it| self.cancellations(it));
        cancellations.max().map_or(0, |count| retries + count as u32)
    }

    /// The amounts that a step takes from a stock or a balance, and its outside calls.
    fn owed(&self, step: StepId, table: &str) -> Vec<&'r Quantity> {
        let calls = Vec::from_iter(self.calls_of(step));
        // Its only call is a notification.
        if !calls.is_empty() && !calls.iter().any(|it| it.is_atomic()) {
            return Vec::new();
        }
        let sums = self.footprints.measures.iter();
        let sums = sums
            .filter(|it| it.quantity.is_sum() && it.is_atomic() && it.quantity.owner() != table);
        // Beside a sum that falls, one that rises may only count the requests.
        let sign = if sums.clone().any(|it| it.effect(step).first < 0) { -1 } else { 1 };
        let taken = sums.filter(|it| it.effect(step).first.signum() == sign);
        let open = calls.into_iter().filter(|it| it.is_atomic());
        taken.chain(open).map(|it| &it.quantity).collect()
    }

    /// Number of the calls to the host of a call that this host never gets without faults.
    pub(crate) fn cancellations(&self, call: &Quantity) -> i128 {
        let unknown = self.census.iter().filter(|(it, _)| {
            it.is_call() && !self.footprints.calls.contains(it.owner()) && it.host() == call.host()
        });
        unknown.map(|(_, count)| count).sum()
    }

    /// The states that the background work of a step sets. A row in a log of errors does not excuse a false success.
    fn states_of_success(&self, step: StepId, work: &Work) -> Vec<&'r Quantity> {
        let states = self.footprints.measures.iter().filter(|it| {
            let Effect { first, stage, .. } = it.effect(step);
            matches!(it.quantity, Quantity::Word(..)) && first > 0 && stage >= work.prompt_commits
        });
        states.map(|it| &it.quantity).collect()
    }

    /// The outcomes of that work, for requests with and without an answer.
    pub(crate) fn choices_of(&self, work: &GivenUp<'_>) -> [Excused; 2] {
        let GivenUp { step, times, ref owed, is_companion, ref excuse, .. } = *work;
        let left = |it: &Measure, effect: Effect| {
            if is_companion && it.quantity.is_call() && it.is_atomic() {
                return Span::of(effect.first);
            }
            Span::up_to(if owed.contains(&&it.quantity) { 0 } else { effect.first })
        };
        let undone =
            |measure: &Measure, effect: Effect| left(measure, effect) + -Span::of(effect.first);
        [
            self.choice(step, times.min(self.ledger.of(step).answered), undone),
            self.choice(step, times.min(self.doubts(step)), left),
        ]
        .map(|choice| Excused { excuse: excuse.clone(), choice })
    }
}
