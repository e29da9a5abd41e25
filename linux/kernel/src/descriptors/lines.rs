//! Lines of text between the processes of a node and the simulation.

use std::collections::{BTreeMap, BTreeSet};

use super::ObjectId;
use super::pipes::PipeEnd;
use crate::edges::Edges;
use crate::{Errno, ProcessId, Result};

/// Most bytes that wait for the simulation, in whole lines and in one that has not ended.
const MOST_BYTES: usize = 16 << 20;

/// Number of the last bytes that a [public](crate::Kernel::publish_command) command keeps.
const LAST_BYTES: usize = 4096;

/// The purpose of lines.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Channel {
    /// The standard output of a node that answers requests.
    Answers,
    /// The file `/dev/sdk.jsonl`.
    Reports,
}

/// An open end of a channel. Each has its own unfinished line, so that those of two writers do not mix.
pub(crate) struct LineWriter {
    pub(crate) channel: Channel,
    unfinished: Vec<u8>,
    nesting: Nesting,
    /// The command that gets the bytes instead, with the position of the stream in its [output](Lines::captured).
    capture: Option<(ProcessId, usize)>,
}

/// A position in a text of JSON.
#[derive(Default)]
struct Nesting {
    objects: u32,
    is_in_string: bool,
    is_escaped: bool,
}

impl Nesting {
    /// Moves past a byte. Returns true if it closes the outermost object.
    fn closes(&mut self, byte: u8) -> bool {
        match byte {
            _ if self.is_escaped => self.is_escaped = false,
            b'"' => self.is_in_string = !self.is_in_string,
            _ if self.is_in_string => self.is_escaped = byte == b'\\',
            b'{' => self.objects += 1,
            b'}' if self.objects <= 1 => return true,
            b'}' => self.objects -= 1,
            _ => {}
        }
        false
    }
}

impl LineWriter {
    pub(super) fn new(channel: Channel, capture: Option<(ProcessId, usize)>) -> LineWriter {
        let (unfinished, nesting) = Default::default();
        LineWriter { channel, unfinished, nesting, capture }
    }

    fn end_report(&mut self, written: &mut Vec<u8>) {
        if !self.unfinished.is_empty() {
            written.append(&mut self.unfinished);
            written.push(b'\n');
        }
        self.nesting = Nesting::default();
    }
}

/// The simulation's ends of the channels.
#[derive(Default)]
pub(crate) struct Lines {
    /// The pipe of the standard input.
    pub(super) input: Option<usize>,
    pub(super) console: Option<Console>,
    pub(super) has_unfinished_answer: bool,
    /// The whole lines of each channel.
    written: [Vec<u8>; 2],
    /// The standard output and error of each command, until its result is taken.
    pub(crate) captured: BTreeMap<ProcessId, [Vec<u8>; 2]>,
    /// The [public](crate::Kernel::publish_command) commands.
    pub(crate) public: BTreeSet<ProcessId>,
    pub(crate) edges: Edges,
}

impl Lines {
    /// Keeps the end of the output of a public command. False for other writers.
    pub(super) fn note_public(&mut self, writer: &LineWriter, bytes: &[u8]) -> bool {
        let Some((command, _)) = writer.capture.filter(|it| self.public.contains(&it.0)) else {
            return false;
        };
        if let Some([kept, _]) = self.captured.get_mut(&command) {
            kept.extend_from_slice(bytes);
            kept.drain(..kept.len().saturating_sub(LAST_BYTES));
        }
        true
    }

    pub(super) fn write(&mut self, writer: &mut LineWriter, bytes: &[u8]) -> Result<usize> {
        if let Some((command, stream)) = writer.capture {
            match self.captured.get_mut(&command).map(|streams| &mut streams[stream]) {
                Some(kept) if kept.len() + bytes.len() > MOST_BYTES => return Err(Errno::ENOSPC),
                Some(kept) => kept.extend_from_slice(bytes),
                None => {}
            }
            return Ok(bytes.len());
        }
        let written = &mut self.written[writer.channel as usize];
        if written.len() + writer.unfinished.len() + bytes.len() > MOST_BYTES {
            return Err(Errno::ENOSPC);
        }
        if writer.channel == Channel::Reports {
            // A report ends with its object. Its newline may come after another thread's report, or never.
            for &byte in bytes {
                writer.unfinished.extend((byte != b'\n').then_some(byte));
                if byte == b'\n' || writer.nesting.closes(byte) {
                    writer.end_report(written);
                }
            }
            return Ok(bytes.len());
        }
        let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
        if whole > 0 {
            written.append(&mut writer.unfinished);
            written.extend_from_slice(&bytes[..whole]);
        }
        writer.unfinished.extend_from_slice(&bytes[whole..]);
        if writer.channel == Channel::Answers {
            self.has_unfinished_answer = !writer.unfinished.is_empty();
        }
        Ok(bytes.len())
    }

    /// Adds a report of this length, which the caller fills in. `None` if there is no room.
    #[cfg(system_calls)]
    pub(crate) fn new_report(&mut self, length: usize) -> Option<&mut [u8]> {
        let written = &mut self.written[Channel::Reports as usize];
        let start = written.len();
        let end = start.checked_add(length).filter(|end| *end < MOST_BYTES)?;
        written.resize(end + 1, b'\n');
        Some(&mut written[start..end])
    }

    /// Ends the last report, which may be incomplete.
    pub(super) fn close(&mut self, mut writer: LineWriter) {
        if writer.channel == Channel::Reports {
            writer.end_report(&mut self.written[Channel::Reports as usize]);
        }
    }

    #[inline]
    pub(super) fn take(&mut self, channel: Channel) -> String {
        match &mut self.written[channel as usize] {
            written if written.is_empty() => String::new(),
            written => String::from_utf8_lossy(&std::mem::take(written)).into_owned(),
        }
    }
}

/// A command, and the pipe of its standard input.
#[derive(Clone, Copy)]
pub(super) struct Console {
    pub(super) command: ProcessId,
    /// The writing end, until it is closed.
    pub(super) input: Option<(ObjectId, PipeEnd)>,
}
