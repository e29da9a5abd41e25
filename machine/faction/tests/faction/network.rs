//! A small simulated network of nodes with disks, timers and one clock, and crashes at any effect.
//!
//! The invariants are checked after every step; the first violation ends the run.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_faction::{
    ClusterView, FactionNode, Message, NodeConfig, PeerState, Planted, ProcessResult, Record,
    Request, Timer, Visited,
};
use stormglass_machine::{Effect, Env, Input, Machine, NodeId, RequestId, Rng, Time};

use crate::invariants::{Ghosts, check};

#[derive(Clone, Debug)]
enum Event {
    Deliver { from: usize, to: usize, message: Message },
    Fire { node: usize, timer: Timer, setting: u64 },
    Ask { node: usize, request: Request },
    Start { node: usize },
    Crash { node: usize },
}

/// Faults of messages. By default there are none, and each message takes one millisecond.
#[derive(Clone, Copy, Default)]
pub struct MessageFaults {
    pub drop_per_million: u32,
    pub duplicate_per_million: u32,
    pub extra_delay: Duration,
}

pub struct Slot {
    pub config: NodeConfig,
    pub node: Option<FactionNode>,
    pub disk: Vec<Record>,
    /// Records that are not durable yet. The flag marks checkpoints.
    unflushed: Vec<(Record, bool)>,
    timers: Vec<(Timer, u64)>,
    /// Number of effects so far, over all restarts.
    pub effects: usize,
    /// The number of the effect that a crash prevents.
    pub crash_at: Option<usize>,
}

pub struct Network {
    pub slots: Vec<Slot>,
    pub now: Time,
    pub faults: MessageFaults,
    /// Links that are cut, by sender and receiver.
    pub cuts: Vec<(usize, usize)>,
    pub sent: Vec<(usize, usize, Message)>,
    pub responses: Vec<(usize, ProcessResult)>,
    pub ghosts: Ghosts,
    /// The cells of the transition table that any node has visited.
    pub visited: Visited,
    pub restart_after: Duration,
    queue: BTreeMap<(Time, u64), Event>,
    scheduled: u64,
    dice: Rng,
    planted: Planted,
}

const LATENCY: Duration = Duration::from_millis(1);

impl Network {
    pub fn new(configs: Vec<NodeConfig>, planted: Planted, seed: u64) -> Network {
        let ghosts = Ghosts::new(configs.len());
        let slot = |config| Slot {
            config,
            node: None,
            disk: vec![],
            unflushed: vec![],
            timers: vec![],
            effects: 0,
            crash_at: None,
        };
        Network {
            slots: configs.into_iter().map(slot).collect(),
            now: Time::ZERO,
            faults: MessageFaults::default(),
            cuts: vec![],
            sent: vec![],
            responses: vec![],
            ghosts,
            visited: Visited::default(),
            restart_after: Duration::from_millis(50),
            queue: BTreeMap::new(),
            scheduled: 0,
            dice: Rng::new(seed, "network", 0),
            planted,
        }
    }

    /// A cluster of members `0..size`, all of which start at once.
    pub fn started(size: u32, quorum: usize, adjust: impl Fn(&mut NodeConfig)) -> Network {
        let config = |id| {
            let mut config = NodeConfig::of_cluster(u64::from(id), size, quorum);
            adjust(&mut config);
            config
        };
        Network::with_started((0..size).map(config).collect(), size as usize)
    }

    /// These nodes without bugs, of which the first `count` start at once.
    pub fn with_started(configs: Vec<NodeConfig>, count: usize) -> Network {
        let mut network = Network::new(configs, Planted::default(), 0);
        for node in 0..count {
            network.start(node, Duration::ZERO);
        }
        network
    }

    pub fn start(&mut self, node: usize, after: Duration) {
        self.schedule(after, Event::Start { node });
    }

    pub fn crash(&mut self, node: usize, after: Duration) {
        self.schedule(after, Event::Crash { node });
    }

    pub fn ask(&mut self, node: usize, request: Request, after: Duration) {
        self.schedule(after, Event::Ask { node, request });
    }

    /// Cuts all links of this node.
    pub fn isolate(&mut self, node: usize) {
        for other in 0..self.slots.len() {
            self.cuts.extend([(node, other), (other, node)]);
        }
    }

    pub fn view(&self, node: usize) -> &ClusterView {
        self.slots[node].node.as_ref().expect("the node is up").view()
    }

    pub fn state(&self, node: usize) -> PeerState {
        self.view(node).peer_state()
    }

    pub fn up(&self) -> impl Iterator<Item = (usize, &FactionNode)> {
        self.slots.iter().enumerate().filter_map(|(id, slot)| Some((id, slot.node.as_ref()?)))
    }

    /// True if no message is in flight and no timer is set.
    pub fn is_silent(&self) -> bool {
        self.queue.values().all(|event| match event {
            Event::Fire { node, timer, setting } => {
                !self.slots[*node].timers.contains(&(*timer, *setting))
            }
            _ => false,
        })
    }

    /// Runs for this time. The error names the violated invariant.
    pub fn run(&mut self, duration: Duration) -> Result<(), &'static str> {
        let end = self.now + duration;
        let mut events = 0;
        while let Some(entry) = self.queue.first_entry().filter(|entry| entry.key().0 <= end) {
            let ((time, _), event) = entry.remove_entry();
            self.now = time;
            events += 1;
            if events > 200_000 {
                return Err("traffic is bounded");
            }
            self.handle(event)?;
        }
        self.now = end;
        Ok(())
    }

    fn handle(&mut self, event: Event) -> Result<(), &'static str> {
        match event {
            Event::Deliver { from, to, message } => {
                self.step(to, Input::Message { from: NodeId(from as u32), message })
            }
            Event::Ask { node, request } => {
                self.step(node, Input::Request { id: RequestId(0), request })
            }
            Event::Fire { node, timer, setting } => {
                let timers = &mut self.slots[node].timers;
                let Some(position) = timers.iter().position(|set| *set == (timer, setting)) else {
                    return Ok(());
                };
                timers.remove(position);
                self.step(node, Input::Timer(timer))
            }
            Event::Start { node } => {
                let slot = &mut self.slots[node];
                if slot.node.is_some() {
                    return Ok(());
                }
                let mut machine = FactionNode::with_planted(slot.config.clone(), self.planted);
                slot.disk.iter().for_each(|record| machine.restore(record.clone()));
                slot.node = Some(machine);
                self.step(node, Input::Start)
            }
            Event::Crash { node } => {
                self.go_down(node);
                Ok(())
            }
        }
    }

    fn go_down(&mut self, node: usize) {
        let slot = &mut self.slots[node];
        if slot.node.take().is_some() {
            slot.timers.clear();
            slot.unflushed.clear();
            self.start(node, self.restart_after);
        }
    }

    fn step(&mut self, node: usize, input: Input<FactionNode>) -> Result<(), &'static str> {
        let Some(machine) = self.slots[node].node.as_mut() else { return Ok(()) };
        let before = machine.view().clone();
        let (mut effects, mut dice) = (vec![], Rng::new(0, "node", 0));
        let id = NodeId(node as u32);
        let mut env = Env::new(id, self.now, self.now, &mut dice, &mut effects);
        machine.step(input.clone(), &mut env);
        self.visited = self.visited | machine.visited();
        for effect in effects {
            check_effect(&self.slots[node].config, &input, &effect)?;
            if self.slots[node].crash_at == Some(self.slots[node].effects) {
                self.slots[node].crash_at = None;
                self.go_down(node);
                return check(self, node, None, &input);
            }
            self.slots[node].effects += 1;
            self.execute(node, effect);
        }
        check(self, node, Some(&before), &input)
    }

    fn execute(&mut self, node: usize, effect: Effect<FactionNode>) {
        let slot = &mut self.slots[node];
        match effect {
            Effect::Send { to, message } => self.transmit(node, to.index(), message),
            Effect::SetTimer { timer, after } => {
                slot.timers.retain(|(set, _)| *set != timer);
                slot.timers.push((timer, self.scheduled));
                let setting = self.scheduled;
                self.schedule(after, Event::Fire { node, timer, setting });
            }
            Effect::CancelTimer { timer } => slot.timers.retain(|(set, _)| *set != timer),
            Effect::Write(record) => slot.unflushed.push((record, false)),
            Effect::Checkpoint(record) => slot.unflushed.push((record, true)),
            Effect::Flush => {
                for (record, replaces) in slot.unflushed.drain(..) {
                    if replaces {
                        slot.disk.clear();
                    }
                    slot.disk.push(record);
                }
            }
            Effect::Respond { response, .. } => self.responses.push((node, response)),
        }
    }

    fn transmit(&mut self, from: usize, to: usize, message: Message) {
        self.sent.push((from, to, message));
        self.ghosts.sent(from, message);
        let faults = self.faults;
        if self.cuts.contains(&(from, to)) || self.dice.per_million(faults.drop_per_million) {
            return;
        }
        let copies = 1 + usize::from(self.dice.per_million(faults.duplicate_per_million));
        for _ in 0..copies {
            let extra = self.dice.within(0..=faults.extra_delay.as_nanos() as u64);
            let delay = LATENCY + Duration::from_nanos(extra);
            self.schedule(delay, Event::Deliver { from, to, message });
        }
    }

    fn schedule(&mut self, after: Duration, event: Event) {
        self.queue.insert((self.now + after, self.scheduled), event);
        self.scheduled += 1;
    }
}

fn check_effect(
    config: &NodeConfig,
    input: &Input<FactionNode>,
    effect: &Effect<FactionNode>,
) -> Result<(), &'static str> {
    match (input, effect) {
        (_, Effect::Send { to, .. }) if !config.cluster.is_member(to.0.into()) => {
            Err("only members get messages")
        }
        (Input::Timer(Timer::RetryReady), Effect::SetTimer { after, .. })
            if *after <= config.retry_interval && *after < config.retry_interval_limit =>
        {
            Err("retries back off")
        }
        _ => Ok(()),
    }
}
