//! Refuses a program that Linux on this processor cannot start, before any run blames it for that.

use stormglass_kernel::Launch;
use stormglass_kernel::files::{Files, O_RDONLY};
use stormglass_kernel::internal::ELF_MACHINE;

/// Number of bytes from which Linux tells the format of a program.
const HEAD: usize = 256;

/// The name of a processor, by its number in an ELF file.
fn processor(machine: u16) -> &'static str {
    match machine {
        3 => "32-bit x86",
        40 => "32-bit ARM",
        62 => "x86-64",
        183 => "ARM64",
        _ => "another processor",
    }
}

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
    let rebuild = format!("use a build for {} Linux", processor(ELF_MACHINE));
    let built_for = |system| format!("is built for {system}: {rebuild}");
    let half_word = |at: usize| Some(u16::from_le_bytes(*head.get(at..)?.first_chunk()?));
    Some(match head {
        [b'#', b'!', line @ ..] => return missing_interpreter(line, files),
        // The type of the file, and its machine.
        [0x7f, b'E', b'L', b'F', ..] => match [16, 18].map(half_word) {
            [Some(2 | 3), Some(ELF_MACHINE)] => return None,
            [_, Some(ELF_MACHINE) | None] => "is no complete program: build and link it again".to_owned(),
            [_, Some(other)] => built_for(processor(other)),
        },
        [0xce | 0xcf, 0xfa, 0xed, 0xfe, ..] | [0xca, 0xfe, 0xba, 0xbe, ..] => built_for("macOS"),
        [b'M', b'Z', ..] => built_for("Windows"),
        [0xef, 0xbb, 0xbf, ..] | [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => {
            "begins with a byte order mark: save it as UTF-8 without one, so that it begins with `#!`".to_owned()
        }
        [] => "is empty: build or install it again".to_owned(),
        _ if head.contains(&0) => format!("is neither an ELF file nor a script: {rebuild}"),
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
