//! A client sends a batch of pings to a server that only reads. The last pong arrives, or the connection fails.

use futures_util::{SinkExt as _, StreamExt as _};
use socket2::{SockRef, TcpKeepalive};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::{Message, Result};
use tokio_tungstenite::{accept_async, client_async};
use users::{is_server, ms, rounds};

const PINGS: u8 = 100;

async fn listen(stream: TcpStream) -> Result<()> {
    let mut socket = accept_async(stream).await?;
    while socket.next().await.transpose()?.is_some() {}
    Ok(())
}

async fn serve() {
    let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
    loop {
        tokio::spawn(listen(listener.accept().await.unwrap().0));
    }
}

async fn ping() -> Result<()> {
    let connected = timeout(ms(1000), TcpStream::connect("server:80")).await;
    let stream = connected.map_err(std::io::Error::from)??;
    // These timers end a connection that the network has forgotten.
    let keepalive = TcpKeepalive::new().with_time(ms(2000)).with_interval(ms(1000));
    SockRef::from(&stream).set_tcp_keepalive(&keepalive)?;
    SockRef::from(&stream).set_tcp_user_timeout(Some(ms(5000)))?;
    let (mut socket, _) = client_async("ws://server/", stream).await?;
    for number in 1..=PINGS {
        socket.feed(Message::Ping(vec![number; 125])).await?;
    }
    socket.flush().await?;
    let last = Message::Pong(vec![PINGS; 125]);
    while socket.next().await.transpose()?.is_some_and(|message| message != last) {}
    Ok(())
}

fn main() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    if is_server() {
        return runtime.block_on(serve());
    }
    rounds(|| drop(runtime.block_on(ping())))
}
