//! The real computer keeps nothing of a node.

use std::io::{BufRead, BufReader, Read};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

use stormglass_host::End;
use stormglass_kernel::files::Layout;

use crate::node::{finish, output, shell, start};

/// Three processes that wait: one that was started, a copy of it, and one that has executed a program.
const THREE: &str = "sleep 1000 | read line";

/// The real children of the calling thread, including zombies.
pub fn children() -> Vec<String> {
    let list = std::fs::read_to_string("/proc/thread-self/children").unwrap();
    list.split_whitespace().map(str::to_owned).collect()
}

pub fn field(process: &str, name: &str) -> Option<String> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    status.lines().find_map(|line| Some(line.strip_prefix(name)?.trim().to_owned()))
}

/// Runs one test of this program in another process.
fn test_command(program: &Path, test: &str) -> Command {
    let mut command = Command::new(program);
    command
        .args(["--exact", &format!("real_processes::{test}"), "--nocapture"])
        .env("AS_CHILD", "1");
    command
}

pub fn is_child() -> bool {
    std::env::var_os("AS_CHILD").is_some()
}

#[test]
fn processes_share_one_core_and_end_with_the_node() {
    let cores = |process| field(process, "Cpus_allowed_list:").unwrap();
    let before = cores("thread-self");
    let mut processes = shell(THREE);
    processes.run().unwrap();
    let (stubs, core) = (children(), cores("thread-self"));
    assert_eq!(stubs.len(), 3);
    assert!(core.parse::<u32>().is_ok() && stubs.iter().all(|stub| cores(stub) == core));
    // Ctrl-C reaches the group of the simulator.
    assert!(stubs.iter().all(|stub| field(stub, "NSpgid:") != field("self", "NSpgid:")));
    drop(processes);
    assert_eq!((children(), cores("thread-self")), (vec![], before));
}

#[test]
fn a_process_that_has_ended_is_reaped_at_once() {
    let mut processes = shell("for round in 1 2 3; do /bin/true; (true); done; exec sleep 1000");
    processes.run().unwrap();
    assert_eq!(children().len(), 1);
}

#[test]
fn processes_die_with_a_killed_simulator() {
    if is_child() {
        let mut processes = shell(THREE);
        processes.run().unwrap();
        eprintln!("{}", children().join(" "));
        return std::io::stdin().read_exact(&mut [0]).unwrap();
    }
    let mut command =
        test_command(&std::env::current_exe().unwrap(), "processes_die_with_a_killed_simulator");
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut simulator = command.spawn().unwrap();
    let stubs = BufReader::new(simulator.stderr.take().unwrap()).lines().next().unwrap().unwrap();
    let lives = |stub| field(stub, "State:").is_some_and(|state| !state.starts_with(['Z', 'X']));
    assert_eq!(stubs.split(' ').filter(|stub| lives(stub)).count(), 3, "{stubs}");
    simulator.kill().unwrap();
    simulator.wait().unwrap();
    let mut looks = (0..6000).map(|_| {
        std::thread::park_timeout(std::time::Duration::from_millis(10));
        stubs.split(' ').any(lives)
    });
    assert!(looks.any(|any_lives| !any_lives), "{stubs} live on");
}

#[test]
fn the_death_of_a_stub_is_noticed() {
    let mut processes = shell("exec sleep 1");
    processes.run().unwrap();
    let kill = format!("kill -9 {}", children().join(" "));
    assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    let (End::Host(error), _) = finish(&mut processes) else {
        panic!("the program has no part in it")
    };
    assert!(error.to_string().contains("has died (signal: 9"), "{error}");
}

#[test]
fn calls_do_not_reach_the_real_kernel() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("kept"), "real").unwrap();
    let mut bystander = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
    let (path, id) = (folder.path().display(), bystander.id());
    let script = format!("cd {path}; cat kept; rm -f kept; touch new; kill -9 {id}; true");
    let layout = Layout::system().visible(folder.path());
    let (_, printed) = finish(&mut start(&layout, 0, &["/bin/sh", "-c", &script]).unwrap());
    assert!(printed.starts_with("real"), "{printed}");
    let names = folder.path().read_dir().unwrap().map(|entry| entry.unwrap().file_name());
    assert_eq!(Vec::from_iter(names), ["kept"]);
    assert!(bystander.wait().unwrap().success());
}

#[test]
fn an_ordinary_user_can_run_executables() {
    if is_child() || Path::new("/proc/self").metadata().unwrap().uid() != 0 {
        return assert_eq!(output(shell("echo one | cat; id -u")), "one\n1000\n");
    }
    let folder = tempfile::tempdir().unwrap();
    std::fs::set_permissions(folder.path(), PermissionsExt::from_mode(0o755)).unwrap();
    let copy = folder.path().join("tests");
    // A child of another test could inherit an open file of this process, and keep it busy.
    let mut install = Command::new("install");
    assert!(install.arg(std::env::current_exe().unwrap()).arg(&copy).status().unwrap().success());
    let mut command = test_command(&copy, "an_ordinary_user_can_run_executables");
    let result = command.uid(65534).gid(65534).current_dir(&folder).output().unwrap();
    assert!(String::from_utf8_lossy(&result.stdout).contains("1 passed"), "{result:?}");
}
