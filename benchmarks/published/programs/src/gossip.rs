//! Membership by gossip over UDP: `foca`.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::fs::File;
use std::io::{self, Write as _};
use std::num::NonZeroU32;
use std::time::Duration;

use foca::{AccumulatingRuntime, Config, Foca, PostcardCodec, Timer};
use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;
use serde::{Deserialize, Serialize};
use stormglass_checkers::Membership;
use stormglass_process::{Members, NoRequest, Node, Programs, publish};
use stormglass_simulator::Settings;
use tokio::net::UdpSocket;
use tokio::time::{Instant, sleep_until};

const NODES: u32 = 20;
const PORT: u16 = 7946;

/// A member. Of two with the same node, the one that has started later wins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Member {
    node: u32,
    started: u64,
}

impl foca::Identity for Member {
    type Addr = u32;

    fn addr(&self) -> u32 {
        self.node
    }

    fn renew(&self) -> Option<Self> {
        Some(Member { started: self.started + 1, ..self.clone() })
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.started > other.started
    }
}

/// A timer with its time. The order among timers of one time is that of the library.
type Due = Reverse<(Instant, u64)>;

/// Returns a larger number at each start. The wall clock would not do, since it may be set back.
fn count_start() -> io::Result<u64> {
    let mut starts = File::options().create(true).append(true).open("starts")?;
    starts.write_all(b".")?;
    starts.sync_all()?;
    File::open(".")?.sync_all()?;
    Ok(starts.metadata()?.len())
}

async fn gossip(node: Node, rejoins: bool) {
    // Leaves room for the renewals of each identity.
    let started = count_start().unwrap() << 32;
    let member = |node: Node| Member { node: node.id(), started: 0 };
    let rng: StdRng = rand::make_rng();
    let config = Config {
        // Shorter than the fault phase, so that members are declared down.
        suspect_to_down_after: Duration::from_secs(2),
        periodic_gossip: None,
        ..Config::new_lan(NonZeroU32::new(NODES).unwrap())
    };
    let identity = Member { started, ..member(node) };
    let mut foca = Foca::new(identity, config, rng, PostcardCodec);
    let mut runtime = AccumulatingRuntime::<Member>::new();
    let addresses: Vec<_> = node.all().map(|node| node.port(PORT)).collect();
    let socket = UdpSocket::bind(("0.0.0.0", PORT)).await.unwrap();
    let (mut due, mut timers) = (BinaryHeap::<Due>::new(), Vec::<Option<Timer<Member>>>::new());
    let mut announced = Instant::now();
    let mut joins = true;
    let mut datagram = [0; 1400];
    loop {
        while let Some((to, bytes)) = runtime.to_send() {
            // A datagram may be lost anyway.
            let _ = socket.send_to(&bytes, addresses[to.node as usize]).await;
        }
        while let Some((after, timer)) = runtime.to_schedule() {
            due.push(Reverse((Instant::now() + after, timers.len() as u64)));
            timers.push(Some(timer));
        }
        while runtime.to_notify().is_some() {}
        let others = foca.iter_members().map(|member| member.id().node);
        let members: Vec<_> = others.chain([node.id()]).collect();
        publish(Members(members.clone()));
        let next = due.peek().map_or(announced, |Reverse((at, _))| announced.min(*at));
        tokio::select! {
            received = socket.recv_from(&mut datagram) => {
                let (length, _) = received.unwrap();
                // Others may send what is out of date.
                let _ = foca.handle_data(&datagram[..length], &mut runtime);
            }
            () = sleep_until(next) => {
                if announced <= Instant::now() {
                    announced = Instant::now() + Duration::from_secs(1);
                    // The announcements of foca itself end when a member is disconnected.
                    let missing = node.all().filter(|other| joins && !members.contains(&other.id()));
                    for other in missing.sample(&mut rand::rng(), 3) {
                        let _ = foca.announce(member(other), &mut runtime);
                    }
                    joins &= rejoins || members.len() < NODES as usize;
                }
                while let Some(Reverse((at, timer))) = due.peek().copied() && at <= Instant::now() {
                    due.pop();
                    let timer = timers[timer as usize].take().unwrap();
                    let _ = foca.handle_timer(timer, &mut runtime);
                }
            }
        }
    }
}

/// Twenty members, which find each other after the faults have ended. With the bug, a member stops
/// looking for missing ones once it has seen them all.
pub fn members(bug: Option<&str>) -> Programs<NoRequest, (), Membership> {
    let rejoins = bug.is_none();
    Programs::new("members", NODES, move |node| gossip(node, rejoins))
        .settings(Settings { storm: Duration::from_secs(4), ..Settings::default() })
        .membership()
        .settled(|_| true)
}
