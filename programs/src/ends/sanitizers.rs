//! The verdict on the report of a sanitizer.

use stormglass_decoders::sanitizers::Report;

use super::{ALLOWED, Ends};
use crate::output::{gist, with_output};
use crate::running::file_name;

/// Number of lines that a failure shows of a report.
const FIRST_LINES: usize = 20;

/// Parts of the frames that belong to the runtime of a sanitizer.
const OF_RUNTIME: [&str; 6] =
    ["libsanitizer/", "compiler-rt/", "san.so", "libclang_rt.", "__interceptor_", "  runtime."];

/// The function of a frame: `#0 0x55 in serve a.c:3`, the same without the address, or Go's `main.serve()`.
fn function_of(line: &str) -> Option<&str> {
    let Some(frame) = line.trim().strip_prefix('#') else {
        return line.strip_prefix("  ")?.strip_suffix("()").map(file_name);
    };
    let function =
        frame.split_whitespace().skip(1).find(|word| !word.starts_with("0x") && *word != "in")?;
    function.split(['(', '<']).next().filter(|name| !name.is_empty())
}

/// Tells one bug from another: its function, or else its line or its program.
fn place_of(Report { kind, program, text, .. }: &Report) -> String {
    let mut lines = text.lines().filter(|line| !OF_RUNTIME.iter().any(|part| line.contains(part)));
    let line = text.split_once(": runtime error: ").map(|(line, _)| line);
    format!(
        "{kind} in {}",
        lines.find_map(function_of).unwrap_or(file_name(line.unwrap_or(program)))
    )
}

impl Ends {
    /// False if the report fails the run.
    #[cold]
    pub(crate) fn tolerate_report(&mut self, report: &Report) -> bool {
        let lines =
            Vec::from_iter(report.text.lines().filter(|line| !line.is_empty()).take(FIRST_LINES));
        if self.rules.allows_sanitizer_reports {
            self.count(place_of(report), ALLOWED, gist(lines[0]));
        } else {
            let message = format!(
                "a sanitizer has found a bug in {}: {}",
                file_name(&report.program),
                lines[0]
            );
            let hint =
                format!("{} only counts its reports.", self.rules.flag("allow_sanitizer_reports"));
            self.fail_with(
                place_of(report),
                &with_output(&message, &lines[1..].join("\n"), FIRST_LINES),
                "",
                hint,
            );
        }
        !self.has_failed
    }
}
