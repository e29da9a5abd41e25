//! The faults of a packet that arrives.

use stormglass_kernel::internal::Family;
use stormglass_kernel::{Kernel, Packet, Segment};
use stormglass_machine::internal::Point;
use stormglass_machine::{Env, Machine, NodeId, Sites};
use stormglass_simulator::internal::steps::Way;
use stormglass_simulator::internal::strategy::Class;
use stormglass_simulator::internal::strategy::places::Aiming as _;

use super::faults::AT_ARRIVAL;
use super::kinds::MessageKind;
use super::{Places, draw};

impl Places {
    /// Passes the place of a packet before it arrives. Its statement may become the victim of a deadlock, and its answer may be cut.
    #[inline]
    pub(crate) fn arrives<M: Machine>(
        &mut self,
        from: NodeId,
        packet: &mut Packet,
        kernel: &mut Kernel,
        env: &mut Env<'_, M>,
    ) {
        let link = (from, env.node());
        if let Some(sites) = env.sites().filter(|_| self.is_active()) {
            self.at_arrival = self.fault_of_arrival(link, packet, kernel, sites);
        }
        let Some(sites) = env.sites().filter(|it| self.tap.is_always_on && it.is_open()) else {
            return;
        };
        // No seed draws this fault.
        if sites.is_listed() || self.names_steps && sites.seed().is_none() {
            kernel.decide_close(from, packet, &mut |point| self.decide_arrival(point, env));
        }
        if let Some(victim) = self.tap.victim(packet)
            && kernel.decide_victim(packet, &mut |point| self.decide_arrival(point, env))
        {
            self.tap.refuse(packet, victim);
        }
    }

    fn fault_of_arrival(
        &mut self,
        (from, node): (NodeId, NodeId),
        packet: &Packet,
        kernel: &Kernel,
        sites: &mut Sites,
    ) -> Option<(Family, Option<u64>)> {
        let (aims, request) = (sites.aims()?, self.sent.get(&from).copied().unwrap_or(0));
        let pass = self.pass(aims, Class::Arrival, ("receives", MessageKind::of(packet)?), request);
        self.cause = pass.place;
        if self.names_steps
            && let Some((way, family)) = self.break_arrival((from, packet), kernel, sites)
        {
            let parameter = match way {
                Way::Close(percent) => Some(percent.into()),
                // The first worker is the one that gets the packet.
                Way::KillWorker => Some(0),
                _ => None,
            };
            return Some((family, parameter));
        }
        self.choose(sites.aims()?, [pass].into_iter())?;
        let (is_stream, mut families) =
            (matches!(packet.segment, Segment::Data { .. }), AT_ARRIVAL.to_vec());
        families
            .retain(|it| self.allows(node, *it, sites) && (is_stream || *it == Family::LATE_WAKE));
        Some((draw(sites.aims()?, &families)?, None))
    }

    /// Decides a fault of the packet that [arrives](Places::arrives).
    #[inline]
    pub(crate) fn decide_arrival<M: Machine>(
        &self,
        point: &Point,
        env: &mut Env<'_, M>,
    ) -> Option<[u64; 4]> {
        match self.at_arrival {
            Some((family, parameter)) if family.row().point.shares_family(point) => {
                let point = self.bounded(point, env)?;
                self.fire(self.cause, &parameter.map_or(point, |it| point.aimed_with(it)), env)
            }
            _ => self.fires(point, env),
        }
    }
}
