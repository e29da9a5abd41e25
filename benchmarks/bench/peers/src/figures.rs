//! Cost of a system.

use crate::program::{Program, Run};
use crate::valgrind;

/// Figures of a system.
pub struct Figures<'p> {
    /// Program of the system.
    pub program: &'p Program,
    runs: Vec<Run>,
    /// Allocations per message.
    pub allocations: Option<f64>,
    /// Instructions per message.
    pub instructions: Option<f64>,
}

/// The median run by cost per message.
pub struct Median {
    /// Delivered messages, or events for raft.
    pub delivered: u64,
    /// Completed operations of clients.
    pub operations: u64,
    /// CPU time in seconds.
    pub cpu_s: f64,
}

impl Median {
    /// Operations per second of CPU time, if there were any.
    pub fn operations_per_s(&self) -> Option<f64> {
        (self.operations > 0).then(|| self.operations as f64 / self.cpu_s)
    }

    /// CPU time of a message, in nanoseconds.
    pub fn ns_per_message(&self) -> f64 {
        self.cpu_s * 1e9 / self.delivered as f64
    }

    /// Messages per second of CPU time.
    pub fn messages_per_s(&self) -> f64 {
        self.delivered as f64 / self.cpu_s
    }
}

impl<'p> Figures<'p> {
    /// Figures without measurements.
    pub fn new(program: &'p Program) -> Self {
        Figures { program, runs: Vec::new(), allocations: None, instructions: None }
    }

    /// Times one run of this size, or of the system's default size.
    pub fn take_time(&mut self, size: Option<u64>) -> Result<(), String> {
        let size = size.unwrap_or(self.program.system.size);
        self.runs.push(self.program.run(size, &[])?);
        Ok(())
    }

    /// The median run; the cheaper one of two in the middle.
    ///
    /// # Panics
    ///
    /// If there was no timed run.
    pub fn median(&self) -> Median {
        median(&self.runs)
    }

    /// Counts allocations per message, from the difference between a short and a long run.
    pub fn count_allocations(&mut self) -> Result<(), String> {
        let Some([short, long]) = self.program.system.counted else { return Ok(()) };
        let count = |size| self.program.run(size, &["--allocations"]);
        let (short, long) = (count(short)?, count(long)?);
        self.allocations = per_message([&short, &long], [short.allocations, long.allocations]);
        Ok(())
    }

    /// Counts instructions per message, from the difference between a short and a long run.
    pub fn count_instructions(&mut self) -> Result<(), String> {
        let Some([short, long]) = self.program.system.counted else { return Ok(()) };
        let count = |size| valgrind::run(self.program.command_line(size));
        let ((short, few), (long, more)) = (count(short)?, count(long)?);
        let (short, long) = (self.program.parse(&short)?, self.program.parse(&long)?);
        self.instructions = per_message([&short, &long], [few, more]);
        Ok(())
    }
}

fn median(runs: &[Run]) -> Median {
    let mut runs: Vec<_> = runs.iter().collect();
    // Cross products compare the quotients exactly.
    let product = |run: &Run, other: &Run| u128::from(run.cpu_ns) * u128::from(other.delivered);
    runs.sort_by(|one, other| product(one, other).cmp(&product(other, one)));
    let middle = runs[(runs.len() - 1) / 2];
    let Run { delivered, operations, cpu_ns, .. } = *middle;
    Median { delivered, operations, cpu_s: cpu_ns as f64 / 1e9 }
}

/// Cost of each additional message; none if the long run had no more messages than the short one.
fn per_message(runs: [&Run; 2], counts: [u64; 2]) -> Option<f64> {
    let [short, long] = runs.map(|run| run.delivered);
    let messages = long.checked_sub(short).filter(|messages| *messages > 0)?;
    // The difference may be negative: some systems allocate only at the start, and not always as
    // much.
    Some((counts[1] as f64 - counts[0] as f64) / messages as f64)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(delivered: u64, cpu_ns: u64) -> Run {
        Run { delivered, operations: 0, cpu_ns, allocations: 0 }
    }

    #[test]
    fn the_median_is_by_cost_per_message() {
        let expensive = run(10, 3_000);
        let runs = [expensive, run(100, 5_000), run(1_000, 7_000)];
        assert_eq!(median(&runs).delivered, 100);
        assert_eq!(median(&runs[..2]).delivered, 100);
        assert_eq!(median(&runs[..1]).ns_per_message(), 300.0);
    }

    #[test]
    fn the_cost_of_the_start_is_not_counted() {
        assert_eq!(per_message([&run(100, 0), &run(300, 0)], [1_050, 1_450]), Some(2.0));
        assert_eq!(per_message([&run(100, 0), &run(100, 0)], [1_050, 1_450]), None);
    }
}
