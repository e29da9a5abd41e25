//! The reduced sweep of an application on PostgreSQL, and the results that it keeps.

use std::time::Duration;

use stormglass_campaign::internal::Extras;
use stormglass_campaign::{Options, Report, Runnable as _};
use stormglass_findings::account::Account;
use stormglass_replay::Simulate;
use stormglass_replay::internal::View;
use stormglass_simulator::Scenario;
use stormglass_simulator::internal::execution::{Ask, Example, Occasion, Plan, Schedule, Spec};

use crate::Project;
use crate::written::Event;

const SCHEMA: &str =
    "create table prices(n int); create table tickets(n int); create table payments(n int);";

fn manifest(flaw: &str, faults: &str, rest: &str) -> String {
    format!(
        "name = 'tickets'
        nodes.db.server = 'postgres'
        nodes.migrate = {{ run = 'psql -h db -U postgres -f schema.sql', once = true, cache = true, depends_on = 'db' }}
        nodes.web = {{ run = '/usr/bin/python3 -S tickets.py {flaw}', depends_on = 'migrate' }}
        faults = {{ only = [{faults}], lasts = '4s' }}
        clients = {{ url = 'http://web', flow.buy = ['POST /'], flow.terms = ['GET /'], operations = 1 }}
        {rest}"
    )
}

fn tickets(flaw: &str, faults: &str) -> Project {
    Project::new(&manifest(flaw, faults, ""))
        .with("schema.sql", SCHEMA)
        .with("terms.txt", "none")
        .with("tickets.py", include_str!("tickets.py"))
}

fn kept_sweep(project: &Project) -> Report {
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let out = tempfile::tempdir().expect("a folder");
    let options = Options { out: out.path().into(), shrink_attempts: 0, ..project.options(0..1) };
    scenario.campaign_with(
        &options,
        Extras { swept_runs: u64::MAX, keeps_sweep: true, ..Extras::default() },
    )
}

/// The line of a report on a flow.
#[track_caller]
fn claim(report: &Report, flow: &str) -> String {
    let text = report.whole_scope();
    let line = text.lines().find(|it| it.starts_with("    ") && it.contains(&format!("`{flow}`")));
    line.unwrap_or_else(|| panic!("{text}")).trim().to_owned()
}

#[test]
#[ignore = "slow"]
fn a_correct_application_survives_the_faults_at_its_commit() {
    let report = tickets("none", "'connection reset', 'deadlock victim', 'delay', 'crash'").swept();
    assert!(report.passed && report.scope().sweep.is_some_and(|it| it.complete), "{report}");
    assert_eq!(
        claim(&report, "buy"),
        "the 1 commit of `buy` survives lost connections, kills and a second user"
    );
}

#[test]
#[ignore = "slow"]
fn a_short_sweep_names_its_complete_passes() {
    let report = tickets("none", "'connection reset', 'delay', 'crash'").swept_at_most(9);
    let text = report.whole_scope();
    assert!(text.contains("complete: an error at each commit and outside call"), "{text}");
    assert!(text.contains("not begun: kills, outages, polls and all other statements"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_brief_run_finds_half_done_work() {
    let project = tickets("half", "'connection reset'");
    let report = project.swept();
    let log = report.failures[0].log.as_ref().expect("it has a log");
    let text = std::fs::read_to_string(log).expect("it is text");
    assert!(report.failures[0].signature.contains("half done: POST /"), "{report}");
    assert!(text.contains("\"EarlyCheck\""), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_brief_run_has_fewer_requests_unless_the_manifest_has_a_check_of_its_own() {
    // The numbers of the requests before and after the end of the faults, if a note stops the user in the first of two steps.
    let requests = |is_brief, rest: &str| {
        let text = manifest("none", "", rest).replace("['POST /']", "['POST /', 'POST /']");
        let project = tickets("none", "").with("stormglass.toml", text);
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        let at = Scenario::warm_up(&scenario) + Duration::from_secs(1);
        let user = Example { kind: 0, round: 0, client: 0, at };
        let stop = Example { client: 1, at: at + Duration::from_millis(1), ..user };
        let workload = Scenario::hooks(&scenario).strategy().and_then(|it| it.workload.as_ref());
        let variations = &workload.expect("it has flows").variations;
        let note = variations
            .iter()
            .position(|it| it.occasion == Occasion::EachEffect)
            .expect("a user can stop") as u32;
        let asks = Some(vec![Ask::Request(user), Ask::Varied(stop, [note, 0])]);
        let schedule = Schedule { asks, last_kind: Some(0), is_brief, ..Schedule::default() };
        let (world, spec) =
            (Simulate::world(&scenario, false), Spec::new(0, Plan::Scheduled(schedule)));
        let executed = world.runs().execute(&spec, &View::Account("[]".to_owned()));
        let (account, _): (Account, String) =
            serde_json::from_str(executed.account().expect("it has flows")).expect("it is JSON");
        [false, true]
            .map(|is_final| account.requests.iter().filter(|it| it.is_final == is_final).count())
    };
    assert_eq!(requests(true, ""), [1, 0]);
    assert_eq!(requests(false, ""), [1, 2]);
    assert_eq!(requests(true, "checks.finally = ['true']"), [2, 2]);
}

#[test]
#[ignore = "slow"]
fn an_ignored_table_is_neither_swept_nor_compared() {
    let ignoring = |names: &str| {
        let rest = format!("checks.ignore = [{names}]");
        let project = tickets("half", "");
        project.with("stormglass.toml", manifest("half", "'connection reset'", &rest)).swept()
    };
    let report = ignoring("'pay*', 'typo'");
    assert!(report.passed, "{report}");
    assert_eq!(claim(&report, "buy"), "the 1 commit of `buy` survives lost connections");
    let text = report.to_string();
    assert!(text.contains("`checks.ignore` takes them out of the checks and the sweep"), "{text}");
    assert!(text.contains("has the name `typo` of `checks.ignore`"), "{text}");
    assert!(ignoring("'db'").to_string().contains("no data are compared"));
}

#[test]
#[ignore = "slow"]
fn probes_find_a_victim_without_a_rollback_and_an_ignored_error() {
    let project = tickets("aborted", "'deadlock victim'");
    project.assert_swept(&["victim of a deadlock"]);
    project
        .with("stormglass.toml", manifest("ignores", "'connection reset'", ""))
        .assert_swept(&["answered steps take effect once"]);
}

#[test]
#[ignore = "slow"]
fn only_the_flows_with_a_changed_file_are_swept_again() {
    let project = tickets("half", "'connection reset'");
    let is_skipped =
        |report: &Report| ["buy", "terms"].map(|it| claim(report, it).contains("not swept again"));
    let [first, second] = [(); 2].map(|()| kept_sweep(&project));
    assert_eq!([is_skipped(&first), is_skipped(&second)], [[false; 2], [true; 2]]);
    assert!(!second.passed && second.swept_failures(&second.failures[0]) > 0, "{second}");
    assert_eq!(first.failures[0].signature, second.failures[0].signature);

    let project = project.with("terms.txt", "some");
    assert_eq!(is_skipped(&kept_sweep(&project)), [true, false]);

    // Only the runs that have failed are made again.
    let accepting = manifest("half", "'connection reset'", "checks.accept = ['half done: POST /']");
    let accepted = kept_sweep(&project.with("stormglass.toml", &accepting));
    assert!(accepted.passed && is_skipped(&accepted) == [false, true], "{accepted}");
}

#[test]
#[ignore = "slow"]
fn a_skipped_flow_does_not_keep_the_mended_findings_of_another() {
    let names =
        ["payments", "tickets"].map(|it| format!("rows: {it}, namely too few after POST /"));
    let project = tickets("file", "'connection reset'")
        .edited("name = 'tickets'", &format!("name = 'tickets'\nchecks.accept = {names:?}"))
        .with("flaw.txt", "ignores");
    assert_eq!(kept_sweep(&project).scope().unused_accepts, [""; 0]);
    let mended = kept_sweep(&project.with("flaw.txt", "none"));
    assert!(claim(&mended, "terms").contains("not swept again"), "{mended}");
    assert_eq!(mended.scope().unused_accepts, names);
}

#[test]
#[ignore = "slow"]
fn the_first_steps_of_two_flows_are_swept_once_if_they_are_equal() {
    let runs = |it: Report| it.scope().sweep.filter(|it| it.complete).expect("the sweep ends").runs;
    let project = tickets("none", "'connection reset'").edited("'GET /'", "'POST /', 'GET /'");
    let report = project.swept();
    assert_eq!(
        claim(&report, "terms"),
        "no allowed fault fits `terms`; it begins with 1 step of an earlier flow"
    );
    let shared = runs(report);
    let apart = runs(project.edited("'POST /', 'GET /'", "'GET /', 'POST /'").swept());
    assert!(shared < apart, "{shared} and {apart} runs");
}

#[test]
#[ignore = "slow"]
fn each_request_in_a_chain_of_services_loses_its_answer() {
    let chain = |[web, middle]: [&str; 2]| {
        let services = format!(
            "nodes.middle.run = '/usr/bin/python3 -S tickets.py {middle} shop'
            nodes.shop = {{ run = '/usr/bin/python3 -S tickets.py none', depends_on = 'migrate' }}"
        );
        let text = manifest(&format!("{web} middle"), "'connection reset'", &services)
            .replace("['POST /'], flow.terms = ['GET /']", "['POST /', 'GET /']");
        tickets("", "").with("stormglass.toml", text)
    };
    for flaws in [["repeats", "forwards"], ["forwards", "repeats"]] {
        chain(flaws).assert_swept(&["namely too many after POST /"]);
    }
    let correct = chain(["forwards"; 2]).swept();
    assert!(correct.passed, "{correct}");
}

/// A shop that sends these queries for each ticket.
fn with_routines(queries: &str, faults: &str) -> Project {
    let routines = "
        create function json_book() returns void language sql as 'insert into tickets values (1)';
        create function upper(paid boolean) returns void language sql as 'insert into payments values (1)';
        create procedure sell(is_split boolean) language plpgsql as $$ begin
            raise notice 'begins';
            perform json_book();
            if is_split then commit; end if;
            perform upper(true);
        end $$;";
    tickets(&format!("runs {queries}"), faults).with("schema.sql", [SCHEMA, routines].concat())
}

#[test]
#[ignore = "slow"]
fn a_function_that_writes_is_a_commit_whatever_its_name() {
    with_routines(r#""SELECT json_book()" "SELECT upper(true)""#, "'connection reset'")
        .assert_swept(&["the 2 commits of `buy`", "tickets without payments"]);
    let queries = r#""SELECT upper(chr(97))" "SELECT json_book(), upper(true)""#;
    let correct = with_routines(queries, "'connection reset'").swept();
    assert_eq!(claim(&correct, "buy"), "the 1 commit of `buy` survives lost connections");
}

#[test]
#[ignore = "slow"]
fn a_database_crashes_between_the_commits_of_one_statement() {
    for query in
        [r#""CALL sell(true)""#, r#""BEGIN; SELECT json_book(); COMMIT; SELECT upper(true)""#]
    {
        with_routines(query, "'kill'")
            .assert_swept(&["the 2 commits of `buy`", "tickets without payments"]);
    }
    let correct = with_routines(r#""CALL sell(false)""#, "'kill'").swept();
    assert_eq!(claim(&correct, "buy"), "the 1 commit of `buy` survives kills");
    assert_eq!(correct.scope().reservations(), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn the_commits_of_a_procedure_are_a_gap_if_no_crash_can_separate_them() {
    let without_crashes = with_routines(r#""CALL sell(true)""#, "'connection reset'");
    let queries = r#""SET synchronous_commit = off" "CALL sell(true)""#;
    let without_syncs = with_routines(queries, "'kill'");
    for (project, remedy) in
        [(without_crashes, "allow crashes"), (without_syncs, "sync each commit")]
    {
        let report = project.swept();
        assert!(report.facts.keys().any(|it| it.contains(remedy)), "{report}");
        let gaps = report.scope().reservations();
        assert!(
            gaps.iter().any(|it| it.contains("the commits inside `CALL sell true`")),
            "{report}"
        );
        assert_eq!(
            claim(&report, "buy"),
            "no fault separates the commits inside 1 statement of `buy`"
        );
    }
}

#[test]
#[ignore = "slow"]
fn an_open_transaction_and_a_stuck_flow_name_their_steps() {
    for (flaw, released) in [
        ("forgets", "nothing leaks [leak: transaction of web at db]"),
        ("aborted", "changes complete after the faults [buy]"),
    ] {
        let accepting = |line: &str| {
            let text = manifest(flaw, "'deadlock victim'", &format!("checks.accept = ['{line}']"));
            tickets("", "")
                .with("stormglass.toml", text.replace("['POST /']", "['GET /a', 'POST /']"))
        };
        let at = |step: &str| released.replace(']', &format!(", namely for {step}]"));
        accepting(&at("GET /a")).assert_swept(&[&at("POST /")]);
        let report = accepting(released).swept();
        assert!(report.passed && report.scope().unused_accepts.is_empty(), "{report}");
    }
}

/// Sells the 500 seats of two halls. Its second step, if it has one, reads from a replica.
fn halls(flaw: &str, has_replica: bool) -> Project {
    let [node, step] = match has_replica {
        true => ["nodes.replica = { server = 'postgres', replica_of = 'db' }", "'GET /mine'"],
        false => [""; 2],
    };
    let steps = format!("[{{ request = 'PUT /', json = [1, 2] }}, {step}]");
    let text = manifest(&format!("{flaw} threads"), "'delay', 'clog'", node)
        .replace("['POST /'], flow.terms = ['GET /']", &steps);
    let schema = "create table tickets(hall_id int); create table halls(id int, seats int); insert into halls values (1, 500), (2, 500);";
    tickets(flaw, "").with("stormglass.toml", text).with("schema.sql", schema)
}

#[test]
#[ignore = "slow"]
fn the_sweep_races_for_the_last_of_many_seats_and_takes_locks_in_the_other_order() {
    let project = halls("oversells", false);
    project.assert_swept(&["[limit: PUT /]", "halls.seats is enough for one user"]);
    project.edited("oversells", "unsorted").assert_swept(&["[race: PUT / gets 500]"]);
}

#[test]
#[ignore = "slow"]
fn a_replica_lags_but_sorted_locks_and_a_second_read_from_the_primary_pass() {
    let project = halls("lags", true);
    project.assert_swept(&["[lag: GET /mine gets 404]", "replica-0 lags behind db-0"]);
    let report = project.edited("lags", "none").swept();
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn the_commits_of_sqlite_count_although_each_request_removes_its_journal_or_log() {
    for mode in ["wal", "delete"] {
        let manifest = format!(
            "name = 'pairs'
            nodes.web.run = '/usr/bin/python3 -S pairs.py {mode}'
            faults = {{ off = ['failing flush', 'full disk'], lasts = '4s' }}
            clients = {{ url = 'http://web', flow.add = ['POST /'], operations = 1 }}"
        );
        Project::new(&manifest)
            .with("pairs.py", include_str!("pairs.py"))
            .assert_swept(&["2 commits", "orders without lines"]);
    }
}

fn ballots(flaw: &str, [first, second]: [&str; 2]) -> Project {
    let manifest = format!(
        "name = 'ballots'
        nodes.web.run = '/usr/bin/python3 -S ballots.py {flaw}'
        faults = {{ only = ['kill', 'hold at call'], lasts = '4s', latency = '500us' }}
        clients = {{ url = 'http://web', operations = 1, flow.vote = ['POST /{first}/{{fresh}}', 'POST /{second}/{{fresh}}'] }}"
    );
    Project::new(&manifest).with("ballots.py", include_str!("ballots.py"))
}

#[test]
#[ignore = "slow"]
fn two_users_race_at_a_later_write_to_sqlite() {
    ballots("early", ["join", "vote"]).assert_swept(&["polls"]);
    let correct = ballots("none", ["join", "vote"]).swept();
    assert!(correct.passed, "{correct}");
}

#[test]
#[ignore = "slow"]
fn a_late_double_click_may_replace_a_later_edit() {
    let report = ballots("none", ["pick-tea", "pick-tea-milk"]).swept();
    assert!(report.passed && report.swept_runs() > 4, "{report}");
}

#[test]
#[ignore = "slow"]
fn an_edit_must_not_lose_the_old_rows_if_its_user_gives_up() {
    let report = kept_sweep(&ballots("apart", ["pick-tea", "pick-tea-milk"]));
    assert!(
        report.failures.iter().any(|it| it.signature.contains("[lost: POST /pick-tea-milk")),
        "{report}"
    );
}

#[test]
#[ignore = "slow"]
fn the_power_fails_after_an_answer_that_closes_its_connection() {
    ballots("unsynced", ["join", "vote"])
        .edited("'kill', 'hold at call'", "'power failure'")
        .assert_swept(&["namely too few"]);
}

#[test]
#[ignore = "slow"]
fn a_json_list_must_not_lose_an_item_but_may_keep_only_the_latest() {
    ballots("early", ["sign", "join"]).assert_swept(&["values: recent.names"]);
    let busy = ballots("none", ["sign", "join"]).edited("operations = 1", "operations = 12");
    busy.assert_passes(1);
}

/// A flow with these steps, and a last one that sends a text.
fn with_text(flaw: &str, earlier: &str, action: &str) -> Project {
    let last = format!("{{ request = 'POST /{action}/{{fresh}}', json.text = '{{fresh}}' }}");
    ballots(flaw, ["a", "b"])
        .edited("'POST /a/{fresh}', 'POST /b/{fresh}'", &format!("{earlier}{last}"))
}

#[test]
#[ignore = "slow"]
fn a_text_is_not_lost_in_a_list_of_the_latest_or_in_a_long_value() {
    for action in ["sign", "post-300"] {
        let project = with_text("none", "", action).edited("'kill', 'hold at call'", "");
        let replay =
            |nth: u32| Event::Request { client: nth, name: "vote", at: 100 * u64::from(nth) };
        project
            .edited("operations = 1", "count = 16")
            .assert_run_passes(&Vec::from_iter((0..16).map(replay)));
    }
}

#[test]
#[ignore = "slow"]
fn a_text_must_not_be_lost_at_a_write_that_follows_other_writes_and_queries() {
    let query = "{ request = 'POST /notes/x', json.query = 'query Notes { id }' }, ".repeat(5);
    let earlier = format!("'POST /join/{{fresh}}', {query}");
    with_text("early", &earlier, "post-1").assert_swept(&["[lost: POST /post-1"]);
}

#[test]
#[ignore = "slow"]
fn two_rows_must_not_keep_a_flag_that_only_one_has_in_a_serial_run() {
    ballots("early", ["join", "chair"])
        .assert_swept(&["[limit: POST /chair", "sets chairs.is_current in several rows"]);
    let correct = ballots("none", ["join", "chair"]).swept();
    assert!(correct.passed, "{correct}");
}

#[test]
#[ignore = "slow"]
fn a_retry_must_complete_a_commit_that_only_a_page_shows() {
    let steps = "{ request = 'POST /note/{fresh}', json = { text = '{fresh}' } }, 'POST /claim/{fresh}', 'GET /notes/{fresh}'";
    let claims =
        |flaw| ballots(flaw, ["a", "b"]).edited("'POST /a/{fresh}', 'POST /b/{fresh}'", steps);
    claims("skips").assert_swept(&["[lost: POST /claim"]);
    let correct = claims("none").swept();
    assert!(correct.passed, "{correct}");
}

#[test]
#[ignore = "slow"]
fn two_rows_must_not_have_the_same_running_balance() {
    ballots("early", ["join", "spend"])
        .assert_swept(&["breaks the running total in entries.balance"]);
}
