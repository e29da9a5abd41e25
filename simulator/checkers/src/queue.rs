use std::time::Duration;

use stormglass_machine::{Machine, NodeId, Time};
use stormglass_simulator::{
    Checker, ClientEvent, Cluster, Event, Findings, Holds, LoggedRequest, Plain, Property, Reply,
    Scenario, ensure,
};

use crate::operations::{CLIENTS, Operations, patient};
use crate::settled::{Settled, slot};

/// A node of a message queue: a broker, a consumer, or both.
///
/// Clients are the producers. They send the numbers from 1 on, and retry with the same number.
pub trait MessageQueue: Machine<Request: LoggedRequest> {
    /// The guarantee of the queue.
    const DELIVERY: Delivery = Delivery::ExactlyOnce;
    /// True if the messages of each producer are delivered in the order in which it has sent them.
    const ORDERED: bool = true;
    /// Time after the faults within which all messages are delivered.
    const RECOVERY: Duration = Duration::from_secs(8);

    /// Number of messages that this node has delivered to its consumer.
    fn delivered(&self) -> u64;

    /// The number that was delivered at a position from 0. Called for new positions only. A restart
    /// restores the deliveries from the disk, or begins again with none.
    fn delivery(&self, position: u64) -> u64;

    /// The request to send a number.
    fn send(number: u64) -> Self::Request;

    /// The number in such a request. `None` for other requests.
    fn sent(request: &Self::Request) -> Option<u64>;

    /// The meaning of a response: [`Reply::Done`] if the queue has taken the message.
    fn reply(response: &Self::Response) -> Reply;
}

/// The number of times that a message is delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// Never more than once. Messages may be lost.
    AtMostOnce,
    /// Once or several times.
    AtLeastOnce,
    /// Once.
    ExactlyOnce,
}

/// The checker of a [`MessageQueue`].
#[derive(Clone, Debug, Default)]
pub struct Queue {
    settled: Settled,
    operations: Operations,
    /// Number of checked deliveries of each node.
    checked: Vec<u64>,
    /// In the order in which clients began to send them.
    sent: Vec<Sent>,
    findings: Findings<&'static str>,
}

/// A message.
#[derive(Clone, Debug)]
struct Sent {
    client: u32,
    number: u64,
    /// The client waits.
    open: bool,
    acknowledged: Option<Time>,
    delivered: bool,
}

impl Queue {
    /// Each delivered message was sent.
    pub const SENT: &'static str = "only sent messages are delivered";
    /// No message is delivered twice, unless the queue delivers at least once.
    pub const ONCE: &'static str = "messages are delivered once";
    /// The messages of each producer are delivered in order.
    pub const ORDERED: &'static str = "messages are delivered in order";
    /// After the faults, all acknowledged messages are delivered in time, unless the queue delivers at
    /// most once.
    pub const DELIVERED: &'static str = "acknowledged messages are delivered";
    /// After the faults, the queue takes all messages in time.
    pub const PROGRESS: &'static str = "messages are taken after the faults";

    /// Creates a scenario: producers send 20 messages during the faults and 5 after them.
    pub fn scenario<M: MessageQueue>(
        name: &'static str,
        nodes: u32,
        machine: fn(NodeId) -> M,
    ) -> Plain<M, Queue> {
        Plain::checked(name, nodes, machine)
            .ask_numbered(20, |number, _| M::send(number))
            .ask_later(5)
            .clients(CLIENTS, patient(|_, response| M::reply(response)))
    }

    /// Checks the new deliveries of a node.
    fn check<M: MessageQueue>(&mut self, node: NodeId, machine: &M) {
        let delivered = machine.delivered();
        let checked = std::mem::replace(slot(&mut self.checked, node), delivered);
        for position in checked..delivered {
            self.deliver::<M>(node, machine.delivery(position));
        }
    }

    /// Checks a new delivery.
    fn deliver<M: MessageQueue>(&mut self, node: NodeId, number: u64) {
        let Some(position) = self.sent.iter().position(|sent| sent.number == number) else {
            return self.findings.add(Queue::SENT, "", || {
                format!("node {node} has delivered {number}, which nobody has sent")
            });
        };
        let Sent { client, acknowledged, delivered, .. } = self.sent[position];
        if delivered {
            return self.findings.expect(Queue::ONCE, M::DELIVERY == Delivery::AtLeastOnce, || {
                format!("node {node} has delivered {number} again")
            });
        }
        self.sent[position].delivered = true;
        let later = self.sent[position..].iter().skip(1);
        let overtakes = { later }.find(|later| later.client == client && later.delivered);
        if let Some(later) = overtakes.filter(|_| M::ORDERED && acknowledged.is_some()) {
            let later = later.number;
            self.findings.add(Queue::ORDERED, "", || {
                format!("client {client} has sent {number} before {later}, which came first")
            });
        }
    }

    fn client<M: MessageQueue>(&mut self, client: u32, event: &ClientEvent<'_, M>, now: Time) {
        let completed = match event {
            ClientEvent::Invoked { request } => {
                let new = |number| Sent {
                    client,
                    number,
                    open: true,
                    acknowledged: None,
                    delivered: false,
                };
                // Shrinking may repeat a request. That is a retry, not another message.
                let is_new = |number: &u64| self.sent.iter().all(|sent| sent.number != *number);
                return self.sent.extend(M::sent(request).filter(is_new).map(new));
            }
            ClientEvent::Completed { .. } => true,
            ClientEvent::Failed | ClientEvent::GaveUp => false,
            _ => return,
        };
        if let Some(sent) = self.sent.iter_mut().find(|sent| sent.open && sent.client == client) {
            (sent.open, sent.acknowledged) = (false, completed.then_some(now));
        }
    }
}

impl<M: MessageQueue> Checker<M> for Queue {
    #[inline]
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        if let Some((node, machine)) = self.settled.published(cluster, &event) {
            self.check(node, machine);
        }
        match &event {
            // What a crash has interrupted may have been delivered.
            Event::Started { node } => self.check(*node, cluster.machine(*node)),
            Event::Client { client, what, .. } => self.client(*client, what, cluster.now()),
            _ => {}
        }
        self.operations.observe(cluster, &event);
    }

    fn has_findings(&self) -> bool {
        !self.findings.is_empty()
    }

    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        let mut all = always!(Queue: SENT, ONCE, ORDERED);
        all.extend([
            Property::<S>::eventually(Queue::DELIVERED, M::RECOVERY, |world| {
                let queue: &Queue = world.ghost().checker();
                let is_late = |time| world.now().since(time) > M::RECOVERY / 2;
                let is_lost =
                    |sent: &&Sent| !sent.delivered && sent.acknowledged.is_some_and(is_late);
                let lost = queue.sent.iter().find(is_lost).map(|sent| sent.number);
                ensure(M::DELIVERY == Delivery::AtMostOnce || lost.is_none(), || {
                    format!("{} was acknowledged, and not delivered", lost.unwrap_or_default())
                })
            })
            .stays(),
            progress!(Queue),
        ]);
        all
    }
}
