use std::fmt::Debug;
use std::future::{Future, pending};
use std::hash::Hash;
use std::io::{self, Read, Write};
use std::process::ExitStatus;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use stormglass_kernel::faults::{FAILING_SYNC, FULL_DISK};
use stormglass_kernel::{Classifier, DiskCall, plane_of};
use stormglass_machine::{Dice, FaultSwitch, Kind, NodeId};
use stormglass_simulator::{
    Asked, Checker, Clients, Closures, Cluster, Event, Isolation, LoggedRequest, MachineInfo,
    Property, Reply, Scenario, Settings, Verdict, World,
};
use stormglass_symbols::{fix_addresses, fork, try_to_fix_addresses};

use crate::panics::Rules;
use crate::program::{Desk, Main, NoRequest, Start};
use crate::{Node, Program, output};

/// A cluster whose nodes run an async program.
pub struct Programs<Q = NoRequest, A = (), C = ()>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    servers: Servers,
    workload: Workload<Q, A>,
    properties: Vec<Property<Self>>,
    closures: Closures<Self>,
    settled: Option<fn(&World<'_, Self>) -> bool>,
}

/// The nodes that run the program, and their world.
struct Servers {
    name: &'static str,
    count: u32,
    program: Arc<dyn Fn(Node) -> Main + Send + Sync>,
    settings: Settings,
    switches: Vec<FaultSwitch>,
    classifiers: Vec<(u16, Classifier)>,
    planes: &'static [&'static str],
    core: Option<u32>,
    rules: Rules,
}

/// The further nodes that ask them, and their requests.
struct Workload<Q, A> {
    clients: u32,
    client: Option<Client<Q, A>>,
    /// Number of requests in the fault phase.
    times: u32,
    /// Number of requests after it.
    later: u32,
    /// Number of requests in a burst.
    burst: u32,
    draw: Option<Draw<Q>>,
    reply: fn(&Q, &A) -> Reply,
    patience: Duration,
}

impl<Q, A> Workload<Q, A> {
    fn new(clients: u32, client: Option<Client<Q, A>>) -> Self {
        Workload {
            clients,
            client,
            times: 0,
            later: 0,
            burst: 1,
            draw: None,
            reply: |_, _| Reply::Done,
            patience: PATIENCE,
        }
    }
}

/// Draws the request with this number.
type Draw<Q> = Box<dyn Fn(u64, &mut Dice) -> Q + Send + Sync>;

/// The requests after the faults are made within this time.
const SOON: Duration = Duration::from_secs(1);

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
        let servers = Servers {
            name,
            count: nodes,
            program: Arc::new(move |node| Box::pin(program(node))),
            settings: Settings::default(),
            switches: Vec::new(),
            classifiers: Vec::new(),
            planes: &[],
            core: None,
            rules: Rules::default(),
        };
        Programs::of(servers, Workload::new(0, None))
    }

    /// Adds `count` nodes with a client each. `client` handles one request, by asking the other nodes
    /// with whatever library real clients use.
    #[must_use]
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
        assert!(self.is_unchecked(), "clients come before properties and `settled`");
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
        Programs::of(self.servers, Workload::new(count, Some(client)))
    }
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    fn of(servers: Servers, workload: Workload<Q, A>) -> Self {
        let (properties, closures) = (C::properties(), Closures::default());
        Programs { servers, workload, properties, closures, settled: None }
    }

    fn is_unchecked(&self) -> bool {
        self.properties.is_empty() && self.settled.is_none()
    }

    /// Adds the ghost state and the properties of a [`Checker`].
    ///
    /// # Panics
    ///
    /// If it is called after a property was added.
    #[must_use]
    pub fn checked<D: Checker<Program<Q, A>>>(self) -> Programs<Q, A, D> {
        assert!(self.is_unchecked(), "a checker comes before properties and `settled`");
        Programs::of(self.servers, self.workload)
    }

    /// Lets the clients make requests at random times of the fault phase. `request` draws each.
    #[must_use]
    pub fn ask(self, times: u32, request: impl Fn(&mut Dice) -> Q + Send + Sync + 'static) -> Self {
        self.ask_numbered(times, move |_, rng| request(rng))
    }

    /// Like [`ask`](Programs::ask), for requests that must differ: `request` also gets the number of each,
    /// from 1.
    #[must_use]
    pub fn ask_numbered(
        mut self,
        times: u32,
        request: impl Fn(u64, &mut Dice) -> Q + Send + Sync + 'static,
    ) -> Self {
        self.workload.times = times;
        self.workload.draw = Some(Box::new(request));
        self
    }

    /// Adds requests in the first second of the recovery phase.
    #[must_use]
    pub fn ask_later(mut self, times: u32) -> Self {
        self.workload.later = times;
        self
    }

    /// Sends the requests of the fault phase in bursts of this size, so that they overlap. A burst
    /// lasts for at most four latencies.
    ///
    /// # Panics
    ///
    /// If the size is 0.
    #[must_use]
    pub fn bursts(mut self, size: u32) -> Self {
        assert!(size > 0, "a burst has at least one request");
        self.workload.burst = size;
        self
    }

    /// Sets the time after which the outcome of an operation is unknown, and its client begins the next
    /// one. A client whose node crashes waits as long. The default is a minute.
    #[must_use]
    pub fn patience(mut self, patience: Duration) -> Self {
        self.workload.patience = patience;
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

    /// Sets the number of nodes that must be enough for liveness; see [`Scenario::core`]. The nodes of
    /// clients count, too.
    #[must_use]
    pub fn core(mut self, size: u32) -> Self {
        self.servers.core = Some(size);
        self
    }

    /// Lets runs end early once nothing more can happen; see [`Scenario::settled`].
    #[must_use]
    pub fn settled(self, settled: fn(&World<'_, Self>) -> bool) -> Self {
        Programs { settled: Some(settled), ..self }
    }

    /// Interprets the answers of clients for the [history](stormglass_simulator::Cluster::history). By
    /// default, each operation has taken effect.
    #[must_use]
    pub fn reply(mut self, reply: fn(&Q, &A) -> Reply) -> Self {
        self.workload.reply = reply;
        self
    }

    /// Sets latencies, durations and allowed faults.
    #[must_use]
    pub fn settings(mut self, settings: Settings) -> Self {
        self.servers.settings = settings;
        self
    }

    /// Switches a fault family on or off: one of [`faults`](crate::faults), or one that the program declares.
    #[must_use]
    pub fn switch(mut self, switch: FaultSwitch) -> Self {
        self.servers.switches.push(switch);
        self
    }

    /// Adds a property that holds after every event; see [`Property::always`].
    #[must_use]
    pub fn always(
        mut self,
        name: &'static str,
        check: impl Fn(&World<'_, Self>, NodeId) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        let property = self.closures.always(name, check);
        self.property(property)
    }

    /// Adds a property that holds at the end of the run; see [`Property::finally`].
    #[must_use]
    pub fn finally(
        mut self,
        name: &'static str,
        check: impl Fn(&World<'_, Self>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        let property = self.closures.finally(name, check);
        self.property(property)
    }

    /// Adds a state that some seed reaches; see [`Property::sometimes`].
    #[must_use]
    pub fn sometimes(
        mut self,
        name: &'static str,
        check: impl Fn(&World<'_, Self>, NodeId) -> bool + Send + Sync + 'static,
    ) -> Self {
        let property = self.closures.sometimes(name, check);
        self.property(property)
    }

    /// Adds a property.
    #[must_use]
    pub fn property(mut self, property: Property<Self>) -> Self {
        self.properties.push(property);
        self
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

    fn name(&self) -> &str {
        self.servers.name
    }

    fn nodes(&self) -> std::ops::RangeInclusive<u32> {
        let all = self.servers.count + self.workload.clients;
        all..=all
    }

    fn machine(&self, node: NodeId, count: u32) -> Program<Q, A> {
        let main: Start<Q, A> = match &self.workload.client {
            Some(client) if node.0 >= self.servers.count => {
                let client = client.clone();
                Rc::new(move |desk| client(desk))
            }
            _ => {
                let (program, node) =
                    (self.servers.program.clone(), Node::new(node, self.servers.count));
                Rc::new(move |_| {
                    let main = program(node);
                    Box::pin(async move {
                        main.await;
                        // Tasks go on after the main function.
                        pending().await
                    })
                })
            }
        };
        let faults = &self.servers.settings.faults;
        let switches = self.fault_switches();
        let calls = [
            (DiskCall::Write, faults.full_disk || switches.contains(&FULL_DISK.on())),
            (DiskCall::Sync, faults.failing_flush || switches.contains(&FAILING_SYNC.on())),
        ];
        let failing = calls.into_iter().filter_map(|(call, fails)| fails.then_some(call));
        let Servers { classifiers, rules, .. } = &self.servers;
        Program::new(node, count, classifiers.clone(), failing.collect(), rules.clone(), main)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }

    fn closures(&self) -> Option<&Closures<Self>> {
        Some(&self.closures)
    }

    /// Programs have statics, which a new run must find as the first one did.
    fn isolation(&self) -> Option<&dyn Isolation> {
        Some(&Forked)
    }

    /// Describes a program by its last output.
    fn machine_info(&self) -> MachineInfo<Self> {
        let describe = |program: &Program<Q, A>| output::describe(program.printed());
        MachineInfo { describe, planes: self.servers.planes, ..MachineInfo::default() }
    }

    fn settings(&self) -> Settings {
        let mut settings = self.servers.settings.clone();
        // Requests are made on the node that asks.
        settings.faults.client_link = false;
        settings
    }

    fn fault_switches(&self) -> Vec<FaultSwitch> {
        self.servers.switches.clone()
    }

    fn clients(&self) -> Option<Clients<Program<Q, A>>> {
        self.workload.client.as_ref()?;
        let clients = Clients::new(self.workload.reply)
            .latency(Duration::ZERO)
            .timeout(self.workload.patience);
        Some(clients.attempts(1))
    }

    fn core(&self, _: u32) -> Option<u32> {
        self.servers.core
    }

    fn settled(&self, world: &World<'_, Self>) -> bool {
        self.settled.is_some_and(|settled| settled(world))
    }

    fn observe(
        &self,
        checker: &mut C,
        cluster: &Cluster<Program<Q, A>>,
        event: Event<'_, Program<Q, A>>,
    ) {
        checker.observe(cluster, event);
    }

    fn requests(&self, _: u32, rng: &mut Dice, asked: &mut Vec<Asked<Q>>) {
        let Workload { clients, times, later, burst, draw: Some(ref draw), .. } = self.workload
        else {
            return;
        };
        let Settings { storm, latency, .. } = self.servers.settings;
        let mut begun = Duration::ZERO;
        for number in 1..=times + later {
            let begins_burst = (number - 1) % burst == 0;
            let (start, span) = match number <= times {
                true if begins_burst => (Duration::ZERO, storm),
                true => (begun, (latency * 4).min(storm - begun)),
                false => (storm, SOON),
            };
            let at = start + Duration::from_millis(rng.below(span.as_millis() as u64 + 1));
            if begins_burst {
                begun = at;
            }
            let client = rng.below(u64::from(clients)) as u32;
            let node = NodeId(self.servers.count + client);
            asked.push(Asked { client, at, node, request: draw(number.into(), rng) });
        }
    }
}
