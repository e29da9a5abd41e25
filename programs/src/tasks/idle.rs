//! Recognises the threads of tokio that only wait for work.

/// True if a stack has only functions of the runtime.
pub(crate) fn is_idle(stack: &[String]) -> bool {
    !stack.is_empty() && stack.iter().all(|frame| is_of_runtime(frame))
}

/// True for a function in which a thread of tokio may wait for work.
fn is_of_runtime(frame: &str) -> bool {
    let crates = ["tokio::", "mio::", "parking_lot", "lock_api::", "std::"];
    // With line tables alone, only its file tells the crate of an inlined function.
    let files = [" at tokio-", " at mio-", " at parking_lot", " at lock_api-"];
    crates.iter().any(|name| frame.trim_start_matches('<').starts_with(name))
        || files.iter().any(|file| frame.contains(file))
}
