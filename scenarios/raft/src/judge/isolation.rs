//! Checks that the groups of a node do not affect each other.

use stormglass_machine::NodeId;
use stormglass_raft::{Role, Timer};

use crate::description::named;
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
        let seen = &group.of(node).seen;
        format!(
            "node {node} changes group {} without an input for it: {} → {}, term {} → {}, commit \
             index {} → {}, last index {} → {}",
            group.number,
            seen.role.name(),
            raft.role().name(),
            seen.term,
            raft.current_term(),
            seen.commit,
            raft.commit_index(),
            seen.last,
            raft.log().last_index()
        )
    });
}

/// Called after a step. The messages of this group must have had an effect, and no others.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let (raft, heard) = (step.raft, &step.heard);
    let term = raft.current_term();
    if let Some((leader, of)) = heard.append {
        group.tally.shared_appends += u64::from(group.addressed > 1);
        let follows =
            term > of || raft.current_leader() == Some(leader) || raft.role() == Role::Leader;
        group.ensure(term >= of && follows, Judge::GroupIsolation, "not reached", |group| {
            format!(
                "node {} receives an append of node {leader} in term {of} for group {}, but that \
                 group follows {} in term {term}. {}",
                step.node,
                group.number,
                named(raft.current_leader()),
                routing(group)
            )
        });
    }
    if heard.timer == Some(Timer::Heartbeat) && raft.role() == Role::Leader {
        let is_left_out = |node: &NodeId| *node != step.node && heard.receivers & 1 << node.0 == 0;
        let left_out = raft.configuration().members().find(is_left_out);
        group.ensure(left_out.is_none(), Judge::GroupIsolation, "no heartbeat", |group| {
            let (node, number) = (step.node, group.number);
            format!("node {node} sends {} no heartbeat of group {number}", named(left_out))
        });
    }
    let stands = raft.voted_for() == Some(step.node);
    let told = step.before.term.max(heard.higher_term) + u64::from(stands);
    group.ensure(term <= told || heard.start, Judge::GroupIsolation, "told by another", |group| {
        format!(
            "node {} moves group {} to term {term}, but the inputs of that group justify only \
             term {told}. {}",
            step.node,
            group.number,
            routing(group)
        )
    });
}

/// Compares the groups that a step addresses with the groups that send messages in it.
fn routing(group: &Group) -> String {
    let senders = match group.senders {
        None => "no group sends messages".to_owned(),
        Some((lowest, highest)) if lowest == highest => {
            format!("only group {lowest} sends messages")
        }
        Some((lowest, highest)) => format!("groups between {lowest} and {highest} send messages"),
    };
    format!("The input addresses {} of the groups; in this step {senders}", group.addressed)
}
