//! NATS: three servers with a replicated stream of JetStream, which by default syncs only every two minutes.

use std::time::Duration;

use serde_json::{Value, json};
use stormglass_process::{Executable, Node, Programs};
use stormglass_simulator::{Faults, Scenario, Settings};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

use crate::numbers::{Answer, KEPT, Request, attempt, insist, with_numbers};
use crate::support::{POWER_FAILURES, assert_found, assert_repeats_despite, narrowed};

/// The error of JetStream for a stream that does not exist.
const NO_STREAM: u64 = 10_059;

/// Publishes a message at one of the servers, and returns the reply.
async fn request(nth: u64, subject: &str, body: Value) -> Option<Value> {
    let mut stream = TcpStream::connect(format!("node-{}:4222", nth % 3)).await.ok()?;
    let (own, body) = (stream.local_addr().ok()?, body.to_string());
    let inbox = format!("_INBOX.{}.{}", own.ip(), own.port());
    let publish = format!("PUB {subject} {inbox} {}\r\n{body}\r\n", body.len());
    let all = format!("CONNECT {{\"verbose\":false}}\r\nSUB {inbox} 1\r\n{publish}");
    stream.write_all(all.as_bytes()).await.ok()?;
    let mut lines = BufReader::new(stream).lines();
    while !lines.next_line().await.ok()??.starts_with("MSG ") {}
    serde_json::from_str(&lines.next_line().await.ok()??).ok()
}

fn server(node: Node) -> Executable {
    let routes: Vec<_> = node.all().map(|peer| format!("nats://{}", peer.port(6222))).collect();
    Executable::new("nats-server")
        .args(["--name", &node.name(), "--jetstream", "--store_dir", "/data"])
        .args(["--cluster_name", "main", "--cluster", &format!("nats://{}", node.port(6222))])
        .args(["--routes", &routes.join(",")])
        .ready_at(4222)
}

/// Creates the stream before the faults begin.
async fn administer() {
    let stream = json!({ "name": "ALL", "subjects": ["numbers.*"], "num_replicas": 3 });
    let create = |nth| request(nth, "$JS.API.STREAM.CREATE.ALL", stream.clone());
    insist(async |nth| create(nth).await.filter(|reply| reply["error"].is_null())).await;
    println!("the stream exists");
    std::future::pending().await
}

/// The numbers in the stream, as its leader knows them.
async fn read_all(nth: u64) -> Option<Vec<u64>> {
    let reply = request(nth, "$JS.API.STREAM.INFO.ALL", json!({ "subjects_filter": ">" })).await?;
    if reply["error"]["err_code"] == NO_STREAM {
        return Some(Vec::new());
    }
    reply["cluster"]["leader"].as_str()?;
    let subjects = reply["state"]["subjects"].as_object().into_iter().flatten();
    subjects.map(|(subject, _)| subject.strip_prefix("numbers.")?.parse().ok()).collect()
}

fn jetstream(faults: Faults) -> impl Scenario {
    let admin = |_| Executable::from_async(administer).ready_after("the stream exists");
    let servers = Programs::executables("jetstream", 3, server).beside("admin", 1, admin);
    let scenario = with_numbers(servers, 6, |asked| async move {
        match asked {
            Request::Add(number) => {
                let reply =
                    attempt(request(number, &format!("numbers.{number}"), json!(number))).await;
                let is_acknowledged = reply.is_some_and(|reply| reply["error"].is_null());
                if is_acknowledged { Answer::Added } else { Answer::Unknown }
            }
            Request::ReadAll => Answer::All(insist(read_all).await),
        }
    });
    let (storm, calm) = (Duration::from_secs(2), Duration::from_secs(10));
    scenario.settings(Settings { storm, calm, faults, ..Settings::default() })
}

#[test]
#[ignore = "slow"]
fn runs_repeat() {
    assert_repeats_despite(&jetstream(Faults::ALL), 2, Some(KEPT));
}

#[test]
#[ignore = "slow"]
fn the_default_sync_loses_acknowledged_messages() {
    assert_found(&jetstream(narrowed(POWER_FAILURES)), KEPT, 5);
}
