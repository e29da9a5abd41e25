use std::io::Write as _;

/// Prints a line past the capture of tests. Ignores errors: the reader may be gone.
pub(crate) fn say_now(line: &str) {
    // Not by a macro, whose output the test harness holds back until the test ends. In one write, since other
    // processes share the stream.
    let _ = std::io::stderr().write_all(format!("{line}\n").as_bytes());
}
