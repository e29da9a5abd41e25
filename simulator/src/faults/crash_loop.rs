//! A node crashes again and again.

use std::time::Duration;

use super::{Drawn, Entry, Episodes, Family, LONGEST_DELAY, millis};

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "crash loop",
        what: "A node crashes several times in a row, each time shortly after its start.",
        parameters: "as for a crash",
        dull: "no nodes",
        only_finds: "a node that gives up after a few quick restarts",
        switch: |faults, on| faults.crash_loop = on,
    }],
    drawn: Drawn::Episodes(|episodes| {
        let allowed = episodes.settings.faults.crash_loop;
        episodes.several("swarm-crash-loop", allowed, Episodes::crash_loop);
    }),
    recorded: |_| None,
    // Crashes are candidates one by one.
    candidates: |_, _| {},
};

/// The most crashes of a loop.
const MOST_CRASHES: u64 = 12;

impl Episodes<'_> {
    fn crash_loop(&mut self) {
        let (node, mut at) = (self.node(), self.at());
        let longest = millis(self.settings.latency * (LONGEST_DELAY >> self.rng.below(8)));
        for _ in 0..self.rng.within(2..=MOST_CRASHES) {
            if at >= self.settings.storm {
                return;
            }
            // Two of three come in the middle of a step, often the first one after the start.
            let after_effects = self.rng.below(3).checked_sub(1).map(|after| after as u32);
            let down = Duration::from_millis(self.rng.below(longest));
            let mut nodes = self.planner.side(self.count);
            nodes.push(node);
            self.crash_at(nodes, at, after_effects, down);
            at += down + Duration::from_millis(1 + self.rng.below(longest));
        }
    }
}
