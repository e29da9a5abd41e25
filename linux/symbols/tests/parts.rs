//! Private parts of the library.

use stormglass_symbols::tested::{BLOCK, Block, GROUP, Segment, frames};

#[test]
fn a_stack_begins_with_the_called_function_even_if_the_caller_is_inlined() {
    let lock = "std::sync::poison::mutex::Mutex<T>::lock";
    let backtrace = |caller: &str| {
        let functions = [
            "stormglass_symbols::node::access::inspect",
            "syscall",
            "<std::sys::sync::mutex::futex::Mutex>::lock_contended",
            lock,
            caller,
            "core::ops::function::FnOnce::call_once{{vtable.shim}}",
            "<std::sys::thread::unix::Thread>::new::thread_start",
        ];
        (0..)
            .zip(functions)
            .map(|(at, function)| format!("{at:4}: {function}\n"))
            .collect::<String>()
    };
    assert_eq!(frames(&backtrace("bank::pay")), [lock, "bank::pay"]);
    assert_eq!(frames(&backtrace("std::sys::backtrace::__rust_begin_short_backtrace")), [lock]);
    assert_eq!(frames(&backtrace("stormglass_process::executable::run")), [lock]);
}

#[test]
fn only_long_runs_of_zeros_are_segments_of_their_own() {
    let runs = [(1, 2), (0, GROUP - 1), (1, 1), (0, GROUP), (1, 1), (0, 1)];
    let blocks = runs.into_iter().flat_map(|(value, count)| vec![Block([value; 8]); count]);
    let parts = Segment::divide(BLOCK, Vec::from_iter(blocks).leak());
    let parts = Vec::from_iter(parts.iter().map(|it| (it.start / BLOCK, it.new.len(), it.is_zero)));
    assert_eq!(parts, [(1, 10, false), (11, 8, true), (19, 2, false)]);
}
