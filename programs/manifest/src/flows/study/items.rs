//! Writes the scripts in which one user repeats a step or makes further items, up to a limit if there is one.
//!
//! A second user shares no parent row and no balance with the first, and a double click is often refused as a duplicate.

use stormglass_flows::Replay;
use stormglass_oracle::gaps::Trial;
use stormglass_oracle::references::Reference;
use stormglass_oracle::script::{Action, Script};
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{MOST_REPETITIONS, MOST_SCRIPTS, MOST_WRITES};

use super::experiment::Experiment;
use super::samples::Played;
use super::scripts::has_new_text;

fn is_limited(references: &[Reference]) -> bool {
    references.iter().all(|it| it.failure.is_some())
}

impl Experiment<'_, '_> {
    /// The number of successes before a step is refused. `next` has the actions of each try, with its position.
    fn successes_at(
        &mut self,
        played: &mut Played,
        (step, most): (usize, usize),
        next: impl Fn(usize) -> Vec<Action>,
    ) -> Result<Option<usize>, String> {
        if !self.play(played, &Script::up_to(step).before)? {
            return Ok(None);
        }
        for count in 0..=most {
            if !self.play(played, &next(count))? {
                return Ok(Some(count).filter(|it| *it > 0 && played.is_refused_at(step)));
            }
        }
        Ok(None)
    }

    /// A step races with its copy for the rest of a balance, or for a token.
    pub(super) fn script_repetitions(&mut self, flow: usize, whole: &Replay) {
        let footprints = &self.studied.knowledge.footprints;
        let spends = |it: &StepId| {
            whole.at(it.step).is_some_and(|it| it.spends_token()) || footprints.adds_up(*it)
        };
        let all = Vec::from_iter(
            self.steps(flow).skip(1).filter(spends).map(|it| (it, footprints.adds_up(it))),
        );
        for (id @ StepId { step, .. }, adds_up) in
            self.at_most(MOST_WRITES, (Trial::Repetitions, flow), all)
        {
            let most = if adds_up { MOST_REPETITIONS } else { 1 };
            let successes = self.branch(Trial::Repetitions, |it| {
                let mut played = it.begin_script(flow);
                it.successes_at(&mut played, (step, most), |_| vec![Action::step(0, step)])
            });
            let script = successes.flatten().map(|count| Script::double(step, count - 1));
            match script.and_then(|it| Some((self.references_of(flow, &it)?, it))) {
                Some((references, script)) if is_limited(&references) => {
                    self.add_race(flow, script, references)
                }
                _ if adds_up => self.studied.extent.leave_out_high_limit(&self.flows.operation(id)),
                _ => {}
            }
        }
    }

    /// The last steps of two items race, such as two comments on one post, or two orders with one gift card.
    pub(super) fn script_items(&mut self, flow: usize, whole: &Replay) {
        let writes = self.known(flow).writes.clone();
        let id = |nth: usize| StepId { flow, step: writes[nth] };
        let makes_item = |nth: &usize| {
            let footprints = &self.studied.knowledge.footprints;
            let is_shown = self
                .page_changes(flow, writes[*nth])
                .iter()
                .any(|(_, change)| change.brings_text());
            (footprints.is_counted(id(*nth)) || is_shown) && !footprints.adds_up(id(*nth))
        };
        let items = (1..writes.len()).rev().filter(makes_item).collect();
        for nth in self.at_most(MOST_SCRIPTS, (Trial::Pairs, flow), items) {
            // An item begins with the reads before its write, which may fetch a form.
            let (from, step) = (writes[nth - 1] + 1, writes[nth]);
            let mut race = has_new_text(whole, from, step)
                .then(|| self.race_of_items(flow, from, step))
                .flatten();
            race.take_if(|(_, references)| {
                is_limited(references) && !self.is_named(flow, whole, from..step + 1)
            });
            let needs_earlier = race.as_ref().is_none_or(|(_, references)| is_limited(references));
            let has_earlier = nth > 1 && self.studied.knowledge.footprints.is_counted(id(nth - 1));
            let longer = (needs_earlier && has_earlier)
                .then(|| self.race_of_items(flow, writes[nth - 2] + 1, step));
            for (script, references) in race.into_iter().chain(longer.flatten()) {
                self.add_race(flow, script, references);
            }
        }
    }

    /// True if an item has an idempotency key, or a text that a row keeps. A new password is no item, and may be set twice.
    fn is_named(&self, flow: usize, whole: &Replay, steps: std::ops::Range<usize>) -> bool {
        let (texts, kept) = (
            whole.texts(),
            self.known(flow).before(usize::MAX).into_iter().flat_map(|it| &it.texts),
        );
        whole.flow().steps()[steps.end - 1].once().is_some()
            || kept.filter_map(|place| texts.get(place.text)).any(|(step, _)| steps.contains(step))
    }

    /// The race whose second item a limit refuses, or else that of the first two items.
    fn race_of_items(
        &mut self,
        flow: usize,
        from: usize,
        step: usize,
    ) -> Option<(Script, Vec<Reference>)> {
        let is_counted = self.studied.knowledge.footprints.is_counted(StepId { flow, step });
        let limit =
            is_counted.then(|| self.branch(Trial::Pairs, |it| it.lasting_limit(flow, from, step)));
        if let Some(Some(Some(count))) = limit {
            let script = Script::two_items(from, step, count - 1);
            // An answer may only look unusual, so the data must show the refusal.
            let footprints_show = |this: &Self, it: &Reference| {
                it.surplus
                    .iter()
                    .all(|(quantity, _)| !this.studied.knowledge.footprints.is_exact(quantity))
            };
            if let Some(all) = self.references_of(flow, &script)
                && is_limited(&all)
                && all.iter().all(|it| footprints_show(self, it))
            {
                return Some((script, all));
            }
        }
        let script = Script::two_items(from, step, 0);
        let references = self.references_of(flow, &script)?;
        references.iter().all(|it| it.failure.is_none()).then_some((script, references))
    }

    /// The number of items after which one is refused for good, while another user succeeds. A cool-down or an empty stock is
    /// no such limit.
    fn lasting_limit(
        &mut self,
        flow: usize,
        from: usize,
        step: usize,
    ) -> Result<Option<usize>, String> {
        let mut played = self.begin_script(flow);
        let item = |count| vec![Action::NewItem(from), Action::steps(count + 1, from, step + 1)];
        let Some(count) = self.successes_at(&mut played, (step, MOST_REPETITIONS), item)? else {
            return Ok(None);
        };
        // The first user must have another request than each item, or the race would be a double click.
        let request = |it: &Replay| it.at(step).map(|it| it.request(""));
        if request(&played.replays[0]) == request(&played.replays[count + 1]) {
            return Ok(None);
        }
        self.bench.idle()?;
        let stays = !self.play(&mut played, &[Action::step(count + 1, step)])?
            && played.is_refused_at(step);
        Ok((stays && self.after(flow, step + 1)?.is_some()).then_some(count))
    }
}
