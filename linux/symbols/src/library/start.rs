//! Prepares the real process, after the constructors of all libraries and before its `main`.

use std::sync::OnceLock;

use libc::{c_char, c_int};

use crate::calls::traps;
use crate::memory::{breakpoints, environment, statics};
use crate::node::panics;
use crate::system::real::real;
use crate::system::{glibc, objects, random, vdso};
use crate::tasks::spawned;

type Main = unsafe extern "C-unwind" fn(c_int, *mut *mut c_char, *mut *mut c_char) -> c_int;

static MAIN: OnceLock<Main> = OnceLock::new();
/// The reason for which this process cannot run nodes.
static OBSTACLE: OnceLock<Option<String>> = OnceLock::new();

/// Runs the constructors and then `main`.
///
/// # Safety
///
/// Only the entry point of the executable calls it.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn __libc_start_main(
    main: Main,
    count: c_int,
    arguments: usize,
    init: usize,
    fini: usize,
    loader_fini: usize,
    stack_end: usize,
) -> c_int {
    let _ = MAIN.set(main);
    // SAFETY: no code of the executable has run yet. `prepare` reports an allocator that remains.
    let _ = unsafe { super::allocators::replace() };
    let start =
        real!(__libc_start_main as fn(Main, c_int, usize, usize, usize, usize, usize) -> c_int);
    // SAFETY: the caller's.
    unsafe { start(before_main, count, arguments, init, fini, loader_fini, stack_end) }
}

unsafe extern "C-unwind" fn before_main(
    count: c_int,
    arguments: *mut *mut c_char,
    variables: *mut *mut c_char,
) -> c_int {
    // SAFETY: `main` has not started threads yet, and gets its own arguments.
    unsafe {
        let _ = OBSTACLE.set(prepare(count as usize, arguments as usize).err());
        statics::copy();
        if obstacle().is_none() {
            spawned::take_over();
        }
        MAIN.get().expect("the entry point has passed it")(count, arguments, variables)
    }
}

/// # Safety
///
/// No other thread runs, and these are the arguments of `main`.
unsafe fn prepare(count: usize, arguments: usize) -> Result<(), String> {
    objects::find();
    breakpoints::prepare();
    spawned::prepare();
    if !allocates_with_malloc() {
        return Err("the state of the test's allocator would be mixed up between nodes. Only that of the system works, and \
            mimalloc or jemalloc unless it overrides `malloc`. Put the `#[global_allocator]` into `main.rs`, or \
            behind a feature that the test turns off"
            .to_owned());
    }
    // SAFETY: the caller's.
    unsafe {
        if std::env::var_os("MALLOC_ARENA_MAX").is_none() {
            // The usual limit. Otherwise `malloc` would ask a node for the number of processors.
            let processors = libc::sysconf(libc::_SC_NPROCESSORS_ONLN).max(1) as c_int;
            libc::mallopt(libc::M_ARENA_MAX, 8 * processors);
        }
        libc::pthread_atfork(None, None, Some(traps::after_fork));
        environment::find_arguments(count, arguments);
        panics::find_hook();
        vdso::disable().and_then(|()| random::replace_device()).map_err(|error| {
            format!("programs would read the real clock, since /proc/self/mem cannot be written: {error}")
        })?;
    }
    glibc::prepare()
}

/// True if Rust's allocator takes its memory from that of the C library.
fn allocates_with_malloc() -> bool {
    // Too large for the cache of a thread, which counts as used.
    const SIZE: usize = 4000;
    // SAFETY: the function has no preconditions.
    let used = || unsafe { libc::mallinfo() }.uordblks as usize;
    let before = used();
    let block = std::hint::black_box(Vec::<u8>::with_capacity(SIZE));
    used() >= before + block.capacity()
}

/// The reason for which this process cannot run nodes, if there is one.
#[inline]
pub(crate) fn obstacle() -> Option<&'static str> {
    match OBSTACLE.get() {
        Some(obstacle) => obstacle.as_deref(),
        None => Some(
            "programs run only after the start of `main`, in an executable that links Stormglass",
        ),
    }
}
