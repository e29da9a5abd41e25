//! The states that crashes leave. Each has a program that it breaks, and a repaired one.

mod damage;
mod maps;
mod syncs;
mod writes;

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use stormglass_machine::{FaultSwitch, NodeId};
use stormglass_process::faults::{
    CUT_FILE, EARLY_LENGTH, EARLY_PAGE, EMPTY_DISK, FLIPPED_BIT, OVERTAKEN_NAME, OVERTAKEN_WRITE,
    SCATTERED_WRITE, SLOW_SYNC, UNWRITTEN_PAGES,
};
use stormglass_process::{CrashModel, Programs};
use stormglass_simulator::{Faults, Settings};

use crate::{each_seed, sleep};

const PAGE: usize = 4096;
const CRASHES: Faults = Faults { crash: true, lose_unflushed: true, sites: true, ..Faults::NONE };
const ERRORS: Faults = Faults { failing_flush: true, ..CRASHES };
/// The message of a program that finds a state that it excludes.
const BROKEN: &str = "the files are inconsistent";

/// A number that a program has announced to others. It outlives crashes.
type Announced = Arc<AtomicU64>;

type Main = dyn Fn(&Announced) -> io::Result<()> + Send + Sync;

#[derive(Clone)]
struct Test {
    program: Arc<Main>,
    faults: Faults,
    model: CrashModel,
    switches: Vec<FaultSwitch>,
    /// The folder whose files may be damaged.
    damaged: &'static str,
}

impl Test {
    fn of(program: impl Fn(&Announced) -> io::Result<()> + Send + Sync + 'static) -> Test {
        let program = Arc::new(program);
        Test {
            program,
            faults: CRASHES,
            model: CrashModel::Ext4,
            switches: Vec::new(),
            damaged: "/tmp",
        }
    }

    fn under(self, faults: Faults) -> Test {
        Test { faults, ..self }
    }

    fn on_posix(self) -> Test {
        Test { model: CrashModel::Posix, ..self }
    }

    /// The first of so many seeds that fails.
    fn first_failure(&self, seeds: u64) -> Option<u64> {
        let (announced, program) = (Announced::default(), self.program.clone());
        let main = move |_| {
            let (announced, program) = (announced.clone(), program.clone());
            async move { program(&announced).unwrap() }
        };
        let (storm, calm) = (Duration::from_secs(3), Duration::from_millis(100));
        let settings = Settings { faults: self.faults.clone(), storm, calm, ..Settings::default() };
        let programs = Programs::new("crashes", 1, main)
            .crash_model(self.model)
            .damage_files(NodeId(0), self.damaged)
            .settings(settings);
        let programs = self.switches.iter().copied().fold(programs, Programs::switch);
        let failures = each_seed(&programs, seeds, |world, seed| world.search(seed).failure);
        let (seed, failure) =
            (0..).zip(failures).find_map(|(seed, failure)| Some((seed, failure?)))?;
        assert!(failure.violation.detail.contains(BROKEN), "seed {seed}: {failure:?}");
        println!("seed {seed} fails");
        Some(seed)
    }

    /// Asserts that a seed breaks it. Returns that seed.
    #[track_caller]
    fn breaks(&self) -> u64 {
        self.first_failure(500).expect("no seed breaks the program")
    }

    /// Asserts that it breaks, and that the same seeds pass with these switches.
    #[track_caller]
    fn breaks_unless(&self, switches: &[FaultSwitch]) -> u64 {
        let seed = self.breaks();
        Test { switches: switches.to_vec(), ..self.clone() }.survives(seed);
        seed
    }

    /// Asserts that the seeds up to this one pass, and some more.
    #[track_caller]
    fn survives(&self, seed: u64) {
        assert_eq!(self.first_failure(seed + 30), None);
    }
}

fn sync_folder(path: &str) -> io::Result<()> {
    File::open(path)?.sync_all()
}

fn sync_if(is_safe: bool, file: &File) -> io::Result<()> {
    if is_safe { file.sync_all() } else { Ok(()) }
}

fn open() -> io::Result<File> {
    OpenOptions::new().read(true).write(true).create(true).truncate(false).open("f")
}

/// Replaces the file `f` safely.
fn replace(content: &[u8]) -> io::Result<()> {
    let mut file = File::create("next")?;
    file.write_all(content).and_then(|()| file.sync_all())?;
    fs::rename("next", "f").and_then(|()| sync_folder("."))
}

/// Announces a number once the step is over, and pauses.
fn announce(announced: &Announced, number: u64) {
    sleep(1);
    announced.store(number, Relaxed);
    sleep(200);
}

/// The number in the file `f`, which must be at least the announced one.
fn recover(announced: &Announced) -> io::Result<u64> {
    let number = fs::read("f").map_or(0, |bytes| u64::from_le_bytes(bytes.try_into().unwrap()));
    assert!(number >= announced.load(Relaxed), "{BROKEN}");
    if number == 0 {
        replace(&[0; 8])?;
    }
    Ok(number)
}
