//! An async program that keeps its state in a file, which `tokio::fs` writes.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_campaign::{Options, campaign};
use stormglass_machine::{FaultFamily, Kind, NodeId};
use stormglass_process::faults::{
    CONNECTION_FORGOTTEN, CONNECTION_RESET, FAILING_SYNC, FULL_DISK, LATE_NAME, LATE_WRITE,
    SPLIT_SEGMENT, THREAD_ORDER,
};
use stormglass_process::{CrashModel, Programs, fault, publish};
use stormglass_simulator::{AIMED_FAULTS, Faults, World, ensure};
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::{any_fails, forked, search, with};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
struct Draw;

/// The syncs that the program makes.
#[derive(Clone, Copy)]
struct Syncs {
    file: bool,
    folder: bool,
    /// A failed sync of the file is repeated.
    retried: bool,
}

const SAFE: Syncs = Syncs { file: true, folder: true, retried: false };

/// Replaces the number in the file.
async fn save(number: u64, syncs: Syncs) -> io::Result<()> {
    let mut file = File::create("number.new").await?;
    file.write_all(number.to_string().as_bytes()).await?;
    file.flush().await?;
    if syncs.retried {
        while file.sync_all().await.is_err() {}
    } else if syncs.file {
        file.sync_all().await?;
    }
    fs::rename("number.new", "number").await?;
    if syncs.folder {
        File::open("/").await?.sync_all().await?;
    }
    Ok(())
}

/// Gives each client another number.
async fn give_numbers(syncs: Syncs) {
    let listener = TcpListener::bind("0.0.0.0:7000").await.unwrap();
    loop {
        let (mut stream, _) = listener.accept().await.unwrap();
        let last = fs::read_to_string("number").await.map_or(0, |text| text.parse().unwrap());
        save(last + 1, syncs).await.unwrap();
        let _ = stream.write_u64(last + 1).await;
    }
}

async fn draw(Draw: Draw) -> Option<u64> {
    let asking = async { TcpStream::connect("node-0:7000").await?.read_u64().await };
    tokio::time::timeout(Duration::from_secs(1), asking).await.ok()?.ok()
}

/// Fails if two clients get the same number, or if the file is empty.
fn numbers(syncs: Syncs, faults: Faults) -> Programs<Draw, Option<u64>> {
    Programs::new("numbers", 1, move |_| give_numbers(syncs))
        .clients(2, draw)
        .ask(20, |_| Draw)
        .settings(with(faults))
        .always("no number is given twice", |world, _| {
            let calls = world.history().calls().iter();
            let numbers: Vec<_> = calls.filter_map(|call| *call.result()?).collect();
            let different: BTreeSet<_> = numbers.iter().collect();
            ensure(different.len() == numbers.len(), || format!("{numbers:?}"))
        })
}

/// Counts the seeds that fail.
fn failures(syncs: Syncs, faults: Faults) -> usize {
    search(&numbers(syncs, faults), 100).len()
}

#[test]
#[ignore = "slow"]
fn only_synced_files_survive_every_crash() {
    assert_eq!(failures(SAFE, Faults::ALL), 0);
    assert!(any_fails(&numbers(Syncs { file: false, folder: false, ..SAFE }, Faults::ALL), 100));
}

#[test]
#[ignore = "slow"]
fn a_rename_without_its_data_needs_reordering_and_a_power_failure() {
    let syncs = Syncs { file: false, ..SAFE };
    let faults = Faults { crash: true, lose_unflushed: true, sites: true, ..Faults::NONE };
    let failures =
        |faults| search(&numbers(syncs, faults).crash_model(CrashModel::Posix), 100).len();
    assert!(failures(faults.clone()) > 0);
    assert_eq!(failures(Faults { sites: false, ..faults }), 0);
    assert_eq!(failures(Faults { lose_unflushed: false, ..faults }), 0);
}

#[test]
#[ignore = "slow"]
fn a_switch_aims_faults_at_a_program_and_its_runs_replay() {
    let faults = Faults { crash: true, lose_unflushed: true, sites: true, ..Faults::NONE };
    let hashes = |scenario: Programs<Draw, Option<u64>>| {
        let mut world = World::new(&scenario);
        Vec::from_iter((100..130).map(|seed| {
            let (hash, deviations) = forked(seed, || {
                let recorded = world.record(seed);
                assert_eq!(recorded.outcome.failure, None);
                (recorded.outcome.chain, recorded.deviations)
            });
            let replayed = forked(seed, || world.replay(seed, &deviations, u64::MAX).outcome.chain);
            assert_eq!(replayed, hash, "seed {seed}");
            hash
        }))
    };
    let aimed = hashes(numbers(SAFE, faults.clone()).places(false).switch(AIMED_FAULTS.on()));
    let unaimed = hashes(numbers(SAFE, faults).places(false));
    let differ = aimed.iter().zip(&unaimed).filter(|(one, other)| one != other).count();
    assert!((10..27).contains(&differ), "{differ} of 30 seeds aim");
}

#[test]
#[ignore = "slow"]
fn a_repeated_sync_succeeds_without_the_data() {
    let syncs = Syncs { retried: true, ..SAFE };
    let faults = Faults { crash: true, failing_flush: true, sites: true, ..Faults::NONE };
    assert!(any_fails(&numbers(syncs, faults.clone()), 100));
    assert_eq!(failures(SAFE, faults.clone()), 0);
    assert_eq!(failures(syncs, Faults { failing_flush: false, ..faults }), 0);
}

#[test]
#[ignore = "slow"]
fn each_fault_of_programs_has_its_own_switch() {
    // A number is too short for `TORN_WRITE`.
    let of_connections = [CONNECTION_RESET, CONNECTION_FORGOTTEN, SPLIT_SEGMENT];
    let others = [THREAD_ORDER, LATE_WRITE, LATE_NAME, FULL_DISK, FAILING_SYNC];
    for family in of_connections.into_iter().chain(others) {
        let is_of_family = |site: &&str| site.ends_with(family.name());
        let alone = numbers(SAFE, Faults::NONE).switch(family.on());
        let mut world = World::new(&alone);
        let occurs = (0..100).any(|seed| {
            assert_eq!(world.search(seed).failure, None);
            world.sites().values().any(|site| site.fired > 0)
        });
        assert!(occurs && world.sites().keys().all(is_of_family), "{:?}", world.sites());

        let without = numbers(SAFE, Faults::ALL).switch(family.off());
        let mut world = World::new(&without);
        (0..3).for_each(|seed| drop(world.search(seed)));
        let sites = world.sites();
        assert!(sites.len() >= 7 && !sites.keys().any(is_of_family), "{sites:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_program_asks_for_faults_of_its_own_family() {
    const SHORT_READ: FaultFamily<1> = FaultFamily::new("a read is short by {} bytes", [1..=99]);
    assert_eq!(fault(&SHORT_READ), None);
    let reading = Programs::new("reading", 1, |_| async {
        for _ in 0..20 {
            let missing = fault(&SHORT_READ).map_or(0, |[bytes]| bytes);
            assert!(missing < 7, "the header is incomplete");
        }
    });
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("reading");
    let report = campaign(&reading, &Options { out, ..Options::new(0..30) });
    let [found] = &report.failures[..] else { panic!("{report}") };
    assert!(found.story.concat().contains("has a fault: a read is short by 7 bytes"), "{report}");
}

/// Counts to 20 in a file, and passes each result of a save to `handle`. Returns the details of the failures.
fn count(faults: Faults, handle: fn(io::Result<()>)) -> BTreeSet<String> {
    let program = move |_| async move {
        loop {
            let last = fs::read_to_string("number").await.map_or(0, |text| text.parse().unwrap());
            publish::<u64>(last);
            if last == 20 {
                return;
            }
            handle(save(last + 1, SAFE).await);
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    let counting = Programs::new("counting", 1, program)
        .settings(with(Faults { sites: true, ..faults }))
        .finally("it counts to the end without errors", |world| {
            let program = world.machine(NodeId(0));
            ensure(program.published() == Some(&20_u64), || "it is stuck".to_owned())?;
            let error = program.published::<io::Error>();
            ensure(error.is_none(), || error.unwrap().to_string())
        });
    search(&counting, 40).into_iter().map(|failure| failure.violation.detail).collect()
}

#[test]
#[ignore = "slow"]
fn a_program_sees_the_errors_of_its_disk_and_may_continue_or_stop() {
    for (faults, errno) in [
        (Faults { full_disk: true, ..Faults::NONE }, 28),
        (Faults { failing_flush: true, ..Faults::NONE }, 5),
    ] {
        let error = io::Error::from_raw_os_error(errno).to_string();
        assert_eq!(count(faults.clone(), |saved| saved.unwrap_or_else(publish)), [error].into());
        assert_eq!(count(faults, |saved| saved.unwrap()), [].into());
    }
}
