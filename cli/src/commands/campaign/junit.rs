//! JUnit reports, which CI servers read: one test case per campaign.

use std::fmt::Write as _;

use stormglass_campaign::{Report, title};

use crate::replaced::XML;

/// The report of these campaigns, and of those that were not begun.
pub(super) fn report(reports: &[Report], unbegun: &[String], program: &str) -> String {
    let failed = reports.iter().filter(|report| !report.passed).count();
    let seconds: f64 = reports.iter().map(|report| report.elapsed_s).sum();
    let (tests, skipped) = (reports.len() + unbegun.len(), unbegun.len());
    let counts = format!(r#"tests="{tests}" failures="{failed}" errors="0" skipped="{skipped}""#);
    let mut xml = format!(
        "{XML} version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <testsuites {counts} time=\"{seconds:.3}\">\n\
         <testsuite name=\"stormglass\" {counts} time=\"{seconds:.3}\">\n"
    );
    for report in reports {
        let name = title(&report.scenario, report.planted.as_deref());
        let _ = write!(
            xml,
            r#"<testcase classname="stormglass" name="{}" time="{:.3}""#,
            escaped(&name),
            report.elapsed_s
        );
        if report.passed {
            xml.push_str("/>\n");
            continue;
        }
        let mut text = report.verdict().to_string();
        let verdict = text.trim_end().to_owned();
        let message = report.failures.first().map_or(&verdict, |found| &found.signature);
        let failures = report.failures.iter();
        text.extend(failures.map(|found| report.failure(found, program).to_string()));
        text.extend(report.missed().map(|name| format!("  NEVER SEEN: {name}\n")));
        let (message, text) = (escaped(message), escaped(&text));
        let _ = writeln!(xml, ">\n<failure message=\"{message}\">{text}</failure>\n</testcase>");
    }
    for title in unbegun {
        let name = escaped(title);
        let _ = writeln!(
            xml,
            "<testcase classname=\"stormglass\" name=\"{name}\"><skipped/></testcase>"
        );
    }
    xml.push_str("</testsuite>\n</testsuites>\n");
    xml
}

/// Text as the content of an element or of an attribute. XML has no way to write control
/// characters.
fn escaped(text: &str) -> String {
    text.split('\n').map(stormglass_replay::escaped).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_cannot_end_its_element_or_attribute() {
        assert_eq!(
            escaped("a \"b\" </failure>\n&\u{1b}[31m\u{ffff}"),
            "a &quot;b&quot; &lt;/failure&gt;\n&amp;\\u{1b}[31m\u{fffd}"
        );
    }
}
