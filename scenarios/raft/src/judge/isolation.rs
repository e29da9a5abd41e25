//! Checks that the groups of a node do not affect each other.

use stormglass_machine::NodeId;
use stormglass_raft::Role;

use crate::findings::Judge;
use crate::group::{Group, Step};
use crate::host::Node;

/// Called before a step of this group. Its state must be the same as after its last step,
/// regardless of steps of other groups.
pub fn untouched(group: &mut Group, node: NodeId, raft: &Node) {
    let seen = &group.of(node).seen;
    let same = seen.role == raft.role()
        && seen.term == raft.current_term()
        && seen.commit == raft.commit_index()
        && seen.last == raft.log().last_index();
    group.ensure(same, Judge::GroupIsolation, "touched by another", |group| {
        format!("another group has changed {:?} of node {node}", group.of(node).seen)
    });
}

/// Called after a step. The messages of this group must have had an effect, and no others.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let (raft, heard) = (step.raft, &step.heard);
    let term = raft.current_term();
    if let Some((leader, of)) = heard.append {
        let follows =
            term > of || raft.current_leader() == Some(leader) || raft.role() == Role::Leader;
        group.ensure(term >= of && follows, Judge::GroupIsolation, "not reached", |_| {
            format!(
                "node {} receives an append of leader {leader} in term {of}, but the addressed \
                 group does not follow it, and is in term {term}",
                step.node
            )
        });
    }
    let stands = raft.voted_for() == Some(step.node);
    let told = step.before.term.max(heard.higher_term) + u64::from(stands);
    group.ensure(term <= told || heard.start, Judge::GroupIsolation, "told by another", |_| {
        format!("node {} is in term {term}, and nobody has told it of one", step.node)
    });
}
