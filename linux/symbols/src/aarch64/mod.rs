//! ARM64, where only executables run. Functions switch between their calls and those of the simulator by syscall user
//! dispatch, which Linux lacks there. So this folder replaces those that run them.

mod library;
pub(crate) mod process;

use stormglass_kernel::Errno;
use stormglass_kernel::calls::Sysno;

/// Makes a system call.
///
/// # Safety
///
/// As for the call.
pub(crate) unsafe fn on_linux<const N: usize>(call: Sysno, given: [u64; N]) -> Result<u64, Errno> {
    let [a, b, c, d, e, f] = std::array::from_fn(|nth| given.get(nth).copied().unwrap_or(0));
    // SAFETY: the caller's.
    match unsafe { libc::syscall(call.id().into(), a, b, c, d, e, f) } {
        -1 => Err(Errno(std::io::Error::last_os_error().raw_os_error().unwrap_or(0))),
        value => Ok(value as u64),
    }
}

/// True if this computer can report system calls, which functions need.
pub fn simulates_direct_calls() -> bool {
    false
}

/// Does nothing, since the trap of the counter costs a switch between processes nothing here.
pub fn trap_counter() {}

/// Calls `work` once. Only processes that run functions are rewound.
pub fn repeat(work: &mut dyn FnMut() -> bool) {
    work();
}

/// Returns the function, since no node has statics of its own.
pub fn import<F>(function: &std::sync::Arc<F>) -> &F {
    function
}

/// Leaves the value as it is, for the same reason.
pub fn export<T>(_: &mut T) {}

/// Returns the future, since no node has tasks.
pub fn main_task<F: Future>(
    future: std::pin::Pin<&mut F>,
    _: crate::internal::MainOrder,
) -> impl Future<Output = F::Output> {
    future
}

/// False, since no node has tasks.
pub fn knows_tokio() -> bool {
    false
}
