//! Runs an example of the package under test. The tests of replica and workflow use it, too.

mod path;

use std::process::Output;

/// The name of an example, which cargo builds with the tests.
pub struct Example(pub &'static str);

impl Example {
    /// The output of a run that must succeed.
    pub fn lines(&self, arguments: &[&str]) -> Vec<String> {
        let output = self.run(arguments);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{}: {errors}", output.status);
        String::from_utf8_lossy(&output.stdout).lines().map(String::from).collect()
    }

    /// The message of a run that must fail.
    pub fn error(&self, arguments: &[&str]) -> String {
        let output = self.run(arguments);
        assert_eq!(output.status.code(), Some(1));
        String::from_utf8_lossy(&output.stderr).trim_end().to_owned()
    }

    fn run(&self, arguments: &[&str]) -> Output {
        path::command(self.0, arguments).output().expect("the example runs")
    }
}
