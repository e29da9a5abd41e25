//! The simulator's end of the memory that it shares with a stub.

use std::cell::{Cell, RefCell};
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::ptr::{NonNull, null_mut};
use std::rc::Rc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Release};

use super::turn::give_turn;
use super::{PATIENCE, memory_file};
use crate::processor::visits;
use crate::protocol::{self, CHANNEL_SIZE, Message, SIMULATOR, SLEEPER, STUB};

/// Number of the bytes of the file of channels for each copy of the simulator.
const LANE: u64 = 1 << 30;

/// The memory file with the channels of a node. A forked stub finds its new channel in it.
pub(crate) struct Channels {
    pub(crate) file: File,
    length: Cell<u64>,
    /// Positions of channels that are no longer used.
    free: RefCell<Vec<u64>>,
}

impl Channels {
    pub(crate) fn new() -> io::Result<Rc<Channels>> {
        let file = memory_file(c"stormglass-channels", 0)?;
        Ok(Rc::new(Channels { file, length: Cell::new(0), free: RefCell::default() }))
    }

    /// Takes all further channels from a part of the file that no other copy of the simulator uses.
    pub(crate) fn move_to(&self, lane: u32) {
        self.free.take();
        self.length.set(LANE * u64::from(lane));
    }

    fn allocate(&self) -> io::Result<u64> {
        if let Some(position) = self.free.borrow_mut().pop() {
            return Ok(position);
        }
        let length = self.length.get() + CHANNEL_SIZE as u64;
        // Another copy may have channels beyond this one.
        if self.file.metadata()?.len() < length {
            self.file.set_len(length)?;
        }
        Ok(self.length.replace(length))
    }
}

/// One channel. Its stub must be dead before it is dropped.
pub(crate) struct Channel {
    shared: NonNull<protocol::Channel>,
    pub(crate) position: u64,
    pub(crate) channels: Rc<Channels>,
    /// False if it belongs to the snapshot that this process is a copy of.
    is_own: bool,
}

impl Channel {
    pub(crate) fn new(channels: &Rc<Channels>) -> io::Result<Channel> {
        let (position, file) = (channels.allocate()?, channels.file.as_raw_fd());
        let access = libc::PROT_READ | libc::PROT_WRITE;
        // SAFETY: The kernel chooses unused addresses.
        let address = unsafe {
            libc::mmap(null_mut(), CHANNEL_SIZE, access, libc::MAP_SHARED, file, position as i64)
        };
        let shared = NonNull::new(address.cast()).filter(|_| address != libc::MAP_FAILED);
        let shared = shared.ok_or_else(io::Error::last_os_error)?;
        let mut channel = Channel { shared, position, channels: channels.clone(), is_own: true };
        channel.turn().store(SIMULATOR, Release);
        channel.message().parent = std::process::id().into();
        channel.message().clocks.readings = 0;
        channel.message().home = 0;
        visits::note_channel(address as u64, file, position);
        Ok(channel)
    }

    /// Leaves it to the snapshot that this process is a copy of.
    pub(crate) fn disown(&mut self) {
        self.is_own = false;
    }

    /// The last address that a visit has missed since the last call, or 0.
    #[cfg(target_arch = "x86_64")]
    pub(crate) fn take_missed(&self) -> u64 {
        // SAFETY: The memory is mapped as long as `self` lives.
        unsafe { (*self.shared.as_ptr()).missed.swap(0, std::sync::atomic::Ordering::Relaxed) }
    }

    pub(crate) fn turn(&self) -> &AtomicU32 {
        // SAFETY: The memory is mapped as long as `self` lives.
        unsafe { &(*self.shared.as_ptr()).turn }
    }

    pub(crate) fn message(&mut self) -> &mut Message {
        // SAFETY: Zeros are a valid message. The stub touches it only during `exchange`, which borrows `self`.
        unsafe { &mut (*self.shared.as_ptr()).message }
    }

    /// Passes the turn to the stub, and waits until it is back. False if the stub has died.
    pub(crate) fn exchange(&mut self, mut is_alive: impl FnMut() -> bool) -> bool {
        let turn = self.turn();
        give_turn(turn, STUB);
        while turn.load(Acquire) & STUB != 0 {
            let _ = turn.compare_exchange(STUB, STUB | SLEEPER, AcqRel, Acquire);
            if !wait(turn, STUB | SLEEPER) && !is_alive() {
                return false;
            }
        }
        true
    }
}

/// False if a wait has timed out, or was interrupted.
fn wait(word: &AtomicU32, value: u32) -> bool {
    let timeout = PATIENCE;
    // SAFETY: Both pointers are valid during the call.
    let result = unsafe {
        libc::syscall(libc::SYS_futex, word.as_ptr(), libc::FUTEX_WAIT, value, &raw const timeout)
    };
    result >= 0 || io::Error::last_os_error().kind() == io::ErrorKind::WouldBlock
}

impl Drop for Channel {
    fn drop(&mut self) {
        // SAFETY: No reference to the memory outlives `self`.
        unsafe { libc::munmap(self.shared.as_ptr().cast(), CHANNEL_SIZE) };
        visits::forget_channel(self.shared.as_ptr() as u64);
        if self.is_own {
            self.channels.free.borrow_mut().push(self.position);
        }
    }
}
