//! The first log of a failure. The thread that finds the failure writes it before anything is shrunk, so that no way to end the
//! process loses it.

use std::sync::atomic::Ordering;

use stormglass_replay::{AnyWorld, Log};
use stormglass_simulator::internal::cancel;
use stormglass_simulator::{NO_INTERNAL_PANIC, Signature};

use super::{Journal, Written};
use crate::clock::Stopwatch;
use crate::needs::Harsh;
use crate::results::Hit;
use crate::worker::Ended;

impl<'o> Journal<'o> {
    /// Writes the log of a new failure before it is shrunk, and returns a line about it, unless that is cancelled.
    pub(crate) fn found(&self, signature: &Signature, hit: &Hit) -> Option<String> {
        let (world, watch) = (&*self.world_for_new(signature, hit)?, Stopwatch::start());
        let log = cancel::catch(|| self.unshrunk(world, signature, hit))?;
        self.state()
            .run_times
            .extend(log.as_ref().map(|_| (signature.clone(), watch.elapsed() / 2)));
        Some(self.write_first(world, (signature, hit), log.as_ref()))
    }

    /// The same for a run whose search has recorded its deviations. It prints the line, and leaves the log to be
    /// [confirmed](Journal::confirm).
    pub(crate) fn found_recorded(
        &self,
        (signature, hit): (&Signature, &Hit),
        ended: &Ended,
        print: &dyn Fn(String),
    ) -> Option<()> {
        let world = &*self.world_for_new(signature, hit)?;
        print(self.write_first(world, (signature, hit), Some(&self.bare_log(world, ended)?)));
        Some(())
    }

    fn bare_log(
        &self,
        world: &dyn AnyWorld,
        Ended { seed, outcome, plan, .. }: &Ended,
    ) -> Option<Log> {
        self.scenario.bare_log(world, (*seed, plan.as_ref()?.read(world)?.plan, outcome.clone()))
    }

    /// Makes the run that confirms the first log of a recorded run, and adds its story. That may have to start the system anew.
    pub(crate) fn confirm(
        &self,
        (signature, hit): (&Signature, &Hit),
        ended: &Ended,
        print: &dyn Fn(String),
    ) -> Option<()> {
        let (world, seed) = (&*self.world_to_confirm(hit)?, ended.seed);
        let bare = self.bare_log(world, ended)?;
        let watch = Stopwatch::start();
        let again = cancel::catch(|| world.log_with_clues(seed, bare.deviations.clone()))?;
        // Meanwhile, another thread may have renamed the log, and written its own.
        if self.read(world, signature).is_some_and(|it| it.expected.chain != hit.chain) {
            return Some(());
        }
        let is_same = |(it, _): &(Log, _)| {
            (it.expected.chain, it.signature()) == (bare.expected.chain, bare.signature())
        };
        let Some((log, clues)) = again.filter(is_same) else {
            self.withdraw(signature);
            print(self.write_first(world, (signature, hit), None));
            return None;
        };
        self.state().run_times.insert(signature.clone(), watch.elapsed());
        self.state().clues.insert(signature.clone(), clues);
        self.improve(world, signature, seed, &self.scenario.named(log)).ok().map(drop)
    }

    /// A world for the first log of a failure, unless that has one or may get none.
    fn world_for_new(&self, signature: &Signature, hit: &Hit) -> Option<Box<dyn AnyWorld + 'o>> {
        self.state().is_new(signature).then_some(())?;
        let one_less = |left: usize| left.checked_sub(1);
        self.left.try_update(Ordering::Relaxed, Ordering::Relaxed, one_less).ok()?;
        self.world_to_confirm(hit)
    }

    /// A world that starts the system anew, as a later replay will. All swept runs have one start, so only the first of their
    /// failures tests that.
    fn world_to_confirm(&self, hit: &Hit) -> Option<Box<dyn AnyWorld + 'o>> {
        let world = cancel::catch(|| self.options.world(self.scenario))?;
        if hit.swept.is_none() || self.state().run_times.is_empty() {
            world.runs().avoid_kept_starts();
        }
        Some(world)
    }

    /// Writes the first log of a failure, and returns a line about it.
    fn write_first(
        &self,
        world: &dyn AnyWorld,
        (signature, &Hit { seed, ref swept, .. }): (&Signature, &Hit),
        log: Option<&Log>,
    ) -> String {
        let result = match log.map(|log| (log, self.write_new(world, log))) {
            None if signature.property == NO_INTERNAL_PANIC => "there is no log".to_owned(),
            None => "there is no log, since the runs of this seed differ".to_owned(),
            Some((_, Err(error))) => format!("the log could not be written: {error}"),
            Some((log, Ok(path))) => {
                let (line, mut state) =
                    (format!("{}, not yet shrunk", path.display()), self.state());
                let harsh = Harsh::ALL.into_iter().filter(|it| it.is_in(world, &log.deviations));
                state.harsh.extend(harsh.map(|it| (signature.clone(), it)));
                state.logs.insert(signature.clone(), Written { seed, path });
                self.save(&state);
                line
            }
        };
        let (name, heading) = (self.scenario.name(), self.scenario.heading(signature));
        let run = if swept.is_some() { "the sweep".to_owned() } else { format!("seed {seed}") };
        format!("{name}: VIOLATED in {run}: {heading}: {result}")
    }
}
