use stormglass_machine::{Effect, Input, Machine, RequestId};
use stormglass_simulator::Event;

/// The numbers that nodes have received in requests, and those that they have acknowledged.
#[derive(Clone, Debug, Default)]
pub struct Numbers {
    received: Vec<(RequestId, u64)>,
    pub acknowledged: Vec<u64>,
}

impl Numbers {
    /// `number` returns the number in a request, and `acknowledges` is true for a response that promises to keep
    /// it.
    #[inline]
    pub fn observe<M: Machine>(
        &mut self,
        event: &Event<'_, M>,
        number: fn(&M::Request) -> Option<u64>,
        acknowledges: impl Fn(&M::Response) -> bool,
    ) {
        match event {
            Event::Input { input: Input::Request { id, request }, .. } => {
                self.received.extend(number(request).map(|number| (*id, number)));
            }
            Event::Effect { effect: Effect::Respond { id, response }, .. } => {
                let received = self.received.iter().rev().find(|(received, _)| received == id);
                let acknowledged = received.filter(|_| acknowledges(response));
                self.acknowledged.extend(acknowledged.map(|(_, number)| *number));
            }
            _ => {}
        }
    }

    /// True if a node has received this number.
    pub fn has(&self, number: u64) -> bool {
        self.received.iter().any(|(_, received)| *received == number)
    }
}
