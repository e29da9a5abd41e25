use std::collections::BTreeSet;
use std::fmt::Debug;
use std::future::{Future, pending};
use std::hash::Hash;
use std::mem::take;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use stormglass_kernel::{Classifier, CrashModel, NodeLimits, plane_of};
use stormglass_machine::{FaultSwitch, Kind, NodeId, Rng, Time};
use stormglass_simulator::internal::builder::{Checks, Draw, Receivers, Setup, Workload};
use stormglass_simulator::{
    Checker, Earlier, Knob, LoggedRequest, Property, Reply, Settings, Verdict, World,
};
#[cfg(doc)]
use stormglass_simulator::{MachineInfo, Scenario};
use stormglass_symbols::internal::{import, is_stopping, last_published};
use stormglass_symbols::{fix_addresses, publish};

use crate::desk::Desk;
use crate::executable::{Code, Temporary, Workers, block_on};
use crate::groups::Group;
use crate::internal::{Driver, Last};
use crate::must_end::{IN_TIME, MustEnd, Returned, SUCCEED};
use crate::node::NODE;
use crate::servers::Servers;
use crate::{Executable, NoRequest, Node, Program};

/// The main function of a client's node.
pub(crate) type Client<Q, A> = Arc<dyn Fn(Rc<Desk<Q, A>>) + Send + Sync>;

/// A cluster whose nodes run programs: async functions, or any [`Executable`].
///
/// The methods work in any order, with one exception. [`clients`](Programs::clients) and the checkers
/// change the type of the scenario, so they come before each function that takes its [`World`] or its
/// requests. The methods that end in `_published` add properties that take neither.
///
/// ```
/// # use stormglass_process::{Executable, Programs};
/// # async fn serve(_database: &str) {}
/// // Two services and their database. `check(&orders, 0..100)` runs them under faults.
/// let orders = Programs::new("orders", 2, |_| serve("db:6379"))
///     .beside("db", 1, |_| Executable::new("redis-server").ready_at(6379));
/// ```
pub struct Programs<Q = NoRequest, A = (), C = ()>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    pub(crate) setup: Setup,
    pub(crate) workload: Workload<Q>,
    pub(crate) checks: Checks<Self>,
    pub(crate) servers: Servers,
    pub(crate) client: Option<Client<Q, A>>,
    pub(crate) driver: Option<Arc<dyn Driver<Q, A, C>>>,
    pub(crate) reply: fn(&Q, &A) -> Reply,
    pub(crate) recall: Option<Recall<Q, A>>,
    pub(crate) last: Option<Last<Q, A>>,
}

/// Makes a request of a drawn one and the earlier answers.
type Recall<Q, A> = fn(&Q, Earlier<'_, Q, A>) -> Option<Q>;

/// Name of the first version of a program that has upgrades.
const ORIGINAL: &str = "original";

/// Describes the nodes of an async function whose tasks go on after it has returned, unless the node
/// stops gracefully or must end.
fn everlasting<F: Future<Output = ()>>(
    program: impl Fn(Node) -> F + Send + Sync + 'static,
) -> impl Fn(Node) -> Executable + Send + Sync + 'static {
    let program = Arc::new(program);
    move |node| {
        let program = program.clone();
        Executable::of(Code::Function(Arc::new(move || {
            block_on(|| {
                // Large futures do not fit on the stack.
                let main = Box::pin(import(&program)(node));
                async {
                    main.await;
                    if !is_stopping() && last_published::<MustEnd>().is_none() {
                        publish(Returned);
                        pending::<()>().await;
                    }
                }
            });
            std::process::exit(0)
        })))
    }
}

impl Programs {
    /// Creates a cluster of `nodes` nodes that all run `program` on a single-threaded tokio runtime. Its tasks
    /// go on after it has returned. But if it returns after `SIGTERM`, or if the nodes
    /// [must end](Programs::must_end), they end, and the process exits.
    ///
    /// Each node has its own statics. So `program` must not capture a reference into a changeable static, such as a
    /// `OnceLock`, behind a pointer such as an `Arc` or a `Vec`: a read is undefined behaviour. Capture a copy.
    pub fn new<F>(
        name: &'static str,
        nodes: u32,
        program: impl Fn(Node) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = ()> + 'static,
    {
        Programs::executables(name, nodes, everlasting(program))
    }

    /// Creates a cluster of `nodes` nodes that each run the executable that a function returns for them.
    ///
    /// ```no_run
    /// use stormglass_process::{Executable, Programs};
    ///
    /// let redis = Programs::executables("redis", 1, |_| {
    ///     Executable::new("redis-server").args(["--protected-mode", "no"]).ready_at(6379)
    /// });
    /// stormglass_campaign::check(&redis, 0..100);
    /// ```
    pub fn executables(
        name: &'static str,
        nodes: u32,
        executable: impl Fn(Node) -> Executable + Send + Sync + 'static,
    ) -> Self {
        // For the processes that will run the seeds of a test or a campaign.
        fix_addresses();
        let groups = vec![Group::new(NODE, nodes, Arc::new(executable))];
        let servers = Servers { groups, ..Servers::default() };
        Programs::of(Setup::new(name, nodes), Workload::default(), servers, None, |_, _| {
            Reply::Done
        })
    }
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    pub(crate) fn of(
        setup: Setup,
        workload: Workload<Q>,
        mut servers: Servers,
        client: Option<Client<Q, A>>,
        reply: fn(&Q, &A) -> Reply,
    ) -> Self {
        servers.prepared.take();
        let (checks, published) = (Checks::new(C::properties()), take(&mut servers.published));
        let programs = Programs {
            setup,
            workload,
            checks,
            servers,
            client,
            driver: None,
            reply,
            recall: None,
            last: None,
        };
        published.into_iter().fold(programs.replanned().with_properties_of_ends(), Programs::keep)
    }

    /// Checks that the scenario can change its type.
    ///
    /// A function is compiled for the world of one type: its machines, history and ghost state. A run of
    /// the new type has no such world. A copy would cost as much as the disks for each event, and its
    /// history or ghost state would stay empty, so that a property about them could never fail.
    #[track_caller]
    pub(crate) fn assert_no_world_is_taken(&self) {
        assert!(
            self.driver.is_none(),
            "a driver takes the ghost state, so no clients or checkers can follow it"
        );
        let is_kept = |name: &&str| {
            self.servers.published.iter().any(|kept| kept.name == *name)
                || [SUCCEED, IN_TIME].contains(name)
        };
        let mut names = self.checks.properties.iter().map(Property::name);
        let (what, remedy) = if let Some(name) = names.find(|name| !is_kept(name)) {
            (format!("the property {name:?}"), ", or use a method that ends in `_published`")
        } else if self.checks.settled.is_some() {
            ("`settled`".to_owned(), ", or use `end_early`")
        } else if self.checks.recoverable.is_some() {
            ("`recoverable`".to_owned(), "")
        } else {
            return;
        };
        panic!(
            "{what} takes the world, whose type clients and checkers change: add it after them{remedy}"
        );
    }

    /// Adds the ghost state and the properties of a [`Checker`].
    ///
    /// # Panics
    ///
    /// If it is called after a method whose function takes the [`World`], or after another checker.
    #[must_use]
    #[track_caller]
    pub fn checked<D: Checker<Program<Q, A>>>(self) -> Programs<Q, A, D> {
        self.assert_no_world_is_taken();
        let checked =
            Programs::of(self.setup, self.workload, self.servers, self.client, self.reply);
        Programs { recall: self.recall, ..checked }
    }

    /// Adds knobs that seeds vary. A program reads their values with [`Node::knob`].
    #[must_use]
    pub fn tuned(mut self, knobs: impl Into<Vec<Knob>>) -> Self {
        self.setup.knobs = knobs.into();
        self.changed()
    }

    /// Adds a newer version of the program; see [`Scenario::versions`]. Nodes begin with the program of
    /// [`new`](Programs::new), whose version is called `original`. Seeds stop them, and start them again
    /// with another version and the same files.
    #[must_use]
    pub fn upgrade<F: Future<Output = ()> + 'static>(
        self,
        version: &'static str,
        program: impl Fn(Node) -> F + Send + Sync + 'static,
    ) -> Self {
        let first = self.servers.groups[0].name;
        self.upgrade_group(first, version, everlasting(program))
    }

    /// Like [`upgrade`](Programs::upgrade), with an executable for the nodes of a group. The first group is
    /// `"node"`, unless it is [named](Programs::named). Several groups can change in the same version; the
    /// nodes of the others only restart.
    ///
    /// # Panics
    ///
    /// If there is no such group yet, or if it has a version of this name.
    #[must_use]
    #[track_caller]
    pub fn upgrade_group(
        mut self,
        group: &str,
        version: &'static str,
        executable: impl Fn(Node) -> Executable + Send + Sync + 'static,
    ) -> Self {
        let versions = &mut self.setup.versions;
        for name in [ORIGINAL, version] {
            if !versions.contains(&name) {
                versions.push(name);
            }
        }
        let position = versions.iter().position(|other| *other == version).expect("it was added");
        let Some(found) = self.servers.groups.iter_mut().find(|other| other.name == group) else {
            panic!("there is no group {group:?}: add it with `beside` or `named` first")
        };
        let replaced =
            found.versions.insert(position, Temporary::of_test().give(Arc::new(executable)));
        assert!(replaced.is_none(), "two versions are called {version:?}");
        self.changed()
    }

    /// Adds a group of `count` nodes with another program. They are called `GROUP-0`, `GROUP-1` and so on, and a
    /// single one also `GROUP`. Their numbers follow those of the earlier groups, and precede those of clients.
    ///
    /// ```no_run
    /// # use stormglass_process::{Executable, Programs};
    /// # async fn serve(database: &str) {}
    /// let orders = Programs::new("orders", 2, |_| serve("db:6379"))
    ///     .beside("db", 1, |_| Executable::new("redis-server").ready_at(6379));
    /// ```
    #[must_use]
    pub fn beside(
        mut self,
        group: &'static str,
        count: u32,
        executable: impl Fn(Node) -> Executable + Send + Sync + 'static,
    ) -> Self {
        self.servers.groups.push(Group::new(group, count, Arc::new(executable)));
        self.setup.nodes += count;
        if let Receivers::After { servers, .. } = &mut self.workload.receivers {
            *servers = self.setup.nodes;
        }
        self.changed()
    }

    /// Names the first group of nodes, as [`beside`](Programs::beside) does the others. `node-0`, `node-1` and
    /// so on always find the nodes of these numbers.
    #[must_use]
    pub fn named(mut self, group: &'static str) -> Self {
        self.servers.groups[0].name = group;
        self.changed()
    }

    /// Makes the first groups services of Compose: a single node has the plain name of its group, and any name is free.
    #[doc(hidden)]
    #[must_use]
    pub fn with_services(mut self, count: usize) -> Self {
        self.servers.groups.iter_mut().take(count).for_each(|group| group.is_service = true);
        self.changed()
    }

    /// Lets requests and faults wait for at least this time, for example until a cluster has formed. By default
    /// they only wait until all nodes are [ready](Executable::ready_at).
    #[must_use]
    pub fn warm_up(mut self, least: Duration) -> Self {
        self.servers.warm_up = least;
        self.replanned()
    }

    /// Lets so many successive seeds continue from a snapshot of one [warm-up](Programs::warm_up). That saves the start
    /// of the nodes. But those seeds have the same knobs and wrong clocks, and their nodes the same random numbers until
    /// they restart. With a [learned plan](Programs::learned_plan) and an expensive start, the default is 16, or 4 with
    /// knobs. Otherwise it is 1. Only the log of a learned plan keeps its number; others need the same one.
    #[must_use]
    pub fn seeds_per_start(mut self, seeds: u32) -> Self {
        self.servers.seeds_per_start = Some(seeds);
        self.replanned()
    }

    /// Sets whether similar runs continue from snapshots of their common beginning, as those that shrink or explain a
    /// failure, and whether the seeds of functions share a process. They do by default. Otherwise the results are the
    /// same and take more time, but less memory.
    #[must_use]
    pub fn snapshots(mut self, on: bool) -> Self {
        self.servers.avoids_snapshots = !on;
        self
    }

    /// Sets the date at which runs start. The default is 2026-12-01 00:00:00 UTC. A log keeps the date of its run.
    ///
    /// # Panics
    ///
    /// If it is not between 1970 and 2200.
    #[must_use]
    #[track_caller]
    pub fn start_date(mut self, date: SystemTime) -> Self {
        const LATEST: Duration = Duration::from_secs(7_258_118_400);
        let since_epoch = date.duration_since(UNIX_EPOCH).ok().filter(|since| *since <= LATEST);
        self.servers.start_date =
            Some(Time::ZERO + since_epoch.expect("a run starts between 1970 and 2200"));
        self.changed()
    }

    /// Sets the time from the `SIGTERM` of a [graceful stop](crate::faults::GRACEFUL_STOP) to the kill. The default
    /// is 2 s. A stop begins only if this time ends within the fault phase.
    #[must_use]
    pub fn grace_period(mut self, grace: Duration) -> Self {
        self.servers.grace = Some(grace);
        self
    }

    /// Gives the tokio runtime of each async function so many worker threads, as `#[tokio::main]` does. Its tasks
    /// then run in varying order, and in parallel. By default they take turns on one thread, in tokio's fixed order.
    ///
    /// # Panics
    ///
    /// If `count` is 0.
    #[must_use]
    #[track_caller]
    pub fn worker_threads(mut self, count: usize) -> Self {
        assert!(count > 0, "a runtime needs at least one worker thread");
        self.servers.common.workers = Some(Workers(count));
        self.changed()
    }

    /// Sets the memory, disk, threads and processes that each node may use, unless it has
    /// [its own limits](Executable::limits).
    #[must_use]
    pub fn limits(mut self, limits: NodeLimits) -> Self {
        self.servers.common.limits = limits;
        self.changed()
    }

    /// Lets stories show the system calls of executables, as `strace` does. The runs stay the same.
    #[must_use]
    pub fn show_calls(mut self) -> Self {
        self.servers.common.shows_calls = true;
        self
    }

    /// Forgets the preparation, which depends on an option that has changed.
    pub(crate) fn changed(mut self) -> Self {
        self.servers.prepared.take();
        self.replanned()
    }

    stormglass_simulator::builder_methods!(Q, ask, always, finally, sometimes, eventually);

    /// Like [`ask`](Programs::ask), for requests that must differ: `request` also gets the number of each,
    /// from 1.
    #[must_use]
    pub fn ask_numbered(
        self,
        times: u32,
        request: impl Fn(u64, &mut Rng) -> Q + Send + Sync + 'static,
    ) -> Self {
        self.drawing(times, Draw::closure(request))
    }

    /// Sets the time after which the outcome of an operation is unknown, and its client begins the next
    /// one. A client whose node crashes waits as long. The default is a minute.
    #[must_use]
    pub fn patience(mut self, patience: Duration) -> Self {
        self.servers.patience = Some(patience);
        self.replanned()
    }

    /// Names the data to and from a port in logs and stories, for a protocol of your own.
    #[must_use]
    pub fn classify(mut self, port: u16, classifier: Classifier) -> Self {
        self.servers.common.classifiers.push((port, classifier));
        self
    }

    /// Adds a [failure domain](Scenario::domains) of one or more nodes, such as a rack.
    #[must_use]
    pub fn domain(mut self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        self.setup.listed_domains.push(Vec::from_iter(BTreeSet::from_iter(nodes)));
        self
    }

    /// Lets links be cut or clogged for one of these ports alone.
    #[must_use]
    pub fn ports(mut self, ports: &[u16]) -> Self {
        self.servers.planes = ports.iter().copied().map(plane_of).collect::<Vec<_>>().leak();
        self
    }

    /// If true, faults also split and delay the data of connections within a node, as far as Linux can on one computer.
    /// The first 4 KiB of a write stay together, and a fault delays data by at most 5 ms. The default is false.
    #[must_use]
    pub fn loopback(mut self, on: bool) -> Self {
        self.servers.common.has_loopback_faults = on;
        self.changed()
    }

    /// Sets the guarantees of the file system in a power failure. The default is [`CrashModel::Ext4`].
    #[must_use]
    pub fn crash_model(mut self, model: CrashModel) -> Self {
        self.servers.common.crash_model = model;
        self
    }

    /// Lets faults damage the files in a folder of a node before each start: a flipped bit, a file that is cut
    /// off, or an empty folder. Call it for as many nodes as the service can lose. A relative path begins at `/`.
    /// A campaign reports a folder in which no run leaves a file as never reached.
    #[must_use]
    pub fn damage_files(mut self, node: NodeId, folder: impl Into<std::path::PathBuf>) -> Self {
        self.servers.common.damaged.push((node, folder.into()));
        self
    }

    /// Interprets the answers of clients for the [history](stormglass_simulator::Cluster::history). By
    /// default, each operation has taken effect.
    #[must_use]
    pub fn reply(mut self, reply: fn(&Q, &A) -> Reply) -> Self {
        self.reply = reply;
        self
    }

    /// Lets clients make their requests of earlier answers; see [`recall`](stormglass_simulator::Clients::recall).
    #[must_use]
    pub fn recall(mut self, recall: Recall<Q, A>) -> Self {
        self.recall = Some(recall);
        self
    }
}
