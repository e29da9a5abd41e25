//! The outcomes of acknowledged appends. The protocol does not guarantee that they survive, but
//! each loss must have a reason.

use stormglass_replica::Replica;
use stormglass_simulator::{Facts, Verdict, Violation, World};

use super::leaders;
use crate::Replication;
use crate::oracle::history::{Appended, digest};

/// The reason why the final leader does not hold an acknowledged append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Loss {
    /// Another entry has its sequence number.
    Shadowed,
    /// The leader has evicted or skipped it.
    Trimmed,
    /// It has never reached the leader.
    NeverReplicated,
}

/// The reason why the leader does not hold this append, or none if it does.
fn loss(leader: &Replica, append: &Appended) -> Option<Loss> {
    let log = leader.log();
    if append.seq < log.first_seq() {
        return Some(Loss::Trimmed);
    }
    match log.get(append.seq) {
        Some(entry) if digest(entry) == append.digest => None,
        Some(_) => Some(Loss::Shadowed),
        None => Some(Loss::NeverReplicated),
    }
}

fn final_leader<'w>(world: &'w World<'_, Replication>) -> Option<&'w Replica> {
    let mut leaders = leaders(world);
    let only = leaders.next().map(|(_, machine)| machine);
    only.filter(|_| leaders.next().is_none())
}

/// A leader that has led without interruption since it acknowledged an append still has it, or has
/// evicted it.
pub fn a_leader_keeps_its_word(world: &World<'_, Replication>) -> Verdict {
    let Some(leader) = final_leader(world) else { return Ok(()) };
    let node = leader.config().node;
    let since = world.ghost().leaderships.stint(node).since;
    for append in world.ghost().history.all() {
        let own = append.acknowledged && append.node == node && append.at >= since;
        if own && let Some(loss @ (Loss::Shadowed | Loss::NeverReplicated)) = loss(leader, append) {
            return Err(Violation::new(format!(
                "node {node} acknowledged {} at {} and has led since, but it is {loss:?}",
                append.seq, append.at
            )));
        }
    }
    Ok(())
}

/// Counts acknowledged appends, and those that the final leader does not hold.
pub fn count(world: &World<'_, Replication>, facts: &mut Facts) {
    let acknowledged = world.ghost().history.all().iter().filter(|append| append.acknowledged);
    facts.add("appends acknowledged", acknowledged.clone().count() as u64);
    let Some(leader) = final_leader(world) else { return };
    let lost =
        |how| acknowledged.clone().filter(|one| loss(leader, one) == Some(how)).count() as u64;
    facts.add("lost: another entry has the number", lost(Loss::Shadowed));
    facts.add("lost: swept or skipped", lost(Loss::Trimmed));
    facts.add("lost: never replicated", lost(Loss::NeverReplicated));
}
