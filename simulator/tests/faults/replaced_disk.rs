//! Replaced disks: an empty one that is taken for a first start.

use stormglass_machine::{Kind, NodeId};
use stormglass_simulator::Faults;

use super::announcer::is_known;
use crate::only::only_finds;
use crate::toy::{Behaviour, Env, Input, MS, toys, under};

/// Node 0 counts on ten times a second, has node 1 keep a copy, and tells node 2 what both have.
/// If its disk is empty it asks node 1 first; with the bug, it begins at zero.
#[derive(Default)]
struct Counter {
    planted: bool,
    /// What this node has written down, or was told.
    count: u64,
    /// Names the question that node 0 waits for an answer to.
    question: Option<u64>,
}

#[derive(Clone, Copy, Hash, Debug, Kind)]
enum Message {
    Ask(u64),
    Answer(u64, u64),
    Copy(u64),
    Copied(u64),
    Tell(u64),
}

impl Counter {
    fn count_on(&mut self, env: &mut Env<Message>) {
        if let Some(question) = self.question {
            env.send(NodeId(1), Message::Ask(question));
        } else {
            self.count += 1;
            env.persist(self.count);
            env.send(NodeId(1), Message::Copy(self.count));
        }
        env.set_timer("tick", 100 * MS);
    }

    fn hear(&mut self, from: NodeId, message: Message, env: &mut Env<Message>) {
        match message {
            Message::Ask(question) => env.send(from, Message::Answer(question, self.count)),
            Message::Answer(question, count) if self.question == Some(question) => {
                self.question = None;
                self.count = count;
            }
            Message::Answer(..) => {}
            Message::Copy(count) => {
                if count > self.count {
                    self.count = count;
                    env.persist(count);
                }
                env.send(from, Message::Copied(count));
            }
            Message::Copied(count) if self.question.is_none() => {
                env.send(NodeId(2), Message::Tell(count));
            }
            Message::Copied(_) => {}
            Message::Tell(count) => self.count = self.count.max(count),
        }
    }
}

impl Behaviour<Message> for Counter {
    fn restore(&mut self, record: u64) {
        self.count = record;
    }

    fn step(&mut self, input: Input<Message>, env: &mut Env<Message>) {
        match input {
            Input::Message { from, message } => self.hear(from, message, env),
            Input::Start if env.node() == NodeId(0) => {
                if self.count == 0 && !self.planted {
                    self.question = Some(env.rng().next_u64());
                }
                self.count_on(env);
            }
            Input::Timer(_) => self.count_on(env),
            _ => {}
        }
    }
}

#[test]
fn only_replaced_disk_finds_an_empty_disk_that_is_taken_for_a_first_start() {
    only_finds("replaced disk", 0..200, |faults, planted| {
        // Other ways to lose what was durable.
        let faults =
            Faults { lost_flush: false, rotten_record: false, misdirected_write: false, ..faults };
        toys(3, under(faults), move || Counter { planted, ..Counter::default() })
            .tolerates(&[NodeId(0), NodeId(1)], 1)
            .always("nobody is told what is forgotten", |world, _| {
                let count = |node| {
                    let counter = world.get(NodeId(node))?.inner::<Counter>();
                    counter.question.is_none().then_some(counter.count)
                };
                is_known(count(2), count(0))
            })
    });
}
