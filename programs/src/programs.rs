use std::fmt::Debug;
use std::future::{Future, pending};
use std::hash::Hash;
use std::io::{self, Read, Write};
use std::mem::take;
use std::process::ExitStatus;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use stormglass_kernel::faults::{FAILING_SYNC, FULL_DISK};
use stormglass_kernel::{Classifier, DiskCall, plane_of};
use stormglass_machine::{FaultFamily, FaultSwitch, Kind, NodeId, Rng};
use stormglass_simulator::builder::{Checks, Draw, Receivers, Setup, Workload};
use stormglass_simulator::{
    Asked, Checker, Clients, Cluster, Event, Isolation, Knob, Knobs, LoggedRequest, MachineInfo,
    Property, Reply, Scenario, Settings, Verdict, World, ensure,
};
use stormglass_symbols::{fix_addresses, fork, publish, try_to_fix_addresses};

use crate::node::Tunables;
use crate::panics::Rules;
use crate::program::{Desk, Main, NoRequest, Start};
use crate::published::{Kept, When};
use crate::{Node, Program, Published, output};

/// A cluster whose nodes run an async program.
///
/// The methods work in any order, with one exception. [`clients`](Programs::clients) and the checkers
/// change the type of the scenario, so they come before each function that takes its [`World`] or its
/// requests. The methods that end in `_published` add properties that take neither.
pub struct Programs<Q = NoRequest, A = (), C = ()>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    setup: Setup,
    pub(crate) workload: Workload<Q>,
    checks: Checks<Self>,
    pub(crate) servers: Servers,
    client: Option<Client<Q, A>>,
    reply: fn(&Q, &A) -> Reply,
}

/// The options of programs that depend on no type of the scenario.
#[derive(Default)]
pub(crate) struct Servers {
    /// The program of each version.
    programs: Vec<Arc<dyn Fn(Node) -> Main + Send + Sync>>,
    classifiers: Vec<(u16, Classifier)>,
    planes: &'static [&'static str],
    rules: Rules,
    published: Vec<Kept>,
    pub(crate) patience: Option<Duration>,
    /// The shortest recovery phase in which the checker can judge a run.
    pub(crate) least_recovery: Duration,
}

/// Name of the first version of a program that has upgrades.
const ORIGINAL: &str = "original";

/// Creates the main function of a client's node.
type Client<Q, A> = Arc<dyn Fn(Rc<Desk<Q, A>>) -> Main + Send + Sync>;

/// The default time for which a client waits for the answer to an operation.
const PATIENCE: Duration = Duration::from_secs(60);

/// Runs each seed in a child of this process.
struct Forked;

impl Isolation for Forked {
    fn run(
        &self,
        child: &mut (dyn FnMut(&mut dyn Write) + Send),
        parent: &mut dyn FnMut(&mut dyn Read),
    ) -> io::Result<ExitStatus> {
        fork(child, parent)
    }

    fn why_processes_differ(&self) -> Option<String> {
        let error = try_to_fix_addresses().err()?;
        Some(format!(
            "this computer refuses personality(ADDR_NO_RANDOMIZE): {error}. So each process has other \
             addresses, from which some hash maps take their order. Docker and Podman allow the call with \
             --security-opt seccomp=unconfined"
        ))
    }
}

impl Programs {
    /// Creates a cluster of `nodes` nodes that all run `program`.
    pub fn new<F>(
        name: &'static str,
        nodes: u32,
        program: impl Fn(Node) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = ()> + 'static,
    {
        // For the processes that will run the seeds of a test or a campaign.
        fix_addresses();
        let mut servers = Servers::default();
        servers.programs.push(Arc::new(move |node| Box::pin(program(node))));
        Programs::of(Setup::new(name, nodes), Workload::default(), servers, None, |_, _| {
            Reply::Done
        })
    }

    /// Adds `count` nodes with a client each. `client` handles one request, by asking the other nodes
    /// with whatever library real clients use.
    ///
    /// # Panics
    ///
    /// If it is called after a method whose function takes the [`World`].
    #[must_use]
    #[track_caller]
    pub fn clients<Q, A, F>(
        self,
        count: u32,
        client: impl Fn(Q) -> F + Clone + Send + Sync + 'static,
    ) -> Programs<Q, A>
    where
        Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
        A: Clone + Hash + Debug + 'static,
        F: Future<Output = A> + 'static,
    {
        self.assert_no_world_is_taken();
        let client: Client<Q, A> = Arc::new(move |desk| {
            let client = client.clone();
            Box::pin(async move {
                loop {
                    let (id, request) = desk.next().await;
                    let (answer, desk) = (client(request), desk.clone());
                    tokio::task::spawn_local(async move { desk.answer(id, answer.await) });
                }
            })
        });
        let mut workload = self.workload.with_other_requests();
        workload.clients = Some(count);
        workload.receivers = Receivers::After(self.setup.nodes);
        Programs::of(self.setup, workload, self.servers, Some(client), |_, _| Reply::Done)
    }
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    fn of(
        setup: Setup,
        workload: Workload<Q>,
        mut servers: Servers,
        client: Option<Client<Q, A>>,
        reply: fn(&Q, &A) -> Reply,
    ) -> Self {
        let (checks, published) = (Checks::new(C::properties()), take(&mut servers.published));
        let programs = Programs { setup, workload, checks, servers, client, reply };
        published.into_iter().fold(programs, Programs::keep)
    }

    /// Checks that the scenario can change its type.
    ///
    /// A function is compiled for the world of one type: its machines, history and ghost state. A run of
    /// the new type has no such world. A copy would cost as much as the disks for each event, and its
    /// history or ghost state would stay empty, so that a property about them could never fail.
    #[track_caller]
    fn assert_no_world_is_taken(&self) {
        let is_kept = |name: &&str| self.servers.published.iter().any(|kept| kept.name == *name);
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
        Programs::of(self.setup, self.workload, self.servers, self.client, self.reply)
    }

    /// Adds knobs that seeds vary. A program reads their values with [`Node::knob`].
    #[must_use]
    pub fn tuned(mut self, knobs: impl Into<Vec<Knob>>) -> Self {
        self.setup.knobs = knobs.into();
        self
    }

    /// Adds a newer version of the program; see [`Scenario::versions`]. Nodes begin with the program of
    /// [`new`](Programs::new), whose version is called `original`. Seeds stop them, and start them again
    /// with another version and the same files.
    #[must_use]
    pub fn upgrade<F: Future<Output = ()> + 'static>(
        mut self,
        version: &'static str,
        program: impl Fn(Node) -> F + Send + Sync + 'static,
    ) -> Self {
        if self.setup.versions.is_empty() {
            self.setup.versions.push(ORIGINAL);
        }
        self.setup.versions.push(version);
        self.servers.programs.push(Arc::new(move |node| Box::pin(program(node))));
        self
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
        self
    }

    /// Names the data to and from a port in logs and stories, for a protocol of your own.
    #[must_use]
    pub fn classify(mut self, port: u16, classifier: Classifier) -> Self {
        self.servers.classifiers.push((port, classifier));
        self
    }

    /// Lets links be cut or clogged for one of these ports alone.
    #[must_use]
    pub fn ports(mut self, ports: &[u16]) -> Self {
        self.servers.planes = ports.iter().copied().map(plane_of).collect::<Vec<_>>().leak();
        self
    }

    /// Allows the panics whose message contains this text. Any other panic of a task or a thread fails the run.
    ///
    /// An allowed panic is counted in the report, and has its usual effect. If it ends the program, that starts
    /// again after 500 ms.
    #[must_use]
    pub fn allow_panic(mut self, message: impl Into<String>) -> Self {
        self.servers.rules.messages.push(message.into());
        self
    }

    /// Like [`allow_panic`](Programs::allow_panic), for the panics in a folder, a file or a line:
    /// `"rumqttd-0.20.0"`, `"src/broker.rs"` or `"src/broker.rs:544"`.
    #[must_use]
    pub fn allow_panic_at(mut self, place: impl Into<String>) -> Self {
        self.servers.rules.places.push(place.into());
        self
    }

    /// Fails the run if a program panics or exits because of `ENOSPC` or `EIO`. By default that is only counted.
    #[must_use]
    pub fn must_survive_disk_errors(mut self) -> Self {
        self.servers.rules.must_survive_disk_errors = true;
        self
    }

    /// Interprets the answers of clients for the [history](stormglass_simulator::Cluster::history). By
    /// default, each operation has taken effect.
    #[must_use]
    pub fn reply(mut self, reply: fn(&Q, &A) -> Reply) -> Self {
        self.reply = reply;
        self
    }

    /// Like [`always`](Programs::always), for a property of the published values.
    #[must_use]
    pub fn always_published(
        self,
        name: &'static str,
        check: impl Fn(&Published<'_>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        self.keep(Kept { name, when: When::Always, check: Arc::new(check) })
    }

    /// Like [`finally`](Programs::finally), for a property of the published values.
    #[must_use]
    pub fn finally_published(
        self,
        name: &'static str,
        check: impl Fn(&Published<'_>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        self.keep(Kept { name, when: When::Finally, check: Arc::new(check) })
    }

    /// Like [`sometimes`](Programs::sometimes), for a state of the published values.
    #[must_use]
    pub fn sometimes_published(
        self,
        name: &'static str,
        check: impl Fn(&Published<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        let check = Arc::new(move |values: &Published<'_>| ensure(check(values), String::new));
        self.keep(Kept { name, when: When::Sometimes, check })
    }

    /// Like [`eventually`](Programs::eventually), for a property of the published values.
    #[must_use]
    pub fn eventually_published(
        self,
        name: &'static str,
        within: Duration,
        check: impl Fn(&Published<'_>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        self.keep(Kept { name, when: When::Eventually(within), check: Arc::new(check) })
    }

    /// Adds a property of the published values, and keeps it for the next type of the scenario.
    fn keep(mut self, kept: Kept) -> Self {
        self.servers.published.push(kept.clone());
        let (Kept { name, when, check }, servers) = (kept, self.setup.nodes);
        let check = move |world: &World<'_, Self>| check(&Published::new(world, servers));
        match when {
            When::Always => self.always(name, move |world, _| check(world)),
            When::Finally => self.finally(name, check),
            When::Sometimes => self.sometimes(name, move |world, _| check(world).is_ok()),
            When::Eventually(within) => self.eventually(name, within, check),
        }
    }
}

impl<Q, A, C> Scenario for Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    type Machine = Program<Q, A>;
    type Ghost = C;

    stormglass_simulator::scenario_methods!();

    fn requests(&self, count: u32, rng: &mut Rng, asked: &mut Vec<Asked<Q>>) {
        self.workload.requests(&self.setup.settings, count, rng, asked);
    }

    fn observe(
        &self,
        checker: &mut C,
        cluster: &Cluster<Program<Q, A>>,
        event: Event<'_, Program<Q, A>>,
    ) {
        checker.observe(cluster, event);
    }

    fn nodes(&self) -> std::ops::RangeInclusive<u32> {
        let all = self.setup.nodes + self.workload.clients.unwrap_or(0);
        all..=all
    }

    fn machine(&self, node: NodeId, count: u32) -> Program<Q, A> {
        self.tuned_machine(node, count, &Knobs::default())
    }

    fn tuned_machine(&self, node: NodeId, count: u32, knobs: &Knobs) -> Program<Q, A> {
        self.versioned_machine(0, node, count, knobs)
    }

    fn versioned_machine(
        &self,
        version: usize,
        node: NodeId,
        count: u32,
        knobs: &Knobs,
    ) -> Program<Q, A> {
        let main: Start<Q, A> = match &self.client {
            Some(client) if node.0 >= self.setup.nodes => {
                let client = client.clone();
                Rc::new(move |desk| client(desk))
            }
            _ => {
                let program = self.servers.programs[version].clone();
                let (node, knobs) = (Node::new(node, self.setup.nodes), knobs.clone());
                Rc::new(move |_| {
                    publish(Tunables(knobs.clone()));
                    let main = program(node);
                    Box::pin(async move {
                        main.await;
                        // Tasks go on after the main function.
                        pending().await
                    })
                })
            }
        };
        let faults = &self.setup.settings.faults;
        let is_on = |family: FaultFamily| {
            let is_its = |switch: &&FaultSwitch| [family.on(), family.off()].contains(switch);
            self.setup.switches.iter().rfind(is_its) == Some(&family.on())
        };
        let calls = [
            (DiskCall::Write, faults.full_disk || is_on(FULL_DISK)),
            (DiskCall::Sync, faults.failing_flush || is_on(FAILING_SYNC)),
        ];
        let failing = calls.into_iter().filter_map(|(call, fails)| fails.then_some(call));
        let Servers { classifiers, rules, .. } = &self.servers;
        Program::new(node, count, classifiers.clone(), failing.collect(), rules.clone(), main)
    }

    /// Programs have statics, which a new run must find as the first one did.
    fn isolation(&self) -> Option<&dyn Isolation> {
        Some(&Forked)
    }

    /// Describes a program by its last output.
    fn machine_info(&self) -> MachineInfo<Self> {
        let describe = |program: &Program<Q, A>| output::describe(program.printed());
        let (simpler, planes) = (self.workload.simpler, self.servers.planes);
        MachineInfo { describe, simpler, planes, ..MachineInfo::default() }
    }

    fn settings(&self) -> Settings {
        let mut settings = self.setup.settings.clone();
        settings.calm = settings.calm.max(self.servers.least_recovery);
        // Requests are made on the node that asks.
        settings.faults.client_link = false;
        settings
    }

    fn clients(&self) -> Option<Clients<Program<Q, A>>> {
        self.client.as_ref()?;
        let patience = self.servers.patience.unwrap_or(PATIENCE);
        Some(Clients::new(self.reply).latency(Duration::ZERO).timeout(patience).attempts(1))
    }
}
