//! The requests of the tracer of Python. Each is a call of `prctl` that the simulator answers without its kernel.

/// The option of `prctl`. The request and up to four arguments follow it.
pub const OPTION: u64 = 0x5347_0100;

/// Takes names of symbols with a space after each, an array for their addresses, and a byte that becomes 1 when passes count.
pub const START: u64 = 0;
/// Takes a file, a line, its function, and a file of a package in the standard library. Returns the key of the line's
/// place, or 0 if it is no place. Line 0 stands for any line of the file.
pub const DECLARE: u64 = 1;
/// Takes the key of a place. Returns [`RETIRED`], [`COUNTED`] or [`PREEMPTED`].
pub const PASS: u64 = 2;
/// Returns at the end of the thread's preemption.
pub const WAIT: u64 = 3;
/// Ends the call of the tracer that the simulator has made, and does not return.
pub const RETURN: u64 = 4;
/// Says that a thread has another trace function.
pub const DISPLACED: u64 = 5;
/// Says that the interpreter cannot be traced.
pub const UNSUPPORTED: u64 = 6;

/// No further pass of the place matters.
pub const RETIRED: u64 = 0;
pub const COUNTED: u64 = 1;
/// The thread must release the GIL, and [`WAIT`].
pub const PREEMPTED: u64 = 2;
