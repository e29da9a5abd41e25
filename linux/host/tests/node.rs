//! Compiles the programs in `c/`, and runs them as a node.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use stormglass_host::{End, Error, Processes};
use stormglass_kernel::files::Layout;
use stormglass_kernel::{Kernel, Launch};
use stormglass_machine::{NodeId, Rng, Time};
use tempfile::TempDir;

const DATE: Duration = Duration::from_secs(1_800_000_000);

/// An executable in a temporary folder.
pub struct Compiled(TempDir);

impl Compiled {
    pub fn new(name: &str, flags: &[&str]) -> Compiled {
        let compiled = Compiled(TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap());
        let source = format!("{}/tests/c/{name}.c", env!("CARGO_MANIFEST_DIR"));
        let mut cc = Command::new("cc");
        cc.args(["-D_GNU_SOURCE", "-pthread", &source]).args(flags).arg("-o").arg(compiled.path());
        assert!(cc.status().expect("the tests need a C compiler").success());
        compiled
    }

    pub fn path(&self) -> PathBuf {
        self.folder().join("program")
    }

    pub fn folder(&self) -> &Path {
        self.0.path()
    }

    /// Starts it as `/app/program`.
    pub fn start(&self, seed: u64, arguments: &[&str]) -> Processes {
        let layout = Layout::system().mount("/app", self.folder());
        start(&layout, seed, &[&["/app/program"], arguments].concat()).unwrap()
    }
}

pub fn start(layout: &Layout, seed: u64, command: &[&str]) -> Result<Processes, Error> {
    let mut launch = Launch::default();
    launch.executable = command[0].into();
    launch.arguments = command.iter().map(|word| word.as_bytes().to_vec()).collect();
    launch.environment = vec![b"PATH=/usr/bin:/bin".to_vec()];
    launch.working_folder = b"/tmp".to_vec();
    let kernel = Kernel::new(NodeId(0), 1, Rng::new(seed, "program", 0));
    let mut kernel = kernel.with_files(layout.files()).with_launch(launch);
    kernel.begin_step(Time::ZERO, Time::ZERO + DATE);
    Processes::start(kernel)
}

/// The real path of the first `node` in the `PATH`. A distribution's own Node.js is often older.
pub fn nodejs() -> String {
    let folders = std::env::var_os("PATH").unwrap();
    let found = std::env::split_paths(&folders).find_map(|it| it.join("node").canonicalize().ok());
    found.expect("Node.js is installed").display().to_string()
}

pub fn shell(script: &str) -> Processes {
    start(&Layout::system(), 0, &["/bin/sh", "-c", script]).unwrap()
}

/// Runs a node to its end. Returns that and its output.
pub fn finish(processes: &mut Processes) -> (End, String) {
    loop {
        if let Err(end) = processes.run() {
            return (end, processes.kernel().take_printed());
        }
        step(processes);
    }
}

/// Begins the step of the next deadline.
pub fn step(processes: &mut Processes) {
    let kernel = processes.kernel();
    kernel.actions().for_each(drop);
    let Some(time) = kernel.deadline() else {
        panic!("all threads wait: {:?}\n{}", kernel.describe_threads(), kernel.take_printed());
    };
    kernel.begin_step(time, time + DATE);
}

/// The output of a node that succeeds.
#[track_caller]
pub fn output(mut processes: Processes) -> String {
    let (end, printed) = finish(&mut processes);
    assert_eq!(end, End::Exited(0), "{printed}");
    printed
}
