//! The writes of a request or a job that a fault has interrupted.

use super::runs::Analysis;
use super::services::Retry;
use super::source::Cited;
use crate::Harm;
use crate::account::Act;
use crate::finding::{LaneEntry, Lanes, Role};

pub(super) struct Interruption<'a> {
    work: Vec<&'a Act>,
    pub(super) saved: Vec<&'a Act>,
    /// The writes that only the run without faults saves.
    pub(super) skipped: Vec<&'a Act>,
    pub(super) retry: Option<Retry<'a>>,
}

impl<'a> Interruption<'a> {
    pub(super) fn of(analysis: &Analysis<'a>) -> Self {
        let [mut work, mut usual] = [analysis.run, analysis.control].map(|it| analysis.work_in(it));
        // Beside a database, most files are logs and caches.
        if !usual.iter().all(|it| it.is_of_plain_file())
            && !analysis.hit().is_some_and(Act::is_of_plain_file)
        {
            [&mut work, &mut usual]
                .into_iter()
                .for_each(|all| all.retain(|it| !it.is_of_plain_file()));
        }
        let is_change =
            |it: &&Act| it.is_write() && (it.is_outside || !it.meaning.writes.is_empty());
        let mut saved = Vec::from_iter(
            work.iter().copied().filter(is_change).filter(|it| analysis.run.is_saved(it)),
        );
        let mut spare = Vec::from_iter(saved.iter().map(|it| it.key));
        usual.retain(|it| is_change(it) && analysis.control.is_saved(it));
        usual.retain(|it| {
            spare.iter().position(|key| *key == it.key).map(|it| spare.remove(it)).is_none()
        });
        // Most writes of a worker are polls.
        if analysis.hit_in_background().is_some() {
            [&mut saved, &mut usual].into_iter().for_each(|all| all.retain(|it| !it.finds_nothing));
        }
        Interruption { work, saved, skipped: usual, retry: analysis.retry() }
    }

    /// The last saved write and the first skipped one. Those of the wrong tables tell most.
    pub(super) fn cited(&self, analysis: &Analysis<'a>) -> [Option<Cited<'a>>; 2] {
        let matters = |it: &&&Act| analysis.is_to_wrong_data(it);
        let skipped = self.skipped.iter().find(matters).or(self.skipped.first());
        // The failing run may know more of a statement's stack, from the error that it has printed.
        let skipped = skipped.map(|it| {
            analysis.hit().filter(|hit| (hit.id, hit.key) == (it.id, it.key)).unwrap_or(it)
        });
        let earlier =
            || self.saved.iter().filter(|it| analysis.fault.is_none_or(|fault| it.at <= fault.at));
        // A job is lost since its first write has taken it.
        let first = earlier().next().filter(|_| analysis.hit_in_background().is_some());
        let saved = first.or(earlier().rfind(matters)).or(earlier().next_back());
        let is_surplus = analysis.run.residue.as_ref().is_some_and(|it| it.is_surplus);
        let (culprit, remark) = match (analysis.harm, skipped) {
            (Harm::HalfDone | Harm::WrongAmount | Harm::Stuck, Some(skipped))
                if saved.is_some() =>
            {
                let remark =
                    if skipped.is_outside { "this call is not made" } else { "this is not saved" };
                let earlier = saved.map(|it| match it.meaning.is_acknowledgement {
                    true => (*it, "this marks the message as consumed"),
                    false => (*it, "this is saved"),
                });
                return [earlier, Some((skipped, remark))];
            }
            (Harm::WrongAmount, _) if is_surplus && saved.is_some() => {
                (saved.copied(), "this takes effect again")
            }
            (Harm::RepeatedCall(pattern), _) => {
                let host = pattern.split('/').next().unwrap_or_default();
                let is_call = |it: &&Act| it.is_outside && it.text.starts_with(host);
                let call =
                    analysis.hit().filter(is_call).or(analysis.run.acts.iter().rfind(is_call));
                (call.or(analysis.hit()), "this takes effect again")
            }
            (Harm::MissingTimeout(..), _) => (analysis.hit(), "this waits for ever"),
            _ if analysis.fault.is_none() => (saved.copied(), "this writes the data"),
            _ if analysis.has_user_left() => (analysis.hit(), "the user leaves here"),
            _ => (analysis.hit(), "the fault hits this"),
        };
        let is_earlier = |it: &&&Act| {
            let has_tables = !it.meaning.reads.is_empty() || !it.meaning.writes.is_empty();
            let is_related = |culprit: &Act| !culprit.is_commit() || it.server == culprit.server;
            has_tables && culprit.is_some_and(|culprit| it.id < culprit.id && is_related(culprit))
        };
        [self.work.iter().rfind(is_earlier).map(|it| (*it, "")), culprit.map(|it| (it, remark))]
    }

    /// The writes in their order, with the fault among them.
    pub(super) fn lanes(&self, analysis: &Analysis<'a>) -> Lanes {
        let entry = |role, text: String| LaneEntry { lane: 0, text, role };
        let entries = |role, acts: &[&Act]| {
            Vec::from_iter(acts.iter().map(|it| entry(role, it.text.clone())))
        };
        let earlier =
            self.saved.partition_point(|it| analysis.fault.is_none_or(|fault| it.at <= fault.at));
        let mut all = entries(Role::Write, &self.saved[..earlier]);
        all.extend(analysis.fault.map(|it| entry(Role::Fault, analysis.describe(it))));
        all.extend(entries(Role::Skipped, &self.skipped));
        all.extend(entries(Role::Write, &self.saved[earlier..]));
        let name = match (analysis.hit_in_background(), analysis.request()) {
            (Some(act), _) => format!("background work of {}", act.node),
            (None, Some(request)) => {
                all.push(entry(Role::Plain, format!("→ {}", request.answer_in_words())));
                request.label.clone()
            }
            (None, None) => return Lanes::default(),
        };
        Lanes { names: vec![name], entries: all }
    }
}
