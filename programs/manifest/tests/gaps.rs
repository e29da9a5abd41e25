//! A pass names the parts of its system that it has not checked.

use serde_json::json;
use stormglass_campaign::internal::Extras;
use stormglass_campaign::{JobResult, Part, Report, Reporter, SeedSet};
use stormglass_simulator::GapKind;

use crate::Project;
use crate::designs::{service, service_with};

/// For each request, it sends the bytes of its second argument to the echo server of the host in its first one.
const RELAY: &str = r#"import socket, sys, threading
def serve(port, answer):
    listener = socket.create_server(("", port))
    while client := listener.accept()[0]:
        with client:
            client.sendall(answer(client.recv(999)))
def relay(request):
    with socket.create_connection((sys.argv[1], 81)) as peer:
        peer.sendall(bytes.fromhex(sys.argv[2]))
        peer.recv(999)
    return b"HTTP/1.0 204 X\r\n\r\n"
threading.Thread(target=serve, args=(81, lambda _: b"+OK\r\n")).start()
serve(80, relay)"#;

const PING_OF_REDIS: &[u8] = b"*1\r\n$4\r\nPING\r\n";

/// The gaps of a relay that sends a message to a host. The second node has further keys.
fn gaps_of_relay(host: &str, message: &[u8], keys: &str) -> Vec<(GapKind, String)> {
    let hex = String::from_iter(message.iter().map(|byte| format!("{byte:02x}")));
    let project = Project::new(&format!(
        "name = 'relay'
        nodes.web = {{ run = '/usr/bin/python3 -S relay.py {host} {hex}', ready.url = 'http://web/', depends_on = 'store' }}
        nodes.store = {{ run = '/usr/bin/python3 -S relay.py', ready.port = 81, {keys} }}
        clients = {{ url = 'http://web', flow.save = ['POST /'], operations = 1, count = 1 }}
        checks.stores = []
        faults = {{ only = ['delay'], lasts = '1s' }}"
    ));
    gaps_of_seed(&project.with("relay.py", RELAY))
}

/// The gaps of one seed of flows, apart from its missing sweep.
#[track_caller]
fn gaps_of_seed(project: &Project) -> Vec<(GapKind, String)> {
    let (unswept, others): (Vec<_>, Vec<_>) =
        gaps(&project.report(1)).into_iter().partition(|(kind, _)| *kind == GapKind::Unfinished);
    assert_eq!(unswept, [gap(GapKind::Unfinished, "only random faults have hit the flows")]);
    others
}

#[track_caller]
fn gaps(report: &Report) -> Vec<(GapKind, String)> {
    assert!(report.passed, "{report}");
    report.scope().gaps.into_iter().map(|gap| (gap.kind, gap.text)).collect()
}

fn gap(kind: GapKind, text: &str) -> (GapKind, String) {
    (kind, text.to_owned())
}

#[test]
#[ignore = "slow"]
fn messages_that_cannot_be_read_are_a_gap() {
    assert_eq!(gaps_of_relay("store", PING_OF_REDIS, ""), []);
    let hidden = "TLS hides the statements and messages from web to store";
    assert_eq!(gaps_of_relay("store", &[22, 3, 1, 0, 1, 1], ""), [gap(GapKind::Undecoded, hidden)]);
    let unknown = "the messages from web to store have a protocol that is not decoded";
    assert_eq!(gaps_of_relay("store", &[0, 0, 0, 1, 7], ""), [gap(GapKind::Undecoded, unknown)]);
}

#[test]
#[ignore = "slow"]
fn connections_without_faults_are_a_gap() {
    let unused = "store is never contacted, and contacts no other node (check the addresses that your programs read)";
    assert_eq!(
        gaps_of_relay("127.0.0.1", PING_OF_REDIS, ""),
        [
            gap(GapKind::Workload, unused),
            gap(GapKind::Unfaulted, "no fault can reach the TCP connections within web")
        ]
    );
    assert_eq!(
        gaps_of_relay("store", PING_OF_REDIS, "faults.only = []"),
        [gap(GapKind::Unfaulted, "no crash, pause or partition may hit store")]
    );
}

#[test]
#[ignore = "slow"]
fn a_websocket_is_a_gap_unlike_an_event_stream() {
    let entry = |method: &str, target: &str, status: u16, kind: &str| {
        let request = json!({ "method": method, "url": format!("http://localhost{target}") });
        json!({ "request": request, "response": { "status": status, "content": { "mimeType": kind } } })
    };
    let entries = [
        entry("POST", "/orders", 200, ""),
        entry("GET", "/events", 200, "text/event-stream"),
        entry("GET", "/chat", 101, ""),
    ];
    let project = service_with("plain none", "clients.flows = ['buy.har']")
        .with("buy.har", json!({ "log": { "entries": entries } }).to_string());
    let text = "the messages of the WebSocket GET /chat are not replayed";
    assert_eq!(gaps_of_seed(&project), [gap(GapKind::Unreplayed, text)]);
}

/// The report of a part that has made so many swept runs, and no seed. Another process merges it.
fn merged_without_seed(project: &Project, swept_runs: u64) -> Report {
    let scenario = || project.open().expect("it is valid").scenario().expect("it starts");
    let extras = Extras { swept_runs, ..Extras::default() };
    let part = Part::search_with(&scenario(), &project.options(0..0), extras);
    let (missing, deadly) = (SeedSet::default(), SeedSet::default());
    Reporter::new(&scenario(), &project.options(0..3)).report(JobResult { part, missing, deadly })
}

#[test]
#[ignore = "slow"]
fn a_merged_sweep_without_a_seed_is_judged_by_the_run_without_faults() {
    let with_unused_server = |keys: &str| {
        let keys =
            format!("clients.flow.buy = ['POST /orders']\nnodes.db.run = 'sleep 9999'\n{keys}");
        merged_without_seed(&service_with("plain none", &keys), 1)
    };
    let (kind, text) = gaps(&with_unused_server("")).remove(0);
    assert!(kind == GapKind::Workload && text.starts_with("db is never contacted"), "{text}");
    let draft = with_unused_server("draft = true");
    assert!(!draft.passed && draft.unjudged().any(|reason| reason.starts_with(&text)), "{draft}");
}

#[test]
#[ignore = "slow"]
fn a_sweep_that_takes_all_the_time_passes_with_its_gaps() {
    let project = service("plain none", "'POST /orders'");
    let report = merged_without_seed(&project, 1);
    assert_eq!((report.seeds_run, report.swept_runs(), report.is_complete()), (0, 1, false));
    assert_eq!(gaps(&report).last(), Some(&gap(GapKind::Unfinished, "no seed was run")));
    let verdict = report.verdict().to_string();
    assert!(verdict.starts_with("shop: passed, but the sweep has made only 1 of "), "{verdict}");
    assert!(verdict.ends_with(" runs; and 1 more gap\n"), "{verdict}");
    assert_eq!(
        merged_without_seed(&project, 0).verdict().to_string(),
        "shop: FAILED: no seed was run\n"
    );
}
