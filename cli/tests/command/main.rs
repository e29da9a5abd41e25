//! Tests of the command. Most run it as a function, with the scenario of the example `counter`.

mod bisect;
mod campaign;
mod compare;
#[path = "../../examples/counter/scenario.rs"]
mod counter;
mod errors;
mod exhaust;
mod fatal;
mod golden;
mod history;
mod hostile;
mod interrupts;
mod junit;
mod logs;
mod new;
mod process;
mod prove;
mod repair;
mod shapes;
mod story;
mod terminal;
mod transactions;

use std::ffi::OsString;
use std::path::Path;

use stormglass_campaign::Registry;
use stormglass_cli::{Interrupt, Terminal};

static NEVER: Interrupt = Interrupt::new();

/// Result of a command.
#[derive(Debug)]
struct Ran {
    code: u8,
    out: String,
    errors: String,
}

/// Runs `stormglass ARGUMENTS`.
fn run<A: Into<OsString> + Clone>(arguments: &[A]) -> Ran {
    run_until(&NEVER, arguments)
}

fn run_until<A: Into<OsString> + Clone>(interrupt: &'static Interrupt, arguments: &[A]) -> Ran {
    run_on(false, interrupt, arguments)
}

fn run_on<A: Into<OsString> + Clone>(
    colours: bool,
    interrupt: &'static Interrupt,
    arguments: &[A],
) -> Ran {
    run_with(&counter::registry(), colours, interrupt, arguments)
}

fn run_with<A: Into<OsString> + Clone>(
    registry: &Registry,
    colours: bool,
    interrupt: &'static Interrupt,
    arguments: &[A],
) -> Ran {
    run_in(registry, colours, None, interrupt, arguments)
}

/// Runs a command in a terminal of 70 columns.
fn run_in_terminal(arguments: &[&str]) -> Ran {
    run_in(&counter::registry(), false, Some(70), &NEVER, arguments)
}

fn run_in<A: Into<OsString> + Clone>(
    registry: &Registry,
    colours: bool,
    width: Option<usize>,
    interrupt: &'static Interrupt,
    arguments: &[A],
) -> Ran {
    let (mut out, mut errors) = (Vec::new(), Vec::new());
    let terminal =
        Terminal { out: &mut out, errors: &mut errors, colours, progress: false, interrupt };
    let arguments = arguments.iter().cloned().map(Into::into);
    let arguments = std::iter::once("stormglass".into()).chain(arguments);
    let code = stormglass_cli::run_at_width(registry, arguments, terminal, width);
    let text = |bytes| String::from_utf8(bytes).expect("the command writes text");
    Ran { code, out: text(out), errors: text(errors) }
}

/// Converts a path to an argument.
fn text(path: &Path) -> &str {
    path.to_str().expect("paths of tests are UTF-8")
}
