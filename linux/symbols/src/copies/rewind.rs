//! Rewinds a forked process to its start, so that the next run needs no fork and no page faults.
//!
//! The start consists of the registers, the memory and the descriptors. A process whose run has
//! changed more than this module can undo ends instead, and its parent starts a new one.
//!
//! That happens if a run leaves a thread or a child behind or changes a mapping of the test, and once all runs
//! together have written more than 16 MiB. No process is rewound in a test with more than 1 GiB of writable
//! mappings, or where `/proc/self/pagemap` or `process_vm_readv` is refused.

use std::arch::naked_asm;
use std::ptr::null_mut;

use stormglass_kernel::calls::Sysno;

use crate::calls::traps;
use crate::memory::{breakpoints, heap};
use crate::preemption::spins;
use crate::system::linux::on_linux;
use crate::system::saved::descriptors::Descriptors;
use crate::system::saved::memory::Memory;
use crate::system::saved::start::{STACK, Start};
use crate::system::switches::switches;
use crate::system::{coverage, forked, glibc};

/// Calls `work` in a process of [`serve`](crate::internal::serve) until it returns false. Each call finds the memory and the
/// descriptors as the first one did. If they cannot be restored, this returns or the process ends after a call.
pub fn repeat(work: &mut dyn FnMut() -> bool) {
    let Some(start) = prepare() else {
        work();
        return;
    };
    // SAFETY: the process has one thread. After `rewind` it continues behind `mark` as a copy of `fork` would.
    unsafe {
        on_own_stack(start, mark);
        if work() && !(*start).is_lost && !forked::has_other_threads() {
            coverage::write();
            spins::stop_watching();
            breakpoints::remove_all();
            heap::remove_guards();
            traps::release_counter();
            on_own_stack(start, rewind);
        }
        (*start).memory.release();
    }
}

/// Returns nothing if this process cannot be rewound.
fn prepare() -> Option<*mut Start> {
    let is_fit = forked::is_child() && !forked::has_other_threads();
    (is_fit && traps::simulates_direct_calls() && heap::reserve()).then_some(())?;
    glibc::unregister_rseq();
    // The first write of a process may empty its profile.
    coverage::write();
    coverage::reset();
    let (access, kind) =
        (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
    // SAFETY: the mapping is new, and zeros are valid for the fields that are not written.
    unsafe {
        let start = libc::mmap(null_mut(), size_of::<Start>(), access, kind, -1, 0);
        let start = (start != libc::MAP_FAILED).then_some(start.cast::<Start>())?;
        (&raw mut (*start).memory).write(Memory::new(start.addr()..start.add(1).addr()).ok()?);
        (&raw mut (*start).descriptors).write(Descriptors::new().ok()?);
        (*switches()).start.set(start);
        Some(start)
    }
}

/// Calls a function on the stack of the start. It gets the stack pointer of this call, and returns that of the call
/// from which the process returns.
///
/// # Safety
///
/// As for the function. The stack of that call must have the content that it had then.
#[unsafe(naked)]
unsafe extern "C" fn on_own_stack(
    start: *mut Start,
    function: unsafe extern "C" fn(*mut Start, usize) -> usize,
) {
    naked_asm!(
        ".irp register, rbp, rbx, r12, r13, r14, r15, rax",
        "push \\register",
        ".endr",
        "stmxcsr [rsp]",
        "fnstcw [rsp + 4]",
        "mov rax, rsi",
        "mov rsi, rsp",
        "lea rsp, [rdi + {stack}]",
        "call rax",
        "mov rsp, rax",
        "ldmxcsr [rsp]",
        "fldcw [rsp + 4]",
        ".irp register, rax, r15, r14, r13, r12, rbx, rbp",
        "pop \\register",
        ".endr",
        "ret",
        stack = const STACK,
    )
}

/// Makes the present state the start.
unsafe extern "C" fn mark(start: *mut Start, registers: usize) -> usize {
    // SAFETY: the references do not cover the stack.
    unsafe {
        (*start).registers = registers;
        (*start).is_lost = (*start).memory.keep().is_none();
    }
    registers
}

/// Returns to the start, or ends the process.
unsafe extern "C" fn rewind(start: *mut Start, _: usize) -> usize {
    // SAFETY: the references do not cover the stack. No code of the run continues.
    unsafe {
        let (memory, registers) = (&mut (*start).memory, (*start).registers);
        if (*start).descriptors.restore().is_err()
            || memory.restore(&mut (*start).pages, registers).is_none()
        {
            memory.release();
            let _ = on_linux(Sysno::exit_group, [0]);
        }
        registers
    }
}
