//! Checks of 100,000 and 1,000,000 transactions of ten clients, one in a hundred of unknown outcome.
//! The reported items are transactions.
//!
//! `from_a_file` also reads them. With `--include-ignored` it runs beside the command of
//! `cargo install adya --version 0.1.0 --no-default-features`.

#[path = "../tests/support/mod.rs"]
mod support;

use divan::counter::ItemsCount;
use divan::{AllocProfiler, Bencher};
use stormglass_history::isolation::{Level, Step, TransactionHistory, check};
use support::database::{Data, Database};
use support::rng::TestRng;
use support::script::add_call;

#[global_allocator]
static ALLOCATIONS: AllocProfiler = AllocProfiler::system();

fn main() {
    divan::main();
}

const LEVEL: Level = Level::StrictSerializable;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Case {
    ValidLists,
    ValidRegisters,
    /// Snapshot isolation: many small components.
    WriteSkew,
    OneHugeComponent,
}

const CASES: [Case; 4] =
    [Case::ValidLists, Case::ValidRegisters, Case::WriteSkew, Case::OneHugeComponent];

impl Case {
    fn history(self, size: usize) -> TransactionHistory {
        let simulated =
            |level, data| Database::large(level, data, size).history(&mut TestRng::new(1));
        match self {
            Case::ValidLists => simulated(LEVEL, Data::Lists),
            Case::ValidRegisters => simulated(LEVEL, Data::Registers),
            Case::WriteSkew => simulated(Level::SnapshotIsolation, Data::Lists),
            Case::OneHugeComponent => one_huge_component(size as u64),
        }
    }

    fn is_valid(self) -> bool {
        matches!(self, Case::ValidLists | Case::ValidRegisters)
    }
}

/// One component of all transactions, with only long cycles. They form layers of ten, and the last
/// layer precedes the first. Each misses or reads the appends of two in the next layer. The search
/// for a shortest cycle uses up its budget twice.
fn one_huge_component(size: u64) -> TransactionHistory {
    let mut history = TransactionHistory::new();
    for number in 0..size {
        let layer = number / 10;
        let first = (layer + 1) * 10 % size;
        let before = (layer * 10 + size - 10) % size;
        let pair = |first| [first + number % 10, first + (number + 1) % 10];
        let (mut steps, mut results) = (vec![Step::Append(number, 1)], Vec::new());
        if layer % 2 == 0 {
            steps.extend(pair(first).into_iter().chain(pair(before)).map(Step::Read));
            results = vec![vec![], vec![], vec![1], vec![1]];
        }
        add_call(&mut history, 0, steps, results);
    }
    history
}

#[divan::bench(args = CASES, consts = [100_000, 1_000_000], sample_count = 3)]
fn in_memory<const SIZE: usize>(bencher: Bencher, case: Case) {
    let history = case.history(SIZE);
    bencher.counter(ItemsCount::new(SIZE)).bench_local(|| {
        let anomalies = check(&history, LEVEL).expect("it can be judged");
        assert_eq!(anomalies.is_empty(), case.is_valid());
    });
}

mod from_a_file {
    use std::fs;
    use std::path::{Path, PathBuf};
    use std::process::{Command, Stdio};

    use divan::Bencher;
    use stormglass_history::isolation::{Data, Step, check, read};
    use stormglass_history::{Limits, Outcome};

    use super::{CASES, Case, LEVEL};

    /// The steps of a transaction in EDN, with the results of its reads.
    fn steps(case: Case, steps: &[Step], results: &[Vec<u64>]) -> String {
        let mut results = results.iter();
        let step = |step: &Step| match step {
            Step::Append(key, value) => format!("[:append {key} {value}]"),
            Step::Write(key, value) => format!("[:w {key} {value}]"),
            Step::Read(key) => match results.next().map(Vec::as_slice) {
                None | Some([]) => format!("[:r {key} nil]"),
                Some([value]) if case == Case::ValidRegisters => format!("[:r {key} {value}]"),
                Some(values) => format!("[:r {key} {values:?}]"),
            },
        };
        steps.iter().map(step).collect()
    }

    /// Writes 100,000 transactions in Elle's format.
    fn file(case: Case) -> PathBuf {
        let mut events = Vec::new();
        for call in case.history(100_000).calls() {
            let end = match &call.outcome {
                Outcome::Completed { at, result } => Some((*at, "ok", &result[..])),
                Outcome::Failed { at } => Some((*at, "fail", &[][..])),
                Outcome::Unknown { at } => at.map(|at| (at, "info", &[][..])),
            };
            for (at, kind, results) in [(call.invoked, "invoke", &[][..])].into_iter().chain(end) {
                let (index, process, value) =
                    (at.event, call.client.0, steps(case, &call.operation, results));
                events.push((index, format!("{{:index {index} :type :{kind} :process {process} :f :txn :value [{value}]}}\n")));
            }
        }
        events.sort_unstable();
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{case:?}.edn"));
        fs::write(&file, String::from_iter(events.into_iter().map(|(_, line)| line)))
            .expect("it is writable");
        file
    }

    #[divan::bench(args = CASES, sample_count = 3)]
    fn stormglass(bencher: Bencher, case: Case) {
        let file = file(case);
        let data = if case == Case::ValidRegisters { Data::Registers } else { Data::Lists };
        bencher.bench_local(|| {
            let text = fs::read_to_string(&file).expect("it was written");
            let history = read(&text, data, Limits::default()).expect("it is well-formed");
            let anomalies = check(&history, LEVEL).expect("it can be judged");
            assert_eq!(anomalies.is_empty(), case.is_valid());
        });
    }

    #[divan::bench(args = CASES, sample_count = 3, ignore)]
    fn adya(bencher: Bencher, case: Case) {
        let model = if case == Case::ValidRegisters { "rw-register" } else { "list-append" };
        let mut command = Command::new("adya");
        command.args(["check", "--model", model]).arg(file(case)).stdout(Stdio::null());
        bencher.bench_local(|| {
            let status = command.status().expect("`adya` is in the PATH");
            assert_eq!(status.code(), Some(if case.is_valid() { 0 } else { 1 }));
        });
    }
}
