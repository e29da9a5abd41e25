//! The event loop, with clients that have one operation at a time.

use peers_harness::Done;
use raft::prelude::Message;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use crate::event_queue::EventQueue;
use crate::node::{Node, Outbox};

pub const NODES: usize = 5;
pub const CLIENTS: usize = 10;

const LATENCY: u64 = 10_000_000;
const TICK: u64 = 50_000_000;
/// Time after which a client without an answer tries the next node.
const TIMEOUT: u64 = 400_000_000;
/// Pause of a client while no leader is known.
const PAUSE: u64 = 40_000_000;
/// One message in a hundred is lost.
const LOSS: u64 = u64::MAX / 100;

/// A command of a client.
#[derive(Clone, Copy)]
pub struct Command {
    pub client: u64,
    pub sequence: u64,
    pub key: u64,
    pub amount: u64,
}

impl Command {
    pub fn encode(self) -> Vec<u8> {
        let numbers = [self.client, self.sequence, self.key, self.amount];
        numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
    }

    /// None for the empty entry with which a leader begins its term.
    pub fn decode(bytes: &[u8]) -> Option<Command> {
        let (numbers, []) = bytes.as_chunks::<8>() else { return None };
        let [client, sequence, key, amount] = *numbers else { return None };
        let [client, sequence, key, amount] =
            [client, sequence, key, amount].map(u64::from_le_bytes);
        Some(Command { client, sequence, key, amount })
    }
}

#[expect(clippy::large_enum_variant, reason = "a box would add an allocation")]
enum Event {
    Message(Message),
    Tick {
        node: usize,
    },
    Ask {
        node: usize,
        command: Command,
        attempt: u64,
    },
    Answer {
        client: usize,
        attempt: u64,
    },
    Refusal {
        client: usize,
        attempt: u64,
        leader: Option<usize>,
    },
    /// A client checks its deadline.
    Deadline {
        client: usize,
    },
}

#[derive(Clone, Copy)]
struct Client {
    node: usize,
    sequence: u64,
    attempt: u64,
    /// Time of the next attempt.
    deadline: u64,
    /// True if a `Deadline` event is queued.
    queued: bool,
}

struct World {
    nodes: Vec<Node>,
    clients: [Client; CLIENTS],
    queue: EventQueue<Event>,
    rng: ChaCha8Rng,
    now: u64,
    out: Outbox,
    done: Done,
}

/// Runs one seed for so many nanoseconds.
pub fn run(seed: u64, lasts: u64) -> Done {
    let client = |client| Client {
        node: client % NODES,
        sequence: 1,
        attempt: 0,
        deadline: 0,
        queued: false,
    };
    let mut world = World {
        nodes: (1..=NODES as u64).map(Node::new).collect(),
        clients: std::array::from_fn(client),
        queue: EventQueue::new(),
        rng: ChaCha8Rng::seed_from_u64(seed),
        now: 0,
        out: Outbox::default(),
        done: Done::default(),
    };
    for node in 0..NODES {
        // Nodes tick at different times.
        world.queue.push(TICK + node as u64 * 1_000_000, Event::Tick { node });
    }
    for client in 0..CLIENTS {
        world.ask(client);
    }
    while let Some((time, event)) = world.queue.pop() {
        if time > lasts {
            break;
        }
        world.now = time;
        world.happen(event);
    }
    assert!(world.nodes.iter().any(|node| node.sum() > 0), "some command was applied");
    world.done
}

impl World {
    fn happen(&mut self, event: Event) {
        self.done.delivered += 1;
        match event {
            Event::Message(message) => {
                let node = message.to as usize - 1;
                self.nodes[node].receive(message, &mut self.out);
                self.send();
            }
            Event::Tick { node } => {
                self.nodes[node].tick(&mut self.out);
                self.send();
                self.queue.push(self.now + TICK, Event::Tick { node });
            }
            Event::Ask { node, command, attempt } => {
                let refused = self.nodes[node].ask(command, attempt, &mut self.out).err();
                self.send();
                if let Some(leader) = refused {
                    let client = command.client as usize;
                    self.transmit(Event::Refusal { client, attempt, leader });
                }
            }
            Event::Answer { client, attempt } if attempt == self.clients[client].attempt => {
                self.done.operations += 1;
                self.clients[client].sequence += 1;
                self.ask(client);
            }
            Event::Refusal { client, attempt, leader }
                if attempt == self.clients[client].attempt =>
            {
                match leader {
                    Some(leader) => {
                        self.clients[client].node = leader;
                        self.ask(client);
                    }
                    None => self.wait(client, PAUSE),
                }
            }
            Event::Answer { .. } | Event::Refusal { .. } => {}
            Event::Deadline { client } => self.check_deadline(client),
        }
    }

    fn check_deadline(&mut self, client: usize) {
        self.clients[client].queued = false;
        if self.now < self.clients[client].deadline {
            // The client was answered in the meantime, so this is not counted as an event.
            self.done.delivered -= 1;
            let left = self.clients[client].deadline - self.now;
            return self.wait(client, left);
        }
        self.clients[client].node = (self.clients[client].node + 1) % NODES;
        self.ask(client);
    }

    fn wait(&mut self, client: usize, span: u64) {
        let state = &mut self.clients[client];
        state.deadline = self.now + span;
        if !std::mem::replace(&mut state.queued, true) {
            self.queue.push(state.deadline, Event::Deadline { client });
        }
    }

    fn ask(&mut self, client: usize) {
        let state = &mut self.clients[client];
        state.attempt += 1;
        let Client { node, sequence, attempt, .. } = *state;
        let command =
            Command { client: client as u64, sequence, key: sequence % 4, amount: sequence };
        self.transmit(Event::Ask { node, command, attempt });
        self.wait(client, TIMEOUT);
    }

    /// Sends the messages and answers of a node's step.
    fn send(&mut self) {
        let mut out = std::mem::take(&mut self.out);
        for message in out.messages.drain(..) {
            self.transmit(Event::Message(message));
        }
        for (client, attempt) in out.answers.drain(..) {
            self.transmit(Event::Answer { client, attempt });
        }
        self.out = out;
    }

    fn transmit(&mut self, event: Event) {
        if self.rng.next_u64() >= LOSS {
            self.queue.push(self.now + LATENCY, event);
        }
    }
}
