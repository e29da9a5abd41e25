//! The vDSO: functions of Linux that read the real clocks without a system call.

use std::ffi::CStr;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;

const FUNCTIONS: [(&CStr, i64); 6] = [
    (c"__vdso_clock_gettime", libc::SYS_clock_gettime),
    (c"__vdso_clock_getres", libc::SYS_clock_getres),
    (c"__vdso_gettimeofday", libc::SYS_gettimeofday),
    (c"__vdso_time", libc::SYS_time),
    (c"__vdso_getcpu", libc::SYS_getcpu),
    (c"__vdso_getrandom", libc::SYS_getrandom),
];

/// Lets each function make its system call, in this process.
///
/// # Safety
///
/// No other thread is in one of them.
pub(crate) unsafe fn disable() -> io::Result<()> {
    // SAFETY: the name ends with a zero byte, and nothing is loaded.
    let vdso =
        unsafe { libc::dlopen(c"linux-vdso.so.1".as_ptr(), libc::RTLD_LAZY | libc::RTLD_NOLOAD) };
    if vdso.is_null() {
        return Ok(());
    }
    let memory = File::options().write(true).open("/proc/self/mem")?;
    for (name, number) in FUNCTIONS {
        // SAFETY: as above.
        let function = unsafe { libc::dlsym(vdso, name.as_ptr()) };
        if !function.is_null() {
            let [low, high, ..] = number.to_le_bytes();
            // mov eax, number; syscall; ret
            memory.write_all_at(&[0xb8, low, high, 0, 0, 0x0f, 0x05, 0xc3], function as u64)?;
        }
    }
    Ok(())
}
