//! Scripts, and files that cannot be executed.

use std::time::Duration;

use stormglass_host::End;
use stormglass_kernel::files::Layout;
use stormglass_machine::Rng;

use crate::node::{Compiled, finish, output, shell, start};

fn with(files: &[(&str, &[u8])]) -> Layout {
    let add =
        |layout: Layout, (path, bytes): &(&str, &[u8])| layout.file(path, bytes, 0o755).unwrap();
    files.iter().fold(Layout::system(), add)
}

fn error(layout: &Layout, path: &str) -> String {
    start(layout, 0, &[path]).err().expect("it does not start").to_string()
}

#[test]
fn a_script_passes_its_path_to_its_interpreter() {
    let layout = with(&[("/inner", b"#! /bin/echo  one  word \nrest"), ("/outer", b"#!/inner")]);
    let printed = output(start(&layout, 0, &["/outer", "last"]).unwrap());
    assert_eq!(printed, "one  word /inner /outer last\n");
}

#[test]
fn an_error_names_the_file_that_has_caused_it() {
    let layout =
        with(&[("/text", b"words"), ("/script", b"#!/missing\n"), ("/loop", b"#!/loop\n")]);
    assert_eq!(error(&layout, "/missing"), "cannot execute /missing: no such file or folder");
    assert_eq!(error(&layout, "/text"), "cannot execute /text: not an executable");
    assert_eq!(
        error(&layout, "/script"),
        "cannot execute /script: its interpreter /missing: no such file or folder",
    );
    assert!(error(&layout, "/loop").starts_with("cannot execute /loop: too many"));
}

#[test]
fn damaged_headers_are_an_error_or_an_end_of_the_program() {
    let whole = std::fs::read(Compiled::new("ends", &[]).path()).unwrap();
    let (mut rng, mut refused) = (Rng::new(0, "damage", 0), 0);
    for _ in 0..100 {
        let mut bytes = whole.clone();
        for _ in 0..3 {
            bytes[rng.below(800) as usize] = [0, 0x7f, 0xff][rng.below(3) as usize];
        }
        let layout = Layout::system().file("/damaged", bytes, 0o755).unwrap();
        match start(&layout, 0, &["/damaged", "return"]) {
            Err(error) => {
                refused += usize::from(error.to_string().starts_with("cannot execute /damaged"))
            }
            Ok(mut processes) => {
                processes.limit_computation(Duration::from_millis(100));
                let (end, _) = finish(&mut processes);
                assert!(!matches!(end, End::Host(_)), "{end}");
            }
        }
    }
    assert!((10..90).contains(&refused), "{refused}");
}

#[test]
fn maps_has_the_paths_of_the_node_and_is_equal_in_each_checkout() {
    let maps = || {
        let folder = tempfile::tempdir().unwrap();
        std::fs::copy("/bin/cat", folder.path().join("cat")).unwrap();
        let layout = Layout::system().mount("/app", folder.path());
        let script = "cp /app/cat copy; /app/cat /proc/self/maps; ./copy /proc/self/maps";
        output(start(&layout, 0, &["/bin/sh", "-c", script]).unwrap())
    };
    let first = maps();
    assert!(first.contains(" /app/cat\n") && first.contains(" /tmp/copy\n"), "{first}");
    assert_eq!(first, maps());
}

#[test]
fn the_files_with_code_are_listed() {
    let mut processes = shell("/bin/cat /etc/hosts; true");
    finish(&mut processes);
    for path in ["/bin/sh", "/bin/cat"].map(|path| std::fs::canonicalize(path).unwrap()) {
        assert!(processes.loaded().any(|loaded| loaded == path), "{}", path.display());
    }
    assert!(processes.loaded().any(|path| path.to_string_lossy().contains("libc.so")));
}
