//! Starts gdb on the run of a log, stopped at one of its steps.
//!
//! A worker makes the run at full speed. At the step it writes the commands for gdb, and waits until gdb removes
//! them. Meanwhile its parent becomes gdb: many systems let a debugger attach only to its descendants.

use std::convert::Infallible;
use std::fmt::Write as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io, thread};

use serde::{Deserialize, Serialize};
use stormglass_replay::internal::shown_line;
use stormglass_replay::{RawLog, shown};
use stormglass_simulator::internal::Breakpoint;
use stormglass_simulator::internal::execution::Spec;

use super::launch::{Launch, Task};
use super::protocol::Encoded;
use super::traced::replay_log;
use crate::progress::say_now;
use crate::tested::Tested;
use crate::words::quoted;

/// The files in the folder that both processes know.
const ORDER: &str = "order.json";
const COMMANDS: &str = "commands.gdb";

const POLL_EVERY: Duration = Duration::from_millis(20);

#[derive(Serialize, Deserialize)]
struct Order {
    run: Encoded,
    /// Number of the step among those of machines.
    input: u64,
    /// Id of the process that becomes gdb.
    parent: u32,
}

/// Replaces this command by gdb, stopped at a step of a log's run, or else at the decisive one. `arguments` are for gdb.
///
/// # Errors
///
/// If gdb is missing, the log makes no sense, or its run has no such step.
pub fn debug_log(
    scenario: Tested<'_>,
    log: &RawLog,
    step: Option<usize>,
    arguments: &[String],
) -> Result<Infallible, String> {
    debug(scenario, log, step, arguments, Launch::of_command())
}

/// [`debug_log`] for a command or a test.
pub(crate) fn debug(
    scenario: Tested<'_>,
    log: &RawLog,
    step: Option<usize>,
    arguments: &[String],
    launch: Option<&Launch>,
) -> Result<Infallible, String> {
    check_gdb()?;
    let (world, path) = (&*scenario.scenario().world(false), log.path());
    let replayed =
        world.read(log).and_then(|read| replay_log(scenario, world, path, &read, launch));
    let run = replayed.map_err(|error| error.to_string())?.comparison;
    let about = |problem: String| format!("{}: {problem}", path.display());
    let (input, words) = run.timeline.step_to_debug(step).map_err(about)?;
    let launch =
        launch.ok_or("a debugger needs a worker process; call check on the test's own thread")?;
    let order = Order {
        run: Encoded::new(world, run.seed, &run.deviations),
        input,
        parent: std::process::id(),
    };
    let folder = tempfile::tempdir()
        .map_err(|error| format!("no temporary folder can be created: {error}"))?;
    argument(folder.path())
        .ok_or("gdb cannot name the temporary folder; set TMPDIR to a plain path")?;
    let task = Task { debugged: Some(folder.path().to_owned()), ..Task::of(scenario, false) };
    let mut worker = start(launch, &task, &order, &folder.path().join(ORDER))
        .map_err(|error| format!("no process can be started for the run: {error}"))?;
    let commands = folder.path().join(COMMANDS);
    while !commands.exists() {
        if !matches!(worker.try_wait(), Ok(None)) {
            return Err(about(format!(
                "no code of the node runs in {}; name another step",
                shown(&words)
            )));
        }
        thread::park_timeout(POLL_EVERY);
    }
    // gdb replaces this process, so captured output would be lost.
    say_now(&shown_line(&format!("{}: gdb stops in {words}", scenario.name())));
    let error = become_gdb(Command::new("gdb").arg("-q").arg("-x").arg(commands).args(arguments));
    Err(format!("gdb cannot be started: {error}"))
}

fn check_gdb() -> Result<(), String> {
    if !cfg!(target_os = "linux") {
        return Err(
            "gdb can be started only on Linux; run the replay in your own debugger".to_owned()
        );
    }
    let version = Command::new("gdb").arg("--version").output();
    version.map(drop).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => {
            "gdb is not in PATH; install it, such as by apt install gdb".to_owned()
        }
        _ => format!("gdb cannot be started: {error}"),
    })
}

fn start(launch: &Launch, task: &Task, order: &Order, file: &Path) -> io::Result<Child> {
    fs::write(file, serde_json::to_vec(order)?)?;
    let mut command = launch.command(task)?;
    // Ctrl-C is for gdb.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    command.stdin(Stdio::null()).spawn()
}

#[cfg(unix)]
fn become_gdb(gdb: &mut Command) -> io::Error {
    std::os::unix::process::CommandExt::exec(gdb)
}

#[cfg(not(unix))]
fn become_gdb(_: &mut Command) -> io::Error {
    io::ErrorKind::Unsupported.into()
}

/// Makes the run of a folder, in the worker.
pub(super) fn run(scenario: Tested<'_>, folder: &Path) {
    let order =
        fs::read(folder.join(ORDER)).ok().and_then(|json| serde_json::from_slice(&json).ok());
    let (Some(Order { run, input, parent }), Ok(())) = (order, scenario.prepare()) else { return };
    // The run may never end, and must not outlive gdb.
    thread::spawn(move || {
        while is_child_of(parent) {
            thread::park_timeout(POLL_EVERY);
        }
        std::process::exit(0);
    });
    let world = &*scenario.scenario().world(false);
    if let Some(run) = run.read(world) {
        let folder = folder.to_owned();
        let pause = move |breakpoint, after| wait_for_gdb(&folder, &breakpoint, after);
        world.runs().pause_at(&Spec::of_list(run.seed, &run.plan), input, Arc::new(pause));
    }
    // A test would report that it has failed.
    std::process::exit(0);
}

fn is_child_of(parent: u32) -> bool {
    #[cfg(unix)]
    return std::os::unix::process::parent_id() == parent;
    #[cfg(not(unix))]
    return parent == 0;
}

/// Writes the commands for gdb, and waits until it has attached.
fn wait_for_gdb(folder: &Path, breakpoint: &Breakpoint, after: Option<u64>) {
    let (file, text) = (folder.join(COMMANDS), commands(folder, breakpoint, after));
    if stormglass_replay::write_whole(&file, text.as_bytes()).is_ok() {
        while file.exists() {
            thread::park_timeout(POLL_EVERY);
        }
    }
}

/// The commands that attach gdb and run to a breakpoint. `after` is reached if that one is not.
fn commands(folder: &Path, breakpoint: &Breakpoint, after: Option<u64>) -> String {
    let Breakpoint { process, address, files } = breakpoint;
    let is_own = files.is_empty() && *process == std::process::id();
    let mut text = "set confirm off\nset pagination off\nset print thread-events off\n".to_owned();
    // The simulation handles system calls, some instructions and long computations in signals.
    text += "handle SIGSYS SIGVTALRM SIGSEGV SIGILL nostop noprint pass\n";
    if !is_own {
        text += "set auto-load libthread-db off\n";
    }
    let _ = writeln!(text, "attach {process}\nshell rm -r {}", quoted(folder));
    for (file, distance) in files {
        if let Some(file) = argument(file) {
            let _ = writeln!(text, "pipe add-symbol-file {file} -o {distance:#x} | cat >/dev/null");
        }
    }
    text += "set language c\n";
    for address in [Some(*address), after].into_iter().flatten() {
        let _ = writeln!(text, "tbreak *{address:#x}");
    }
    text += "continue\ndelete\n";
    if !is_own {
        // The simulation single-steps a thread that computes for long, with the trap flag.
        text += "pipe catch signal SIGTRAP | cat >/dev/null\ncondition $bpnum $eflags & 0x100\n\
                 commands\nsilent\nsignal SIGTRAP\nend\n";
    }
    if after.is_some() {
        // The arguments can be read after the first line. Only that of a function with lines sets `$_`.
        let _ = writeln!(
            text,
            "set $_ = 0\ninfo line *$pc\nif $pc != {address:#x}\n\
             echo The compiler has inlined the step, and it is over. Build without optimisation.\\n\n\
             else\nif $_ != 0\nnext\nend\nend"
        );
    }
    text + "set language auto\nset confirm on\nbacktrace 20\n"
}

/// A path as an argument of a command of gdb, unless it cannot be one.
fn argument(path: &Path) -> Option<String> {
    let path = path.to_str().filter(|path| !path.contains(['\n', '\r', '|']))?;
    Some(format!("\"{}\"", path.replace('\\', "\\\\").replace('"', "\\\"")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_cannot_end_its_argument() {
        assert_eq!(argument(Path::new(r#"/a "b"\c"#)).as_deref(), Some(r#""/a \"b\"\\c""#));
        assert_eq!(argument(Path::new("/a\nshell b")), None);
        assert_eq!(argument(Path::new("/a | b")), None);
    }
}
