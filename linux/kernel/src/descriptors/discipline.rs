//! The line discipline of a terminal: termios(3).

use std::collections::VecDeque;
use std::time::Duration;

use libc::{ECHO, ECHOCTL, ECHOE, ECHOK, ECHOKE, ICANON, ICRNL, IEXTEN, ISIG, IXON, ONLCR, OPOST};

use super::buffer::Buffer;

/// Most bytes that wait in each direction.
pub(crate) const SIZE: usize = 16 * 1024;

/// Most bytes of a line, without its end.
const LONGEST_LINE: usize = 4095;

/// The control characters that raise signals.
const SIGNALS: [(usize, i32); 3] =
    [(libc::VINTR, libc::SIGINT), (libc::VQUIT, libc::SIGQUIT), (libc::VSUSP, libc::SIGTSTP)];

/// The kernel's `termios`: the flags of input, output, control and local modes, the discipline, and the control characters.
pub(crate) type Termios = ([u32; 4], u8, [u8; 19]);

const DEFAULT: Termios = (
    [
        ICRNL | IXON,
        OPOST | ONLCR,
        0xbf,
        ISIG | ICANON | ECHO | ECHOE | ECHOK | ECHOCTL | ECHOKE | IEXTEN,
    ],
    0,
    [3, 28, 127, 21, 4, 0, 1, 0, 17, 19, 26, 0, 18, 15, 23, 22, 0, 0, 0],
);

#[derive(Default)]
pub(crate) struct Discipline {
    pub(crate) settings: Termios,
    /// The line that can still be edited.
    line: Vec<u8>,
    /// The bytes for the slave.
    input: Buffer,
    /// In canonical mode, the lengths of their lines. An empty one reads as the end of a file.
    lengths: VecDeque<usize>,
    /// The bytes for the master.
    pub(crate) output: Buffer,
    /// Flow control has stopped the output.
    pub(crate) is_stopped: bool,
    /// The next byte has no special meaning.
    is_quoting: bool,
}

impl Discipline {
    pub(super) fn new() -> Discipline {
        Discipline { settings: DEFAULT, ..Discipline::default() }
    }

    /// True if all these local modes are on.
    fn has(&self, modes: u32) -> bool {
        self.settings.0[3] & modes == modes
    }

    pub(crate) fn configure(&mut self, settings: Termios) {
        let was_canonical = self.has(ICANON);
        self.settings = settings;
        if was_canonical != self.has(ICANON) {
            self.input.push(std::mem::take(&mut self.line));
            self.lengths =
                VecDeque::from_iter((!was_canonical && self.unread() > 0).then_some(self.unread()));
        }
    }

    pub(crate) fn discard_input(&mut self) {
        (self.line, self.input, self.lengths) = Default::default();
    }

    /// Number of bytes that the slave can read.
    pub(crate) fn unread(&self) -> usize {
        self.input.len()
    }

    /// True if a read of the slave for so many bytes would not wait.
    pub(super) fn has_input(&self, wanted: usize) -> bool {
        match [libc::VMIN, libc::VTIME].map(|index| self.settings.2[index]) {
            _ if self.has(ICANON) => !self.lengths.is_empty(),
            [least, 0] if least > 0 => self.unread() >= wanted.min(least.into()),
            _ => self.unread() > 0,
        }
    }

    /// The time after which a read of the slave returns no bytes.
    pub(super) fn timeout(&self) -> Option<Duration> {
        let [least, tenths] = [libc::VMIN, libc::VTIME].map(|index| self.settings.2[index]);
        (!self.has(ICANON) && least == 0).then(|| Duration::from_millis(100) * tenths.into())
    }

    /// True if one side can write.
    pub(super) fn has_room(&self, for_master: bool) -> bool {
        if for_master {
            self.unread().max(self.lengths.len()) < SIZE
        } else {
            !self.is_stopped && self.output.len() < SIZE
        }
    }

    /// Reads for the slave, at most one line.
    pub(super) fn read(&mut self, into: &mut [u8]) -> usize {
        let Some(length) = self.lengths.pop_front() else { return self.input.read(into) };
        let count = length.min(into.len());
        if count < length {
            self.lengths.push_front(length - count);
        }
        self.input.read(&mut into[..count])
    }

    /// Passes a byte to the master.
    pub(super) fn print(&mut self, byte: u8) {
        let has = |mode| self.settings.0[1] & (OPOST | mode) == OPOST | mode;
        match byte {
            b'\n' if has(ONLCR) => self.output.extend(b"\r\n"),
            b'\r' if has(libc::OCRNL) => self.output.extend(b"\n"),
            _ => self.output.extend(&[byte]),
        }
    }

    /// True if the echo of a byte has the form `^C`.
    fn has_caret(&self, byte: u8) -> bool {
        self.has(ECHOCTL) && byte.is_ascii_control() && !b"\t\n".contains(&byte)
    }

    fn echo(&mut self, byte: u8) {
        let is_shown = self.has(ECHO) || byte == b'\n' && self.has(ICANON | libc::ECHONL);
        match self.has_caret(byte) {
            _ if !is_shown || self.output.len() >= SIZE => {}
            true => self.output.extend(&[b'^', byte ^ 0x40]),
            false => self.print(byte),
        }
    }

    fn is(&self, byte: u8, character: usize) -> bool {
        byte != 0 && self.settings.2[character] == byte
    }

    /// Takes a byte from the master. Returns the signal that it raises.
    pub(super) fn receive(&mut self, byte: u8) -> Option<i32> {
        let modes = self.settings.0[0];
        let (has, signal) =
            (|mode: u32| modes & mode != 0, SIGNALS.iter().find(|it| self.is(byte, it.0)));
        let is_quoted = std::mem::take(&mut self.is_quoting);
        match (byte, signal) {
            _ if is_quoted => self.append(byte),
            _ if has(IXON) && self.is(byte, libc::VSTART) => self.is_stopped = false,
            _ if has(IXON) && self.is(byte, libc::VSTOP) => self.is_stopped = true,
            (_, Some(&(_, signal))) if self.has(ISIG) => {
                if !self.has(libc::NOFLSH) {
                    self.discard_input();
                }
                self.echo(byte);
                return Some(signal);
            }
            (b'\r', _) if has(libc::IGNCR) => {}
            (b'\r', _) if has(ICRNL) => self.edit(b'\n'),
            (b'\n', _) if has(libc::INLCR) => self.edit(b'\r'),
            _ => self.edit(byte),
        }
        None
    }

    fn append(&mut self, byte: u8) {
        self.echo(byte);
        if !self.has(ICANON) {
            self.input.extend(&[byte]);
        } else if self.line.len() < LONGEST_LINE {
            self.line.push(byte);
        }
    }

    fn edit(&mut self, byte: u8) {
        let is = |character| self.has(ICANON) && self.is(byte, character);
        if is(libc::VERASE) {
            self.erase(1, byte, ECHOE);
        } else if is(libc::VKILL) {
            self.erase(LONGEST_LINE, byte, ECHOE | ECHOK | ECHOKE);
        } else if is(libc::VWERASE) && self.has(IEXTEN) {
            let is_letter = |byte: &&u8| byte.is_ascii_alphanumeric() || **byte == b'_';
            let kept = self
                .line
                .iter()
                .rev()
                .skip_while(|it| !is_letter(it))
                .skip_while(is_letter)
                .count();
            self.erase(self.line.len() - kept, byte, 0);
        } else if is(libc::VLNEXT) && self.has(IEXTEN) {
            self.is_quoting = true;
        } else if is(libc::VEOF) {
            self.end_line();
        } else if byte == b'\n' && self.has(ICANON) || is(libc::VEOL) || is(libc::VEOL2) {
            self.echo(byte);
            self.line.push(byte);
            self.end_line();
        } else {
            self.append(byte);
        }
    }

    /// Removes the last bytes of the line. With these local modes the echo wipes them out; otherwise it shows the key.
    fn erase(&mut self, count: usize, key: u8, modes: u32) {
        let erased = self.line.split_off(self.line.len().saturating_sub(count));
        if self.has(ECHO | modes) && self.output.len() < SIZE {
            let columns = erased.iter().map(|byte| 1 + usize::from(self.has_caret(*byte))).sum();
            self.output.push(b"\x08 \x08".repeat(columns));
        } else if !erased.is_empty() {
            self.echo(key);
        }
    }

    fn end_line(&mut self) {
        self.lengths.push_back(self.line.len());
        self.input.push(std::mem::take(&mut self.line));
    }
}
