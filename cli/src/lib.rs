//! The `stormglass` command as a library. A program with scenarios of its own gets the same command
//! in three lines:
//!
//! ```no_run
//! use std::process::ExitCode;
//! use stormglass_campaign::Registry;
//!
//! fn main() -> ExitCode {
//!     let registry = Registry::new(); // .with("my-scenario", "what it is about", MyScenario::new)
//!     stormglass_cli::main(&registry)
//! }
//! ```
//!
//! # Invariants of this crate
//!
//! * With `--json`, standard output gets a single JSON object, or nothing if there is an error.
//! * An error is one line on standard error that says what to do, with exit code 2, or 125 with
//!   `--bisect`. Indented lines may follow, such as a node's last output.
//! * Text from files cannot steer the terminal: control characters are escaped.
//! * If the command chooses the name of a file, it replaces no other file. If the user names a
//!   file, it replaces only a file of the same kind.
//! * A command continues its work after the reader of its standard output has closed the pipe.
//! * Commands reach scenarios through the [`Registry`] only. The exception is `prove` (feature
//!   `scenarios`), which builds clusters of the fabric. If a command names manifests, their
//!   scenarios replace the registry (feature `manifests`).
//! * The commands in a log's manifest run only with `--trust-log`, or if `test` has generated
//!   that very manifest for this user and folder.

#![forbid(unsafe_code)]

mod arguments;
mod commands;
mod exit;
mod form;
mod interrupt;
mod log;
mod manifests;
#[cfg(target_os = "linux")]
mod orphans;
mod pattern;
mod platform;
mod problem;
mod project;
mod replaced;
mod screen;
mod session;
mod signals;

use std::ffi::OsString;
use std::io::{BufWriter, IsTerminal, Write};
use std::path::Path;
use std::process::ExitCode;

use stormglass_campaign::internal::cancel::unless_abandoned;
use stormglass_campaign::internal::phase;
use stormglass_campaign::{Registry, quoted};

use crate::arguments::Arguments;
use crate::exit::Exit;
use crate::manifests::Manifests;
use crate::problem::Problem;
use crate::screen::Screen;
use crate::session::Session;

pub use crate::interrupt::Interrupt;

static INTERRUPT: Interrupt = Interrupt::new();

/// Runs the command with the arguments of this process and these scenarios. Returns the exit code
/// for `fn main`.
pub fn main(registry: &Registry) -> ExitCode {
    #[cfg(unix)]
    if platform::Platform::THIS.needs_container() {
        continue_in_container();
    }
    if stormglass_campaign::is_worker() {
        // Ctrl-C reaches the worker, too, but the parent still waits for its answers.
        INTERRUPT.heed();
    } else {
        // Workers find the images of their parent in the cache.
        manifests::allow_pulls();
        phase::enable();
        manifests::show_preparations();
    }
    signals::listen(&INTERRUPT);
    #[cfg(unix)]
    signals::follow_parent();
    let manifests = stormglass_campaign::is_worker().then(manifests_of_parent).flatten();
    if stormglass_campaign::serve(manifests.as_ref().map_or(registry, |read| &read.registry)) {
        return ExitCode::SUCCESS;
    }
    let out = std::io::stdout();
    let colours = out.is_terminal() && has_colours(|name| std::env::var_os(name));
    let terminal = Terminal {
        out: &mut BufWriter::new(out.lock()),
        errors: &mut std::io::stderr(),
        colours,
        progress: true,
        interrupt: &INTERRUPT,
    };
    let run = || run_at_width(registry, std::env::args_os(), terminal, width());
    // The command `worker` and `--watch` may run for weeks, and would collect zombies.
    #[cfg(target_os = "linux")]
    if std::env::args_os().nth(1).is_none_or(|command| command != "worker")
        && std::env::args_os().all(|it| it != "--watch")
    {
        return signals::exit(&INTERRUPT, orphans::reaped_after(run));
    }
    let code = run();
    signals::exit(&INTERRUPT, code)
}

/// Replaces this process by a container if the command runs executables. Otherwise, or without a shell, it returns.
#[cfg(unix)]
fn continue_in_container() {
    use std::os::unix::process::CommandExt as _;

    use crate::arguments::Command::{Accept, Campaign, Exec, Files, Images, Test};

    let arguments = Vec::from_iter(std::env::args_os());
    let Ok(Arguments { command, .. }) = Arguments::read(&arguments) else { return };
    // Such a build refuses each manifest.
    if matches!(command, Accept(_) | Exec(_) | Files(_) | Images(_) | Test(_))
        || matches!(&command, Campaign(it) if it.watch)
        || Manifests::of(&command).is_err()
    {
        let _ = platform::in_container(&arguments[1..]).exec();
    }
}

/// The manifests of a worker process, which has the arguments of its parent.
fn manifests_of_parent() -> Option<Manifests> {
    let Arguments { command, .. } = Arguments::read(&Vec::from_iter(std::env::args_os())).ok()?;
    Manifests::of(&command).ok()?
}

/// True if a terminal with these variables has colours, and the user wants them.
fn has_colours(variable: impl Fn(&str) -> Option<OsString>) -> bool {
    let unwanted = variable("NO_COLOR").is_some_and(|value| !value.is_empty());
    !unwanted && variable("TERM").is_none_or(|terminal| terminal != "dumb")
}

/// Narrower terminals wrap the lines of stories.
const NARROWEST: usize = 60;

/// Width of standard output, if it is a terminal.
fn width() -> Option<usize> {
    let (terminal_size::Width(width), _) = terminal_size::terminal_size_of(std::io::stdout())?;
    Some(NARROWEST.max(width.into()))
}

/// Output and control of a command.
pub struct Terminal<'t> {
    /// Standard output: results.
    pub out: &'t mut dyn Write,
    /// Standard error: error messages.
    pub errors: &'t mut dyn Write,
    /// Colours in the results.
    pub colours: bool,
    /// Progress of long commands, on the standard error of the process.
    pub progress: bool,
    /// Ends long commands early.
    pub interrupt: &'static Interrupt,
}

/// Runs the command with these arguments, of which the first is the name of the program. Returns
/// the exit code.
pub fn run(
    registry: &Registry,
    arguments: impl IntoIterator<Item = OsString>,
    terminal: Terminal<'_>,
) -> u8 {
    run_at_width(registry, arguments, terminal, None)
}

/// Like [`run`], with stories of this width.
#[doc(hidden)]
pub fn run_at_width(
    registry: &Registry,
    arguments: impl IntoIterator<Item = OsString>,
    terminal: Terminal<'_>,
    width: Option<usize>,
) -> u8 {
    let arguments: Vec<_> = arguments.into_iter().collect();
    let Terminal { out, errors, colours, progress, interrupt } = terminal;
    let mut screen = Screen::new(out, colours);
    let exit = match Arguments::read(&arguments) {
        Err(help) if !help.use_stderr() => {
            // Examples begin with the name of this program, so that they can be pasted.
            let (help, program) = (help.render().to_string(), program(arguments.first()));
            screen.text(help.replace("  stormglass ", &format!("  {program} ")));
            Ok(Exit::Fine)
        }
        Err(misuse) => Err(Problem::from(misuse)),
        Ok(Arguments { command, json }) => {
            let (program, line) = (program(arguments.first()), &arguments[1..]);
            let limit = interrupt.limit(commands::time_limit(&command));
            let (scope, too_late) = (limit.scope(), |end| {
                Problem::new(format!("--for: the time was over before {end}; give it more time"))
            });
            let prepared = scope.run(|| Manifests::of(&command));
            let (manifests, problem) =
                match prepared.unwrap_or_else(|| Err(too_late("the nodes were prepared"))) {
                    Ok(manifests) => (manifests.map(|read| &*Box::leak(Box::new(read))), None),
                    Err(problem) => (None, Some(problem)),
                };
            let registry = manifests.map_or(registry, |read| &read.registry);
            let mut session = Session {
                registry,
                manifests,
                program,
                line,
                screen,
                json,
                width,
                progress,
                interrupt,
                limit,
            };
            let exit = scope.run(|| match problem {
                None => unless_abandoned(|| commands::execute(&mut session, command))
                    .unwrap_or(Ok(Exit::Misuse)),
                Some(problem) => {
                    commands::calls::of_failed_start(&mut session, &command).and(Err(problem))
                }
            });
            screen = session.screen;
            match exit {
                Some(exit) => exit,
                None if interrupt.is_raised() => {
                    let _ = writeln!(errors, "interrupted before the first result");
                    Ok(Exit::Interrupted)
                }
                None => Err(too_late("the first result")),
            }
        }
    };
    phase::end();
    let exit = exit.and_then(|exit| screen.finish().map(|()| exit));
    match exit {
        Ok(exit) => exit.code(),
        Err(problem) => {
            // If this fails, there is no other place to report it.
            let _ = writeln!(errors, "{problem}");
            let bisect = arguments.iter().any(|argument| argument == "--bisect");
            if bisect { Exit::CannotTell.code() } else { Exit::Misuse.code() }
        }
    }
}

/// The program as it was started, by name or by path, for lines to paste.
fn program(argument: Option<&OsString>) -> String {
    let Some(argument) = argument else { return NAME.to_owned() };
    let path = Path::new(argument);
    let shown = match path.components().count() {
        1 => path.file_stem().unwrap_or(argument).to_string_lossy(),
        _ => argument.to_string_lossy(),
    };
    quoted(Path::new(&*shown))
}

/// Name of the command in documents.
pub(crate) const NAME: &str = "stormglass";

/// Private parts that the tests need. Unit tests would compile the library a second time.
#[doc(hidden)]
pub mod tested {
    use std::ffi::OsString;

    use crate::commands::new::{check_name, origin::Origin};

    pub fn program(argument: Option<&str>) -> String {
        crate::program(argument.map(OsString::from).as_ref())
    }

    pub fn has_colours(name: &str, value: &str) -> bool {
        crate::has_colours(|wanted| (wanted == name).then(|| value.into()))
    }

    /// The error of a build for another system than Linux with glibc.
    pub fn refusal(system: &'static str, processor: &'static str, arguments: &str) -> String {
        let platform = crate::platform::Platform { system, processor, has_glibc: false };
        let (reason, remedy) = platform.refusal(arguments);
        crate::Problem::with_details(reason, &remedy).to_string()
    }

    #[cfg(unix)]
    pub fn in_container(arguments: &[OsString]) -> std::process::Command {
        crate::platform::in_container(arguments)
    }

    pub fn is_package_name(name: &str) -> bool {
        check_name(name).is_ok()
    }

    pub fn installed_keys(list: &str) -> Option<String> {
        Origin::installed(list).map(|origin| origin.keys(""))
    }
}
