//! Lists the places that threads pass in a run without faults, and ranks them by what they touch.
//!
//! Each pass of an instruction costs a trap, so only the first passes of each thread are examined.

use stormglass_machine::internal::{Passed, Touch};

use super::PreemptionPoint;
use super::state::{Access, MOST_PASSES, Survey};
use crate::{Kernel, ThreadId};

/// Of these, so many belong to one thread.
const PASSES_OF_THREAD: usize = 16;
/// After so many passes in all, a program counts as large, and a thread gets only two at each place.
const PASSES_OF_SMALL_PROGRAM: u64 = 10_000;
/// Most [threads](Passed::threads) that are listed for a place.
const MOST_THREADS: usize = 3;
/// Most accesses that are kept for one address.
const MOST_ACCESSES: usize = 32;

impl Kernel {
    /// True if the plan [lists](super::Plan::surveys) the places that threads pass.
    #[doc(hidden)]
    #[inline]
    pub fn surveys(&self) -> bool {
        self.preemptions.plan.as_ref().is_some_and(|plan| plan.surveys)
    }

    /// Notes a pass, and the preemptions that could have had an effect there.
    pub(super) fn survey_pass(&mut self, thread: ThreadId, place: PreemptionPoint) {
        let (may_give_way, may_hold) = (self.has_successor(place), !self.runs_alone());
        let is_timed = may_hold && (self.nodes > 1 || self.deadline().is_some());
        let (node, survey) = (self.node(), &mut self.preemptions.survey);
        survey.creators.resize(self.threads.created(), thread);
        survey.passes += 1;
        let position = survey.places.len() as u32;
        let (passed, threads) = survey.places.entry(place).or_insert_with(|| {
            let touch = match place.call() {
                Some(_) => Touch::Call,
                None if place.is_line() => Touch::Line,
                None => Touch::Private,
            };
            (Passed::new(node, place.key(), position, touch), Vec::new())
        });
        if threads.len() < MOST_PASSES {
            threads.push(thread);
        }
        let is_new_thread = may_give_way
            && passed.threads.len() < MOST_THREADS
            && !passed.threads.contains(&thread.0);
        if is_new_thread || (may_hold, is_timed) > (passed.may_hold, passed.is_timed) {
            passed.threads.extend(is_new_thread.then_some(thread.0));
            (passed.may_hold, passed.is_timed) = (true, passed.is_timed || is_timed);
            survey.changed.insert(place);
        }
    }

    /// True if the survey wants a further pass of an instruction by a thread.
    #[doc(hidden)]
    pub fn examines(&self, place: PreemptionPoint, thread: ThreadId) -> bool {
        let survey = &self.preemptions.survey;
        let most = if survey.passes < PASSES_OF_SMALL_PROGRAM { PASSES_OF_THREAD } else { 2 };
        let threads = survey.places.get(&place).map_or(&[][..], |(_, threads)| threads);
        threads.len() < MOST_PASSES && threads.iter().filter(|it| **it == thread).count() < most
    }

    /// Notes that an instruction has used a mapping that processes share.
    #[doc(hidden)]
    pub fn note_shared_mapping(&mut self, place: PreemptionPoint) {
        self.preemptions.survey.mark_shared(place);
    }

    /// Notes the use of an address in the private memory of a process.
    #[doc(hidden)]
    pub fn note_access(&mut self, address: u64, access: Access) {
        let (key, created) = ((self.process_of(access.thread), address), self.threads.created());
        let survey = &mut self.preemptions.survey;
        let mut known = survey.accesses.remove(&key).unwrap_or_default();
        for &earlier in &known {
            if survey.conflict(earlier, access) {
                survey.mark_shared(earlier.0.place);
                survey.mark_shared(access.place);
            }
        }
        // A crowd of equal threads must leave room for the accesses of other places.
        let equals = known.iter().filter(|(other, _)| other.place == access.place).count();
        match known.iter().position(|(other, _)| other.resembles(access)) {
            Some(same) => known[same] = (access, created),
            None if equals < MOST_THREADS && known.len() < MOST_ACCESSES => {
                known.push((access, created));
            }
            None => {}
        }
        survey.accesses.insert(key, known);
    }

    /// The places at which a preemption could have an effect, as far as they have changed since the last call.
    #[doc(hidden)]
    pub fn take_passed(&mut self) -> impl Iterator<Item = Passed> {
        let Survey { places, changed, .. } = &mut self.preemptions.survey;
        let changed = std::mem::take(changed).into_iter();
        changed.map(|place| &places[&place].0).filter(|it| it.may_hold).cloned()
    }
}
