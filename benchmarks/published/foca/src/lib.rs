//! `foca` as a group of five members.

use std::num::{NonZeroU32, NonZeroUsize};
use std::time::Duration;

use foca::{
    AccumulatingRuntime, Codec, Config, Foca, Header, Identity, Message, PeriodicParams,
    PostcardCodec, Timer,
};
use rand::SeedableRng;
use rand::rngs::StdRng;
use serde::{Deserialize, Serialize};
use stormglass_campaign::Registry;
use stormglass_checkers::{Member, Membership};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use stormglass_simulator::{Faults, Plain, Settings, ensure};

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    registry
        .with("foca", "members of foca", || group("foca", Faults::ALL, |_| Peer::default()))
        .with("foca-announcing", "members of foca that announce themselves to missing ones", || {
            group("foca-announcing", Faults::ALL, |_| Peer { announces: true, ..Peer::default() })
        })
        .with("foca-restarts", "members of foca that restart, on a network without faults", || {
            let faults = Faults { crash: true, ..Faults::NONE };
            group("foca-restarts", faults, |_| Peer { announces: true, ..Peer::default() }).always(
                "no member pings itself",
                |world, _| {
                    world.live().try_for_each(|(node, peer)| {
                        ensure(!peer.pinged_itself, || format!("node {node} got its own ping"))
                    })
                },
            )
        })
}

fn group(name: &'static str, faults: Faults, peer: fn(NodeId) -> Peer) -> Plain<Peer, Membership> {
    let settings = Settings { faults, calm: Duration::from_secs(45), ..Settings::default() };
    Membership::scenario(name, NODES, peer).settings(settings).core(3)
}

const NODES: u32 = 5;

/// A member. Of two with the same node, the one that has started later wins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Name {
    node: u32,
    start: u64,
}

impl Identity for Name {
    type Addr = u32;

    fn addr(&self) -> u32 {
        self.node
    }

    fn renew(&self) -> Option<Self> {
        Some(Name { start: self.start + 1, ..self.clone() })
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.start > other.start
    }
}

#[derive(Default)]
struct Peer {
    /// Announces itself to missing members even if it is not alone.
    announces: bool,
    pinged_itself: bool,
    starts: u64,
    foca: Option<Foca<Name, PostcardCodec, StdRng, foca::NoCustomBroadcast>>,
    runtime: AccumulatingRuntime<Name>,
    /// The timers by their numbers.
    timers: Vec<Option<Timer<Name>>>,
}

#[derive(Clone, Hash, Debug, Kind)]
struct Datagram(Vec<u8>);

/// The timer that joins the group.
const JOIN: u32 = u32::MAX;

fn others(members: usize) -> Option<PeriodicParams> {
    let num_members = NonZeroUsize::new(members)?;
    Some(PeriodicParams { frequency: Duration::from_secs(2), num_members })
}

fn is_ping(bytes: &[u8]) -> bool {
    let header: Header<Name> = PostcardCodec.decode_header(bytes).expect("a member has encoded it");
    matches!(header.message, Message::Ping(_) | Message::IndirectPing { .. })
}

impl Peer {
    fn start(&mut self, env: &mut Env<'_, Self>) {
        self.starts += 1;
        env.persist(self.starts);
        let config = Config {
            // After a partition, members find each other again.
            periodic_announce: others(3),
            periodic_announce_to_down_members: others(3),
            ..Config::new_lan(NonZeroU32::new(NODES).expect("there are members"))
        };
        // A member that is declared down renews its name, so each start leaves room for that.
        let name = Name { node: env.node().0, start: self.starts << 32 };
        let rng = StdRng::seed_from_u64(env.rng().below(u64::MAX));
        self.foca = Some(Foca::new(name, config, rng, PostcardCodec));
        env.set_timer(JOIN, Duration::ZERO);
    }
}

impl Machine for Peer {
    type Message = Datagram;
    type Request = ();
    type Response = ();
    type Timer = u32;
    type Record = u64;

    fn restore(&mut self, starts: u64) {
        self.starts = starts;
    }

    fn state(&self) -> &'static str {
        match self.foca.as_ref().map_or(0, |foca| foca.num_members()) {
            0 => "Alone",
            _ => "Member",
        }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Start = input {
            self.start(env);
        }
        let Peer { foca, runtime, timers, .. } = self;
        let foca = foca.as_mut().expect("it has started");
        match input {
            Input::Start | Input::Request { .. } => {}
            Input::Timer(JOIN) => {
                if self.announces || foca.num_members() == 0 {
                    let mut known: Vec<_> =
                        foca.iter_members().map(|member| member.id().node).collect();
                    known.push(env.node().0);
                    for node in (0..NODES).filter(|node| !known.contains(node)) {
                        let announced = foca.announce(Name { node, start: 0 }, &mut *runtime);
                        announced.expect("it can be sent");
                    }
                }
                env.set_timer(JOIN, Duration::from_secs(1));
            }
            Input::Timer(timer) => {
                let timer = timers[timer as usize].take().expect("it fires once");
                // It may be out of date.
                let _ = foca.handle_timer(timer, &mut *runtime);
            }
            // Others may send what is out of date.
            Input::Message { from, message: Datagram(bytes) } => {
                self.pinged_itself |= from == env.node() && is_ping(&bytes);
                let _ = foca.handle_data(&bytes, &mut *runtime);
            }
        }
        while let Some((to, bytes)) = runtime.to_send() {
            env.send(NodeId(to.node), Datagram(bytes.to_vec()));
        }
        while let Some((after, timer)) = runtime.to_schedule() {
            env.set_timer(timers.len() as u32, after);
            timers.push(Some(timer));
        }
        while runtime.to_notify().is_some() {}
    }
}

impl Member for Peer {
    const RECOVERY: Duration = Duration::from_secs(35);

    fn sees(&self, node: NodeId) -> bool {
        let Some(foca) = &self.foca else { return false };
        foca.identity().node == node.0
            || foca.iter_members().any(|member| member.id().node == node.0)
    }
}
