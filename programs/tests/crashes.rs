//! The states that crashes leave. Each has a program that it breaks, and a repaired one.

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

use crate::each_seed;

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

#[expect(clippy::disallowed_methods, reason = "a node has the virtual clock")]
fn sleep(milliseconds: u64) {
    std::thread::sleep(Duration::from_millis(milliseconds));
}

fn sync_folder(path: &str) -> io::Result<()> {
    File::open(path)?.sync_all()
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

/// Makes a change again and again, each time to a durable file of so many bytes `o`. `change` learns whether
/// to do so safely. At its start, the program asserts that the file is not broken.
fn change(
    length: usize,
    change: fn(&File, bool) -> io::Result<()>,
    is_broken: fn(&[u8]) -> bool,
) -> [Test; 2] {
    [false, true].map(|is_safe| {
        Test::of(move |_| {
            assert!(!fs::read("f").is_ok_and(|content| is_broken(&content)), "{BROKEN}");
            loop {
                replace(&vec![b'o'; length])?;
                sleep(1);
                change(&open()?, is_safe)?;
                sleep(300);
            }
        })
    })
}

fn sync_if(is_safe: bool, file: &File) -> io::Result<()> {
    if is_safe { file.sync_all() } else { Ok(()) }
}

fn overwrite(file: &File, is_safe: bool) -> io::Result<()> {
    let new = vec![b'n'; file.metadata()?.len() as usize];
    if is_safe { replace(&new) } else { file.write_all_at(&new, 0) }
}

#[test]
#[ignore = "slow"]
fn the_newest_write_is_torn() {
    let [wrong, safe] = change(3 * PAGE, overwrite, |f| f[0] == b'n' && f.ends_with(b"o"));
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
fn the_end_of_a_write_arrives_without_its_beginning() {
    let [wrong, safe] = change(3 * PAGE, overwrite, |f| f[0] == b'o' && f.ends_with(b"n"));
    safe.survives(wrong.breaks_unless(&[SCATTERED_WRITE.off()]));
}

#[test]
#[ignore = "slow"]
fn a_file_is_empty_after_a_write_and_a_rename() {
    let save = |_: &File, is_safe| match is_safe {
        true => replace(b"n"),
        false => fs::write("new", "n").and_then(|()| fs::rename("new", "f")),
    };
    let [wrong, safe] = change(1, save, <[u8]>::is_empty);
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
fn a_mark_overtakes_its_data() {
    let write = |file: &File, is_safe| {
        file.write_all_at(b"D", 0).and_then(|()| sync_if(is_safe, file))?;
        file.write_all_at(b"M", PAGE as u64)
    };
    let [wrong, safe] = change(2 * PAGE, write, |f| f[PAGE] == b'M' && f[0] != b'D');
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
fn the_length_of_an_append_arrives_without_its_data() {
    let append =
        |file: &File, is_safe| if is_safe { replace(b"on") } else { file.write_all_at(b"n", 1) };
    let [wrong, safe] = change(1, append, |f| f == b"o\0");
    safe.survives(wrong.breaks_unless(&[EARLY_LENGTH.off()]));
}

#[test]
#[ignore = "slow"]
fn data_and_a_new_length_overtake_each_other() {
    let shorten = |file: &File, is_safe| {
        file.set_len(1).and_then(|()| sync_if(is_safe, file))?;
        file.write_all_at(b"S", 0)
    };
    let [wrong, safe] = change(PAGE, shorten, |f| f[0] == b'S' && f.len() > 1);
    safe.survives(wrong.breaks_unless(&[OVERTAKEN_WRITE.off()]));

    let extend = |file: &File, is_safe| {
        file.write_all_at(b"L", 0).and_then(|()| sync_if(is_safe, file))?;
        file.set_len(PAGE as u64)
    };
    let [wrong, safe] = change(1, extend, |f| f[0] != b'L' && f.len() > 1);
    safe.survives(wrong.breaks_unless(&[OVERTAKEN_WRITE.off()]));

    let grow = |file: &File, is_safe| {
        file.set_len(PAGE as u64).and_then(|()| sync_if(is_safe, file))?;
        file.write_all_at(b"G", 0)
    };
    let [wrong, safe] = change(1, grow, |f| f == b"G");
    safe.survives(wrong.breaks_unless(&[OVERTAKEN_WRITE.off()]));
}

#[test]
#[ignore = "slow"]
fn a_write_overtakes_a_new_name() {
    let refer = |file: &File, is_safe| {
        let name =
            (0..).map(|number| format!("{number:04}")).find(|name| fs::metadata(name).is_err());
        let name = name.unwrap();
        File::create(&name)?;
        sync_if(is_safe, &File::open(".")?)?;
        file.write_all_at(name.as_bytes(), 0)
    };
    let [wrong, safe] =
        change(4, refer, |f| f != b"oooo" && fs::metadata(str::from_utf8(f).unwrap()).is_err());
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
fn only_the_weakest_model_tears_a_sector() {
    let [wrong, safe] = change(2, overwrite, |f| f[0] != f[1]);
    let seed = wrong.clone().on_posix().breaks();
    wrong.survives(seed);
    safe.on_posix().survives(seed);
}

#[test]
#[ignore = "slow"]
fn only_the_weakest_model_reorders_names() {
    let [wrong, safe] = [".", "data"].map(|synced| {
        Test::of(move |_| {
            let names = |number| [format!("data/{number}"), format!("done-{number}")];
            let exists = |name: &String| fs::metadata(name).is_ok();
            fs::create_dir_all("data").and_then(|()| sync_folder("."))?;
            for [data, done] in (0..).map(names) {
                assert!(exists(&data) || !exists(&done), "{BROKEN}");
                if !exists(&done) {
                    File::create(data).and_then(|_| sync_folder(synced))?;
                    File::create(done).and_then(|_| sync_folder("."))?;
                    sleep(300);
                }
            }
            Ok(())
        })
    });
    let seed = wrong.clone().on_posix().breaks();
    wrong.survives(seed);
    Test { switches: vec![OVERTAKEN_NAME.on()], ..safe.on_posix() }.survives(seed);
}

/// The bytes of a file, mapped until the program ends.
#[allow(unsafe_code, reason = "only this thread uses the mapping")]
fn map(file: &File) -> &'static mut [u8] {
    let (length, protection) = (2 * PAGE, libc::PROT_READ | libc::PROT_WRITE);
    // SAFETY: the file has this length, and the mapping is never removed.
    unsafe {
        let start = libc::mmap(
            std::ptr::null_mut(),
            length,
            protection,
            libc::MAP_SHARED,
            file.as_raw_fd(),
            0,
        );
        assert_ne!(start, libc::MAP_FAILED);
        std::slice::from_raw_parts_mut(start.cast(), length)
    }
}

#[allow(unsafe_code, reason = "the call changes no memory")]
fn msync(bytes: &mut [u8]) {
    // SAFETY: the bytes are mapped.
    assert_eq!(unsafe { libc::msync(bytes.as_mut_ptr().cast(), bytes.len(), libc::MS_SYNC) }, 0);
}

/// Counts in two pages of a map, and syncs one of them between the stores. The second never leads.
fn count_in_map(synced: Option<usize>) -> Test {
    Test::of(move |announced| {
        if fs::metadata("f").is_err() {
            replace(&[0; 2 * PAGE])?;
        }
        let bytes = map(&open()?);
        assert!(
            bytes[0] >= bytes[PAGE] && u64::from(bytes[0]) >= announced.load(Relaxed),
            "{BROKEN}"
        );
        loop {
            bytes[0] += 1;
            synced.inspect(|page| msync(&mut bytes[page * PAGE..][..PAGE]));
            bytes[PAGE] = bytes[0];
            sleep(300);
        }
    })
}

#[test]
#[ignore = "slow"]
fn a_page_of_a_map_overtakes_another_one() {
    count_in_map(Some(0)).survives(count_in_map(None).breaks());
    let alone = Test { switches: vec![EARLY_PAGE.on()], ..count_in_map(None) };
    alone.under(Faults { sites: false, ..CRASHES }).breaks();
    count_in_map(Some(1)).breaks();
}

#[test]
#[ignore = "slow"]
fn a_kill_keeps_all_stores_to_a_map() {
    let test = Test::of(|announced| {
        if fs::metadata("f").is_err() {
            replace(&[0; 2 * PAGE])?;
        }
        let bytes = map(&open()?);
        assert!(
            bytes[0] == bytes[PAGE] && u64::from(bytes[0]) >= announced.load(Relaxed),
            "{BROKEN}"
        );
        loop {
            bytes[0] += 1;
            msync(bytes);
            bytes[PAGE] = bytes[0];
            announce(announced, bytes[0].into());
        }
    });
    test.clone().under(Faults { lose_unflushed: false, ..CRASHES }).survives(test.breaks());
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

/// Counts in a file, and announces each number for which `save` returns true.
fn count(save: impl Fn(&File, &[u8]) -> io::Result<bool> + Send + Sync + 'static) -> Test {
    Test::of(move |announced| {
        let (last, file) = (recover(announced)?, open()?);
        for number in last + 1.. {
            if save(&file, &number.to_le_bytes())? {
                announce(announced, number);
            }
        }
        Ok(())
    })
}

#[test]
#[ignore = "slow"]
fn a_repeated_sync_lacks_the_write_of_an_earlier_step() {
    let [wrong, safe] = [false, true].map(|is_safe| {
        let test = count(move |file, bytes| {
            file.write_all_at(bytes, 0)?;
            sleep(1);
            Ok(file.sync_all().is_ok() || !is_safe && file.sync_all().is_ok())
        });
        test.under(ERRORS)
    });
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
fn a_synchronous_write_fails() {
    let [wrong, safe] = [false, true].map(|is_safe| {
        let test = count(move |_, bytes| {
            let mut file = OpenOptions::new().write(true).custom_flags(libc::O_DSYNC).open("f")?;
            Ok(file.write_all(bytes).is_ok() || !is_safe)
        });
        test.under(ERRORS)
    });
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
#[allow(unsafe_code, reason = "the call changes no memory")]
fn sync_file_range_makes_nothing_durable() {
    let test = count(|file, bytes| {
        file.write_all_at(bytes, 0)?;
        // SAFETY: the descriptor is open.
        Ok(unsafe { libc::sync_file_range(file.as_raw_fd(), 0, 0, libc::SYNC_FILE_RANGE_WRITE) }
            == 0)
    });
    test.breaks();
}

#[test]
#[ignore = "slow"]
fn an_answer_overtakes_the_sync_of_another_thread() {
    let [wrong, safe] = [false, true].map(|is_safe| {
        count(move |file, bytes| {
            file.write_all_at(bytes, 0)?;
            let file = file.try_clone()?;
            let syncing = std::thread::spawn(move || file.sync_all().is_ok());
            Ok(!is_safe || syncing.join().unwrap())
        })
    });
    safe.survives(wrong.breaks_unless(&[SLOW_SYNC.off()]));
}

#[test]
#[ignore = "slow"]
fn data_that_a_start_has_read_after_a_kill_is_lost() {
    let [wrong, safe] = [false, true].map(|is_safe| {
        let test = Test::of(move |announced| {
            let (found, file) = (recover(announced)?, open()?);
            sync_if(is_safe, &file)?;
            announce(announced, found);
            for number in found + 1.. {
                file.sync_all().and_then(|()| file.write_all_at(&number.to_le_bytes(), 0))?;
                sleep(1000);
            }
            Ok(())
        });
        test.under(Faults { crash_loop: true, ..CRASHES })
    });
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
fn data_that_a_start_has_read_after_a_failed_sync_is_lost() {
    let [wrong, safe] = [false, true].map(|is_safe| {
        let test = Test::of(move |announced| {
            let (found, file) = (recover(announced)?, open()?);
            if is_safe {
                file.write_all_at(&found.to_le_bytes(), 0)?;
            }
            file.sync_all()?;
            announce(announced, found);
            sleep(if found > 0 { 2000 } else { 0 });
            for number in found + 1.. {
                file.write_all_at(&number.to_le_bytes(), 0).and_then(|()| file.sync_all())?;
                sleep(10);
            }
            Ok(())
        });
        test.under(ERRORS)
    });
    safe.survives(wrong.breaks_unless(&[UNWRITTEN_PAGES.off()]));
}

#[test]
#[ignore = "slow"]
fn files_are_damaged_only_in_the_named_folder() {
    let expects = |content: Option<&'static [u8]>| {
        Test::of(move |announced| {
            let is_expected = fs::read("f").ok().as_deref() == content;
            assert!(announced.load(Relaxed) == 0 || !is_expected, "{BROKEN}");
            replace(b"0")?;
            announce(announced, 1);
            Ok(())
        })
    };
    let kinds = [
        (FLIPPED_BIT.off(), Some(&b"1"[..])),
        (CUT_FILE.off(), Some(b"")),
        (EMPTY_DISK.off(), None),
    ];
    for (off, content) in kinds {
        let seed = Test { damaged: "./", ..expects(content) }.breaks_unless(&[off]);
        expects(content).survives(seed);
    }
}

#[test]
fn damage_needs_a_node_of_the_cluster() {
    use stormglass_simulator::Scenario as _;
    let programs = Programs::new("damage", 1, |_| async {}).damage_files(NodeId(1), "/data");
    assert_eq!(
        programs.prepare().unwrap_err(),
        "damage_files names node 1, but the cluster has 1 nodes"
    );
}

#[test]
#[ignore = "slow"]
fn a_mounted_folder_is_synced_by_a_descriptor_from_before_its_first_change() {
    use stormglass_process::Executable;
    let (real, announced) = (tempfile::tempdir().unwrap(), Announced::default());
    let main = move || -> io::Result<()> {
        let folder = File::open("/data")?;
        let first = announced.load(Relaxed) + 1;
        assert!(first == 1 || fs::exists(format!("/data/{}", first - 1))?, "{BROKEN}");
        for number in first.. {
            fs::create_dir_all(format!("/data/{number}")).and_then(|()| folder.sync_all())?;
            fs::write("/other", "x")?;
            announce(&announced, number);
            sleep(300);
        }
        Ok(())
    };
    let executable = Executable::from_fn(main).mount("/data", real.path());
    let programs = Programs::executables("mounted", 1, move |_| executable.clone())
        .crash_model(CrashModel::Posix)
        .settings(crate::with(CRASHES));
    assert_eq!(crate::search(&programs, 40), []);
}
