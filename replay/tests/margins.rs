//! A replay gives faults a margin, but only as much as a search could.

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_machine::{Env, FaultFamily, Input, Kind, Machine, NodeId, Time};
use stormglass_replay::{Comparison, Verdict, log_of, repair, replay};
use stormglass_simulator::internal::strategy::Strategy;
use stormglass_simulator::internal::{AnyHooks, Hooks};
use stormglass_simulator::{
    Crash, Cut, Deviation, Fate, Faults, MessageFault, Property, Scenario, Settings, Shape,
    SiteFires, World, ensure,
};

const SENDER: NodeId = NodeId(0);
const RECEIVER: NodeId = NodeId(1);
const SLOW_START: FaultFamily<2> = FaultFamily::new("{} jobs take {} ms", [1..=3, 1..=500]);

fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// An order must arrive before a deadline. Times are in milliseconds, and the latency is 10.
#[derive(Clone)]
struct Race {
    /// The sender sends all its packets at each of these times since its start.
    attempts: &'static [u64],
    /// True for each packet that has the order.
    packets: &'static [bool],
    deadline: u64,
    warm_up: u64,
    faults: Faults,
    strategy: Option<Strategy>,
}

const RACE: Race = Race {
    attempts: &[100],
    packets: &[true],
    deadline: 200,
    warm_up: 0,
    faults: Faults::ALL,
    strategy: None,
};

#[derive(Clone, Debug, Hash, Kind)]
struct Packet(bool);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Kind)]
struct Attempt(u64);

struct Racer {
    race: Race,
    start: Time,
    is_in_time: bool,
}

impl Machine for Racer {
    type Message = Packet;
    type Request = u64;
    type Response = ();
    type Timer = Attempt;
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let Race { attempts, packets, deadline, .. } = self.race;
        match input {
            Input::Start if env.node() == SENDER => {
                let late = env.fault(&SLOW_START).map_or(0, |[_, late]| late);
                for at in attempts {
                    env.set_timer(Attempt(*at), ms(at + late));
                }
            }
            Input::Start => self.start = env.now(),
            Input::Timer(_) => packets.iter().for_each(|it| env.send(RECEIVER, Packet(*it))),
            Input::Message { message: Packet(true), .. } => {
                self.is_in_time |= env.now().since(self.start) < ms(deadline);
            }
            _ => {}
        }
    }

    fn state(&self) -> &'static str {
        "Racing"
    }
}

impl Scenario for Race {
    type Machine = Racer;
    type Ghost = ();

    fn name(&self) -> &'static str {
        "race"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        2..=2
    }

    fn machine(&self, _: NodeId, _: u32) -> Racer {
        Racer { race: self.clone(), start: Time::ZERO, is_in_time: false }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::finally("the order arrives in time", |world: &World<'_, Self>| {
            ensure(world.machine(RECEIVER).is_in_time, String::new)
        })]
    }

    fn settings(&self) -> Settings {
        Settings { faults: self.faults.clone(), ..Settings::default() }
    }

    fn warm_up(&self) -> Duration {
        ms(self.warm_up)
    }

    fn hooks(&self) -> &dyn Hooks<Self> {
        self
    }
}

impl AnyHooks for Race {
    fn strategy(&self) -> Option<&Strategy> {
        self.strategy.as_ref()
    }
}

impl Hooks<Race> for Race {}

fn packet(nth: u32, fate: Fate) -> Deviation<u64> {
    let kind = "Packet".to_owned();
    Deviation::Message(MessageFault { from: SENDER, to: RECEIVER, kind, nth, fate })
}

fn cut(from: u64, until: u64) -> Deviation<u64> {
    let shape = Shape::Links(vec![(SENDER, RECEIVER)]);
    Deviation::Cut(Cut { shape, at: ms(from), lasts: ms(until - from) })
}

/// Makes a log of [`RACE`], and replays it after a change.
fn replayed(faults: &[Deviation<u64>], changed: &Race) -> Comparison<u64> {
    replay(changed, &log_of(&RACE, 0, faults.to_vec()).expect("the order is late"))
}

/// The faults with which such a replay reproduces the violation.
fn adapted(faults: &[Deviation<u64>], changed: &Race) -> Option<Vec<Deviation<u64>>> {
    let Comparison { verdict, deviations, .. } = replayed(faults, changed);
    assert_ne!(verdict, Verdict::Exact);
    (verdict == Verdict::Drifted).then_some(deviations)
}

#[test]
fn a_delay_grows_up_to_the_longest_of_a_search() {
    let delay = |by| vec![packet(0, Fate::Delayed { by: ms(by) })];
    assert_eq!(adapted(&delay(90), &Race { deadline: 201, ..RACE }), Some(delay(100)));
    assert_eq!(adapted(&delay(1_275), &Race { deadline: 1_390, ..RACE }), Some(delay(1_280)));
    assert_eq!(adapted(&delay(1_275), &Race { deadline: 1_391, ..RACE }), None);
}

#[test]
fn only_the_milliseconds_of_a_declared_fault_grow_within_their_range() {
    let slow = |millis: u64| {
        let site = format!("{{3}} jobs take {{{millis}}} ms");
        vec![Deviation::Site(SiteFires { node: SENDER, site, nth: 0 })]
    };
    assert_eq!(adapted(&slow(90), &Race { deadline: 220, ..RACE }), Some(slow(130)));
    assert_eq!(adapted(&slow(500), &Race { deadline: 611, ..RACE }), None);
}

#[test]
fn an_episode_grows_at_both_ends_but_not_into_the_warm_up() {
    let retrying = Race { attempts: &[25, 100], ..RACE };
    assert_eq!(adapted(&[cut(30, 101)], &retrying), Some(vec![cut(0, 190)]));
    let warming_up = Race { warm_up: 20, ..retrying };
    assert_eq!(adapted(&[cut(30, 101)], &warming_up), Some(vec![cut(20, 190)]));
}

#[test]
fn an_outage_of_a_learned_plan_leaves_time_for_a_back_off() {
    let retrying = Race { attempts: &[100, 5_005], deadline: 6_000, ..RACE };
    assert_eq!(adapted(&[cut(0, 5_000)], &retrying), Some(vec![cut(0, 5_010)]));
    let strategy = Some(Strategy { learns: true, ..Strategy::default() });
    let log = log_of(&RACE, 0, vec![cut(0, 5_000)]).expect("the order is lost");
    // A repair tries the margins, and then other times.
    let repaired = repair(&Race { strategy, ..retrying }, &log, &|_| true);
    assert_eq!(repaired.log.map(|log| log.deviations), None);
}

#[test]
fn a_downtime_grows_only_if_the_scenario_allows_crashes() {
    let crash = |down| {
        let (nodes, at, down) = (vec![SENDER], ms(1), ms(down));
        vec![Deviation::Crash(Crash { nodes, at, after_effects: None, down, lose: 0 })]
    };
    let patient = Race { deadline: 201, ..RACE };
    assert_eq!(adapted(&crash(89), &patient), Some(crash(99)));
    assert_eq!(adapted(&crash(89), &Race { faults: Faults::NONE, ..patient }), None);
}

#[test]
fn a_fault_whose_family_is_off_gets_no_margin() {
    let retrying = Race { attempts: &[100, 105], ..RACE };
    for fault in [cut(0, 101), packet(0, Fate::Dropped)].map(|it| [it]) {
        assert!(adapted(&fault, &retrying).is_some());
        assert_eq!(adapted(&fault, &Race { faults: Faults::NONE, ..retrying.clone() }), None);
    }
}

#[test]
fn a_fault_moves_to_the_next_message_while_another_stays() {
    let drops = |numbers: [u32; 2]| numbers.map(|nth| packet(nth, Fate::Dropped)).to_vec();
    let changed = Race { packets: &[true, false, false, true], ..RACE };
    assert_eq!(adapted(&drops([0, 1]), &changed), Some(drops([0, 3])));
}

#[test]
fn a_repeated_fault_is_reported() {
    let twice = Race { packets: &[true, true], ..RACE };
    let Comparison { deviations, drift, .. } = replayed(&[packet(0, Fate::Dropped)], &twice);
    assert_eq!(deviations, [0, 1].map(|nth| packet(nth, Fate::Dropped)));
    let [moved] = &drift.moved[..] else { panic!("{drift:?}") };
    assert_eq!(moved.then, "the 1st Packet from 0 to 1 is lost");
    assert_eq!(moved.now, "the same, and the 2nd Packet from 0 to 1 is lost");
}
