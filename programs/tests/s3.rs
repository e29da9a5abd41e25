//! The node of S3. `benchmarks/published/object-store` tests it with a real client.

use std::io;

use stormglass_campaign::{Options, campaign};
use stormglass_machine::NodeId;
use stormglass_process::faults::LOST_ANSWER;
use stormglass_process::{Executable, Programs};
use stormglass_simulator::{Faults, SIMULATED_CALLS, Settings, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::bugs::ms;
use crate::calls::story;
use crate::{assert_contains, search, with};

/// Makes one call, with its method and path and perhaps a header. Returns the status and the body.
async fn call(host: &str, (line, header): (&str, &str), body: &str) -> io::Result<(u16, String)> {
    let (mut stream, mut answer) = (TcpStream::connect((host, 80)).await?, String::new());
    let head = format!("{line} HTTP/1.0\r\nHost: {host}\r\nContent-Length: {}\r\n", body.len());
    stream.write_all(format!("{head}{header}\r\n{body}").as_bytes()).await?;
    tokio::time::timeout(ms(1_000), stream.read_to_string(&mut answer)).await??;
    let (head, body) = answer.split_once("\r\n\r\n").ok_or(io::ErrorKind::UnexpectedEof)?;
    Ok((head[9..12].parse().unwrap(), body.to_owned()))
}

/// Repeats a call until S3 has carried it out and answered.
async fn retried(head: (&str, &str), body: &str) -> (u16, String) {
    loop {
        match call("s3", head, body).await {
            Ok((429 | 503, _)) | Err(_) => tokio::time::sleep(ms(100)).await,
            Ok(answer) => return answer,
        }
    }
}

fn beside_s3<F: Future<Output = ()> + 'static>(
    main: impl Fn() -> F + Send + Sync + 'static,
) -> Programs {
    // `host` passes it between processes in such a form.
    let written = serde_json::to_string(&Executable::s3()).unwrap();
    Programs::new("s3", 1, move |_| main())
        .beside("s3", 1, move |_| serde_json::from_str(&written).unwrap())
        .must_end("node")
}

/// Creates objects that no other node writes. Its bug is to take the conflict with its own first attempt for a rival.
fn only_writer(has_bug: bool) -> Programs {
    beside_s3(move || async move {
        for nth in 0..8 {
            let (put, get) = (format!("PUT /data/{nth}"), format!("GET /data/{nth}"));
            let (status, _) = retried((&put, "If-None-Match: *\r\n"), "mine").await;
            assert!(status == 200 || !has_bug, "another writer has the object");
            assert_eq!(retried((&get, ""), "").await, (200, "mine".to_owned()));
            tokio::time::sleep(ms(100)).await;
        }
        assert_eq!(retried(("GET /data/0", ""), "").await.0, 200);
    })
}

#[test]
fn a_lost_answer_of_a_conditional_put_looks_like_a_conflict() {
    let words = ["PUT s3/data/*", "it takes effect, and the answer is lost", "another writer"];
    assert_contains(&story(LOST_ANSWER, only_writer(true)), &words);
    assert_eq!(search(&only_writer(true).settings(with(Faults::NONE)), 2), []);
}

#[test]
fn no_fault_crashes_it_or_fails_a_correct_writer() {
    let programs = only_writer(false)
        .settings(Settings { storm: ms(1_000), ..Settings::default() })
        .finally("S3 never crashes", |world| ensure(world.crashes(NodeId(1)) == 0, || "it has"));
    assert_eq!(search(&programs, 60), []);
}

#[test]
fn it_has_only_its_own_names_and_its_address() {
    let programs = beside_s3(|| async {
        assert_eq!(call("10.0.0.2", ("PUT /data/key", ""), "value").await.unwrap().0, 200);
        assert_eq!(retried(("GET /data/key", ""), "").await.1, "value");
        assert!(tokio::net::lookup_host("example.com:80").await.is_err());
    });
    assert_eq!(search(&programs.settings(with(Faults::NONE)), 1), []);
}

#[test]
fn a_call_that_is_not_simulated_is_named() {
    const NAME: &str = "does not simulate the parameter `versionId` of `GET s3/data/key`";
    let programs = || {
        let main =
            || async { assert_eq!(retried(("GET /data/key?versionId=7", ""), "").await.0, 501) };
        beside_s3(main).settings(with(Faults::NONE))
    };
    let [failure] = &search(&programs(), 1)[..] else { panic!("the run passes") };
    assert_eq!(failure.property, SIMULATED_CALLS);
    assert_contains(&failure.violation.detail, &[NAME]);
    let folder = tempfile::tempdir().unwrap();
    let options = Options { out: folder.path().into(), ..Options::new(0..1) };
    let report = campaign(&programs().allow_unsimulated_calls(), &options).to_string();
    assert_contains(&Vec::from_iter(report.split_whitespace()).join(" "), &["passed, but", NAME]);
}
