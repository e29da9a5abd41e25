//! The native library that the SDKs of Antithesis look for. It passes their calls to the simulated kernel.
//!
//! It needs no C library, so it loads in any root. It needs no descriptor, so no limit can lose an assertion.
#![no_std]
#![deny(clippy::undocumented_unsafe_blocks)]

mod system;

use core::ptr;
use core::sync::atomic::{AtomicU32, Ordering};

use system::{PRCTL, system_call};

/// The options of `prctl` that only the simulated kernel has.
const REPORT: u64 = 0x5347_0001;
const CHOOSE: u64 = 0x5347_0002;
const DECLARE: u64 = 0x5347_0003;
const REACH: u64 = 0x5347_0004;

fn prctl<T>(option: u64, argument: *mut T) {
    // SAFETY: These options write only to their argument, for which their callers pass a reference.
    unsafe { system_call(PRCTL, [option, argument.expose_provenance() as u64]) };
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
extern "C" fn init_coverage_module(edges: usize, symbol_file: *const u8) -> usize {
    let mut module = [edges, symbol_file.expose_provenance()];
    prctl(DECLARE, &mut module);
    module[0]
}

/// Returns false, since the edge need not be reported again.
#[unsafe(no_mangle)]
extern "C" fn notify_coverage(edge: usize) -> bool {
    prctl(REACH, ptr::without_provenance_mut::<u8>(edge));
    false
}

/// Gives each guard the number of its edge.
#[unsafe(no_mangle)]
unsafe extern "C" fn __sanitizer_cov_trace_pc_guard_init(start: *mut u32, stop: *mut u32) {
    let edges = (stop.addr() - start.addr()) / size_of::<u32>();
    let first = init_coverage_module(edges, ptr::null());
    for nth in 0..edges {
        // SAFETY: The compiler passes the bounds of its array of guards, before the module's code runs.
        unsafe { start.add(nth).write((first + nth) as u32) };
    }
}

#[unsafe(no_mangle)]
extern "C" fn __sanitizer_cov_trace_pc_guard(guard: &AtomicU32) {
    __sanitizer_cov_trace_pc_guard_internal(guard, 0);
}

/// Reports an edge, and disables its guard.
#[unsafe(no_mangle)]
extern "C" fn __sanitizer_cov_trace_pc_guard_internal(guard: &AtomicU32, _caller: u64) {
    if guard.load(Ordering::Relaxed) != 0 {
        notify_coverage(guard.swap(0, Ordering::Relaxed) as usize);
    }
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    system::crash()
}
