//! A web server and its client. The server never ends.

use axum::{Router, routing::get};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
use users::{is_server, ms, rounds, runtime};

async fn serve() {
    let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
    axum::serve(listener, Router::new().route("/", get(async || "hello"))).await.unwrap();
}

async fn ask() -> std::io::Result<usize> {
    let mut stream = TcpStream::connect("server:80").await?;
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n").await?;
    stream.read_to_end(&mut Vec::new()).await
}

fn main() {
    let runtime = runtime();
    if is_server() {
        return runtime.block_on(serve());
    }
    rounds(|| drop(runtime.block_on(async { timeout(ms(1000), ask()).await })))
}
