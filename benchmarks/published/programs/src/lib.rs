//! Published servers and clients, unmodified, as scenarios. Bugs are planted in the code around them.

use stormglass_campaign::{Planted, Registry};
use stormglass_checkers::Membership;

pub mod counter;
pub mod database;
pub mod gossip;
pub mod health;
pub mod store;

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    let bug = |name, about, caught_by| vec![Planted { name, about, caught_by }];
    registry
        .with_planted(
            "counter",
            "axum, asked by reqwest",
            bug("lost-update", "an increment overwrites another", "no number is given twice"),
            counter::counter,
        )
        .with_planted(
            "store",
            "mini-redis, asked by redis",
            bug(
                "late-answer",
                "a connection is used again after a timeout",
                "a value belongs to its key",
            ),
            store::store,
        )
        .with_planted(
            "health",
            "tonic, with a stream of answers",
            bug(
                "another-stream",
                "a client continues with another stream and repeats a status",
                "the status changes each time",
            ),
            health::health,
        )
        .with_planted(
            "members",
            "foca over UDP, with 20 nodes",
            bug(
                "joins-once",
                "members do not look for each other after a partition",
                Membership::INCLUDED,
            ),
            gossip::members,
        )
        .with_planted(
            "database",
            "redb behind axum",
            bug("no-sync", "a commit does not wait for the disk", "a kept number stays"),
            database::database,
        )
}
