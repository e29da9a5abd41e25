//! Changes that stay in the page cache.

use std::time::Duration;

use stormglass_kernel::faults::{LATE_WRITE, OVERTAKEN_WRITE};
use stormglass_kernel::files::{Change, Files, O_CREAT, O_DIRECT, O_RDONLY, O_RDWR};
use stormglass_kernel::{Action, CrashModel, DiskCall, Errno, Kernel, Wait};
use stormglass_machine::internal::Point;
use stormglass_machine::{NodeId, Rng};

use super::dump::dump;
use super::operations::{Operation, SLOTS};
use super::{at, empty, load, rename};

fn kernel() -> Kernel {
    Kernel::new(NodeId(0), 1, Rng::new(0, "kernel", 0))
}

fn write(kernel: &mut Kernel, path: &str, text: &str) -> i32 {
    let file = kernel.open_file(at(path), O_RDWR | O_CREAT, 0o644).unwrap();
    kernel.write(file, text.as_bytes()).unwrap();
    file
}

fn sync_folder(kernel: &mut Kernel) {
    let folder = kernel.open_file(at("/"), O_RDONLY, 0).unwrap();
    kernel.sync_file(folder).unwrap();
}

fn change(action: Action) -> Option<Change> {
    if let Action::Write(change) = action { Some(change) } else { None }
}

/// Ends a step with each fault whose name begins with `fault`, and adds the flushed changes to a disk.
fn end_step(kernel: &mut Kernel, fault: &str, disk: &mut Files) {
    kernel.reorder_writes(|name| name.starts_with(fault));
    let actions: Vec<_> = kernel.actions().collect();
    assert_eq!(actions.last(), Some(&Action::Flush));
    actions.into_iter().filter_map(change).for_each(|change| disk.restore(&change));
}

#[test]
fn a_rename_overtakes_the_data_and_a_sync_saves_only_its_file() {
    let (mut kernel, mut disk) = (kernel(), empty());
    write(&mut kernel, "new", "text");
    let other = write(&mut kernel, "other", "text");
    kernel.sync_file(other).unwrap();
    kernel.files(|files| rename(files, "new", "old")).unwrap();
    sync_folder(&mut kernel);
    end_step(&mut kernel, "a write", &mut disk);
    assert_eq!(load(&mut disk, "old").as_deref(), Ok(""));
    assert_eq!(load(&mut disk, "other").as_deref(), Ok("text"));
}

#[test]
fn on_ext4_a_file_has_its_data_before_it_replaces_another() {
    for (model, kept) in [(CrashModel::Ext4, "second"), (CrashModel::Posix, "")] {
        let (mut kernel, mut disk) = (kernel().with_crash_model(model), empty());
        write(&mut kernel, "old", "first");
        write(&mut kernel, "new", "second");
        write_back(&mut kernel, &mut disk, &mut late_writes);
        kernel.files(|files| rename(files, "new", "old")).unwrap();
        write_back(&mut kernel, &mut disk, &mut late_writes);
        assert_eq!(load(&mut disk, "old").as_deref(), Ok(kept), "{model:?}");
    }
}

fn late_writes(point: &Point) -> Option<[u64; 4]> {
    (point.description == LATE_WRITE.name()).then_some([0; 4])
}

#[test]
fn on_ext4_only_the_last_direct_write_is_late_and_any_sync_saves_it() {
    for (model, kept) in
        [(CrashModel::Ext4, [[512, 0], [512, 512]]), (CrashModel::Posix, [[0; 2]; 2])]
    {
        let (mut kernel, mut disk) = (boot(&empty(), model), empty());
        let lengths = |disk: &mut Files| ["copy", "page"].map(|it| load(disk, it).unwrap().len());
        let write_directly = |kernel: &mut Kernel, disk: &mut Files, path| {
            let file = kernel.open_file(at(path), O_RDWR | O_CREAT | O_DIRECT, 0o644).unwrap();
            kernel.write(file, &[b'x'; 512]).unwrap();
            write_back(kernel, disk, &mut late_writes);
        };
        write_directly(&mut kernel, &mut disk, "copy");
        // The order also holds across a kill.
        disk.restore(&kernel.page_cache(0).unwrap());
        kernel = boot(&disk, model);
        write_directly(&mut kernel, &mut disk, "page");
        assert_eq!(lengths(&mut disk), kept[0], "{model:?}");
        let log = write(&mut kernel, "log", "text");
        kernel.sync_file(log).unwrap();
        write_back(&mut kernel, &mut disk, &mut late_writes);
        assert_eq!(lengths(&mut disk), kept[1], "{model:?}");
    }
}

#[test]
fn names_expire_before_data_and_a_change_of_the_warm_up_at_once() {
    // The records that the disk can lose, and the cached changes that it has got, at some ages in seconds.
    let at_ages = |model, fault: &str, is_warming_up| {
        let mut kernel = kernel().with_crash_model(model);
        kernel.set_disk_time(Duration::from_secs(100), is_warming_up);
        write(&mut kernel, "log", "text");
        kernel.reorder_writes(|name| name.starts_with(fault));
        [4, 5, 34, 35].map(|age| {
            kernel.set_disk_time(Duration::from_secs(100 + age), false);
            let (recent, written) = kernel.written_back(0);
            (recent, written.len())
        })
    };
    assert_eq!(at_ages(CrashModel::Ext4, "no fault", false), [(2, 0), (1, 0), (1, 0), (0, 0)]);
    assert_eq!(at_ages(CrashModel::Posix, "no fault", false), [(2, 0), (2, 0), (2, 0), (0, 0)]);
    assert_eq!(at_ages(CrashModel::Ext4, "a write", false), [(1, 0), (0, 0), (0, 0), (0, 1)]);
    assert_eq!(at_ages(CrashModel::Ext4, "no fault", true), [(0, 0); 4]);
}

#[test]
fn a_failed_sync_loses_no_write_of_the_warm_up() {
    let (mut kernel, mut disk) = (boot(&empty(), CrashModel::Ext4), empty());
    kernel.set_disk_time(Duration::ZERO, true);
    let file = write(&mut kernel, "log", "old");
    write_back(&mut kernel, &mut disk, &mut |_| None);
    kernel.set_disk_time(Duration::from_secs(1), false);
    kernel.write(file, b" lost").unwrap();
    fail_sync(&mut kernel, file);
    write_back(&mut kernel, &mut disk, &mut |_| None);
    assert_eq!(load(&mut disk, "log").as_deref(), Ok("old"));
}

#[test]
fn on_ext4_a_sync_of_a_new_file_saves_its_first_name_and_the_earlier_ones() {
    let (mut kernel, mut disk) = (kernel(), empty());
    write(&mut kernel, "earlier", "");
    let file = write(&mut kernel, "log", "text");
    write(&mut kernel, "later", "");
    kernel.files(|files| rename(files, "log", "renamed")).unwrap();
    kernel.sync_file(file).unwrap();
    end_step(&mut kernel, "a change of a folder", &mut disk);
    assert_eq!(load(&mut disk, "log").as_deref(), Ok("text"));
    let exists = ["earlier", "later", "renamed"].map(|it| load(&mut disk, it).is_ok());
    assert_eq!(exists, [true, false, false]);
}

#[test]
fn on_posix_a_synced_file_has_no_name_until_its_folder_is_synced() {
    let (mut kernel, mut disk) = (boot(&empty(), CrashModel::Posix), empty());
    let file = write(&mut kernel, "log", "text");
    kernel.sync_file(file).unwrap();
    end_step(&mut kernel, "a change of a folder", &mut disk);
    assert_eq!(load(&mut disk.clone(), "log"), Err(Errno::ENOENT));
    sync_folder(&mut kernel);
    end_step(&mut kernel, "a change of a folder", &mut disk);
    assert_eq!(load(&mut disk, "log").as_deref(), Ok("text"));
}

#[test]
fn a_write_is_torn_between_sectors_only() {
    for (length, kept) in [(512, 512), (513, 512), (4_096, 2_048)] {
        let (mut kernel, mut disk) = (kernel(), empty());
        write(&mut kernel, "log", &"x".repeat(length));
        sync_folder(&mut kernel);
        end_step(&mut kernel, "the end of a write", &mut disk);
        assert_eq!(load(&mut disk, "log"), Ok("x".repeat(kept)));
    }
}

#[test]
fn a_write_overtakes_one_to_another_sector_only() {
    for (second, length) in [(1, 0), (511, 0), (512, 513)] {
        let (mut kernel, mut disk) = (kernel(), empty());
        let file = write(&mut kernel, "log", "A");
        kernel.file(file, |files, file| files.pwrite(file, b"B", second)).unwrap();
        let mut is_first = true;
        kernel.reorder_writes(|name| name.starts_with("a write") && std::mem::take(&mut is_first));
        kernel.actions().filter_map(change).for_each(|change| disk.restore(&change));
        assert_eq!(load(&mut disk, "log").map(|text| text.len()), Ok(length), "{second}");
    }
}

#[test]
fn on_ext4_only_a_write_in_place_overtakes_a_greater_length() {
    for (position, overtakes) in [(0, true), (5_000, false)] {
        let (mut kernel, mut disk) = (kernel(), empty());
        let file = write(&mut kernel, "data", "A");
        kernel.file(file, |files, file| files.ftruncate(file, 8_192)).unwrap();
        kernel.sync_file(file).unwrap();
        end_step(&mut kernel, "no fault", &mut disk);
        kernel.file(file, |files, file| files.ftruncate(file, 9_000)).unwrap();
        kernel.file(file, |files, file| files.pwrite(file, b"B", position)).unwrap();
        let mut is_first = true;
        kernel.write_back(&mut |point| {
            let is_meant = point.description == OVERTAKEN_WRITE.name();
            (is_meant && std::mem::take(&mut is_first)).then_some([0; 4])
        });
        kernel.actions().filter_map(change).for_each(|change| disk.restore(&change));
        let content = disk.load(at("data")).unwrap();
        assert_eq!((content.len(), content.contains(&b'B')), (8_192, overtakes));
    }
}

#[test]
fn on_ext4_no_rename_overtakes_a_new_length() {
    for (model, length) in [(CrashModel::Ext4, 100), (CrashModel::Posix, 0)] {
        let (mut kernel, mut disk) = (kernel().with_crash_model(model), empty());
        let file = write(&mut kernel, "new", "");
        kernel.file(file, |files, file| files.ftruncate(file, 100)).unwrap();
        kernel.files(|files| rename(files, "new", "old")).unwrap();
        kernel.reorder_writes(|name| name.starts_with("a write"));
        kernel.actions().filter_map(change).for_each(|change| disk.restore(&change));
        assert_eq!(load(&mut disk.clone(), "old").is_ok(), model == CrashModel::Posix);
        sync_folder(&mut kernel);
        kernel.reorder_writes(|_| false);
        kernel.actions().filter_map(change).for_each(|change| disk.restore(&change));
        assert_eq!(load(&mut disk, "old").map(|text| text.len()), Ok(length), "{model:?}");
    }
}

#[test]
fn on_ext4_no_rename_overtakes_a_length_that_waits_for_a_write() {
    let (mut kernel, mut disk) = (kernel(), empty());
    let file = write(&mut kernel, "new", "too long");
    kernel.file(file, |files, file| files.ftruncate(file, 3)).unwrap();
    kernel.files(|files| rename(files, "new", "old")).unwrap();
    let mut is_first = true;
    kernel.reorder_writes(|name| name.starts_with("a write") && std::mem::take(&mut is_first));
    kernel.actions().filter_map(change).for_each(|change| disk.restore(&change));
    assert!(load(&mut disk.clone(), "old").is_err());
    sync_folder(&mut kernel);
    kernel.reorder_writes(|_| false);
    kernel.actions().filter_map(change).for_each(|change| disk.restore(&change));
    assert_eq!(load(&mut disk, "old").as_deref(), Ok("too"));
}

#[test]
fn a_process_that_is_killed_in_a_step_leaves_what_it_has_written_so_far() {
    let mut kernel = kernel();
    let file = write(&mut kernel, "first", "text");
    write(&mut kernel, "second", "text");
    kernel.sync_file(file).unwrap();
    kernel.reorder_writes(|name| name.starts_with("a write"));
    // The disk gets both names, and then the first text.
    assert_eq!([3, 2, 1, 0].map(|undone| kernel.cached_writes(undone).count()), [0, 1, 2, 1]);
}

#[test]
fn disk_and_page_cache_together_have_all_changes() {
    let mut cached = 0;
    for seed in 0..50 {
        let mut rng = Rng::new(seed, "files", 0);
        let (mut kernel, mut open, mut disk) = (kernel(), [None; SLOTS], empty());
        for step in 0..200 {
            let _ = kernel.files(|files| Operation::draw(&mut rng).run(files, &mut open));
            if rng.below(20) == 0 {
                sync_folder(&mut kernel);
            }
            kernel.reorder_writes(|_| rng.below(3) == 0);
            kernel.actions().filter_map(change).for_each(|change| disk.restore(&change));
            let mut both = disk.clone();
            for change in kernel.cached_writes(0) {
                both.restore(&change);
                cached += 1;
            }
            assert!(dump(&both) == kernel.files(|files| dump(files)), "seed {seed}, step {step}");
        }
    }
    assert!(cached > 1_000, "{cached}");
}

/// Decides each fault at random, with any value of its parameter.
fn sometimes(rng: &mut Rng) -> impl FnMut(&Point) -> Option<[u64; 4]> {
    |_| (rng.below(4) == 0).then(|| [rng.within(1..=254); 4])
}

/// Starts a kernel from the records of a disk.
fn boot(disk: &Files, model: CrashModel) -> Kernel {
    kernel().with_files(disk.clone()).with_disk_errors(vec![DiskCall::Sync]).with_crash_model(model)
}

fn write_back(
    kernel: &mut Kernel,
    disk: &mut Files,
    fires: &mut dyn FnMut(&Point) -> Option<[u64; 4]>,
) {
    kernel.write_back(fires);
    kernel.actions().filter_map(change).for_each(|change| disk.restore(&change));
}

#[test]
fn kills_lose_nothing_and_a_sync_of_everything_saves_all_in_each_model() {
    for (seed, model) in (0..60).zip([CrashModel::Ext4, CrashModel::Posix].into_iter().cycle()) {
        let mut rng = Rng::new(seed, "files", 0);
        let (mut kernel, mut open, mut disk) = (boot(&empty(), model), [None; SLOTS], empty());
        for step in 0..200 {
            let _ = kernel.files(|files| Operation::draw(&mut rng).run(files, &mut open));
            match rng.below(40) {
                0 => kernel.sync(),
                1..=3 => sync_folder(&mut kernel),
                _ => {}
            }
            write_back(&mut kernel, &mut disk, &mut sometimes(&mut rng));
            if rng.below(20) == 0 {
                let before = kernel.files(|files| dump(files));
                kernel.page_cache(0).iter().for_each(|cache| disk.restore(cache));
                (kernel, open) = (boot(&disk, model), [None; SLOTS]);
                assert!(kernel.files(|files| dump(files)) == before, "seed {seed}, step {step}");
            }
        }
        kernel.sync();
        write_back(&mut kernel, &mut disk, &mut sometimes(&mut rng));
        assert!(dump(&disk) == kernel.files(|files| dump(files)), "seed {seed}");
    }
}

#[test]
fn the_page_cache_of_a_killed_process_is_not_durable() {
    let (mut kernel, mut disk) = (kernel(), empty());
    write(&mut kernel, "log", "text");
    sync_folder(&mut kernel);
    end_step(&mut kernel, "a write", &mut disk);
    disk.restore(&kernel.page_cache(0).unwrap());
    let mut next = boot(&disk, CrashModel::Ext4);
    end_step(&mut next, "no fault", &mut disk);
    assert_eq!(next.files(|files| load(files, "log")).as_deref(), Ok("text"));
    let after_power_failure = boot(&disk, CrashModel::Ext4).files(|files| load(files, "log"));
    assert_eq!(after_power_failure.as_deref(), Ok(""));
}

fn fail_sync(kernel: &mut Kernel, file: i32) {
    let thread = kernel.create_thread();
    assert_eq!(kernel.next_runnable(), Some(thread));
    kernel.wait(thread, Wait::Disk(DiskCall::Sync), None);
    assert!(kernel.resume_disk_call(|_| true));
    assert_eq!((kernel.next_runnable(), kernel.sync_file(file)), (Some(thread), Err(Errno::EIO)));
}

#[test]
fn a_failed_sync_loses_earlier_writes_until_their_page_is_written_again() {
    let (mut kernel, mut disk) = (boot(&empty(), CrashModel::Ext4), empty());
    let file = write(&mut kernel, "log", "old");
    kernel.sync_file(file).unwrap();
    kernel.write(file, b" lost").unwrap();
    write_back(&mut kernel, &mut disk, &mut |_| None);
    fail_sync(&mut kernel, file);
    kernel.sync_file(file).unwrap();
    write_back(&mut kernel, &mut disk, &mut |_| None);
    assert_eq!(load(&mut disk, "log").as_deref(), Ok("old"));
    kernel.write(file, b" new").unwrap();
    write_back(&mut kernel, &mut disk, &mut |_| None);
    assert_eq!(load(&mut disk, "log").as_deref(), Ok("old lost new"));
}

#[test]
fn each_open_file_reports_a_failed_sync_once() {
    let mut kernel = boot(&empty(), CrashModel::Ext4);
    let [first, second, other] =
        ["log", "log", "other"].map(|name| write(&mut kernel, name, "text"));
    fail_sync(&mut kernel, first);
    let results = [first, second, second, other].map(|file| kernel.sync_file(file));
    assert_eq!(results, [Ok(()), Err(Errno::EIO), Ok(()), Ok(())]);
}

#[test]
fn a_late_name_never_shows_a_synced_file_without_its_data() {
    let (mut kernel, mut disk) = (boot(&empty(), CrashModel::Posix), empty());
    let file = write(&mut kernel, "log", "text");
    kernel.sync_file(file).unwrap();
    end_step(&mut kernel, "a change of a folder", &mut disk);
    sync_folder(&mut kernel);
    kernel.reorder_writes(|_| false);
    let changes = Vec::from_iter(kernel.actions().filter_map(change));
    for (undone, change) in (0..changes.len()).rev().zip(&changes) {
        disk.restore(change);
        let after_power_failure = load(&mut disk.clone(), "log");
        assert!(matches!(after_power_failure.as_deref(), Ok("text") | Err(&Errno::ENOENT)));
        let mut after_kill = disk.clone();
        kernel.cached_writes(undone).for_each(|change| after_kill.restore(&change));
        assert!(dump(&after_kill) == kernel.files(|files| dump(files)));
        assert_eq!(after_kill.free(), kernel.files(|files| files.free()));
    }
}

#[test]
fn the_writes_of_a_failed_sync_reach_their_sector_in_order() {
    let (mut kernel, mut disk) = (boot(&empty(), CrashModel::Ext4), empty());
    let file = write(&mut kernel, "log", "A");
    kernel.write(file, b"B").unwrap();
    fail_sync(&mut kernel, file);
    kernel.file(file, |files, file| files.pwrite(file, b"C", 0)).unwrap();
    kernel.write_back(&mut |_| None);
    let states = kernel.actions().filter_map(change).map(|change| {
        disk.restore(&change);
        load(&mut disk, "log").unwrap()
    });
    assert_eq!(Vec::from_iter(states), ["", "A", "AB", "CB"]);
}
