//! Nodes that wake together read different clocks, so timeouts that are seeded from them differ.

use std::collections::BTreeSet;
use std::time::{Duration, UNIX_EPOCH};

use stormglass_process::faults::HOLD_AT_CALL;
use stormglass_process::{Programs, publish};
use stormglass_simulator::{Faults, ensure};
use tokio::net::UdpSocket;

use crate::{search, sleep, with};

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

#[test]
fn the_end_of_the_faults_releases_the_threads_of_only_one_node() {
    let work = || {
        for _ in 0..10 {
            std::fs::write("/tmp/file", "text").unwrap();
            sleep(7);
        }
    };
    let nodes = Programs::new("held", 3, move |_| async move {
        std::thread::spawn(work);
        work();
    });
    // No sleep ends at this time.
    let settings = with(Faults::NONE).with_fault_phase(Duration::from_micros(50_555));
    let nodes =
        nodes.settings(settings).switch(HOLD_AT_CALL.on()).always("sleeps", |world, node| {
            ensure(world.time_in_recovery() != Some(Duration::ZERO), || node.0.to_string())
        });
    let released = search(&nodes, 40).into_iter().map(|it| it.violation.detail);
    assert_eq!(BTreeSet::from_iter(released), ["0".to_owned()].into());
}
