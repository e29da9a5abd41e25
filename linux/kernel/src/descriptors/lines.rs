//! Lines of text between the processes of a node and the simulation.

use std::collections::{BTreeMap, BTreeSet};

use super::Object;
use crate::edges::Edges;
use crate::files::{O_RDONLY, O_WRONLY};
use crate::{Errno, Kernel, ProcessId, Result};

/// Most bytes that wait for the simulation, in whole lines and in one that has not ended.
const MOST_BYTES: usize = 16 << 20;

/// Number of the last bytes that a [public](Kernel::publish_command) command keeps.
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
    pub(crate) fn object(channel: Channel) -> Object {
        LineWriter::capturing(channel, None)
    }

    fn capturing(channel: Channel, capture: Option<(ProcessId, usize)>) -> Object {
        let (unfinished, nesting) = Default::default();
        Object::Lines(LineWriter { channel, unfinished, nesting, capture })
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
    input: Option<usize>,
    pub(super) console: Option<super::console::Console>,
    has_unfinished_answer: bool,
    /// The whole lines of each channel.
    written: [Vec<u8>; 2],
    /// The standard output and error of each command, until its result is taken.
    pub(crate) captured: BTreeMap<ProcessId, [Vec<u8>; 2]>,
    /// The [public](Kernel::publish_command) commands.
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
    fn take(&mut self, channel: Channel) -> String {
        match &mut self.written[channel as usize] {
            written if written.is_empty() => String::new(),
            written => String::from_utf8_lossy(&std::mem::take(written)).into_owned(),
        }
    }
}

impl Kernel {
    /// Connects the standard input and output of the first process to [`give_line`](Kernel::give_line) and
    /// [`take_answers`](Kernel::take_answers).
    #[must_use]
    pub fn with_requests(mut self) -> Self {
        let pipe = self.add_pipe(None);
        let [_, reading] = [O_WRONLY, O_RDONLY].map(|access| self.add_end(pipe, access));
        self.lines.input = Some(pipe);
        let answers = self.descriptors.add(LineWriter::object(Channel::Answers));
        for (descriptor, id) in [(0, reading), (1, answers)] {
            self.close(descriptor).expect("no process has run yet");
            self.descriptors.refer_by(id, descriptor).expect("the number is valid");
        }
        self
    }

    /// Opens the standard streams of the running process, which is a new command.
    pub(crate) fn capture_streams(&mut self, command: ProcessId) {
        self.lines.captured.insert(command, Default::default());
        let [output, errors] =
            [0, 1].map(|it| LineWriter::capturing(Channel::Answers, Some((command, it))));
        for stream in [Object::Null, output, errors] {
            self.open(stream).expect("the process has no other descriptors");
        }
    }

    /// Keeps the output of the first process for [`take_captured`](Kernel::take_captured).
    #[doc(hidden)]
    #[must_use]
    pub fn with_captured_output(mut self) -> Self {
        self.close_where(|_, _| true);
        self.capture_streams(ProcessId::FIRST);
        self
    }

    /// Returns its standard output and error, if they are captured.
    #[doc(hidden)]
    pub fn take_captured(&mut self) -> Option<[String; 2]> {
        let streams = self.lines.captured.remove(&ProcessId::FIRST)?;
        Some(streams.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
    }

    /// Adds a line to the standard input, however much waits there. It is lost if the input is closed.
    pub fn give_line(&mut self, line: &str) {
        if let Some(pipe) = self.lines.input {
            self.fill_pipe(pipe, &[line.as_bytes(), b"\n"]);
        }
    }

    /// True if the standard output of a node that takes requests ends within a line.
    pub fn has_unfinished_answer(&self) -> bool {
        self.lines.has_unfinished_answer
    }

    /// Returns the whole lines of the standard output since the last call, if the node takes
    /// [requests](Kernel::with_requests).
    pub fn take_answers(&mut self) -> String {
        self.lines.take(Channel::Answers)
    }

    /// Returns the whole lines that processes have written to `/dev/sdk.jsonl` since the last call. No fault
    /// of the disk affects that file.
    #[inline]
    pub fn take_reports(&mut self) -> String {
        self.lines.take(Channel::Reports)
    }
}
