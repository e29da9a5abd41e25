//! The source lines that lead to a system call, in each runtime.

use std::path::Path;
use std::process::Command;

use stormglass_host::internal::Sites;
use stormglass_host::{End, Processes};
use stormglass_kernel::files::Layout;
use stormglass_kernel::internal::preemption::Plan;
use stormglass_machine::Time;

use crate::node::{nodejs, start, step};

/// Runs a program, and returns the lines in its own file that create its first file. Also returns the number of its calls.
fn run(mut processes: Processes, file: &str, asks: bool) -> (Vec<u32>, u64) {
    let mut lines = Vec::new();
    loop {
        (0..4).filter(|_| asks).for_each(|position| processes.ask_for_callers(position));
        let end = processes.run();
        for stack in processes.take_callers().into_values().flatten() {
            if lines.is_empty() {
                lines.extend(stack.iter().filter(|it| it.file.ends_with(file)).map(|it| it.line));
            }
        }
        if let Err(end) = end {
            assert_eq!(end, End::Exited(0), "{}", processes.kernel().take_printed());
            return (lines, processes.call_count());
        }
        step(&mut processes);
    }
}

/// Each source creates a file in line 2, in a function that line 3 calls.
#[track_caller]
fn assert_lines((file, source): (&str, &str), build: &str, command: &[&str]) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(file);
    std::fs::create_dir_all(path.parent().unwrap())
        .and_then(|()| std::fs::write(&path, source))
        .unwrap();
    assert!(
        Command::new("sh").args(["-c", build]).current_dir(&folder).status().unwrap().success()
    );
    let configurations = std::fs::read_dir("/etc").unwrap().map(|it| it.unwrap().path());
    let of_java = configurations.filter(|it| it.to_string_lossy().contains("java"));
    let layout = of_java.fold(Layout::system().visible(nodejs()), Layout::visible);
    let layout = layout.mount("/app", folder.path());
    let [asked, plain] =
        [true, false].map(|asks| run(start(&layout, 0, command).unwrap(), file, asks));
    assert_eq!(asked, (vec![2, 3], plain.1));
}

#[test]
fn python_names_its_lines() {
    let source = "def save():\n    open('row', 'w')\nsave()";
    assert_lines(("a.py", source), "", &["/usr/bin/python3", "-SB", "/app/a.py"]);
}

#[test]
fn a_native_thread_has_the_lines_of_the_python_thread_that_waits_for_it() {
    let source = "def save(name=b'row', id=__import__('ctypes').c_ulong()):
    c.pthread_create(byref(id), None, c.creat, name); c.pthread_join(id, None)
from ctypes import *; import _thread, time; c = CDLL(None); _thread.start_new_thread(eval, ('time.sleep(9)', globals())); time.sleep(1); save()";
    assert_lines(("a.py", source), "", &["/usr/bin/python3", "-SB", "/app/a.py"]);
}

#[test]
#[ignore = "slow"]
fn breakpoints_in_an_interpreter_do_not_hide_its_lines() {
    let folder = tempfile::tempdir().unwrap();
    let source = "import _thread; _thread.start_new_thread(int, ())\nopen('row', 'w')";
    std::fs::write(folder.path().join("a.py"), source).unwrap();
    let layout = Layout::system().mount("/app", folder.path());
    let mut processes = start(&layout, 0, &["/usr/bin/python3", "-SB", "/app/a.py"]).unwrap();
    let choose = |path: &Path| Sites::find(path, false).sample(0, [Some(2); 3]);
    let plan = Plan { breakpoints: Some(Box::new(choose)), ..Plan::default() };
    processes.kernel().begin_preemptions(plan.into(), &mut Default::default(), Time::MAX);
    assert_eq!(run(processes, "a.py", true).0, [2]);
}

#[test]
fn javascript_names_its_lines_across_an_await() {
    let source = "async function save() { await null;\n  require('fs').writeFileSync('row', '') }\n(async () => { await save() })()";
    assert_lines(("a.js", source), "", &[&nodejs(), "/app/a.js"]);
}

#[test]
fn php_names_its_lines() {
    let source = "<?php function save() {\n  touch('row'); }\nsave();";
    assert_lines(("a.php", source), "", &["/usr/bin/php", "-n", "/app/a.php"]);
}

#[test]
fn ruby_names_its_lines() {
    let source = "def save\n  File.write('row', '') end\nsave";
    assert_lines(("a.rb", source), "", &["/usr/bin/ruby", "--disable-gems", "/app/a.rb"]);
}

#[test]
#[ignore = "slow"]
fn java_names_its_lines_with_their_package() {
    let source = "package shop; class A { static void save() throws Exception {\n  new java.io.File(\"row\").createNewFile(); }\n\
        public static void main(String[] all) throws Exception { save(); } }";
    let java = std::fs::canonicalize("/usr/bin/java").unwrap();
    let command = [java.to_str().unwrap(), "-XX:-UsePerfData", "-cp", "/app", "shop.A"];
    assert_lines(("shop/A.java", source), "javac shop/A.java", &command);
}

#[test]
#[ignore = "slow"]
fn a_stripped_program_of_go_names_its_lines() {
    let source = "package main; import \"os\"; var save = func() {\n  os.WriteFile(\"row\", nil, 0600) }\nfunc main() { save() }";
    assert_lines(("shop.go", source), "go build -ldflags '-s -w' shop.go", &["/app/shop"]);
}
