//! The aims of a test: faults for the node that has printed a text.

use std::fmt::Debug;
use std::time::Duration;

use stormglass_machine::internal::hash_of;
use stormglass_simulator::internal::strategy::places::{Aims, Harm, Moment, Reached, Strike};

/// Most faults of one aim in a run.
const MOST_STRIKES: u32 = 8;

/// A fault for each server that prints a text. See [`Programs::aim`](crate::Programs::aim).
///
/// ```
/// use std::time::Duration;
/// use stormglass_process::Aim;
///
/// let aim = Aim::isolate("became leader").lasts(Duration::from_secs(3));
/// ```
#[derive(Clone, Debug)]
pub struct Aim {
    harm: Harm,
    output: String,
    group: Option<String>,
    after: Option<Duration>,
    lasts: Option<Duration>,
}

impl Aim {
    fn new(harm: Harm, output: &str) -> Aim {
        Aim { harm, output: output.to_owned(), group: None, after: None, lasts: None }
    }

    /// Cuts the node off from all others.
    pub fn isolate(output: &str) -> Aim {
        Aim::new(Harm::Isolation, output)
    }

    /// Kills the processes of the node. Its page cache survives.
    pub fn kill(output: &str) -> Aim {
        Aim::new(Harm::KILL, output)
    }

    /// Crashes the node, which loses its changes since its last sync.
    pub fn power_failure(output: &str) -> Aim {
        Aim::new(Harm::POWER_FAILURE, output)
    }

    /// Lets the node stand still.
    pub fn pause(output: &str) -> Aim {
        Aim::new(Harm::Pause, output)
    }

    /// Restricts it to the nodes of a [group](crate::Programs::beside).
    #[must_use]
    pub fn group(self, group: &str) -> Aim {
        Aim { group: Some(group.to_owned()), ..self }
    }

    /// Sets the time from the output to the fault. By default, half of the faults follow at once, and seeds draw the
    /// delays of the others.
    #[must_use]
    pub fn after(self, delay: Duration) -> Aim {
        Aim { after: Some(delay), ..self }
    }

    /// Sets the duration of the fault, which seeds draw by default. No fault outlasts the fault phase.
    #[must_use]
    pub fn lasts(self, duration: Duration) -> Aim {
        Aim { lasts: Some(duration), ..self }
    }

    /// The name of its place in reports.
    pub(crate) fn name(&self) -> String {
        format!("{} prints {:?}", self.group.as_deref().unwrap_or("a server"), self.output)
    }
}

/// Looks for the text of an aim in the output of one node.
pub(super) struct Lookout {
    aim: Aim,
    /// Position among the aims of the test.
    nth: usize,
    /// The end of the output, in which the text may have begun.
    tail: String,
    /// The time of the latest output for which no fault was drawn yet.
    printed: Option<Duration>,
}

impl Lookout {
    pub(super) fn all(aims: &[Aim], group: &str) -> Vec<Lookout> {
        let own = aims
            .iter()
            .enumerate()
            .filter(|(_, aim)| aim.group.as_ref().is_none_or(|it| it == group));
        own.map(|(nth, aim)| Lookout { aim: aim.clone(), nth, tail: String::new(), printed: None })
            .collect()
    }

    pub(super) fn read(&mut self, printed: &str, now: Duration) {
        self.tail.push_str(printed);
        if self.tail.contains(&self.aim.output) {
            self.printed = Some(now);
        }
        let done = (self.tail.len() + 1).saturating_sub(self.aim.output.len());
        self.tail.drain(..self.tail.ceil_char_boundary(done));
    }

    /// Draws the fault for the latest output. Seeds differ in the share of outputs that they spare, so that some runs
    /// get further.
    pub(super) fn strike(&mut self, aims: &mut Aims, now: Duration) {
        let Some(printed) = self.printed.take() else { return };
        let place = hash_of((&self.aim.group, &self.aim.output));
        let reached = || Reached { name: self.aim.name(), is_tried: false };
        aims.places.entry(place).or_insert_with(reached);
        let key = hash_of((aims.seed, place, self.nth));
        let (strikes, rng) = (aims.passes.entry(key).or_default(), &mut aims.rng);
        if *strikes >= MOST_STRIKES || rng.below([1, 1, 2, 8][key as usize % 4]) > 0 {
            return;
        }
        *strikes += 1;
        let some = aims.phase.end.saturating_sub(now) * rng.below(750) as u32 / 1000;
        let delay = match self.aim.after {
            _ if printed < now => some,
            Some(after) => after,
            None if rng.below(2) == 0 => Duration::ZERO,
            None => some / (2 << rng.below(8)),
        };
        let Aim { harm, lasts, .. } = self.aim;
        aims.strikes.push(Strike { place, harm, moment: Moment::After(delay), lasts });
    }
}
