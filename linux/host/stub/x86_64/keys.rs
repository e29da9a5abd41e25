//! Locks the program out of the simulator's memory, which a visited process maps with a protection key.

use core::arch::asm;
use core::arch::x86_64::__cpuid_count;
use core::sync::atomic::AtomicBool;
use core::sync::atomic::Ordering::Relaxed;

static HAS_KEYS: AtomicBool = AtomicBool::new(false);

/// Finds out whether Linux has enabled protection keys.
pub fn detect() {
    const OSPKE: u32 = 1 << 4;
    HAS_KEYS.store(__cpuid_count(0, 0).eax >= 7 && __cpuid_count(7, 0).ecx & OSPKE != 0, Relaxed);
}

/// Allows only the memory without a key, as Linux does in a new process and in a signal handler.
pub fn lock() {
    set_rights(0x5555_5554);
}

/// Allows the memory of all keys.
pub fn unlock() {
    set_rights(0);
}

fn set_rights(rights: u32) {
    if HAS_KEYS.load(Relaxed) {
        // SAFETY: The instruction is enabled, and the stub's own memory has no key.
        unsafe { asm!("wrpkru", in("eax") rights, in("ecx") 0, in("edx") 0, options(nostack)) };
    }
}
