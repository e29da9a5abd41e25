//! Compares a failing run with the run without its faults, and makes the finding.
//!
//! The stack of a statement costs a copy of its process. So an analysis first [names](Analysis::questions) the few statements
//! that matter. Its caller makes both runs again with these questions, and analyses the new accounts.

mod interruption;
mod race;
mod recipe;
mod source;
mod words;

use std::collections::BTreeSet;
use std::time::Duration;

use self::interruption::Interruption;
use self::race::Race;
use self::source::Source;
use crate::account::{Account, Act, ActId, Exception, Fault, FaultKind, Request};
use crate::{Finding, Flaw, Harm, Lanes};

/// Names the key by which a missing timeout fails no test.
pub const ONLY_WARNS: &str =
    "With `checks.fail_on` set to \"stuck\", a missing timeout is only a warning.";

/// The statements of one background job follow each other within this time.
const BURST: Duration = Duration::from_millis(500);

/// The parts of two runs that explain a failure.
pub struct Analysis<'a> {
    harm: &'a Harm,
    run: &'a Account,
    /// The same run without faults.
    control: &'a Account,
    /// The fault that has probably done the harm.
    fault: Option<&'a Fault>,
    /// The request that the fault has hit, or that has caused the work which it has hit.
    request: Option<usize>,
    /// The tables whose data are wrong.
    tables: BTreeSet<String>,
}

/// The course of a failure.
enum Course<'a> {
    Interruption(Interruption<'a>),
    Race(Race<'a>),
}

/// A statement whose source line a finding shows, with its remark. An empty remark only helps to choose the other line.
type Cited<'a> = (&'a Act, &'static str);

impl<'a> Analysis<'a> {
    /// Begins with the harm, the name that its checker has given it, the failing run and the run without faults.
    pub fn new(harm: &'a Harm, name: &str, [run, control]: [&'a Account; 2]) -> Self {
        let is_named = |request: &usize| {
            let label = &run.requests[*request].label;
            match &run.residue {
                Some(residue) => residue.requests.contains(label),
                None => name.split(label).skip(1).any(|rest| rest.starts_with([' ', ',', ']'])),
            }
        };
        let is_harmed = |request: &usize| match (harm, &run.requests[*request].answer) {
            (Harm::Race(status) | Harm::Lag(status), Some(answer)) => {
                answer.status == Some(*status)
            }
            (Harm::Hang | Harm::MissingTimeout(..), answer) => answer.is_none(),
            _ => false,
        };
        let fault = run.faults.iter().min_by_key(|it| {
            let lacks = |sign: &dyn Fn(&usize) -> bool| !it.request.iter().any(sign);
            (lacks(&is_harmed), lacks(&is_named), it.is_delay(), it.act.is_none())
        });
        let named = (0..run.requests.len()).filter(is_named);
        let is_earlier = |it: &usize| fault.is_none_or(|fault| run.requests[*it].sent <= fault.at);
        let mut writing = run
            .acts
            .iter()
            .filter(|it| it.is_write() && fault.is_some())
            .filter_map(|it| it.request);
        let earlier = named.clone().rfind(is_earlier).or(writing.rfind(is_earlier));
        let request = fault.and_then(|it| it.request).or(named.clone().find(is_harmed)).or(earlier);
        // A step may be answered in spite of its delay. A double click then meets the next step, which has no fault.
        let clicked = run.double_clicked().filter(|it| run.has_only_delays() && is_named(it));
        let is_beside = clicked.is_some() && request.is_some_and(|it| run.rivals_of(it).is_empty());
        let (fault, request) = if is_beside { (None, clicked) } else { (fault, request) };
        let tables = run.residue.iter().flat_map(|it| it.tables.clone()).collect();
        Analysis { harm, run, control, fault, request, tables }
    }

    fn is_of_two_nodes(&self) -> bool {
        self.run.residue.as_ref().is_some_and(|it| it.is_of_two_nodes)
    }

    /// True for a write to a wrong table, or for an outside call if the wrong data are in no table.
    fn is_to_wrong_data(&self, act: &Act) -> bool {
        let has_table = || self.control.acts.iter().any(|it| it.writes_any(&self.tables));
        act.writes_any(&self.tables) || act.is_outside && !self.tables.is_empty() && !has_table()
    }

    /// True for a refusal that the run without faults lacks. A driver may always try a command that its server does not know.
    fn is_refused(&self, act: &Act) -> bool {
        let is_same = |it: &Act| (it.key, &it.refusal) == (act.key, &act.refusal);
        let is_usual = |it: &Act| {
            is_same(it)
                && it.request.is_none_or(|it| words::has_succeeded(&self.control.requests[it]))
        };
        let has_control = !self.run.faults.is_empty();
        act.refusal.is_some() && !(has_control && self.control.acts.iter().any(is_usual))
    }

    /// The last unusual exception of the harmed request, or of a side of a race.
    fn exception(&self, course: &Course<'a>) -> Option<&'a Exception> {
        let sides = if let Course::Race(it) = course { &it.sides[..] } else { &[] };
        let usual = self
            .control
            .requests
            .iter()
            .filter(|it| words::has_succeeded(it))
            .flat_map(|it| &it.exceptions);
        let requests = sides.iter().map(|it| it.request).chain(self.harmed());
        let last = requests
            .flat_map(|it| &it.exceptions)
            .rfind(|it| usual.clone().all(|usual| usual.text != it.text));
        last.filter(|it| !sides.iter().any(|side| side.shows(it)))
    }

    fn hit(&self) -> Option<&'a Act> {
        Some(&self.run.acts[self.fault?.act?])
    }

    fn request(&self) -> Option<&'a Request> {
        Some(&self.run.requests[self.request?])
    }

    /// True if the fault is a delay, during which the user of its request leaves.
    fn is_departure(&self, fault: &Fault) -> bool {
        fault.is_delay() && fault.request.is_some_and(|it| self.run.requests[it].is_abandoned)
    }

    fn has_user_left(&self) -> bool {
        self.fault.is_some_and(|it| self.is_departure(it))
    }

    /// The statement of a background job that the fault has hit.
    fn hit_in_background(&self) -> Option<&'a Act> {
        self.hit().filter(|it| it.request.is_none())
    }

    /// The work that the fault hits, in one of the runs.
    fn work_in(&self, account: &'a Account) -> Vec<&'a Act> {
        if let Some(hit) = self.hit_in_background() {
            let is_near = |it: &&Act| {
                it.node == hit.node && it.request.is_none() && it.at.abs_diff(hit.at) < BURST
            };
            return account.acts.iter().filter(is_near).collect();
        }
        let request = match std::ptr::eq(account, self.run) {
            true => self.request,
            false => self.request().and_then(|it| account.attempts(it).next()),
        };
        request.into_iter().flat_map(|it| account.work_for(it)).collect()
    }

    fn course(&self) -> Course<'a> {
        Race::of(self).map_or_else(|| Course::Interruption(Interruption::of(self)), Course::Race)
    }

    /// An earlier statement and the culprit.
    fn cited(&self, course: &Course<'a>) -> [Option<Cited<'a>>; 2] {
        match course {
            _ if self.is_of_two_nodes() => [
                None,
                self.run
                    .acts
                    .iter()
                    .rfind(|it| it.is_outside)
                    .map(|it| (it, "each instance does this")),
            ],
            _ if matches!(self.harm, Harm::Lag(_)) => {
                let work = self.run.acts.iter().filter(|it| {
                    it.request.is_some_and(|it| {
                        self.harmed().is_some_and(|own| std::ptr::eq(own, &self.run.requests[it]))
                    })
                });
                [
                    None,
                    { work }
                        .rfind(|it| !it.meaning.reads.is_empty())
                        .map(|it| (it, "this reads old data")),
                ]
            }
            Course::Interruption(it) => it.cited(self),
            Course::Race(it) => it.cited(self),
        }
    }

    /// A read and a write of a statement's node and server. The frames that they share are those of its driver.
    fn references(&self, like: &Act) -> [Option<&'a Act>; 2] {
        let is_alike = |it: &&Act| {
            it.node == like.node
                && it.server.is_some()
                && (it.server == like.server || like.is_outside)
        };
        let of = |account: &'a Account| {
            let own = || account.acts.iter().filter(is_alike);
            let write = own().find(|it| it.is_write() && !it.meaning.writes.is_empty())?;
            let reads = || own().filter(|it| !it.is_write() && !it.meaning.reads.is_empty());
            // The first reads may be the driver's own, which asks the server for its types.
            Some([reads().rfind(|it| it.id < write.id).or(reads().next()), Some(write)])
        };
        of(self.run).or_else(|| of(self.control)).unwrap_or_default()
    }

    /// The statements whose stacks it wants, of the failing run and of the run without faults.
    pub fn questions(&self) -> [Vec<ActId>; 2] {
        let cited = self.cited(&self.course()).map(|it| Some(it?.0));
        let references = cited[1].map(|it| self.references(it)).unwrap_or_default();
        let all = Vec::from_iter(cited.into_iter().chain(references).flatten());
        [self.run, self.control].map(|account| {
            let is_own =
                |it: &&&Act| account.acts.as_ptr_range().contains(&std::ptr::from_ref(**it));
            all.iter().filter(is_own).map(|it| it.id).collect()
        })
    }

    /// The names under which the cause of wrong data shows. A crash that loses the rest of a job would lose the earlier
    /// writes of that job, too, if it came before them.
    pub fn names_of_cause(&self) -> Vec<&'a String> {
        let Some(residue) = &self.run.residue else { return Vec::new() };
        let crash =
            self.fault.filter(|it| matches!(it.kind, FaultKind::Kill | FaultKind::PowerFailure));
        let is_of_job = |act: &&Act| {
            crash.is_some_and(|it| it.node == act.node && act.at <= it.at && it.at < act.at + BURST)
        };
        let job = Vec::from_iter(self.run.acts.iter().filter(is_of_job));
        let is_written = |table: &String| {
            let table = BTreeSet::from([table.clone()]);
            job.iter().any(|it| it.writes_any(&table))
        };
        let earlier = residue.earlier_losses.iter().filter(|(table, _)| is_written(table));
        residue.names.values().chain(earlier.map(|(_, name)| name)).collect()
    }

    /// Completes a [plain](Finding::plain) finding.
    pub fn explain(&self, plain: Finding) -> Finding {
        let course = self.course();
        let source = match self.cited(&course) {
            [earlier, Some(culprit)] => Source::of(earlier, culprit, self.references(culprit.0)),
            _ => Default::default(),
        };
        let lanes = match &course {
            Course::Interruption(it) => it.lanes(self),
            // All requests of a burst wait alike.
            Course::Race(_) if *self.harm == Harm::Flaw(Flaw::Jam) => Lanes::default(),
            Course::Race(it) => it.lanes(self),
        };
        let mut facts = self.facts(&course);
        if *self.harm == Harm::FalseSuccess || facts.is_empty() {
            facts.extend(plain.facts.clone());
        }
        // A timeout belongs to the connection, and not to the callers of one statement.
        if !matches!(self.harm, Harm::MissingTimeout(..)) {
            facts.extend(source.facts(self.exception(&course), matches!(course, Course::Race(_))));
        }
        let Source { labels, caller, .. } = source;
        let (title, cure, recipe) = (self.title(&course), self.cure(&course), self.recipe(&course));
        let cure = match self.harm {
            Harm::MissingTimeout(..) if !plain.is_warning => format!("{cure} {ONLY_WARNS}"),
            _ => cure.to_owned(),
        };
        Finding { title, labels, caller, facts, lanes, cure: Some(cure), recipe, ..plain }
    }
}
