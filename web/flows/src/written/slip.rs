//! Mistakes in written flows, and the names in braces that are probably one.

use std::fmt;

/// One further letter makes another word of a shorter name, as in `id` and `ids`.
const SHORTEST_MISSPELLED: usize = 4;

/// The reason why a written flow is refused. It names the step and the fix, but not the file.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Slip {
    /// The position of its step among all written ones.
    pub step: Option<usize>,
    /// The keys that lead from that step to the mistake.
    pub keys: Vec<String>,
    problem: String,
}

impl Slip {
    pub(super) fn at(keys: &[&str], problem: impl Into<String>) -> Slip {
        let keys = keys.iter().map(|key| (*key).to_owned()).collect();
        Slip { step: None, keys, problem: problem.into() }
    }

    pub(super) fn in_step(self, position: usize, request: &str) -> Slip {
        let problem = format!("step {} ({}): {}", position + 1, request.trim(), self.problem);
        Slip { step: Some(position), problem, ..self }
    }
}

impl fmt::Display for Slip {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str(&self.problem)
    }
}

impl std::error::Error for Slip {}

/// True if a text in braces differs from a name only by spaces, capitals or one typing error.
pub(super) fn resembles(written: &str, name: &str) -> bool {
    let (written, name) = (written.trim().to_lowercase(), name.to_lowercase());
    written == name
        || name.len() >= SHORTEST_MISSPELLED
            && written.len().abs_diff(name.len()) <= 1
            && strsim::osa_distance(&written, &name) == 1
}
