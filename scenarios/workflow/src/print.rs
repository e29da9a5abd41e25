//! Text for violations and for the descriptions of nodes.

use stormglass_workflow::SnapshotOf;

use super::example::Example;

/// Implements `Debug` with the listed fields only, to leave out the planted bug and the process.
macro_rules! debug_fields {
    ($name:ident { $($field:ident),* }) => {
        impl std::fmt::Debug for $name {
            fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                formatter
                    .debug_struct(stringify!($name))
                    $(.field(stringify!($field), &self.$field))*
                    .finish()
            }
        }
    };
}

pub(super) use debug_fields;

/// A number with its noun: `1 input`, `2 inputs`.
pub fn counted(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// The queues of a worker: `[2 inputs, 1 completion]`, or `[]`.
pub fn queued((inputs, completions): (usize, usize)) -> String {
    let queues = [(inputs, "input"), (completions, "completion")].into_iter();
    let filled = queues.filter(|(length, _)| *length > 0);
    let filled: Vec<_> = filled.map(|(length, noun)| counted(length, noun)).collect();
    format!("[{}]", filled.join(", "))
}

/// The fields that differ between two states: `balance: 3 → 2; next_id: 1 → 2`.
pub fn changes<E: Example>(before: &SnapshotOf<E>, after: &SnapshotOf<E>) -> String {
    let [before, after] = [before, after].map(E::describe);
    let pairs = fields(&before).into_iter().zip(fields(&after));
    let changed = pairs.filter(|(old, new)| old != new).map(|(old, new)| {
        format!("{old} → {}", new.split_once(": ").map_or(new, |(_, value)| value))
    });
    changed.collect::<Vec<_>>().join("; ")
}

/// Splits a printed struct or map into its fields.
fn fields(text: &str) -> Vec<&str> {
    let inner = text.split_once('{').and_then(|(_, rest)| rest.strip_suffix('}'));
    let mut depth = 0;
    let is_separator = |letter| {
        match letter {
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            _ => {}
        }
        letter == ',' && depth == 0
    };
    inner.unwrap_or(text).split(is_separator).map(str::trim).collect()
}
