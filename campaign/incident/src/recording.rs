//! The recording of a node: its processes and their steps.

use std::path::PathBuf;

use serde::de::DeserializeOwned;
use stormglass_machine::driver::ring::{self, Entry, State, decode};
use stormglass_machine::{FlushError, Input, Machine, NodeId, Time};

use crate::segments::Segment;

/// A machine whose recordings can be read: it was written by serde, with its messages, requests,
/// timers and records. Implemented for all types with these traits.
pub trait Recorded:
    Machine<
        Message: DeserializeOwned,
        Request: DeserializeOwned,
        Timer: DeserializeOwned,
        Record: DeserializeOwned,
    > + DeserializeOwned
{
}

impl<M> Recorded for M where
    M: Machine<
            Message: DeserializeOwned,
            Request: DeserializeOwned,
            Timer: DeserializeOwned,
            Record: DeserializeOwned,
        > + DeserializeOwned
{
}

/// The state of a node at the beginning of a recorded process.
pub type StateOf<M> = State<M, Vec<(<M as Machine>::Timer, Time)>>;

/// The recording of a node.
pub struct Recording<M: Machine> {
    pub node: NodeId,
    /// The oldest first. Never empty.
    pub processes: Vec<Process<M>>,
    /// The last file, and the number of bytes at its end that are no whole entry.
    pub torn: Option<(PathBuf, usize)>,
}

/// The recorded part of a process.
pub struct Process<M: Machine> {
    /// The encoding of its [`StateOf`] at the beginning.
    state: Vec<u8>,
    /// The content of the data file at the beginning.
    disk: Vec<u8>,
    /// The beginning is the start of the process.
    pub starts: bool,
    /// Readings of both clocks at the beginning.
    pub clocks: (Time, Time),
    pub steps: Vec<Step<M>>,
    /// The process was stopped, and has not crashed.
    pub stopped: bool,
}

/// A recorded step.
pub struct Step<M: Machine> {
    pub input: Input<M>,
    /// Reading of the monotonic clock.
    pub now: Time,
    /// Reading of the wall clock.
    pub wall: Time,
    /// Digest of the effects. `None` if the process ended within the step.
    pub effects: Option<u32>,
    /// The ends of its flushes.
    pub flushes: Vec<(Time, Result<(), FlushError>)>,
}

impl<M: Recorded> Process<M> {
    /// The machine at the beginning, with its timers and random numbers.
    pub fn state(&self) -> StateOf<M> {
        decode(&self.state).expect("it was decoded before")
    }

    /// The records on the disk at the beginning.
    pub fn records(&self) -> Vec<M::Record> {
        ring::records(&self.disk)
    }
}

impl<M: Recorded> Recording<M> {
    /// Reads the entries of the segments of a node.
    pub fn read(node: NodeId, segments: &[Segment]) -> Result<Recording<M>, String> {
        let mut recording = Recording { node, processes: Vec::new(), torn: None };
        for segment in segments {
            let (entries, torn) = ring::entries(segment.entries());
            recording.add(segment, &entries, torn)?;
        }
        match recording.processes.is_empty() {
            true => Err(format!("the recording of node {node} is empty; let the node run first")),
            false => Ok(recording),
        }
    }

    fn add(&mut self, segment: &Segment, entries: &[Entry<'_>], torn: usize) -> Result<(), String> {
        let path = segment.path.display();
        let Some((first, rest)) = entries.split_first() else {
            // The process was killed before it could write anything.
            return Ok(());
        };
        let Entry::State(encoding) = first else {
            return Err(format!("{path}: it does not begin with a state; remove it"));
        };
        let state: StateOf<M> = decode(encoding).map_err(|reason| {
            format!(
                "{path}: it has no state of this machine ({reason}); use a build of the recorded \
                 version"
            )
        })?;
        if state.starts || self.processes.is_empty() {
            self.processes.push(Process {
                state: encoding.to_vec(),
                disk: Vec::new(),
                starts: state.starts,
                clocks: (state.now, state.wall),
                steps: Vec::new(),
                stopped: false,
            });
        } else if let Some((torn, bytes)) = &self.torn {
            return Err(format!(
                "{}: the last {bytes} bytes are damaged, and the process went on; remove this file \
                 and all older ones of node {}",
                torn.display(),
                self.node
            ));
        }
        self.torn = (torn > 0).then(|| (segment.path.clone(), torn));
        let process = self.processes.last_mut().expect("there is one");
        for (nth, entry) in (2..).zip(rest) {
            process.add(*entry).map_err(|reason| {
                format!("{path}: entry {nth} makes no sense ({reason}); use a build of the recorded version")
            })?;
        }
        Ok(())
    }
}

impl<M: Recorded> Process<M> {
    fn add(&mut self, entry: Entry<'_>) -> Result<(), String> {
        match entry {
            Entry::State(_) => return Err("a second state".to_owned()),
            Entry::Disk(content) if self.steps.is_empty() => self.disk = content.to_vec(),
            // The steps have written the rest.
            Entry::Disk(_) => {}
            Entry::Input { now, wall, encoding } => {
                let input = decode(encoding)?;
                self.steps.push(Step { input, now, wall, effects: None, flushes: Vec::new() });
            }
            Entry::Stepped(effects) => self.last()?.effects = Some(effects),
            Entry::Flushed { now, error } => {
                let flushed = error.map_or(Ok(()), Err);
                self.last()?.flushes.push((now, flushed));
            }
            Entry::Stopped => self.stopped = true,
        }
        Ok(())
    }

    fn last(&mut self) -> Result<&mut Step<M>, String> {
        self.steps.last_mut().ok_or_else(|| "no input comes before it".to_owned())
    }
}
