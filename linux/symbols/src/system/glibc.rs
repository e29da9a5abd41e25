//! The threads of glibc: their descriptors and their local storage.

use std::sync::atomic::{AtomicBool, AtomicIsize, AtomicU32, AtomicUsize, Ordering};

use libc::pthread_t;
use stormglass_kernel::calls::Sysno;

use crate::system::linux::{PAGE, on_linux};
use crate::system::real::find_pthread_create;

/// Position of the tid in glibc's descriptor of a thread.
const TID: usize = 0x2d0;
/// Set in the tid of a fiber's descriptor. The tid names the owner of a lock, and so must differ from all real ones.
pub(crate) const TID_MARK: u32 = 1 << 29;

/// True if programs may write the base of the segment FS. Otherwise the kernel has to do it.
pub(crate) static WRITES_BASE: AtomicBool = AtomicBool::new(false);

/// Distance from the thread-local storage to the area of `rseq(2)`, or 0.
pub(crate) static RSEQ: AtomicIsize = AtomicIsize::new(0);

/// Position of the word in the descriptor that Linux clears at the end of the thread. Older versions of glibc take the tid.
static END: AtomicUsize = AtomicUsize::new(TID);

/// Examines the processor and the C library. Called before `main` begins.
pub(crate) fn prepare() -> Result<(), String> {
    // Otherwise each forked process would look it up.
    find_pthread_create();
    // SAFETY: the functions have no preconditions. The symbol is such a number, and the descriptor is larger.
    unsafe {
        WRITES_BASE.store(libc::getauxval(libc::AT_HWCAP2) & FSGSBASE != 0, Ordering::Relaxed);
        let offset = libc::dlsym(libc::RTLD_DEFAULT, c"__rseq_offset".as_ptr()).cast::<isize>();
        RSEQ.store(offset.as_ref().map_or(0, |offset| *offset), Ordering::Relaxed);
        let mut end = 0_usize;
        if on_linux(Sysno::prctl, [libc::PR_GET_TID_ADDRESS as u64, &raw mut end as u64]).is_ok() {
            END.store(end.wrapping_sub(libc::pthread_self() as usize), Ordering::Relaxed);
        }
        let tid = tid_of(libc::pthread_self()).load(Ordering::Relaxed);
        let is_known =
            on_linux(Sysno::gettid, []) == Ok(tid.into()) && END.load(Ordering::Relaxed) < PAGE;
        is_known
            .then_some(())
            .ok_or_else(|| "this version of glibc has threads of an unknown form".to_owned())
    }
}

/// Ends the use of `rseq(2)` by the calling thread. Linux may kill a thread that restores an earlier content of its area.
pub(crate) fn unregister_rseq() {
    const UNREGISTER: u64 = 1;
    const SIGNATURE: u64 = 0x5305_3053;
    const LEAST_SIZE: u32 = 32;
    let area = local_storage().wrapping_add_signed(RSEQ.load(Ordering::Relaxed));
    // SAFETY: the symbol is such a number. glibc then asks Linux for the number of the processor.
    unsafe {
        if let Some(size) =
            libc::dlsym(libc::RTLD_DEFAULT, c"__rseq_size".as_ptr()).cast::<u32>().as_ref()
        {
            let size = LEAST_SIZE.max(*size).into();
            let _ = on_linux(Sysno::rseq, [area as u64, size, UNREGISTER, SIGNATURE]);
        }
    }
}

/// The word in the descriptor of a thread that has its tid.
///
/// # Safety
///
/// The descriptor outlives the reference.
pub(crate) unsafe fn tid_of<'a>(thread: pthread_t) -> &'a AtomicU32 {
    // SAFETY: the caller's.
    unsafe { AtomicU32::from_ptr((thread as usize + TID) as *mut u32) }
}

/// The word in the descriptor of a thread that is 0 after its end. Other threads join it on this futex.
///
/// # Safety
///
/// The descriptor outlives the reference.
pub(crate) unsafe fn end_of<'a>(thread: pthread_t) -> &'a AtomicU32 {
    // SAFETY: the caller's.
    unsafe { AtomicU32::from_ptr((thread as usize + END.load(Ordering::Relaxed)) as *mut u32) }
}

/// Bit of `AT_HWCAP2`: the instructions for segment bases are enabled.
const FSGSBASE: u64 = 1 << 1;

/// Address of the thread-local storage.
pub(crate) fn local_storage() -> usize {
    let address;
    // SAFETY: the first word of the thread-local storage is its own address, by the ABI of x86-64.
    unsafe { std::arch::asm!("mov {}, fs:[0]", out(reg) address, options(nostack, readonly)) };
    address
}
