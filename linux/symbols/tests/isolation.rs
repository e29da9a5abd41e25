//! Nodes are separate from each other, from the test and from the real computer.
#![allow(unsafe_code, clippy::undocumented_unsafe_blocks, reason = "the tests call C functions")]

use std::cell::Cell;
use std::ffi::CString;
use std::io::Write;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::Duration;

use stormglass_kernel::Launch;
use stormglass_machine::Time;
use stormglass_symbols::{Ended, Process, new_files, publish};

use crate::{forked, kernel, run_all, start};

/// Runs a test in a forked process, where nodes have their own statics.
#[track_caller]
fn in_child(test: fn() -> String) -> String {
    let (status, text) = forked(|out: &mut dyn Write| write!(out, "{}", test()).unwrap());
    assert!(status.success(), "{status}");
    text
}

/// The output of two nodes that change a variable and wait.
fn launch_two() -> String {
    let mut processes = [0, 1].map(|node| {
        let mut launch = Launch::default();
        launch.arguments = vec![b"server".into(), format!("--id={node}").into()];
        launch.environment = vec![format!("GIVEN={node}").into()];
        Process::new(kernel(node, 2).with_launch(launch), move || {
            unsafe { std::env::set_var("CHANGED", node.to_string()) };
            thread::sleep(Duration::from_secs(1));
            let variables = ["GIVEN", "CHANGED"].map(|name| std::env::var(name).unwrap());
            let line = format!("{:?} {variables:?}; ", std::env::args().collect::<Vec<_>>());
            unsafe { libc::write(1, line.as_ptr().cast(), line.len()) };
        })
    });
    run_all(&mut processes);
    assert!(std::env::var("CHANGED").is_err() && std::env::args().all(|text| text != "server"));
    processes.iter_mut().map(Process::take_printed).collect()
}

#[test]
fn each_node_has_its_arguments_and_variables() {
    let expected = r#"["server", "--id=0"] ["0", "0"]; ["server", "--id=1"] ["1", "1"]; "#;
    assert_eq!(in_child(launch_two), expected);
    assert_eq!(launch_two(), expected);
}

#[test]
fn statics_stay_separate_while_each_side_changes_more_of_them() {
    static CELLS: [AtomicU32; 1000] = [const { AtomicU32::new(0) }; _];
    /// Changes a further cell in each round, and checks all of them before.
    fn change(side: u32, round: usize) {
        let place = |round: usize| round * (37 + 64 * side as usize) % CELLS.len();
        let mut expected = [0; 1000];
        (0..round).for_each(|earlier| expected[place(earlier)] = side);
        assert_eq!(CELLS.each_ref().map(|cell| cell.load(Ordering::Relaxed)), expected);
        CELLS[place(round)].store(side, Ordering::Relaxed);
    }
    in_child(|| {
        let mut processes = [1, 2].map(|side| {
            start(move || {
                for round in 0..usize::MAX {
                    change(side, round);
                    thread::sleep(Duration::from_secs(1));
                }
            })
        });
        for round in 0..40 {
            let now = Time::ZERO + Duration::from_secs(round as u64);
            change(3, round);
            for process in &mut processes {
                process.kernel().begin_step(now, now);
                process.run().unwrap();
            }
        }
        String::new()
    });
}

static CONSTRUCTED: AtomicU32 = AtomicU32::new(0);

#[used]
#[unsafe(link_section = ".init_array")]
static CONSTRUCTOR: extern "C" fn() = {
    extern "C" fn construct() {
        CONSTRUCTED.store(7, Ordering::Relaxed);
    }
    construct
};

#[test]
fn a_node_begins_with_the_statics_that_constructors_have_left() {
    let printed = in_child(|| {
        let mut processes =
            [(); 2].map(|()| start(|| println!("{}", CONSTRUCTED.fetch_add(1, Ordering::Relaxed))));
        run_all(&mut processes);
        processes.iter_mut().map(Process::take_printed).collect()
    });
    assert_eq!(printed, "7\n7\n");
}

#[test]
fn exit_runs_the_handlers_and_flushes_the_streams_of_its_node_only() {
    extern "C" fn say_bye() {
        unsafe { libc::puts(c"bye".as_ptr()) };
    }
    let printed = in_child(|| {
        let programs = [("crashes", false), ("exits", true)].map(|(name, exits)| {
            let mut process = start(move || unsafe {
                libc::atexit(say_bye);
                libc::fwrite(name.as_ptr().cast(), 1, name.len(), libc::fdopen(1, c"w".as_ptr()));
                if exits {
                    std::process::exit(2);
                }
            });
            format!("{:?} {:?}", process.run(), process.take_printed())
        });
        programs.join("; ")
    });
    assert_eq!(printed, r#"Ok(()) ""; Err(Exited(2)) "bye\nexits""#);
}

#[test]
fn nodes_that_share_statics_exit_one_after_the_other() {
    for status in [1, 2] {
        let mut process = start(move || std::process::exit(status));
        assert_eq!(process.run(), Err(Ended::Exited(status)));
    }
}

#[test]
fn ended_nodes_leave_no_keys_and_no_threads() {
    unsafe extern "C" fn destroy(_: *mut libc::c_void) {}
    let left = in_child(|| {
        let keys = Rc::new(Cell::new(0));
        for _ in 0..30 {
            let keys = keys.clone();
            let program = move || {
                let create =
                    |_: &u32| unsafe { libc::pthread_key_create(&mut 0, Some(destroy)) } == 0;
                keys.set(keys.get() + (0..100).filter(create).count());
                thread::spawn(thread::park).join().unwrap();
            };
            start(program).run().unwrap();
        }
        // Linux may still list the last threads for a moment.
        format!("{} {}", keys.get(), std::fs::read_dir("/proc/self/task").unwrap().count() < 30)
    });
    assert_eq!(left, "3000 true");
}

#[test]
fn no_function_and_no_destructor_changes_a_real_file() {
    struct Remover(PathBuf);
    impl Drop for Remover {
        fn drop(&mut self) {
            let _ = std::fs::remove_file(&self.0);
        }
    }
    thread_local!(static AT_END: Cell<Option<Remover>> = const { Cell::new(None) });
    let folder = tempfile::tempdir().unwrap();
    let real = folder.path().join("real");
    std::fs::write(&real, "text").unwrap();
    let path = real.clone();
    let mut process = start(move || unsafe {
        let text = CString::new(path.to_str().unwrap()).unwrap();
        libc::fopen(text.as_ptr(), c"w".as_ptr());
        libc::creat(text.as_ptr(), 0o644);
        libc::remove(text.as_ptr());
        publish(Remover(path.clone()));
        AT_END.set(Some(Remover(path)));
    });
    process.run().unwrap();
    drop(process);
    assert_eq!(std::fs::read_to_string(real).unwrap(), "text");
}

#[test]
fn the_test_starts_programs_and_reads_the_counter_between_steps() {
    let mut process = start(thread::park);
    process.run().unwrap();
    assert!(std::process::Command::new("true").status().unwrap().success());
    process.run().unwrap();
    assert!(unsafe { std::arch::x86_64::_rdtsc() } > 0);
}

#[test]
fn a_node_with_its_own_statics_does_not_run_beside_a_real_thread() {
    let results = in_child(|| {
        let (sender, receiver) = std::sync::mpsc::channel::<()>();
        let other = thread::spawn(move || receiver.recv());
        let beside = start(|| ()).run();
        drop((sender.send(()), other.join()));
        format!("{beside:?} {:?}", start(|| ()).run())
    });
    assert!(results.contains("has started a thread") && results.ends_with("Ok(())"), "{results}");
}

#[test]
fn descriptors_do_not_depend_on_earlier_nodes() {
    let first = || {
        let mut process = start(|| println!("{}", unsafe { libc::eventfd(0, 0) }));
        process.run().unwrap();
        process.take_printed()
    };
    drop(start(|| ()));
    assert_eq!(in_child(first), "65536\n");
}

#[test]
fn each_node_has_its_machine_id() {
    let ids = [0, 1].map(|node| {
        let program = || publish(std::fs::read_to_string("/etc/machine-id").unwrap());
        let mut process = Process::new(kernel(node, 2).with_files(new_files()), program);
        process.run().unwrap();
        process.published::<String>().cloned().unwrap()
    });
    assert_eq!(ids, [1, 2].map(|number| format!("{number:032}\n")));
}

#[test]
fn a_fault_of_a_node_dumps_no_core() {
    let limit = || {
        let mut limit = libc::rlimit { rlim_cur: 1, rlim_max: 1 };
        unsafe { libc::getrlimit(libc::RLIMIT_CORE, &mut limit) };
        limit.rlim_cur.to_string()
    };
    assert_eq!(in_child(limit), "0");
}

#[test]
fn freed_pages_do_not_depend_on_the_memory_of_the_computer() {
    let mut process = start(|| unsafe {
        let (access, kind) =
            (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
        let page = libc::mmap(std::ptr::null_mut(), 4096, access, kind, -1, 0);
        page.write_bytes(7, 4096);
        libc::madvise(page, 4096, libc::MADV_FREE);
        publish(page.cast::<u8>().read_volatile());
    });
    process.run().unwrap();
    assert_eq!(process.published(), Some(&0_u8));
}

#[test]
fn a_node_does_not_get_the_temporary_folder_of_the_test() {
    let printed = in_child(|| {
        unsafe { libc::setenv(c"TMPDIR".as_ptr(), c"/elsewhere".as_ptr(), 1) };
        let mut process = start(|| println!("{}", std::env::temp_dir().display()));
        process.run().unwrap();
        process.take_printed()
    });
    assert_eq!(printed, "/tmp\n");
}

#[test]
fn the_threads_of_a_node_leave_the_real_thread_as_it_was() {
    let real_settings = || {
        let status = std::fs::read_to_string("/proc/thread-self/status").unwrap();
        let blocked = status.lines().find(|line| line.starts_with("SigBlk")).unwrap().to_owned();
        let (mut list, mut length) = (0_usize, 0_usize);
        unsafe { libc::syscall(libc::SYS_get_robust_list, 0, &raw mut list, &raw mut length) };
        (blocked, list)
    };
    let before = real_settings();
    let process = crate::start(|| std::thread::spawn(|| {}).join().unwrap());
    assert_eq!(process.stacks().len(), 1, "a thread that has not run yet has a stack");
    crate::run_all(&mut [process]);
    assert_eq!(real_settings(), before);
}
