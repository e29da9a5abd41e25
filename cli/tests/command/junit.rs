//! `campaign --junit`: reports for CI servers.

use tempfile::tempdir;

use crate::{run, text};

#[test]
#[ignore = "slow"]
fn a_junit_report_has_one_test_case_per_campaign() {
    let folder = tempdir().expect("a folder");
    let report = folder.path().join("report.xml");
    let campaign = |more: &[&str]| {
        let seeds = ["campaign", "counter", "--seeds", "0..20", "--out", text(folder.path())];
        let ran = run(&[&seeds[..], &["--shrink-runs=1", "--junit", text(&report)], more].concat());
        (ran.code, std::fs::read_to_string(&report).expect("it was written"))
    };
    let (code, passed) = campaign(&[]);
    assert_eq!(code, 0, "{passed}");
    assert!(passed.contains(r#"tests="1" failures="0""#), "{passed}");
    assert!(!passed.contains("<failure"), "{passed}");

    let (code, failed) = campaign(&["--planted", "all"]);
    assert_eq!(code, 1, "{failed}");
    assert!(failed.contains(r#"tests="2" failures="2""#), "{failed}");
    assert!(failed.contains(r#"<failure message="what was answered is kept">"#), "{failed}");
    assert_eq!(failed.matches("</testcase>").count(), 2, "{failed}");

    let (_, ended) = campaign(&["--planted", "all", "--fail-fast"]);
    assert!(ended.contains(r#"tests="2" failures="1" errors="0" skipped="1""#), "{ended}");
}
