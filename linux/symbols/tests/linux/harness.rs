//! Runs a function on real Linux and as a node.

use std::fmt::{Debug, Write as _};
use std::io::{Read, Write};
use std::ops::Range;
use std::os::unix::fs::PermissionsExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

use stormglass_kernel::{Action, Kernel};
use stormglass_machine::{NodeId, Rng, Time};

use super::executable;
use crate::FORKING;

/// The real time after which a child process is killed.
const PATIENCE: Duration = Duration::from_secs(60);
/// Most runs on Linux of a test whose result varies there.
const RUNS_ON_LINUX: usize = 3;
/// The virtual time after which a node counts as stuck.
const DAY: Duration = Duration::from_secs(86_400);
/// The wall clock of a node at its start.
pub(super) const DATE: Duration = Duration::from_secs(1_750_000_000);
const NOBODY: u32 = 65_534;
/// The last line of a test that has returned.
const END: &str = "returns";

/// The observations of a test, one in each line. Threads share it by clones.
#[derive(Clone, Default)]
pub(crate) struct Seen(Arc<Mutex<String>>);

impl Seen {
    pub(crate) fn note(&self, name: &str, value: impl Debug) {
        self.line(format_args!("{} = {value:?}", name.replace('\n', " ")));
    }

    pub(super) fn text(&self) -> String {
        self.0.lock().unwrap().clone()
    }

    fn line(&self, line: impl std::fmt::Display) {
        writeln!(self.0.lock().unwrap(), "{line}").unwrap();
    }
}

/// The result of a C function, or the negated `errno` if it is -1.
pub(crate) fn or_errno(result: impl TryInto<i64, Error: Debug>) -> i64 {
    match result.try_into().unwrap() {
        -1 => -i64::from(std::io::Error::last_os_error().raw_os_error().unwrap()),
        value => value,
    }
}

/// Makes a call such as `SYS_read`. For one that only x86-64 has, it calls the C function, as programs do.
///
/// # Safety
///
/// As for the call.
#[cfg(target_arch = "aarch64")]
pub(crate) unsafe fn call_by_name<const N: usize>(name: &str, given: [usize; N]) -> i64 {
    type Function = unsafe extern "C" fn(usize, usize, usize, usize, usize) -> i64;
    let name = name.trim_start_matches("SYS_").trim_start_matches("new");
    let [a, b, c, d, e, f] = std::array::from_fn(|nth| given.get(nth).copied().unwrap_or(0));
    if let Ok(call) = name.parse::<stormglass_kernel::calls::Sysno>() {
        return unsafe { libc::syscall(call.id().into(), a, b, c, d, e, f) };
    }
    let function = unsafe { libc::dlsym(libc::RTLD_DEFAULT, format!("{name}\0").as_ptr().cast()) };
    assert!(!function.is_null(), "{name}");
    let value =
        unsafe { std::mem::transmute::<*mut libc::c_void, Function>(function)(a, b, c, d, e) };
    if name == "time" { value } else { (value as i32).into() }
}

/// Fails unless the test returns and observes the same on both sides.
#[track_caller]
pub(crate) fn same(test: impl Fn(&Seen) + Clone + 'static) {
    same_within(1, test);
}

/// Like [`same`], for a test whose result varies on Linux. The node is right if one of a few real runs behaves like it.
///
/// For example, about one in 200,000 threads that were moved to another futex wakes spuriously, and waits again at its
/// first address. Under load, Linux may also deliver a packet only after its call has returned.
#[track_caller]
pub(crate) fn same_in_some_run(test: impl Fn(&Seen) + Clone + 'static) {
    same_within(RUNS_ON_LINUX, test);
}

#[track_caller]
fn same_within(runs: usize, test: impl Fn(&Seen) + Clone + 'static) {
    let node = as_node(test.clone());
    if executable::is_inside() {
        return;
    }
    executable::forget_last_node();
    let linux = closest_run(runs, || on_linux(&test), &node);
    assert_eq!(linux.lines().last(), Some(END), "on Linux:\n{linux}");
    let mut differences = String::new();
    let mut lines = node.lines();
    for expected in linux.lines() {
        let line = lines.next();
        if line != Some(expected) {
            writeln!(differences, "Linux: {expected}\n node: {}", line.unwrap_or("")).unwrap();
        }
        if line.is_none() {
            break;
        }
    }
    lines.for_each(|line| writeln!(differences, " node: {line}").unwrap());
    assert!(differences.is_empty(), "the node differs:\n{differences}");
}

/// The first of so many runs on Linux that observes the same as the node, or else the last one.
fn closest_run(runs: usize, mut run_on_linux: impl FnMut() -> String, node: &str) -> String {
    for _ in 1..runs {
        let linux = run_on_linux();
        if linux == node {
            return linux;
        }
    }
    run_on_linux()
}

#[test]
fn a_disturbed_run_on_linux_is_repeated() {
    let closest = |runs: [&str; RUNS_ON_LINUX]| {
        let mut runs = runs.into_iter();
        closest_run(RUNS_ON_LINUX, || runs.next().unwrap().to_owned(), "right")
    };
    assert_eq!(closest(["killed", "right", "killed"]), "right");
    assert_eq!(closest(["killed", "other", "last"]), "last");
}

/// Like [`same`], for a random sequence of calls from each seed.
#[track_caller]
pub(crate) fn compare(seeds: Range<u64>, sequence: fn(&Seen, &str, &mut Rng)) {
    same(for_each_seed(seeds, sequence));
}

/// The test that makes a random sequence of calls from each seed. The sequence gets a name for its observations.
pub(crate) fn for_each_seed(
    seeds: Range<u64>,
    sequence: fn(&Seen, &str, &mut Rng),
) -> impl Fn(&Seen) + Clone {
    move |seen| {
        for seed in seeds.clone() {
            sequence(seen, &format!("seed {seed}"), &mut Rng::new(seed, "calls", 0));
        }
    }
}

pub(super) fn on_linux(test: impl Fn(&Seen)) -> String {
    in_child(|seen| observe(&test, seen))
}

/// Calls a test, and notes its end.
pub(super) fn observe(test: &impl Fn(&Seen), seen: &Seen) {
    match catch_unwind(AssertUnwindSafe(|| test(seen))) {
        Ok(()) => seen.line(END),
        Err(payload) => {
            let text = payload.downcast_ref::<String>().map(String::as_str);
            seen.note("panic", text.or(payload.downcast_ref::<&str>().copied()));
        }
    }
}

/// The observations of a test as a node. The last line tells how it has ended.
pub(crate) fn as_node(test: impl Fn(&Seen) + Clone + 'static) -> String {
    #[cfg(target_arch = "x86_64")]
    if !executable::is_wanted() {
        return as_function(test);
    }
    executable::as_executable(test)
}

/// Like [`as_node`], for a test that needs a function.
#[cfg(target_arch = "x86_64")]
pub(crate) fn as_function(test: impl Fn(&Seen) + Clone + 'static) -> String {
    use std::sync::atomic::{AtomicBool, Ordering};
    in_child(|seen| {
        let (test, inside) = (test.clone(), seen.clone());
        let has_returned = Arc::new(AtomicBool::new(false));
        let flag = has_returned.clone();
        let process = crate::start(move || {
            std::env::set_current_dir("/tmp").unwrap();
            test(&inside);
            flag.store(true, Ordering::Relaxed);
            // The end of the thread would unblock its pending signals.
            std::thread::park();
        });
        seen.line(run(process, || has_returned.load(Ordering::Relaxed)));
    })
}

/// A function or an executable.
pub(super) trait Node {
    fn kernel(&mut self) -> &mut Kernel;
    /// Lets its threads run until each waits. The error describes its end.
    fn run(&mut self) -> Result<(), String>;
}

impl Node for stormglass_symbols::Process {
    fn kernel(&mut self) -> &mut Kernel {
        Self::kernel(self)
    }

    fn run(&mut self) -> Result<(), String> {
        Self::run(self).map_err(|ended| format!("{ended:?}"))
    }
}

/// Runs a node without faults. Describes its end.
pub(super) fn run(mut process: impl Node, has_returned: impl Fn() -> bool) -> String {
    let (mut now, mut packets) = (Time::ZERO, Vec::new());
    while now < Time::ZERO + DAY {
        process.kernel().begin_step(now, now + DATE);
        packets.drain(..).for_each(|packet| process.kernel().deliver(NodeId(0), packet));
        loop {
            if let Err(ended) = process.run() {
                return ended;
            }
            if !process.kernel().resume_disk_call(|_| false) {
                break;
            }
        }
        if has_returned() {
            return END.to_owned();
        }
        for action in process.kernel().actions() {
            if let Action::Send { to: NodeId(0), packet } = action {
                packets.push(packet);
            }
        }
        if packets.is_empty() {
            let Some(deadline) = process.kernel().deadline() else { break };
            now = now.max(deadline);
        }
    }
    "waits for ever".to_owned()
}

/// Calls a function in a child process that can harm nothing, in a temporary folder.
fn in_child(work: impl Fn(&Seen)) -> String {
    let folder = tempfile::tempdir().unwrap();
    std::fs::set_permissions(&folder, PermissionsExt::from_mode(0o777)).unwrap();
    let (mut alone, mut text) = (Some(FORKING.lock()), String::new());
    let file = tempfile::NamedTempFile::new().unwrap();
    let id = file.path();
    let mut child = |out: &mut dyn Write| {
        std::fs::write(id, std::process::id().to_string()).unwrap();
        std::env::set_current_dir(&folder).unwrap();
        give_up_rights();
        let seen = Seen::default();
        work(&seen);
        out.write_all(seen.text().as_bytes()).unwrap();
    };
    let mut parent = |from: &mut dyn Read| {
        alone.take();
        let (id, (done, waits)) = (id.to_owned(), mpsc::channel());
        let watch = std::thread::spawn(move || {
            if waits.recv_timeout(PATIENCE).is_err() {
                let id = std::fs::read_to_string(id).unwrap().parse().unwrap();
                unsafe { libc::kill(id, libc::SIGKILL) };
            }
        });
        from.read_to_string(&mut text).unwrap();
        let _ = done.send(());
        watch.join().unwrap();
    };
    let status = stormglass_symbols::fork(&mut child, &mut parent).unwrap();
    if status.success() { text } else { format!("{text}{status}\n") }
}

fn give_up_rights() {
    unsafe {
        libc::setsid();
        libc::umask(0o022);
        if libc::geteuid() == 0 {
            libc::chown(c".".as_ptr(), NOBODY, NOBODY);
            libc::setgroups(0, std::ptr::null());
            libc::setgid(NOBODY);
            libc::setuid(NOBODY);
            // A change of the user resets both.
            libc::prctl(libc::PR_SET_DUMPABLE, 1);
            libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
        }
    }
}
