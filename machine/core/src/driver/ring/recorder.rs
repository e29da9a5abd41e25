//! Records the life of a running node.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use std::io;

use serde::Serialize;

use super::super::{DriverError, codec};
use super::entry::{self, Entry};
use super::segment::Segments;
use super::{Ring, State, digest};
use crate::{Effect, FlushError, Input, Machine, NodeId, Time};

/// Number of bytes that are collected in memory before they are written to the file.
const BUFFER_BYTES: usize = 64 << 10;

/// Encodes a value, or returns the reason why it has no encoding.
type Encode<T> = fn(&T, &mut Vec<u8>) -> Result<(), String>;

/// The state of a running node.
type Now<'n, M> = State<&'n M, &'n [(<M as Machine>::Timer, Time)]>;

/// Records the life of a node in a ring. After the first error it records nothing.
pub struct Recorder<M: Machine> {
    node: NodeId,
    segments: Option<Segments>,
    /// Entries that are not in the file yet.
    buffer: Vec<u8>,
    /// The current segment has no state yet.
    is_new: bool,
    // Functions instead of bounds, so that a driver also runs machines without encodings.
    encode_state: fn(Now<'_, M>, &mut Vec<u8>) -> Result<(), String>,
    encode_input: Encode<Input<M>>,
}

fn encode<T: Serialize>(value: &T, bytes: &mut Vec<u8>) -> Result<(), String> {
    codec::encode_into(value, bytes).map(drop)
}

impl<M: Machine> Recorder<M> {
    /// Creates the first segment of a process.
    pub fn create(ring: Ring, node: NodeId) -> Result<Recorder<M>, DriverError>
    where
        M: Serialize,
        M::Message: Serialize,
        M::Request: Serialize,
        M::Timer: Serialize,
    {
        let segments = Segments::create(ring, node).map_err(|(path, source)| {
            DriverError::File { action: "create the recording", path, source }
        })?;
        Ok(Recorder {
            node,
            segments: Some(segments),
            buffer: Vec::new(),
            is_new: true,
            encode_state: |state, bytes| encode(&state, bytes),
            encode_input: encode::<Input<M>>,
        })
    }

    /// True if the machine's state must be recorded before its next input.
    #[inline]
    pub fn needs_state(&self) -> bool {
        self.segments.as_ref().is_some_and(|segments| self.is_new || segments.is_full())
    }

    /// Begins a segment with the state of the node and the content of its data file.
    #[cold]
    pub fn state(&mut self, state: Now<'_, M>, disk: io::Result<Vec<u8>>) {
        self.write();
        let encode = |bytes: &mut Vec<u8>| (self.encode_state)(state, bytes);
        if let Err(reason) = entry::state(&mut self.buffer, encode) {
            return self.fail(&reason);
        }
        // The recording is of use without it.
        if let Ok(disk) = disk {
            entry::plain(&mut self.buffer, Entry::Disk(&disk));
        }
        let state = self.buffer.len();
        if u32::try_from(state).is_err() {
            return self.fail("the state of the machine and its data file exceed 4 GiB");
        }
        if !self.is_new {
            self.attempt(|segments, _| segments.begin(state));
        }
        self.is_new = false;
        self.write();
        // The state may have been large.
        self.buffer.shrink_to(BUFFER_BYTES);
    }

    /// Records the next input of the machine.
    pub fn input(&mut self, input: &Input<M>, now: Time, wall: Time) {
        if self.segments.is_none() {
            return;
        }
        let encode = |bytes: &mut Vec<u8>| (self.encode_input)(input, bytes);
        if let Err(reason) = entry::input(&mut self.buffer, now, wall, encode) {
            self.fail(&reason);
        }
    }

    /// Records the effects of a step.
    pub fn stepped(&mut self, effects: &[Effect<M>]) {
        self.plain(Entry::Stepped(digest(effects)));
        if self.buffer.len() > BUFFER_BYTES {
            self.write();
        }
    }

    /// Records the end of a flush.
    pub fn flushed(&mut self, now: Time, error: Option<FlushError>) {
        self.plain(Entry::Flushed { now, error });
    }

    /// Records that the node was stopped.
    pub fn stopped(&mut self) {
        self.plain(Entry::Stopped);
    }

    fn plain(&mut self, entry: Entry<'_>) {
        if self.segments.is_some() {
            entry::plain(&mut self.buffer, entry);
        }
    }

    /// Writes the collected entries to the file.
    #[inline]
    pub fn write(&mut self) {
        if !self.buffer.is_empty() {
            self.attempt(|segments, buffer| segments.write(buffer));
            self.buffer.clear();
        }
    }

    fn attempt(&mut self, write: impl FnOnce(&mut Segments, &[u8]) -> io::Result<()>) {
        let Some(segments) = &mut self.segments else { return };
        if let Err(error) = write(segments, &self.buffer) {
            self.fail(&error.to_string());
        }
    }

    /// Ends the recording, but not the node.
    #[cold]
    fn fail(&mut self, reason: &str) {
        self.segments = None;
        self.buffer = Vec::new();
        log::warn!("node {} runs on without its recording: {reason}", self.node);
    }
}

impl<M: Machine> Drop for Recorder<M> {
    /// Writes the remaining entries, also when the machine panics.
    fn drop(&mut self) {
        self.write();
    }
}
