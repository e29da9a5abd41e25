//! Convergence: one stable leader, and all others have its log.

use stormglass_machine::NodeId;
use stormglass_replica::{Hardening, Replica, Role, Storage};
use stormglass_simulator::{Verdict, Violation, World};

use super::{leaders, participants};
use crate::Replication;
use crate::defects::Defect;
use crate::plan::in_words;

/// Exactly one node leads, and has led since shortly after the faults.
///
/// Without hardening there are states without a leader that nodes cannot leave. Each replica must
/// be in one of them, or the violation is a new one.
pub fn one_leader(world: &World<'_, Replication>) -> Verdict {
    let leaders: Vec<NodeId> = leaders(world).map(|(node, _)| node).collect();
    match leaders[..] {
        [] if participants(world).next().is_none() => Ok(()),
        [] => Err(leaderless(world)),
        [leader] => {
            let since = world.ghost().leaderships.changed_at;
            let settled =
                world.scenario().settling(world.machine(leader).config().heartbeat_interval);
            let calm_then = since.since(stormglass_machine::Time::ZERO + world.scenario().storm());
            if calm_then <= settled {
                return Ok(());
            }
            Err(Violation::new(format!(
                "node {leader} leads at last, but only since {calm_then:?} after the faults"
            ))
            .because("late"))
        }
        [one, other, ..] => {
            let count = leaders.len();
            let detail = format!("node {one} and node {other} both lead ({count} leaders in all)");
            Err(Violation::new(detail).because("more than one"))
        }
    }
}

fn leaderless(world: &World<'_, Replication>) -> Violation {
    let states = participants(world).map(|(node, machine)| {
        let belief = in_words(machine.belief());
        format!("node {node} is {:?} and believes in {belief}", machine.role())
    });
    let violation = Violation::new(format!("{}; no node leads", Vec::from_iter(states).join(", ")));
    let defects: Option<Vec<_>> = participants(world).map(|(_, one)| stuck(world, one)).collect();
    match defects.into_iter().flatten().max().filter(|_| world.scenario().is_faithful()) {
        Some(defect) => violation.known(defect.to_string()),
        None => violation.because("nobody leads"),
    }
}

/// The known defect that keeps this node from ever getting a leader.
fn stuck(world: &World<'_, Replication>, machine: &Replica) -> Option<Defect> {
    let config = machine.config();
    match (machine.role(), machine.belief()) {
        (Role::Candidate, _) => Some(Defect::StuckCandidate),
        (Role::Leader, _) => None,
        (_, None) => Some(Defect::NoBelief),
        (_, Some(believed)) => {
            let heard = world.get(believed).is_some_and(|other| {
                !other.is_closed() && matches!(other.role(), Role::Replica | Role::Idle)
            });
            (heard && believed != config.node && world.is_linked(believed, config.node))
                .then_some(Defect::DemotedBelief)
        }
    }
}

/// All participants have the log of the leader, as far as they have room for it. Without hardening,
/// a replica that cannot skip keeps asking, and may use up the leader's budget for the others.
pub fn caught_up(world: &World<'_, Replication>) -> Verdict {
    let Some((leader, leading)) = leaders(world).next() else { return Ok(()) };
    let wedged = participants(world).any(|(_, machine)| cannot_skip(world, machine, leading));
    for (node, machine) in participants(world) {
        let level = match world.scenario().is_faithful() {
            true => machine.tail() >= leading.tail(),
            false => machine.tail() == leading.tail(),
        };
        if machine.role() == Role::Candidate && world.scenario().is_faithful() {
            let detail = format!("node {node} is a candidate, and nothing moves it");
            return Err(Violation::new(detail).known(Defect::StuckCandidate.to_string()));
        }
        if level || is_full(machine, leading) {
            continue;
        }
        let violation = Violation::new(format!(
            "node {node} has tail {}, but its leader, node {leader}, has tail {}",
            machine.tail(),
            leading.tail()
        ));
        let refuses_whole = machine.config().hardening != Hardening::ALL
            && world.ghost().of(node).gates.lacked_room;
        return Err(match (wedged, refuses_whole) {
            (true, _) => violation.known(Defect::CannotSkip.to_string()),
            (_, true) => violation.known(Defect::WholeResponse.to_string()),
            _ => violation,
        });
    }
    Ok(())
}

/// True if the leader's next entry for this node does not fit into its log.
fn is_full(machine: &Replica, leading: &Replica) -> bool {
    let held: usize = machine.log().entries().map(|entry| entry.bytes.len()).sum();
    let next = leading.log().get(machine.tail());
    next.is_some_and(|next| (held + next.bytes.len()) as u64 > machine.config().segment_bytes)
}

fn cannot_skip(world: &World<'_, Replication>, machine: &Replica, leading: &Replica) -> bool {
    let below = machine.tail() < leading.log().first_seq();
    let persistent = machine.config().storage == Storage::Persistent;
    world.scenario().is_faithful() && below && (persistent || leading.log().is_empty())
}
