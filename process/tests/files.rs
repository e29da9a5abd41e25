//! An async program that keeps its state in a file, which `tokio::fs` writes.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::Programs;
use stormglass_simulator::{Faults, Settings, World, ensure};
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
struct Draw;

/// The syncs that the program makes.
#[derive(Clone, Copy)]
struct Syncs {
    file: bool,
    folder: bool,
}

/// Replaces the number in the file.
async fn save(number: u64, syncs: Syncs) -> io::Result<()> {
    let mut file = File::create("number.new").await?;
    file.write_all(number.to_string().as_bytes()).await?;
    file.flush().await?;
    if syncs.file {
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

/// Counts the seeds in which two clients get the same number, or the file is empty.
fn failures(syncs: Syncs, faults: Faults) -> usize {
    let numbers = Programs::new("numbers", 1, move |_| give_numbers(syncs))
        .clients(2, draw)
        .ask(20, |_| Draw)
        .settings(Settings { faults, ..Settings::default() })
        .always("no number is given twice", |world, _| {
            let calls = world.history().calls().iter();
            let numbers: Vec<_> = calls.filter_map(|call| *call.result()?).collect();
            let different: BTreeSet<_> = numbers.iter().collect();
            ensure(different.len() == numbers.len(), || format!("{numbers:?}"))
        });
    let mut world = World::new(&numbers);
    (0..100).filter_map(|seed| world.search(seed).failure).count()
}

#[test]
fn only_synced_files_survive_every_crash() {
    assert_eq!(failures(Syncs { file: true, folder: true }, Faults::ALL), 0);
    assert!(failures(Syncs { file: false, folder: false }, Faults::ALL) > 0);
}

#[test]
fn a_rename_without_its_data_needs_reordering_and_a_power_failure() {
    let syncs = Syncs { file: false, folder: true };
    let faults = Faults { crash: true, lose_unflushed: true, sites: true, ..Faults::NONE };
    assert!(failures(syncs, faults.clone()) > 0);
    assert_eq!(failures(syncs, Faults { sites: false, ..faults }), 0);
    assert_eq!(failures(syncs, Faults { lose_unflushed: false, ..faults }), 0);
}
