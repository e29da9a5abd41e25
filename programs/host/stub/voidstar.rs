//! The native library that the SDKs of Antithesis look for. It passes their calls to the simulated kernel.
//!
//! It needs no C library, so it loads in any root. It needs no descriptor, so no limit can lose an assertion.
#![no_std]
#![deny(clippy::undocumented_unsafe_blocks)]

use core::arch::asm;
use core::sync::atomic::{AtomicUsize, Ordering};

const PRCTL: u64 = 157;
/// The options of `prctl` that only the simulated kernel has.
const REPORT: u64 = 0x5347_0001;
const CHOOSE: u64 = 0x5347_0002;

fn prctl<T>(option: u64, argument: &mut T) {
    // SAFETY: These options write only to their argument.
    unsafe {
        asm!(
            "syscall",
            inlateout("rax") PRCTL => _, in("rdi") option, in("rsi") &raw mut *argument,
            out("rcx") _, out("r11") _,
            options(nostack),
        );
    }
}

#[unsafe(no_mangle)]
extern "C" fn fuzz_json_data(text: *const u8, length: usize) {
    prctl(REPORT, &mut [text.expose_provenance(), length]);
}

#[unsafe(no_mangle)]
extern "C" fn fuzz_flush() {}

#[unsafe(no_mangle)]
extern "C" fn fuzz_get_random() -> u64 {
    let mut value = 0;
    prctl(CHOOSE, &mut value);
    value
}

/// Returns the number of the module's first edge.
#[unsafe(no_mangle)]
extern "C" fn init_coverage_module(edges: usize, _symbol_file: *const u8) -> usize {
    static DECLARED: AtomicUsize = AtomicUsize::new(0);
    DECLARED.fetch_add(edges, Ordering::Relaxed)
}

/// Coverage is not measured, so the edge need not be reported again.
#[unsafe(no_mangle)]
extern "C" fn notify_coverage(_edge: usize) -> bool {
    false
}

/// Leaves all guards at 0, which disables them.
#[unsafe(no_mangle)]
extern "C" fn __sanitizer_cov_trace_pc_guard_init(_start: *mut u32, _stop: *mut u32) {}

#[unsafe(no_mangle)]
extern "C" fn __sanitizer_cov_trace_pc_guard(_guard: *mut u32) {}

#[unsafe(no_mangle)]
extern "C" fn __sanitizer_cov_trace_pc_guard_internal(_guard: *mut u32, _caller: u64) {}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    // SAFETY: It only raises `SIGILL`.
    unsafe { asm!("ud2", options(noreturn)) }
}
