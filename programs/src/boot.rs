//! All that a node needs to start, from its scenario.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use stormglass_kernel::files::{Files, Layout};
use stormglass_kernel::internal::Families;
use stormglass_kernel::{Classifier, CrashModel, Kernel, Launch, NodeLimits};
use stormglass_machine::{NodeId, Rng};

use crate::ends::Rules;
use crate::executable::Workers;
use crate::files::{Given, bytes, mode_of, reason, write_file};
use crate::groups::Names;
use crate::loaded::Loaded;
use crate::preemption::{Limits, Tables};
use crate::signals::SIGTERM;
use crate::startup::Startup;

/// The settings that are the same for all nodes of a scenario.
#[derive(Clone, Default)]
pub(crate) struct Common {
    pub(crate) classifiers: Vec<(u16, Classifier)>,
    pub(crate) rules: Rules,
    pub(crate) crash_model: CrashModel,
    pub(crate) limits: NodeLimits,
    pub(crate) idle_timeout: Option<Duration>,
    pub(crate) longest_stall: Option<Duration>,
    /// The longest delay of a packet, or of its end.
    pub(crate) longest_delay: Option<Duration>,
    pub(crate) has_loopback_faults: bool,
    pub(crate) divides_small_writes: bool,
    /// The folders whose files may be damaged, each with its node.
    pub(crate) damaged: Vec<(NodeId, PathBuf)>,
    pub(crate) shows_calls: bool,
    pub(crate) workers: Option<Workers>,
    pub(crate) loaded: Arc<Loaded>,
    pub(crate) tables: Arc<Tables>,
}

/// The settings of one start of a node.
pub(crate) struct Boot {
    pub(crate) node: NodeId,
    /// Number of nodes, with those of clients.
    pub(crate) nodes: u32,
    pub(crate) names: Names,
    pub(crate) common: Common,
    pub(crate) launch: Launch,
    /// The commands that a driver can run beside it.
    pub(crate) inner_commands: Vec<Launch>,
    /// Only a driver starts its first process.
    pub(crate) is_spare: bool,
    /// See [`Executable::is_directed`](crate::Executable::is_directed).
    pub(crate) is_directed: bool,
    /// Its files before the changes that its disk has kept.
    pub(crate) layout: Layout,
    /// A start may lose the files outside of its volumes.
    pub(crate) is_recreated: bool,
    /// The given files that depend on the version or on a knob.
    pub(crate) rewritten: Given,
    /// The lines that SDKs have reported in its preparation.
    pub(crate) prepared_reports: Arc<str>,
    pub(crate) families: Families,
    /// The true time at which the faults begin.
    pub(crate) warm_up: Duration,
    /// The grace period, and the true time until which a graceful stop may begin.
    pub(crate) stops: Option<(Duration, Duration)>,
    pub(crate) stop_signal: i32,
    /// The ports that the test has declared for it.
    pub(crate) ports: Vec<u16>,
    /// `None` if its threads are never preempted.
    pub(crate) preemption: Option<Limits>,
    /// An end of the first process is no failure, and it does not start again.
    pub(crate) is_command: bool,
    /// See [`Executable::work_takes_time`](crate::Executable::work_takes_time).
    pub(crate) times_work: bool,
    pub(crate) startup: Startup,
}

impl Boot {
    /// Creates the settings of a node without faults of its own.
    pub(crate) fn new(
        (node, nodes): (NodeId, u32),
        names: &Names,
        common: &Common,
        launch: Launch,
        layout: Layout,
    ) -> Boot {
        Boot {
            node,
            nodes,
            names: names.clone(),
            common: common.clone(),
            launch,
            inner_commands: Vec::new(),
            is_spare: false,
            is_directed: false,
            layout,
            is_recreated: false,
            rewritten: Given::new(),
            prepared_reports: Arc::default(),
            families: Families::default(),
            warm_up: Duration::ZERO,
            stops: None,
            stop_signal: SIGTERM,
            ports: Vec::new(),
            preemption: None,
            is_command: false,
            times_work: false,
            startup: Startup::default(),
        }
    }

    /// Starts the operating system.
    pub(crate) fn kernel(&self, files: Files, rng: &mut Rng) -> Kernel {
        Kernel::new(self.node, self.nodes, Rng::new(rng.next_u64(), "program", 0))
            .with_files(files)
            .with_limits(self.common.limits)
            .with_classifiers(self.common.classifiers.clone())
            .with_faults(self.families)
            .with_idle_timeout(self.common.idle_timeout)
            .with_loopback_faults(self.common.has_loopback_faults)
            .with_divided_small_writes(self.common.divides_small_writes)
            .with_crash_model(self.common.crash_model)
            .with_shared_names(self.names.hosts.clone())
            .with_zone(self.names.zone.clone())
            .with_launch(self.launch.clone())
    }

    /// Writes the files that this start replaces, and makes them durable.
    pub(crate) fn rewrite_files(&self, kernel: &mut Kernel) -> Result<(), String> {
        for (path, content) in &self.rewritten {
            let mode = mode_of(content);
            let written = kernel.files(|files| {
                files.unchecked(|files| write_file(files, bytes(path), content, mode))
            });
            written.map_err(|error| {
                format!("{} cannot be written: {}", path.display(), reason(error))
            })?;
        }
        if !self.rewritten.is_empty() {
            kernel.sync();
        }
        Ok(())
    }
}
