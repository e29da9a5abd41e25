//! Three members of etcd, and clients of their JSON gateway.

use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::time::Duration;

use serde_json::{Value, json};
use stormglass_checkers::Store;
use stormglass_process::{Executable, Node, Programs, StoreAnswer, StoreRequest};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

const MEMBERS: u32 = 3;

fn member(node: Node) -> Executable {
    let url = |node: Node, port| format!("http://{}", node.port(port));
    let cluster: Vec<_> = node.all().map(|it| format!("{}={}", it.name(), url(it, 2380))).collect();
    Executable::new("etcd")
        .args(["--name", &node.name(), "--data-dir", "/tmp/etcd", "--enable-v2=false"])
        .args([
            "--listen-client-urls",
            &url(node, 2379),
            "--advertise-client-urls",
            &url(node, 2379),
        ])
        .args([
            "--listen-peer-urls",
            &url(node, 2380),
            "--initial-advertise-peer-urls",
            &url(node, 2380),
        ])
        .args(["--initial-cluster", &cluster.join(",")])
        // Otherwise each lost election of a member with an old log resets the timers of the others, and no time bounds
        // the wait for a leader. It is the default since etcd 3.5.
        .arg("--pre-vote")
        // Otherwise each start collects garbage several times.
        .env("GOGC", "400")
        .ready_after("ready to serve client requests")
}

/// Makes one request at the JSON gateway of a member.
async fn post(member: u32, path: &str, body: Value) -> Option<Value> {
    let exchange = async {
        let mut stream = TcpStream::connect((format!("node-{member}"), 2379)).await?;
        let body = body.to_string();
        let head = format!("POST /v3/kv/{path} HTTP/1.0\r\nContent-Length: {}", body.len());
        stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).await?;
        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        io::Result::Ok(response)
    };
    let response = timeout(Duration::from_secs(1), exchange).await.ok()?.ok()?;
    let (head, body) = response.split_once("\r\n\r\n")?;
    serde_json::from_str(body).ok().filter(|_| head.starts_with("HTTP/1.0 200"))
}

/// Twenty digits are valid Base64, which the gateway wants.
fn encode(number: u64) -> String {
    format!("{number:020}")
}

async fn ask(request: StoreRequest) -> StoreAnswer {
    let mut member = RandomState::new().hash_one(()) as u32 % MEMBERS;
    loop {
        match request {
            StoreRequest::Write { key, value } => {
                let body = json!({ "key": encode(key), "value": encode(value) });
                let answer = post(member, "put", body).await;
                return answer.map_or(StoreAnswer::Unknown, |_| StoreAnswer::Written);
            }
            StoreRequest::Read { key } => {
                let body = json!({ "key": encode(key) });
                if let Some(answer) = post(member, "range", body).await {
                    let value = answer["kvs"][0]["value"].as_str();
                    return StoreAnswer::Value(value.map(|it| it.parse().expect("it is a number")));
                }
            }
        }
        member = (member + 1) % MEMBERS;
        sleep(Duration::from_millis(100)).await;
    }
}

pub fn etcd() -> Programs<StoreRequest, StoreAnswer, Store> {
    Programs::executables("etcd", MEMBERS, member).store(20, ask).end_early()
}
