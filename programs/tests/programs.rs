//! Small async programs in the simulated world.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::Programs;
use stormglass_simulator::{Faults, World, ensure};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::{each_seed, with};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub struct Word(pub u64);

pub async fn shout() {
    let listener = TcpListener::bind("0.0.0.0:7000").await.unwrap();
    loop {
        let (stream, _) = listener.accept().await.unwrap();
        tokio::spawn(async move {
            let mut stream = BufReader::new(stream);
            let mut line = String::new();
            while stream.read_line(&mut line).await.is_ok_and(|length| length > 0) {
                tokio::time::sleep(Duration::from_millis(3)).await;
                let _ = stream.write_all(line.to_uppercase().as_bytes()).await;
                line.clear();
            }
        });
    }
}

pub async fn ask(word: Word) -> Result<String, String> {
    match ask_hastily(word).await {
        Ok(line) if line.is_empty() => Err("the server has crashed".to_owned()),
        answer => answer,
    }
}

/// Takes the end of a connection for an answer.
async fn ask_hastily(Word(word): Word) -> Result<String, String> {
    let asking = async {
        let mut stream = BufReader::new(TcpStream::connect("node-0:7000").await?);
        stream.write_all(format!("word{word}\n").as_bytes()).await?;
        let mut line = String::new();
        stream.read_line(&mut line).await?;
        Ok::<_, std::io::Error>(line)
    };
    match tokio::time::timeout(Duration::from_secs(1), asking).await {
        Ok(answer) => answer.map_err(|error| error.to_string()),
        Err(_) => Err("no answer".to_owned()),
    }
}

pub type Shouting = Programs<Word, Result<String, String>>;

fn shouting<F>(faults: Faults, client: fn(Word) -> F) -> Shouting
where
    F: Future<Output = Result<String, String>> + 'static,
{
    Programs::new("shouting", 1, |_| shout())
        .clients(2, client)
        .ask(10, |rng| Word(rng.below(10)))
        .settings(with(faults))
        .always("an answer fits its request", |world, _| {
            let wrong = world.history().calls().iter().find(|call| match call.result() {
                Some(Ok(answer)) => *answer != format!("WORD{}\n", call.operation.0),
                _ => false,
            });
            ensure(wrong.is_none(), || format!("{wrong:?}"))
        })
}

#[test]
fn without_faults_each_answer_takes_two_round_trips_and_the_time_of_the_server() {
    let shouting = shouting(Faults::NONE, ask);
    let runs = each_seed(&shouting, 2, |world, seed| {
        let outcome = world.search(seed);
        let answers = world.history().calls().iter().map(|call| call.result().cloned());
        (answers.collect::<Vec<_>>(), outcome, world.search(seed))
    });
    for (answers, outcome, again) in runs {
        assert_eq!(outcome.failure, None);
        assert_eq!(answers.len(), 10);
        assert!(answers.iter().all(|answer| matches!(answer, Some(Ok(_)))), "{answers:?}");
        assert_eq!(again, outcome);
    }
}

#[test]
#[ignore = "slow"]
fn under_faults_no_answer_is_wrong_and_some_are_missing() {
    let shouting = shouting(Faults::ALL, ask);
    let runs = each_seed(&shouting, 50, |world, seed| {
        let failure = world.search(seed).failure;
        let calls = world.history().calls().iter();
        (failure, calls.filter(|call| !matches!(call.result(), Some(Ok(_)))).count())
    });
    let mut missing = 0;
    for (seed, (failure, unanswered)) in runs.enumerate() {
        assert_eq!(failure, None, "seed {seed}");
        missing += unanswered;
    }
    assert!(missing > 10, "{missing}");
}

#[test]
#[ignore = "slow"]
fn a_check_finds_nothing() {
    stormglass_campaign::check(&shouting(Faults::ALL, ask), 0..200);
}

#[test]
#[ignore = "slow"]
fn a_killed_server_ends_its_connections_without_an_answer() {
    let shouting = shouting(Faults::ALL, ask_hastily);
    let failures = each_seed(&shouting, 500, |world, seed| world.search(seed).failure);
    let text = failures.flatten().next().expect("a client is misled").violation.detail;
    assert!(text.contains(r#"result: Ok("")"#), "{text}");
}

#[test]
fn the_first_panic_of_a_task_fails_the_run_with_shared_statics_too() {
    let program = Programs::new("tasks", 1, |_| async {
        std::panic::set_hook(Box::new(|_| eprintln!("fatal error")));
        let ended = tokio::spawn(async { panic!("the cause") }).await;
        assert!(ended.is_ok(), "the consequence");
    });
    let mut world = World::new(&program);
    for seed in 0..2 {
        let violation = world.search(seed).failure.expect("it panics").violation;
        assert_eq!(violation.detail, "the cause");
        assert!(violation.cause.starts_with("tests/programs.rs:"), "{violation:?}");
    }
}
