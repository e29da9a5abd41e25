//! Nothing that a program sees depends on the host.

use std::cell::RefCell;
use std::process::Command;
use std::rc::Rc;

use stormglass_host::internal::Sites;
use stormglass_host::{End, Processes};
use stormglass_kernel::files::Layout;
use stormglass_kernel::internal::preemption::Plan;
use stormglass_machine::Time;

use crate::libraries::all_sites;
use crate::node::{Compiled, finish, output, shell, start};

fn calls(mut processes: Processes) -> Vec<String> {
    let lines = Rc::new(RefCell::new(Vec::new()));
    let printed = lines.clone();
    processes.trace_calls(move |line| printed.borrow_mut().push(line.to_owned()));
    output(processes);
    lines.take()
}

#[test]
fn addresses_random_numbers_and_the_processor_depend_only_on_the_seed() {
    for flags in [&[][..], &["-static"]] {
        let program = Compiled::new("host", flags);
        let [first, again, other] = [1, 1, 2].map(|seed| output(program.start(seed, &[])));
        assert_eq!(first, again);
        let differing = first.lines().zip(other.lines()).filter(|(first, other)| first != other);
        assert_eq!(Vec::from_iter(differing.map(|(line, _)| &line[..6])), ["random"]);
        #[cfg(target_arch = "aarch64")]
        let fixed = [
            "failed 0, signed 400000, model 413fd0c1",
            "caches 40004, zeros 14, RNDR 0",
            "constant d53be040, frequency 1000000000",
            "1000 million ticks, time 1800000001",
        ];
        #[cfg(target_arch = "x86_64")]
        let fixed = [
            "carry 1, high bits 0, core 0",
            "Stormglass simulated processor, number 0, RDRAND 0",
            "constant a20fa20f",
            "1000 million ticks, time 1800000001",
        ];
        assert_eq!(Vec::from_iter(first.lines().skip(2)), fixed);
    }
}

#[test]
fn an_executable_in_the_files_of_the_node_behaves_like_a_real_file() {
    let program = Compiled::new("host", &[]);
    let bytes = std::fs::read(program.path()).unwrap();
    let layout = Layout::system().file("/app/program", bytes, 0o755).unwrap();
    let given = output(start(&layout, 1, &["/app/program"]).unwrap());
    assert_eq!(given, output(program.start(1, &[])));
}

#[test]
fn the_real_timer_leaves_no_trace_in_loops() {
    let program = Compiled::new("spins", &[]);
    let [first, second] = [(); 2].map(|()| output(program.start(0, &["times"])));
    assert_eq!(first, second);
    let time = |name| first.lines().find_map(|line| line.strip_prefix(name)).unwrap();
    assert_eq!(time("signal "), time("counter "), "work takes no virtual time");
}

#[test]
fn a_loop_under_a_mutex_makes_the_same_rounds_in_each_run() {
    let program = Compiled::new("mutexes", &[]);
    let [first, second] = [(); 2].map(|()| output(program.start(0, &["print the rounds"])));
    assert_eq!(first, second);
}

#[test]
fn all_calls_repeat() {
    for name in ["threads", "processes", "signals"] {
        let program = Compiled::new(name, &["-lm"]);
        assert_eq!(calls(program.start(0, &[])), calls(program.start(0, &[])), "{name}");
    }
}

#[test]
fn calls_are_shown_with_paths_data_and_errors() {
    let calls = calls(shell("echo hello >note; read word <note; cd /missing; /bin/sleep 2"));
    for expected in [
        r#"[100] write(1, "hello\n", 6) = 6"#,
        r#"[100] read(0, "h"#,
        r#"[100] openat(AT_FDCWD, "note", 0"#,
        r#""/missing""#,
        "= -1 ENOENT (no such file or folder)",
        r#"execve("/bin/sleep", ["/bin/sleep", "2"], 0x"#,
        "clock_nanosleep(0, 0, 2.000000000) <unfinished ...>",
        "[100] exit_group(0) = ?",
    ] {
        assert!(calls.iter().any(|line| line.contains(expected)), "{expected}: {calls:#?}");
    }
}

/// Plants a breakpoint at each atomic site, and at each other site of the program's own functions.
fn with_breakpoints(mut processes: Processes) -> Processes {
    let plan = Plan { breakpoints: Some(Box::new(all_sites)), ..Plan::default() };
    processes.kernel().begin_preemptions(plan.into(), &mut Default::default(), Time::MAX);
    processes
}

#[test]
#[cfg(target_arch = "aarch64")]
fn breakpoints_and_steps_keep_exclusive_loops_correct() {
    for flags in [&["-O2", "-mno-outline-atomics"][..], &["-O0"]] {
        let program = Compiled::new("aarch64", flags);
        let [first, second] = [(); 2].map(|()| output(program.start(0, &["times"])));
        assert_eq!(first, second);
        assert_eq!(output(with_breakpoints(program.start(0, &[]))), output(program.start(0, &[])));
    }
}

#[test]
fn a_copy_of_code_with_breakpoints_runs_like_its_original() {
    let program = Compiled::new("copies", &[]);
    let start = |arguments| with_breakpoints(program.start(0, arguments));
    assert_eq!(output(start(&[])), "1 28\n");
    assert_eq!(finish(&mut start(&["invalid"])).0, End::Killed(libc::SIGILL));
}

#[test]
fn a_computation_takes_the_same_time_in_each_run() {
    let program = Compiled::new("computation", &[]);
    let [first, second] = [(); 2].map(|()| output(program.start(0, &["print the time"])));
    assert_eq!(first, second);
}

#[test]
#[ignore = "slow"]
fn a_program_of_go_has_the_same_sites_without_its_symbols() {
    let folder = tempfile::tempdir().unwrap();
    let source = "package main; import \"sync\"; var lock sync.Mutex; func main() { lock.Lock(); lock.Unlock() }";
    std::fs::write(folder.path().join("a.go"), source).unwrap();
    let [named, stripped] = ["-ldflags=-w", "-ldflags=-s -w"].map(|flags| {
        let built = Command::new("go").args(["build", flags, "a.go"]).current_dir(&folder).status();
        assert!(built.unwrap().success());
        let path = folder.path().join("a");
        let sites = Sites::find(&path, false);
        let all = [0, 1 << 63].map(|from| sites.sample(from, [Some(2), None, Some(2)])).concat();
        let is_of_main = |place: &_| sites.name(&path, *place).unwrap().function == "main.main";
        Vec::from_iter(all.iter().map(|it| it.place).filter(is_of_main).map(|it| it.key()))
    });
    assert!(!named.is_empty());
    assert_eq!(named, stripped);
}

#[test]
#[ignore = "slow"]
fn the_sites_of_go_stay_in_place_if_only_its_module_has_the_start_of_its_code() {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str| folder.path().join(name);
    let run = |script: &str| {
        assert!(
            Command::new("sh")
                .args(["-ec", script])
                .current_dir(&folder)
                .status()
                .unwrap()
                .success()
        );
    };
    std::fs::write(file("a.go"), "package main; func main() {}").unwrap();
    run(
        "go build -ldflags=-linkmode=external a.go; objcopy --strip-all --dump-section .gopclntab=table a old",
    );
    // This gives the program of an older compiler the form of Go 1.26.
    let mut table = std::fs::read(file("table")).unwrap();
    let start = Vec::from_iter(table.splice(24..32, [0; 8]));
    std::fs::write(file("module"), [&[0; 176], &start[..]].concat()).unwrap();
    std::fs::write(file("table"), table).unwrap();
    run(match start == [0; 8] {
        true => "cp old new",
        false => {
            "objcopy --update-section .gopclntab=table --add-section .go.module=module old new"
        }
    });
    let [named, new] = ["a", "new"].map(|it| Sites::find(&file(it), false));
    let sample = new.sample(0, [None, None, Some(2)]);
    let common = Vec::from_iter(sample.iter().filter(|it| named.at(it.place).next().is_some()));
    assert!(common.len() > sample.len() / 2);
    assert!(common.into_iter().all(|site| named.at(site.place).any(|it| it == *site)));
}
