//! Start dates, certificates, old nodes and idle connections, against `weekly.c`.

use std::collections::BTreeSet;

use stormglass_campaign::Runnable as _;
use stormglass_process::tested::Zone;
use stormglass_replay::{RawLog, Simulate as _};
use stormglass_simulator::{Deviation, Scenario as _};

use crate::Project;
use crate::workers::weekly;

/// 2026-12-01, the usual start date.
const START: i64 = 1_796_083_200;
const NEVER: i64 = 1 << 40;
const BERLIN: &str = "CET-1CEST,M3.5.0,M10.5.0/3";
/// The validity of `certificate.pem` begins on 2026-12-31T15:50:33Z, and is over from this time on.
const EXPIRY: i64 = 1_806_508_234;

/// A file with the offsets 0 and 1 h, the times at which they alternate, and a rule for later times.
fn zone(changes: &[i64], rule: &str) -> Vec<u8> {
    let block = |changes: &[i64]| {
        let counts = [0, 0, 0, changes.len() as u32, 2, 4].map(u32::to_be_bytes).concat();
        let times = changes.iter().flat_map(|it| it.to_be_bytes());
        let table = Vec::from_iter(times.chain([1, 0].into_iter().cycle().take(changes.len())));
        [&b"TZif2"[..], &[0; 15], &counts, &table, b"\0\0\0\0\0\0\0\0\x0e\x10\0\0ABC\0"].concat()
    };
    [block(&[]), block(changes), format!("\n{rule}\n").into()].concat()
}

#[test]
fn zones_change_by_their_tables_and_then_by_their_rules() {
    let changes = |table: &[i64], rule| {
        let zone = Zone::read(&zone(table, rule), START).expect("it is valid");
        [true, false].map(|sets_back| zone.next_change(sets_back))
    };
    // The values are those of `zdump` for Berlin, Lord Howe Island and Nuuk in 2027.
    assert_eq!(changes(&[0], BERLIN), [Some(1_824_944_400), Some(1_806_195_600)]);
    let lord_howe = "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0";
    assert_eq!(changes(&[0], lord_howe), [Some(1_806_764_400), Some(1_822_491_000)]);
    let nuuk = "<-02>2<-01>,M3.5.0/-1,M10.5.0/0";
    assert_eq!(changes(&[0], nuuk), [Some(1_824_944_400), Some(1_806_195_600)]);
    assert_eq!(changes(&[START + 5, START + 9], "UTC0"), [Some(START + 9), Some(START + 5)]);
    assert_eq!(changes(&[0], "CET-1"), [None, None]);
    let file = zone(&[0], BERLIN);
    let (berlin, first_of_july) = (Zone::read(&file, START).unwrap(), 21_000);
    assert_eq!(berlin.midnight(first_of_july), first_of_july * 86_400 - 7_200);
    assert!((0..file.len() - BERLIN.len() - 2).all(|it| Zone::read(&file[..it], START).is_none()));
}

/// A node in a zone that opens a file, and exits at a Unix time.
fn clock(keys: &str, rule: &str, file: &str, end: i64) -> Project {
    let node = format!("run = './weekly clock {file} {end}', env.TZ = '/project/zone'");
    weekly(&format!("{keys}\nnodes.cron = {{ {node} }}"))
        .with("zone", if rule == BERLIN { zone(&[0], rule) } else { zone(&[], rule) })
        .with("certificate.pem", include_str!("certificate.pem"))
}

/// The occasions before which its seeds start.
fn occasions(project: &Project) -> Vec<String> {
    let scenario = project.open().unwrap().scenario().unwrap();
    scenario.hooks().profile().unwrap().occasions.iter().map(|it| it.name.clone()).collect()
}

#[test]
#[ignore = "slow"]
fn a_seed_starts_before_the_end_of_summer_time() {
    let project = clock("faults.only = ['calendar']", BERLIN, "zone", NEVER);
    let report = project.report(2);
    let text = report.to_string();
    assert!(
        text.contains("starts on 2027-10-31T00:59:5") && text.contains("of summer time in"),
        "{text}"
    );
    let log = RawLog::open(report.failures[0].log.as_ref().unwrap()).unwrap();
    assert_eq!(project.open().unwrap().scenario().unwrap().replay(&log).unwrap().verdict, "exact");
}

#[test]
#[ignore = "slow"]
fn the_sweep_crosses_each_special_date() {
    // The sweep of an expensive start has a snapshot, whose date does not fit.
    let keys = "faults.only = ['calendar']\nwarm_up = '2s'";
    clock(keys, BERLIN, "zone", NEVER).assert_swept(&["starts on 2027-10-31T00:59:5"]);
    let report = clock(keys, "UTC0", "zone", NEVER).swept();
    assert!(report.passed && report.swept_runs() == 1 + 5, "{report}");
}

#[test]
#[ignore = "slow"]
fn dates_vary_by_default_only_for_a_zone() {
    for (keys, rule, count) in [
        ("", BERLIN, 7),
        ("", "UTC0", 0),
        ("faults.on = ['calendar']", "UTC0", 5),
        ("faults.off = ['calendar']", BERLIN, 0),
        ("faults.only = []", BERLIN, 0),
        ("start_date = 2030-01-01", BERLIN, 0),
    ] {
        assert_eq!(occasions(&clock(keys, rule, "zone", NEVER)).len(), count, "{keys} {rule}");
    }
}

/// The notes of its fault-free run.
fn hints(project: &Project) -> Vec<String> {
    project.open().unwrap().scenario().unwrap().hooks().baseline().unwrap().hints.clone()
}

#[test]
fn only_certificates_that_a_connection_may_use_get_a_note() {
    let notes = |read: &str, then: &str| {
        let project = weekly(
            "faults.only = []
            nodes.db = { run = './weekly echo', ready.port = 80 }
            nodes.web = { run = 'bash web', depends_on = 'db' }",
        );
        let roots = "mkdir roots; for n in {1..9}; do cp certificate.pem roots/$n; done";
        let project = project
            .edited("run = 'bash web'", "run = 'bash web', prepare = [['bash', 'roots.sh']]")
            .with("roots.sh", roots)
            .with("web", format!("cat {read} >/dev/null; {then}; sleep 99"))
            .with("certificate.pem", include_str!("certificate.pem"));
        hints(&project).len()
    };
    let (plain, handshake) =
        ("echo hello >/dev/tcp/db/80", r"printf '\x16\x03\x01' >/dev/tcp/db/80");
    assert_eq!(notes("certificate.pem roots/*", plain), 0);
    assert_eq!(notes("certificate.pem roots/*", handshake), 1);
    assert_eq!(notes("roots/*", "sleep 3; exit 1"), 0);
}

#[test]
#[ignore = "slow"]
fn certificates_are_explained_and_expire_only_on_request() {
    let hint =
        "the certificate in /project/certificate.pem is not valid before 2026-12-31T15:50:33Z";
    assert!(hints(&clock("", "UTC0", "certificate.pem", START + 3))[0].contains(hint));
    let unready =
        weekly("nodes.web = { run = './weekly clock certificate.pem 0', ready.port = 80 }");
    let unready = unready.with("certificate.pem", include_str!("certificate.pem"));
    crate::http::assert_refused(&unready, hint);
    let valid = |fault| {
        let keys = format!("start_date = 2027-01-05\nfaults.only = ['{fault}']");
        clock(&keys, "UTC0", "certificate.pem", EXPIRY)
    };
    assert_eq!(occasions(&valid("calendar")), ["the end of a month in UTC", "midnight in UTC"]);
    valid("certificate expiry").assert_fails(2, "", "status 1");
}

#[test]
#[ignore = "slow"]
fn a_node_is_weeks_old_but_restarts_quickly() {
    let aged = |age, faults| {
        weekly(&format!(
            "warm_up = '{age}'
            faults.only = [{faults}]
            nodes.web = {{ run = './weekly uptime', ready.port = 80 }}
            clients = {{ count = 1, operations = 4, url = 'http://web', http.hello = 'GET /' }}"
        ))
    };
    aged("24days", "'crash'").assert_passes(3);
    aged("25days", "").assert_fails(1, "changes complete after the faults", "500");
}

#[test]
#[ignore = "slow"]
fn idle_connections_are_dropped_unless_keepalive_is_sooner() {
    let ends = |timeout, keepalive| {
        let project = weekly(&format!(
            "faults = {{ only = ['idle reset', 'idle drop'], idle_timeout = '{timeout}', lasts = '2h' }}
            nodes.db = {{ run = './weekly echo', ready.port = 80 }}
            nodes.web = {{ run = './weekly ask {keepalive}', depends_on = 'db' }}"
        ));
        let scenario = project.open().unwrap().scenario().unwrap();
        let details = (0..8).filter_map(|seed| scenario.run(seed, false).detail);
        BTreeSet::from_iter(details.map(|it| it.contains("status 4")))
    };
    assert_eq!(ends("60s", 7_200), [false, true].into());
    assert!(!ends("60s", 70).is_empty());
    assert!(ends("60s", 50).is_empty() && ends("101s", 7_200).is_empty());
}

#[test]
#[ignore = "slow"]
fn the_sweep_resets_and_drops_idle_connections() {
    for (fault, status) in [("reset", "status 1"), ("drop", "status 4")] {
        weekly(&format!(
            "faults = {{ only = ['idle {fault}'], idle_timeout = '60s', lasts = '5m' }}
            nodes.db = {{ run = './weekly echo', ready.port = 80 }}
            nodes.web = {{ run = './weekly ask 7200', depends_on = 'db' }}"
        ))
        .assert_swept(&["the idle connection is", status]);
    }
}

#[test]
#[ignore = "slow"]
fn a_chore_must_not_stop_while_its_node_gets_old() {
    let aged = |hours, keys| {
        weekly(&format!(
            "warm_up = '600h'\nfaults.only = []\nnodes.web.run = './weekly chore {hours}'\n{keys}"
        ))
    };
    let detail = "at least every 1h up to its age of 24days 21h";
    aged(597, "").assert_fails(1, "timers keep firing [stopped timers: web]", detail);
    aged(597, "checks.accept = ['stopped timers: *']").assert_passes(1);
    // The first has missed no turn, and the second was no lasting rhythm.
    aged(599, "").assert_passes(1);
    aged(100, "").assert_passes(1);
}

#[test]
#[ignore = "slow"]
fn clocks_step_by_years() {
    let project = weekly(
        "faults = { only = ['clock step'], clock_step = '50years' }\nnodes.a.run = 'sleep 99'",
    );
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let is_far = |it: &Deviation| matches!(it, Deviation::ClockStep(it) if it.ahead_ns > 1 << 58);
    assert!((0..8).any(|seed| world.record(seed, None).deviations.iter().any(is_far)));
    // The clock of this node must not go back.
    let keys = "faults = { only = ['clock step'], clock_step = '50years' }";
    let project = clock(keys, "UTC0", "zone", NEVER);
    let report = project.report(8);
    let log = RawLog::open(report.failures[0].log.as_ref().unwrap()).unwrap();
    assert_eq!(project.open().unwrap().scenario().unwrap().replay(&log).unwrap().verdict, "exact");
}
