//! Several processes of one node. This file plays their code.
#![cfg(system_calls)]

use std::time::Duration;

use libc::{SIGCHLD, SIGCONT, SIGKILL, SIGSEGV, SIGSTOP, SIGTERM, SIGUSR1, WNOHANG};
use stormglass_kernel::calls::{Map, Memory, Outcome, Sysno, Value};
use stormglass_kernel::{Errno, Kernel, ProcessId, Result, ThreadId};
use stormglass_machine::{NodeId, Rng, Time};

/// The addresses of a call's input and output.
const IN: i64 = 64;
const OUT: i64 = 512;
const HANDLER: u64 = 0x1234;

/// One page, which stands for the memory of each process.
struct Page([u8; 4096]);

impl Memory for Page {
    fn read(&mut self, address: u64, into: &mut [u8]) -> Result<()> {
        into.copy_from_slice(&self.0[address as usize..][..into.len()]);
        Ok(())
    }

    fn write(&mut self, address: u64, bytes: &[u8]) -> Result<()> {
        self.0[address as usize..][..bytes.len()].copy_from_slice(bytes);
        Ok(())
    }

    fn map(&mut self, _: &Map<'_>) -> Result<u64> {
        Err(Errno::ENOMEM)
    }

    fn change(&mut self, _: Sysno, _: [u64; 6]) -> Result<u64> {
        Err(Errno::ENOMEM)
    }
}

struct Node {
    kernel: Kernel,
    page: Page,
}

impl Node {
    /// Returns a node and its first thread, which runs.
    fn new() -> (Node, ThreadId) {
        let mut kernel = Kernel::new(NodeId(0), 1, Rng::new(7, "node", 0)).with_low_descriptors();
        let first = kernel.create_thread();
        kernel.next_runnable();
        (Node { kernel, page: Page([0; 4096]) }, first)
    }

    fn attempt(&mut self, thread: ThreadId, name: Sysno, given: &[i64]) -> Outcome {
        let arguments = std::array::from_fn(|nth| given.get(nth).map_or(0, |value| *value as u64));
        self.kernel.call(thread, name.id() as u64, &arguments, &mut self.page)
    }

    #[track_caller]
    fn call(&mut self, thread: ThreadId, name: Sysno, given: &[i64]) -> i64 {
        match self.attempt(thread, name, given) {
            Outcome::Returned(value) => value,
            other => panic!("{name} does not return: {other:?}"),
        }
    }

    fn get<T: Value>(&self, address: i64) -> T {
        T::decode(&self.page.0[address as usize..])
    }

    fn put(&mut self, address: i64, value: impl Value) {
        value.encode(&mut self.page.0[address as usize..]);
    }

    fn runnable(&mut self) -> Vec<ThreadId> {
        std::iter::from_fn(|| self.kernel.next_runnable()).collect()
    }

    /// Returns the thread and the pid of a new child.
    fn fork(&mut self, parent: ThreadId) -> (ThreadId, i64) {
        let child = self.kernel.fork(parent);
        assert_eq!(self.runnable(), [child]);
        (child, self.call(child, Sysno::getpid, &[]))
    }

    fn exit(&mut self, thread: ThreadId, code: i64) {
        assert_eq!(self.attempt(thread, Sysno::exit_group, &[code]), Outcome::Exited);
    }

    fn kill(&mut self, sender: ThreadId, pid: i64, signal: i32) -> i64 {
        self.call(sender, Sysno::kill, &[pid, signal.into()])
    }

    /// Returns the result and the status of a wait for any child that does not block.
    fn reap(&mut self, parent: ThreadId, flags: i32) -> (i64, i32) {
        self.put(OUT, 0_i32);
        (self.call(parent, Sysno::wait4, &[-1, OUT, (flags | WNOHANG).into()]), self.get(OUT))
    }

    fn set_action(&mut self, thread: ThreadId, signal: i32, handler: u64, flags: i32) {
        self.put(IN, [handler, flags as u64, 0, 0]);
        assert_eq!(self.call(thread, Sysno::rt_sigaction, &[signal.into(), IN, 0, 8]), 0);
    }

    fn handler_of(&mut self, thread: ThreadId, signal: i32) -> u64 {
        self.call(thread, Sysno::rt_sigaction, &[signal.into(), 0, OUT, 8]);
        self.get(OUT)
    }

    fn pipe(&mut self, thread: ThreadId, flags: i32) -> [i64; 2] {
        assert_eq!(self.call(thread, Sysno::pipe2, &[OUT, flags.into()]), 0);
        self.get::<[i32; 2]>(OUT).map(i64::from)
    }
}

fn failure(error: Errno) -> i64 {
    -i64::from(error.0)
}

#[test]
fn a_parent_waits_for_the_exit_of_its_child() {
    let (mut node, parent) = Node::new();
    let (child, pid) = node.fork(parent);
    assert_eq!(node.call(child, Sysno::getppid, &[]), node.call(parent, Sysno::getpid, &[]));
    assert_eq!(node.reap(parent, 0), (0, 0));
    assert_eq!(node.attempt(parent, Sysno::wait4, &[pid, OUT]), Outcome::Waits);
    let line = "thread 100 of process 100 waits for a child process in wait4";
    assert_eq!(node.kernel.describe_threads(), [line, "thread 101 of process 101 can run"]);
    node.exit(child, 259);
    assert_eq!(node.kernel.take_ended(), Some((node.kernel.process_of(child), 3 << 8)));
    assert_eq!(node.runnable(), [parent]);
    assert_eq!((node.call(parent, Sysno::wait4, &[pid, OUT]), node.get(OUT)), (pid, 3 << 8));
    assert_eq!(node.reap(parent, 0).0, failure(Errno::ECHILD));
}

#[test]
fn a_zombie_keeps_its_pid_unless_its_parent_ignores_children() {
    let (mut node, parent) = Node::new();
    let (child, pid) = node.fork(parent);
    node.exit(child, 1);
    let peek = [libc::P_ALL.into(), 0, OUT, (libc::WEXITED | libc::WNOWAIT).into()];
    assert_eq!(node.call(parent, Sysno::waitid, &peek), 0);
    assert_eq!(node.get::<[i32; 7]>(OUT), [SIGCHLD, 0, libc::CLD_EXITED, 0, pid as i32, 1000, 1]);
    assert_eq!((node.kill(parent, pid, SIGKILL), node.reap(parent, 0)), (0, (pid, 1 << 8)));
    assert_eq!(node.kill(parent, pid, 0), failure(Errno::ESRCH));

    node.set_action(parent, SIGCHLD, libc::SIG_IGN as u64, 0);
    let (child, pid) = node.fork(parent);
    node.exit(child, 1);
    assert_eq!(node.kill(parent, pid, 0), failure(Errno::ESRCH));
}

#[test]
fn orphans_go_to_a_subreaper_or_to_init() {
    for is_subreaper in [false, true] {
        let (mut node, first) = Node::new();
        node.call(first, Sysno::prctl, &[libc::PR_SET_CHILD_SUBREAPER.into(), is_subreaper.into()]);
        let (middle, _) = node.fork(first);
        let [(orphan, _), (follower, pid)] = [(); 2].map(|()| node.fork(middle));
        node.call(follower, Sysno::prctl, &[libc::PR_SET_PDEATHSIG.into(), SIGTERM.into()]);
        node.exit(middle, 0);
        assert_eq!(node.call(orphan, Sysno::getppid, &[]), if is_subreaper { 100 } else { 1 });
        assert!(node.kernel.has_ended(follower));
        node.reap(first, 0);
        let expected = if is_subreaper { (pid, SIGTERM) } else { (failure(Errno::ECHILD), 0) };
        assert_eq!(node.reap(first, 0), expected);
    }
}

#[test]
fn a_pipe_ends_when_its_last_writer_is_killed() {
    let (mut node, parent) = Node::new();
    let [reader, writer] = node.pipe(parent, 0);
    let (child, pid) = node.fork(parent);
    assert_eq!(node.call(parent, Sysno::close, &[writer]), 0);
    assert_eq!(node.call(child, Sysno::write, &[writer, IN, 3]), 3);
    assert_eq!(node.kill(parent, pid, SIGTERM), 0);
    assert_eq!([(); 2].map(|()| node.call(parent, Sysno::read, &[reader, OUT, 9])), [3, 0]);
    assert_eq!(node.reap(parent, 0), (pid, SIGTERM));
}

#[test]
fn a_write_without_a_reader_ends_the_process() {
    let (mut node, first) = Node::new();
    let [reader, writer] = node.pipe(first, 0);
    node.call(first, Sysno::close, &[reader]);
    assert_eq!(node.attempt(first, Sysno::write, &[writer, IN, 1]), Outcome::Exited);
    assert_eq!(node.kernel.take_ended(), Some((ProcessId::FIRST, libc::SIGPIPE)));
}

#[test]
fn exec_keeps_one_thread_and_resets_handlers() {
    let (mut node, first) = Node::new();
    let [closed, kept] = [libc::O_CLOEXEC, 0].map(|flags| node.pipe(first, flags)[0]);
    node.set_action(first, SIGUSR1, HANDLER, 0);
    node.set_action(first, SIGTERM, libc::SIG_IGN as u64, 0);
    let second = node.kernel.clone_thread(first, 0);
    node.runnable();
    node.kernel.exec(second, b"/bin/next".into(), vec![b"next".into()], Vec::new());
    assert_eq!(node.kernel.describe_threads(), ["thread 100 (next) of process 100 can run"]);
    assert!(node.kernel.has_ended(first) && node.kernel.take_ended().is_none());
    assert_eq!([SIGUSR1, SIGTERM].map(|signal| node.handler_of(second, signal)), [0, 1]);
    let closes = [closed, kept].map(|descriptor| node.call(second, Sysno::close, &[descriptor]));
    assert_eq!(closes, [failure(Errno::EBADF), 0]);
}

#[test]
fn the_parent_of_vfork_waits_for_exec() {
    let (mut node, parent) = Node::new();
    let child = node.kernel.vfork(parent);
    assert_eq!(node.runnable(), [child]);
    node.kernel.exec(child, b"/bin/next".into(), Vec::new(), Vec::new());
    assert_eq!(node.runnable(), [parent]);
}

#[test]
fn a_signal_reaches_a_whole_group() {
    let (mut node, first) = Node::new();
    let [(leader, group), (member, pid), (other, _)] = [(); 3].map(|()| node.fork(first));
    assert_eq!(node.call(first, Sysno::setpgid, &[pid, group]), failure(Errno::EPERM));
    assert_eq!(node.call(leader, Sysno::setpgid, &[0, 0]), 0);
    assert_eq!(node.call(first, Sysno::setpgid, &[pid, group]), 0);
    assert_eq!(node.call(leader, Sysno::setsid, &[]), failure(Errno::EPERM));
    assert_eq!(node.kill(first, -group, SIGKILL), 0);
    let ended = [first, leader, member, other].map(|thread| node.kernel.has_ended(thread));
    assert_eq!(ended, [false, true, true, false]);
    assert_eq!(node.call(other, Sysno::setsid, &[]), node.call(other, Sysno::getpgid, &[]));
}

#[test]
fn a_stopped_process_runs_again_after_sigcont() {
    let (mut node, parent) = Node::new();
    let (child, pid) = node.fork(parent);
    assert_eq!(node.attempt(child, Sysno::kill, &[pid, SIGSTOP.into()]), Outcome::Waits);
    assert_eq!((node.runnable(), node.reap(parent, 0)), (vec![], (0, 0)));
    assert_eq!(node.reap(parent, libc::WUNTRACED), (pid, SIGSTOP << 8 | 0x7f));
    node.kill(parent, pid, SIGCONT);
    assert_eq!(
        (node.runnable(), node.reap(parent, libc::WCONTINUED)),
        (vec![child], (pid, 0xffff))
    );
    assert_eq!(node.call(child, Sysno::kill, &[pid, SIGSTOP.into()]), 0);

    for signal in [SIGSTOP, SIGTERM] {
        node.kill(parent, pid, signal);
    }
    assert!(!node.kernel.has_ended(child));
    node.kill(parent, pid, SIGCONT);
    assert_eq!(node.reap(parent, 0), (pid, SIGTERM));
}

#[test]
fn the_end_of_a_child_interrupts_its_parent() {
    for (flags, outcome) in
        [(0, Outcome::Returned(failure(Errno::EINTR))), (libc::SA_RESTART, Outcome::Restarts)]
    {
        let (mut node, parent) = Node::new();
        node.set_action(parent, SIGCHLD, HANDLER, flags);
        let ((child, _), [reader, _]) = (node.fork(parent), node.pipe(parent, 0));
        assert_eq!(node.attempt(parent, Sysno::read, &[reader, OUT, 1]), Outcome::Waits);
        node.exit(child, 0);
        assert_eq!(node.runnable(), [parent]);
        assert!(node.kernel.take_signal(parent).is_none());
        assert_eq!(node.attempt(parent, Sysno::read, &[reader, OUT, 1]), outcome);
        let delivery = node.kernel.take_signal(parent).unwrap();
        assert_eq!((delivery.signal, delivery.handler, delivery.mask), (SIGCHLD, HANDLER, 0));
    }
}

#[test]
fn a_signal_of_another_process_makes_a_signal_descriptor_ready() {
    let (mut node, parent) = Node::new();
    let (child, pid) = node.fork(parent);
    node.put(IN, 1_u64 << (SIGUSR1 - 1));
    node.call(child, Sysno::rt_sigprocmask, &[libc::SIG_BLOCK.into(), IN, 0, 8]);
    let signals = node.call(child, Sysno::signalfd4, &[-1, IN, 8]);
    let epoll = node.call(child, Sysno::epoll_create1, &[]);
    node.put(IN, (libc::EPOLLIN, 0_u64));
    node.call(child, Sysno::epoll_ctl, &[epoll, libc::EPOLL_CTL_ADD.into(), signals, IN]);
    assert_eq!(node.attempt(child, Sysno::epoll_pwait, &[epoll, OUT, 1, -1]), Outcome::Waits);
    node.kill(parent, pid, SIGUSR1);
    assert_eq!(node.runnable(), [child]);
    assert_eq!(node.call(child, Sysno::epoll_pwait, &[epoll, OUT, 1, -1]), 1);
    assert_eq!(node.call(child, Sysno::read, &[signals, OUT, 256]), 128);
    assert_eq!(node.get::<[i32; 4]>(OUT), [SIGUSR1, 0, 0, 100]);
}

#[test]
fn a_fault_inside_its_own_handler_ends_the_process() {
    let (mut node, first) = Node::new();
    node.set_action(first, SIGSEGV, HANDLER, 0);
    node.kernel.raise_fault(first, SIGSEGV, 1, 0xbad);
    assert_eq!(u64::decode(&node.kernel.take_signal(first).unwrap().info[16..]), 0xbad);
    node.kernel.raise_fault(first, SIGSEGV, 1, 0xbad);
    assert_eq!(node.kernel.take_ended(), Some((ProcessId::FIRST, SIGSEGV)));
}

#[test]
fn futexes_belong_to_one_process_and_report_the_exit_of_a_thread() {
    let (mut node, first) = Node::new();
    let (child, _) = node.fork(first);
    let (second, wait) = (node.kernel.clone_thread(first, IN as u64), [IN, 0, 7]);
    node.runnable();
    node.put(IN, 7_u32);
    assert_eq!(node.attempt(first, Sysno::futex, &wait), Outcome::Waits);
    assert_eq!(node.call(child, Sysno::futex, &[IN, libc::FUTEX_WAKE.into(), 1]), 0);
    assert_eq!(node.attempt(second, Sysno::exit, &[]), Outcome::Exited);
    assert_eq!((node.runnable(), node.get(IN)), (vec![first], 0_u32));
    assert_eq!((node.call(first, Sysno::futex, &wait), node.kernel.take_ended()), (0, None));
}

#[test]
fn the_exit_of_a_thread_marks_its_robust_mutexes() {
    let (mut node, first) = Node::new();
    let second = node.kernel.clone_thread(first, 0);
    node.put(IN, [OUT, 8, 0]);
    node.put(OUT, (IN, node.kernel.tid(second)));
    node.call(second, Sysno::set_robust_list, &[IN, 24]);
    node.attempt(second, Sysno::exit, &[]);
    assert_eq!(node.get::<u32>(OUT + 8), libc::FUTEX_OWNER_DIED);
}

#[test]
fn only_the_first_very_short_sleeps_of_a_millisecond_are_exact() {
    let ends = |microseconds: u64| {
        let (mut node, thread) = Node::new();
        node.put(IN, [0, microseconds * 1000]);
        [(); 5].map(|()| {
            assert_eq!(node.attempt(thread, Sysno::nanosleep, &[IN]), Outcome::Waits);
            assert_eq!(node.runnable(), []);
            let now = node.kernel.deadline().unwrap();
            node.kernel.begin_step(now, now);
            assert_eq!(node.runnable(), [thread]);
            assert_eq!(node.call(thread, Sysno::nanosleep, &[IN]), 0);
            now.since(Time::ZERO).as_micros()
        })
    };
    assert_eq!(ends(20), [20, 40, 1000, 1020, 1040]);
    assert_eq!(ends(50), [50, 100, 150, 200, 250]);
}

#[test]
fn a_thread_that_only_polls_lets_time_pass() {
    let loops: [(_, &[i64]); 5] = [
        (Sysno::sched_yield, &[]),
        (Sysno::nanosleep, &[IN]),
        (Sysno::ppoll, &[0, 0, IN]),
        (Sysno::clock_gettime, &[libc::CLOCK_MONOTONIC.into(), OUT]),
        (Sysno::getppid, &[]),
    ];
    for (name, arguments) in loops {
        let ((mut node, thread), mut now) = (Node::new(), Time::ZERO);
        let is_late = (0..25_000).any(|_| {
            if node.attempt(thread, name, arguments) == Outcome::Waits && node.runnable().is_empty()
            {
                now = node.kernel.deadline().unwrap();
                node.kernel.begin_step(now, now);
                assert_eq!(node.runnable(), [thread]);
            }
            now >= Time::ZERO + Duration::from_millis(10)
        });
        assert!(is_late, "{name}");
    }
}

#[test]
fn timers_without_an_effect_set_no_deadline() {
    let (mut node, parent) = Node::new();
    let (child, _) = node.fork(parent);
    node.put(IN, [0_u64, 0, 5, 0]);
    assert_eq!(node.call(child, Sysno::setitimer, &[libc::ITIMER_REAL.into(), IN]), 0);
    node.exit(child, 0);
    assert_eq!(node.kernel.deadline(), None);

    let timer = node.call(parent, Sysno::timerfd_create, &[libc::CLOCK_MONOTONIC.into()]);
    node.put(IN, [1_u64, 0, 1, 0]);
    node.call(parent, Sysno::timerfd_settime, &[timer, 0, IN]);
    let seconds = |count| Time::ZERO + Duration::from_secs(count);
    for now in [1, 7].map(seconds) {
        node.kernel.begin_step(now, now);
        assert_eq!(node.kernel.deadline(), None);
    }
    node.call(parent, Sysno::read, &[timer, OUT, 8]);
    assert_eq!((node.get(OUT), node.kernel.deadline()), (7_u64, Some(seconds(8))));
}
