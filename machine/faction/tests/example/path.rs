//! Finds an example of the package under test. Cargo builds it with the tests.

use std::process::Command;

/// The command that starts an example. With `cargo run`, a signal would reach Cargo instead.
pub fn command(name: &str, arguments: &[&str]) -> Command {
    let package = env!("CARGO_PKG_NAME");
    let test = std::env::current_exe().expect("a test is a program");
    let build = test.ancestors().find(|it| it.join("examples").is_dir());
    let program = build.expect("Cargo has a folder for examples").join("examples").join(name);
    let program = program.with_extension(std::env::consts::EXE_EXTENSION);
    assert!(program.exists(), "first: cargo build -p {package} --example {name}");
    let mut command = Command::new(program);
    command.args(arguments);
    command
}
