//! Selection of rows, and the effort for each.

use crate::progress::Progress;

/// Selected rows, and the effort for each.
pub struct Choice {
    /// Texts of which a row's name must contain one; empty selects all rows.
    pub only: Vec<String>,
    /// Number of rounds.
    pub rounds: u32,
    /// Count instructions, if valgrind is installed.
    pub instructions: bool,
    /// Prints the current work.
    pub progress: Progress,
}

impl Choice {
    /// True if the row is selected.
    pub fn takes(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|part| name.contains(part.as_str()))
    }
}
