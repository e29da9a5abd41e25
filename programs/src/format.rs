//! Refuses a program that x86-64 Linux cannot start, before any run blames it for that.

use stormglass_kernel::Launch;
use stormglass_kernel::files::{Files, O_RDONLY};

/// Number of bytes from which Linux tells the format of a program.
const HEAD: usize = 256;

const REBUILD: &str = "use a build for x86-64 Linux";

/// Checks the first bytes of the program that a node is about to start.
pub(crate) fn check(launch: &Launch, files: &Files) -> Result<(), String> {
    let (mut files, mut head) = (files.clone(), [0; HEAD]);
    let opened = files.open((&launch.executable).into(), O_RDONLY, 0);
    // A function has no file.
    let Ok(length) = opened.and_then(|file| files.pread(file, &mut head, 0)) else { return Ok(()) };
    let name = String::from_utf8_lossy(&launch.executable);
    problem(&head[..length], &files).map_or(Ok(()), |problem| Err(format!("{name:?} {problem}")))
}

fn problem(head: &[u8], files: &Files) -> Option<String> {
    let built_for = |system| format!("is built for {system}: {REBUILD}");
    Some(match head {
        [b'#', b'!', line @ ..] => return missing_interpreter(line, files),
        // The type of the file, and its machine.
        [0x7f, b'E', b'L', b'F', ..] => match head.get(16..20) {
            Some([2 | 3, 0, 62, 0]) => return None,
            Some([_, _, 62, 0]) | None => "is no complete program: build and link it again".to_owned(),
            Some([_, _, 40 | 183, 0]) => built_for("ARM"),
            Some([_, _, 3, 0]) => built_for("32-bit x86"),
            Some(_) => built_for("another processor"),
        },
        [0xce | 0xcf, 0xfa, 0xed, 0xfe, ..] | [0xca, 0xfe, 0xba, 0xbe, ..] => built_for("macOS"),
        [b'M', b'Z', ..] => built_for("Windows"),
        [0xef, 0xbb, 0xbf, ..] | [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => {
            "begins with a byte order mark: save it as UTF-8 without one, so that it begins with `#!`".to_owned()
        }
        [] => "is empty: build or install it again".to_owned(),
        _ if head.contains(&0) => format!("is neither an ELF file nor a script: {REBUILD}"),
        _ => "does not begin with `#!`: add a first line such as `#!/bin/sh`, or put its interpreter before it".to_owned(),
    })
}

/// The problem of a script whose text after `#!` names no file of the node.
fn missing_interpreter(text: &[u8], files: &Files) -> Option<String> {
    let line = text.split(|byte| matches!(byte, b'\n' | 0)).next()?;
    let path = line.trim_ascii().split(u8::is_ascii_whitespace).next()?;
    let is_missing = path.is_empty() || path[0] == b'/' && files.stat(path.into(), true).is_err();
    is_missing.then(|| {
        format!(
            "names the interpreter {:?}, which the node does not have: correct its first line, or put an \
             interpreter before it",
            String::from_utf8_lossy(path)
        )
    })
}
