//! Tests of the command. Most run it as a function, with the scenario of the example `counter`.

#[allow(dead_code, unused_imports, reason = "only the definitions are needed")]
#[path = "../../src/arguments/mod.rs"]
mod arguments;
mod bisect;
mod cache;
mod campaign;
mod compare;
#[path = "../../examples/counter/scenario.rs"]
mod counter;
mod errors;
mod executor;
mod exhaust;
mod fatal;
mod findings;
mod flags;
mod flow;
mod golden;
mod history;
mod hostile;
mod interrupts;
mod junit;
mod limits;
mod logs;
mod manifests;
mod names;
mod new;
mod nights;
mod outside;
mod pasted;
mod platforms;
mod process;
mod prove;
mod readings;
mod record;
mod reference;
mod repair;
mod samples;
mod schema;
mod shapes;
mod story;
mod suites;
mod sweep;
mod terminal;
mod threads;
mod transactions;
mod watch;

use std::path::Path;
use std::process::Command;

use serde_json::Value;
use stormglass_campaign::Registry;
use stormglass_cli::{Interrupt, Terminal};

/// Result of a command.
#[derive(Debug)]
struct Ran {
    code: u8,
    out: String,
    errors: String,
}

impl Ran {
    fn new(code: u8, out: Vec<u8>, errors: Vec<u8>) -> Ran {
        let text = |bytes| String::from_utf8(bytes).expect("the command writes text");
        Ran { code, out: text(out), errors: text(errors) }
    }

    /// Runs a process to its end.
    fn of(command: &mut Command) -> Ran {
        let output = command.output().expect("the program runs");
        let code = output.status.code().unwrap_or_else(|| panic!("{output:?}"));
        Ran::new(code as u8, output.stdout, output.stderr)
    }

    /// The output of `--json`.
    #[track_caller]
    fn object(&self) -> Value {
        let object = serde_json::from_str(&self.out).ok().filter(Value::is_object);
        object.unwrap_or_else(|| panic!("the output is not one JSON object: {self:?}"))
    }

    /// Asserts exit code 2, no output, and an error of one line that contains these texts.
    #[track_caller]
    fn assert_refused(&self, texts: &[&str]) {
        assert_eq!((self.code, &*self.out, self.errors.lines().count()), (2, "", 1), "{self:?}");
        for text in texts {
            assert!(self.errors.contains(text), "{text:?} is not in {:?}", self.errors);
        }
    }
}

/// The scenarios and the terminal of a command.
#[derive(Default)]
struct Setup<'r> {
    /// By default the counter.
    registry: Option<&'r Registry>,
    colours: bool,
    width: Option<usize>,
    /// Ctrl-C comes right after the start.
    interrupted: bool,
}

impl Setup<'_> {
    fn run(&self, arguments: &[&str]) -> Ran {
        let interrupt = &*Box::leak(Box::new(Interrupt::new()));
        if self.interrupted {
            interrupt.heed();
            interrupt.raise();
        }
        let (mut out, mut errors, colours) = (Vec::new(), Vec::new(), self.colours);
        let terminal =
            Terminal { out: &mut out, errors: &mut errors, colours, progress: false, interrupt };
        let line = ["stormglass"].iter().chain(arguments).map(Into::into);
        let counter = counter::registry();
        let registry = self.registry.unwrap_or(&counter);
        let code = stormglass_cli::run_at_width(registry, line, terminal, self.width);
        Ran::new(code, out, errors)
    }
}

/// Runs `stormglass ARGUMENTS`.
fn run(arguments: &[&str]) -> Ran {
    Setup::default().run(arguments)
}

fn run_with(registry: &Registry, arguments: &[&str]) -> Ran {
    Setup { registry: Some(registry), ..Setup::default() }.run(arguments)
}

fn run_interrupted(arguments: &[&str]) -> Ran {
    Setup { interrupted: true, ..Setup::default() }.run(arguments)
}

/// Runs a command in a terminal of 70 columns.
fn run_in_terminal(arguments: &[&str]) -> Ran {
    Setup { width: Some(70), ..Setup::default() }.run(arguments)
}

/// Converts a path to an argument.
fn text(path: &Path) -> &str {
    path.to_str().expect("paths of tests are UTF-8")
}
