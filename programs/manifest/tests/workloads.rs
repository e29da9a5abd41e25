//! The mix, watches, steady load and faulty nodes.

use std::collections::BTreeSet;

use stormglass_machine::Rng;
use stormglass_simulator::Scenario as _;

use crate::Project;
use crate::checkers::{assertion, client, project};

#[test]
fn some_seeds_leave_out_a_type_of_request() {
    let project =
        project("[clients]\nrun = \"cat\"\nrequests = [{ type = \"put\" }, { type = \"take\" }]");
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let types = (0..100).map(|seed| {
        let mut asked = Vec::new();
        scenario.requests(3, &mut Rng::new(seed, "test", 0), &mut asked);
        BTreeSet::from_iter(asked[..30].iter().map(|it| format!("{:?}", it.request)))
    });
    assert_eq!(BTreeSet::from_iter(types).len(), 3);
}

#[test]
fn all_answers_to_a_watch_are_judged() {
    let watch = |step| {
        let answer = format!(
            r#"case $line in *publish*) value=${{line#*value\":}}; eval v$((n += 1))=${{value%%[!0-9]*}}
            echo '{{"type":"publish_ok","in_reply_to":'$id'}}';;
            *) from=${{line#*from\":}}; from=${{from%%[!0-9]*}}; for at in $from $((from + {step})); do
            eval value=\$v$((at + 1)); events=${{value:+[$at,$value]}}
            echo '{{"type":"watch_ok","events":['$events'],"in_reply_to":'$id'}}'; done;; esac"#
        );
        client("count = 1\nchecker = \"stream\"", &answer)
    };
    watch(1).assert_passes(1);
    watch(2).assert_fails(1, "results are consistent [watches have no gaps]", "skips from");
}

#[test]
#[ignore = "slow"]
fn a_load_must_be_answered_in_time() {
    let keys = "count = 1\nload = 4\nrequests = [{ type = \"get\" }]\n[checks]\nanytime = \"true\"";
    let answer = r#"echo '{"type":"get_ok","in_reply_to":'$id'}'"#;
    client(keys, answer).assert_passes(1);
    client(keys, &format!("sleep 1; {answer}")).assert_fails(1, "throughput returns", "within 3s");
}

#[test]
fn a_faulty_server_knows_it_and_its_assertions_do_not_count() {
    let server = |faulty, lie: &str| {
        let tables = "[nodes.db]\nrun = \"sh db.sh\"";
        Project::new(&format!("name = \"test\"\n[faults]\nonly = []\nfaulty = {faulty}\n{tables}"))
            .with("db.sh", format!("if [ $STORMGLASS_FAULTY ]; then {lie}; fi; exec sleep 1000"))
    };
    server(0, "exit 7").assert_passes(3);
    server(1, "exit 7").assert_fails(3, "", "has exited with status 7");
    server(1, &assertion("always", "false")).assert_passes(3);
}
