//! Functions of the C library that make their system calls by themselves.

use std::ffi::{CStr, c_void};
use std::ptr::null_mut;
use std::thread::{sleep, spawn};
use std::time::Duration;

use super::{as_node, or_errno, same};

const MOMENT: Duration = Duration::from_millis(20);

#[test]
fn threads_wait_for_mutexes_conditions_and_semaphores() {
    static mut MUTEX: libc::pthread_mutex_t = libc::PTHREAD_MUTEX_INITIALIZER;
    static mut CHANGED: libc::pthread_cond_t = libc::PTHREAD_COND_INITIALIZER;
    static mut DONE: libc::sem_t = unsafe { std::mem::zeroed() };
    static mut VALUE: u32 = 0;
    same(|seen| unsafe {
        libc::sem_init(&raw mut DONE, 0, 0);
        libc::pthread_mutex_lock(&raw mut MUTEX);
        spawn(|| {
            libc::pthread_mutex_lock(&raw mut MUTEX);
            VALUE = 7;
            libc::pthread_cond_signal(&raw mut CHANGED);
            libc::pthread_mutex_unlock(&raw mut MUTEX);
            sleep(MOMENT);
            libc::sem_post(&raw mut DONE);
        });
        sleep(MOMENT);
        see!(seen, VALUE);
        while VALUE == 0 {
            libc::pthread_cond_wait(&raw mut CHANGED, &raw mut MUTEX);
        }
        see!(seen, libc::sem_wait(&raw mut DONE));
        let past = libc::timespec { tv_sec: 1, tv_nsec: 0 };
        see!(seen, libc::pthread_cond_timedwait(&raw mut CHANGED, &raw mut MUTEX, &past));
    });
}

#[test]
fn streams_and_folders_have_the_files_of_the_node() {
    same(|seen| unsafe {
        let stream = libc::fopen(c"text".as_ptr(), c"w+".as_ptr());
        libc::fprintf(stream, c"%d apples\n".as_ptr(), 3);
        see!(seen, std::fs::read_to_string("text").ok());
        see!(seen, libc::fflush(null_mut()));
        see!(seen, std::fs::read_to_string("text").ok());
        see!(seen, libc::fclose(stream));
        let (folder, mut names) = (libc::opendir(c".".as_ptr()), Vec::new());
        while let Some(entry) = libc::readdir(folder).as_ref() {
            names.push(CStr::from_ptr(entry.d_name.as_ptr()).to_owned());
        }
        names.sort();
        see!(seen, (names, libc::closedir(folder)));
        see!(seen, or_errno(libc::remove(c"text".as_ptr())));
        see!(seen, or_errno(libc::remove(c"text".as_ptr())));
    });
}

#[test]
fn a_thread_runs_the_destructors_of_its_keys_before_it_is_joined() {
    unsafe extern "C" fn destroy(_: *mut c_void) {
        std::fs::write("destroyed", "").unwrap();
    }
    same(|seen| unsafe {
        let mut key = 0;
        libc::pthread_key_create(&mut key, Some(destroy));
        spawn(move || libc::pthread_setspecific(key, c"".as_ptr().cast())).join().unwrap();
        see!(seen, std::fs::exists("destroyed").ok());
    });
}

#[test]
fn a_thread_signals_another_one() {
    static mut HANDLED_BY: libc::pthread_t = 0;
    extern "C" fn note(_: i32) {
        unsafe { HANDLED_BY = libc::pthread_self() };
    }
    same(|seen| unsafe {
        libc::signal(libc::SIGUSR1, note as *const () as usize);
        let own = libc::pthread_self();
        see!(seen, spawn(move || libc::pthread_kill(own, libc::SIGUSR1)).join().ok());
        see!(seen, HANDLED_BY == own);
    });
}

#[test]
fn variables_are_set_listed_and_removed() {
    same(|seen| unsafe {
        let listed = || std::env::vars().filter(|(name, _)| name == "FRUIT").collect::<Vec<_>>();
        std::env::set_var("FRUIT", "apple");
        see!(seen, libc::setenv(c"FRUIT".as_ptr(), c"pear".as_ptr(), 0));
        see!(seen, (std::env::var("FRUIT"), std::env::var("FRUI"), listed()));
        see!(seen, libc::putenv(c"FRUIT=a=b".as_ptr().cast_mut()));
        see!(seen, (std::env::var("FRUIT"), listed()));
        see!(seen, or_errno(libc::unsetenv(c"FRUIT=".as_ptr())));
        std::env::remove_var("FRUIT");
        see!(seen, (std::env::var("FRUIT"), listed()));
    });
}

#[test]
fn numeric_addresses_and_ports_are_converted() {
    same(|seen| unsafe {
        for (name, kind) in [(c"127.0.0.1", 0), (c"::1", libc::SOCK_DGRAM), (c"a b", 0)] {
            let (ai_socktype, ai_flags) = (kind, libc::AI_NUMERICHOST);
            let hints = libc::addrinfo { ai_socktype, ai_flags, ..std::mem::zeroed() };
            let mut list = null_mut();
            see!(seen, libc::getaddrinfo(name.as_ptr(), c"80".as_ptr(), &hints, &mut list));
            let entries = std::iter::successors(list.as_ref(), |entry| entry.ai_next.as_ref());
            // A node has no raw sockets.
            for entry in entries.filter(|entry| entry.ai_socktype != libc::SOCK_RAW) {
                let address = entry.ai_addr.cast::<u8>();
                see!(seen, (entry.ai_socktype, entry.ai_protocol));
                see!(seen, std::slice::from_raw_parts(address, entry.ai_addrlen as usize));
            }
            libc::freeaddrinfo(list);
        }
    });
}

#[test]
#[cfg(target_arch = "x86_64")]
fn the_vdso_and_the_counter_of_the_processor_show_virtual_time() {
    unsafe extern "C" {
        /// It calls the vDSO.
        fn timespec_get(to: *mut libc::timespec, base: i32) -> i32;
    }
    let seen = super::harness::as_function(|seen| unsafe {
        let read = || {
            let mut time = std::mem::zeroed();
            timespec_get(&mut time, 1);
            (time.tv_sec, std::arch::x86_64::_rdtsc(), std::arch::x86_64::__rdtscp(&mut 0))
        };
        let start = read();
        libc::sleep(100);
        let end = read();
        seen.note("passed", (end.0 - start.0, end.1 - start.1, end.2 - start.2));
    });
    assert_eq!(seen, "passed = (100, 100000000000, 100000000000)\nreturns\n");
}

#[test]
#[cfg(target_arch = "x86_64")]
fn new_processes_and_programs_are_refused_by_name() {
    const TRUE: &CStr = c"/bin/true";
    let starters: [(&str, fn()); 4] = [
        ("system", || _ = unsafe { libc::system(TRUE.as_ptr()) }),
        ("posix_spawnp", || _ = std::process::Command::new("true").status()),
        ("execve", || {
            _ = unsafe { libc::execv(TRUE.as_ptr(), [TRUE.as_ptr(), std::ptr::null()].as_ptr()) }
        }),
        ("fork", || _ = sys!(SYS_fork)),
    ];
    for (name, start) in starters {
        let seen = super::harness::as_function(move |_| start());
        assert!(seen.starts_with(&format!("Escaped {{ call: {name:?}")), "{seen}");
    }
}

#[test]
fn exits_and_fatal_signals_end_only_the_node() {
    let ends: [(i32, fn()); 4] = [
        (5, || unsafe { libc::_exit(5) }),
        (134, || std::process::abort()),
        (143, || _ = unsafe { libc::raise(libc::SIGTERM) }),
        (137, || _ = unsafe { libc::kill(0, libc::SIGKILL) }),
    ];
    for (status, end) in ends {
        assert_eq!(as_node(move |_| end()), format!("Exited({status})\n"));
    }
}
