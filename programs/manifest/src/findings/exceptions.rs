//! Reads the exceptions that an application prints.

use stormglass_decoders::stacks::Caller;

/// Reads `File "FILE", line LINE, in FUNCTION`.
fn frame_of_python(text: &str) -> Option<Caller> {
    let (file, rest) = text.trim().strip_prefix("File \"")?.split_once("\", line ")?;
    let (line, function) = rest.split_once(", in ")?;
    let (function, file) = (function.to_owned(), file.to_owned());
    Some(Caller { function, file, line: line.parse().ok()?, column: None })
}

/// Reads a frame of JavaScript or Java.
fn frame_after_at(text: &str) -> Option<Caller> {
    let caller = Caller::read(text.trim().strip_prefix("at ")?)?;
    if caller.column.is_some() { Some(caller) } else { Caller::of_java(text) }
}

fn is_indented(line: &&String) -> bool {
    line.starts_with("  ") || line.starts_with('\t')
}

/// The message of the exception among some lines, and its stack from the innermost frame on.
///
/// Python prints the causes of an exception before it, and the other runtimes after it.
pub(super) fn among(lines: &[String]) -> Option<(&str, Vec<Caller>)> {
    if let Some(last) = lines.iter().rposition(|it| frame_of_python(it).is_some()) {
        let stack = lines[..=last].iter().rev().take_while(is_indented);
        let message = lines[last..].iter().find(|it| !is_indented(it))?;
        return Some((message, stack.filter_map(|it| frame_of_python(it)).collect()));
    }
    let first = lines.iter().position(|it| frame_after_at(it).is_some())?;
    let stack = lines[first..].iter().take_while(|it| it.trim_start().starts_with("at "));
    let message = lines[..first].iter().rfind(|it| !is_indented(it))?;
    Some((message, stack.filter_map(|it| frame_after_at(it)).collect()))
}
