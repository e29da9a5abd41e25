//! A failure that needs a forgotten connection hides no other.

use std::time::Duration;

use stormglass_campaign::{Found, Options, Report, Signature, Trend, campaign, compare};
use stormglass_process::faults::{CONNECTION_FORGOTTEN, CONNECTION_RESET};
use stormglass_process::{Node, Programs};
use stormglass_simulator::Faults;
use tempfile::{TempDir, tempdir};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use crate::{assert_contains, search, with};

const SEEDS: u64 = 30;

/// Node 0 expects echoes from node 1. It has two bugs: it gives up after a reset, and it waits for a silent connection.
async fn echo(node: Node) {
    if node.id() == 1 {
        let listener = TcpListener::bind("0.0.0.0:7000").await.unwrap();
        let (mut stream, _) = listener.accept().await.unwrap();
        while stream.read_u8().await.is_ok() && stream.write_u8(0).await.is_ok() {}
        return;
    }
    let result = timeout(Duration::from_secs(1), exchange()).await;
    assert!(matches!(result, Ok(Ok(()))), "an echo is missing");
}

async fn exchange() -> std::io::Result<()> {
    let mut stream = TcpStream::connect("10.0.0.2:7000").await?;
    for _ in 0..10 {
        stream.write_u8(0).await?;
        stream.read_u8().await?;
    }
    Ok(())
}

fn scenario() -> impl stormglass_simulator::Scenario {
    let pair = Programs::new("echo", 2, echo).settings(with(Faults::NONE));
    pair.switch(CONNECTION_FORGOTTEN.on()).switch(CONNECTION_RESET.on())
}

fn run(known: &[Signature], shrink_attempts: u64) -> (Report, TempDir) {
    let folder = tempdir().unwrap();
    let (out, known) = (folder.path().into(), known.to_vec());
    let options = Options { out, known, shrink_attempts, ..Options::new(0..SEEDS) };
    (campaign(&scenario(), &options), folder)
}

/// The signature of the violation, and that with the need.
fn signatures() -> [Signature; 2] {
    let short = search(&scenario(), SEEDS)[0].signature();
    let cause = format!("{}; needs a forgotten connection", short.cause);
    [short.clone(), Signature { cause, ..short }]
}

fn names(failures: &[Found]) -> Vec<String> {
    failures.iter().map(|found| found.signature.clone()).collect()
}

#[test]
#[ignore = "slow"]
fn each_failure_has_its_count_and_its_log() {
    let (report, _folder) = run(&[], 30);
    assert_eq!(names(&report.failures), signatures().map(|it| it.to_string()));
    let counted: u64 = report.failures.iter().map(|found| found.count).sum();
    assert_eq!(counted, search(&scenario(), SEEDS).len() as u64);
    assert_eq!(report.cause_count(), 2);
    for (found, fault) in report.failures.iter().zip(["connection reset", "connection forgotten"]) {
        let log = std::fs::read_to_string(found.log.as_ref().unwrap()).unwrap();
        assert!(found.deviations == Some(1) && log.contains(fault), "{log}");
    }
    assert_contains(&report.to_string(), &["switch off the fault `connection forgotten`"]);
}

#[test]
fn only_the_short_signature_covers_both_failures() {
    let [short, long] = signatures();
    let (report, _) = run(std::slice::from_ref(&long), 0);
    assert_eq!(names(&report.failures), [short.to_string()]);
    assert_eq!(names(&report.known), [long.to_string()]);
    assert!(run(&[short], 0).0.failures.is_empty());
}

#[test]
fn a_comparison_finds_the_failure_behind_the_forgotten_connection() {
    let (now, _) = run(&[], 0);
    let is_worse = |kept: usize| {
        let then = Report { failures: vec![now.failures[kept].clone()], ..now.clone() };
        let then = serde_json::from_value(serde_json::to_value(then).unwrap()).unwrap();
        compare(&then, &now).trend == Trend::Worse
    };
    assert_eq!([is_worse(0), is_worse(1)], [false, true]);
}

#[test]
fn no_need_is_named_beside_another_fault() {
    let both = |node: Node| async move {
        if node.id() == 1 {
            let listener = TcpListener::bind("0.0.0.0:7000").await.unwrap();
            while let Ok((mut stream, _)) = listener.accept().await {
                tokio::spawn(async move {
                    while stream.read_u8().await.is_ok() && stream.write_u8(0).await.is_ok() {}
                });
            }
            return;
        }
        let (mut was_silent, mut was_reset) = (false, false);
        for _ in 0..4 {
            let result = timeout(Duration::from_secs(1), exchange()).await;
            was_silent |= result.is_err();
            was_reset |= matches!(result, Ok(Err(_)));
        }
        assert!(!(was_silent && was_reset));
    };
    let pair = Programs::new("both", 2, both).settings(with(Faults::NONE));
    let pair = pair.switch(CONNECTION_FORGOTTEN.on()).switch(CONNECTION_RESET.on());
    let folder = tempdir().unwrap();
    let options =
        Options { out: folder.path().into(), shrink_attempts: 0, ..Options::new(0..SEEDS) };
    let text = campaign(&pair, &options).to_string();
    assert!(text.contains("VIOLATED") && !text.contains("needs a forgotten"), "{text}");
    assert!(!text.contains("switch off"), "{text}");
}

#[test]
fn a_needless_forgotten_connection_makes_no_other_failure() {
    let doomed = |node: Node| async move {
        if node.id() == 1 {
            return echo(node).await;
        }
        let _ = timeout(Duration::from_secs(1), exchange()).await;
        panic!("the end");
    };
    let pair = Programs::new("doomed", 2, doomed).settings(with(Faults::NONE));
    let folder = tempdir().unwrap();
    let options =
        Options { out: folder.path().into(), shrink_attempts: 0, ..Options::new(0..SEEDS) };
    let report = campaign(&pair.switch(CONNECTION_FORGOTTEN.on()), &options);
    assert!(report.coverage.sites.values().any(|tally| tally.fired > 0));
    assert_eq!(report.failures.len(), 1, "{report}");
}
