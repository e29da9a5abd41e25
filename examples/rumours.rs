//! The command `stormglass` for the scenario of the first test.

#[path = "../tests/rumours.rs"]
mod test;

fn main() -> std::process::ExitCode {
    let registry = stormglass::campaigns::Registry::new();
    stormglass::cli::main(&registry.with("rumours", "nodes agree on a number", test::rumours))
}
