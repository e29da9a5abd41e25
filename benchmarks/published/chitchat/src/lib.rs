//! `chitchat` over UDP: five members that set and delete keys.

use std::time::Duration;

use stormglass_campaign::{Planted, Registry};
use stormglass_checkers::Membership;
use stormglass_process::{NoRequest, Programs};
use stormglass_simulator::{Property, Settings, Verdict, World, ensure};

use crate::member::{PORT, View, run};

mod member;

type Group = Programs<NoRequest, (), Membership>;

const CONVERGED: &str = "members know the keys of all others";

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    let bug = Planted {
        name: "old-generation",
        about: "a member restarts without a new generation",
        caught_by: CONVERGED,
    };
    registry.with_planted("chitchat", "members of chitchat, with keys", vec![bug], group)
}

fn group(bug: Option<&str>) -> Group {
    let counts_starts = bug.is_none();
    Programs::new("chitchat", 5, move |node| run(node, counts_starts))
        .settings(Settings { storm: Duration::from_secs(4), ..Settings::default() })
        // The type of a message follows a magic number and the version.
        .classify(PORT, |bytes| ["Syn", "SynAck", "Ack"].get(usize::from(*bytes.get(3)?)).copied())
        .core(3)
        .membership()
        .property(Property::eventually(CONVERGED, Duration::from_secs(30), converged).stays())
        .settled(|_| true)
}

fn converged(world: &World<'_, Group>) -> Verdict {
    let views =
        || world.core().filter_map(|node| Some((node, world.get(node)?.published::<View>()?)));
    for (owner, own) in views() {
        ensure(own.is_final, || format!("node {owner} still changes its keys"))?;
        for (node, view) in views() {
            let (truth, known) = (own.keys.get(&owner.0), view.keys.get(&owner.0));
            ensure(truth == known, || {
                format!("node {owner} has {truth:?}, node {node} knows {known:?}")
            })?;
        }
    }
    Ok(())
}
