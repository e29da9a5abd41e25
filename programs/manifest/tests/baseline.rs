//! The verdict on the fault-free run, and the gaps of a test.

use stormglass_campaign::Runnable as _;
use stormglass_manifest::internal::try_out;
use stormglass_replay::RawLog;
use stormglass_simulator::Scenario as _;

use crate::Project;
use crate::summaries::shop;

/// A shop with clients that send one request.
fn with_clients(request: &str, keys: &str) -> Project {
    shop(&format!(
        r#"name = "shop"
        faults = {{ only = ["crash"], lasts = "1s", recovery = "1s" }}
        nodes.web = {{ run = "./shop web", ready.port = 80 }}
        clients = {{ count = 1, operations = 8, url = "http://web:80", http.order = "{request}" }}
        {keys}"#
    ))
}

#[test]
fn a_broken_check_stops_the_campaign_before_its_first_seed() {
    let project = with_clients("POST /jobs", "checks.finally = \"sh -c 'echo TypeError; exit 1'\"");
    let report = project.report(1_000);
    let (text, found) = (report.to_string(), &report.failures[0]);
    assert!(report.fails_without_faults() && !report.passed && report.seeds_run == 1, "{text}");
    assert!(text.starts_with("shop: FAILED: this fails without any fault\n"), "{text}");
    assert!(found.detail.contains("TypeError") && found.summary.is_some(), "{text}");
    assert_eq!(found.deviations, Some(1), "{text}");
    let log = RawLog::open(found.log.as_ref().unwrap()).unwrap();
    assert_eq!(project.open().unwrap().scenario().unwrap().replay(&log).unwrap().verdict, "exact");
}

#[test]
fn a_start_that_fails_says_that_there_was_no_fault() {
    let project = Project::new("name = 'test'\nnodes.db = { run = 'false', ready.port = 80 }");
    let error = project.open().unwrap().scenario().err().expect("it does not start").to_string();
    assert!(error.contains("This fails without any fault."), "{error}");
}

#[test]
fn a_trial_passes_only_with_a_run() {
    let problems = |keys| {
        let project = Project::new(&format!("name = 'test'\nnodes.db.run = 'sleep 999'\n{keys}"));
        try_out(&project.0.path().join("stormglass.toml")).unwrap().concat()
    };
    assert_eq!(problems(""), "");
    assert!(problems("faults.learned_plan = false").contains("has no result"));
}

#[test]
fn seeds_learn_the_same_from_a_run_that_is_judged() {
    let project = with_clients("POST /jobs", "");
    let [judged, plain] = [(); 2].map(|()| project.open().unwrap().scenario().unwrap());
    assert!(judged.hooks().baseline().is_some_and(|it| it.outcome.failure.is_none()));
    assert_eq!(format!("{:?}", judged.hooks().profile()), format!("{:?}", plain.hooks().profile()));
}

#[test]
fn changes_that_are_all_declined_are_a_gap() {
    let keys = "http.buy = 'POST /status/409'\nhttp.browse = 'GET /items'";
    let report = crate::http::clients("", keys).report(1);
    assert!(report.passed && report.verdict().to_string().contains("each change gets"), "{report}");
}

#[test]
fn a_gap_is_a_warning_and_fails_a_draft() {
    let unused = "nodes.db.run = 'sleep 1000'";
    for (request, keys, gap) in [
        ("POST /jobs", unused, Some("db is never contacted")),
        ("GET /jobs", "", Some("no request changes anything")),
        ("POST /jobs", "nodes.migrate = { run = 'true', once = true }", None),
    ] {
        let [plain, draft] = [false, true]
            .map(|it| with_clients(request, &format!("draft = {it}\n{keys}")).report(1));
        assert_eq!((plain.passed, draft.passed), (true, gap.is_none()), "{plain}{draft}");
        assert_eq!(plain.warnings().count(), gap.iter().count(), "{plain}");
        for text in [plain.figures().to_string(), draft.verdict().to_string()] {
            assert!(gap.is_none_or(|gap| text.lines().next().unwrap().contains(gap)), "{text}");
        }
    }
}
