//! The node that hands actions to a program, which executes them by real calls.

use alloc::collections::VecDeque;

use stormglass_machine::{Env, Input, Kind, Machine, NodeId};

use crate::workflow::{ExecuteOf, IdOf, ResultOf};
use crate::{Action, Message, Node, StateMachine, Workflow};

type AnyAction<W> =
    Action<<W as StateMachine>::UntrackedAction, <W as StateMachine>::TrackedAction>;

/// Takes the place of a [`System`](crate::System) in production, and queues the worker's actions.
///
/// Run it on the driver as the node that [`Workflow::system`] names. Your program waits until it
/// [has actions](Gateway::has_actions), [takes](GatewayRequest::Take) one, makes the call, and
/// [reports the result](GatewayRequest::Complete). After a failed call it reports nothing, and the
/// worker sends the action again. The example `payment` does this over HTTP.
///
/// A gateway has no durable state. It hands out a tracked action again whenever the worker repeats
/// it, even during the first call. So each call must use the action's id as its idempotency key.
pub struct Gateway<W: Workflow> {
    worker: NodeId,
    capacity: usize,
    queue: VecDeque<AnyAction<W>>,
}

/// A request of the program that executes actions.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum GatewayRequest<N, R> {
    /// Removes the oldest action from the queue. The response is that action, or `None`.
    Take,
    /// Sends the result of a tracked action to the worker. The response is `None`.
    Complete {
        /// The id of the action.
        id: N,
        /// Its result.
        result: R,
    },
}

impl<N, R> Kind for GatewayRequest<N, R> {
    fn kind(&self) -> &'static str {
        match self {
            GatewayRequest::Take => "Take",
            GatewayRequest::Complete { .. } => "Complete",
        }
    }
}

impl<W: Workflow> Gateway<W> {
    /// Creates a gateway for the worker on this node. It queues at most `capacity` actions and drops
    /// further ones, of which the worker repeats only the tracked ones.
    pub fn new(worker: NodeId, capacity: usize) -> Self {
        Gateway { worker, capacity, queue: VecDeque::new() }
    }

    /// True if an action is in the queue.
    pub fn has_actions(&self) -> bool {
        !self.queue.is_empty()
    }

    fn push(&mut self, action: AnyAction<W>) {
        if self.queue.len() < self.capacity {
            self.queue.push_back(action);
        }
    }

    /// Queues a tracked action. A repetition replaces the earlier command and keeps its place.
    fn push_tracked(&mut self, command: ExecuteOf<W>) {
        let earlier = self.queue.iter().position(
            |queued| matches!(queued, Action::Tracked(tracked) if *tracked.id() == command.id),
        );
        let action = Action::new_tracked(command.id, command.action);
        match earlier {
            Some(index) => self.queue[index] = action,
            None => self.push(action),
        }
    }
}

impl<W: Workflow> Machine for Gateway<W> {
    type Message = <Node<W> as Machine>::Message;
    type Request = GatewayRequest<IdOf<W>, ResultOf<W>>;
    type Response = Option<Action<W::UntrackedAction, W::TrackedAction>>;
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Message { from, message } if from == self.worker => match message {
                Message::Execute(command) => self.push_tracked(command),
                Message::Untracked(untracked) => self.push(Action::Untracked(untracked)),
                Message::Completed { .. } => {}
            },
            Input::Request { id: request_id, request } => match request {
                GatewayRequest::Take => env.respond(request_id, self.queue.pop_front()),
                GatewayRequest::Complete { id, result } => {
                    env.send(self.worker, Message::Completed { id, result });
                    env.respond(request_id, None);
                }
            },
            Input::Start | Input::Timer(()) | Input::Message { .. } => {}
        }
    }

    fn state(&self) -> &'static str {
        "Gateway"
    }
}
