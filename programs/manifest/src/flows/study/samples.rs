//! Plays scripts serially, each in a copy of the study's snapshot.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_flows::{Marks, Replay, Sign};
use stormglass_http::Response;
use stormglass_oracle::data::census::Column;
use stormglass_oracle::gaps::Trial;
use stormglass_oracle::ledger::{Ledger, furthest};
use stormglass_oracle::references::values::Texts;
use stormglass_oracle::references::{Page, Reference};
use stormglass_oracle::script::{Action, Script, moved_to};
use stormglass_oracle::status::is_refusal;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::PAUSE;
use stormglass_process::internal::Branch;

use super::experiment::Experiment;
use super::waiting::Waiting as _;

/// A reference run before its noise is known.
#[derive(Serialize, Deserialize)]
pub(super) struct Sample {
    pub(super) reference: Reference,
    /// The columns that it has changed in older rows.
    pub(super) updated: BTreeSet<Column>,
}

/// The requests of a script so far.
pub(super) struct Played {
    flow: usize,
    pub(super) replays: Vec<Replay>,
    /// Each success, with the position of its replay.
    successes: Vec<(usize, usize)>,
    /// The latest step that has failed, with its status. It has 0 without an answer.
    pub(super) failure: Option<(usize, u16)>,
    page: Option<Response>,
}

impl Played {
    /// True if the latest failure is a decision of the application at this step. A page may report it with a status of success.
    pub(super) fn is_refused_at(&self, step: usize) -> bool {
        self.failure.is_some_and(|(its, status)| its == step && is_decision(status))
    }
}

pub(super) fn is_decision(status: u16) -> bool {
    is_refusal(status) || (200..300).contains(&status)
}

impl Experiment<'_, '_> {
    /// Does some work in a copy of the snapshot. Notes a gap if an error ends that.
    pub(super) fn branch<T: Serialize + DeserializeOwned>(
        &mut self,
        trial: Trial,
        work: impl FnOnce(&mut Self) -> Result<T, String>,
    ) -> Option<T> {
        let result = match self.bench.branch() {
            Ok(Branch::Copy(outlet)) => {
                outlet.finish(&serde_json::to_vec(&work(self)).expect("plain data can be encoded"))
            }
            Ok(Branch::Original(bytes)) => {
                serde_json::from_slice(&bytes).expect("the copy has written it")
            }
            Err(problem) => Err(problem),
        };
        result.inspect_err(|error| self.note_end(trial, error)).ok()
    }

    pub(super) fn begin_script(&mut self, flow: usize) -> Played {
        let replays = vec![self.replay(flow)];
        Played { flow, replays, successes: Vec::new(), failure: None, page: None }
    }

    /// Returns false if an action fails.
    pub(super) fn play(&mut self, played: &mut Played, actions: &[Action]) -> Result<bool, String> {
        for action in actions {
            match *action {
                Action::Steps { of, from, to } => {
                    if from < to && !self.play_steps(played, of, from..to)? {
                        return Ok(false);
                    }
                }
                Action::Look(read) => played.page = self.look(&played.replays[0], read)?,
                _ => match action.new_replay(&played.replays, played.page.as_ref()) {
                    Some(new) => played.replays.push(new),
                    None => return Ok(false),
                },
            }
        }
        Ok(true)
    }

    fn play_steps(
        &mut self,
        played: &mut Played,
        of: usize,
        steps: std::ops::Range<usize>,
    ) -> Result<bool, String> {
        let Some(mut replay) = moved_to(&played.replays[of], steps.start) else { return Ok(false) };
        for step in steps {
            let is_repeated = played.successes.contains(&(of, step));
            let status = match self.bench.attempt(&mut replay, is_repeated)? {
                Ok(it)
                    if !self.studied.is_news(
                        StepId { flow: played.flow, step },
                        &Marks::of(&it.headers, &it.body),
                    ) =>
                {
                    played.replays[of] = replay.clone();
                    played.successes.push((of, step));
                    continue;
                }
                Ok(answer) => answer.status,
                Err(stuck) => stuck.answer.map_or(0, |it| it.status),
            };
            played.failure = Some((step, status));
            return Ok(false);
        }
        Ok(true)
    }

    /// The answer to a read, if a replay has the values to ask for it.
    pub(super) fn look(
        &mut self,
        replay: &Replay,
        read: usize,
    ) -> Result<Option<Response>, String> {
        let Some(page) = replay.at(read) else { return Ok(None) };
        Ok(self.bench.ask(self.flows.request(0, &page))?.ok())
    }

    /// Plays a script with the sides of its race in this order. `None` if it does not reach its race, or if a server fails there.
    pub(super) fn sample(
        &mut self,
        flow: usize,
        script: &Script,
        order: [usize; 2],
    ) -> Result<Option<Sample>, String> {
        let mut played = self.begin_script(flow);
        let is_ready = self.play(&mut played, &script.before)?;
        if script.first.is_empty() {
            return self.at_rest(played, script).map(Some);
        } else if !is_ready {
            return Ok(None);
        }
        if !script.joins_replay() {
            self.bench.sleep(PAUSE + Duration::from_secs(script.pause.into()))?;
        }
        let mut sides = [played.replays.clone(), played.replays.clone()];
        for side in order {
            played.replays = std::mem::take(&mut sides[side]);
            let is_complete = self.play(&mut played, [&script.first, &script.second][side])?;
            if !is_complete && !played.failure.is_some_and(|(_, status)| is_decision(status)) {
                return Ok(None);
            }
            sides[side] = std::mem::take(&mut played.replays);
        }
        played.replays = furthest(&sides);
        if played.failure.is_none() && !self.play(&mut played, &script.after)? {
            return Ok(None);
        }
        self.at_rest(played, script).map(Some)
    }

    /// Waits for the work of some requests, and reads their data and their pages.
    pub(super) fn at_rest(&mut self, played: Played, script: &Script) -> Result<Sample, String> {
        let Played { flow, replays, mut successes, failure, .. } = played;
        let steps = Vec::from_iter(successes.iter().map(|&(_, step)| StepId { flow, step }));
        let has_jobs = steps.iter().any(|it| self.studied.knowledge.footprints.has_background(*it));
        let change = if has_jobs { self.bench.settle(true)? } else { self.bench.glance()? };
        let (knowledge, texts) = (&self.studied.knowledge, Texts::of(&replays));
        let (known, kept) = (&knowledge.references.flows[flow], &self.kept[flow]);
        successes.retain(|(_, step)| known.writes.contains(step));
        successes.sort_unstable();
        let mut places =
            texts.places(&self.bench.latest, |table| kept.iter().any(|it| it.table == table));
        places.retain(|place| kept.contains(&place.column));
        let mut reference = Reference {
            successes,
            failure,
            surplus: knowledge.footprints.surplus(&Ledger::of_answered(steps), &change.amounts),
            rows: texts.new_rows(&change.written),
            texts: places,
            pages: Vec::new(),
        };
        for read in known.pages.clone().into_iter().filter(|_| !script.has_several_users()) {
            reference.pages.extend(self.pages_at(read, &replays)?);
        }
        Ok(Sample { reference, updated: change.updated })
    }

    /// The signs of a page of the first replay, for each replay. A message that appears only once does not count.
    fn pages_at(&mut self, read: usize, replays: &[Replay]) -> Result<Vec<Page>, String> {
        let Some(answer) = self.look(&replays[0], read)? else { return Ok(Vec::new()) };
        let has_more = replays[0].signs(&answer).iter().any(|it| !matches!(it, Sign::Status(_)));
        let again = if has_more { self.look(&replays[0], read)? } else { None };
        let page = |(replay, own): (usize, &Replay)| {
            let signs = &own.signs(&answer) & &own.signs(again.as_ref().unwrap_or(&answer));
            Page { read, replay, signs }
        };
        Ok(replays.iter().enumerate().map(page).collect())
    }
}
