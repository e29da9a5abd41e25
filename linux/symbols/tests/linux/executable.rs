//! Runs a test as an executable node, for processors without functions.
//!
//! The node starts the test program again, for only the calling test. There, the test's earlier nodes do not run: their
//! observations come from a file.

use std::cell::RefCell;
use std::io::{Read as _, Write as _};
use std::sync::LazyLock;
use std::{env, fs, io};

use stormglass_host::{End, Processes};
use stormglass_kernel::files::{Layout, O_RDONLY};
use stormglass_kernel::{Kernel, Launch};
use stormglass_machine::Time;

use super::harness::{DATE, Node, Seen, observe, run};

/// Set in the node.
const INSIDE: &str = "STORMGLASS_TEST_IS_NODE";
/// The node's folder with the observations of earlier nodes, and its file for its own.
const EARLIER: &str = "/earlier";
const RESULT: &str = "/tmp/.seen";
const FOLDER: &str = "/tmp/.test";

thread_local! {
    /// The observations of the nodes of the calling test.
    static OBSERVED: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// True if `STORMGLASS_TEST_EXECUTABLES` asks for executables in place of functions.
#[cfg(target_arch = "x86_64")]
pub(super) fn is_wanted() -> bool {
    env::var_os("STORMGLASS_TEST_EXECUTABLES").is_some() || is_inside()
}

/// Drops the observations of the last node, since each later node of a long series reads all that is kept.
pub(super) fn forget_last_node() {
    OBSERVED.with_borrow_mut(|all| all.last_mut().map(String::clear));
}

/// True in the test program that a node runs.
pub(super) fn is_inside() -> bool {
    env::var_os(INSIDE).is_some()
}

/// The observations of a test as an executable. The last line tells how it has ended.
pub(super) fn as_executable(test: impl Fn(&Seen)) -> String {
    static KEPT: LazyLock<Vec<String>> = LazyLock::new(|| {
        let all = fs::read_to_string(format!("{EARLIER}/all")).unwrap();
        all.split_terminator('\0').map(str::to_owned).collect()
    });
    let seen = match is_inside() {
        true => {
            KEPT.get(OBSERVED.with_borrow(Vec::len)).cloned().unwrap_or_else(|| run_inside(test))
        }
        false => start_again(),
    };
    OBSERVED.with_borrow_mut(|all| all.push(seen.clone()));
    seen
}

fn start_again() -> String {
    let (earlier, program) = (tempfile::tempdir().unwrap(), env::current_exe().unwrap());
    let all: String =
        OBSERVED.with_borrow(|all| all.iter().flat_map(|seen| [seen.as_str(), "\0"]).collect());
    fs::write(earlier.path().join("all"), all).unwrap();
    let (path, test) = (program.to_str().unwrap(), std::thread::current());
    let mut launch = Launch::default();
    launch.executable = path.into();
    launch.arguments =
        [path, test.name().unwrap(), "--exact", "--include-ignored"].map(Vec::from).into();
    launch.environment = vec![format!("{INSIDE}=1").into()];
    launch.working_folder = b"/tmp".to_vec();
    let folder = program.parent().unwrap();
    let layout =
        Layout::system().mount(folder.to_str().unwrap(), folder).mount(EARLIER, earlier.path());
    let kernel = crate::kernel(0, 1).with_files(layout.files()).with_launch(launch);
    let mut kernel = kernel.with_low_descriptors();
    kernel.begin_step(Time::ZERO, Time::ZERO + DATE);
    run(Processes::start(kernel).unwrap(), || false) + "\n"
}

impl Node for Processes {
    fn kernel(&mut self) -> &mut Kernel {
        Processes::kernel(self)
    }

    fn run(&mut self) -> Result<(), String> {
        Processes::run(self).map_err(|end| match end {
            End::Exited(0) => {
                let mut files = self.copy_files();
                let file = files.open(RESULT.as_bytes().into(), O_RDONLY, 0).unwrap();
                let mut seen = vec![0; files.fstat(file).unwrap().length as usize];
                assert_eq!(files.pread(file, &mut seen, 0), Ok(seen.len()));
                String::from_utf8(seen).unwrap().trim_end_matches('\n').to_owned()
            }
            End::Refused { call, .. } => format!("Escaped {{ call: {call:?} }}"),
            other => format!("{other:?}: {}", self.kernel().take_printed()),
        })
    }
}

/// Runs the test in a child, where it is the only thread, as on Linux. Then ends the node.
fn run_inside(test: impl Fn(&Seen)) -> ! {
    let (mut from, mut to) = io::pipe().unwrap();
    let (mut text, mut status) = (String::new(), 0);
    unsafe {
        let child = libc::fork();
        if child == 0 {
            drop(from);
            libc::setsid();
            // The test program may lie in `/tmp`, and a test begins in an empty folder.
            fs::create_dir(FOLDER).and_then(|()| env::set_current_dir(FOLDER)).unwrap();
            let seen = Seen::default();
            observe(&test, &seen);
            to.write_all(seen.text().as_bytes()).unwrap();
            libc::_exit(0);
        }
        drop(to);
        from.read_to_string(&mut text).unwrap();
        assert_eq!(libc::waitpid(child, &raw mut status, 0), child);
        if text.is_empty() {
            let signal = libc::WIFSIGNALED(status).then(|| 128 + libc::WTERMSIG(status));
            text = format!("Exited({})", signal.unwrap_or(libc::WEXITSTATUS(status)));
        }
        fs::write(RESULT, text).unwrap();
        libc::_exit(0)
    }
}
