//! The faults of the nodes that an application relies on, as the application sees them.
//!
//! A stock database has its own tests. For its client, it can only close a connection, restart, stay silent, or answer late. The moment matters
//! little, so each pair of nodes gets these faults once: at an effect, since the client then cannot know the outcome.

use std::collections::BTreeSet;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::steps::{StepFault, Way};
use stormglass_simulator::internal::strategy::{MILLISECOND, whole_millis};

use super::Entry;
use super::trace::{Item, Kind};
use super::uses::Use;
use crate::sweep::script::Script;
use crate::sweep::waves::Targets;

/// The pairs of nodes that have had their faults, and the timeouts that a message has exceeded there.
#[derive(Default)]
pub(super) struct Links {
    broken: BTreeSet<(NodeId, NodeId)>,
    /// A request that causes an effect counts by itself, so it has its key.
    timeouts: BTreeSet<(NodeId, NodeId, u32, Option<u64>)>,
}

impl Links {
    /// The runs for the links of a use that have had none yet.
    pub(super) fn entries(&mut self, used: &Use<'_>, targets: &mut Targets) -> Vec<Entry> {
        let has_effects = |request: &Item| {
            used.items.iter().any(|it| {
                it.kind.is_effect() && used.step(it).request == used.step(request).request
            })
        };
        let matters = |it: &&Item| {
            it.kind.is_effect()
                || used.causes.contains_key(&it.position)
                || it.kind == Kind::Request && has_effects(it)
        };
        let (effects, others): (Vec<&Item>, Vec<&Item>) =
            used.items.iter().rev().partition(matters);
        let mut entries = Vec::new();
        for item in effects.into_iter().chain(others).filter(|it| it.kind != Kind::Call) {
            let mut faults = self.outages(used, item).unwrap_or_default();
            faults.extend(self.delay(used, item));
            let (target, earlier) = (targets.add(&used.step(item).name), entries.len());
            entries.extend(
                faults.into_iter().map(|it| Entry::of(used.run((it, Script::default()), &target))),
            );
            used.place(item, &mut entries[earlier..]);
        }
        entries
    }

    fn outages(&mut self, used: &Use<'_>, item: &Item) -> Option<Vec<StepFault>> {
        let (exchange, step) = (item.exchange.filter(|it| it.replied.is_some())?, used.step(item));
        let (caller, server) = (step.id.node, step.action.passage()?.peer);
        self.broken.insert((caller, server)).then_some(())?;
        let at_arrival = |way| used.fault(exchange.received, way);
        let at_reply = |way| used.fault(exchange.replied, way);
        // The application itself has a kill after each effect.
        if item.kind == Kind::Request {
            return Some([Way::Stop, Way::KillWorker].into_iter().filter_map(at_arrival).collect());
        }
        let restart = at_arrival(Way::Stop).or_else(|| at_reply(Way::Kill));
        // An event loop shows only its next timer. So the longest timeout of the caller may wait here, too.
        let (latency, longest) =
            (used.system.settings.latency, used.breaker(exchange.sent).longest_delay());
        let lengths = used.system.profile.beyond_timeouts([caller; 2], latency, longest);
        let late = used.fault(exchange.replied, Way::Delay(caller)).zip(lengths.last());
        let late = late.map(|(fault, lasts)| StepFault { lasts: *lasts, ..fault });
        let close = used.fault(exchange.answered, Way::Close(0));
        Some(
            [close, restart, at_reply(Way::PowerFailure), at_reply(Way::Silence), late]
                .into_iter()
                .flatten()
                .collect(),
        )
    }

    /// The answer that comes just after the timeout that its caller has begun with the request. Similar timeouts count once.
    fn delay(&mut self, used: &Use<'_>, item: &Item) -> Option<StepFault> {
        let (exchange, step) =
            (item.exchange.filter(|_| item.kind != Kind::Request)?, used.step(item));
        let (caller, server, timeout) = (step.id.node, step.action.passage()?.peer, step.timeout?);
        let lasts =
            whole_millis(timeout).saturating_add(used.system.settings.latency * 4 + MILLISECOND);
        let fault = used.fault(exchange.replied, Way::Delay(caller))?;
        let fits = lasts <= used.breaker(exchange.sent).longest_delay();
        let cause = used.causes.contains_key(&item.position).then_some(step.id.key);
        (fits && self.timeouts.insert((caller, server, lasts.as_millis().ilog2(), cause)))
            .then_some(StepFault { lasts, ..fault })
    }
}
