//! Findings that follow the work across services.

use stormglass_findings::account::{Account, Act, Fault, FaultKind, Residue};
use stormglass_findings::{Analysis, Finding, Harm, output};
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol};

use crate::{act, explain, lines, ms, request};

/// Background work of a node, from its beginning to its end.
fn work(node: &str, [at, end]: [u64; 2], text: &str, frames: &str) -> Act {
    Act { node: node.into(), request: None, ended: Some(ms(end)), ..act(at, 0, text, frames) }
}

/// `Produce`, `Fetch` or `OffsetCommit` with a topic.
fn of_kafka(node: &str, span: [u64; 2], text: &str, frames: &str) -> Act {
    let mut act = Act { server: Some("kafka".into()), ..work(node, span, text, frames) };
    act.meaning.protocol = Protocol::Kafka;
    act.meaning.is_acknowledgement = act.has_verb("OffsetCommit");
    if act.has_verb("Fetch") {
        (act.meaning.change, act.meaning.is_blocking) = (Change::Nothing, true);
        act.meaning.reads = std::mem::take(&mut act.meaning.writes);
    }
    act
}

fn call([node, server]: [&str; 2], span: [u64; 2], name: &str, frames: &str) -> Act {
    let meaning = Meaning { protocol: Protocol::Http2, ..Meaning::default() };
    let act = work(node, span, &format!("CALL {name}"), frames);
    Act { server: Some(server.into()), text: name.into(), meaning, ..act }
}

fn residue(table: &str, is_surplus: bool) -> Option<Residue> {
    let (harm, requests) = (format!("leaves wrong {table}"), vec!["POST /orders".into()]);
    Some(Residue {
        harm,
        requests,
        tables: [table.into()].into(),
        is_surplus,
        ..Residue::default()
    })
}

fn path(finding: &Finding) -> Vec<&str> {
    finding.facts.iter().filter(|it| it.0 == "path").map(|it| &*it.1).collect()
}

#[test]
fn a_lost_message_has_its_producers_and_its_early_commit() {
    let acts = vec![
        of_kafka("billing", [1, 6], "Fetch orders", "bill.py:main:2"),
        of_kafka("shipping", [2, 20], "Fetch paid", "ship.py:main:2"),
        Act {
            request: Some(0),
            ..of_kafka("web", [4, 5], "Produce orders", "bus.py:send:3 web.py:order:9")
        },
        of_kafka("billing", [8, 9], "Produce paid", "bill.py:main:4"),
        of_kafka("billing", [10, 11], "OffsetCommit paid", "bill.py:main:5"),
        of_kafka("web", [12, 13], "Produce clicks", "web.py:count:20"),
        of_kafka("shipping", [21, 22], "OffsetCommit shipping", "ship.py:main:3"),
        work("shipping", [23, 24], "INSERT parcels", "ship.py:pack:8 ship.py:main:4"),
    ];
    let control = Account { requests: vec![request(1, [3, 6], 202)], acts, ..Account::default() };
    let kill = Fault {
        at: ms(23),
        kind: FaultKind::Kill,
        node: "shipping".into(),
        act: Some(7),
        request: None,
    };
    let mut run =
        Account { faults: vec![kill], residue: residue("parcels", false), ..control.clone() };
    run.acts[7].ended = None;
    assert_eq!(
        output::text(&explain(&Harm::WrongAmount, [&run, &control]), &[], 100),
        "\
error[data]: POST /orders leaves wrong parcels
  --> ship.py:4
 3 | code(3)
   | ------- this marks the message as consumed
 4 | code(4)
   | ^^^^^^^ this is not saved
  request    POST /orders, step 1 of `buy`, and its background work in shipping
  path       web → kafka: Produce orders, at bus.py:3 from web.py:9
             billing → kafka: Produce paid, at bill.py:4
  saved      OffsetCommit shipping
  fault      shipping is killed before INSERT parcels
  skipped    INSERT parcels
  user sees  202
  help       Commit the offset only after the work for its message, and make that work idempotent.
"
    );
}

/// A worker calls a gateway, which calls the payments. The worker or the gateway then tries again.
fn charged_twice(is_retry_of_worker: bool) -> [Account; 2] {
    let outer = |span| call(["worker", "gateway"], span, "Gate/Pay", "worker.py:charge:22");
    let inner = |span| call(["gateway", "payments"], span, "Pay/Charge", "gate.py:pay:5");
    let insert = |at| work("payments", [at, at + 1], "INSERT charges", "pay.py:charge:7");
    let mut acts = vec![
        call(["worker", "engine"], [1, 6], "Jobs/Poll", "worker.py:main:40"),
        Act { request: Some(0), ..call(["web", "engine"], [4, 5], "Jobs/Start", "web.py:order:9") },
        outer([7, if is_retry_of_worker { 12 } else { 2000 }]),
        inner([8, 11]),
        insert(9),
    ];
    let requests = vec![request(1, [3, 6], 202)];
    let control = Account { requests, acts: acts.clone(), ..Account::default() };
    acts.extend(is_retry_of_worker.then(|| outer([1007, 1012])));
    acts.extend([inner([1008, 1011]), insert(1009)]);
    let lost = Fault {
        at: ms(10),
        kind: FaultKind::LostAnswer,
        node: "payments".into(),
        act: Some(4),
        request: None,
    };
    [
        Account { acts, faults: vec![lost], residue: residue("charges", true), ..control.clone() },
        control,
    ]
}

#[test]
fn a_doubled_write_leads_to_the_service_that_has_retried() {
    let accounts = charged_twice(true);
    let finding = explain(&Harm::WrongAmount, accounts.each_ref());
    assert_eq!(lines(&finding), [("pay.py", 7), ("worker.py", 22)]);
    assert_eq!(
        path(&finding),
        [
            "web → engine: Jobs/Start, at web.py:9",
            "worker → gateway: Gate/Pay, at worker.py:22, and again 1.0s later",
            "gateway → payments: Pay/Charge, at gate.py:5",
        ]
    );
    let [asked, _] = Analysis::new(&Harm::WrongAmount, "", accounts.each_ref()).questions();
    assert!([4, 7, 8, 9].iter().all(|at| asked.contains(&(*at, 0))), "{asked:?}");

    let finding = explain(&Harm::WrongAmount, charged_twice(false).each_ref());
    assert_eq!(lines(&finding), [("pay.py", 7), ("gate.py", 5)]);
}

#[test]
fn the_retry_of_a_user_blames_no_service() {
    let [mut run, control] = charged_twice(true);
    run.requests.push(request(1, [1000, 1020], 202));
    for act in &mut run.acts[2..] {
        act.request = Some(usize::from(act.at > ms(1000)));
    }
    assert_eq!(lines(&explain(&Harm::WrongAmount, [&run, &control])), [("pay.py", 7)]);
}
