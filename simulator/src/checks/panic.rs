//! Catches panics of machines. They are findings: nothing is printed, and their places and messages
//! are kept.

use std::backtrace::Backtrace;
use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, resume_unwind};
use std::sync::Once;

use crate::checks::property::{Failure, NO_INTERNAL_PANIC, NO_PANIC, Violation};

/// The crates of Stormglass that work during a run: their folders in the repository, and their packages.
const OWN_CRATES: [(&str, &str); 16] = [
    ("simulator/history", "stormglass-history"),
    ("simulator/checkers", "stormglass-checkers"),
    ("simulator", "stormglass-simulator"),
    ("replay", "stormglass-replay"),
    ("programs", "stormglass-process"),
    ("linux/host", "stormglass-host"),
    ("linux/kernel", "stormglass-kernel"),
    ("linux/symbols", "stormglass-symbols"),
    ("programs/manifest", "stormglass-manifest"),
    ("protocols/conversations", "stormglass-conversations"),
    ("protocols/decoders", "stormglass-decoders"),
    ("protocols/http", "stormglass-http"),
    ("protocols/stores", "stormglass-stores"),
    ("web/flows", "stormglass-flows"),
    ("web/oracle", "stormglass-oracle"),
    ("web/outside", "stormglass-outside"),
];

/// The files of these crates that panic if a scenario calls them with wrong arguments.
const CHECKS_ARGUMENTS: [&str; 8] = [
    "scenario/closures.rs",
    "scenario/knob.rs",
    "scenario/tolerance.rs",
    "script/",
    "world/cluster.rs",
    "world/operations.rs",
    "history.rs",
    "node.rs",
];

thread_local! {
    static QUIET: Cell<bool> = const { Cell::new(false) };
    static LAST: RefCell<Option<(String, String)>> = const { RefCell::new(None) };
    /// The stack of the latest panic, while stacks are kept.
    static STACK: RefCell<Option<String>> = const { RefCell::new(None) };
}

static INSTALL: Once = Once::new();

/// Calls a function. If it panics, returns the place and the message.
pub fn caught(run: impl FnOnce()) -> Result<(), (String, String)> {
    caught_with_path(run).map_err(|(place, message)| (short(&place), message))
}

/// Like [`caught`], with the whole path of the place.
pub(crate) fn caught_with_path(run: impl FnOnce()) -> Result<(), (String, String)> {
    let _quiet = Quiet::new();
    catch_unwind(AssertUnwindSafe(run)).map_err(|_| LAST.take().unwrap_or_default())
}

/// The failure for a panic after `event` events. `place` has its whole path.
#[cold]
pub(crate) fn failure(place: &str, message: String, event: u64) -> Failure {
    let (property, detail) = match is_own(place, file!()) {
        true => (
            NO_INTERNAL_PANIC,
            format!(
                "a bug of Stormglass, not of the tested system; please report it with this seed: {message}"
            ),
        ),
        false => (NO_PANIC, message),
    };
    let violation = Violation::new(detail).because(short(place));
    Failure { property: property.to_owned(), violation, event }
}

/// True if a panic at this place is a bug of Stormglass. `this_file` shows where its source lies: in a
/// checkout, or in a folder for each package.
fn is_own(place: &str, this_file: &str) -> bool {
    let (place, this_file) = (place.replace('\\', "/"), this_file.replace('\\', "/"));
    let Some((krate, file)) = place.rsplit_once("/src/") else { return false };
    let checkout = this_file.strip_suffix("simulator/src/checks/panic.rs");
    let last = krate.rsplit('/').next().unwrap_or(krate);
    let without_version =
        last.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.' || c == '-');
    let is_of = |(folder, package): &(&str, &str)| {
        checkout.and_then(|root| krate.strip_prefix(root)) == Some(folder)
            || without_version == *package
    };
    OWN_CRATES.iter().any(is_of) && !CHECKS_ARGUMENTS.iter().any(|start| file.starts_with(start))
}

/// Makes a run, and returns the stack of the latest panic in it: the frames of the machine, from the innermost
/// to the outermost.
pub fn panic_stack(run: impl FnOnce()) -> Option<String> {
    STACK.replace(Some(String::new()));
    run();
    STACK.take().filter(|stack| !stack.is_empty())
}

/// The part of a backtrace between the panic itself and the simulator.
fn of_machine(backtrace: &str) -> String {
    // With debug information, functions are named without their module, but with the types of their run.
    let is_simulator = |line: &str| {
        ["stormglass_simulator::run", "stormglass_simulator::decisions"]
            .iter()
            .any(|part| line.contains(part))
    };
    let lines: Vec<_> = backtrace.lines().take_while(|line| !is_simulator(line)).collect();
    let begins = lines.iter().rposition(|line| line.contains("core::panicking::panic"));
    // The place of a function is on a line of its own.
    let begins = begins.map_or(0, |panic| panic + 1);
    let is_place = lines.get(begins).is_some_and(|line| line.trim_start().starts_with("at "));
    lines[begins + usize::from(is_place)..].join("\n")
}

/// Panics in the name of code that has panicked elsewhere, such as on another thread. The failure of the run
/// then has this place, a file with a line, and this message.
pub fn panic_at(place: &str, message: &str) -> ! {
    LAST.replace(Some((place.to_owned(), message.to_owned())));
    resume_unwind(Box::new(message.to_owned()))
}

/// Sets the hook that remembers panics. A forked process may be unable to, so its parent does it.
pub(crate) fn install() {
    INSTALL.call_once(|| {
        let usual = std::panic::take_hook();
        std::panic::set_hook(Box::new(
            move |info| {
                if QUIET.get() { remember(info) } else { usual(info) }
            },
        ));
    });
}

/// While it exists, panics on this thread are recorded and not printed. Other threads keep the
/// program's hook.
struct Quiet {
    outer: bool,
}

impl Quiet {
    fn new() -> Self {
        install();
        Quiet { outer: QUIET.replace(true) }
    }
}

impl Drop for Quiet {
    fn drop(&mut self) {
        QUIET.set(self.outer);
    }
}

fn remember(info: &PanicHookInfo<'_>) {
    let place = info
        .location()
        .map_or_else(String::new, |location| format!("{}:{}", location.file(), location.line()));
    let message = info.payload_as_str().unwrap_or("a panic without a message").to_owned();
    LAST.replace(Some((place, message)));
    STACK.with_borrow_mut(|stack| {
        if let Some(stack) = stack {
            *stack = of_machine(&Backtrace::force_capture().to_string());
        }
    });
}

/// The last two parts of a path: enough to find it, the same on every machine.
pub(crate) fn short(path: &str) -> String {
    let path = path.replace('\\', "/");
    let parts: Vec<_> = path.rsplitn(3, '/').take(2).collect();
    parts.into_iter().rev().collect::<Vec<_>>().join("/")
}

#[cfg(test)]
mod tests {
    use super::is_own;

    #[test]
    fn own_code_is_recognised_in_a_checkout_and_in_a_registry() {
        let checkout = "/home/stormglass/simulator/src/checks/panic.rs";
        let registry = "/registry/stormglass-simulator-0.1.0/src/checks/panic.rs";
        for (place, this_file, expected) in [
            ("/home/stormglass/linux/kernel/src/files/tree.rs:7:9", checkout, true),
            ("/home/stormglass/simulator/src/world/queue/mod.rs:51", checkout, true),
            ("/home/stormglass/simulator/src/world/cluster.rs:395", checkout, false),
            ("/home/stormglass/machine/raft/src/log.rs:7", checkout, false),
            ("/home/stormglass/simulator/history/src/isolation/cycle.rs:7", checkout, true),
            ("/registry/stormglass-checkers-0.1.0/src/log.rs:7", registry, true),
            ("simulator/src/main.rs:7", checkout, false),
            ("/registry/stormglass-kernel-0.1.0/src/kernel.rs:7:9", registry, true),
            ("vendor/stormglass-symbols/src/polls.rs:7:9", registry, true),
            ("/registry/stormglass-raft-0.1.0/src/log.rs:7", registry, false),
            ("programs/src/main.rs:7", registry, false),
            ("exit", registry, false),
        ] {
            assert_eq!(is_own(place, this_file), expected, "{place}");
        }
    }
}
