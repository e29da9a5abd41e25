//! An axum service that starts through its own `main`, and shuts down gracefully.

use std::path::PathBuf;

use axum::Router;
use axum::routing::get;
use clap::Parser;
use stormglass_process::{Executable, Programs, publish};
use stormglass_simulator::ensure;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::signal::unix::{SignalKind, signal};

use super::{Fallible, SECOND, served};
use crate::support::{assert_found, assert_no_false_alarm, assert_repeats};

#[derive(Parser)]
struct Options {
    #[arg(long)]
    port: u16,
    /// The file that marks an orderly shutdown.
    #[arg(long)]
    mark: PathBuf,
}

/// True if an earlier process of the node has shut down in order.
struct HasShutDown(bool);

#[tokio::main]
async fn main() -> Fallible {
    let (options, greeting) = (Options::parse(), std::env::var("GREETING")?);
    publish(HasShutDown(options.mark.exists()));
    let mut terminate = signal(SignalKind::terminate())?;
    let greet = async move || {
        tokio::time::sleep(SECOND / 4).await;
        greeting
    };
    let listener = TcpListener::bind(("::", options.port)).await?;
    let serving = axum::serve(listener, Router::new().route("/", get(greet)));
    serving.with_graceful_shutdown(async move { _ = terminate.recv().await }).await?;
    Ok(std::fs::write(options.mark, "")?)
}

async fn ask() -> Fallible {
    let (mut stream, mut answer) = (TcpStream::connect("node-0:8080").await?, String::new());
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n").await?;
    if stream.read_to_string(&mut answer).await? == 0 {
        return Err("there is no answer".into());
    }
    assert!(answer.ends_with("hello"), "{answer}");
    Ok(())
}

fn web() -> Programs {
    let server = Executable::from_fn(main).args(["--port", "8080", "--mark", "/tmp/stopped"]);
    served("web", server.env("GREETING", "hello"), ask)
}

#[test]
#[ignore = "slow"]
fn runs_repeat() {
    assert_repeats(&web(), 4);
}

#[test]
#[ignore = "slow"]
fn faults_raise_no_false_alarm() {
    assert_no_false_alarm(&web(), 100);
}

#[test]
#[ignore = "slow"]
fn the_search_reaches_the_code_after_a_graceful_shutdown() {
    const NEVER: &str = "the service never shuts down";
    let web = web().always_published(NEVER, |published| {
        ensure(published.all::<HasShutDown>().all(|(_, has)| !has.0), || "it has")
    });
    assert_found(&web, NEVER, 2);
}
