//! The first start of a node: it waits for other nodes, starts, and gets ready.
//!
//! Each run follows these stages by itself, since the times of starts depend on the seed.

mod options;
mod probe;
mod progress;

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_kernel::Kernel;
use stormglass_kernel::files::Layout;
use stormglass_machine::{NodeId, Time};

pub(crate) use self::options::dependencies;
use self::probe::Probe;
pub(crate) use self::progress::{Dependencies, Progress};
use crate::executable::Code;
use crate::http::Url;
use crate::running::Running;
use crate::{Executable, Node};

/// Interval at which a node looks at those on which it depends.
const POLL: Duration = Duration::from_millis(50);

/// Longest wait for an exposed port.
const EXPOSED_WITHIN: Duration = Duration::from_secs(10);

/// Time for each try of a hook.
const HOOK_WITHIN: Duration = Duration::from_secs(50);

/// The conditions that a node has yet to meet.
#[derive(Default)]
pub(crate) struct Startup {
    progress: Cell<Progress>,
    dependencies: Dependencies,
    /// It has started when it listens at one of these, or at that time.
    exposed: (Vec<u16>, Option<Time>),
    ports: Vec<u16>,
    text: Option<String>,
    /// They begin one after another, from the last, when the other conditions are met.
    probes: Vec<Probe>,
    /// An exit with status 0 makes it ready.
    pub(crate) runs_once: bool,
    /// It has run before, so it only passes the readiness of its dependencies on.
    pub(crate) is_cached: bool,
    /// It waits for the end of the warm-up.
    is_late: bool,
    /// The test says when it is ready, as for a server.
    pub(crate) has_readiness: bool,
    /// The time at which the node must make a step for it.
    pub(crate) deadline: Option<Time>,
}

impl Startup {
    pub(crate) fn new(
        program: &Executable,
        node: Node,
        layout: &Layout,
        dependencies: Dependencies,
    ) -> Result<Startup, String> {
        let mut probes = Vec::new();
        if let Some(command) = &program.startup.command {
            if !matches!(program.code, Code::File(_)) {
                return Err(
                    "only the node of an executable file can run a command; remove `ready_if`"
                        .to_owned(),
                );
            }
            probes.push(Probe::command(
                program.launch_command(command, node, &layout.files())?,
                program.startup.timeout,
            ));
        }
        if let Some(url) = &program.startup.url {
            probes.push(Probe::url(
                Url::parse(url).map_err(|problem| format!("{url:?}: {problem}"))?,
            ));
        }
        for hook in program.startup.hooks.iter().rev() {
            probes.push(Probe::command(
                program.launch_hook(hook, node, &layout.files())?,
                Some(HOOK_WITHIN),
            ));
        }
        let is_late = program.starts_late();
        let waits = is_late || !dependencies.is_empty();
        let progress = if waits { Progress::Waiting } else { Progress::Started };
        Ok(Startup {
            progress: progress.into(),
            dependencies,
            exposed: (program.startup.exposed.clone(), None),
            ports: program.ready_ports.clone(),
            text: program.ready_text.clone(),
            probes,
            runs_once: program.runs_once,
            is_cached: program.startup.is_cached,
            is_late,
            has_readiness: program.has_conditions(),
            deadline: None,
        })
    }

    #[inline]
    pub(crate) fn progress(&self) -> Progress {
        self.progress.get()
    }

    /// Lets the node start if the others have come far enough. `is_warm` is true after the warm-up.
    #[inline]
    pub(crate) fn release<'s>(&self, is_warm: bool, of: impl Fn(NodeId) -> Option<&'s Startup>) {
        let is_met = |(node, needed): &(NodeId, Progress)| {
            of(*node).is_some_and(|it| it.progress() >= *needed && it.exposed.0.is_empty())
        };
        if self.progress() == Progress::Waiting
            && (!self.is_late || is_warm)
            && self.dependencies.iter().all(is_met)
        {
            self.progress.set(Progress::Started);
        }
    }

    /// True until a node has started that waits for the end of the warm-up.
    pub(crate) fn is_late(&self) -> bool {
        self.is_late
    }

    /// Lets the node start without waiting for others.
    pub(crate) fn skip_dependencies(&self) {
        self.progress.set(self.progress().max(Progress::Started));
    }

    /// Number of the probes that have yet to succeed.
    pub(crate) fn probes(&self) -> usize {
        self.probes.len()
    }

    /// True if it has yet to start within the warm-up, or to meet a condition of readiness.
    pub(crate) fn has_conditions(&self) -> bool {
        self.progress() == Progress::Waiting && !self.is_late
            || !self.ports.is_empty()
            || self.text.is_some()
            || !self.probes.is_empty()
    }

    /// Makes the node ready.
    pub(crate) fn finish(&mut self) {
        *self = Startup { has_readiness: self.has_readiness, ..Startup::default() };
    }

    /// Notes that the program has ended for good, and so opens no port.
    pub(crate) fn end(&mut self) {
        self.exposed.0.clear();
        self.interrupt();
    }

    /// Forgets the probes that have ended with the node's processes.
    pub(crate) fn interrupt(&mut self) {
        self.probes.iter_mut().for_each(Probe::interrupt);
    }

    /// Tests the conditions after a step. Returns the time at which the node must make another.
    pub(crate) fn advance(
        &mut self,
        running: &mut Running,
        output: &str,
        now: Time,
    ) -> Option<Time> {
        if self.progress() == Progress::Waiting {
            return Some(now + POLL);
        }
        self.ports.retain(|port| running.kernel().listeners_at(*port).all(|ip| ip.is_loopback()));
        self.text.take_if(|text| output.contains(&**text));
        let (ports, latest) =
            (&mut self.exposed.0, *self.exposed.1.get_or_insert(now + EXPOSED_WITHIN));
        let is_closed =
            |port: &u16| running.kernel().listeners_at(*port).all(|ip| ip.is_loopback());
        if !ports.is_empty() && now < latest && ports.iter().all(is_closed) {
            return Some(latest);
        }
        ports.clear();
        if self.runs_once || !self.ports.is_empty() || self.text.is_some() {
            return None;
        }
        while let Some(probe) = self.probes.last_mut() {
            if let Some(time) = probe.advance(running, now) {
                return Some(time);
            }
            self.probes.pop();
        }
        self.finish();
        None
    }

    /// The first condition that it has not met, as a predicate, and the rest of that sentence.
    pub(crate) fn missing(&self, kernel: &Kernel) -> (String, String) {
        match (self.ports.first(), &self.text, self.probes.last()) {
            _ if self.runs_once => ("has not exited with status 0".to_owned(), String::new()),
            (Some(port), ..) => {
                let remedy = kernel.listeners_at(*port).next().map(|ip| {
                    format!(
                        ", except on {ip}, which no other node reaches; let it listen on 0.0.0.0"
                    )
                });
                let others = BTreeSet::from_iter(kernel.listened().map(|it| it.port()));
                let others = Vec::from_iter(others.iter().map(u16::to_string)).join(" and ");
                let remedy = remedy.or((!others.is_empty()).then(|| format!(", but at {others}")));
                (format!("does not listen at port {port}"), remedy.unwrap_or_default())
            }
            (None, None, Some(probe)) => probe.missing(),
            (None, text, _) => {
                (format!("has not printed {:?}", text.as_deref().unwrap_or("")), String::new())
            }
        }
    }
}
