//! The morning report in the forms of GitHub Actions.

use stormglass_nightly::{Morning, Regression, Subject};

fn with_regressions(count: usize) -> Morning {
    let subject = Subject { scenario: "store".to_owned(), planted: None, beyond: false };
    let regression = Regression { subject, description: "5 %\n::stop</pre> ##[error]".to_owned() };
    Morning { regressions: vec![regression; count], ..Morning::new(String::new(), None) }
}

#[test]
fn text_is_neither_a_command_nor_markup() {
    let morning = with_regressions(1);
    let expected =
        r"::error title=No longer reached%2C or slower::store: 5 %25\n::stop</pre> ##\[error]";
    assert_eq!(morning.annotations(""), [expected]);
    assert_eq!(morning.job_summary("").matches("</pre>").count(), 1);
}

#[test]
#[ignore = "slow"]
fn a_long_report_stays_within_the_limits() {
    assert!(with_regressions(10).annotations("")[9].contains("store"));
    let morning = with_regressions(40_000);
    assert_eq!(
        morning.annotations("")[9..],
        ["::error title=More::and 39991 more in the summary of this job"]
    );
    assert!(morning.job_summary("").len() < 1 << 20);
}
