//! The counters of `-C instrument-coverage`. Without that flag, nothing here has an effect.

use std::arch::global_asm;

/// The addresses of symbols of LLVM's runtime, or 0 for each that the executable lacks.
#[repr(C)]
struct Runtime {
    counters_start: usize,
    counters_end: usize,
    reset: Option<extern "C" fn()>,
    write: Option<extern "C" fn() -> i32>,
}

// Stable Rust has no weak references.
global_asm!(
    ".pushsection .data.rel.ro.stormglass_coverage, \"aw\", @progbits",
    ".globl stormglass_coverage",
    ".hidden stormglass_coverage",
    ".p2align 3",
    "stormglass_coverage:",
    ".irp name, __start___llvm_prf_cnts, __stop___llvm_prf_cnts, __llvm_profile_reset_counters, __llvm_profile_write_file",
    ".weak \\name",
    ".quad \\name",
    ".endr",
    ".popsection",
);

unsafe extern "C" {
    #[link_name = "stormglass_coverage"]
    safe static RUNTIME: Runtime;
}

/// The addresses of the counters. They are statics that all nodes share.
#[cfg(target_arch = "x86_64")]
pub(crate) fn counters() -> std::ops::Range<usize> {
    RUNTIME.counters_start..RUNTIME.counters_end
}

/// Forgets the counts that a new process has inherited.
pub(crate) fn reset() {
    RUNTIME.reset.inspect(|reset| reset());
}

/// Adds the counts to the profile, for a process that ends without `exit`.
pub(crate) fn write() {
    RUNTIME.write.map(|write| write());
}
