//! The counters that show how hard a campaign has tried.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};

use crate::checks::counter_kind::{CounterKind, OutageFigure};
pub use crate::checks::linearizable::{COMPLETED, FAILED, UNKNOWN};
use crate::{Counters, Deviation, Scenario, World};

/// Counts the starts of servers after a fault has ended them.
pub const RESTARTS: &str = "restarts of servers";
/// Counts the seeds that count their faults.
pub const SEEDS: &str = "seeds with a learned plan";

fn kind_of(deviation: &Deviation) -> Option<&'static str> {
    Some(match deviation {
        Deviation::Crash(crash) if crash.lose > 0 => "power failures",
        Deviation::Crash(_) => "kills",
        Deviation::Pause(_) => "pauses",
        Deviation::Cut(_) | Deviation::Plane(_) => "cuts",
        Deviation::Clog(_) => "clogs",
        Deviation::SlowLink(_) | Deviation::Throttle(_) => "slow links",
        Deviation::SlowDisk(_) | Deviation::FullDisk(_) => "slow or full disks",
        Deviation::Upgrade(_) => "upgrades",
        _ => return None,
    })
}

impl<S: Scenario> World<'_, S> {
    /// Counts the episodes of this run that have struck a server, or a link that it uses.
    pub(crate) fn count_effort(&self, counters: &mut Counters) {
        let Some(profile) = self.scenario.hooks().profile() else { return };
        let count = self.cluster.count();
        let servers = (0..self.scenario.hooks().server_count(count)).map(NodeId);
        let hits = |deviation: &Deviation| match deviation.impairment() {
            Some(it) => profile.pairs.iter().any(|&(one, other)| {
                it.links.cover(one, other, count) || it.links.cover(other, one, count)
            }),
            None => servers.clone().any(|node| deviation.names(node)),
        };
        let applied = self.cluster.plan.iter().zip(&self.applied).filter(|(_, applied)| **applied);
        let mut faults = Vec::from_iter(applied.filter_map(|(deviation, _)| {
            let kind = kind_of(deviation).filter(|_| hits(deviation))?;
            let left = self.cluster.heal.since(Time::ZERO + deviation.at()?);
            Some((kind, left.min(*deviation.clone().lasts_mut()?)))
        }));
        faults.sort_unstable();
        for of_kind in faults.chunk_by(|one, next| one.0 == next.0) {
            let (kind, longest) = of_kind[of_kind.len() - 1];
            let long = of_kind.iter().filter(|it| it.1 >= Duration::from_secs(1));
            let name = |figure| CounterKind::Outages { kind, figure }.to_string();
            counters.add(&name(OutageFigure::All), of_kind.len() as u64);
            counters.add(&name(OutageFigure::Long), long.count() as u64);
            counters.highest(&name(OutageFigure::Longest), longest.as_millis() as u64);
        }
        counters.add(RESTARTS, servers.map(|node| u64::from(self.cluster.crashes(node))).sum());
        counters.add(SEEDS, 1);
    }
}
