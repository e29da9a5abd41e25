//! The streams between the simulation and the processes of a node: their [lines](super::lines), their captured output,
//! and the console of the command that a user runs.

use super::Object;
use super::lines::{Channel, Console, LineWriter};
use crate::edges::ReachedEdges;
use crate::files::{O_RDONLY, O_WRONLY};
use crate::process::reasons::Reason;
use crate::{Kernel, ProcessId};

#[doc(hidden)]
impl Kernel {
    /// Gives a standard input to the [command](Kernel::create_command) that was just created.
    pub fn attach_console(&mut self, command: ProcessId) {
        let pipe = self.add_pipe(None);
        let [writer, reader] = [O_WRONLY, O_RDONLY].map(|access| self.add_end(pipe, access));
        self.close(0).expect("the command has not run yet");
        self.descriptors.refer_by(reader, 0).expect("the number is valid");
        let super::Object::Pipe(end) = self.descriptors.get(writer).object else {
            unreachable!("it is a pipe")
        };
        self.lines.console = Some(Console { command, input: Some((writer, end)) });
    }

    /// Sends its errors to its standard output. That keeps prompts and results in their order, as on a terminal.
    pub fn merge_console_output(&mut self) {
        let output = self.close(2).and_then(|_| self.descriptors.find(1));
        output
            .and_then(|id| self.descriptors.refer_by(id, 2))
            .expect("the command has not run yet");
    }

    /// Its standard output and error since the last call. `None` if this kernel has no such command.
    pub fn take_console_output(&mut self) -> Option<[Vec<u8>; 2]> {
        self.lines.captured.get_mut(&self.lines.console?.command).map(std::mem::take)
    }

    /// True if a thread blocks in a read of that input, and true if the command polls it. `None` unless it is open and
    /// empty.
    pub fn console_demand(&self) -> Option<(bool, bool)> {
        let Console { command, input } = self.lines.console?;
        let readers = &self.pipes[input.filter(|it| self.unread_in(it.1) == 0)?.1.pipe].readers;
        let blocks =
            readers.iter().any(|it| self.threads.waiting_for(Reason::Object(*it)).next().is_some());
        let polls =
            self.threads.waiting_for(Reason::Polled).any(|it| self.process_of(it) == command);
        Some((blocks, polls && readers.iter().any(|it| self.descriptors.get(*it).is_polled)))
    }

    /// Adds to that input. No bytes close it.
    pub fn give_console_input(&mut self, bytes: &[u8]) {
        let Some(Console { command, input: Some((writer, end)) }) = self.lines.console else {
            return;
        };
        self.fill_pipe(end.pipe, &[bytes]);
        if bytes.is_empty() {
            self.lines.console = Some(Console { command, input: None });
            self.close_pipe(writer, end);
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

    /// Searches all further output for these texts.
    #[doc(hidden)]
    pub fn forbid_output(&mut self, texts: &[String]) {
        self.forbidden.texts = texts.to_vec();
    }

    /// The first of those texts that was printed, and its line.
    #[doc(hidden)]
    pub fn forbidden_output(&self) -> Option<&(String, String)> {
        self.forbidden.found.as_ref()
    }

    /// Adds the edges that were reported since the last call to a set.
    #[doc(hidden)]
    #[inline]
    pub fn take_edges(&mut self, all: &mut ReachedEdges) {
        while let Some((part, bits)) = self.lines.edges.reached.pop_first() {
            *all.entry(part).or_default() |= bits;
        }
    }
}

impl LineWriter {
    pub(crate) fn object(channel: Channel) -> Object {
        LineWriter::capturing(channel, None)
    }

    fn capturing(channel: Channel, capture: Option<(ProcessId, usize)>) -> Object {
        Object::Lines(LineWriter::new(channel, capture))
    }
}
