//! A failure in the terms of its application.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::Harm;
use crate::account::Frame;

/// One cause of failures.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// Its kind.
    pub harm: Harm,
    /// The harm in one sentence.
    pub title: String,
    /// The titles of the further failures with this cause.
    pub also: Vec<String>,
    /// The signatures of all these failures.
    pub signatures: Vec<String>,
    /// The signatures that the same cause has if its fault comes at another moment.
    pub synonyms: Vec<String>,
    /// It does not fail its test.
    pub is_warning: bool,
    /// It occurs in the run without faults.
    pub needs_no_fault: bool,
    /// The lines of source code, in the order in which they run. The last one is the culprit.
    pub labels: Vec<Label>,
    /// The innermost line of the project itself, if the culprit is in a library.
    pub caller: Option<Frame>,
    /// Its facts, each with a heading such as `fault`.
    pub facts: Vec<(String, String)>,
    /// The course of its requests.
    pub lanes: Lanes,
    /// The usual cure.
    pub cure: Option<String>,
    /// The way to repeat it.
    pub recipe: Option<Recipe>,
    /// Its replay log.
    pub log: Option<PathBuf>,
}

/// A line of source code with a remark.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Label {
    /// The line.
    pub frame: Frame,
    /// Its part in the failure.
    pub remark: String,
}

/// The work for one request, or for the two requests of a race.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Lanes {
    pub(crate) names: Vec<String>,
    pub(crate) entries: Vec<LaneEntry>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct LaneEntry {
    pub(crate) lane: usize,
    pub(crate) text: String,
    pub(crate) role: Role,
}

/// The part of an entry in the failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Role {
    /// A read, or an answer to a user.
    Plain,
    Write,
    Fault,
    /// A write that only the run without faults saves.
    Skipped,
}

/// The way to repeat a finding on a real system.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Recipe {
    /// The name of the flow.
    pub flow: String,
    /// The labels of its steps, up to the one that meets the fault.
    pub steps: Vec<String>,
    /// No user has gone through the flow before.
    pub is_first_use: bool,
    /// The fault.
    pub fault: Break,
    /// The group of the server that gets the statement.
    pub server: String,
    /// The text of the statement that the fault hits.
    pub statement: String,
    /// The answer to that step has waited for this statement.
    pub is_awaited: bool,
    /// The keys of some statements from the beginning of that step on, in their order. The fault hits the last one.
    pub keys: Vec<u64>,
}

/// A fault at a statement.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Break {
    /// The connection breaks in its place.
    Reset,
    /// The connection breaks in place of its answer.
    LostAnswer,
    /// The connection is closed in good order in place of its answer.
    Close,
    /// The server refuses it as the victim of a deadlock.
    Victim,
    /// Its answer never comes.
    Silence,
    /// It waits while its request is sent again.
    DoubleClick,
    /// It waits while another user goes through the flow with this name.
    SecondUser(String),
    /// Faults that no proxy can make, in words.
    Other(String),
}

impl Finding {
    /// A finding of which only the name and a description are known.
    pub fn plain(harm: Harm, name: &str, detail: &str) -> Finding {
        Finding {
            harm,
            title: name.to_owned(),
            also: Vec::new(),
            signatures: vec![name.to_owned()],
            synonyms: Vec::new(),
            is_warning: false,
            needs_no_fault: false,
            labels: Vec::new(),
            caller: None,
            facts: Vec::from_iter(
                detail.lines().next().map(|it| ("detail".to_owned(), it.to_owned())),
            ),
            lanes: Lanes::default(),
            cure: None,
            recipe: None,
            log: None,
        }
    }

    /// The line of its culprit.
    pub fn culprit(&self) -> Option<&Frame> {
        self.labels.last().map(|it| &it.frame)
    }

    /// The line of the project itself at which a pull request shows it.
    pub fn own_line(&self) -> Option<&Frame> {
        self.culprit().filter(|it| it.package.is_none()).or(self.caller.as_ref())
    }

    /// `error` or `warning`.
    pub fn level(&self) -> &'static str {
        if self.is_warning { "warning" } else { "error" }
    }

    pub(crate) fn is_race(&self) -> bool {
        self.lanes.names.len() > 1
    }

    /// True if one change of the code probably mends both.
    fn shares_cause(&self, other: &Finding) -> bool {
        if [self, other]
            .iter()
            .any(|it| matches!(it.harm, Harm::MissingTimeout(..) | Harm::Leak(_)))
        {
            // The signatures of open transactions name their steps.
            let is_same_leak = self.signatures.iter().any(|it| other.signatures.contains(it));
            return self.harm == other.harm
                && (is_same_leak || !matches!(self.harm, Harm::Leak(_)));
        }
        let explains = |one: &Finding, other: &Finding| {
            other.signatures.iter().any(|it| one.synonyms.contains(it))
        };
        if explains(self, other) || explains(other, self) {
            return true;
        }
        let Some((own, its)) = self.recipe.as_ref().zip(other.recipe.as_ref()) else {
            return false;
        };
        let is_same_function = |(own, its): (&Frame, &Frame)| own.is_in_function_of(its);
        let is_same_place = !own.keys.is_empty() && own.keys == its.keys
            || self.culprit().zip(other.culprit()).is_some_and(is_same_function);
        // One transaction around a request mends each of its halves.
        let are_halves = self.harm == Harm::HalfDone && other.harm == Harm::HalfDone;
        // A lost call and a repeated call have the same line, but opposite cures.
        let repeats = |it: &Finding| matches!(it.harm, Harm::RepeatedCall(_));
        own.steps.last() == its.steps.last()
            && self.is_race() == other.is_race()
            && repeats(self) == repeats(other)
            && (is_same_place || are_halves)
    }
}

/// Joins the findings that have one cause. The worst come first.
pub fn by_cause(mut all: Vec<Finding>) -> Vec<Finding> {
    all.sort_by_key(|it| (it.is_warning, it.harm.damage(), it.labels.is_empty()));
    let mut causes = Vec::<Finding>::new();
    for finding in all {
        let Some(first) = causes.iter_mut().find(|it| it.shares_cause(&finding)) else {
            causes.push(finding);
            continue;
        };
        if first.title != finding.title && !first.also.contains(&finding.title) {
            first.also.push(finding.title);
        }
        first.signatures.extend(finding.signatures);
        first.synonyms.extend(finding.synonyms);
    }
    causes
}
