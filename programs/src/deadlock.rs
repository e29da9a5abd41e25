//! Fails a node whose threads all wait for each other.

use stormglass_simulator::internal::DEADLOCK;
use stormglass_symbols::Panic;

use crate::running::Running;

/// Parts of the names of the functions in which an async runtime waits for work.
///
/// Only the stack tells an idle runtime from a lock: for the kernel, both are a wait for a futex.
const RUNTIMES: [&str; 3] = ["tokio::runtime::park", "futures_executor::", "futures_lite::"];

/// The failure of a node in which no thread can ever run again. `None` if it waits on purpose.
pub(crate) fn failure(running: &mut Running) -> Option<Panic> {
    if matches!(running, Running::Function(process) if is_idle(&process.stacks())) {
        return None;
    }
    let waits = running.kernel().describe_threads().join("; ");
    Some(Panic { place: DEADLOCK.to_owned(), message: format!("no thread can continue: {waits}") })
}

/// True if the first thread of a function only keeps it from exiting, or if no symbols tell.
fn is_idle(threads: &[(String, Vec<String>)]) -> bool {
    let stacks = || threads.iter().map(|(_, stack)| stack);
    let calls = |stack: &[String], name| stack.first().is_some_and(|called| called.contains(name));
    let is_in_runtime = |frame: &String| RUNTIMES.iter().any(|name| frame.contains(name));
    if stacks().all(Vec::is_empty) {
        return true;
    }
    // An optimised `thread::scope` also seems to call `park` itself.
    stacks().filter(|stack| calls(stack, "::mutex::") || calls(stack, "::rwlock::")).count() < 2
        && stacks().next().is_some_and(|it| calls(it, "::park") || it.iter().any(is_in_runtime))
}
