//! The functions that read and change environment variables.

use std::ffi::{CStr, c_char, c_int};
use std::ptr::null_mut;

use crate::library::define::symbols;
use crate::library::fast::with_errno;
use crate::memory::environment::{Environment, leak, name_of};
use crate::node::access::with;
use crate::system::real::real;

/// Changes the variable with a name, as `setenv` does.
fn change(name: &[u8], work: impl FnOnce(&mut Environment)) -> c_int {
    if name.is_empty() || name.contains(&b'=') {
        return with_errno(-i64::from(libc::EINVAL)) as c_int;
    }
    with(|state| {
        work(&mut state.environment);
        state.environment.show();
    });
    0
}

/// # Safety
///
/// The text is null, or ends with a zero byte.
unsafe fn bytes<'a>(text: *const c_char) -> &'a [u8] {
    // SAFETY: the caller's.
    if text.is_null() { &[] } else { unsafe { CStr::from_ptr(text) }.to_bytes() }
}

/// Lets OpenSSL, BoringSSL and aws-lc ignore `RDRAND` and `RDSEED`, which Linux cannot report. They read this
/// variable in their constructors, so the whole real process has it.
const NO_RANDOM_INSTRUCTIONS: (&CStr, &CStr) =
    (c"OPENSSL_ia32cap", c"~0x4000000000000000:~0x40000");

/// Reads a variable: see `getenv(3)`.
///
/// # Safety
///
/// As for the function of the C library.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn getenv(asked: *const c_char) -> *mut c_char {
    // SAFETY: the caller's.
    let name = unsafe { bytes(asked) };
    let own = with(|state| {
        let place = state.environment.position(name);
        place.map_or(null_mut(), |place| {
            state.environment.variables[place].wrapping_add(name.len() + 1)
        })
    });
    let value = own.unwrap_or_else(|| {
        let get = real!(getenv as fn(*const c_char) -> *mut c_char);
        // SAFETY: the caller's.
        unsafe { get(asked) }
    });
    let (special, default) = NO_RANDOM_INSTRUCTIONS;
    if value.is_null() && name == special.to_bytes() { default.as_ptr().cast_mut() } else { value }
}

symbols! {
    fn setenv(name: *const c_char, value: *const c_char, replaces: c_int) -> c_int {
        // SAFETY: the caller's.
        let (name, value) = unsafe { (bytes(name), bytes(value)) };
        change(name, |environment| {
            if replaces != 0 || environment.position(name).is_none() {
                environment.set(name, Some(leak(&[name, b"=", value].concat())));
            }
        })
    }

    fn unsetenv(name: *const c_char) -> c_int {
        // SAFETY: the caller's.
        let name = unsafe { bytes(name) };
        change(name, |environment| environment.set(name, None))
    }

    fn putenv(text: *mut c_char) -> c_int {
        // SAFETY: the caller's.
        let variable = unsafe { bytes(text) };
        let name = name_of(variable);
        change(name, |environment| environment.set(name, (name != variable).then_some(text)))
    }

    fn clearenv() -> c_int {
        change(b"all", |environment| environment.variables = vec![null_mut()])
    }
}
