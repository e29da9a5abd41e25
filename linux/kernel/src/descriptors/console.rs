//! The standard streams of the command that a user runs in a node.

use super::{ObjectId, pipes::PipeEnd};
use crate::files::{O_RDONLY, O_WRONLY};
use crate::process::reasons::Reason;
use crate::{Kernel, ProcessId};

/// A command, and the pipe of its standard input.
#[derive(Clone, Copy)]
pub(super) struct Console {
    command: ProcessId,
    /// The writing end, until it is closed.
    input: Option<(ObjectId, PipeEnd)>,
}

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
