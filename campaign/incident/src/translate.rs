//! Translates what has happened into deviations from the fault-free run of a scenario: requests,
//! crashes, cut links and late messages, all by their times.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::{Input, NodeId, Time};
use stormglass_simulator::{Clog, Crash, Cut, Deviation, RequestOf, Scenario, Shape};

use crate::join::{Joined, Moment};
use crate::recording::{Recorded, Recording};

/// A message is late if it took this many latencies of the scenario.
const LATE: u32 = 8;

/// The deviations of an incident, in order of time.
pub struct Translated<S: Scenario> {
    pub requests: Vec<Deviation<RequestOf<S>>>,
    pub faults: Vec<Deviation<RequestOf<S>>>,
}

/// Translates the steps of all nodes.
pub fn translate<S: Scenario<Machine: Recorded>>(
    scenario: &S,
    recordings: &[Recording<S::Machine>],
    joined: &Joined,
) -> Translated<S> {
    let times: BTreeMap<(usize, Moment), Duration> = joined
        .moments
        .iter()
        .map(|(time, node, moment)| ((*node, *moment), time.since(Time::ZERO)))
        .collect();
    let settings = scenario.settings();
    let mut faults = crashes(recordings, &times);
    faults.extend(links(recordings, joined, &times, settings.latency * LATE));
    let mut requests = requests::<S>(recordings, joined);
    shorten(&mut requests, &mut faults, settings.storm);
    Translated { requests, faults }
}

fn requests<S: Scenario<Machine: Recorded>>(
    recordings: &[Recording<S::Machine>],
    joined: &Joined,
) -> Vec<Deviation<RequestOf<S>>> {
    let mut requests = Vec::new();
    for (time, node, Moment { process, step, flushes }) in &joined.moments {
        let recording = &recordings[*node];
        let Input::Request { request, .. } = &recording.processes[*process].steps[*step].input
        else {
            continue;
        };
        if *flushes > 0 {
            continue;
        }
        let (at, node, request) = (time.since(Time::ZERO), recording.node, request.clone());
        requests.push(Deviation::Request { client: 0, nth: 0, at, node, request });
    }
    requests
}

/// The time of each moment of each recording.
type Times = BTreeMap<(usize, Moment), Duration>;

/// The times of the first and the last moment of a process, in the recording at this position.
fn first_and_last(times: &Times, position: usize, process: usize) -> Option<(Duration, Duration)> {
    let start = |process| (position, Moment { process, step: 0, flushes: 0 });
    let mut all = times.range(start(process)..start(process + 1)).map(|(_, time)| *time);
    let first = all.next()?;
    Some((first, all.next_back().unwrap_or(first)))
}

/// The crashes between two processes of a node.
fn crashes<M: Recorded, R>(recordings: &[Recording<M>], times: &Times) -> Vec<Deviation<R>> {
    let mut crashes = Vec::new();
    for (position, recording) in recordings.iter().enumerate() {
        let mut ended = None;
        for process in 0..recording.processes.len() {
            let Some((started, last)) = first_and_last(times, position, process) else { continue };
            if let Some(at) = ended {
                let (nodes, down) = (vec![recording.node], started.saturating_sub(at));
                crashes.push(Deviation::Crash(Crash {
                    nodes,
                    at,
                    after_effects: None,
                    down,
                    lose: 0,
                }));
            }
            ended = Some(last);
        }
    }
    crashes
}

/// The times at which links were cut or slow, as lost and late messages show them.
fn links<M: Recorded, R>(
    recordings: &[Recording<M>],
    joined: &Joined,
    times: &Times,
    late: Duration,
) -> Vec<Deviation<R>> {
    let position = |node| recordings.iter().position(|recording| recording.node == node);
    let mut faults = Vec::new();
    // For each link, the beginning of its cut.
    let mut cuts = BTreeMap::<(NodeId, NodeId), Duration>::new();
    let mut sent: Vec<_> = joined
        .deliveries
        .iter()
        .filter_map(|delivery| {
            let from = position(delivery.from)?;
            Some((*times.get(&(from, delivery.sent))?, delivery))
        })
        .collect();
    sent.sort_by_key(|(at, _)| *at);
    for (at, delivery) in sent {
        let (link, Some(to)) = ((delivery.from, delivery.to), position(delivery.to)) else {
            continue;
        };
        let Some(received) = delivery.received else {
            if link.0 != link.1 && is_up(&recordings[to], to, times, at) {
                cuts.entry(link).or_insert(at);
            }
            continue;
        };
        let shape = Shape::Links(vec![link]);
        if let Some(cut) = cuts.remove(&link) {
            let (shape, lasts) = (shape.clone(), at.saturating_sub(cut));
            faults.push(Deviation::Cut(Cut { shape, at: cut, lasts }));
        }
        let lasts = times.get(&(to, received)).map_or(Duration::ZERO, |time| *time - at);
        if lasts > late {
            faults.push(Deviation::Clog(Clog { shape, at, lasts }));
        }
    }
    // The messages in flight at the end of the recordings count as lost. A link that stayed cut has
    // lost more.
    let end = joined.moments.last().map_or(Duration::ZERO, |(time, ..)| time.since(Time::ZERO));
    for (link, at) in cuts {
        let lasts = end.saturating_sub(at);
        if lasts > late {
            faults.push(Deviation::Cut(Cut { shape: Shape::Links(vec![link]), at, lasts }));
        }
    }
    faults
}

/// True if a process of the node has steps before and after this time.
fn is_up<M: Recorded>(
    recording: &Recording<M>,
    position: usize,
    times: &Times,
    at: Duration,
) -> bool {
    (0..recording.processes.len())
        .filter_map(|process| first_and_last(times, position, process))
        .any(|(first, last)| first < at && at < last)
}

/// Moves all deviations into the fault phase. If the incident was longer, shortens the pauses
/// between them, the longest first.
pub fn shorten<R>(
    requests: &mut [Deviation<R>],
    faults: &mut [Deviation<R>],
    fault_phase: Duration,
) {
    // Faults begin before the end of the phase, and a crash needs time for the restart.
    let room = fault_phase * 9 / 10;
    let mut moments = vec![Duration::ZERO];
    for deviation in requests.iter_mut().chain(&mut *faults) {
        let at = deviation.at().expect("each has a time");
        moments.push(at);
        moments.extend(deviation.lasts_mut().map(|lasts| at + *lasts));
    }
    moments.sort_unstable();
    moments.dedup();
    let pauses: Vec<_> = moments.windows(2).map(|pair| pair[1] - pair[0]).collect();
    let whole =
        |longest: Duration| pauses.iter().map(|pause| (*pause).min(longest)).sum::<Duration>();
    // The longest pause that leaves enough room, by bisection.
    let (mut fits, mut longest) = (Duration::ZERO, moments.last().copied().unwrap_or_default());
    if whole(longest) > room {
        while longest - fits > Duration::from_nanos(1) {
            let middle = fits + (longest - fits) / 2;
            *(if whole(middle) <= room { &mut fits } else { &mut longest }) = middle;
        }
        longest = fits;
    }
    let mut shorter = BTreeMap::from([(Duration::ZERO, Duration::ZERO)]);
    let mut now = Duration::ZERO;
    for (moment, pause) in moments[1..].iter().zip(&pauses) {
        now += (*pause).min(longest);
        shorter.insert(*moment, now);
    }
    for deviation in requests.iter_mut().chain(faults) {
        let at = deviation.at().expect("each has a time");
        let begins = shorter[&at];
        if let Some(lasts) = deviation.lasts_mut() {
            *lasts = shorter[&(at + *lasts)] - begins;
        }
        if let Some(time) = deviation.at_mut() {
            *time = begins;
        }
    }
}
