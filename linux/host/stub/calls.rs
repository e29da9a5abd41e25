//! Makes Linux report the program's system calls as `SIGSYS`, by syscall user dispatch or else by seccomp.
//!
//! Both mechanisms leave the same registers, so a run does not depend on the choice. Dispatch is preferred, since Linux
//! need not compile a filter for each new process.

use core::sync::atomic::AtomicBool;
use core::sync::atomic::Ordering::Relaxed;

use crate::processor::TRAP_CALL;
use crate::protocol::{BY_DISPATCH, BY_SECCOMP, CODE};
use crate::system::{PRCTL, SECCOMP, system_call};

/// A copy of the process inherits the filter and this flag. A second filter would only slow each call down.
static HAS_FILTER: AtomicBool = AtomicBool::new(false);

/// `struct sock_filter`: the operation, the instructions to skip if a test holds and if it fails, and the operand.
#[repr(C)]
pub struct Instruction(pub u16, pub u8, pub u8, pub u32);

pub const LOAD: u16 = 0x20;
pub const IF_EQUAL: u16 = 0x15;
const IF_AT_LEAST: u16 = 0x35;
pub const RETURN: u16 = 0x06;
/// Offsets of the halves of the instruction pointer in `struct seccomp_data`.
const LOW: u32 = 8;
const HIGH: u32 = 12;
pub const TRAP: u32 = 0x3_0000;
const ALLOW: u32 = 0x7fff_0000;

const _: () = assert!(CODE.start >> 32 == CODE.end >> 32, "the filter compares one high half");

/// Allows the calls of the stub. The others continue in the second part.
#[repr(C)]
struct Filter([Instruction; 7], [Instruction; TRAP_CALL.len()]);

static FILTER: Filter = Filter(ALLOW_STUB, TRAP_CALL);

const ALLOW_STUB: [Instruction; 7] = [
    Instruction(LOAD, 0, 0, HIGH),
    // Dispatch does not see the calls of the `vsyscall` page either.
    Instruction(IF_EQUAL, 4, 0, u32::MAX),
    Instruction(IF_EQUAL, 0, 4, (CODE.start >> 32) as u32),
    Instruction(LOAD, 0, 0, LOW),
    Instruction(IF_AT_LEAST, 0, 2, CODE.start as u32),
    Instruction(IF_AT_LEAST, 1, 0, CODE.end as u32),
    Instruction(RETURN, 0, 0, ALLOW),
];

/// Returns the mechanism, or the negated error number of seccomp.
pub fn trap() -> i64 {
    if HAS_FILTER.load(Relaxed) {
        return BY_SECCOMP;
    }
    let (set_dispatch, on) = (59, 1);
    // SAFETY: The call touches no memory.
    if unsafe { system_call(PRCTL, [set_dispatch, on, CODE.start, CODE.end - CODE.start]) } == 0 {
        return BY_DISPATCH;
    }
    let result = install_filter();
    HAS_FILTER.store(result == 0, Relaxed);
    if result == 0 { BY_SECCOMP } else { result }
}

/// A filter cannot be removed. That does no harm, since each `execve` of the program gets a new stub from the simulator.
fn install_filter() -> i64 {
    let (set_no_new_privileges, set_seccomp, filter_mode) = (38, 22, 2);
    let (set_filter, allow_speculation) = (1, 4);
    let program =
        [(size_of::<Filter>() / size_of::<Instruction>()) as u64, &raw const FILTER as u64];
    // SAFETY: The array has the layout of `struct sock_fprog`, and the calls only read.
    unsafe {
        system_call(PRCTL, [set_no_new_privileges, 1]);
        // Without the flag, Linux before 5.16 slows a filtered process down to defend it against Spectre.
        match system_call(SECCOMP, [set_filter, allow_speculation, program.as_ptr() as u64]) {
            0 => 0,
            _ => system_call(PRCTL, [set_seccomp, filter_mode, program.as_ptr() as u64]),
        }
    }
}
