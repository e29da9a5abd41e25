//! Orders the steps of several nodes: by their wall clocks, but never a message before it was sent.
//!
//! Wall clocks of different computers disagree. If a message seems to arrive before it was sent, the
//! receiver's clock is taken to be behind, and all its later steps move as well.
//!
//! A received message is matched with the first one of the same content on its link that was sent
//! after the one before. The order of messages with equal contents has no effect on the nodes.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use stormglass_machine::driver::ring::digest;
use stormglass_machine::{Input, NodeId, Time};

use crate::check::SentByStep;
use crate::recording::{Recorded, Recording};

/// A moment of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    /// The position of the process in the recording.
    pub process: usize,
    /// The position of the step in the process.
    pub step: usize,
    /// Number of flushes of the step that have ended.
    pub flushes: usize,
}

/// A message between recorded nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delivery {
    pub from: NodeId,
    pub to: NodeId,
    pub sent: Moment,
    /// `None` if it did not arrive.
    pub received: Option<Moment>,
}

/// The steps of all nodes in one order.
pub struct Joined {
    /// Each moment with its time since the first one, and the position of its recording.
    pub moments: Vec<(Time, usize, Moment)>,
    pub deliveries: Vec<Delivery>,
}

/// Joins the recordings of several nodes.
pub fn join<M: Recorded>(recordings: &[Recording<M>], sent: &[SentByStep]) -> Joined {
    let deliveries = match_messages(recordings, sent);
    let position = |node| recordings.iter().position(|recording| recording.node == node);
    let mut causes = BTreeMap::new();
    for delivery in &deliveries {
        if let (Some(received), Some(from), Some(to)) =
            (delivery.received, position(delivery.from), position(delivery.to))
        {
            causes.insert((to, received), (from, delivery.sent));
        }
    }
    let mut queues: Vec<_> = recordings.iter().map(moments).collect();
    // Corrections of the wall clocks.
    let mut behind = vec![Duration::ZERO; queues.len()];
    let first = queues.iter().filter_map(|queue| queue.front()).map(|(time, _)| *time).min();
    let first = first.unwrap_or(Time::ZERO);
    let (mut moments, mut last) = (Vec::new(), Time::ZERO);
    loop {
        let heads = queues.iter().enumerate().filter_map(|(node, queue)| {
            let (time, moment) = *queue.front()?;
            let has_happened = |(from, sent): &(usize, Moment)| {
                queues[*from].front().is_none_or(|(_, next)| next > sent)
            };
            let waits = !causes.get(&(node, moment)).is_none_or(has_happened);
            Some((waits, time + behind[node], node, moment))
        });
        let Some((_, time, node, moment)) = heads.min() else { break };
        queues[node].pop_front();
        // Times are unique, so that the order is that of the times.
        let next = last + Duration::from_nanos(1);
        let time = Time::ZERO + time.since(first);
        behind[node] += next.since(time);
        last = time.max(next);
        moments.push((last, node, moment));
    }
    Joined { moments, deliveries }
}

/// The moments of a node by its wall clock.
fn moments<M: Recorded>(recording: &Recording<M>) -> VecDeque<(Time, Moment)> {
    let mut moments = VecDeque::new();
    for (process, recorded) in recording.processes.iter().enumerate() {
        // The wall clock may be set while the process runs. Its monotonic clock is not.
        let (began, wall) = recorded.clocks;
        let mut latest = wall;
        let mut push = |now: Time, step, flushes| {
            latest = latest.max(wall + now.since(began));
            moments.push_back((latest, Moment { process, step, flushes }));
        };
        for (position, step) in recorded.steps.iter().enumerate() {
            push(step.now, position, 0);
            for (flushes, (now, _)) in (1..).zip(&step.flushes) {
                push(*now, position, flushes);
            }
        }
    }
    moments
}

/// Messages that were sent over one link, with their contents, and whether they have arrived.
type Link = Vec<(u32, usize)>;

fn match_messages<M: Recorded>(recordings: &[Recording<M>], sent: &[SentByStep]) -> Vec<Delivery> {
    let mut deliveries = Vec::new();
    let mut links = BTreeMap::<(NodeId, NodeId), Link>::new();
    for (recording, processes) in recordings.iter().zip(sent) {
        for (process, steps) in processes.iter().enumerate() {
            for (step, messages) in steps.iter().enumerate() {
                let ended = recording.processes[process].steps[step].flushes.len();
                for message in messages {
                    let (from, to) = (recording.node, message.to);
                    let sent = Moment { process, step, flushes: message.flushes.min(ended) };
                    links.entry((from, to)).or_default().push((message.message, deliveries.len()));
                    deliveries.push(Delivery { from, to, sent, received: None });
                }
            }
        }
    }
    let mut next = BTreeMap::<_, usize>::new();
    for recording in recordings {
        for (process, recorded) in recording.processes.iter().enumerate() {
            for (step, input) in recorded.steps.iter().enumerate() {
                let Input::Message { from, message } = &input.input else { continue };
                let link = (*from, recording.node);
                let (Some(messages), next) = (links.get(&link), next.entry(link).or_default())
                else {
                    continue;
                };
                let content = digest(message);
                let found = messages[*next..].iter().position(|(sent, _)| *sent == content);
                let Some(found) = found else { continue };
                let (_, delivery) = messages[*next + found];
                *next += found + 1;
                deliveries[delivery].received = Some(Moment { process, step, flushes: 0 });
            }
        }
    }
    deliveries
}
