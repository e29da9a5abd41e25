//! Pseudo-terminals: pty(7).

mod state;

use std::time::Duration;

pub(crate) use self::state::{Control, Side, Terminal, TerminalFile, Terminals};
use super::discipline::Discipline;
use super::{Object, ObjectId};
use crate::process::signals::state::Recipient;
use crate::{Errno, Kernel, Readiness, Result};

impl Kernel {
    pub(crate) fn open_terminal(&mut self, file: TerminalFile, flags: i32) -> Result<i32> {
        let number = match file {
            TerminalFile::NewMaster => return self.open_master(),
            TerminalFile::Controlling => self.controlling_terminal().ok_or(Errno::ENXIO)?,
            TerminalFile::Slave(number) => number,
        };
        if self.terminals[number].is_locked || self.terminals[number].master.is_none() {
            return Err(Errno::EIO);
        }
        let descriptor = self.open(Object::Terminal(Side { number, is_master: false }))?;
        self.terminals[number].slaves.push(self.descriptors.find(descriptor)?);
        self.terminals[number].is_deserted = false;
        if flags & libc::O_NOCTTY == 0 && flags & libc::O_ACCMODE != libc::O_WRONLY {
            self.take_control(number).ok();
        }
        Ok(descriptor)
    }

    fn open_master(&mut self) -> Result<i32> {
        let free = self.terminals.iter().position(|it| it.master.is_none() && it.slaves.is_empty());
        let number = free.unwrap_or_else(|| {
            self.terminals.push(Terminal::default());
            self.terminals.len() - 1
        });
        let descriptor = self.open(Object::Terminal(Side { number, is_master: true }))?;
        let (discipline, master) = (Discipline::new(), Some(self.descriptors.find(descriptor)?));
        self.terminals[number] =
            Terminal { discipline, master, is_locked: true, ..Terminal::default() };
        Ok(descriptor)
    }

    fn terminal_of(&self, session: i32) -> Option<usize> {
        self.terminals.iter().position(|it| it.control.is_some_and(|it| it.session == session))
    }

    /// The terminal of the running process.
    pub(crate) fn controlling_terminal(&self) -> Option<usize> {
        self.terminal_of(self.process().inherited.session)
    }

    /// Gives a terminal to the session that the running process leads.
    pub(crate) fn take_control(&mut self, number: usize) -> Result<()> {
        let (session, foreground) =
            (self.process().inherited.session, self.process().inherited.group);
        match (self.controlling_terminal(), self.terminals[number].control) {
            _ if session != self.pid() => return Err(Errno::EPERM),
            (None, None) => self.terminals[number].control = Some(Control { session, foreground }),
            (Some(own), _) if own == number => {}
            _ => return Err(Errno::EPERM),
        }
        Ok(())
    }

    /// Takes the terminal from the session that a process leads, if there is one.
    pub(crate) fn give_up_control(&mut self, leader: i32) {
        if let Some(number) = self.terminal_of(leader) {
            self.signal_foreground(number, libc::SIGHUP);
            self.terminals[number].control = None;
        }
    }

    pub(crate) fn signal_foreground(&mut self, number: usize, signal: i32) {
        if let Some(control) = self.terminals[number].control {
            self.defer_signal(Recipient::Group(control.foreground), signal);
        }
    }

    /// Wakes the threads that wait at either side.
    pub(crate) fn terminal_changed(&mut self, number: usize) {
        if let Some(master) = self.terminals[number].master {
            self.changed(master);
        }
        for nth in 0..self.terminals[number].slaves.len() {
            self.changed(self.terminals[number].slaves[nth]);
        }
    }

    /// The time after which a read returns no bytes, if the descriptor is a slave with such a setting.
    pub(crate) fn terminal_timeout(&self, descriptor: i32) -> Option<Duration> {
        match self.descriptors.object(descriptor) {
            Ok(Object::Terminal(side)) if !side.is_master => {
                self.terminals[side.number].discipline.timeout()
            }
            _ => None,
        }
    }

    pub(super) fn terminal_readiness(&self, side: Side) -> Readiness {
        let Terminal { discipline, master, is_deserted, .. } = &self.terminals[side.number];
        if master.is_none() {
            return Readiness::IN | Readiness::OUT | Readiness::ERR | Readiness::HUP;
        }
        let has_input = if side.is_master {
            !discipline.output.is_empty()
        } else {
            discipline.has_input(usize::MAX)
        };
        Readiness::IN.when(has_input)
            | Readiness::OUT.when(discipline.has_room(side.is_master))
            | Readiness::HUP.when(*is_deserted)
    }

    pub(super) fn read_terminal(&mut self, side: Side, into: &mut [u8]) -> Result<usize> {
        let Terminal { discipline, master, is_deserted, .. } = &mut self.terminals[side.number];
        let was_full = !discipline.has_room(!side.is_master);
        let count = match side.is_master {
            _ if master.is_none() || into.is_empty() => 0,
            true if !discipline.output.is_empty() => discipline.output.read(into),
            false if discipline.has_input(into.len()) => discipline.read(into),
            _ => return Err(if *is_deserted { Errno::EIO } else { Errno::EAGAIN }),
        };
        if was_full {
            self.terminal_changed(side.number);
        }
        Ok(count)
    }

    pub(super) fn write_terminal(
        &mut self,
        Side { number, is_master }: Side,
        bytes: &[u8],
    ) -> Result<usize> {
        self.terminals[number].master.ok_or(Errno::EIO)?;
        let mut count = 0;
        for &byte in bytes {
            let discipline = &mut self.terminals[number].discipline;
            if !discipline.has_room(is_master) {
                break;
            }
            if !is_master {
                discipline.print(byte);
            } else if let Some(signal) = discipline.receive(byte) {
                self.signal_foreground(number, signal);
            }
            count += 1;
        }
        if count == 0 && !bytes.is_empty() {
            return Err(Errno::EAGAIN);
        }
        self.terminal_changed(number);
        Ok(count)
    }

    pub(super) fn close_terminal(&mut self, id: ObjectId, side: Side) {
        let terminal = &mut self.terminals[side.number];
        if side.is_master {
            terminal.master = None;
            if let Some(control) = terminal.control {
                self.signal_hangup(Recipient::Process(control.session));
            }
        } else {
            terminal.slaves.retain(|slave| *slave != id);
            terminal.is_deserted = terminal.slaves.is_empty();
        }
        self.terminal_changed(side.number);
    }
}
