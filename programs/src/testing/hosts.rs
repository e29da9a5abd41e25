//! The calls with which the body of a test starts hosts and injects faults.

use std::fmt;
use std::future::pending;
use std::net::Ipv4Addr;
use std::process::{ExitCode, Termination};
use std::sync::Arc;
use std::time::Duration;

use stormglass_kernel::address_of;
use stormglass_machine::NodeId;
use stormglass_simulator::LONGEST_SPAN;
use stormglass_simulator::internal::Act;
use stormglass_symbols::internal::{export, is_stopping, last_published};
use stormglass_symbols::publish;

use super::board::{BODY, Board, Cast, Main, Notes};
use crate::Executable;
use crate::executable::{Code, block_on, exit};
use crate::groups::check_host_name;
use crate::must_end::Returned;

/// Interval at which a test looks whether a host is ready.
const POLL: Duration = Duration::from_millis(10);

/// The program of a [`host`]: an [`Executable`], or a function that returns a future.
///
/// The future has the result of a `main`, such as `()` or `io::Result<()>`. An error fails the test. After a success,
/// the tasks of the host go on.
pub trait HostProgram: sealed::Sealed {}

mod sealed {
    /// Splits a program into its options, if it has any, and its function, if it has one.
    #[expect(unnameable_types, reason = "only this crate implements it")]
    pub trait Sealed {
        fn into_parts(self) -> (Option<super::Executable>, Option<super::Main>);
    }
}

impl HostProgram for Executable {}

impl sealed::Sealed for Executable {
    fn into_parts(mut self) -> (Option<Executable>, Option<Main>) {
        let Code::Function(main) = self.code.clone() else { return (Some(self), None) };
        self.code = Code::absent_function();
        (Some(self), Some(main))
    }
}

impl<M: Fn() -> F + Send + Sync + 'static, F: Future<Output: Termination>> HostProgram for M {}

impl<M: Fn() -> F + Send + Sync + 'static, F: Future<Output: Termination>> sealed::Sealed for M {
    fn into_parts(mut self) -> (Option<Executable>, Option<Main>) {
        export(&mut self);
        let main = move || {
            exit(block_on(|| async {
                // Large futures do not fit on the stack.
                let code = Box::pin(self()).await.report();
                if code == ExitCode::SUCCESS && !is_stopping() {
                    publish(Returned);
                    pending::<()>().await;
                }
                code
            }))
        };
        (None, Some(Arc::new(main)))
    }
}

/// Starts a computer with this name and program, within a test that has `#[stormglass::test]`.
///
/// Each start of the host calls the function again, and finds the files of the earlier starts. The test and all hosts
/// reach it by its name, if it listens on `0.0.0.0`. Each run of a test must start the same hosts.
///
/// A host is a process of its own, with its own statics. Its function may capture plain data and atomic values, but no
/// channel, socket or other handle of a runtime.
///
/// ```no_run
/// # use stormglass_process as stormglass;
/// # use tokio::net::{TcpListener, TcpStream};
/// async fn serve() -> std::io::Result<()> {
///     let listener = TcpListener::bind("0.0.0.0:80").await?;
///     loop {
///         listener.accept().await?;
///     }
/// }
///
/// # async fn body() {
/// let server = stormglass::host("server", serve);
/// assert!(TcpStream::connect("server:80").await.is_ok());
/// server.crash();
/// assert!(TcpStream::connect("server:80").await.is_err());
/// # }
/// ```
///
/// # Panics
///
/// If the caller is not the body of such a test, or if the name is taken or is no host name.
#[track_caller]
pub fn host(name: impl Into<String>, program: impl HostProgram) -> Host {
    start(name.into(), program.into_parts())
}

#[track_caller]
fn start(name: String, (options, main): (Option<Executable>, Option<Main>)) -> Host {
    let Some(cast) = last_published::<Arc<Cast>>() else {
        panic!("`host` works only within the body of a test that has `#[stormglass::test]`")
    };
    if let Err(problem) = check_host_name(&name) {
        panic!("{problem}");
    }
    assert!(name != BODY, "{BODY:?} is the host of the test itself: choose another name");
    let board = Board::of_caller("`host`");
    let Some(node) = board.with(|notes| node_for(&name, options.is_none(), &cast, notes)) else {
        eprintln!(
            "the run without faults has no host {name:?}, so it is not simulated: start the same hosts in each run"
        );
        board.with(|notes| notes.missing = Some((name, options)));
        exit(ExitCode::FAILURE)
    };
    let earlier = board.with(|notes| notes.mains.insert(node, main));
    assert!(earlier.is_none(), "two hosts are called {name:?}: rename one, or call `restart`");
    let host = Host { node, name: name.into() };
    host.act(Act::Start(node));
    host
}

/// The node of a host, if the scenario has one. Only a plain function can take a spare node.
fn node_for(name: &str, is_plain: bool, cast: &Cast, notes: &mut Notes) -> Option<NodeId> {
    let added = || notes.added.iter().find(|(other, _)| other == name).map(|(_, node)| *node);
    if let Some(node) = cast.known.get(name).copied().or_else(added) {
        return Some(node);
    }
    if !is_plain || notes.added.len() == cast.spares as usize {
        return None;
    }
    let node = NodeId((1 + cast.known.len() + notes.added.len()) as u32);
    notes.added.push((name.to_owned(), node));
    Some(node)
}

/// A simulated computer of a test. [`host`] starts one, and it keeps running if this handle is dropped.
///
/// Its faults last until the test undoes them. They are the same in each seed, so the shrinker never removes one.
/// The test prints a line for each, such as `db.crash()`, which stories show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Host {
    node: NodeId,
    name: Arc<str>,
}

impl Host {
    /// The host on which the body of the test runs. Its name is `test`, and it cannot crash.
    pub fn of_test() -> Host {
        Host { node: NodeId(0), name: BODY.into() }
    }

    /// The name by which all hosts find it.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Its IP address.
    pub fn ip(&self) -> Ipv4Addr {
        address_of(self.node)
    }

    /// True if it is up, and an [`Executable`] has met its conditions, such as [`ready_at`](Executable::ready_at).
    pub fn is_ready(&self) -> bool {
        Board::of_caller("a host").with(|notes| notes.ready.contains(&self.node))
    }

    /// Waits until it [is ready](Host::is_ready).
    pub async fn ready(&self) {
        while !self.is_ready() {
            tokio::time::sleep(POLL).await;
        }
    }

    /// Kills its process, which stays down. No destructor runs, its connections end, and its files stay.
    ///
    /// # Panics
    ///
    /// If it is the host of the test.
    #[track_caller]
    pub fn crash(&self) {
        self.strike("crash", Act::Crash { node: self.node, loses_power: false });
    }

    /// Like [`crash`](Host::crash), but it also loses all writes that it has not synced, and no peer learns of it.
    ///
    /// # Panics
    ///
    /// If it is the host of the test, or is down by [`crash`](Host::crash).
    #[track_caller]
    pub fn lose_power(&self) {
        let is_killed = Board::of_caller("a host").with(|notes| notes.killed.contains(&self.node));
        assert!(!is_killed, "only a running host can lose its power: remove the `crash` before it");
        self.strike("lose_power", Act::Crash { node: self.node, loses_power: true });
    }

    /// Starts its program again. If it is up, it crashes first.
    ///
    /// # Panics
    ///
    /// If it is the host of the test.
    #[track_caller]
    pub fn restart(&self) {
        self.strike("restart", Act::Start(self.node));
    }

    /// Partitions it from another host, in both directions.
    ///
    /// Datagrams are lost. TCP retransmits as on Linux, so data may arrive as long after the healing as they have waited.
    pub fn partition(&self, other: &Host) {
        eprintln!("{self}.partition({other})");
        self.act(Act::Cut(self.node, other.node));
        self.act(Act::Cut(other.node, self.node));
    }

    /// Like [`partition`](Host::partition), only for the packets that it sends to the other host.
    pub fn partition_one_way(&self, to: &Host) {
        eprintln!("{self}.partition_one_way({to})");
        self.act(Act::Cut(self.node, to.node));
    }

    /// [Partitions](Host::partition) it from the test and from all other hosts.
    pub fn isolate(&self) {
        eprintln!("{self}.isolate()");
        self.act(Act::Isolate(self.node));
    }

    /// Ends all partitions that the test has made between it and other hosts.
    pub fn heal(&self) {
        eprintln!("{self}.heal()");
        self.act(Act::Heal(self.node));
    }

    #[track_caller]
    fn strike(&self, method: &str, act: Act) {
        assert!(self.node.0 != 0, "the test's own host cannot crash: move that code to a `host`");
        eprintln!("{self}.{method}()");
        Board::of_caller("a host").with(|notes| match act {
            Act::Crash { loses_power: false, .. } => notes.killed.insert(self.node),
            _ => notes.killed.remove(&self.node),
        });
        self.act(act);
    }

    /// Ends the step, so that the act comes after the caller's earlier packets and before its later ones.
    #[track_caller]
    fn act(&self, act: Act) {
        Board::of_caller("a host").with(|notes| notes.acts.push_back(act));
        end_step();
    }
}

/// Its name.
impl fmt::Display for Host {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.name)
    }
}

fn end_step() {
    #[expect(clippy::disallowed_methods, reason = "this thread has the virtual clock")]
    std::thread::sleep(Duration::from_nanos(1));
}

/// Lets each seed choose partitions, crashes, restarts, pauses and the other faults of programs, from now on and for about
/// this time. Then all links are whole, and the crashed hosts start again.
///
/// The body of the test never crashes. A test can call this once, and has no random faults before or after that time.
///
/// ```no_run
/// # use stormglass_process as stormglass;
/// # use std::time::Duration;
/// # async fn add() -> Result<(), ()> { Ok(()) }
/// # async fn total() -> u32 { 0 }
/// # async fn body() {
/// let faults = stormglass::inject_faults(Duration::from_secs(10));
/// let mut acknowledged = 0;
/// while !faults.is_over() {
///     acknowledged += u32::from(add().await.is_ok());
///     tokio::time::sleep(Duration::from_millis(100)).await;
/// }
/// assert!(total().await >= acknowledged);
/// # }
/// ```
///
/// # Panics
///
/// If the caller is not the body of a test with `#[stormglass::test]`, if it has called this before, or if the time is not between a
/// millisecond and three months.
#[track_caller]
pub fn inject_faults(time: Duration) -> FaultPhase {
    let times = Duration::from_millis(1)..=LONGEST_SPAN / 4;
    assert!(times.contains(&time), "faults last from a millisecond to three months, not {time:?}");
    let Some(cast) = last_published::<Arc<Cast>>() else {
        panic!(
            "`inject_faults` works only within the body of a test that has `#[stormglass::test]`"
        )
    };
    let is_planned = cast.has_fault_phase;
    let (now, earlier) = Board::of_caller("`inject_faults`").with(|notes| {
        notes.lacks_faults = !is_planned;
        notes.acts.push_back(Act::PauseFaults(false));
        (notes.now, notes.fault_phase.replace((notes.now, time)))
    });
    assert!(earlier.is_none(), "a test has one fault phase: call `inject_faults` once, for longer");
    end_step();
    FaultPhase { own_end: (!is_planned).then_some(now + time) }
}

/// The time in which a seed chooses faults; see [`inject_faults`].
#[derive(Clone, Copy, Debug)]
pub struct FaultPhase {
    /// Its end, if the scenario has not planned it.
    own_end: Option<Duration>,
}

impl FaultPhase {
    /// True if all faults of the seed have ended. Hosts may still be starting.
    pub fn is_over(&self) -> bool {
        self.rest().is_none()
    }

    /// Waits until it [is over](FaultPhase::is_over).
    pub async fn over(&self) {
        while let Some(rest) = self.rest() {
            tokio::time::sleep(rest.max(Duration::from_millis(1))).await;
        }
    }

    fn rest(&self) -> Option<Duration> {
        let board = Board::of_caller("a fault phase");
        board.with(|notes| self.own_end.unwrap_or(notes.heals).checked_sub(notes.now))
    }
}
