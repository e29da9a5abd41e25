//! The keys of the types that do not count whole.
//!
//! Each function names the fields that it leaves out, so a new field either counts or does not compile.

use std::ffi::OsString;
use std::path::PathBuf;

use stormglass_kernel::files::{FileOrder, Files};

use crate::Executable;
use crate::boot::{Boot, Common};
use crate::cache::Key;
use crate::executable::Code;
use crate::groups::Versions;
use crate::preparation::Stage;
use crate::preparation::commands::Commands;

/// The settings that each start without faults depends on.
pub(super) fn surroundings(stage: &Stage<'_>) -> Key {
    let Stage {
        nodes,
        common,
        date,
        // These name the entry, have shaped the programs, or only end a start that fails.
        scenario: _,
        knobs: _,
        mix: _,
        step_limit: _,
        inherited: _,
        // Only the rehearsal has these, and its key adds them.
        settings: _,
        least_warm_up: _,
        study: _,
    } = stage;
    let Common {
        rules,
        crash_model,
        limits,
        // These concern faults, texts for people, or functions.
        idle_timeout: _,
        longest_stall: _,
        longest_delay: _,
        has_loopback_faults: _,
        divides_small_writes: _,
        damaged: _,
        classifiers: _,
        shows_calls: _,
        workers: _,
        // These only remember real files.
        loaded: _,
        tables: _,
    } = common;
    Key::of((nodes, date, rules, crash_model, limits))
}

/// A node with its programs in all versions.
pub(super) fn node((node, programs): &Versions) -> Key {
    Key::of((node, Vec::from_iter(programs.iter().map(program))))
}

/// Adds the leading slashes of its paths, which their `Hash` drops.
fn program(program: &Executable) -> Key {
    let mounts = program.mounts.iter().flat_map(|(path, real)| [path, real]);
    let paths = mounts.chain(program.files.keys()).chain(&program.installed).chain(&program.root);
    let paths = paths.map(PathBuf::as_path).chain(program.disks.paths());
    Key::of((program, Vec::from_iter(paths.map(|it| it.is_absolute()))))
}

/// The parts of a start that depend on the files of the node and of this computer.
pub(super) fn boot(boot: Boot) -> Key {
    let Boot {
        launch,
        inner_commands,
        layout,
        rewritten,
        prepared_reports,
        // These follow from the programs, their names and their surroundings.
        node: _,
        nodes: _,
        names: _,
        common: _,
        is_spare: _,
        is_directed: _,
        is_recreated: _,
        stop_signal: _,
        ports: _,
        is_command: _,
        times_work: _,
        startup: _,
        // Only runs set these.
        families: _,
        warm_up: _,
        stops: _,
        preemption: _,
    } = boot;
    // The order also follows the files that no node reads.
    let layout = layout.ordered(&FileOrder::default());
    Key::of((launch, inner_commands, layout, rewritten, prepared_reports))
}

/// The commands of a node, with the files that they are given.
pub(super) fn commands(commands: &Commands<'_>, given: &Files) -> Key {
    let Commands { node, program: whole, date, limits, common: _ } = *commands;
    // A command that an earlier one creates is not found yet.
    let launch = |command: &Vec<OsString>| whole.launch_command(command, node, given).ok();
    let launches = Vec::from_iter(whole.commands.iter().map(launch));
    let hashed = |(path, _): (Vec<u8>, _)| (given.load((&path).into()).ok().map(Key::of), path);
    let files = Vec::from_iter(given.all().into_iter().map(hashed));
    let real = (whole.installations().map(|it| it.stamp()), std::env::current_dir().ok());
    let limits = (limits, commands.rules().allows_unsimulated_calls);
    Key::of((node, date, limits, program(&seen_by_commands(whole)), launches, files, real))
}

/// A program without the options of its server, and without those that the key of its commands has in another form.
fn seen_by_commands(program: &Executable) -> Executable {
    let none = Executable::of(Code::None);
    Executable {
        code: none.code,
        arguments: none.arguments,
        inner_commands: none.inner_commands,
        stop_signal: none.stop_signal,
        ready_ports: none.ready_ports,
        ready_text: none.ready_text,
        startup: none.startup,
        runs_once: none.runs_once,
        restarts: none.restarts,
        python_lines: none.python_lines,
        must_end: none.must_end,
        work_takes_time: none.work_takes_time,
        rules: none.rules,
        files: none.files,
        installations: none.installations,
        // Each process of a test has other temporary folders.
        temporary: none.temporary,
        ..program.clone()
    }
}
