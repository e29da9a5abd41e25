//! The numbers and names of the signals that stop a node.

use stormglass_host::signal_name;

pub(crate) const SIGTERM: i32 = 15;
const SIGRTMIN: i32 = 34;
pub(crate) const SIGRTMAX: i32 = 64;

/// The number of a signal such as `SIGINT`, `int`, `2` or `SIGRTMIN+3`.
pub fn signal_named(name: &str) -> Option<i32> {
    let name = name.to_ascii_uppercase();
    let long = format!("SIG{}", name.trim_start_matches("SIG"));
    (1..=SIGRTMAX).find(|&signal| {
        name == signal.to_string()
            || [signal_name(signal), format!("SIGRTMIN+{}", signal - SIGRTMIN)].contains(&long)
    })
}
