//! The description of a node's first process.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fmt;
use std::future::Future;
use std::hash::{Hash, Hasher};
use std::mem::discriminant;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::process::{ExitCode, Termination};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_kernel::NodeLimits;
use stormglass_kernel::internal::Owners;
use stormglass_symbols::internal::{MainOrder, export, import, last_published, main_task};
use tokio::runtime::Builder;

use crate::installations::Installations;
use crate::internal::Rules;
use crate::signals::SIGTERM;
use crate::startup::Progress;

/// The program of a node, with its arguments, environment and files.
///
/// It is an executable file in any language, or a function of the test.
///
/// ```
/// use stormglass_process::Executable;
///
/// let postgres = Executable::new("/usr/lib/postgresql/15/bin/postgres")
///     .args(["-D", "/data", "-h", "0.0.0.0"])
///     .prepare(["initdb", "-D", "/data", "-A", "trust"])
///     .ready_at(5432);
/// ```
///
/// The node can read the system folders of this computer, such as `/usr`, and the folder of the test's package.
/// It writes only to its simulated disk.
///
/// Its serialised form only passes it between the processes of one test, and is no stable format.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
#[must_use]
pub struct Executable {
    pub(crate) code: Code,
    pub(crate) arguments: Vec<OsString>,
    pub(crate) environment: BTreeMap<OsString, OsString>,
    pub(crate) working_folder: Option<PathBuf>,
    pub(crate) host_name: Option<String>,
    /// The ports of its SRV records, by the names of the services.
    pub(crate) services: BTreeMap<String, u16>,
    pub(crate) changes_address: bool,
    pub(crate) topology: Topology,
    pub(crate) stop_signal: i32,
    pub(crate) limits: Option<NodeLimits>,
    /// The given files, by their paths as given.
    pub(crate) files: BTreeMap<PathBuf, Arc<[u8]>>,
    /// Paths in the node, each with a real one.
    pub(crate) mounts: Vec<(PathBuf, PathBuf)>,
    pub(crate) disks: crate::volumes::Options,
    /// Real programs that the node sees at their own paths, besides those of its commands.
    pub(crate) installed: Vec<PathBuf>,
    /// `None` for those of a test in Rust.
    #[serde(skip)]
    pub(crate) installations: Option<Arc<Installations>>,
    #[serde(skip)]
    pub(crate) temporary: Temporary,
    pub(crate) root: Option<PathBuf>,
    #[serde(skip)]
    pub(crate) owners: Arc<Owners>,
    pub(crate) user: Option<String>,
    #[serde(skip)]
    pub(crate) default_home: Option<&'static str>,
    pub(crate) has_sdk_library: bool,
    /// The certificate that each of its bundles of roots ends with.
    #[serde(skip)]
    pub(crate) further_root: Option<&'static str>,
    pub(crate) is_of_antithesis: bool,
    /// The commands of the preparation.
    pub(crate) commands: Vec<Vec<OsString>>,
    pub(crate) ready_ports: Vec<u16>,
    pub(crate) ready_text: Option<String>,
    pub(crate) startup: StartupOptions,
    pub(crate) runs_once: bool,
    pub(crate) restarts: bool,
    /// `None` if only a job has the lines of its Python code as places.
    pub(crate) python_lines: Option<bool>,
    /// Its group [must end](crate::Programs::must_end).
    pub(crate) must_end: bool,
    /// `None` if that depends on the kind of its node.
    pub(crate) work_takes_time: Option<bool>,
    /// `None` if it has those of the scenario.
    #[serde(skip)]
    pub(crate) rules: Option<Rules>,
    /// It has a [`Duty`](crate::internal::Duty).
    pub(crate) is_driven: bool,
    pub(crate) inner_commands: Vec<Vec<OsString>>,
    pub(crate) is_spare: bool,
    /// It is the body of a test, which starts at once, or a host that the body starts.
    pub(crate) is_directed: bool,
}

/// The code of a program.
#[derive(Clone, Serialize, Deserialize)]
#[serde(into = "WrittenCode", from = "WrittenCode")]
pub(crate) enum Code {
    /// An executable file, by name or path.
    File(PathBuf),
    /// The first thread of a process in the simulator.
    Function(Arc<dyn Fn() + Send + Sync>),
    /// The node has no process.
    None,
    /// The node has no process, and stands for the outside world or for one provider.
    Outside(Arc<dyn crate::outside::ServicePlan>),
}

/// A [`Code`] on its way to another process. A function stays behind.
#[derive(Serialize, Deserialize)]
pub(crate) enum WrittenCode {
    File(PathBuf),
    Function,
    None,
    /// By the name of its plan.
    Outside(String),
}

impl From<Code> for WrittenCode {
    fn from(code: Code) -> Self {
        match code {
            Code::File(path) => WrittenCode::File(path),
            Code::Function(_) => WrittenCode::Function,
            Code::None => WrittenCode::None,
            Code::Outside(plan) => WrittenCode::Outside(plan.name().unwrap_or_default().to_owned()),
        }
    }
}

impl Code {
    /// Stands for a function that exists only within a run.
    pub(crate) fn absent_function() -> Code {
        Code::Function(Arc::new(|| panic!("the function of this program is in another process")))
    }
}

impl fmt::Debug for Code {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Code::File(path) => path.fmt(formatter),
            Code::Function(_) => formatter.write_str("a function"),
            Code::None => formatter.write_str("none"),
            Code::Outside(plan) => plan.fmt(formatter),
        }
    }
}

/// All functions hash alike, so no result of a function is cached.
impl Hash for Code {
    fn hash<H: Hasher>(&self, into: &mut H) {
        discriminant(self).hash(into);
        match self {
            Code::File(path) => path.as_os_str().hash(into),
            Code::Outside(plan) => plan.key().hash(into),
            Code::Function(_) | Code::None => {}
        }
    }
}

impl Executable {
    /// Runs a Linux executable for this processor, or a script that begins with `#!`.
    ///
    /// A name without a slash is searched in the `PATH` of the test. The program may also be a file of the
    /// node: one that is given, mounted or prepared, or lies in its [root](Executable::root).
    pub fn new(program: impl AsRef<Path>) -> Self {
        Executable::of(Code::File(program.as_ref().to_owned()))
    }

    /// Runs a blocking function as the `main` of a process, also one with `#[tokio::main]`. The process exits
    /// when it returns.
    ///
    /// Each node has its own statics. So `main` must not capture a reference into a changeable static, such as a
    /// `OnceLock`, behind a pointer such as an `Arc` or a `Vec`: a read is undefined behaviour. Capture a copy.
    pub fn from_fn<T: Termination>(mut main: impl Fn() -> T + Send + Sync + 'static) -> Self {
        // The body of a test is a node itself.
        export(&mut main);
        let main = Arc::new(main);
        Executable::of(Code::Function(Arc::new(move || exit(import(&main)().report()))))
    }

    /// Like [`from_fn`](Executable::from_fn), for an async function on a single-threaded tokio runtime.
    pub fn from_async<F>(main: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output: Termination>,
    {
        Executable::from_fn(move || block_on(&main))
    }

    pub(crate) fn of(code: Code) -> Self {
        Executable {
            code,
            arguments: Vec::new(),
            environment: BTreeMap::new(),
            working_folder: None,
            host_name: None,
            services: BTreeMap::new(),
            changes_address: false,
            topology: Default::default(),
            stop_signal: SIGTERM,
            limits: None,
            files: BTreeMap::new(),
            mounts: Vec::new(),
            disks: Default::default(),
            installed: Vec::new(),
            installations: None,
            temporary: Temporary::default(),
            root: None,
            owners: Arc::default(),
            user: None,
            default_home: None,
            has_sdk_library: false,
            further_root: None,
            is_of_antithesis: false,
            commands: Vec::new(),
            ready_ports: Vec::new(),
            ready_text: None,
            startup: Default::default(),
            runs_once: false,
            restarts: false,
            python_lines: None,
            must_end: false,
            work_takes_time: None,
            rules: None,
            is_driven: false,
            inner_commands: Vec::new(),
            is_spare: false,
            is_directed: false,
        }
    }

    /// Rewrites its arguments and those of its inner commands, its variables, and its given files, if they are UTF-8.
    #[doc(hidden)]
    pub fn map_texts(mut self, map: impl Fn(&str) -> String) -> Self {
        let words = self.arguments.iter_mut().chain(self.inner_commands.iter_mut().flatten());
        for word in words.chain(self.environment.values_mut()) {
            if let Some(text) = word.to_str() {
                *word = map(text).into();
            }
        }
        for content in self.files.values_mut() {
            if let Ok(text) = str::from_utf8(content) {
                *content = map(text).into_bytes().into();
            }
        }
        self
    }

    /// Adds an argument.
    pub fn arg(self, argument: impl AsRef<OsStr>) -> Self {
        self.args([argument])
    }

    /// Adds arguments.
    pub fn args(mut self, arguments: impl IntoIterator<Item: AsRef<OsStr>>) -> Self {
        self.arguments.extend(owned(arguments));
        self
    }

    /// Sets an environment variable. An executable file gets only these, a `PATH`, and with a
    /// [mount](Executable::mount) `PYTHONDONTWRITEBYTECODE=1`. A function also sees those of the test.
    pub fn env(mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) -> Self {
        self.environment.insert(name.as_ref().to_owned(), value.as_ref().to_owned());
        self
    }

    /// Sets the working folder, and creates it if it is missing. The default is `/`, where relative paths that
    /// the node lacks lead into the test's package.
    pub fn working_folder(mut self, path: impl AsRef<Path>) -> Self {
        self.working_folder = Some(Path::new("/").join(path));
        self
    }

    /// Sets the host name, by which all nodes find this one. Its [usual name](crate::Node::name) resolves, too.
    pub fn host_name(mut self, name: impl Into<String>) -> Self {
        self.host_name = Some(name.into());
        self
    }

    /// Adds an SRV record. After `service("peers", 2380)` in the group `db`, `_peers._tcp.db` lists this node with that port.
    pub fn service(mut self, name: impl Into<String>, port: u16) -> Self {
        self.services.insert(name.into(), port);
        self
    }

    /// If true, the node comes back from each crash or stop with a new address, as a container does. Its names follow it,
    /// but [`Node::ip`](crate::Node::ip) stays its first address.
    pub fn new_address(mut self, changes_address: bool) -> Self {
        self.changes_address = changes_address;
        self
    }

    /// Sets the limits of this node and its preparation, in place of [those of all nodes](crate::Programs::limits).
    pub fn limits(mut self, limits: NodeLimits) -> Self {
        self.limits = Some(limits);
        self
    }

    /// Gives the node a file, with the folders above it. A relative path begins in the working folder. The file
    /// is executable if it begins with `#!`.
    ///
    /// The node's changes of it last. But a file that depends on the version or on a knob is written anew at
    /// each start.
    pub fn file(mut self, path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> Self {
        self.files.insert(path.as_ref().to_owned(), content.as_ref().into());
        self
    }

    /// Shows a real file or folder at a path of the node. The node's changes go to its simulated disk.
    pub fn mount(mut self, path: impl AsRef<Path>, real: impl AsRef<Path>) -> Self {
        self.mounts.push((path.as_ref().to_owned(), real.as_ref().to_owned()));
        self
    }

    /// [Mounts](Executable::mount) a real folder as `/`, such as an unpacked container image. It replaces the
    /// system folders, so that runs do not depend on the libraries of this computer.
    pub fn root(mut self, real: impl AsRef<Path>) -> Self {
        self.root = Some(real.as_ref().to_owned());
        self
    }

    /// Starts the node and its commands as `"USER"` or `"USER:GROUP"`, and enforces the permissions of its files and signals.
    ///
    /// Each is a number, or a name in the node's `/etc/passwd` or `/etc/group`. With `"root"`, programs can change owners and
    /// become other users, as in a container. That neither needs nor gives a privilege on this computer.
    pub fn user(mut self, user: impl Into<String>) -> Self {
        self.user = Some(user.into());
        self
    }

    /// Sets the owners and modes of the files in its root. They count only with a user.
    #[doc(hidden)]
    pub fn owners(mut self, owners: Arc<Owners>) -> Self {
        self.owners = owners;
        self
    }

    /// Sets `HOME`, unless a variable or its user's account in its root does.
    #[doc(hidden)]
    pub fn default_home(mut self, path: &'static str) -> Self {
        self.default_home = Some(path);
        self
    }

    /// If true, the node has the native library of Antithesis' SDKs.
    #[doc(hidden)]
    pub fn sdk_library(mut self, has_sdk_library: bool) -> Self {
        self.has_sdk_library = has_sdk_library;
        self
    }

    /// Adds a command that creates files before the first run, such as `["initdb", "-D", "/data"]`.
    ///
    /// It runs on the node alone, without faults, with the same environment and working folder, and must exit
    /// with status 0. Its program is searched first beside an executable that is given by its path.
    ///
    /// The files are cached until the command or a file that it has read changes.
    /// Only the first version is prepared, with the usual values of knobs.
    pub fn prepare(mut self, command: impl IntoIterator<Item: AsRef<OsStr>>) -> Self {
        self.commands.push(owned(command).collect());
        self
    }

    /// Lets requests and faults wait until the node listens at this TCP port, and not only on loopback.
    pub fn ready_at(mut self, port: u16) -> Self {
        self.ready_ports.push(port);
        self
    }

    /// Lets requests and faults wait until the node has printed this text.
    pub fn ready_after(mut self, text: impl Into<String>) -> Self {
        self.ready_text = Some(text.into());
        self
    }

    /// If true, a supervisor starts the program again 500 ms after it exits, and the report counts that. By default
    /// an exit fails the run. A crash fails it in either case, unless its [signal is allowed](crate::Programs::allow_signal).
    pub fn restart(mut self, restarts: bool) -> Self {
        self.restarts = restarts;
        self
    }

    /// If true, threads can be preempted at each line of Python code outside of the standard library. That slows the
    /// interpreter while it has several threads. It is true by default for a test or a job, such as a node that
    /// [must end](crate::Programs::must_end).
    pub fn python_lines(mut self, are_places: bool) -> Self {
        self.python_lines = Some(are_places);
        self
    }

    /// The absolute path in the node for one that the test has given.
    pub(crate) fn absolute(&self, path: &Path) -> PathBuf {
        self.working_folder.as_deref().unwrap_or(Path::new("/")).join(path)
    }
}

fn owned(words: impl IntoIterator<Item: AsRef<OsStr>>) -> impl Iterator<Item = OsString> {
    words.into_iter().map(|word| word.as_ref().to_owned())
}

/// Ends the process of the calling node.
pub(crate) fn exit(code: ExitCode) -> ! {
    let status = (0..=u8::MAX).find(|status| ExitCode::from(*status) == code);
    std::process::exit(status.map_or(1, i32::from))
}

/// Number of the worker threads of a node's runtime. The node publishes it for [`block_on`].
#[derive(Clone, Copy)]
pub(crate) struct Workers(pub(crate) usize);

/// Runs an async function on a new runtime, which may have local tasks.
pub(crate) fn block_on<F: Future>(main: impl FnOnce() -> F) -> F::Output {
    let runtime = match last_published() {
        Some(Workers(count)) => {
            Builder::new_multi_thread().worker_threads(count).enable_all().build()
        }
        None => Builder::new_current_thread().enable_all().build(),
    };
    let runtime = runtime.expect("the simulated system has all that a runtime needs");
    tokio::task::LocalSet::new().block_on(&runtime, main_task(pin!(main()), MainOrder::Any))
}

#[derive(Clone, Debug, Default, Hash, serde::Serialize, serde::Deserialize)]
pub(crate) struct Topology {
    pub(crate) aliases: Vec<String>,
    pub(crate) unlisted: Vec<String>,
    pub(crate) is_withdrawn: bool,
    pub(crate) networks: BTreeSet<String>,
    pub(crate) address: Option<Ipv4Addr>,
    pub(crate) extra_hosts: Vec<(String, IpAddr)>,
}

/// Real folders, each with its stable path.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Temporary(pub(crate) Arc<[(PathBuf, PathBuf)]>);

/// The options that order the first start of a node.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
pub(crate) struct StartupOptions {
    pub(crate) url: Option<String>,
    pub(crate) command: Option<Vec<OsString>>,
    /// Groups, each with the progress that its nodes must have made.
    pub(crate) dependencies: Vec<(String, Progress)>,
    pub(crate) exposed: Vec<u16>,
    /// The declared ports for which nothing waits.
    pub(crate) unawaited: Vec<u16>,
    pub(crate) hooks: Vec<Executable>,
    /// Time in which it must be ready, if that is more than usual.
    pub(crate) within: Duration,
    /// Time for each try of its command.
    pub(crate) timeout: Option<Duration>,
    pub(crate) is_cached: bool,
}
