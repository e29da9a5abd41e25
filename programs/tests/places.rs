//! Faults at the places of functions, and the preemption of their clients.

use std::fs::{self, File};
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::faults::{GIVE_WAY_AT_CALL, GIVE_WAY_IN_CODE};
use stormglass_process::{Aim, NoRequest, Programs};
use stormglass_simulator::{Deviation, Faults, Recorded, Scenario, Settings, World};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

use crate::bugs::{both, ms};
use crate::{forked, search, with};

fn short(faults: Faults) -> Settings {
    Settings { storm: ms(2000), calm: ms(500), ..with(faults) }
}

/// The runs of the first seeds that try places. Checks that each replays.
fn turns(programs: &Programs, count: usize) -> impl Iterator<Item = Recorded<NoRequest>> {
    programs.prepare().unwrap();
    (100..).step_by(3).take(count).map(move |seed| {
        let (outcome, deviations) = forked(seed, || {
            let recorded = World::new(programs).record(seed);
            (recorded.outcome, recorded.deviations)
        });
        let run = Recorded { outcome, deviations };
        let again = forked(seed, || World::new(programs).replay(seed, &run.deviations, u64::MAX));
        assert_eq!(again.outcome, run.outcome, "seed {seed}: {:?}", run.deviations);
        run
    })
}

fn save(path: &str) -> std::io::Result<()> {
    fs::write("new", [7; 2000])?;
    File::open("new")?.sync_all()?;
    fs::rename("new", path)
}

/// Three nodes that write, print, and call each other at the same moments.
fn busy(settings: Settings) -> Programs {
    let programs = Programs::new("busy", 3, |node| async move {
        let _ = save("start");
        let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
        tokio::spawn(async move {
            while let Ok((mut peer, _)) = listener.accept().await {
                let _ = (peer.read_u8().await, save("data"), peer.write_u8(b'b').await);
            }
        });
        for round in 1..u32::MAX {
            sleep(ms(200)).await;
            println!("round {round} of {}", node.id());
            if let Ok(mut peer) = TcpStream::connect(format!("10.0.0.{}:80", 1 + round % 3)).await {
                let _ = (peer.write_u8(b'a').await, peer.read_u8().await);
            }
        }
    });
    programs.settings(settings).switch(GIVE_WAY_IN_CODE.off())
}

#[test]
#[ignore = "slow"]
fn places_meet_each_kind_of_fault_and_their_runs_replay() {
    let mut all = String::new();
    for flush in [Duration::ZERO, ms(3)] {
        let programs = busy(Settings { flush, ..short(Faults::ALL) });
        all.extend(turns(&programs, 60).map(|run| format!("{:?}", run.deviations)));
    }
    let of_nodes =
        ["after_effects: Some", "lose: 0", "lose: 1 ", "lose: 1000", "Cut", "Pause", "Delayed"];
    let of_kernels =
        ["connection reset", "a sync fails", "overtake a write", "the only thread is held"];
    crate::assert_contains(&all, &[&of_nodes[..], &of_kernels].concat());
}

#[test]
#[ignore = "slow"]
fn places_meet_only_the_allowed_faults() {
    let programs = busy(short(Faults { crash: true, ..Faults::NONE }));
    let all = Vec::from_iter(turns(&programs, 8).flat_map(|run| run.deviations));
    let is_kill = |one: &Deviation<_>| matches!(one, Deviation::Crash(crash) if crash.lose == 0);
    assert!(!all.is_empty() && all.iter().all(is_kill), "{all:?}");
}

#[test]
#[ignore = "slow"]
fn a_function_crashes_in_the_step_of_its_recovery() {
    let programs = Programs::new("recovery", 1, |_| async {
        assert!(!fs::exists("recovering").unwrap(), "the recovery was interrupted");
        if fs::exists("compacting").unwrap() {
            fs::rename("compacting", "recovering").unwrap();
            fs::remove_file("recovering").unwrap();
        }
        for round in 0..20 {
            sleep(ms(50)).await;
            (0..5).for_each(|_| fs::write("data", "new").unwrap());
            if round == 15 {
                File::create("compacting").and_then(|_| fs::remove_file("compacting")).unwrap();
            }
        }
    });
    let programs = programs.settings(short(Faults { crash: true, ..Faults::NONE }));
    assert!(turns(&programs, 100).any(|run| run.outcome.failure.is_some()));
}

#[test]
fn an_aim_strikes_the_node_that_prints_its_text() {
    let aim = Aim::pause("round 1 of 2").after(ms(30)).lasts(ms(70));
    let programs = busy(short(Faults::NONE)).aim(aim).aim(Aim::kill("round").group("other"));
    let all = Vec::from_iter(turns(&programs, 5).flat_map(|run| run.deviations));
    let is_aimed = |one: &Deviation<_>| matches!(one, Deviation::Pause(it) if (it.node.0, it.at.as_millis() / 10, it.lasts) == (2, 23, ms(70)));
    assert!(!all.is_empty() && all.iter().all(is_aimed), "{all:?}");
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
struct Add;

#[test]
fn the_threads_of_a_client_race() {
    fn add(count: &AtomicU64) {
        let seen = count.load(SeqCst);
        let _ = fs::exists("settings");
        count.store(seen + 1, SeqCst);
    }
    let programs = Programs::new("client", 0, |_| async {})
        .clients(1, |Add| async { assert!(both(add, add).load(SeqCst) == 2, "an update is lost") })
        .ask(5, |_| Add);
    let failures =
        search(&programs.settings(short(Faults::NONE)).switch(GIVE_WAY_AT_CALL.on()), 40);
    assert!(
        failures.iter().any(|it| it.violation.detail.contains("an update is lost")),
        "{failures:?}"
    );
}
