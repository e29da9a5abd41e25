//! Random programs under the faults of the page cache. A [`Model`] judges each state that a power failure can leave.

mod model;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::time::Duration;

use stormglass_kernel::calls::{Map, Memory, Outcome, Sysno};
use stormglass_kernel::faults::*;
use stormglass_kernel::files::{Change, Files, Ino, O_CREAT, O_RDONLY, O_RDWR};
use stormglass_kernel::{Action, CrashModel, DiskCall, Errno, Kernel, ThreadId};
use stormglass_machine::internal::Point;
use stormglass_machine::{NodeId, Rng, Time};

use self::model::{Durable, Model, Oldest, PAGE, PAGES, State};
use super::{at, empty, rename};

const PATHS: [&str; 3] = ["/a/x", "/a/y", "/b/x"];
const POSITIONS: [usize; 9] = [0, 100, 512, 700, 1024, 2000, PAGE, PAGE + 100, PAGE + 1024];
const STEPS: u32 = 25;
/// The time between two steps for the disk, so that some changes expire.
const AGEING: Duration = Duration::from_secs(2);

fn families() -> BTreeSet<&'static str> {
    let late = [LATE_WRITE, TORN_WRITE, LATE_NAME, OVERTAKEN_WRITE, OVERTAKEN_NAME, EARLY_LENGTH];
    let plain = late.into_iter().chain([FAILING_SYNC, UNWRITTEN_PAGES]).map(|it| it.name());
    plain.chain([SCATTERED_WRITE, EARLY_PAGE, SLOW_SYNC].map(|it| it.name())).collect()
}

struct Faults {
    rng: Rng,
    allowed: BTreeSet<&'static str>,
    /// The calls of the program and their faults.
    story: Vec<String>,
}

impl Faults {
    fn fires(&mut self, point: &Point) -> Option<[u64; 4]> {
        // Few runs ask for this one.
        let one_in = if point.description == UNWRITTEN_PAGES.name() { 1 } else { 3 };
        (self.allowed.contains(point.description) && self.rng.below(one_in) == 0).then(|| {
            self.story.push(point.description.to_owned());
            [self.rng.within(1..=254); 4]
        })
    }
}

/// An address space in which each address is a position in the node's memory file.
struct Identical;

impl Memory for Identical {
    fn read(&mut self, _: u64, _: &mut [u8]) -> Result<(), Errno> {
        Err(Errno::EFAULT)
    }

    fn write(&mut self, _: u64, _: &[u8]) -> Result<(), Errno> {
        Err(Errno::EFAULT)
    }

    fn map(&mut self, map: &Map<'_>) -> Result<u64, Errno> {
        Ok(map.offset)
    }

    fn change(&mut self, _: Sysno, _: [u64; 6]) -> Result<u64, Errno> {
        Err(Errno::EINVAL)
    }
}

struct Node {
    kernel: Kernel,
    crash_model: CrashModel,
    /// It is also judged by the age of its changes. That would hide the other differences between two models.
    ages: bool,
    faults: Faults,
    model: Model,
    /// The files after the last flush, and after each later record.
    disks: Vec<Files>,
    unflushed: Vec<Change>,
    /// The syncs of files that have not returned, each with its descriptor.
    syncs: BTreeMap<ThreadId, (i32, Ino, Oldest)>,
    /// The byte of the last write.
    byte: u8,
}

fn boot(disk: &Files, model: CrashModel) -> Kernel {
    let kernel = Kernel::new(NodeId(0), 1, Rng::new(0, "kernel", 0)).with_files(disk.clone());
    kernel.with_disk_errors(vec![DiskCall::Sync]).with_crash_model(model)
}

fn state_of(files: &Files) -> State {
    let mut state = State::default();
    for path in PATHS {
        if let Ok(stat) = files.stat(at(path), false) {
            state.names.insert(path, stat.inode);
            state.contents.insert(stat.inode, files.load(at(path)).unwrap());
        }
    }
    state
}

impl Node {
    /// Makes a random call.
    fn call(&mut self, rng: &mut Rng) {
        let (path, other) = (*rng.pick(&PATHS), *rng.pick(&PATHS));
        let (start, count) = (*rng.pick(&POSITIONS), *rng.pick(&[10, 512, 600, 3000]));
        let Node { kernel, model, byte, .. } = self;
        let open = kernel.open_file(at(path), O_RDWR | O_CREAT, 0o644).unwrap();
        let inode = kernel.file(open, |files, file| files.fstat(file)).unwrap().inode;
        *byte += 1;
        let data = vec![*byte; count];
        let text = match rng.below(20) {
            _ if !model.names.contains_key(path) => {
                model.rename(inode, None, Some(path));
                "is created".to_owned()
            }
            0 => {
                kernel.files(|files| files.unlink(at(path))).unwrap();
                model.rename(inode, Some(path), None);
                "is removed".to_owned()
            }
            1..=2 if other != path => {
                kernel.files(|files| rename(files, path, other)).unwrap();
                model.rename(inode, Some(path), Some(other));
                format!("becomes {other}")
            }
            3..=4 => {
                kernel.file(open, |files, file| files.ftruncate(file, start as i64)).unwrap();
                model.resize(inode, start);
                format!("gets the length {start}")
            }
            5..=6 => {
                let folder = kernel.open_file(at(&path[..2]), O_RDONLY, 0).unwrap();
                kernel.sync_file(folder).unwrap();
                model.sync_folder(&path[..2]);
                "has its folder synced".to_owned()
            }
            7..=10 => {
                self.syncs.insert(kernel.create_thread(), (open, inode, model.begin_sync(inode)));
                "begins a sync".to_owned()
            }
            11..=12 if start + count <= model.content(inode).len() => {
                store(kernel, open, start, &data);
                model.map(inode);
                model.write(inode, start, &data);
                format!("gets {count} times {byte} at {start}, through a map")
            }
            _ => {
                kernel.file(open, |files, file| files.pwrite(file, &data, start as i64)).unwrap();
                model.write(inode, start, &data);
                format!("gets {count} times {byte} at {start}")
            }
        };
        self.faults.story.push(format!("{path} ({inode:?}) {text}"));
        self.run_syncs();
    }

    fn run_syncs(&mut self) {
        loop {
            while let Some(thread) = self.kernel.next_runnable() {
                let (open, inode, covered) = self.syncs[&thread];
                let fsync = Sysno::fsync.id() as u64;
                let outcome = self.kernel.call(thread, fsync, &[open as u64; 6], &mut Identical);
                match outcome {
                    Outcome::Waits => continue,
                    Outcome::Returned(0) => self.model.end_sync(inode, covered),
                    _ => self.model.fail_sync(inode),
                }
                self.syncs.remove(&thread);
                self.faults.story.push(format!("the sync of {inode:?} ends: {outcome:?}"));
            }
            if !self.kernel.decide_call(&mut |point| self.faults.fires(point)) {
                return;
            }
        }
    }

    fn record(&mut self, change: &Change) -> &Files {
        let mut disk = self.disks.last().unwrap().clone();
        disk.restore(change);
        self.disks.push(disk);
        self.unflushed.push(change.clone());
        self.disks.last().unwrap()
    }

    fn flush(&mut self) {
        self.disks.drain(..self.disks.len() - 1);
        self.unflushed.clear();
    }

    /// Judges the power failures at a time without a further step.
    fn lose_power_at(&mut self, now: Duration) -> Result<(), String> {
        self.kernel.set_disk_time(now, false);
        let (recent, written) = self.kernel.written_back(0);
        let old = self.unflushed.len().saturating_sub(recent);
        let (mut disk, durable) = (self.disks[old].clone(), self.model.durable_at(now));
        written.iter().for_each(|change| disk.restore(change));
        let judge = |disk: &Files| {
            self.model.judge(&state_of(disk), &durable).map_err(|it| format!("{it}, at {now:?}"))
        };
        judge(&disk)?;
        self.unflushed[old..].iter().try_for_each(|change| {
            disk.restore(change);
            judge(&disk)
        })
    }

    /// Judges a power failure at each record of a step, and after the step. Only then its syncs count.
    fn end_step(&mut self, before: &Durable) -> Result<(), String> {
        self.kernel.write_back(&mut |point| self.faults.fires(point));
        for action in Vec::from_iter(self.kernel.actions()) {
            self.faults.story.push(format!("    {:.100}", format!("{action:?}")));
            match action {
                Action::Write(change) => {
                    let state = state_of(self.record(&change));
                    self.model.judge(&state, before)?;
                }
                _ => self.flush(),
            }
        }
        self.disks.iter().try_for_each(|it| self.model.judge(&state_of(it), &self.model.durable))
    }

    /// Ends the process, and starts another. That reads the same files, except for the data of failed syncs.
    fn restart(&mut self, is_killed: bool) -> Result<(), String> {
        self.faults.story.push(if is_killed { "it is killed" } else { "it exits" }.to_owned());
        self.syncs.clear();
        if is_killed {
            if let Some(cache) = self.kernel.page_cache(0) {
                self.record(&cache);
            }
            self.flush();
            self.kernel = boot(&self.disks[0], self.crash_model);
        } else {
            self.kernel.kill();
            self.kernel = self.kernel.restarted();
        }
        let state = state_of(&self.kernel.copy_files());
        if state.names != self.model.names {
            return Err("restart: the names have changed".to_owned());
        }
        self.model.judge(&state, &self.model.durable)?;
        for (inode, content) in state.contents {
            if is_killed && self.model.has_lost_pages(inode) {
                self.model.change(inode, content, 0..0);
            } else if content != self.model.content(inode) {
                return Err(format!("restart: {inode:?} has changed"));
            }
        }
        Ok(())
    }

    fn step(&mut self, nth: u32, rng: &mut Rng) -> Result<(), String> {
        let before = self.model.durable.clone();
        if rng.below(10) == 0 {
            self.restart(rng.below(2) == 0)?;
        }
        let now = Time::ZERO + nth * Duration::from_millis(80);
        self.kernel.begin_step(now, now);
        self.kernel.set_disk_time(nth * AGEING, false);
        self.run_syncs();
        (0..=rng.below(3)).for_each(|_| self.call(rng));
        self.end_step(&before)?;
        self.model.end_step(nth * AGEING);
        if self.ages && nth.is_multiple_of(3) {
            self.lose_power_at(
                nth * AGEING + Duration::from_secs([1, 3, 5, 25][nth as usize % 4]),
            )?;
            self.kernel.set_disk_time(nth * AGEING, false);
        }
        Ok(())
    }
}

/// Maps a file, and changes it in memory.
fn store(kernel: &mut Kernel, open: i32, start: usize, data: &[u8]) {
    let thread = kernel.create_thread();
    assert_eq!(kernel.next_runnable(), Some(thread));
    let (length, access, kind) = (PAGES * PAGE, libc::PROT_WRITE, libc::MAP_SHARED);
    let arguments = [0, length as u64, access as u64, kind as u64, open as u64, 0];
    let outcome = kernel.call(thread, Sysno::mmap.id() as u64, &arguments, &mut Identical);
    let Outcome::Returned(address @ 0..) = outcome else { panic!("mmap: {outcome:?}") };
    let memory = File::from(kernel.memory_file().try_clone_to_owned().unwrap());
    memory.write_all_at(data, address as u64 + start as u64).unwrap();
}

/// Runs a seed with about half of the families. Returns the verdict by the `rules` of a model, and the story.
fn run(seed: u64, crash_model: CrashModel, rules: CrashModel) -> (Result<(), String>, Vec<String>) {
    let (mut rng, mut disk) = (Rng::new(seed, "calls", 0), empty());
    ["/a", "/b"].into_iter().for_each(|folder| disk.mkdir(at(folder), 0o755).unwrap());
    disk.take_changes();
    let allowed = families().into_iter().filter(|_| rng.below(2) == 0).collect();
    let mut node = Node {
        kernel: boot(&disk, crash_model),
        crash_model,
        ages: crash_model == rules,
        faults: Faults { rng: Rng::new(seed, "faults", 0), allowed, story: Vec::new() },
        model: Model::new(rules),
        disks: vec![disk],
        unflushed: Vec::new(),
        syncs: BTreeMap::new(),
        byte: 0,
    };
    ((0..STEPS).try_for_each(|nth| node.step(nth, &mut rng)), node.faults.story)
}

fn assert_allowed(seeds: std::ops::Range<u64>) {
    for model in [CrashModel::Ext4, CrashModel::Posix] {
        let mut unseen = families();
        for seed in seeds.clone() {
            let (verdict, story) = run(seed, model, model);
            assert_eq!(verdict, Ok(()), "{model:?}, seed {seed}:\n{}", story.join("\n"));
            unseen.retain(|family| story.iter().all(|line| line != family));
        }
        assert!(unseen.is_empty(), "{model:?} has not met {unseen:?}");
    }
}

#[test]
fn each_power_failure_leaves_a_state_that_the_model_allows() {
    assert_allowed(0..30);
}

#[test]
#[ignore = "slow"]
fn the_model_allows_the_states_of_many_seeds() {
    assert_allowed(30..250);
}

#[test]
fn each_rule_of_ext4_catches_a_disk_that_keeps_only_those_of_posix() {
    for rule in ["names", "length", "data"] {
        let mut errors =
            (0..100).filter_map(|it| run(it, CrashModel::Posix, CrashModel::Ext4).0.err());
        assert!(errors.any(|error| error.starts_with(rule)), "{rule}");
    }
}
