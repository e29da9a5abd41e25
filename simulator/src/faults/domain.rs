//! A whole failure domain fails at once: a rack, a zone.

use super::{Clog, Cut, Drawn, Entry, Episodes, Family, Shape};
use crate::Deviation;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "domain",
        what: "All nodes of a failure domain crash at once, or are cut off or clogged if those families \
               are allowed. Needs `Scenario::domains`.",
        parameters: "as for a crash, a cut or a clog",
        dull: "no nodes",
        only_finds: "two replicas in one rack that count as durable storage",
        switch: |faults, on| faults.domain = on,
    }],
    drawn: Drawn::Episodes(|episodes| {
        let Episodes { settings, planner, scenario, count, .. } = episodes;
        let allowed = settings.faults.domain && planner.has_domains(*scenario, *count);
        episodes.several("swarm-domain", allowed, Episodes::domain);
    }),
    recorded: |_| None,
    // Crashes, cuts and clogs are candidates by themselves.
    candidates: |_, _| {},
};

impl Episodes<'_> {
    pub(crate) fn domain(&mut self) {
        let mut nodes = self.planner.side(self.count);
        nodes.extend(self.rng.pick(&self.planner.domains[&self.count]));
        let faults = &self.settings.faults;
        match self.rng.below(4) {
            0 if faults.cut => {
                let (shape, at) = (Shape::Split(nodes), self.at());
                let lasts = self.span(at);
                self.plan.push(Deviation::Cut(Cut { shape, at, lasts }));
            }
            1 if faults.clog => {
                let (shape, at) = (Shape::Split(nodes), self.at());
                let lasts = self.span(at);
                self.plan.push(Deviation::Clog(Clog { shape, at, lasts }));
            }
            _ => self.crash_of(nodes, None),
        }
    }
}
