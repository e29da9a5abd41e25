//! A machine and a scenario to try the world on: nodes tell each other the largest number they
//! know, and remember it.

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_machine::{Effect, Env, Input, Machine, NodeId, Rng};
use stormglass_simulator::{
    Asked, Cluster, Crash, Event, Faults, Property, Scenario, Settings, ensure,
};

#[derive(Clone, Debug, Default)]
pub struct Gossip {
    pub best: u64,
    pub count: u32,
    pub forgets: bool,
    pub panics_at: Option<u64>,
}

impl Gossip {
    /// Not inlined, so that it is on the stack of a panic.
    #[inline(never)]
    fn learn(&mut self, number: u64, env: &mut Env<Self>) {
        assert!(self.panics_at != Some(number), "cannot bear the number {number}");
        if number > self.best {
            self.best = number;
            if !self.forgets {
                env.persist(number);
            }
        }
    }
}

impl Machine for Gossip {
    type Message = u64;
    type Request = u64;
    type Response = u64;
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, record: u64) {
        self.best = record;
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<Self>) {
        match input {
            Input::Start => env.set_timer((), Duration::from_millis(50)),
            Input::Timer(()) => {
                let to = NodeId(env.rng().below(u64::from(self.count)) as u32);
                env.send(to, self.best);
                env.set_timer((), Duration::from_millis(50));
            }
            Input::Message { message, .. } => self.learn(message, env),
            Input::Request { id, request } => {
                self.learn(request, env);
                env.respond(id, self.best);
            }
        }
    }

    fn state(&self) -> &'static str {
        if self.best == 0 { "Ignorant" } else { "Knowing" }
    }
}

pub struct Rumours {
    pub nodes: RangeInclusive<u32>,
    pub settings: Settings,
    pub properties: Vec<Property<Rumours>>,
    pub restarts: fn(u32, &mut Rng) -> Vec<Crash>,
    pub forgets: bool,
    pub panics_at: Option<u64>,
}

impl Rumours {
    /// Two to five correct nodes under these faults.
    pub fn under(faults: Faults) -> Self {
        let settings = Settings { faults, ..Settings::default() };
        let (properties, restarts) = (properties(), |_, _: &mut Rng| Vec::new());
        Rumours { nodes: 2..=5, settings, properties, restarts, forgets: false, panics_at: None }
    }
}

impl Default for Rumours {
    fn default() -> Self {
        Rumours::under(Faults::ALL)
    }
}

/// The largest number each node ever told anybody.
#[derive(Default)]
pub struct Told(Vec<u64>);

impl Scenario for Rumours {
    type Machine = Gossip;
    type Ghost = Told;

    fn name(&self) -> &str {
        "rumours"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        self.nodes.clone()
    }

    fn machine(&self, _: NodeId, count: u32) -> Gossip {
        Gossip { best: 0, count, forgets: self.forgets, panics_at: self.panics_at }
    }

    fn settings(&self) -> Settings {
        self.settings.clone()
    }

    fn requests(&self, count: u32, dice: &mut Rng, asked: &mut Vec<Asked<u64>>) {
        for _ in 0..3 {
            let at = Duration::from_millis(dice.below(5_000));
            let node = NodeId(dice.below(u64::from(count)) as u32);
            asked.push(Asked { client: 0, at, node, request: 1 + dice.below(100) });
        }
    }

    fn restarts(&self, count: u32, rng: &mut Rng) -> Vec<Crash> {
        (self.restarts)(count, rng)
    }

    fn observe(&self, ghost: &mut Told, cluster: &Cluster<Gossip>, event: Event<'_, Gossip>) {
        let Event::Effect { node, effect } = event else { return };
        ghost.0.resize(cluster.count() as usize, 0);
        let told = &mut ghost.0[node.index()];
        if let Effect::Send { message: number, .. } | Effect::Respond { response: number, .. } =
            effect
        {
            *told = (*told).max(*number);
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }
}

fn properties() -> Vec<Property<Rumours>> {
    vec![
        Property::<Rumours>::always("nobody forgets what it told", |world, node| {
            let (best, told) = (world.machine(node).best, world.ghost().0[node.index()]);
            ensure(best >= told, || format!("node {node} told {told} and now knows {best}"))
        }),
        Property::<Rumours>::finally("all know the same", |world| {
            let best: Vec<_> = world.live().map(|(_, machine)| machine.best).collect();
            ensure(best.windows(2).all(|pair| pair[0] == pair[1]), || format!("{best:?}"))
        }),
        Property::<Rumours>::sometimes("a node starts again with what it knew", |world, node| {
            world.crashes(node) > 0 && world.machine(node).best > 0
        }),
    ]
}
