//! Names of hosts.

use std::ffi::CStr;
use std::ptr::null_mut;

use libc::{addrinfo, c_char, c_int, sockaddr_in};
use stormglass_kernel::resolve;

use crate::calls::symbols;
use crate::process::{is_simulated, with};

/// An entry of the list that `getaddrinfo` returns, with its address. One allocation.
#[repr(C)]
struct Entry {
    info: addrinfo,
    address: sockaddr_in,
}

/// The addresses of a name, one for each type of socket.
///
/// # Safety
///
/// As `getaddrinfo(3)`.
unsafe fn look_up(
    name: *const c_char,
    service: *const c_char,
    hints: *const addrinfo,
) -> Result<*mut addrinfo, c_int> {
    // SAFETY: the caller's.
    let text = |text: *const c_char| unsafe {
        (!text.is_null()).then(|| CStr::from_ptr(text).to_str()).transpose()
    };
    let name = text(name).map_err(|_| libc::EAI_NONAME)?;
    let service = text(service).map_err(|_| libc::EAI_SERVICE)?.unwrap_or("0");
    let port: u16 = service.parse().map_err(|_| libc::EAI_SERVICE)?;
    // SAFETY: the caller's.
    let (family, kind, flags) = match unsafe { hints.as_ref() } {
        Some(hints) => (hints.ai_family, hints.ai_socktype, hints.ai_flags),
        None => (libc::AF_UNSPEC, 0, 0),
    };
    let name = name.unwrap_or(if flags & libc::AI_PASSIVE != 0 { "0.0.0.0" } else { "localhost" });
    if !matches!(family, libc::AF_UNSPEC | libc::AF_INET) {
        return Err(libc::EAI_FAMILY);
    }
    let ip = resolve(name).ok_or(libc::EAI_NONAME)?;
    let all = [(libc::SOCK_STREAM, libc::IPPROTO_TCP), (libc::SOCK_DGRAM, libc::IPPROTO_UDP)];
    let mut next = null_mut();
    for (ai_socktype, ai_protocol) in all.into_iter().rev() {
        if kind != 0 && kind != ai_socktype {
            continue;
        }
        let address = sockaddr_in {
            sin_family: libc::AF_INET as u16,
            sin_port: port.to_be(),
            sin_addr: libc::in_addr { s_addr: ip.to_bits().to_be() },
            sin_zero: [0; 8],
        };
        let info = addrinfo {
            ai_flags: 0,
            ai_family: libc::AF_INET,
            ai_socktype,
            ai_protocol,
            ai_addrlen: size_of::<sockaddr_in>() as u32,
            ai_addr: null_mut(),
            ai_canonname: null_mut(),
            ai_next: next,
        };
        let entry = Box::into_raw(Box::new(Entry { info, address }));
        // SAFETY: the entry has just been created.
        next = unsafe {
            (*entry).info.ai_addr = (&raw mut (*entry).address).cast();
            entry.cast()
        };
    }
    Ok(next)
}

symbols! {
    fn getaddrinfo(
        name: *const c_char,
        service: *const c_char,
        hints: *const addrinfo,
        found: *mut *mut addrinfo,
    ) -> c_int, if is_simulated() => {
        // SAFETY: the caller's.
        match unsafe { look_up(name, service, hints) } {
            Ok(list) => {
                // SAFETY: the program passes room for it.
                unsafe { found.write(list) };
                0
            }
            Err(error) => error,
        }
    }

    fn freeaddrinfo(list: *mut addrinfo) -> (), if is_simulated() => {
        let mut list = list;
        while !list.is_null() {
            // SAFETY: a simulated thread has it from the function above, which makes entries of boxes.
            list = unsafe { Box::from_raw(list.cast::<Entry>()) }.info.ai_next;
        }
    }

    fn gethostname(to: *mut c_char, length: usize) -> c_int, if is_simulated() => {
        let name = with(|state| format!("node-{}\0", state.kernel.node().0)).unwrap_or_default();
        let fits = name.len().min(length);
        // SAFETY: the program passes a buffer of this length.
        unsafe { name.as_ptr().copy_to_nonoverlapping(to.cast(), fits) };
        0
    }
}
