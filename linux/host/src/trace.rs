//! Describes system calls and signals as `strace` does.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use stormglass_decoders::secrets::{piece_without_secrets, without_secrets};
use stormglass_kernel::calls::{Memory, Outcome, Sysno};
use stormglass_kernel::internal::{Argument, CallRow};
use stormglass_kernel::{Errno, ThreadId};

use crate::protocol::{NUMBER, Registers, Trap};

/// Number of bytes of data that are shown.
const SHOWN: u64 = 64;

pub(crate) struct Trace {
    print: Box<dyn FnMut(&str)>,
    /// The calls that have not returned.
    calls: BTreeMap<ThreadId, Call>,
}

struct Call {
    name: String,
    row: &'static CallRow,
    arguments: [u64; 6],
    /// The texts of the arguments, from before the call.
    shown: Vec<String>,
    has_waited: bool,
}

impl Trace {
    pub(crate) fn new(print: impl FnMut(&str) + 'static) -> Trace {
        Trace { print: Box::new(print), calls: BTreeMap::new() }
    }

    pub(crate) fn begin(
        &mut self,
        thread: ThreadId,
        registers: &Registers,
        memory: &mut dyn Memory,
    ) {
        let (number, arguments) = (registers.general[NUMBER], registers.arguments());
        let known = Sysno::new(number as usize);
        let name = known.map_or_else(|| format!("syscall_{number}"), |it| it.to_string());
        let row = known.map_or(CallRow::UNKNOWN, CallRow::of);
        let shown = row.arguments.iter().enumerate().map(|(index, &kind)| {
            let (value, next) = (arguments[index], arguments.get(index + 1).copied().unwrap_or(0));
            show(kind, value, next, memory).unwrap_or_else(|| hexadecimal(value))
        });
        let shown = shown.collect();
        self.calls.insert(thread, Call { name, row, arguments, shown, has_waited: false });
    }

    /// Prints a call when it begins to wait, and when it is over.
    pub(crate) fn conclude(
        &mut self,
        (thread, tid): (ThreadId, i32),
        outcome: &Outcome,
        result: i64,
        memory: &mut dyn Memory,
    ) {
        let Some(mut call) = self.calls.remove(&thread) else { return };
        let ending = match outcome {
            Outcome::Waits => "<unfinished ...>".to_owned(),
            Outcome::Restarts => "= ? ERESTARTSYS".to_owned(),
            Outcome::Refused(_) => "= ? (not simulated)".to_owned(),
            Outcome::Exited => "= ?".to_owned(),
            _ if (-4095..0).contains(&result) => format!("= -1 {0:?} ({0})", Errno(-result as i32)),
            _ if call.row.returns_address => {
                format!("= {result:#x}")
            }
            _ => {
                if let Some(index) =
                    call.row.arguments.iter().position(|it| *it == Argument::Buffer)
                    && let Some(data) = data(call.arguments[index], result as u64, memory)
                {
                    call.shown[index] = data;
                }
                format!("= {result}")
            }
        };
        let waits = *outcome == Outcome::Waits;
        if !(waits && call.has_waited) {
            (self.print)(&format!("[{tid}] {}({}) {ending}", call.name, call.shown.join(", ")));
        }
        if waits {
            self.calls.insert(thread, Call { has_waited: true, ..call });
        }
    }

    pub(crate) fn signal(&mut self, tid: i32, signal: i32) {
        (self.print)(&format!("[{tid}] --- {} ---", signal_name(signal)));
    }

    pub(crate) fn fault(&mut self, tid: i32, trap: &Trap, place: &str) {
        let (name, address) = (signal_name(trap.signal), trap.address);
        (self.print)(&format!("[{tid}] --- {name} for address {address:#x} at {place} ---"));
    }
}

fn hexadecimal(value: u64) -> String {
    if value == 0 { "0".to_owned() } else { format!("{value:#x}") }
}

fn show(kind: Argument, value: u64, next: u64, memory: &mut dyn Memory) -> Option<String> {
    Some(match kind {
        Argument::At if value as i32 == libc::AT_FDCWD => "AT_FDCWD".to_owned(),
        Argument::Int | Argument::At => (value as i32).to_string(),
        Argument::Long => (value as i64).to_string(),
        Argument::Mode => format!("0{:o}", value as u32),
        Argument::Signal => signal_name(value as i32),
        Argument::Path => quoted(&memory.text(value, libc::PATH_MAX as usize).ok()?),
        Argument::Data => data(value, next, memory)?,
        Argument::Address => socket_address(value, next as u32, memory)?,
        Argument::Timespec => memory
            .get::<[u64; 2]>(value)
            .ok()
            .map(|[seconds, nanos]| format!("{seconds}.{nanos:09}"))?,
        Argument::Strings => list((0..).map_while(|index| {
            let address = memory.get(value.wrapping_add(8 * index)).ok()?;
            show(Argument::Path, address, 0, memory)
        })),
        Argument::Vectors => list((0..next).map_while(|index| {
            let [address, length] = memory.get(value.wrapping_add(16 * index)).ok()?;
            data(address, length, memory)
        })),
        Argument::Hex | Argument::Buffer => return None,
    })
}

fn list(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", items.take(32).collect::<Vec<_>>().join(", "))
}

fn quoted(bytes: &[u8]) -> String {
    format!("\"{}\"", without_secrets(bytes).escape_ascii())
}

fn data(address: u64, length: u64, memory: &mut dyn Memory) -> Option<String> {
    let mut bytes = vec![0; length.min(SHOWN) as usize];
    memory.read(address, &mut bytes).ok()?;
    Some(quoted(&piece_without_secrets(&bytes)) + if length > SHOWN { "..." } else { "" })
}

fn socket_address(address: u64, length: u32, memory: &mut dyn Memory) -> Option<String> {
    let (family, port): (u16, [u8; 2]) = memory.get(address).ok()?;
    let ip = match family.into() {
        libc::AF_INET => Ipv4Addr::from(memory.get::<[u8; 4]>(address + 4).ok()?).into(),
        libc::AF_INET6 => Ipv6Addr::from(memory.get::<[u8; 16]>(address + 8).ok()?).into(),
        libc::AF_UNIX => return Some(quoted(&memory.text(address + 2, length as usize).ok()?)),
        _ => return None,
    };
    Some(SocketAddr::new(ip, u16::from_be_bytes(port)).to_string())
}

/// The name of a signal, such as `SIGSEGV`.
pub fn signal_name(signal: i32) -> String {
    const NAMES: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD \
        CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";
    let name = NAMES.split(' ').nth((signal as usize).wrapping_sub(1));
    name.map_or_else(|| format!("signal {signal}"), |name| format!("SIG{name}"))
}
