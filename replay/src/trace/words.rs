//! Text for values, times and effects.

use std::fmt::{self, Write};
use std::time::Duration;

use stormglass_machine::{Effect, Kind as _, Time};

use crate::log::name::{EffectName, Sort};
use crate::text::escape::shown;
use crate::trace::steps::name_of;
use crate::trace::untyped::Untyped;

/// Maximum number of characters for a value.
pub(super) const LONGEST: usize = 2_000;
/// Maximum number of characters for a value in a summary. Of longer ones only the kind is printed.
const BRIEF: usize = 48;

/// Text that takes a limited number of characters.
struct Bounded {
    text: String,
    left: usize,
}

impl Write for Bounded {
    fn write_str(&mut self, more: &str) -> fmt::Result {
        for letter in more.chars() {
            self.left = self.left.checked_sub(1).ok_or(fmt::Error)?;
            self.text.push(letter);
        }
        Ok(())
    }
}

/// The first characters of a text, at most this many.
fn bounded(value: fmt::Arguments<'_>, most: usize) -> String {
    let mut out = Bounded { text: String::new(), left: most };
    if out.write_fmt(value).is_err() {
        out.text.push('…');
    }
    shown(&out.text)
}

/// `Debug` form of a value. `Vote(Vote { term: 1 })` becomes `Vote { term: 1 }`.
pub(super) fn in_full(value: &dyn fmt::Debug) -> String {
    let text = bounded(format_args!("{value:?}"), LONGEST);
    match text.split_once('(') {
        Some((outer, inner)) if inner.starts_with(outer) && inner.ends_with("})") => {
            inner[..inner.len() - 1].to_owned()
        }
        _ => text,
    }
}

/// Text that already is for people, within the same limit.
pub(super) fn as_it_is(text: &str) -> String {
    bounded(format_args!("{text}"), LONGEST)
}

/// A value in few words. A long value is reduced to its kind, or to its beginning if it has none.
pub(super) fn briefly(value: &dyn fmt::Debug, kind: &str) -> String {
    let text = in_full(value);
    match text.char_indices().nth(BRIEF) {
        None => text,
        Some(_) if !kind.is_empty() => format!("{kind} {{…}}"),
        Some((cut, _)) => format!("{}…", up_to_a_word(&text[..cut])),
    }
}

/// Removes the last word, which may be incomplete.
fn up_to_a_word(text: &str) -> &str {
    match text.rfind([' ', ',']) {
        Some(end) if end >= text.len() / 2 => text[..end].trim_end_matches([' ', ',']),
        _ => text,
    }
}

/// Effects in few words. Equal messages to several nodes are one part.
pub(super) fn summary(effects: &[Effect<Untyped<'_>>]) -> Vec<String> {
    let mut parts: Vec<String> = Vec::new();
    let mut sent = String::new();
    for effect in effects {
        let part = match effect {
            Effect::Send { to, message } => {
                let message = briefly(message, message.kind());
                match parts.last_mut().filter(|_| message == sent) {
                    Some(last) => {
                        let _ = write!(last, ", {to}");
                    }
                    None => parts.push(format!("sends {message} to {to}")),
                }
                sent = message;
                continue;
            }
            Effect::Write(record) => format!("writes {}", briefly(record, "")),
            Effect::Checkpoint(record) => format!("checkpoints {}", briefly(record, "")),
            Effect::Respond { response, .. } => format!("answers {}", briefly(response, "")),
            Effect::SetTimer { .. } | Effect::CancelTimer { .. } | Effect::Flush => {
                effect_in_full(effect)
            }
        };
        parts.push(part);
        sent.clear();
    }
    parts
}

/// The sorts and kinds of effects. Equal neighbours are listed once.
pub(super) fn kinds(effects: &[Effect<Untyped<'_>>]) -> Vec<(Sort, String)> {
    let named = effects.iter().map(|effect| {
        let EffectName { sort, kind, .. } = name_of(effect);
        (sort, kind)
    });
    let mut kinds: Vec<_> = named.collect();
    kinds.dedup();
    kinds
}

pub(super) fn effect_in_full(effect: &Effect<Untyped<'_>>) -> String {
    match effect {
        Effect::Send { to, message } => format!("sends {} to {to}", in_full(message)),
        Effect::SetTimer { timer, after } => {
            format!("sets {} in {}", in_full(timer), span(*after))
        }
        Effect::CancelTimer { timer } => format!("cancels {}", in_full(timer)),
        Effect::Write(record) => format!("writes {}", in_full(record)),
        Effect::Checkpoint(record) => format!("checkpoints {}", in_full(record)),
        Effect::Flush => "flushes".to_owned(),
        Effect::Respond { response, .. } => format!("answers {}", in_full(response)),
    }
}

/// The time in seconds, to the microsecond, at a fixed width.
pub(crate) fn clock(now: Time) -> String {
    let micros = now.as_nanos() / 1_000 % 1_000_000;
    let seconds = now.as_nanos() / 1_000_000_000;
    match micros % 1_000 {
        0 => format!("{seconds:>4}.{:03}    s", micros / 1_000),
        _ => format!("{seconds:>4}.{micros:06} s"),
    }
}

pub(crate) fn span(span: Duration) -> String {
    format!("{span:?}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug)]
    #[expect(dead_code, reason = "only printed")]
    enum Message {
        Vote(Vote),
        Pair(u8, u8),
    }

    #[derive(Debug)]
    #[expect(dead_code, reason = "only printed")]
    struct Vote {
        term: u64,
    }

    impl Vote {
        fn of(term: u64) -> Message {
            Message::Vote(Vote { term })
        }
    }

    #[test]
    fn a_variant_with_the_name_of_its_value_is_printed_once() {
        assert_eq!(in_full(&Vote::of(1)), "Vote { term: 1 }");
        assert_eq!(in_full(&Message::Pair(1, 2)), "Pair(1, 2)");
        assert_eq!(in_full(&7), "7");
    }

    #[test]
    fn long_values_are_shortened_to_their_kind_or_first_words() {
        let long = [1_234_567_u64; 9];
        assert_eq!(briefly(&long, "Append"), "Append {…}");
        assert_eq!(briefly(&long, ""), "[1234567, 1234567, 1234567, 1234567, 1234567…");
        assert_eq!(briefly(&[1], "Append"), "[1]");
        assert_eq!(briefly(&"x".repeat(100), "").chars().count(), BRIEF + 1);
    }

    #[test]
    fn printed_values_have_a_maximum_length() {
        let printed = in_full(&vec![7_u8; 1_000_000]);
        assert_eq!(printed.chars().count(), LONGEST + 1);
    }

    #[test]
    fn times_are_printed_to_the_microsecond_at_a_fixed_width() {
        let times = [0, 1_250_000_000, 733_333_333, 12_000_001_000].map(Time::from_nanos);
        assert_eq!(
            times.map(clock),
            ["   0.000    s", "   1.250    s", "   0.733333 s", "  12.000001 s"]
        );
    }
}
