//! A node that counts and tells another what it has counted: the machine of several bugs.

use stormglass_machine::{AfterFlush, AfterGap, FlushError, Gap, NodeId};
use stormglass_simulator::{Faults, Settings, Verdict, World, ensure};

use crate::toy::{Behaviour, Env, Input, MS, Toy, Toys, toys, under};

/// Node 0 counts on ten times a second, writes the count down, and tells node 1.
struct Announcer {
    habits: Habits,
    /// This process has written a record.
    has_written: bool,
    /// Number of records that node 0 has written.
    counted: u64,
    /// The highest number that node 1 has been told.
    told: u64,
}

/// The differences between announcers.
#[derive(Clone, Copy)]
pub struct Habits {
    /// Tells before it flushes.
    pub tells_early: bool,
    /// Tries a failed flush again.
    pub retries: bool,
    /// Tries a failed flush again if it has written nothing since it started.
    pub retries_at_start: bool,
    /// Starts with a gap in its records, and with one at the end of them.
    pub passes_over: [bool; 2],
}

/// Without a bug.
pub const USUAL: Habits = Habits {
    tells_early: false,
    retries: false,
    retries_at_start: false,
    passes_over: [false, true],
};

impl Behaviour for Announcer {
    fn restore(&mut self, _: u64) {
        self.counted += 1;
    }

    fn restore_gap(&mut self, gap: Gap) -> AfterGap {
        match self.habits.passes_over[usize::from(gap.at_end)] {
            true => AfterGap::Continue,
            false => AfterGap::Refuse,
        }
    }

    fn flush_failed(&mut self, _: FlushError) -> AfterFlush {
        let Habits { retries, retries_at_start, .. } = self.habits;
        match retries || retries_at_start && !self.has_written {
            true => AfterFlush::Retry,
            false => AfterFlush::Stop,
        }
    }

    fn step(&mut self, input: Input, env: &mut Env) {
        match input {
            Input::Message { message, .. } => self.told = self.told.max(message),
            Input::Start => env.set_timer("tick", 100 * MS),
            Input::Timer(_) if env.node() == NodeId(0) => {
                self.counted += 1;
                self.has_written = true;
                env.write(self.counted);
                if self.habits.tells_early {
                    env.send(NodeId(1), self.counted);
                    env.flush();
                } else {
                    env.flush();
                    env.send(NodeId(1), self.counted);
                }
                env.set_timer("tick", 100 * MS);
            }
            _ => {}
        }
    }
}

/// Two announcers whose disks take a while.
pub fn announcers(faults: Faults, habits: Habits) -> Toys {
    let announcer = move || Announcer { habits, has_written: false, counted: 0, told: 0 };
    toys(2, Settings { flush: 20 * MS, ..under(faults) }, announcer).always(
        "nobody is told what is forgotten",
        |world, _| {
            let get = |node| world.get(NodeId(node)).map(Toy::inner::<Announcer>);
            is_known(get(1).map(|node| node.told), get(0).map(|node| node.counted))
        },
    )
}

/// Checks that the count that one node was told is known to the other, if both are up.
pub fn is_known(told: Option<u64>, known: Option<u64>) -> Verdict {
    let (Some(told), Some(known)) = (told, known) else { return Ok(()) };
    ensure(told <= known, || format!("{told} was told, {known} is known"))
}

/// Checks that no node refuses its disk.
pub fn all_start_again(world: &World<'_, Toys>) -> Verdict {
    let refuses = world.ids().find(|node| world.refused(*node));
    ensure(refuses.is_none(), || format!("{refuses:?} refuses its disk"))
}
