//! A server of Redis and its client, and three servers with Sentinel.

use std::time::Duration;

use stormglass_process::{Executable, Node, Programs};
use stormglass_simulator::{Faults, Settings};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::time::sleep;

use crate::numbers::{Answer, Request, attempt, insist, with_numbers};

/// Sends a command. Returns the strings of its reply, or `None` after an error.
pub async fn command(address: &str, words: &[&str]) -> Option<Vec<String>> {
    let mut stream = BufReader::new(TcpStream::connect(address).await.ok()?);
    let parts: String = words.iter().map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    stream.write_all(format!("*{}\r\n{parts}", words.len()).as_bytes()).await.ok()?;
    let (mut lines, mut strings, mut missing) = (stream.lines(), Vec::new(), 1);
    while missing > 0 {
        missing -= 1;
        match lines.next_line().await.ok()??.split_at_checked(1)? {
            ("-", _) => return None,
            ("$" | "*", "-1") => {}
            ("*", count) => missing += count.parse::<usize>().ok()?,
            ("$", _) => strings.push(lines.next_line().await.ok()??),
            (_, text) => strings.push(text.to_owned()),
        }
    }
    Some(strings)
}

/// A server that makes each write durable before it answers.
pub fn server(more: &str) -> Executable {
    let settings = format!("protected-mode no\nappendonly yes\nappendfsync always\n{more}");
    // A power failure can damage the end of its log. Redis then refuses to start, and asks for this repair.
    let start = "log=appendonlydir/appendonly.aof.manifest; \
        [ ! -e $log ] || echo y | redis-check-aof --fix $log >/dev/null; exec redis-server /data/redis.conf";
    let server = Executable::new("sh").args(["-c", start]).working_folder("/data");
    server.file("redis.conf", settings).ready_at(6379)
}

/// The first server begins as the master.
fn replica(node: Node) -> Executable {
    match node.index() {
        0 => server("repl-diskless-sync-delay 0"),
        _ => server("repl-diskless-sync-delay 0\nreplicaof 10.0.0.1 6379"),
    }
}

fn sentinel() -> Executable {
    let settings = "protected-mode no
        sentinel monitor main 10.0.0.1 6379 2
        sentinel known-replica main 10.0.0.2 6379
        sentinel known-replica main 10.0.0.3 6379
        sentinel down-after-milliseconds main 500
        sentinel failover-timeout main 2000";
    let sentinel = Executable::new("redis-sentinel").arg("/data/sentinel.conf");
    sentinel.working_folder("/data").file("sentinel.conf", settings).ready_after("+sentinel ")
}

/// Sends a command to the server that one of the sentinels takes for the master.
async fn ask_master(nth: u64, words: &[&str]) -> Option<Vec<String>> {
    let sentinel = format!("sentinel-{}:26379", nth % 3);
    let master = command(&sentinel, &["SENTINEL", "get-master-addr-by-name", "main"]).await?;
    command(&master.join(":"), words).await
}

pub fn with_sentinel(faults: Faults) -> Programs<Request, Answer> {
    let servers =
        Programs::executables("redis-sentinel", 3, replica).beside("sentinel", 3, |_| sentinel());
    let scenario = with_numbers(servers, 30, |request| async move {
        match request {
            Request::Add(number) => {
                let reply =
                    attempt(ask_master(number, &["SADD", "all", &number.to_string()])).await;
                reply.map_or(Answer::Unknown, |_| Answer::Added)
            }
            Request::ReadAll => {
                // The sentinels exchange their views every two seconds.
                sleep(Duration::from_millis(2_500)).await;
                let all = insist(|nth| ask_master(nth, &["SMEMBERS", "all"])).await;
                Answer::All(all.iter().map(|number| number.parse().unwrap()).collect())
            }
        }
    });
    let (storm, calm) = (Duration::from_secs(5), Duration::from_secs(4));
    scenario.settings(Settings { storm, calm, faults, ..Settings::default() })
}
