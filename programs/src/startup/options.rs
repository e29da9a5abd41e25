//! The options of an [`Executable`] that order its first start, and their checks.

use std::ffi::OsStr;
use std::time::Duration;

use stormglass_kernel::Launch;
use stormglass_kernel::files::Files;

use super::Progress;
use super::progress::Dependencies;
use crate::executable::{Code, StartupOptions};
use crate::preparation::Unprepared;
use crate::{Executable, Node};

impl Executable {
    /// Lets requests and faults wait until a `GET` of this URL has a status below 400. The node itself asks, so the
    /// host is usually `localhost`.
    pub fn ready_at_url(mut self, url: impl Into<String>) -> Self {
        self.startup.url = Some(url.into());
        self
    }

    /// Lets requests and faults wait until this command exits with 0, such as `["pg_isready"]`. It runs inside the
    /// node, whose program must be an executable file.
    pub fn ready_if(mut self, command: impl IntoIterator<Item: AsRef<OsStr>>) -> Self {
        self.startup.command = Some(command.into_iter().map(|it| it.as_ref().to_owned()).collect());
        self
    }

    /// Gives the node at least so much time to get ready, and each try of its command this timeout.
    #[doc(hidden)]
    pub fn ready_within(mut self, within: Duration, timeout: Duration) -> Self {
        (self.startup.within, self.startup.timeout) = (within, Some(timeout));
        self
    }

    /// Names a port at which the node probably listens. It counts as started once it listens at one of those, or
    /// after 10 s.
    pub fn expose(mut self, port: u16) -> Self {
        self.startup.exposed.push(port);
        self
    }

    /// Adds a command that runs inside the node after its first start, until it succeeds. Only then is the node ready.
    /// The command's variables, user and working folder override those of the node, and its other options have no effect.
    pub fn post_start(mut self, command: Executable) -> Self {
        self.startup.hooks.push(command);
        self
    }

    /// The process of one of its hooks.
    pub(super) fn launch_hook(
        &self,
        hook: &Executable,
        node: Node,
        files: &Files,
    ) -> Result<Launch, String> {
        if !matches!((&self.code, &hook.code), (Code::File(_), Code::File(_))) {
            return Err(
                "`post_start` needs executable files, for the node and the command; remove it"
                    .to_owned(),
            );
        }
        let Executable { code, arguments, environment, working_folder, user, .. } = hook.clone();
        let environment = self.environment.clone().into_iter().chain(environment).collect();
        let working_folder = working_folder.or_else(|| self.working_folder.clone());
        let whole =
            Executable { code, arguments, environment, working_folder, user, ..self.clone() };
        let mut launch = whole.launch(node, files)?;
        match (&hook.user, &self.user) {
            (None, _) => {}
            (_, None) => {
                return Err(
                    "only a node with a `user` can run `post_start` as another; add one".to_owned()
                );
            }
            _ => launch.take_user_of(&whole.real_files()?.files()),
        }
        Ok(launch)
    }

    /// If true, the program is a step of the warm-up, such as a migration. The node is ready when it has exited with
    /// status 0, and never runs it again. With [`restart`](Executable::restart), it is repeated until then.
    pub fn once(mut self, runs_once: bool) -> Self {
        self.runs_once = runs_once;
        self
    }

    /// If true, a program that runs [`once`](Executable::once) does so before all runs, beside the nodes on which it
    /// depends. Those then stop, and each run begins with the cached files of all these nodes.
    pub fn cache(mut self, is_cached: bool) -> Self {
        self.startup.is_cached = is_cached;
        self
    }

    /// The reason why the node cannot take part in the cached set-up, as the rest of a sentence.
    pub(crate) fn obstacle_to_setup(&self) -> Option<&'static str> {
        match (self.runs_once, self.startup.is_cached) {
            (false, true) => {
                Some("has `cache`, but does not run once; add `once`, or remove `cache`")
            }
            (true, false) => Some(
                "would run twice, since a job with `cache` depends on it; give it `cache`, too",
            ),
            _ if !self.startup.hooks.is_empty() => Some(
                "would run its `post_start` twice, since a job with `cache` depends on it; move that command to a job",
            ),
            _ if self.is_of_antithesis => {
                Some("is part of a set-up for Antithesis, which cannot be cached; remove `cache`")
            }
            _ => None,
        }
    }

    /// Delays the first start until all nodes of a group are ready. A start after a crash waits for no other node.
    pub fn depends_on(mut self, group: impl Into<String>) -> Self {
        self.startup.dependencies.push((group.into(), Progress::Ready));
        self
    }

    /// Like [`depends_on`](Executable::depends_on), but waits only until those nodes have started.
    pub fn starts_after(mut self, group: impl Into<String>) -> Self {
        self.startup.dependencies.push((group.into(), Progress::Started));
        self
    }

    /// The ports at which it must listen, and those at which it probably does.
    pub(crate) fn declared_ports(&self) -> Vec<u16> {
        [&self.ready_ports[..], &self.startup.exposed, &self.startup.unawaited].concat()
    }

    /// Drops its dependencies and its conditions of readiness. Its ports stay declared.
    pub(crate) fn unawaited(self) -> Self {
        let startup =
            StartupOptions { unawaited: self.declared_ports(), ..StartupOptions::default() };
        Executable { ready_ports: Vec::new(), ready_text: None, startup, ..self }
    }

    /// True if it is not ready as soon as it starts.
    pub(crate) fn has_conditions(&self) -> bool {
        let is_probed = self.startup.url.is_some()
            || self.startup.command.is_some()
            || !self.startup.hooks.is_empty();
        !self.ready_ports.is_empty() || self.ready_text.is_some() || is_probed || self.runs_once
    }

    /// Makes it the program of a node that must end.
    pub(crate) fn ending(self) -> Self {
        let program = Executable { must_end: true, runs_once: false, restarts: false, ..self };
        if program.starts_late() { program.without_exposed_ports() } else { program }
    }

    /// Keeps its exposed ports declared, but waits for none.
    fn without_exposed_ports(mut self) -> Self {
        self.startup.unawaited.append(&mut self.startup.exposed);
        self
    }

    /// True if it starts only with the faults. A test that ran within the warm-up would meet none.
    pub(crate) fn starts_late(&self) -> bool {
        self.must_end && !self.has_conditions() && !self.is_directed
    }

    /// True if requests and faults wait for it.
    pub(crate) fn is_awaited(&self) -> bool {
        !self.is_driven
            && !self.is_directed
            && !self.starts_late()
            && (self.has_conditions()
                || !self.startup.dependencies.is_empty()
                || !self.startup.exposed.is_empty())
    }
}

/// Finds the dependencies of each node, and checks that they have no cycle.
pub(crate) fn dependencies(
    all: &[(Node, Vec<Executable>)],
) -> Result<Vec<Dependencies>, Unprepared> {
    let mut found = vec![Dependencies::new(); all.len()];
    for ((node, programs), found) in all.iter().zip(&mut found) {
        for (group, progress) in &programs[0].startup.dependencies {
            let members = all.iter().filter(|(other, it)| other.group == group && !it[0].is_driven);
            if members.clone().next().is_none() {
                let problem = format!("depends on {group:?}, which is no group of servers");
                return Err(Unprepared::of(node.name(), problem));
            }
            if members.clone().any(|(_, it)| it[0].starts_late()) {
                let problem = format!(
                    "depends on {group:?}, which must end, and so starts after all servers; if that is a step of \
                     the set-up, replace its `must_end` by `once`"
                );
                return Err(Unprepared::of(node.name(), problem));
            }
            found.extend(members.map(|(other, _)| (other.id, *progress)));
        }
    }
    let mut waiting = Vec::from_iter(0..all.len());
    let blocker = |node: usize, waiting: &[usize]| {
        found[node].iter().map(|(other, _)| other.index()).find(|other| waiting.contains(other))
    };
    while let Some(free) = waiting.iter().position(|node| blocker(*node, &waiting).is_none()) {
        waiting.remove(free);
    }
    let mut path = Vec::from_iter(waiting.first().copied());
    while let Some(next) = path.last().and_then(|last| blocker(*last, &waiting)) {
        if let Some(first) = path.iter().position(|node| *node == next) {
            let names =
                Vec::from_iter(path[first + 1..].iter().chain([&next]).map(|it| all[*it].0.name()));
            let (name, others) = (all[next].0.name(), names.join(", which depends on "));
            return Err(Unprepared::of(
                name,
                format!("depends on {others}; remove one of these dependencies"),
            ));
        }
        path.push(next);
    }
    Ok(found)
}
