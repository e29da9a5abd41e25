//! Serialisation of all public types that messages and records can contain.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::driver::Driver;
use stormglass_machine::{
    AfterFlush, AfterGap, Effect, Env, FlushError, Gap, Input, Kind, Machine, NodeId, RequestId,
    Time,
};

use crate::cluster::{DEADLINE, bind};

#[derive(Clone, Hash, Debug, Kind, Serialize, Deserialize)]
struct Everything {
    node: NodeId,
    request: RequestId,
    times: [Time; 2],
    gap: Gap,
    after_gap: [AfterGap; 2],
    errors: [FlushError; 2],
    after_flush: [AfterFlush; 2],
    inputs: Vec<Input<Parrot>>,
    effects: Vec<Effect<Parrot>>,
}

impl Everything {
    fn new() -> Everything {
        let (node, request, timer) = (NodeId(1), RequestId(u64::MAX), 7);
        let mut everything = Everything {
            node,
            request,
            times: [Time::ZERO, Time::MAX],
            gap: Gap { records: 2, at_end: true },
            after_gap: [AfterGap::Continue, AfterGap::Refuse],
            errors: [FlushError::Io, FlushError::Full],
            after_flush: [AfterFlush::Retry, AfterFlush::Stop],
            inputs: Vec::new(),
            effects: Vec::new(),
        };
        let message = everything.clone();
        everything.inputs = vec![
            Input::Start,
            Input::Message { from: node, message: message.clone() },
            Input::Timer(timer),
            Input::Request { id: request, request: () },
        ];
        everything.effects = vec![
            Effect::Send { to: node, message: message.clone() },
            Effect::SetTimer { timer, after: Duration::MAX },
            Effect::CancelTimer { timer },
            Effect::Write(message.clone()),
            Effect::Checkpoint(message),
            Effect::Flush,
            Effect::Respond { id: request, response: () },
        ];
        everything
    }
}

/// Persists and sends a value of all types for each request, and collects those it receives.
#[derive(Default)]
struct Parrot {
    received: Vec<Everything>,
    restored: Vec<Everything>,
}

impl Machine for Parrot {
    type Message = Everything;
    type Request = ();
    type Response = ();
    type Timer = u8;
    type Record = Everything;

    fn restore(&mut self, record: Everything) {
        self.restored.push(record);
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Message { message, .. } => self.received.push(message),
            Input::Request { id, .. } => {
                env.persist(Everything::new());
                env.send(NodeId(1), Everything::new());
                env.respond(id, ());
            }
            Input::Start | Input::Timer(_) => {}
        }
    }

    fn state(&self) -> &'static str {
        "Repeating"
    }
}

#[test]
fn messages_and_records_can_contain_every_public_type() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let (sender, receiver) = (bind(&folder, 0), bind(&folder, 1));
    let from = sender.address().expect("it has an address");
    let to = receiver.address().expect("it has an address");
    let start = |driver: Driver, peer| driver.peers([peer]).start(Parrot::default());
    let receiver = start(receiver, (NodeId(0), from)).expect("the node starts");
    let sender = start(sender, (NodeId(1), to)).expect("the node starts");

    let response = sender.handle().request(()).expect("the node runs");
    response.recv_timeout(DEADLINE).expect("the node responds");
    let arrived = receiver.handle().wait_until(DEADLINE, |parrot| !parrot.received.is_empty());
    assert_eq!(arrived, Ok(true));
    sender.stop().expect("the node stops cleanly");

    let expected = format!("{:?}", [Everything::new()]);
    let received = receiver.stop().expect("the node stops cleanly").received;
    assert_eq!(format!("{received:?}"), expected);
    let restored = bind(&folder, 0).start(Parrot::default()).expect("the node starts");
    let restored = restored.stop().expect("the node stops cleanly").restored;
    assert_eq!(format!("{restored:?}"), expected);
}
