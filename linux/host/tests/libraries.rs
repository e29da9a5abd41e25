//! The breakpoints of shared libraries, and the source lines of sites.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex};

use stormglass_host::internal::{Library, SiteName, Sites, Source};
use stormglass_host::{End, Processes};
use stormglass_kernel::internal::preemption::{Breakpoint, Plan};
use stormglass_machine::Time;

use crate::node::{Compiled, finish};

const SOURCE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/c/libraries.c");

/// Runs a script in which `library` compiles the library.
fn build(folder: &Path, script: &str) {
    let script = format!("library() {{ cc -O1 -shared -fPIC -DLIBRARY \"$0\" \"$@\"; }}; {script}");
    let status = Command::new("sh").args(["-ec", &script, SOURCE]).current_dir(folder).status();
    assert!(status.unwrap().success());
}

/// The atomic sites of a file, and the other sites of its own functions.
pub fn all_sites(path: &Path) -> Vec<Breakpoint> {
    let sites = Sites::find(path, false);
    // Each sample is one half of the sites.
    [0, 1 << 63].map(|from| sites.sample(from, [Some(2), None, Some(2)])).concat()
}

/// The first site of a function, with its name.
fn first_site(path: &Path, function: &str) -> (Breakpoint, SiteName) {
    let sites = Sites::find(path, false);
    let named = all_sites(path).into_iter().map(|it| (it, sites.name(path, it.place).unwrap()));
    let of_function = named.filter(|(_, name)| name.function == function);
    of_function.min_by_key(|(site, _)| site.address).expect("the function has a site")
}

/// Lets a node count the passes of all sites. Returns the files for which it has asked.
fn count_passes(processes: &mut Processes) -> Arc<Mutex<Vec<PathBuf>>> {
    let asked = Arc::new(Mutex::new(Vec::new()));
    let files = asked.clone();
    let choose = move |path: &Path| {
        files.lock().unwrap().push(path.to_owned());
        all_sites(path)
    };
    let plan = Plan { breakpoints: Some(Box::new(choose)), notes_callers: true, ..Plan::default() };
    processes.kernel().begin_preemptions(plan.into(), &mut BTreeMap::new(), Time::MAX);
    asked
}

#[test]
fn each_pass_counts_in_linked_loaded_and_inherited_libraries() {
    // Without separate code, the loader first maps the whole file as code.
    for flag in ["-Wl,-z,separate-code", "-Wl,-z,noseparate-code"] {
        let program = Compiled::new("libraries", &["-c"]);
        let script = format!(
            "library {flag} -Wl,-soname,liblinked.so.1 -o liblinked.so.1
            library {flag} -o libloaded.so
            library {flag} -O0 -s -o stripped.node
            mv program program.o
            cc program.o liblinked.so.1 -Wl,-rpath,/app -pthread -ldl -o program"
        );
        build(program.folder(), &script);
        let (mut processes, mut passes) = (program.start(0, &[]), BTreeMap::new());
        let asked = count_passes(&mut processes);
        assert_eq!(finish(&mut processes), (End::Exited(0), "4 3\n".to_owned()));
        processes.kernel().end_preemptions(&mut passes);
        for (file, library, calls, spaces) in [
            ("liblinked.so.1", "liblinked.so", 2, 1),
            ("libloaded.so", "libloaded.so", 3, 2),
            ("stripped.node", "stripped.node", 1, 1),
        ] {
            let (site, name) = first_site(&program.folder().join(file), "next_ticket");
            assert_eq!((name.library.as_deref(), name.place()), (Some(library), site.place));
            assert_eq!(passes.get(&site.place.key()), Some(&calls), "{file}");
            let asked = asked.lock().unwrap();
            assert_eq!(asked.iter().filter(|path| path.ends_with(file)).count(), spaces, "{file}");
        }
    }
}

#[test]
fn a_place_belongs_to_one_library_or_to_executables() {
    let folder = tempfile::tempdir().unwrap();
    let script = "library -o libone.so; library -o libother.so
        echo 'int main(void) {}' > main.c; cc -O1 -fPIC -pie -DLIBRARY \"$0\" main.c -o program";
    build(folder.path(), script);
    let files = ["libone.so", "libother.so", "program"].map(|name| folder.path().join(name));
    let places = files.each_ref().map(|path| first_site(path, "next_ticket").0.place);
    let library = Library::open(&files[0]).unwrap();
    assert_eq!(places.map(|place| library.may_have(place)), [true, false, false]);
    assert!(Library::open(&files[2]).is_none());
    assert_eq!(first_site(&files[2], "next_ticket").1.library, None);
}

#[test]
fn the_c_library_and_its_replacements_have_no_sites() {
    let has_sites = |path: &Path| !Sites::find(path, false).0.is_empty();
    let installed = |name: &str| {
        let found = Command::new("cc").arg(format!("-print-file-name={name}")).output().unwrap();
        Path::new(String::from_utf8(found.stdout).unwrap().trim()).canonicalize().unwrap()
    };
    let loader = ["ld-linux-x86-64.so.2", "ld-linux-aarch64.so.1"];
    let loader = loader[usize::from(cfg!(target_arch = "aarch64"))];
    for name in ["libc.so.6", "libm.so.6", "libresolv.so.2", loader, "libasan.so", "libtsan.so"] {
        assert!(!has_sites(&installed(name)), "{name}");
    }
    // Its versions begin with `GLIBCXX`.
    assert!(has_sites(&installed("libstdc++.so.6")));
    let folder = tempfile::tempdir().unwrap();
    let script =
        "library -o libc.so; echo 'void malloc(void) {} void pthread_create(void) {}' > own.c
        library -w own.c -o libown.so";
    build(folder.path(), script);
    let own = ["libc.so", "libown.so"].map(|name| has_sites(&folder.path().join(name)));
    assert_eq!(own, [true, false]);
}

/// The file name and the line of the first site of a function.
fn line_of(path: &Path, function: &str) -> Option<(String, u32)> {
    let address = first_site(path, function).0.address;
    let frame = Source::open(path, false)?.caller(&[address])?;
    assert_eq!(frame.function, function);
    frame.line.map(|(file, line)| (file.rsplit('/').next().unwrap().to_owned(), line))
}

#[test]
fn compressed_debug_information_has_the_line_of_a_site() {
    let folder = tempfile::tempdir().unwrap();
    build(folder.path(), "library -g -o plain.so");
    for format in ["none", "zlib-gnu", "zlib-gabi", "zstd"] {
        let script = format!("objcopy --compress-debug-sections={format} plain.so packed.so");
        build(folder.path(), &script);
        let line = line_of(&folder.path().join("packed.so"), "next_ticket");
        assert_eq!(line, Some(("libraries.c".to_owned(), 13)), "{format}");
    }
}

#[test]
#[ignore = "slow"]
fn a_site_of_go_has_its_line_with_and_without_symbols() {
    let folder = tempfile::tempdir().unwrap();
    let source = "package main\nvar count int\nfunc main() { count++ }";
    std::fs::write(folder.path().join("a.go"), source).unwrap();
    for flags in ["", "-w", "-s -w"] {
        build(folder.path(), &format!("go build -ldflags='{flags}' a.go"));
        let line = line_of(&folder.path().join("a"), "main.main");
        assert_eq!(line, Some(("a.go".to_owned(), 3)), "{flags}");
    }
}

#[cfg(target_arch = "x86_64")]
#[test]
#[ignore = "slow"]
fn an_instruction_without_a_line_has_that_of_the_next_one() {
    let folder = tempfile::tempdir().unwrap();
    let code = "#[no_mangle] pub fn add(total: std::sync::Arc<std::sync::Mutex<i32>>) {
        let seen = *total.lock().unwrap();
        *total.lock().unwrap() = seen + 1; }
        fn main() { add(Default::default()) }";
    std::fs::write(folder.path().join("bank.rs"), code).unwrap();
    let script = "rustc -g bank.rs && nm -S bank | grep ' add$'";
    let listed = Command::new("sh").args(["-c", script]).current_dir(&folder).output().unwrap();
    let listed = String::from_utf8(listed.stdout).unwrap();
    let mut numbers = listed.split(' ').map(|it| u64::from_str_radix(it, 16).expect(&listed));
    let (start, length) = (numbers.next().unwrap(), numbers.next().unwrap());
    let source = Source::open(&folder.path().join("bank"), false).unwrap();
    let line_at = |address| Some(source.caller(&[address])?.line?.1);
    let lines = Vec::from_iter((start..start + length).map(line_at));
    assert!(lines.contains(&Some(3)) && lines.is_sorted_by_key(Option::is_none), "{lines:?}");
}
