//! The morning report for CI servers: a suite for each scenario, and a case for each failure.

use stormglass_replay::escaped;

use super::{Morning, Searched};

/// A test case. It has passed unless it has an element.
struct Case {
    name: String,
    element: Option<&'static str>,
    lines: Vec<String>,
}

const FAILURE: Option<&str> = Some("failure");
const SKIPPED: Option<&str> = Some("skipped");

impl Case {
    /// A case that fails if there are problems.
    fn check(name: &str, problems: impl IntoIterator<Item = String>) -> Case {
        let lines = Vec::from_iter(problems);
        Case { name: name.to_owned(), element: FAILURE.filter(|_| !lines.is_empty()), lines }
    }

    fn xml(&self, suite: &str) -> String {
        let lines: Vec<_> = self.lines.iter().map(|line| escaped(line)).collect();
        let (message, text) = (lines.first().map_or("", |line| line), lines.join("\n"));
        let result = self.element.map(|tag| format!("<{tag} message=\"{message}\">{text}</{tag}>"));
        let (name, result) = (escaped(&self.name), result.unwrap_or_default());
        format!("<testcase classname=\"{suite}\" name=\"{name}\">{result}</testcase>\n")
    }
}

impl Morning {
    /// The report in JUnit's XML. Known failures are skipped cases, and those that are gone have passed.
    pub fn junit(&self, program: &str) -> String {
        let night = suite("night", &[Case::check("is valid", self.invalidity())]);
        let suites =
            self.searched.iter().map(|it| suite(&it.subject.to_string(), &self.cases(it, program)));
        let suites: String = suites.collect();
        format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n{night}{suites}</testsuites>\n"
        )
    }

    fn cases(&self, searched: &Searched, program: &str) -> Vec<Case> {
        let regressions = self.regressions.iter().filter(|it| it.subject == searched.subject);
        let mut cases = vec![
            Case::check("all seeds were run", searched.gap()),
            Case::check("coverage and recovery", regressions.map(|it| it.description.clone())),
        ];
        for failure in self.failures.iter().filter(|it| it.subject == searched.subject) {
            let element = match failure.status {
                status if status.is_worse() => FAILURE,
                status if status.is_absent() => None,
                _ => SKIPPED,
            };
            cases.push(Case {
                name: failure.signature.clone(),
                element,
                lines: failure.entry(program).details(),
            });
        }
        cases
    }
}

fn suite(name: &str, cases: &[Case]) -> String {
    let count = |element| cases.iter().filter(|case| case.element == element).count();
    let (name, tests, failures, skipped) =
        (escaped(name), cases.len(), count(FAILURE), count(SKIPPED));
    let cases: String = cases.iter().map(|case| case.xml(&name)).collect();
    format!(
        "<testsuite name=\"{name}\" tests=\"{tests}\" failures=\"{failures}\" errors=\"0\" \
         skipped=\"{skipped}\">\n{cases}</testsuite>\n"
    )
}
