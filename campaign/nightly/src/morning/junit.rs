//! The morning report for CI servers: a suite for each scenario, and a case for each failure.

use stormglass_campaign::internal::LogCommands;
use stormglass_campaign::internal::junit::{Case, Status, Suite, xml};

use super::{Morning, Searched};

impl Morning {
    /// The report in JUnit's XML. Known failures are skipped cases, and those that are gone have passed.
    pub fn junit(&self, program: &str) -> String {
        self.junit_with(&LogCommands::of(program), &[])
    }

    /// That report with properties, which are names with values.
    #[doc(hidden)]
    pub fn junit_with(&self, commands: &LogCommands, properties: &[(String, String)]) -> String {
        let cases = vec![check("is valid", self.invalidity())];
        let mut suites = vec![Suite { name: "night".to_owned(), cases }];
        suites.extend(self.searched.iter().map(|searched| self.suite(searched, commands)));
        xml(&suites, properties)
    }

    fn suite(&self, searched: &Searched, commands: &LogCommands) -> Suite {
        let regressions = self.regressions.iter().filter(|it| it.subject == searched.subject);
        let mut cases = vec![
            check("all seeds were run", searched.gap()),
            check("coverage and recovery", regressions.map(|it| it.description.clone())),
        ];
        for failure in self.failures.iter().filter(|it| it.subject == searched.subject) {
            let status = match failure.status {
                status if status.is_worse() => Status::Failed,
                status if status.is_absent() => Status::Passed,
                _ => Status::Skipped,
            };
            let (name, lines) = (failure.signature.clone(), failure.entry(commands).details());
            cases.push(Case { name, status, lines, ..Case::default() });
        }
        Suite { name: searched.subject.to_string(), cases }
    }
}

/// A case that fails if there are problems.
fn check(name: &str, problems: impl IntoIterator<Item = String>) -> Case {
    let lines = Vec::from_iter(problems);
    let status = if lines.is_empty() { Status::Passed } else { Status::Failed };
    Case { name: name.to_owned(), status, lines, ..Case::default() }
}
