//! Comparison with DEMi, for the bugs that it has shrunk.
//!
//! Sources: C. Scott, A. Panda, V. Brajkovic, G. Necula, A. Krishnamurthy and S. Shenker,
//! "Minimizing Faulty Executions of Distributed Systems", NSDI 2016; deliveries and times from the
//! raw data published with it.

use super::Row;
use super::markdown::cells;
use crate::table::table;

/// A bug of Raft that DEMi has shrunk: its name and description there; the planted bug here; the
/// delivered messages and timers as found, after shrinking, and in a run made by hand; and the
/// seconds that shrinking took.
type Theirs = (&'static str, &'static str, &'static str, [u32; 3], u32);

const ALL: &[Theirs] = &[
    ("raft-45", "duplicate votes counted", "R06-duplicate-grants", [2160, 23, 22], 170),
    ("raft-46", "votes of earlier terms counted", "R07-old-grants", [1250, 35, 23], 282),
    ("raft-56", "forgotten vote", "R04-vote-cleared-in-term", [2380, 82, 21], 2132),
    (
        "raft-58a",
        "client commands before initialisation",
        "R35-commands-before-elected",
        [2850, 226, 51],
        43482,
    ),
    ("raft-58b", "ambiguous log indexing", "R17-index-ambiguous", [1500, 40, 28], 69),
    ("raft-42", "quorum computed wrongly", "R15-half-is-majority", [1710, 180, 39], 10676),
    (
        "raft-66",
        "leader overwrites entries needlessly",
        "R20-overwrites-needlessly",
        [400, 77, 29],
        348,
    ),
];

/// The table; empty if none of these bugs was measured.
pub(super) fn markdown(rows: &[Row]) -> String {
    let compared = |&(name, about, bug, [found, shrunk, by_hand], seconds): &Theirs| {
        let [_, _, failures, before, after, _, proven, ratio, events, soon, _, _, time, longest] =
            cells(rows.iter().find(|row| row.bug == bug)?);
        let theirs = [
            ("DEMi", name.to_owned()),
            ("bug", about.to_owned()),
            ("deliveries", found.to_string()),
            ("after", shrunk.to_string()),
            ("by hand", by_hand.to_string()),
            ("ratio", format!("{:.2}", f64::from(shrunk) / f64::from(by_hand))),
            ("time", format!("{seconds} s")),
            ("here", bug.to_owned()),
        ];
        let ours = [failures, before, after, proven, ratio, events, soon, time, longest];
        Some(theirs.into_iter().chain(ours))
    };
    let text = table(ALL.iter().filter_map(compared));
    if text.is_empty() { text } else { format!("\nThe bugs that DEMi has shrunk:\n\n{text}") }
}
