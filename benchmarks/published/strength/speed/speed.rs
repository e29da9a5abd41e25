//! Small tests of functions, written with the interface of release 0.1.1.

use std::fs::File;
use std::io::Write;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass::{Kind, Programs, Settings, check, ensure};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
struct Put(u64);

async fn echo() {
    let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
    loop {
        let mut stream = listener.accept().await.unwrap().0;
        tokio::spawn(async move {
            let number = stream.read_u64().await?;
            stream.write_u64(number).await
        });
    }
}

async fn put(Put(number): Put) -> Option<u64> {
    let asking = async {
        let mut stream = TcpStream::connect("node-0:80").await?;
        stream.write_u64(number).await?;
        stream.read_u64().await
    };
    timeout(ms(1000), asking).await.ok()?.ok()
}

#[test]
fn an_echo_server() {
    let echoes =
        Programs::new("echo", 1, |_| echo()).clients(2, put).ask(20, |dice| Put(dice.below(100)));
    let echoes = echoes.always("it echoes", |world, _| {
        let mut calls = world.history().calls().iter();
        ensure(
            calls.all(|call| {
                call.result().copied().flatten().is_none_or(|number| number == call.operation.0)
            }),
            || "it does not",
        )
    });
    check(&echoes, 0..200);
}

#[test]
fn threads_with_a_lock() {
    let main = async |_| {
        for _ in 0..10 {
            let count = std::sync::Mutex::new(0);
            std::thread::scope(|scope| {
                (0..4).for_each(|_| {
                    drop(scope.spawn(|| (0..100).for_each(|_| *count.lock().unwrap() += 1)))
                })
            });
            assert_eq!(count.into_inner().unwrap(), 400);
            sleep(ms(800)).await;
        }
    };
    check(&Programs::new("threads", 1, main), 0..100);
}

#[test]
fn a_synced_log() {
    let main = async |_| {
        let mut file = File::options().create(true).append(true).open("log").unwrap();
        for _ in 0..50 {
            file.write_all(&[7; 4096]).and_then(|()| file.sync_data()).unwrap();
            sleep(ms(200)).await;
        }
    };
    check(&Programs::new("log", 1, main), 0..100);
}

#[test]
fn a_world_of_the_test() {
    let main = async |_| loop {
        let _ = std::fs::write("f", [7; 4096]);
        std::thread::sleep(ms(100));
    };
    let programs = Programs::new("world", 1, main)
        .settings(Settings { calm: ms(1000), ..Settings::default() });
    let mut world = stormglass::World::new(&programs);
    (0..50).for_each(|seed| assert_eq!(world.search(seed).failure, None));
}
