//! The error of a preparation.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The reason why the nodes cannot be prepared or started.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unprepared {
    /// The name of the node that is to blame, if there is one.
    pub host: Option<String>,
    /// The message, which already names that node.
    pub problem: String,
    /// The system calls that have led to the problem, if the scenario shows calls.
    pub calls: Vec<String>,
}

impl Unprepared {
    /// A problem that continues a sentence about a node: `is not ready`.
    pub(crate) fn of(host: String, problem: impl fmt::Display) -> Self {
        Unprepared { problem: format!("{host} {problem}"), host: Some(host), calls: Vec::new() }
    }

    /// Blames a node for the problem.
    pub(crate) fn in_node(self, host: String) -> Self {
        Unprepared { problem: format!("{host}: {}", self.problem), host: Some(host), ..self }
    }
}

impl From<String> for Unprepared {
    fn from(problem: String) -> Self {
        Unprepared { host: None, problem, calls: Vec::new() }
    }
}

impl fmt::Display for Unprepared {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.problem)?;
        if !self.calls.is_empty() {
            write!(out, "\nThe system calls:\n{}", self.calls.join("\n"))?;
        }
        Ok(())
    }
}
