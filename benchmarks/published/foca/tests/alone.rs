//! The bug of benchmarks/published/README.md, with the crate alone and a queue of events. The test fails once it is
//! mended.

use std::collections::BTreeMap;
use std::num::{NonZeroU32, NonZeroUsize};
use std::time::Duration;

use foca::{
    AccumulatingRuntime, Config, Foca, Identity, NoCustomBroadcast, PeriodicParams, PostcardCodec,
    Timer,
};
use rand::SeedableRng;
use rand::rngs::StdRng;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Name(usize, u64);

impl Identity for Name {
    type Addr = usize;

    fn addr(&self) -> usize {
        self.0
    }

    fn renew(&self) -> Option<Self> {
        Some(Name(self.0, self.1 + 1))
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.1 > other.1
    }
}

enum Event {
    Timer(Timer<Name>),
    Packet(Vec<u8>),
}

type Member = Foca<Name, PostcardCodec, StdRng, NoCustomBroadcast>;

/// Five members, of which two are cut off from the others for a while. Their packets arrive after that.
#[derive(Default)]
struct Group {
    members: Vec<Member>,
    runtime: AccumulatingRuntime<Name>,
    /// By the time in milliseconds and a number, each with its member.
    events: BTreeMap<(u128, usize), (usize, Event)>,
    added: usize,
}

const CUT: std::ops::Range<u128> = 1_020..8_021;

impl Group {
    fn new(seed: u64) -> Self {
        let mut group = Group::default();
        let others = |members| {
            let num_members = NonZeroUsize::new(members).expect("there are others");
            Some(PeriodicParams { frequency: Duration::from_secs(2), num_members })
        };
        for member in 0..5 {
            let config = Config {
                periodic_announce: others(3),
                periodic_announce_to_down_members: others(3),
                ..Config::new_lan(NonZeroU32::new(5).expect("there are five"))
            };
            assert!(config.notify_down_members, "as the documentation recommends");
            let rng = StdRng::seed_from_u64(seed * 5 + member as u64);
            group.members.push(Foca::new(Name(member, 0), config, rng, PostcardCodec));
            for other in (0..5).filter(|other| *other != member) {
                let announced = group.members[member].announce(Name(other, 0), &mut group.runtime);
                announced.expect("it can be sent");
            }
            group.schedule(0, member);
        }
        group
    }

    fn add(&mut self, at: u128, member: usize, event: Event) {
        self.added += 1;
        self.events.insert((at, self.added), (member, event));
    }

    fn schedule(&mut self, now: u128, member: usize) {
        while let Some((to, bytes)) = self.runtime.to_send() {
            let is_cut = CUT.contains(&now) && [0, 3].contains(&member) != [0, 3].contains(&to.0);
            let arrives = if is_cut { CUT.end } else { now } + 10;
            self.add(arrives, to.0, Event::Packet(bytes.to_vec()));
        }
        while let Some((after, timer)) = self.runtime.to_schedule() {
            self.add(now + after.as_millis(), member, Event::Timer(timer));
        }
        while self.runtime.to_notify().is_some() {}
    }

    /// Runs for an hour. Returns the time at which nothing is left to happen.
    fn run(&mut self) -> Option<u128> {
        let mut last = 0;
        while let Some(((now, _), (member, event))) = self.events.pop_first() {
            let runtime = &mut self.runtime;
            let handled = match event {
                Event::Timer(Timer::RemoveDown(_)) => continue,
                Event::Timer(timer) => self.members[member].handle_timer(timer, runtime),
                Event::Packet(bytes) => self.members[member].handle_data(&bytes, runtime),
            };
            handled.expect("nothing is wrong with the event");
            self.schedule(now, member);
            last = now;
            if now > 3_600_000 {
                return None;
            }
        }
        Some(last)
    }
}

#[test]
fn after_a_partition_all_members_may_fall_silent() {
    let silent = (0..1_000).find_map(|seed| {
        let mut group = Group::new(seed);
        let since = group.run()?;
        Some((seed, since, group.members.iter().map(Foca::num_members).collect::<Vec<_>>()))
    });
    let (seed, since, members) = silent.expect("it happens in one of a hundred runs or so");
    println!("seed {seed}: nobody has sent anything since {since} ms; members: {members:?}");
    assert!(since < 60_000);
}
