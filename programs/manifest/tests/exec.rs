//! Commands at a step of a log.

use std::time::Duration;

use stormglass_campaign::{Options, campaign};
use stormglass_manifest::internal::{Console, Exec};
use stormglass_replay::RawLog;

use crate::Project;

#[derive(Default)]
struct User {
    typed: Vec<&'static str>,
    seen: String,
}

impl Console for User {
    fn print(&mut self, output: &[u8], errors: &[u8]) {
        self.seen += &String::from_utf8_lossy(&[output, errors].concat());
    }

    fn read(&mut self) -> Vec<u8> {
        self.seen += "> ";
        self.typed.pop().unwrap_or_default().into()
    }

    fn note(&mut self, text: &str) {
        self.seen += &format!("[{text}]");
    }
}

struct Failed(Project, RawLog);

impl Failed {
    fn new(keys: &str, script: &str) -> Failed {
        let project = Project::new(&format!("name = 'a'\nnodes.db.run = 'sh db.sh'\n{keys}"))
            .with("db.sh", script);
        let options = Options { fail_fast: true, ..project.options(0..30) };
        let log =
            campaign(&project.open().unwrap().scenario().unwrap(), &options).failures.remove(0).log;
        Failed(project, RawLog::open(&log.unwrap()).unwrap())
    }

    /// The output of a command, and its status or error.
    fn typing(
        &self,
        node: &str,
        step: Option<usize>,
        line: &str,
        typed: &[&'static str],
    ) -> String {
        let mut user = User { typed: typed.iter().rev().copied().collect(), ..User::default() };
        let (words, input) =
            (&shlex::split(line).unwrap(), typed.is_empty().then_some(&b"given"[..]));
        let command = Exec { words, input, within: Duration::from_secs(100), keep: Duration::ZERO };
        let status = self.0.open().unwrap().exec(&self.1, node, step, &command, &mut user);
        user.seen + &status.map_or_else(|error| error.to_string(), |status| status.to_string())
    }

    fn at_end(&self, node: &str, line: &str) -> String {
        self.typing(node, None, line, &[])
    }

    /// The different results after all steps.
    fn at_each_step(&self, line: &str) -> Vec<String> {
        let all = (1..).map(|step| self.typing("db-0", Some(step), line, &[]));
        let mut all = Vec::from_iter(all.take_while(|it| !it.contains("has no step")));
        all.dedup();
        all
    }
}

const WRITES: &str = "echo one >data; sleep 1; echo two >data; sleep 1; echo three >data; exit 1";

#[test]
#[ignore = "slow"]
fn a_command_sees_the_files_of_its_step_even_after_the_server_has_failed() {
    let failed = Failed::new("faults.only = []", WRITES);
    let all = failed.at_each_step("sh -c 'cat data; rm data'");
    assert_eq!(all[all.len() - 3..], ["one\n0", "two\n0", "three\n0"]);
    let cut_short = failed.typing("db-0", Some(2), "sleep 9", &[]);
    assert!(
        cut_short.contains("[meanwhile: ") && cut_short.contains("the command with it"),
        "{cut_short}"
    );
}

#[test]
#[ignore = "slow"]
fn a_command_has_input_time_and_a_status() {
    // Its driver wants the server to run.
    let failed = Failed::new("faults.only = []\nnodes.db.health.command = 'true'", WRITES);
    assert_eq!(failed.at_end("db-0", "sh -c 'sleep 90; cat; exit 7'"), "given7");
    assert_eq!(failed.at_end("db-0", "sh -c 'kill -SEGV $$'"), "139");
    assert_eq!(
        failed.typing("db-0", None, "sh", &["a=1; sleep 90\n", "sleep 90; echo 0 >&2; echo $a\n"]),
        "> > 0\n1\n> 0"
    );
    let polls = "bash -c 'read -t 9 a; (sleep 0.1; echo $a) & read -t 9'";
    assert_eq!(failed.typing("db-0", None, polls, &["a\n", "\n"]), "> a\n> 0");
    assert!(failed.typing("db-0", None, "sleep 999", &["\n"]).contains("your next line]> "));
    for (line, problem) in
        [("sleep 101", "--within"), ("no-such", "its PATH has no"), ("./data", "cannot execute")]
    {
        assert!(failed.at_end("db-0", line).contains(problem), "{line}");
    }
}

#[test]
#[ignore = "slow"]
fn a_node_without_a_process_runs_commands_with_the_network() {
    let keys =
        "faults.only = []\nnodes.job = { run = 'true', once = true }\nchecks.finally = 'false'";
    let failed = Failed::new(keys, "sleep 999");
    for node in ["job-0", "finally-0"] {
        let seen = failed.at_end(node, "bash -c ': </dev/tcp/db-0/1'");
        assert!(seen.contains("Connection refused"), "{seen}");
    }
}

#[test]
#[ignore = "slow"]
fn later_faults_do_not_occur_and_a_crashed_node_returns() {
    let keys = "faults.only = ['crash']\nnodes.db.fail_on_output = ['again']";
    let failed =
        Failed::new(keys, "test -s starts && echo again; printf x >>starts; sync; sleep 999");
    let all = failed.at_each_step("sh -c 'sleep 50; cat starts'");
    assert!(all.contains(&"x0".to_owned()) && all.ends_with(&["xx0".to_owned()]), "{all:?}");
    assert!(all.iter().any(|it| it.contains("the node is down") && it.ends_with("xx0")), "{all:?}");
}

#[test]
#[ignore = "slow"]
fn a_command_continues_a_run_that_now_passes_and_ends_early() {
    let ticks = "while sleep 0.7; do echo tick >data; done";
    let keys = "faults = { only = [], lasts = '1s', recovery = '1s' }\nchecks.finally = 'grep -q mended db.sh'";
    let Failed(project, log) = Failed::new(keys, ticks);
    let mended = Failed(project.with("db.sh", format!("{ticks} # mended")), log);
    let output = mended.at_end("db-0", "sh -c 'rm data; sleep 1; cat data'");
    assert!(output.ends_with("tick\n0") && !output.contains("meanwhile"), "{output}");
}
