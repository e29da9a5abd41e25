//! Finds the code that has made a system call.

use std::backtrace::Backtrace;

/// The line of source that has made the system call, with its crate and version. Programs without debug
/// information have the name of the function only.
pub(crate) fn caller() -> String {
    find(&Backtrace::force_capture().to_string()).unwrap_or_else(|| "unknown code".to_owned())
}

fn find(backtrace: &str) -> Option<String> {
    let mut lines = backtrace.lines().map(str::trim_start).peekable();
    while let Some(line) = lines.next() {
        let Some((_, function)) = line.split_once(": ") else { continue };
        let place = lines.next_if(|line| line.starts_with("at ")).map(|line| &line[3..]);
        if is_on_the_way(function, place) {
            continue;
        }
        return Some(place.map_or(function, portable_path).to_owned());
    }
    None
}

/// The path of a published crate's file without the folder of its registry. Returns other paths as they are.
pub fn portable_path(path: &str) -> &str {
    let published = path.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    published.map_or(path, |(_, rest)| rest)
}

/// True for the functions between the system call and the backtrace.
fn is_on_the_way(function: &str, place: Option<&str>) -> bool {
    match place {
        Some(place) => {
            let own = file!().trim_end_matches("caller.rs");
            function.contains("stormglass_symbols::")
                || [own, "/rustc/", "/library/std/", "/sysdeps/", "./nptl/"]
                    .iter()
                    .any(|part| place.contains(part))
        }
        // Functions of C have no path.
        None => {
            let path = function.trim_start_matches('<');
            !path.contains("::")
                || ["std::", "core::", "alloc::", "stormglass_symbols::"]
                    .iter()
                    .any(|of| path.starts_with(of))
        }
    }
}
