//! The two runs of an analysis, with the fault and the request that matter in them.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::Harm;
use crate::account::{Account, Act, Fault, Request};

/// The statements of one background job follow each other within this time.
pub(super) const BURST: Duration = Duration::from_millis(500);

/// The parts of two runs that explain a failure.
pub struct Analysis<'a> {
    pub(super) harm: &'a Harm,
    pub(super) run: &'a Account,
    /// The same run without faults.
    pub(super) control: &'a Account,
    /// The fault that has probably done the harm.
    pub(super) fault: Option<&'a Fault>,
    /// The request that the fault has hit, or that has caused the work which it has hit.
    pub(super) request: Option<usize>,
    /// The tables whose data are wrong.
    pub(super) tables: BTreeSet<String>,
}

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

    pub(super) fn is_of_two_nodes(&self) -> bool {
        self.run.residue.as_ref().is_some_and(|it| it.is_of_two_nodes)
    }

    /// True for a write to a wrong table, or for an outside call if the wrong data are in no table.
    pub(super) fn is_to_wrong_data(&self, act: &Act) -> bool {
        let has_table = || self.control.acts.iter().any(|it| it.writes_any(&self.tables));
        act.writes_any(&self.tables) || act.is_outside && !self.tables.is_empty() && !has_table()
    }

    /// True for a refusal that the run without faults lacks. A driver may always try a command that its server does not know.
    pub(super) fn is_refused(&self, act: &Act) -> bool {
        let is_same = |it: &Act| (it.key, &it.refusal) == (act.key, &act.refusal);
        let is_usual = |it: &Act| {
            is_same(it) && it.request.is_none_or(|it| self.control.requests[it].has_succeeded())
        };
        let has_control = !self.run.faults.is_empty();
        act.refusal.is_some() && !(has_control && self.control.acts.iter().any(is_usual))
    }

    pub(super) fn hit(&self) -> Option<&'a Act> {
        Some(&self.run.acts[self.fault?.act?])
    }

    pub(super) fn request(&self) -> Option<&'a Request> {
        Some(&self.run.requests[self.request?])
    }

    /// True if the fault is a delay, during which the user of its request leaves.
    pub(super) fn is_departure(&self, fault: &Fault) -> bool {
        fault.is_delay() && fault.request.is_some_and(|it| self.run.requests[it].is_abandoned)
    }

    pub(super) fn has_user_left(&self) -> bool {
        self.fault.is_some_and(|it| self.is_departure(it))
    }

    /// The statement of a background job that the fault has hit.
    pub(super) fn hit_in_background(&self) -> Option<&'a Act> {
        self.hit().filter(|it| it.request.is_none())
    }

    /// The work that the fault hits, in one of the runs.
    pub(super) fn work_in(&self, account: &'a Account) -> Vec<&'a Act> {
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

    /// The request that shows the harm, which need not be the one with the fault.
    pub(super) fn harmed(&self) -> Option<&'a Request> {
        let mut all = self.run.requests.iter();
        match self.harm {
            Harm::Race(status) | Harm::Lag(status) => {
                all.find(|it| it.answer.as_ref().is_some_and(|it| it.status == Some(*status)))
            }
            // The last attempt has ended at the step that fails.
            Harm::Stuck => all.rfind(|it| it.is_final),
            _ => None,
        }
    }
}
