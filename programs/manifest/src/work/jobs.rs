//! Compares the requests for work with the effects that the system shows.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use stormglass_history::{CallId, History};

use super::{DONE, Finding, ONCE, READABLE, REQUESTED, Work};
use crate::error::excerpt;
use crate::json::{at, parse, plain, write};
use crate::placeholders::fill_with;
use crate::requests::{Answer, Request, Text};

/// Most ids that a message names.
const NAMED: usize = 8;

/// The number of times that the work of each id is done.
pub(super) type Effects = BTreeMap<String, usize>;

/// The requests for one kind of work.
#[derive(Default)]
pub(super) struct Jobs {
    by_id: BTreeMap<String, Vec<Job>>,
    /// Number of requests whose id was lost with their answer. Each explains one unknown id.
    anonymous: usize,
    /// Number of the calls of the history that were read.
    read: usize,
    /// The first answer that lacks its id.
    lacks_id: Option<Finding>,
}

struct Job {
    call: CallId,
    request: String,
    is_accepted: bool,
    has_failed: bool,
}

impl Job {
    fn finding(&self, property: &'static str, id: &str, predicate: &str) -> Finding {
        let (request, id) = (excerpt(&self.request, 200), excerpt(id, 100));
        let detail = format!("the request {request} with the id {id} {predicate}");
        Finding { property, detail, call: Some(self.call) }
    }
}

impl Jobs {
    /// Adds the new calls. Only those of the first reading must take effect: a steady load never ends.
    pub(super) fn read(&mut self, work: &Work, history: &History<Request, Answer>) {
        let first = std::mem::replace(&mut self.read, history.calls().len());
        for (call, made) in (first as u32..).map(CallId).zip(&history.calls()[first..]) {
            let Request::Listed(Text(request)) = &made.operation else { continue };
            let mut fields: Value = serde_json::from_str(request).unwrap_or_default();
            if !work.types.iter().any(|kind| fields["type"] == **kind) {
                continue;
            }
            if let Some(Answer::Answered(Text(answer))) = made.result() {
                fields["answer"] = parse(answer).unwrap_or_default();
            }
            let id = fill_with(&work.id, |name| {
                let value = at(&fields, name).filter(|value| !value.is_null());
                value.as_deref().map(plain).ok_or_else(|| name.to_owned())
            });
            match (id, fields.get("answer")) {
                (Ok(id), _) => self.by_id.entry(id).or_default().push(Job {
                    call,
                    request: request.clone(),
                    is_accepted: made.result().is_some() && first == 0,
                    has_failed: !made.may_have_happened(),
                }),
                (Err(_), None) => self.anonymous += usize::from(made.may_have_happened()),
                (Err(name), Some(answer)) => {
                    let answer = excerpt(&write(answer), 200);
                    let detail = format!(
                        "the answer {answer} has no value for {{{name}}}; correct `checks.work.id`"
                    );
                    self.lacks_id.get_or_insert(Finding {
                        property: READABLE,
                        detail,
                        call: Some(call),
                    });
                }
            }
        }
    }

    pub(super) fn ids(&self) -> Vec<String> {
        self.by_id.keys().cloned().collect()
    }

    /// The id of an accepted request without any effect.
    pub(super) fn awaited(&self, effects: &Effects) -> Option<String> {
        let mut lacking = self.by_id.iter().filter(|(id, _)| !effects.contains_key(*id));
        lacking.find(|(_, jobs)| jobs.iter().any(|job| job.is_accepted)).map(|(id, _)| id.clone())
    }

    pub(super) fn accepted(&self) -> usize {
        self.by_id.values().flatten().filter(|job| job.is_accepted).count()
    }

    /// A violation that no further waiting can mend.
    pub(super) fn excess(&self, work: &Work, effects: &Effects) -> Option<Finding> {
        if self.lacks_id.is_some() {
            return self.lacks_id.clone();
        }
        let unknown = Vec::from_iter(effects.keys().filter(|id| !self.by_id.contains_key(*id)));
        if unknown.len() > self.anonymous {
            let explained = match self.anonymous {
                0 => String::new(),
                count => format!(", and requests without an answer explain only {count} of them"),
            };
            let detail = format!(
                "work is done for ids that no request has: {}{explained}. If they are older than the test, leave \
                 them out of `checks.work.done`",
                named(&unknown)
            );
            return Some(Finding { property: REQUESTED, detail, call: None });
        }
        effects.iter().find_map(|(id, times)| {
            let exceeds = |allowed| work.is_exactly_once && *times > allowed;
            let Some(jobs) = self.by_id.get(id) else {
                let detail = format!("the work with the id {} is done {times} times", named(&[id]));
                return exceeds(1).then_some(Finding { property: ONCE, detail, call: None });
            };
            match jobs.iter().filter(|job| !job.has_failed).count() {
                0 => Some(jobs[0].finding(REQUESTED, id, "was refused, but its work is done")),
                count => exceeds(count)
                    .then(|| jobs[0].finding(ONCE, id, &format!("is done {times} times"))),
            }
        })
    }

    /// The first accepted request whose work is not done.
    pub(super) fn missing(&self, work: &Work, effects: &Effects) -> Option<Finding> {
        let mut missing = Vec::from_iter(self.by_id.iter().filter_map(|(id, jobs)| {
            let mut accepted = jobs.iter().filter(|job| job.is_accepted);
            // A system that loses a job may give its id to the next one.
            let owed = BTreeSet::from_iter(accepted.clone().map(|job| &job.request)).len();
            (effects.get(id).unwrap_or(&0) < &owed).then_some((accepted.next()?, id, owed))
        }));
        missing.sort_by_key(|(job, ..)| job.call);
        let ((job, id, owed), others) = missing.split_first()?;
        let within = humantime::format_duration(work.within);
        let mut text =
            format!("was accepted, but its work is not done after {within} without faults");
        if *owed > 1 {
            text += &format!("; {owed} accepted requests have this id");
        }
        if !others.is_empty() {
            text += &format!(
                "; nor is that of {}",
                named(&Vec::from_iter(others.iter().map(|it| it.1)))
            );
        }
        if effects.is_empty() {
            text += "; `checks.work.done` shows no work at all";
        } else if effects.contains_key(*id) {
            text += ". Each request needs an id of its own";
        } else {
            text += ". If the queue is slower, or retries later, raise `checks.work.within`";
        }
        Some(job.finding(DONE, id, &text))
    }
}

fn named(ids: &[&String]) -> String {
    let first = Vec::from_iter(ids.iter().take(NAMED).map(|id| excerpt(id, 60))).join(", ");
    if ids.len() > NAMED { format!("{first} and {} more", ids.len() - NAMED) } else { first }
}
