//! Sends commands to a stub. Those without a result wait in the channel for the next round trip.

use std::ffi::CStr;
use std::io;
use std::mem::{forget, offset_of, replace, take};
use std::os::fd::BorrowedFd;
use std::rc::Rc;

use stormglass_kernel::calls::Sysno;

use crate::Error;
use crate::processor::computer::{FIRST_CALL, OTHER_COMPUTER, OTHER_DEATHS};
use crate::processor::visits::Visited;
use crate::protocol::{self, CHANNEL, Clocks, Command, DATA, Message, Unit, VDSO};
use crate::real::{Channel, Channels, RealProcess};

/// The stub's descriptor of the node's memory file.
pub(crate) const MEMORY_FILE: u64 = 1;

/// Period of the timer that finds loops without system calls, in microseconds of CPU time.
pub(crate) const TICK: u64 = 4000;

/// A real process with a stub.
pub(crate) struct Stub {
    /// Dies before its channel is freed.
    process: RealProcess,
    pub(crate) channel: Channel,
    pub(crate) visited: Visited,
    /// Number of commands that wait, and of their bytes.
    queued: usize,
    used: usize,
    /// The first failure. No command runs after it.
    failure: Option<Error>,
    folder_in_proc: Option<String>,
    /// Set while the process is that of a snapshot. It has the clocks for the copy that the first use makes.
    borrowed: Option<Clocks>,
}

pub(crate) fn cannot_start(error: io::Error) -> Error {
    Error(format!("this computer cannot start a process for an executable: {error}"))
}

impl Stub {
    /// Starts a process with an empty address space.
    pub(crate) fn spawn(channels: &Rc<Channels>, memory: BorrowedFd<'_>) -> Result<Stub, Error> {
        let channel = Channel::new(channels).map_err(cannot_start)?;
        let process = RealProcess::spawn(&channel, memory).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => Error("executables need /proc; mount it".to_owned()),
            io::ErrorKind::PermissionDenied => Error(format!(
                "this computer forbids executable memory files ({error}); see the setting vm.memfd_noexec"
            )),
            _ => cannot_start(error),
        })?;
        let mut stub = Stub::armed(process, channel);
        stub.call(Sysno::close_range, [MEMORY_FILE + 1, u32::MAX.into()]);
        stub.call(Sysno::munmap, [0, VDSO]);
        let (name, arguments) = FIRST_CALL;
        stub.call(name, arguments);
        // `ps` shows this name once a visit has removed the arguments.
        let name = stub.bytes(b"stormglass-stub\0");
        stub.call(Sysno::prctl, [libc::PR_SET_NAME as u64, name]);
        let no_core_dump = stub.argument([0, 0]);
        stub.call(Sysno::setrlimit, [libc::RLIMIT_CORE as u64, no_core_dump]);
        Ok(stub)
    }

    /// Copies the process.
    pub(crate) fn fork(&mut self) -> Result<Stub, Error> {
        self.thaw();
        let channel = Channel::new(&self.channel.channels).map_err(cannot_start)?;
        let id = self.ask(Command::Fork { position: channel.position });
        self.check()?;
        let process = id.and_then(|id| self.process.adopt_sibling(id as i32));
        let copy = Stub::armed(process.map_err(cannot_start)?, channel);
        Ok(Stub { visited: self.visited.inherited(), ..copy })
    }

    /// Leaves the process and its channel to the original simulator, in a copy of that. The next use of the stub copies them, so
    /// a short run pays nothing for the processes that sleep throughout.
    pub(crate) fn borrow_from_snapshot(&mut self) -> Result<(), Error> {
        if self.borrowed.is_none() {
            self.process.disown().map_err(cannot_start)?;
            self.channel.disown();
            self.borrowed = Some(self.channel.message().clocks);
        }
        Ok(())
    }

    pub(crate) fn is_borrowed(&self) -> bool {
        self.borrowed.is_some()
    }

    /// Replaces a borrowed process by a copy.
    #[inline]
    pub(crate) fn thaw(&mut self) {
        if self.borrowed.is_some() {
            self.copy_borrowed();
        }
    }

    #[cold]
    fn copy_borrowed(&mut self) {
        let Some(clocks) = self.borrowed.take() else { return };
        match self.fork() {
            Ok(mut copy) => {
                copy.message().clocks = clocks;
                // The end of a channel would outdate the mappings of all visited processes.
                forget(replace(self, copy));
            }
            Err(error) => self.failure = Some(error),
        }
    }

    /// Makes the settings that a copy of a process does not inherit.
    fn armed(process: RealProcess, channel: Channel) -> Stub {
        let (visited, queued, used, failure, folder_in_proc, borrowed) = Default::default();
        let mut stub =
            Stub { process, channel, visited, queued, used, failure, folder_in_proc, borrowed };
        stub.queue(Command::TrapCalls);
        let period = stub.argument([0, TICK, 0, TICK]);
        stub.call(Sysno::setitimer, [libc::ITIMER_VIRTUAL as u64, period]);
        stub
    }

    /// The result of [`Command::TrapCalls`].
    pub(crate) fn mechanism(&mut self) -> Result<i64, Error> {
        self.queue(Command::TrapCalls);
        self.flush();
        self.check().map(|()| self.message().result)
    }

    /// Interrupts the program by `SIGALRM` after so many microseconds of real time, if it runs then.
    pub(crate) fn set_alarm(&mut self, delay: u64) {
        let time = self.argument([0, 0, 0, delay]);
        self.call(Sysno::setitimer, [libc::ITIMER_REAL as u64, time]);
    }

    /// Id of the real process.
    pub(crate) fn id(&mut self) -> u32 {
        self.thaw();
        self.process.id()
    }

    /// The folder of the real process in `/proc`. That may belong to an outer namespace, which has other ids.
    pub(crate) fn folder_in_proc(&mut self) -> Option<&str> {
        self.thaw();
        if self.folder_in_proc.is_none() {
            const OWN: &[u8] = b"/proc/self\0";
            let offset = self.store(OWN);
            let (here, path) = (libc::AT_FDCWD as u64, address_of(offset));
            let arguments = [here, path, path, OWN.len() as u64];
            let length = self.try_call(Sysno::readlinkat, arguments).ok()? as usize;
            let id = self.message().data[offset..][..length].escape_ascii();
            self.folder_in_proc = Some(format!("/proc/{id}"));
        }
        self.folder_in_proc.as_deref()
    }

    /// The most bytes that a visited process has ever had.
    pub(crate) fn peak_memory(&mut self) -> Option<u64> {
        let field = offset_of!(libc::rusage, ru_maxrss);
        Some(1024 * self.query::<libc::rusage>(Sysno::getrusage, libc::RUSAGE_SELF as u64, field)?)
    }

    /// The bytes in the node's memory file, if the process is visited.
    pub(crate) fn shared_memory(&mut self) -> Option<u64> {
        let field = offset_of!(libc::stat, st_blocks);
        Some(512 * self.query::<libc::stat>(Sysno::fstat, MEMORY_FILE, field)?)
    }

    /// Makes a call that fills a `T`, and returns one field. Only on a visit is that cheaper than a call of the simulator.
    fn query<T>(&mut self, name: Sysno, subject: u64, field: usize) -> Option<u64> {
        let offset = self.visited.is_busy().then(|| self.reserve(size_of::<T>()))?;
        self.try_call(name, [subject, address_of(offset)]).ok()?;
        Some(u64::from_le_bytes(*self.message().data[offset + field..].first_chunk()?))
    }

    pub(crate) fn message(&mut self) -> &mut Message {
        self.thaw();
        self.channel.message()
    }

    /// Fails if a command has failed, or the process has died.
    pub(crate) fn check(&self) -> Result<(), Error> {
        self.failure.clone().map_or(Ok(()), Err)
    }

    /// Makes room for one command with so many bytes. Returns their offset.
    fn reserve(&mut self, length: usize) -> usize {
        self.thaw();
        if self.used + length > DATA || self.queued == self.message().commands.len() {
            self.flush();
        }
        self.used += length;
        self.used - length
    }

    fn store(&mut self, bytes: &[u8]) -> usize {
        let offset = self.reserve(bytes.len());
        self.message().data[offset..][..bytes.len()].copy_from_slice(bytes);
        offset
    }

    /// Stores a structure for the next call. Returns its address in the stub.
    fn argument<const N: usize>(&mut self, words: [u64; N]) -> u64 {
        self.bytes(words.map(u64::to_le_bytes).as_flattened())
    }

    /// The same for bytes.
    pub(crate) fn bytes(&mut self, bytes: &[u8]) -> u64 {
        address_of(self.store(bytes))
    }

    fn queue(&mut self, command: Command) {
        self.reserve(0);
        self.channel.message().commands[self.queued] = command;
        self.queued += 1;
    }

    /// Queues a real system call that must not fail.
    pub(crate) fn call<const N: usize>(&mut self, name: Sysno, arguments: [u64; N]) {
        self.queue(call(name, arguments));
    }

    /// Makes a real system call now.
    pub(crate) fn try_call<const N: usize>(
        &mut self,
        name: Sysno,
        arguments: [u64; N],
    ) -> io::Result<u64> {
        self.ask(call(name, arguments))
    }

    /// Queues a call of `mmap` for a real file.
    pub(crate) fn map_file(&mut self, path: &CStr, arguments: [u64; 6]) {
        let offset = self.store(path.to_bytes_with_nul());
        self.queue(Command::MapFile { offset, arguments });
    }

    /// Queues a write to the program's memory.
    pub(crate) fn write(&mut self, mut address: u64, bytes: &[u8]) {
        for chunk in bytes.chunks(DATA) {
            let offset = self.store(chunk);
            self.queue(Command::Write { address, offset, length: chunk.len() });
            address += chunk.len() as u64;
        }
    }

    /// Queues a change of writable code.
    pub(crate) fn patch(&mut self, address: u64, unit: Unit) {
        self.queue(Command::Patch { address, unit });
    }

    /// Reads the program's memory. False if a part is unreadable.
    pub(crate) fn read(&mut self, mut address: u64, into: &mut [u8]) -> bool {
        !self.visited.may_have(address)
            && into.chunks_mut(DATA).all(|chunk| {
                let (offset, length) = (self.reserve(chunk.len()), chunk.len());
                let unread = self.ask(Command::Read { address, offset, length });
                chunk.copy_from_slice(&self.message().data[offset..][..length]);
                address = address.wrapping_add(length as u64);
                matches!(unread, Ok(0))
            })
    }

    /// Runs the program until its next trap.
    pub(crate) fn resume(&mut self) -> Result<(), Error> {
        self.prepare_visit();
        self.queue(Command::Resume);
        self.flush();
        self.check()
    }

    /// Carries out the queued commands.
    pub(crate) fn flush(&mut self) {
        self.exchange(self.queued);
    }

    fn ask(&mut self, command: Command) -> io::Result<u64> {
        self.queue(command);
        self.exchange(self.queued - 1);
        let result = self.message().result;
        match result {
            _ if self.failure.is_some() => Err(io::ErrorKind::BrokenPipe.into()),
            ..0 => Err(io::Error::from_raw_os_error(-result as i32)),
            _ => Ok(result as u64),
        }
    }

    /// Makes a round trip, in which the first `required` commands must succeed.
    fn exchange(&mut self, required: usize) {
        let count = take(&mut self.queued);
        self.used = 0;
        if count == 0 || self.failure.is_some() {
            return;
        }
        self.message().count = count;
        let visit = self.visited.exchange(&mut self.channel, self.process.id());
        if !visit.unwrap_or_else(|| self.channel.exchange(|| self.process.end().is_none())) {
            let status = self.process.end().expect("it has died");
            self.failure = Some(Error(format!(
                "the real process of an executable has died ({status}); the computer may be out of memory{OTHER_DEATHS}"
            )));
        } else if self.message().count < required {
            self.failure = Some(describe_failure(self.message()));
        }
    }
}

/// The stub's address of a position in the data of the message.
fn address_of(offset: usize) -> u64 {
    CHANNEL + (offset_of!(protocol::Channel, message.data) + offset) as u64
}

fn call<const N: usize>(name: Sysno, given: [u64; N]) -> Command {
    let mut arguments = [0; 6];
    arguments[..N].copy_from_slice(&given);
    Command::Call { number: name.id() as u64, arguments }
}

fn describe_failure(message: &Message) -> Error {
    let error = io::Error::from_raw_os_error(-message.result as i32);
    Error(match message.commands[message.count] {
        Command::TrapCalls => format!(
            "executables need syscall user dispatch or seccomp, and this computer refuses both: {error}; {OTHER_COMPUTER}"
        ),
        Command::Call { number, arguments: [option, ..] }
            if (number, option) == (Sysno::prctl.id() as u64, libc::PR_SET_TSC as u64) =>
        {
            format!(
                "executables need prctl(PR_SET_TSC), which hides the real time, and this computer refuses it: \
                 {error}; {OTHER_COMPUTER}"
            )
        }
        Command::Call { number, arguments } => {
            let name = Sysno::from(number as u32);
            format!("this computer refuses {name}{arguments:x?} for an executable: {error}")
        }
        Command::MapFile { offset, .. } => {
            let path = CStr::from_bytes_until_nul(&message.data[offset..]).unwrap_or_default();
            format!("this computer cannot map {}: {error}", path.to_string_lossy())
        }
        _ => "an executable has overwritten the memory of the simulator's stub".to_owned(),
    })
}
