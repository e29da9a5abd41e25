//! JUnit's XML, which CI servers read: for campaigns, and for the morning report.

use stormglass_replay::escaped;

/// A test suite.
#[derive(Debug)]
pub struct Suite {
    /// Its name, which is also the class name of its cases.
    pub name: String,
    /// Its cases.
    pub cases: Vec<Case>,
}

/// A test case.
#[derive(Debug, Default)]
pub struct Case {
    /// Its name.
    pub name: String,
    /// Its result.
    pub status: Status,
    /// The reason why it has not passed. Without one, that is the first line.
    pub message: Option<String>,
    /// The details of that reason.
    pub lines: Vec<String>,
    /// The scope of its result.
    pub output: String,
    /// Real time, if it was measured.
    pub seconds: Option<f64>,
}

/// The result of a [`Case`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Status {
    /// It has passed.
    #[default]
    Passed,
    /// It has failed.
    Failed,
    /// It was not run, or its failure is known.
    Skipped,
}

/// The document with these suites. Each gets the properties, which are names with values.
pub fn xml(suites: &[Suite], properties: &[(String, String)]) -> String {
    let property = |(name, value): &(String, String)| {
        format!("<property name=\"{}\" value=\"{}\"/>\n", escaped(name), escaped(value))
    };
    let properties = match String::from_iter(properties.iter().map(property)) {
        none if none.is_empty() => none,
        all => format!("<properties>\n{all}</properties>\n"),
    };
    let totals = totals(suites.iter().flat_map(|suite| &suite.cases));
    let suites: String = suites.iter().map(|suite| suite.xml(&properties)).collect();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites {totals}>\n{suites}</testsuites>\n"
    )
}

impl Suite {
    fn xml(&self, properties: &str) -> String {
        let (name, totals) = (escaped(&self.name), totals(self.cases.iter()));
        let cases: String = self.cases.iter().map(|case| case.xml(&name)).collect();
        format!("<testsuite name=\"{name}\" {totals}>\n{properties}{cases}</testsuite>\n")
    }
}

impl Case {
    fn xml(&self, suite: &str) -> String {
        let element = |tag| match self.message.as_ref().or(self.lines.first()) {
            None => format!("<{tag}/>"),
            Some(message) => {
                let text = Vec::from_iter(self.lines.iter().map(|line| escaped(line))).join("\n");
                format!("<{tag} message=\"{}\">{text}</{tag}>", escaped(message))
            }
        };
        let mut result = match self.status {
            Status::Passed => String::new(),
            Status::Failed => element("failure"),
            Status::Skipped => element("skipped"),
        };
        if !self.output.is_empty() {
            let lines = Vec::from_iter(self.output.lines().map(escaped));
            result += &format!("<system-out>{}</system-out>", lines.join("\n"));
        }
        let (name, time) = (escaped(&self.name), time(self.seconds));
        format!("<testcase classname=\"{suite}\" name=\"{name}\"{time}>{result}</testcase>\n")
    }
}

/// The attributes that sum up some cases.
fn totals<'c>(cases: impl Iterator<Item = &'c Case> + Clone) -> String {
    let count = |status| cases.clone().filter(|case| case.status == status).count();
    let (tests, failures, skipped) =
        (cases.clone().count(), count(Status::Failed), count(Status::Skipped));
    let time = time(cases.filter_map(|case| case.seconds).reduce(|sum, more| sum + more));
    format!(r#"tests="{tests}" failures="{failures}" errors="0" skipped="{skipped}"{time}"#)
}

fn time(seconds: Option<f64>) -> String {
    seconds.map(|seconds| format!(" time=\"{seconds:.3}\"")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_cannot_end_its_element_or_attribute() {
        let lines = ["a \"b\" </failure>", "&\u{1b}[31m\u{ffff}"].map(str::to_owned).to_vec();
        let case = Case { name: "<".to_owned(), status: Status::Failed, lines, ..Case::default() };
        let expected = "<testcase classname=\"s\" name=\"&lt;\">\
            <failure message=\"a &quot;b&quot; &lt;/failure&gt;\">\
            a &quot;b&quot; &lt;/failure&gt;\n&amp;\\u{1b}[31m\u{fffd}</failure></testcase>\n";
        assert_eq!(case.xml("s"), expected);
    }
}
