//! The form in which the message of a failed program quotes its last output: `exits [log: a] [log: b]`.
//!
//! A [`CaughtPanic`](stormglass_machine::CaughtPanic) and a stored log have one text for both parts. Only this module
//! knows how to separate them.

const OPENING: &str = "[log: ";

/// A printed line within a sentence.
pub fn quoted(line: &str) -> String {
    format!("{OPENING}{}]", line.trim_start())
}

/// The part of a message before its quotes.
pub fn without_quotes(message: &str) -> &str {
    message.split_once(&format!(" {OPENING}")).map_or(message, |(text, _)| text)
}

/// A message without its last quote, if that has this line.
pub fn strip_quote<'m>(message: &'m str, line: &str) -> Option<&'m str> {
    message.strip_suffix(&quoted(line)).map(str::trim_end)
}
