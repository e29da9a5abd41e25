//! Options of sockets.

use std::time::Duration;

use libc::{IPPROTO_IP, IPPROTO_TCP, SOL_SOCKET, c_int};
use stormglass_kernel::{Errno, Result};

use crate::calls::ask;

/// Second numbers of the two timeouts, which `rustix` uses.
const SO_RCVTIMEO_NEW: c_int = 66;
const SO_SNDTIMEO_NEW: c_int = 67;

/// Switches that have no effect here, and that a program can read back.
const SWITCHES: [(c_int, c_int); 5] = [
    (SOL_SOCKET, libc::SO_BROADCAST),
    (SOL_SOCKET, libc::SO_KEEPALIVE),
    (SOL_SOCKET, libc::SO_REUSEADDR),
    (SOL_SOCKET, libc::SO_REUSEPORT),
    (IPPROTO_TCP, libc::TCP_NODELAY),
];

/// The same for numbers, with their defaults on Linux.
const NUMBERS: [((c_int, c_int), c_int); 5] = [
    ((IPPROTO_IP, libc::IP_TTL), 64),
    ((IPPROTO_TCP, libc::TCP_KEEPCNT), 9),
    ((IPPROTO_TCP, libc::TCP_KEEPIDLE), 7_200),
    ((IPPROTO_TCP, libc::TCP_KEEPINTVL), 75),
    ((IPPROTO_TCP, libc::TCP_USER_TIMEOUT), 0),
];

fn default_of(option: (c_int, c_int)) -> Option<c_int> {
    NUMBERS.iter().find(|(known, _)| *known == option).map(|(_, default)| *default)
}

/// Keeps the value of one of these options.
fn keep(descriptor: c_int, option: (c_int, c_int), value: &[u8]) -> Result<()> {
    let is_switch = SWITCHES.contains(&option);
    if !is_switch && default_of(option).is_none() {
        return Ok(());
    }
    let number = c_int::from_ne_bytes(*value.first_chunk().ok_or(Errno::EINVAL)?);
    let number = if is_switch { c_int::from(number != 0) } else { number };
    ask(|kernel| kernel.set_option(descriptor, option, number))
}

/// Options that hold a duration.
fn timeout_of(level: c_int, name: c_int) -> Option<bool> {
    match (level, name) {
        (libc::SOL_SOCKET, libc::SO_RCVTIMEO | SO_RCVTIMEO_NEW) => Some(true),
        (libc::SOL_SOCKET, libc::SO_SNDTIMEO | SO_SNDTIMEO_NEW) => Some(false),
        _ => None,
    }
}

/// Reads an option, and returns its size. Unknown ones are 0.
pub(crate) fn get_option(
    descriptor: c_int,
    level: c_int,
    name: c_int,
    value: &mut [u8],
) -> Result<usize> {
    if let Some(is_reading) = timeout_of(level, name) {
        let timeout = ask(|kernel| kernel.timeout(descriptor, is_reading)).unwrap_or_default();
        let (seconds, micros) = (timeout.as_secs(), u64::from(timeout.subsec_micros()));
        let value = value.get_mut(..16).ok_or(Errno::EINVAL)?;
        value[..8].copy_from_slice(&seconds.to_ne_bytes());
        value[8..].copy_from_slice(&micros.to_ne_bytes());
        return Ok(16);
    }
    let number = match (level, name) {
        (libc::SOL_SOCKET, libc::SO_ERROR) => {
            ask(|kernel| kernel.take_error(descriptor))?.map_or(0, |error| error.0)
        }
        (libc::SOL_SOCKET, libc::SO_TYPE) => {
            ask(|kernel| match kernel.is_datagrams(descriptor)? {
                true => Ok(libc::SOCK_DGRAM),
                false => Ok(libc::SOCK_STREAM),
            })?
        }
        (libc::SOL_SOCKET, libc::SO_SNDBUF | libc::SO_RCVBUF) => 212_992,
        option => {
            ask(|kernel| kernel.option(descriptor, option))?.or(default_of(option)).unwrap_or(0)
        }
    };
    let value = value.get_mut(..4).ok_or(Errno::EINVAL)?;
    value.copy_from_slice(&number.to_ne_bytes());
    Ok(4)
}

/// Sets an option. Most change nothing here.
pub(crate) fn set_option(descriptor: c_int, level: c_int, name: c_int, value: &[u8]) -> Result<()> {
    let Some(is_reading) = timeout_of(level, name) else {
        return keep(descriptor, (level, name), value);
    };
    let number = |at: usize| {
        let bytes = value.get(at..).and_then(|rest| rest.first_chunk()).ok_or(Errno::EINVAL)?;
        Ok(u64::from_ne_bytes(*bytes))
    };
    let timeout = Duration::from_secs(number(0)?).saturating_add(Duration::from_micros(number(8)?));
    let timeout = Some(timeout).filter(|timeout| !timeout.is_zero());
    ask(|kernel| kernel.set_timeout(descriptor, is_reading, timeout))
}
