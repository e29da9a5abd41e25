//! Signals that end a command: Ctrl-C, SIGTERM and SIGHUP.

use std::process::ExitCode;

use crate::exit::Exit;
use crate::interrupt::Interrupt;

/// Raises the interrupt at each of these signals. A signal that the process inherited as ignored,
/// for example from `nohup`, stays ignored.
///
/// If no handler can be installed, a signal ends the process at once.
#[cfg(unix)]
pub(crate) fn listen(interrupt: &'static Interrupt) {
    use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
    use signal_hook::iterator::Signals;

    let ignored = ignored();
    let handled = [SIGINT, SIGTERM, SIGHUP].into_iter().filter(|signal| !ignored.contains(signal));
    if let Ok(mut signals) = Signals::new(handled) {
        std::thread::spawn(move || {
            for signal in signals.forever() {
                if interrupt.is_last(signal) {
                    end_by(signal);
                }
            }
        });
    }
}

/// Raises the interrupt at Ctrl-C.
#[cfg(not(unix))]
pub(crate) fn listen(interrupt: &'static Interrupt) {
    let _ = ctrlc::set_handler(|| interrupt.raise());
}

/// Ends this process together with its parent, if `STORMGLASS_PARENT` has the ID of that.
///
/// The packages for test runners set it, since a killed runner cannot end its children. Further descendants inherit
/// the variable, but have other parents.
#[cfg(unix)]
#[expect(clippy::disallowed_methods, reason = "it waits for another process")]
pub(crate) fn follow_parent() {
    let parent = std::env::var("STORMGLASS_PARENT").ok().and_then(|id| id.parse().ok());
    let is_child = move || parent == Some(std::os::unix::process::parent_id());
    if is_child() {
        std::thread::spawn(move || {
            while is_child() {
                std::thread::sleep(std::time::Duration::from_millis(200));
            }
            end_by(signal_hook::consts::SIGHUP)
        });
    }
}

/// Signals that this process ignores. Only Linux reports them.
#[cfg(unix)]
fn ignored() -> Vec<i32> {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or_default();
    (1..=64).filter(|signal| mask >> (signal - 1) & 1 == 1).collect()
}

/// Ends the process in the way that shells expect of this signal. A shell ends a loop only if the
/// command in it died of SIGINT, and reports 130 then; for other signals the exit code is 128 plus
/// their number.
#[cfg(unix)]
fn end_by(signal: i32) -> ! {
    if signal == signal_hook::consts::SIGINT {
        // Returns only if it fails.
        let _ = signal_hook::low_level::emulate_default_handler(signal);
    }
    std::process::exit(128 + signal)
}

/// Exit code of the process for that of its command. If a signal ended the command, the process
/// dies of the same signal. A command that found a failure keeps exit code 1, except after Ctrl-C
/// at a terminal, which is also meant for a loop around the command.
pub(crate) fn exit(interrupt: &Interrupt, code: u8) -> ExitCode {
    #[cfg(unix)]
    if let Some(signal) = interrupt.signal() {
        use std::io::IsTerminal;
        let at_terminal = signal == signal_hook::consts::SIGINT && std::io::stderr().is_terminal();
        if code == Exit::Interrupted.code() || at_terminal {
            end_by(signal);
        }
    }
    ExitCode::from(code)
}
