//! Counts the parts of a cluster that faults cannot reach, and the calls that were not simulated.

use std::fmt::Debug;
use std::hash::Hash;

use stormglass_host::internal::Untraced;
use stormglass_kernel::faults::TASK_ORDER;
use stormglass_machine::Kind;
use stormglass_simulator::internal::{AnyHooks as _, ScopePart};
use stormglass_simulator::{Checker, Cluster, Counters, Faults, GapKind, LoggedRequest};
use stormglass_symbols::internal::knows_tokio;

use crate::groups::nodes_of;
use crate::program::Shared;
use crate::running::Running;
use crate::{Program, Programs};

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// Raises the gaps of the nodes in a run.
    pub(crate) fn count_gaps(&self, cluster: &Cluster<Program<Q, A>>, counters: &mut Counters) {
        let limits = self.strategy().map(|strategy| &strategy.limits);
        let has_sweep = self.strategy().is_some_and(|it| it.learns && it.workload.is_some());
        if has_sweep && cluster.common::<Shared>().wiretap.has_guessed_tables() {
            let text = "the tables of SQL statements are only guessed, so the sweep may miss races";
            counters.raise(GapKind::Undecoded.of(text, "turn on the feature `sql` of stormglass"));
        }
        for (group, node) in nodes_of(&self.servers.groups) {
            let program = cluster.get(node.id).inspect(|it| it.count_missed_libraries(counters));
            let service = program.and_then(|program| program.duty.as_ref()?.service());
            for text in service.iter().flat_map(|service| service.unsimulated()) {
                counters.raise(GapKind::Unsimulated.of(&text, ""));
            }
            let server = program.filter(|program| program.duty.is_none());
            let Some(running) = server.and_then(|program| program.running.as_ref()) else {
                continue;
            };
            let (group, kernel) = (group.name, running.peek_kernel());
            if limits.is_some_and(|limits| *limits.of(node.id) == Faults::NONE) {
                let text = format!("no crash, pause or partition may hit {group}");
                counters.raise(GapKind::Unfaulted.of(&text, ""));
            } else if kernel.has_unfaulted_loopback() {
                let text = format!("no fault can reach the TCP connections within {group}");
                let remedy = "set `faults.loopback = true`, or run their ends on different nodes";
                counters.raise(GapKind::Unfaulted.of(&text, remedy));
            }
            for call in kernel.unsimulated_calls() {
                let text = format!("{group} has got an error for {call}, which is not simulated");
                counters.raise(GapKind::Unsimulated.of(&text, ""));
            }
            count_untraced(group, running, counters);
            self.count_fixed_order(group, running, counters);
            let programs = self.servers.common.tables.without_sites(running.loaded());
            for name in programs.into_iter().filter_map(|path| path.file_name()) {
                counters.raise(ScopePart::WithoutSites.of(&name.to_string_lossy(), ""));
            }
        }
    }

    /// Raises a gap if a node's tasks have only one order, and the test has not chosen that.
    fn count_fixed_order(&self, group: &str, running: &Running, counters: &mut Counters) {
        let Running::Function(process) = running else { return };
        let is_default = self.setup.settings.faults.sites && self.servers.common.workers.is_none();
        let (text, remedy) = match self.switch_of(TASK_ORDER) {
            Some(true) if !knows_tokio() => (
                format!(
                    "the tasks of {group} keep one order, since Stormglass does not know the layout of this tokio"
                ),
                "update Stormglass, or use an earlier tokio",
            ),
            None if is_default && process.has_several_tasks() => (
                format!("it has tried only one order of the tasks of {group}"),
                "add `.switch(TASK_ORDER.on())`, or `.switch(TASK_ORDER.off())` to accept that",
            ),
            _ => return,
        };
        counters.raise(GapKind::Unfaulted.of(&text, remedy));
    }
}

/// Raises a gap if the tracer could not preempt a node's threads at lines of Python.
fn count_untraced(group: &str, running: &Running, counters: &mut Counters) {
    let Running::Executable(processes) = running else { return };
    let (reason, remedy) = match processes.untraced() {
        Some(Untraced::Displaced) => (
            "they have another trace function",
            "run it without coverage and debuggers, or with Python 3.12 or later",
        ),
        Some(Untraced::Unsupported) => {
            ("its interpreter cannot be traced", "use a usual build of CPython 3.8 or later")
        }
        None => return,
    };
    let text = format!("threads of {group} cannot be preempted at lines of Python, since {reason}");
    counters.raise(GapKind::Unfaulted.of(&text, remedy));
}
