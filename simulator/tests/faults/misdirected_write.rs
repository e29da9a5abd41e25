//! Misdirected writes: two copies that stand side by side, and are taken to fail one by one.

use stormglass_machine::{AfterGap, Gap, NodeId};
use stormglass_simulator::Faults;

use super::announcer::is_known;
use crate::only::only_finds;
use crate::toy::{Behaviour, Env, Input, MS, Toy, toys, under};

/// Node 0 counts on ten times a second, writes each number down twice, and tells node 1. It starts
/// again if the disk has lost one copy; with the bug, it takes every gap for such a copy.
struct Twins {
    planted: bool,
    last: u64,
    counted: u64,
    told: u64,
}

impl Behaviour for Twins {
    fn restore(&mut self, record: u64) {
        self.counted += u64::from(record > self.last);
        self.last = record;
    }

    fn restore_gap(&mut self, gap: Gap) -> AfterGap {
        match gap.records == 1 || self.planted {
            true => AfterGap::Continue,
            false => AfterGap::Refuse,
        }
    }

    fn step(&mut self, input: Input, env: &mut Env) {
        match input {
            Input::Message { message, .. } => self.told = self.told.max(message),
            Input::Start | Input::Timer(_) if env.node() == NodeId(0) => {
                self.counted += 1;
                self.last = self.counted;
                env.write(self.counted);
                env.persist(self.counted);
                env.send(NodeId(1), self.counted);
                env.set_timer("tick", 100 * MS);
            }
            _ => {}
        }
    }
}

#[test]
fn only_misdirected_write_finds_two_copies_that_stand_side_by_side() {
    only_finds("misdirected write", 0..400, |faults, planted| {
        // Other ways to lose what was durable. A record that is missed is missed after a crash.
        let faults = Faults {
            crash: true,
            lost_flush: false,
            rotten_record: false,
            replaced_disk: false,
            ..faults
        };
        toys(2, under(faults), move || Twins { planted, last: 0, counted: 0, told: 0 })
            .tolerates(&[NodeId(0)], 1)
            .always("nobody is told what is forgotten", |world, _| {
                let get = |node| world.get(NodeId(node)).map(Toy::inner::<Twins>);
                is_known(get(1).map(|node| node.told), get(0).map(|node| node.counted))
            })
    });
}
