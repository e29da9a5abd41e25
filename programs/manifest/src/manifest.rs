//! The content of a manifest, with all placeholders filled in.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use stormglass_images::Image;
use stormglass_machine::{FaultSwitch, NodeId};
use stormglass_process::Executable;
use stormglass_process::internal::{Installations, Rules};
use stormglass_simulator::{Faults, Settings};

use crate::antithesis::SetUp;
use crate::automatic::Automatic;
use crate::change::Change;
use crate::compose::Compose;
use crate::flows::{CHECKER, Flows};
use crate::http::Endpoints;
use crate::known::Defect;
use crate::operators::Operators;
use crate::options::ClusterOption;
use crate::outside::Outside;
use crate::settings::Setting;
use crate::work::Work;
use crate::workload::Workload;

/// The working folder of each node, which shows the folder of the manifest.
pub(crate) const FOLDER: &str = "/project";

/// The home folder of each node.
pub(crate) const HOME: &str = "/tmp";

const LONGEST_NAME: usize = 40;

/// A checked `stormglass.toml` or Compose file.
#[derive(Clone, Debug)]
pub struct Manifest {
    pub(crate) file: PathBuf,
    /// The name under which a replay looks for it.
    pub(crate) file_name: String,
    /// The files of its folder that it names, with their checksums.
    pub(crate) named_files: Vec<(String, String)>,
    /// The absolute folder to which its paths are relative.
    pub(crate) folder: PathBuf,
    /// Found when the first scenario is made, since that runs version managers.
    pub(crate) installations: Arc<OnceLock<Arc<Installations>>>,
    pub(crate) text: String,
    pub(crate) compose: Option<Compose>,
    pub(crate) name: String,
    /// Servers, clients and checks, in the order of the numbers of their nodes.
    pub(crate) groups: Vec<Group>,
    /// The primary of each node that is a read replica.
    pub(crate) replicas: BTreeMap<NodeId, NodeId>,
    pub(crate) clients: Option<Clients>,
    /// The requests of clients that have no process.
    pub(crate) http: Option<Endpoints>,
    pub(crate) flows: Option<Arc<Flows>>,
    pub(crate) work: Vec<Arc<Work>>,
    /// Set by [`Manifest::turn_outside_on`].
    pub(crate) outside: Option<Arc<Outside>>,
    pub(crate) checks: Checks,
    pub(crate) operators: Operators,
    /// The table `[settings]`.
    pub(crate) varied: Vec<Setting>,
    pub(crate) known: Vec<Defect>,
    /// A [gap](crate::gaps) fails its campaigns.
    pub(crate) is_draft: bool,
    /// See [`Manifest::deferring_scripts`].
    pub(crate) defers_scripts_after: Option<Duration>,
    pub(crate) set_up: Option<SetUp>,
    pub(crate) phases: Phases,
    pub(crate) faults: Faults,
    pub(crate) switches: Vec<FaultSwitch>,
    pub(crate) options: Vec<ClusterOption>,
    pub(crate) settings: Change<Settings>,
}

/// Nodes that have the same job. Their hosts are `NAME-0`, `NAME-1` and so on.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Group {
    pub(crate) name: String,
    pub(crate) role: Role,
    pub(crate) nodes: Vec<Node>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Role {
    Server,
    Client,
    /// Runs its command at random times of the fault phase.
    Anytime,
    /// Runs its command after the recovery.
    Finally,
    /// Runs the command of an operator beside the servers.
    Operator,
    /// Stands for the outside world, and has no process.
    Outside,
}

#[derive(Clone, Debug, Hash)]
pub(crate) struct Node {
    /// It has no words if the node only sends HTTP requests.
    pub(crate) run: Command,
    /// The command that succeeds once the node is ready.
    pub(crate) ready: Option<Command>,
    pub(crate) image: Option<Image>,
    pub(crate) upgrade: Option<Command>,
    pub(crate) prepare: Vec<Command>,
    pub(crate) env: Vec<(String, String)>,
    pub(crate) secrets: Secrets,
    /// The given files, by their paths in the node.
    pub(crate) files: Vec<(String, Content)>,
    pub(crate) options: Change<Executable>,
    pub(crate) rules: Rules,
    /// The time after the faults within which it must end, if it must.
    pub(crate) time_to_end: Option<Duration>,
    /// The commands that operators and comparisons run inside it.
    pub(crate) inner: Vec<Command>,
    /// The node as it is until a deploy replaces it, if that differs.
    pub(crate) old: Option<Box<Node>>,
    /// It belongs to a service of Compose, and does not see the folder of the manifest.
    pub(crate) is_service: bool,
}

/// The variables that come from an `env_file`.
#[derive(Clone, Hash)]
pub(crate) struct Secrets(pub(crate) Vec<(String, String)>);

impl std::fmt::Debug for Secrets {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_list().entries(self.0.iter().map(|(name, _)| name)).finish()
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Command {
    /// The executable and its arguments.
    pub(crate) words: Vec<String>,
    /// They contain a variable of Compose.
    pub(crate) may_be_secret: bool,
    pub(crate) file: PathBuf,
    pub(crate) line: usize,
    /// It is an item of a list that may be meant as the words of one command.
    pub(crate) may_be_word: bool,
    /// Its paths are those of the node, and do not begin in the folder of the manifest.
    pub(crate) is_verbatim: bool,
}

impl Command {
    /// True if an argument is `$NAME` or `--option=$NAME`.
    pub(crate) fn has_unexpanded_variable(&self) -> bool {
        self.words
            .iter()
            .any(|word| !word.contains(' ') && (word.starts_with('$') || word.contains("=$")))
    }

    /// The command as one would type it.
    pub(crate) fn text(&self) -> String {
        let shown = |word: &String| {
            if self.may_be_secret { crate::tree::masked(word) } else { word.clone() }
        };
        let words = Vec::from_iter(self.words.iter().map(shown));
        shlex::try_join(words.iter().map(String::as_str)).expect("no word has a zero byte")
    }
}

#[derive(Clone, Debug, Hash)]
pub(crate) enum Content {
    /// A file or folder of this computer.
    Path(PathBuf),
    Text(String),
}

#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Clients {
    pub(crate) workload: Workload,
    /// Most requests in the fault phase.
    pub(crate) operations: u32,
    pub(crate) fewest_operations: u32,
    /// Most requests that one client has in flight.
    pub(crate) concurrency: u32,
    /// Number of further requests per second, for the whole run.
    pub(crate) load: Option<u32>,
    /// The types of listed requests that need not succeed after the faults.
    pub(crate) may_fail: Vec<String>,
    /// The listed requests are flows.
    pub(crate) has_flows: bool,
    /// The types of HTTP requests that lack the key `declined`.
    pub(crate) without_declined: Vec<String>,
}

#[derive(Clone, Debug, Hash)]
pub(crate) struct Checks {
    /// Number of times that each `anytime` command runs.
    pub(crate) times: u32,
    /// The messages of assertions that some seed must meet.
    pub(crate) sometimes: Vec<String>,
    /// The messages of assertions that may fail.
    pub(crate) allowed_assertions: Vec<String>,
    /// The file in which `finally` commands find the history.
    pub(crate) history: Option<String>,
    pub(crate) automatic: Automatic,
    /// The servers whose data are compared, in place of those that are found. An empty list says that there are no data.
    pub(crate) stores: Option<Vec<stormglass_stores::Address>>,
    /// The names of the tables and the groups of nodes whose data are neither swept nor compared.
    pub(crate) ignored: Vec<String>,
}

impl Default for Checks {
    /// The checks of a manifest without the table `[checks]`, or with an empty one.
    fn default() -> Checks {
        Checks {
            times: 3,
            sometimes: Vec::new(),
            allowed_assertions: Vec::new(),
            history: None,
            automatic: Automatic::default(),
            stores: None,
            ignored: Vec::new(),
        }
    }
}

/// The durations of a run.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct Phases {
    pub(crate) latency: Duration,
    /// The sum of the keys `warm_up` and `age`.
    pub(crate) warm_up: Duration,
    /// Duration of the fault phase.
    pub(crate) faults: Duration,
    /// Time after the faults from which the system must work again.
    pub(crate) recovery: Duration,
    /// Time for which a client waits for an answer.
    pub(crate) patience: Duration,
    /// Time within which a `finally` command must end.
    pub(crate) check: Duration,
}

impl Manifest {
    /// The name of its scenario.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The host names of all nodes, in the order of their numbers.
    pub fn hosts(&self) -> Vec<String> {
        self.groups.iter().flat_map(Group::hosts).collect()
    }

    /// The command that lists the steps of its flows.
    pub(crate) fn flow_command(&self) -> String {
        if self.file == Path::new("stormglass.toml") {
            return "stormglass flow".to_owned();
        }
        let file = self.file.to_string_lossy();
        let end_of_options = if file.starts_with('-') { "-- " } else { "" };
        format!("stormglass flow {end_of_options}{}", shlex::try_quote(&file).unwrap_or_default())
    }

    pub(crate) fn host(&self, node: NodeId) -> String {
        self.hosts().swap_remove(node.index())
    }

    pub(crate) fn node(&self, node: NodeId) -> (Role, &Node) {
        self.nodes().nth(node.index()).expect("the cluster has only these nodes")
    }

    /// True if the user has added a workload or a checker.
    pub(crate) fn is_judged(&self) -> bool {
        let judges = |role| !matches!(role, Role::Server | Role::Operator | Role::Outside);
        self.nodes().any(|(role, _)| judges(role))
            || !self.operators.compared.is_empty()
            || self.set_up.is_some()
            || !self.checks.sometimes.is_empty()
    }

    pub(crate) fn group_of(&self, node: NodeId) -> &Group {
        let mut groups = self.groups.iter().flat_map(|it| it.nodes.iter().map(move |_| it));
        groups.nth(node.index()).expect("the cluster has only these nodes")
    }

    /// All nodes with their roles, in the order of their numbers.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = (Role, &Node)> {
        self.groups.iter().flat_map(|group| group.nodes.iter().map(|node| (group.role, node)))
    }

    /// The nodes that have this role.
    pub(crate) fn nodes_of(&self, role: Role) -> Vec<NodeId> {
        let all = (0..).map(NodeId).zip(self.nodes());
        all.filter_map(|(node, (its, _))| (its == role).then_some(node)).collect()
    }

    /// The numbers of the nodes of clients. All nodes before them are servers.
    pub(crate) fn client_nodes(&self) -> Range<u32> {
        let [servers, clients] =
            [Role::Server, Role::Client].map(|it| self.nodes_of(it).len() as u32);
        servers..servers + clients
    }

    pub(crate) fn has_finally(&self) -> bool {
        self.nodes().any(|(role, _)| role == Role::Finally)
    }

    /// Earliest time after the faults at which `finally` commands begin. They also wait for the clients.
    pub(crate) fn time_of_finally(&self) -> Duration {
        let Phases { recovery, patience, .. } = self.phases;
        if self.clients.is_some() { recovery + patience } else { recovery }
    }

    /// The further clients of the simulator with which the nodes of clients have several requests in flight.
    pub(crate) fn concurrent_clients(&self) -> Range<u32> {
        let nodes = self.client_nodes();
        let first = self.nodes().count() as u32 - nodes.start;
        let further = self.clients.as_ref().map_or(0, |it| it.concurrency - 1);
        first..first + further * nodes.len() as u32
    }

    /// True if a client of the simulator sends the requests of the workload.
    pub(crate) fn is_client(&self, client: u32) -> bool {
        (client as usize) < self.client_nodes().len() || self.concurrent_clients().contains(&client)
    }

    /// The clients that send the requests of the workload, each with its node.
    pub(crate) fn all_senders(&self) -> Vec<(u32, NodeId)> {
        let nodes = self.client_nodes();
        let clients = (0..nodes.len() as u32).chain(self.concurrent_clients());
        clients.zip(nodes.map(NodeId).cycle()).collect()
    }

    /// The work that a node judges. These nodes follow those of the `finally` commands.
    pub(crate) fn work_of(&self, node: NodeId) -> Option<&Arc<Work>> {
        let mut all = self.nodes_of(Role::Finally).into_iter().rev().zip(self.work.iter().rev());
        all.find_map(|(its, work)| (its == node).then_some(work))
    }

    /// True if all runs have the code that the study has seen, and their data are compared.
    pub(crate) fn compares_data(&self) -> bool {
        let has_old_side =
            self.operators.platform.deploy.as_ref().is_some_and(|it| it.has_old_side);
        self.data_checker().is_some() && !has_old_side
    }

    /// True if the comparison of data is the only check after the faults.
    pub(crate) fn checks_only_data(&self) -> bool {
        self.compares_data() && self.nodes_of(Role::Finally).len() == 1 && !self.has_own_checks()
    }

    /// True if a command of the user judges runs. It would notice a change of the data that no client has made.
    pub(crate) fn has_own_checks(&self) -> bool {
        let checks =
            self.groups.iter().filter(|it| matches!(it.role, Role::Anytime | Role::Finally));
        checks.flat_map(|it| &it.nodes).any(|it| !it.run.words.is_empty())
    }

    /// The node that compares the data with the footprints of the flows.
    pub(crate) fn data_checker(&self) -> Option<NodeId> {
        self.flows.as_ref()?;
        let position = self.groups.iter().rposition(|group| group.name == CHECKER)?;
        Some(NodeId(self.groups[..position].iter().map(|group| group.nodes.len() as u32).sum()))
    }
}

impl Group {
    pub(crate) fn hosts(&self) -> impl Iterator<Item = String> {
        hosts_of(&self.name, self.nodes.len(), self.nodes[0].is_service)
    }
}

/// The hosts of a group. The only node of a service has the name of that.
pub(crate) fn hosts_of(
    group: &str,
    count: usize,
    is_service: bool,
) -> impl Iterator<Item = String> {
    (0..count).map(move |index| {
        if is_service && count == 1 { group.to_owned() } else { format!("{group}-{index}") }
    })
}

/// Checks a name that becomes a part of host names and file names.
pub(crate) fn check_name(name: &str) -> Result<&str, String> {
    let is_part = |letter| matches!(letter, 'a'..='z' | '0'..='9' | '-' | '_');
    let begins_well = name.starts_with(|letter: char| letter.is_ascii_lowercase());
    match begins_well && name.chars().all(is_part) && name.len() <= LONGEST_NAME {
        true => Ok(name),
        false => Err(format!(
            "write a name that begins with a letter, and has at most {LONGEST_NAME} of a-z, 0-9, - and _"
        )),
    }
}

impl Node {
    pub(crate) fn commands(&self) -> impl Iterator<Item = &Command> {
        self.prepare
            .iter()
            .chain([&self.run])
            .chain(&self.upgrade)
            .chain(&self.ready)
            .chain(&self.inner)
            .filter(|it| !it.words.is_empty())
    }
}
