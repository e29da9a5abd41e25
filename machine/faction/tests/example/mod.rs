//! Runs an example of the package under test. The tests of replica and workflow use it, too.

use std::process::{Command, Output};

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
        let (package, name) = (env!("CARGO_PKG_NAME"), self.0);
        let test = std::env::current_exe().expect("a test is a program");
        let build = test.ancestors().find(|it| it.join("examples").is_dir());
        let build = build.expect("Cargo has a folder for examples");
        let program = build.join("examples").join(name);
        let program = program.with_extension(std::env::consts::EXE_EXTENSION);
        assert!(program.exists(), "first: cargo build -p {package} --example {name}");
        Command::new(program).args(arguments).output().expect("the example runs")
    }
}
