//! Mutants, and the text of a file that contains all of its mutants.

use std::ops::Range;
use std::path::PathBuf;

use serde::Serialize;

/// A small change of the code.
#[derive(Serialize)]
pub struct Mutant {
    /// The number that turns it on. Outer mutants have lower numbers than those within their code.
    pub id: usize,
    /// Relative to the package.
    pub file: PathBuf,
    pub line: usize,
    pub function: String,
    /// The original code, on one line.
    pub code: String,
    /// The change in words.
    pub change: String,
    #[serde(skip)]
    pub function_lines: Range<usize>,
    #[serde(skip)]
    pub edit: Edit,
}

/// Text around an expression or a statement. [`SWITCH`] in it is true if the mutant is on.
///
/// Where possible, the code evaluates the switch only if the mutant would change its result. So a run without
/// mutants finds those that cannot make a difference.
#[derive(Default)]
pub struct Edit {
    /// The bytes of the code.
    pub range: Range<usize>,
    pub before: &'static str,
    /// The bytes of an operator, which becomes this text.
    pub operator: Option<(Range<usize>, &'static str)>,
    pub after: String,
}

const SWITCH: &str = "ON";

impl Mutant {
    pub fn mentions(&self, text: &str) -> bool {
        self.file.to_string_lossy().contains(text)
            || self.function.contains(text)
            || self.code.contains(text)
    }
}

/// The parts of edits that meet at one position, in their order there.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    After,
    Operator,
    Before,
}

/// The text of a file with these mutants, and the bytes of each in it. Line numbers stay the same.
pub fn with_mutants(source: &str, mutants: &[&Mutant]) -> (String, Vec<Range<usize>>) {
    let mut parts = Vec::new();
    for (place, Mutant { edit, .. }) in mutants.iter().enumerate() {
        let Range { start, end } = edit.range;
        parts.push((start..start, Part::Before, place, edit.before));
        parts.push((end..end, Part::After, place, &edit.after));
        parts.extend(
            edit.operator.clone().map(|(range, text)| (range, Part::Operator, place, text)),
        );
    }
    parts.sort_by_key(|(range, part, place, _)| {
        (range.start, *part, if *part == Part::After { mutants.len() - place } else { *place })
    });
    let (mut text, mut ranges, mut copied) = (String::new(), vec![0..0; mutants.len()], 0);
    for (replaced, part, place, new) in parts {
        text.push_str(&source[copied..replaced.start]);
        copied = replaced.end;
        if part == Part::Before {
            ranges[place].start = text.len();
        }
        let switch = format!("crate::stormglass_mutants::is_on({})", mutants[place].id);
        text.push_str(&new.replace(SWITCH, &switch));
        text.extend(source[replaced].matches('\n'));
        ranges[place].end = text.len();
    }
    (text + &source[copied..], ranges)
}
