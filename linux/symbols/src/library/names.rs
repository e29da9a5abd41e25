//! Names of hosts. The resolver of the C library would keep its files and its state for all nodes.

use std::ffi::{CStr, CString};
use std::net::IpAddr;
use std::ptr::null;

use libc::{addrinfo, c_char, c_int};
use stormglass_kernel::internal::O_LOOKUP;

use crate::fibers::fiber::Fiber;
use crate::library::define::symbols;
use crate::library::fast::call;
use crate::node::access::{ask, with};
use crate::system::real::real;

/// The addresses of a host that a program asks for by name, as texts.
fn addresses_of(name: &CStr, family: c_int) -> Vec<CString> {
    let Ok(name) = name.to_str() else { return Vec::new() };
    let text = |address: IpAddr| match family == libc::AF_INET6 && address.is_loopback() {
        true => "::1".to_owned(),
        false => address.to_string(),
    };
    let addresses = ask(|kernel| kernel.look_up_all(name));
    addresses.iter().filter_map(|address| CString::new(text(*address)).ok()).collect()
}

/// Opens `/etc/hosts` as the resolver of an executable does, and so meets the faults of lookups. False if the
/// lookup fails for now.
fn reaches_resolver(name: &CStr) -> bool {
    if name.to_str().is_ok_and(|name| name.ends_with("localhost") || name.parse::<IpAddr>().is_ok())
    {
        return true;
    }
    // SAFETY: the path is a C string, and the descriptor is new.
    unsafe {
        let file = call(libc::SYS_open, [c"/etc/hosts".as_ptr() as u64, O_LOOKUP as u64]);
        if file >= 0 {
            call(libc::SYS_close, [file as u64]);
        }
        file != -i64::from(libc::EAGAIN)
    }
}

symbols! {
    fn getaddrinfo(
        name: *const c_char,
        service: *const c_char,
        hints: *const addrinfo,
        found: *mut *mut addrinfo,
    ) -> c_int {
        let convert = real!(getaddrinfo as fn(*const c_char, *const c_char, *const addrinfo, *mut *mut addrinfo) -> c_int);
        with(|state| state.resolvers.insert(Fiber::thread_id()));
        // SAFETY: the caller's. Hints consist of numbers and pointers.
        unsafe {
            let mut hints = hints.as_ref().copied().unwrap_or_else(|| std::mem::zeroed());
            let name = (!name.is_null()).then(|| CStr::from_ptr(name));
            let takes_names = hints.ai_flags & libc::AI_NUMERICHOST == 0;
            if takes_names && !name.is_none_or(reaches_resolver) {
                return libc::EAI_AGAIN;
            }
            let addresses = name.filter(|_| takes_names).map_or(Vec::new(), |name| addresses_of(name, hints.ai_family));
            let hosts = addresses.iter().map(|it| Some(&**it)).chain(addresses.is_empty().then_some(name));
            // The C library only converts the texts. For several addresses it would examine the network.
            hints.ai_flags = hints.ai_flags & !libc::AI_ADDRCONFIG | libc::AI_NUMERICHOST;
            if name.is_none() && hints.ai_family == libc::AF_UNSPEC {
                hints.ai_family = libc::AF_INET;
            }
            let kinds = match (hints.ai_socktype, hints.ai_protocol) {
                (0, 0) => &[libc::SOCK_STREAM, libc::SOCK_DGRAM][..],
                _ => &[hints.ai_socktype],
            };
            let (mut end, mut error) = (found, 0);
            for (host, kind) in hosts.flat_map(|host| kinds.iter().map(move |kind| (host, kind))) {
                let hints = addrinfo { ai_socktype: *kind, ..hints };
                match convert(host.map_or(null(), CStr::as_ptr), service, &hints, end) {
                    0 => end = &raw mut (**end).ai_next,
                    failed => error = failed,
                }
            }
            if end == found { error } else { 0 }
        }
    }
}
