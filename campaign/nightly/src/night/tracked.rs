//! The findings of one subject in the course of a night: before it, replayed, and searched.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;

use stormglass_campaign::{Found, Report, Runnable, Signature, chance_explains};
use stormglass_replay::{Form, RawLog};
use stormglass_simulator::KnownFailure;

use crate::finding::{Finding, Now, signature_of};
use crate::ledger::Added;
use crate::recheck::Recheck;
use crate::{Failure, Frequency, Ledger, Related, Status};

/// A known failure of fewer seeds is rare, unless they are the majority.
const RARE: u64 = 10;

/// The scenario of a subject, and its findings.
pub(super) struct Tracker {
    pub(super) scenario: Box<dyn Runnable>,
    /// The seeds of its job.
    pub(super) seeds: Range<u64>,
    pub(super) findings: Vec<Tracked>,
}

/// A finding with tonight's evidence.
pub(super) struct Tracked {
    pub(super) finding: Finding,
    /// The replay of its log. None if it is new.
    recheck: Option<Recheck>,
    /// The seeds that it has ended.
    found: Option<Found>,
    /// All seeds that showed it, with those that continued.
    tonight: Frequency,
    /// Tonight's failures among the consequences of the finding.
    consequences: Vec<Found>,
    /// The known failure of which it is a new consequence.
    after: Option<String>,
}

impl Tracked {
    pub(super) fn earlier(finding: Finding, recheck: Recheck) -> Tracked {
        let (recheck, tonight) = (Some(recheck), Frequency::default());
        Tracked { finding, recheck, found: None, tonight, consequences: Vec::new(), after: None }
    }

    fn new(report: &Report, found: &Found, group: &str, now: &Now) -> Tracked {
        let tonight = Frequency { count: found.count, seeds: report.seeds_run };
        let finding = Finding {
            subject: report.into(),
            signature: signature_of(&found.property, &found.signature),
            open: true,
            issue: None,
            until: now.deadline.clone(),
            group: group.to_owned(),
            consequences: found.next.iter().cloned().collect(),
            first_seen: now.date.clone(),
            updated: now.time.clone(),
            frequency: tonight,
            log: None,
            added: Added::default(),
        };
        Tracked {
            finding,
            recheck: None,
            found: Some(found.clone()),
            tonight,
            consequences: Vec::new(),
            after: None,
        }
    }

    fn fails(&self) -> bool {
        self.tonight.count > 0 || matches!(self.recheck, Some(Recheck::Fails { .. }))
    }

    fn is_rare(&self) -> bool {
        let Frequency { count, seeds } = self.tonight;
        count < RARE && 2 * count <= seeds
    }

    /// True if it fails, or until its date if neither its log nor the search shows the opposite.
    fn is_open(&self, now: &Now) -> bool {
        let is_unknown =
            matches!(self.recheck, Some(Recheck::Undecided(_) | Recheck::Inconclusive(_)))
                && self.may_be_missed();
        self.fails() || is_unknown && now.date <= self.finding.until
    }

    /// True if chance would explain that none of tonight's seeds shows it.
    fn may_be_missed(&self) -> bool {
        let Frequency { count, seeds } = self.finding.frequency;
        chance_explains(count, seeds, self.tonight.seeds, 1)
    }

    /// A log that fails today.
    fn log(&self) -> Option<PathBuf> {
        match &self.recheck {
            Some(Recheck::Fails { log, .. }) => Some(log.clone()),
            _ => self.found.as_ref()?.log.clone(),
        }
    }

    /// None if it was gone before, and still is.
    fn status(&self, now: &Now) -> Option<Status> {
        Some(match (&self.recheck, self.finding.open, self.fails()) {
            (None, ..) => Status::New,
            (_, false, false) => return None,
            (_, false, true) => Status::Back,
            (_, true, true) if self.finding.until < now.date => Status::Overdue,
            (_, true, true) if self.is_rare() => Status::Rare,
            (_, true, true) => Status::AsBefore,
            (Some(Recheck::Passes | Recheck::Inconclusive(_)), ..) if !self.may_be_missed() => {
                Status::Gone
            }
            _ => Status::NotSeen,
        })
    }

    fn failure(&self, status: Status, related: Vec<Related>) -> Failure {
        let Finding { subject, signature, until, first_seen, frequency, .. } = self.finding.clone();
        let found = self.found.as_ref().filter(|found| found.log == self.log());
        let summary = found.map(|found| match &found.summary {
            Some(summary) => summary.lines(Form::default()),
            None => found.detail.lines().take(12).map(str::to_owned).collect(),
        });
        let note = match &self.recheck {
            Some(Recheck::Undecided(reason)) if !self.fails() => Some(reason.clone()),
            Some(Recheck::Inconclusive(reason)) if status == Status::NotSeen => {
                Some(reason.clone())
            }
            _ => found.and_then(|found| found.trouble.clone()),
        };
        Failure {
            status,
            subject,
            signature: signature.to_string(),
            tonight: self.tonight,
            before: self.recheck.is_some().then_some(frequency),
            ended: self.found.iter().chain(&self.consequences).map(|found| found.count).sum(),
            seed: found.map(|found| found.seed),
            first_seen,
            until,
            issue: self.finding.issue_text(),
            summary: summary.unwrap_or_default(),
            note,
            after: self.after.clone(),
            log: self.log(),
            page: None,
            origin: None,
            related,
        }
    }
}

impl Tracker {
    /// Adds the failures of a search.
    pub(super) fn observe(&mut self, report: &Report, now: &Now) {
        let (mut unassigned, mut consequences) = (BTreeMap::new(), Vec::new());
        for (found, cause) in report.failures.iter().zip(report.causes()) {
            let needed = self.needed_by(found);
            match self.findings.iter_mut().find(|known| needed.contains(&known.finding.signature)) {
                Some(known) if known.finding.consequences.contains(&found.signature) => {
                    known.consequences.push(found.clone());
                }
                // The order is no proof of a common cause, so it is reported once.
                Some(Tracked { finding, .. }) => {
                    finding.consequences.insert(found.signature.clone());
                    let new = Tracked::new(report, found, &format!("after {}", finding.group), now);
                    consequences
                        .push(Tracked { after: Some(finding.signature.to_string()), ..new });
                }
                None => drop(unassigned.insert(&*found.signature, (found, cause))),
            }
        }
        for tracked in &mut self.findings {
            let signature = &tracked.finding.signature;
            let text = signature.to_string();
            let tolerated = || report.known.iter().find(|found| found.signature == text);
            let found = unassigned.remove(&*text).map(|(found, _)| found).or_else(tolerated);
            let continued = report.facts.get(&KnownFailure::counter(signature));
            let count =
                found.map_or(0, |found| found.count) + continued.map_or(0, |tally| tally.runs);
            tracked.tonight = Frequency { count, seeds: report.seeds_run };
            tracked.found = found.cloned();
        }
        self.findings.append(&mut consequences);
        // A new failure never joins an old group, in which it would be overlooked.
        let mut groups = BTreeMap::new();
        for (signature, (found, cause)) in unassigned {
            self.findings.push(Tracked::new(
                report,
                found,
                groups.entry(cause).or_insert(signature),
                now,
            ));
        }
    }

    /// The known failures that shrinking could not remove from the log of a failure.
    fn needed_by(&self, found: &Found) -> Vec<Signature> {
        let log = found.log.as_deref().filter(|_| found.shrunk.is_some_and(|size| size.minimal));
        let known = log.map(|log| self.scenario.known_failures(&RawLog::open(log)?));
        known.and_then(Result::ok).unwrap_or_default()
    }

    /// One failure for each group: its worst finding, with the others that still happen.
    pub(super) fn failures(&self, report: &Report, now: &Now) -> Vec<Failure> {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for tracked in
            self.findings.iter().filter(|tracked| report.seeds_run > 0 || tracked.fails())
        {
            groups
                .entry(&tracked.finding.group)
                .or_default()
                .extend(tracked.status(now).zip(Some(tracked)));
        }
        let failure = |mut group: Vec<(Status, &Tracked)>| {
            group.sort_by_key(|(status, tracked)| {
                (
                    !tracked.fails(),
                    !status.is_worse(),
                    std::cmp::Reverse(tracked.tonight.count),
                    *status,
                )
            });
            let ((status, first), others) = group.split_first()?;
            let others =
                others.iter().filter(|(_, other)| other.fails()).map(|(_, other)| Related {
                    signature: other.finding.signature.to_string(),
                    count: other.tonight.count,
                    log: other.log(),
                    follows: false,
                });
            let consequences =
                group.iter().flat_map(|(_, tracked)| &tracked.consequences).map(|found| Related {
                    signature: found.signature.clone(),
                    count: found.count,
                    log: found.log.clone(),
                    follows: true,
                });
            Some(first.failure(*status, others.chain(consequences).collect()))
        };
        groups.into_values().filter_map(failure).collect()
    }

    /// Returns the findings to the ledger, as they are after this night.
    pub(super) fn update(self, ledger: &mut Ledger, now: &Now) {
        for tracked in self.findings.into_iter().filter(|tracked| tracked.after.is_none()) {
            let (status, is_open, log) = (tracked.status(now), tracked.is_open(now), tracked.log());
            let Tracked { mut finding, tonight, .. } = tracked;
            if status.is_some() && tonight.seeds > 0 {
                (finding.open, finding.updated) = (is_open, now.time.clone());
            }
            if status == Some(Status::Back) {
                finding.until = finding.until.max(now.deadline.clone());
            }
            if tonight.count > 0 {
                finding.frequency = tonight;
            }
            finding.log = log.and_then(|log| ledger.keep_log(&log)).or(finding.log);
            ledger.add(finding);
        }
    }
}
