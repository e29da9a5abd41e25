//! An ordinary server on tokio's threads, which keeps each value in a file.
//!
//! A connection sends `KEY` to read, or `KEY VALUE` to write, and gets the value. With `--no-sync`, the server
//! does not wait until its renames are durable.

use std::io::{ErrorKind, Result};
use std::sync::Arc;

use tokio::fs::{self, File};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
// Only the tests use these crates, but Cargo has no optional dependencies for tests.
#[cfg(feature = "crates")]
use {clap as _, governor as _, quinn as _, rcgen as _, tokio_rustls as _};

#[tokio::main]
async fn main() -> Result<()> {
    let syncs = !std::env::args().any(|argument| argument == "--no-sync");
    // The last process may have died between a rename and its sync.
    File::open(".").await?.sync_all().await?;
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    let lock = Arc::new(Mutex::new(()));
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(serve(stream, lock.clone(), syncs));
    }
}

async fn serve(mut stream: TcpStream, lock: Arc<Mutex<()>>, syncs: bool) -> Result<()> {
    let mut line = String::new();
    BufReader::new(&mut stream).read_line(&mut line).await?;
    let Some(request) = line.strip_suffix('\n') else { return Ok(()) };
    let guard = lock.lock().await;
    let result = match request.split_once(' ') {
        Some((key, value)) => write(key, value, syncs).await.map(|()| value.to_owned()),
        None => fs::read_to_string(request).await,
    };
    let value = match result {
        Ok(value) => value,
        Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
        Err(error) => {
            eprintln!("the disk has failed: {error}");
            std::process::exit(1)
        }
    };
    drop(guard);
    stream.write_all(format!("{value}\n").as_bytes()).await
}

async fn write(key: &str, value: &str, syncs: bool) -> Result<()> {
    let mut file = File::create("next").await?;
    file.write_all(value.as_bytes()).await?;
    file.flush().await?;
    file.sync_all().await?;
    fs::rename("next", key).await?;
    if syncs {
        File::open(".").await?.sync_all().await?;
    }
    Ok(())
}
