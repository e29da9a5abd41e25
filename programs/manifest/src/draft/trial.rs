//! Runs a draft once without faults, to show what it still lacks.

use std::path::Path;

use stormglass_simulator::Scenario as _;

use crate::{Error, Manifest};

/// Returns the failure and the gaps of the fault-free run, and nothing only if that run passes. The later commands
/// find the results of its preparation in the cache.
///
/// # Errors
///
/// If the manifest is invalid, or if a node does not start.
pub fn try_out(file: &Path) -> Result<Vec<String>, Error> {
    let scenario = Manifest::open(file)?.scenario()?;
    let Some(baseline) = scenario.hooks().baseline() else {
        let problem = "all nodes start, but the run without faults has no result";
        return Ok(vec![format!("{problem}; try `stormglass run {} --seed 0`", file.display())]);
    };
    let failure = baseline.outcome.failure.iter();
    let failure =
        failure.map(|it| format!("VIOLATED: {}: {}", it.signature(), it.violation.detail));
    Ok(failure.chain(baseline.warnings.iter().chain(&baseline.hints).cloned()).collect())
}
