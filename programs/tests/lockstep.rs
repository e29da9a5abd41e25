//! Nodes that wake together read different clocks, so timeouts that are seeded from them differ.

use std::collections::BTreeSet;
use std::time::{Duration, UNIX_EPOCH};

use stormglass_process::{Programs, publish};
use stormglass_simulator::{Faults, ensure};
use tokio::net::UdpSocket;

use crate::{search, with};

#[test]
fn no_two_nodes_wake_with_the_same_reading_of_the_clock() {
    for faults in [
        Faults { crash: true, blackout: true, ..Faults::NONE },
        Faults { pause: true, sites: true, ..Faults::NONE },
        Faults { cut: true, clog: true, ..Faults::NONE },
    ] {
        let nodes = Programs::new("beat", 3, |node| async move {
            let socket = UdpSocket::bind("0.0.0.0:80").await.unwrap();
            loop {
                publish(UNIX_EPOCH.elapsed().unwrap().as_micros());
                if tokio::time::timeout(Duration::from_millis(300), socket.recv(&mut [0]))
                    .await
                    .is_err()
                {
                    for other in node.all() {
                        _ = socket.send_to(&[0], other.port(80)).await;
                    }
                }
            }
        });
        let second = Duration::from_secs(1);
        let settings = with(faults).with_fault_phase(second).with_recovery_phase(second);
        let nodes = nodes.settings(settings).always("readings differ", |world, _| {
            let all = Vec::from_iter(world.live().filter_map(|(_, it)| it.published::<u128>()));
            ensure(BTreeSet::from_iter(&all).len() == all.len(), || format!("{all:?}"))
        });
        assert_eq!(search(&nodes, 8), []);
    }
}
