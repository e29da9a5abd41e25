//! Versions of a deviation that are easier to read: a shorter outage, one lost message, round numbers.
//!
//! The passes reject a simpler version whose run has more events. A node that is down has none, so they alone would
//! keep an outage of seconds where milliseconds are enough.

use std::time::Duration;

use stormglass_simulator::simpler::shorter;
use stormglass_simulator::{ClientLink, Deviation, Fate, Impact, MessageFault};

/// Round times are multiples of this.
const ROUND: Duration = Duration::from_millis(1);

/// The effort of reading a list of deviations, the most important part first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Burden {
    /// Number of outages without an end.
    endless: usize,
    /// Number of crashes, cuts and other outages that end.
    outages: usize,
    /// Number of times and durations that are not round.
    odd: usize,
    /// Sum of the durations of outages and delays.
    length: Duration,
}

impl Burden {
    pub(crate) fn of(list: &[Deviation]) -> Burden {
        let mut burden = Burden::default();
        for deviation in list {
            let (length, ends) = (length(deviation), deviation.clone().lasts_mut().is_some());
            let times = deviation.at().into_iter().chain(length);
            burden.endless += usize::from(is_outage(deviation) && !ends);
            burden.outages += usize::from(ends);
            burden.odd += times.filter(|time| floor(*time) != *time).count();
            burden.length = burden.length.saturating_add(length.unwrap_or_default());
        }
        burden
    }
}

/// True if a node, a disk or a link is out of order for some time.
pub(crate) fn is_outage(deviation: &Deviation) -> bool {
    deviation.clone().lasts_mut().is_some()
        || deviation.impact().is_some_and(|impact| !matches!(impact, Impact::WrongClock(_)))
}

/// Versions with a shorter outage or delay, the boldest first. An outage keeps its beginning or its end.
pub(crate) fn shortened(deviation: &Deviation) -> Vec<Deviation> {
    let Some(length) = length(deviation) else { return Vec::new() };
    let ends_sooner = shorter(length).map(|shorter| with(deviation, None, Some(shorter)));
    let begins_later = shorter(length).filter_map(|shorter| {
        let at = deviation.at().filter(|_| !shorter.is_zero())? + (length - shorter);
        Some(with(deviation, Some(at), Some(shorter)))
    });
    ends_sooner.chain(begins_later).filter(has_duration).collect()
}

/// Versions whose times are rounded up or down. None ends later than both the deviation and the fault phase.
pub(crate) fn rounded(deviation: &Deviation, fault_phase: Duration) -> Vec<Deviation> {
    let (at, length) = (deviation.at(), length(deviation));
    let (begin, lasts) = (at.unwrap_or_default(), length.unwrap_or_default());
    let mut versions = Vec::new();
    for at in [floor(begin), ceil(begin), begin] {
        for length in [floor(lasts), ceil(lasts), ceil(begin + lasts).saturating_sub(at), lasts] {
            if at + length <= fault_phase.max(begin + lasts) {
                versions.push(with(deviation, Some(at), Some(length)));
            }
        }
    }
    versions.retain(has_duration);
    versions
}

/// False for a slow link that lasts 0 s. Unlike a longer one, it delays a message beyond its end, where others overtake it.
fn has_duration(deviation: &Deviation) -> bool {
    !matches!(deviation, Deviation::SlowLink(link) if link.lasts.is_zero())
}

/// A copy with other values for the fields that it has.
fn with(deviation: &Deviation, at: Option<Duration>, length: Option<Duration>) -> Deviation {
    let mut copy = deviation.clone();
    if let Some((field, at)) = copy.at_mut().zip(at) {
        *field = at;
    }
    if let Some((field, length)) = length_mut(&mut copy).zip(length) {
        *field = length;
    }
    copy
}

/// The duration of an outage or a delay.
fn length(deviation: &Deviation) -> Option<Duration> {
    length_mut(&mut deviation.clone()).copied()
}

fn length_mut(deviation: &mut Deviation) -> Option<&mut Duration> {
    match deviation {
        Deviation::Message(MessageFault { fate, .. })
        | Deviation::ClientLink(ClientLink { fate, .. }) => match fate {
            Fate::Delayed { by } | Fate::Duplicated { by } => Some(by),
            Fate::Dull | Fate::Dropped | Fate::Corrupted { .. } => None,
        },
        Deviation::Timer(timer) => Some(&mut timer.late),
        Deviation::Flush(flush) => Some(&mut flush.slow),
        other => other.lasts_mut(),
    }
}

fn floor(time: Duration) -> Duration {
    Duration::new(time.as_secs(), time.subsec_millis() * 1_000_000)
}

fn ceil(time: Duration) -> Duration {
    if floor(time) == time { time } else { floor(time) + ROUND }
}

#[cfg(test)]
mod tests {
    use stormglass_machine::NodeId;
    use stormglass_simulator::{Shape, SlowLink};

    use super::*;

    #[test]
    fn a_slow_link_keeps_a_duration() {
        let shape = Shape::Links(vec![(NodeId(0), NodeId(1))]);
        let slow = Deviation::SlowLink(SlowLink { shape, at: ROUND, lasts: ROUND / 2, by: ROUND });
        for versions in [shortened(&slow), rounded(&slow, ROUND * 10)] {
            assert!(
                versions.iter().filter_map(length).min() > Some(Duration::ZERO),
                "{versions:?}"
            );
        }
    }
}
