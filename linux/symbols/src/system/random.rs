//! `std::random_device` of libstdc++, which asks the processor by `RDSEED` or `RDRAND`. Linux cannot report these.
//!
//! A definition of the same name would not do: linkers export it only if the test itself links libstdc++.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;

/// Lets the device take its numbers from `getrandom`, in this process.
///
/// # Safety
///
/// No other thread uses a device.
pub(crate) unsafe fn replace_device() -> io::Result<()> {
    // SAFETY: the name ends with a zero byte.
    let function =
        unsafe { libc::dlsym(libc::RTLD_DEFAULT, c"_ZNSt13random_device9_M_getvalEv".as_ptr()) };
    if function.is_null() {
        return Ok(());
    }
    // mov rax, next_value; jmp rax
    let code = [&[0x48, 0xb8][..], &(next_value as *const () as u64).to_le_bytes(), &[0xff, 0xe0]];
    File::options()
        .write(true)
        .open("/proc/self/mem")?
        .write_all_at(&code.concat(), function as u64)
}

/// Stands for `std::random_device::_M_getval`.
extern "C-unwind" fn next_value() -> u32 {
    let mut value = 0_u32;
    // SAFETY: the value has four bytes. So few are never cut short.
    unsafe { libc::getrandom((&raw mut value).cast(), 4, 0) };
    value
}
