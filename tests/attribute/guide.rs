//! The tests of the guide.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

#[stormglass::test] // in place of #[tokio::test]
#[ignore = "slow"]
async fn a_number_arrives() -> io::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let mut sender = TcpStream::connect(listener.local_addr()?).await?;
    let (mut receiver, _) = listener.accept().await?;
    sender.write_u64(7).await?;
    assert_eq!(receiver.read_u64().await?, 7);
    Ok(())
}

async fn serve() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        _ = stream.write_u8(1).await;
    }
}

async fn ping() -> io::Result<u8> {
    let ask = async { TcpStream::connect("server:80").await?.read_u8().await };
    timeout(Duration::from_secs(1), ask).await?
}

#[stormglass::test]
#[ignore = "slow"]
async fn the_server_comes_back() {
    let server = stormglass::host("server", serve);
    server.isolate();
    assert!(ping().await.is_err());
    server.heal();
    server.restart();
    assert!(ping().await.is_ok());
}

#[stormglass::test]
#[ignore = "slow"]
async fn the_server_survives_any_fault() {
    stormglass::host("server", serve);
    let faults = stormglass::inject_faults(Duration::from_secs(5));
    while !faults.is_over() {
        _ = ping().await;
        sleep(Duration::from_millis(200)).await;
    }
    sleep(Duration::from_secs(1)).await;
    assert!(ping().await.is_ok());
}

#[test]
fn the_guide_has_this_code() {
    let own = include_str!("guide.rs").replace("#[ignore = \"slow\"]\n", "");
    let page = std::fs::read_to_string("docs/guide/programs.md").unwrap();
    let blocks = page.split("```rust\n").skip(1).map(|rest| rest.split("```").next().unwrap());
    let tests = Vec::from_iter(blocks.filter(|block| block.contains("#[stormglass::test]")));
    assert_eq!(tests.len(), 3);
    tests.iter().for_each(|block| assert!(own.contains(block), "{block}"));
}
