//! Findings of written accounts.

mod outputs;
mod services;
mod source_lines;

use std::time::Duration;

use stormglass_findings::account::{
    Account, Act, Answer, Exception, Fault, FaultKind, Frame, Request, Residue,
};
use stormglass_findings::{Analysis, Break, Finding, Flaw, Harm, by_cause, output};
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol};

const fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// Reads frames such as `lib/orm.py:save:7`. The files in a folder belong to the package of that name, and `std` is the
/// standard library.
fn stack(frames: &str) -> Vec<Frame> {
    let frame = |text: &str| {
        let [file, function, line] = Vec::from_iter(text.split(':'))[..] else { panic!("{text}") };
        let package = file.split_once('/').map(|it| it.0.replace("std", Frame::STANDARD_LIBRARY));
        let text = Some(format!("  code({line})"));
        Frame {
            function: function.into(),
            file: file.into(),
            line: line.parse().unwrap(),
            text,
            package,
        }
    };
    ["driver/wire.py:send:1"].into_iter().chain(frames.split(' ')).map(frame).collect()
}

/// A statement such as `INSERT orders`, which succeeds at once.
fn act(at: u64, request: usize, text: &str, frames: &str) -> Act {
    let (verb, table) = text.split_once(' ').unwrap();
    let mut meaning =
        Meaning { protocol: Protocol::Postgres, change: Change::Nothing, ..Meaning::default() };
    match verb {
        "SELECT" => meaning.reads = [table.into()].into(),
        _ => (meaning.change, meaning.writes) = (Change::Durable, [table.into()].into()),
    }
    let (id, key, request) = ((at, 0), text.bytes().map(u64::from).sum(), Some(request));
    let (node, server, text) = ("web".into(), Some("db".into()), text.into());
    Act {
        id,
        at: ms(at),
        node,
        server,
        request,
        key,
        text,
        meaning,
        ended: Some(ms(at)),
        stack: stack(frames),
        ..Act::default()
    }
}

fn request(user: u64, [sent, answered]: [u64; 2], status: u16) -> Request {
    let answer = Some(Answer { at: ms(answered), status: Some(status), text: status.to_string() });
    Request {
        flow: "buy".into(),
        number: 1,
        label: "POST /orders".into(),
        user,
        sent: ms(sent),
        answer,
        ..Request::default()
    }
}

fn fault(at: u64, kind: FaultKind, act: usize) -> Fault {
    Fault { at: ms(at), kind, node: "db".into(), act: Some(act), request: Some(0) }
}

fn explain(harm: &Harm, accounts: [&Account; 2]) -> Finding {
    let name = "a property [POST /orders]";
    Analysis::new(harm, name, accounts).explain(Finding::plain(harm.clone(), name, ""))
}

/// A run whose second write is lost, and its control. The writes have these stacks.
fn interrupted(first: &str, second: &str) -> [Account; 2] {
    let acts = vec![
        act(1, 0, "SELECT users", "auth.py:check:5"),
        act(2, 0, "INSERT orders", first),
        act(3, 0, "INSERT items", second),
    ];
    let control = Account { requests: vec![request(1, [0, 9], 201)], acts, ..Account::default() };
    let residue = Residue {
        harm: "saves orders without items".into(),
        requests: vec!["POST /orders".into()],
        tables: ["orders".into(), "items".into()].into(),
        amounts: vec!["one more row in orders".into()],
        ..Residue::default()
    };
    let (requests, faults) = (
        vec![request(1, [0, 9], 500), request(1, [20, 29], 409)],
        vec![fault(3, FaultKind::Reset, 2)],
    );
    let mut run = Account { requests, faults, residue: Some(residue), ..control.clone() };
    run.acts[2].ended = None;
    [run, control]
}

fn half_done(first: &str, second: &str) -> Finding {
    explain(&Harm::HalfDone, interrupted(first, second).each_ref())
}

fn lines(finding: &Finding) -> Vec<(&str, u32)> {
    finding.labels.iter().map(|it| (&*it.frame.file, it.frame.line)).collect()
}

#[test]
fn a_half_done_request_has_its_writes_and_the_function_in_which_they_part() {
    let finding = half_done("models.py:save:7 views.py:buy:20", "models.py:save:7 views.py:buy:24");
    assert_eq!(
        output::text(&finding, &[], 100),
        "\
error[data]: POST /orders saves orders without items
   --> views.py:24
 20 | code(20)
    | -------- this is saved
 24 | code(24)
    | ^^^^^^^^ this is not saved
  request    POST /orders, step 1 of `buy`
  saved      INSERT orders
  fault      the connection to db breaks before INSERT items
  skipped    INSERT items
  left       one more row in orders
  user sees  500; a retry gets 409
  help       Put these writes into one transaction.
"
    );
    assert_eq!(finding.recipe.unwrap().fault, Break::Reset);
}

#[test]
fn an_orderly_close_is_another_fault_than_a_reset() {
    let [mut run, control] = interrupted("views.py:buy:20", "views.py:buy:24");
    run.faults = vec![fault(2, FaultKind::Close, 1)];
    let finding = explain(&Harm::HalfDone, [&run, &control]);
    assert_eq!(facts(&finding, "fault"), ["db closes the connection just after INSERT orders"]);
    assert_eq!(finding.recipe.unwrap().fault, Break::Close);
}

#[test]
fn a_write_whose_transaction_has_no_commit_is_not_saved() {
    let [mut run, control] = interrupted("views.py:buy:20", "views.py:buy:24");
    run.acts[1].meaning =
        Meaning { transaction: Some(0), change: Change::Pending, ..run.acts[1].meaning.clone() };
    let text = output::text(&explain(&Harm::HalfDone, [&run, &control]), &[], 100);
    assert!(text.contains("skipped    INSERT orders") && !text.contains("  saved"), "{text}");
}

/// A double click whose first insert is refused.
fn double_click() -> Account {
    let refusal = Some("duplicate key".into());
    let acts = vec![
        act(1, 0, "SELECT orders", "views.py:buy:18"),
        Act { ended: Some(ms(8)), refusal, ..act(2, 0, "INSERT orders", "views.py:buy:20") },
        act(4, 1, "SELECT orders", "views.py:buy:18"),
        act(5, 1, "INSERT orders", "views.py:buy:20"),
    ];
    let requests =
        vec![request(1, [0, 9], 500), Request { is_double_click: true, ..request(1, [3, 6], 201) }];
    Account { requests, acts, faults: vec![fault(2, FaultKind::Delay, 1)], ..Account::default() }
}

fn race() -> Finding {
    explain(&Harm::Race(500), [&double_click(), &Account::default()])
}

fn facts<'f>(finding: &'f Finding, heading: &str) -> Vec<&'f str> {
    finding.facts.iter().filter(|it| it.0 == heading).map(|it| &*it.1).collect()
}

#[test]
fn a_race_has_only_the_refusals_and_exceptions_that_its_control_lacks() {
    let exception = |text: &str| Exception { text: text.into(), stack: stack("views.py:buy:22") };
    let greeting =
        Act { refusal: Some("unknown".into()), ..act(0, 0, "HELLO cache", "cache.py:open:3") };
    let usual = Request { exceptions: vec![exception("NoImage")], ..request(1, [0, 9], 201) };
    let control =
        Account { requests: vec![usual], acts: vec![greeting.clone()], ..Account::default() };
    let mut run = double_click();
    run.acts.insert(0, greeting);
    run.faults[0].act = Some(2);
    run.requests[0].exceptions = vec![exception("Aborted"), exception("NoImage")];
    let finding = explain(&Harm::Race(500), [&run, &control]);
    assert_eq!(lines(&finding), [("views.py", 18), ("views.py", 20)]);
    assert_eq!(facts(&finding, "exception"), ["Aborted", "views.py:22 in buy: code(22)"]);
    run.requests[0].exceptions = vec![exception("Error: duplicate key")];
    assert_eq!(facts(&explain(&Harm::Race(500), [&run, &control]), "exception"), [""; 0]);
}

#[test]
fn a_double_insert_has_the_read_that_has_missed_its_row_and_needs_a_unique_key() {
    let mut run = double_click();
    run.acts[1] = act(2, 0, "INSERT orders", "models.py:save:7 cart.py:add:3 views.py:buy:20");
    run.acts
        .insert(0, Act { finds_nothing: true, ..act(0, 0, "SELECT orders", "views.py:buy:11") });
    run.faults[0].act = Some(2);
    let finding = explain(&Harm::WrongAmount, [&run, &Account::default()]);
    assert_eq!(lines(&finding), [("views.py", 11), ("views.py", 20)]);
    assert_eq!(
        facts(&finding, "sent by"),
        ["models.py:7 in save: code(7)", "cart.py:3 in add: code(3)"]
    );
    assert!(finding.cure.unwrap().starts_with("Add a unique key"));
}

#[test]
fn a_race_in_sqlite_has_the_line_of_its_commit_outside_of_the_driver() {
    let mut commit =
        act(5, 0, "COMMIT shop.db", "shop/db.py:save:4 shop/web.py:buy:20 web/app.py:serve:1");
    (commit.server, commit.request, commit.meaning.protocol) = (None, None, Protocol::Sqlite);
    let mut run = Account { acts: vec![commit], ..double_click() };
    run.faults[0].act = None;
    let finding = explain(&Harm::WrongAmount, [&run, &Account::default()]);
    assert_eq!(lines(&finding), [("shop/db.py", 4)]);
    assert_eq!(facts(&finding, "callers"), ["shop/web.py:20 in buy: code(20)"]);
}

#[test]
fn a_lost_job_has_the_poll_that_took_it_and_its_call() {
    let job = |at, text, frames| Act { request: None, ..act(at, 0, text, frames) };
    let mail = |at| Act { is_outside: true, ..job(at, "MAIL ann", "jobs.py:work:9") };
    let acts = vec![
        Act { finds_nothing: true, ..job(1, "TAKE exports", "jobs.py:work:2") },
        job(2, "TAKE mails", "jobs.py:work:3"),
        job(3, "INSERT logs", "jobs.py:work:5"),
        mail(4),
        mail(5),
    ];
    let control = Account { acts, ..Account::default() };
    let residue = Some(Residue { tables: ["mail".into()].into(), ..Residue::default() });
    let faults = vec![Fault { request: None, ..fault(2, FaultKind::Kill, 1) }];
    let run = Account { acts: control.acts[..2].to_vec(), faults, residue, ..Account::default() };
    let finding = explain(&Harm::WrongAmount, [&run, &control]);
    assert_eq!(lines(&finding), [("jobs.py", 3), ("jobs.py", 9)]);
    assert_eq!(facts(&finding, "skipped"), ["INSERT logs", "2 times: MAIL ann"]);
}

#[test]
fn a_race_without_a_write_of_the_loser_has_its_last_read_and_no_invented_hang() {
    let acts = vec![
        act(2, 0, "SELECT users", "views.py:buy:12"),
        act(5, 1, "INSERT orders", "views.py:buy:20"),
        act(8, 0, "SELECT orders", "views.py:buy:18"),
    ];
    let requests =
        vec![request(1, [0, 9], 500), Request { answer: None, ..request(1, [3, 6], 201) }];
    let run = Account {
        requests,
        acts,
        faults: vec![fault(2, FaultKind::Delay, 0)],
        ..Account::default()
    };
    let text = output::text(&explain(&Harm::Race(500), [&run, &Account::default()]), &[], 80);
    assert!(text.contains("│ INSERT orders\n             SELECT orders"), "{text}");
    assert!(
        text.contains("this read meets the other request") && !text.contains("no answer"),
        "{text}"
    );
}

#[test]
fn a_race_has_both_requests_side_by_side() {
    let text = output::text(&race(), &[], 80);
    let lanes = "
  race       POST /orders              │ its double click
             SELECT orders             │
             (is delayed)              │
                                       │ SELECT orders
                                       │ INSERT orders
                                       │ → 201
             INSERT orders             │
             duplicate key             │
             → 500                     │
";
    assert!(
        text.starts_with("error[transient]: POST /orders gets 500 after a double click\n")
            && text.contains(lanes),
        "{text}"
    );
    assert_eq!(lines(&race()), [("views.py", 18), ("views.py", 20)]);
}

#[test]
fn a_double_click_that_has_missed_the_delayed_step_is_named_after_its_own_step() {
    let mut run = double_click();
    run.requests.iter_mut().for_each(|it| (it.step, it.number) = (1, 2));
    run.requests.insert(0, Request { label: "POST /login".into(), ..request(1, [0, 0], 200) });
    run.acts.iter_mut().for_each(|it| it.request = it.request.map(|it| it + 1));
    run.acts.insert(0, act(0, 0, "INSERT sessions", "auth.py:login:4"));
    run.faults = vec![fault(0, FaultKind::Delay, 0)];
    let finding = explain(&Harm::Race(500), [&run, &Account::default()]);
    assert_eq!(finding.title, "POST /orders gets 500 after a double click");
    assert_eq!(lines(&finding), [("views.py", 18), ("views.py", 20)]);
    assert_eq!(finding.recipe.unwrap().steps, ["POST /login", "POST /orders"]);
}

#[test]
fn leaks_at_two_steps_have_two_causes() {
    let leak = |step: &str| {
        let signature = format!("nothing leaks [leak: transaction, namely for {step}]");
        Finding::plain(Harm::Leak("transaction".into()), &signature, "")
    };
    assert_eq!(by_cause(vec![leak("POST /a"), leak("POST /b"), leak("POST /a")]).len(), 2);
}

#[test]
fn a_repeated_call_is_another_cause_than_a_lost_one() {
    let lost = half_done("views.py:buy:20", "views.py:buy:24");
    let repeated =
        Finding { harm: Harm::RepeatedCall("POST pay.example.com".into()), ..lost.clone() };
    assert_eq!(by_cause(vec![lost, repeated]).len(), 2);
}

#[test]
fn a_missing_timeout_names_its_key_and_advises_no_timeout_that_has_ended() {
    let harm = Harm::MissingTimeout("web".into(), "db".into());
    let explained = |cancelled: &str, is_warning| {
        let [mut run, control] = interrupted("views.py:buy:20", "views.py:buy:24");
        run.cancellations.insert(("web".into(), cancelled.into()));
        let plain = Finding { is_warning, ..Finding::plain(harm.clone(), "hang", "") };
        let finding = Analysis::new(&harm, "hang", [&run, &control]).explain(plain);
        format!("{}. {}", finding.title, finding.cure.unwrap())
    };
    let missing = explained("another database", false);
    assert!(missing.starts_with("web waits for db without a timeout"), "{missing}");
    assert!(missing.contains("give it one") && missing.contains("`checks.fail_on`"), "{missing}");
    let ended = explained("db", true);
    assert!(ended.starts_with("web still waits for db after its timeout"), "{ended}");
    assert!(!ended.contains("give it one") && !ended.contains("fail_on"), "{ended}");
}

#[test]
fn each_cause_has_one_finding_and_the_worst_comes_first() {
    let timeout = |server: &str, name| {
        Finding::plain(Harm::MissingTimeout("web".into(), server.into()), name, "")
    };
    let half = half_done("views.py:buy:20", "views.py:buy:24");
    let stuck = Finding { harm: Harm::Stuck, title: "stuck".into(), ..half.clone() };
    let all = by_cause(vec![
        timeout("db", "a"),
        race(),
        stuck,
        timeout("cache", "b"),
        half,
        timeout("db", "c"),
    ]);
    let causes = Vec::from_iter(all.iter().map(|it| (it.harm.rule(), it.signatures.len())));
    assert_eq!(
        causes,
        [("half-done", 2), ("race", 1), ("missing-timeout", 2), ("missing-timeout", 1)]
    );
}

#[test]
fn a_commit_of_sqlite_that_a_power_failure_undoes_names_its_setting() {
    let help = |protocol| {
        let [mut run, control] = interrupted("views.py:buy:20", "views.py:buy:24");
        run.requests = vec![request(1, [0, 9], 201)];
        run.faults = vec![fault(3, FaultKind::PowerFailure, 2)];
        (run.acts[2].ended, run.acts[2].meaning.protocol) = (Some(ms(3)), protocol);
        output::text(&explain(&Harm::Flaw(Flaw::Lost), [&run, &control]), &[], 200)
    };
    assert!(help(Protocol::Sqlite).contains("PRAGMA synchronous"));
    assert!(!help(Protocol::Postgres).contains("PRAGMA"));
}

#[test]
fn a_burst_has_no_rival_and_no_lanes() {
    let residue =
        Residue { harm: "stalls if 16 requests arrive at once".into(), ..Residue::default() };
    let run = Account { residue: Some(residue), ..double_click() };
    let finding = explain(&Harm::Flaw(Flaw::Jam), [&run, &Account::default()]);
    assert_eq!(finding.title, "POST /orders stalls if 16 requests arrive at once");
    assert!(!output::text(&finding, &[], 100).contains("double click"));
}

#[test]
fn a_leak_after_a_hang_up_says_that_the_user_leaves() {
    let [mut run, control] = interrupted("views.py:buy:20", "views.py:buy:24");
    run.requests = vec![Request { is_abandoned: true, ..request(1, [0, 9], 500) }];
    run.faults = vec![fault(3, FaultKind::Delay, 2)];
    let finding = explain(&Harm::Leak("threads of web".into()), [&run, &control]);
    assert_eq!(finding.title, "POST /orders leaks threads of web if its user leaves");
    assert_eq!(facts(&finding, "fault"), ["the user leaves during a delay at INSERT items"]);
}

#[test]
fn a_wrong_value_after_an_ignored_error_needs_a_failed_request() {
    let help = |differences: &[&str]| {
        let [_, control] = interrupted("views.py:buy:20", "views.py:buy:24");
        let differences = differences.iter().map(|it| (*it).to_owned()).collect();
        let residue = Some(Residue { differences, ..Residue::default() });
        let run =
            Account { faults: vec![fault(1, FaultKind::Reset, 0)], residue, ..control.clone() };
        explain(&Harm::Flaw(Flaw::Lost), [&run, &control]).cure.unwrap()
    };
    assert!(
        help(&["- orders: cents = 1999", "+ orders: cents = 0"]).starts_with("Fail the request")
    );
    assert!(help(&[]).starts_with("Answer only when"));
}
