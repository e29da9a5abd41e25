//! Finds the code that has made a system call.

use std::backtrace::Backtrace;

use stormglass_decoders::rust_names::without_instance;

use crate::system::paths::portable_path;

/// The functions that call the first function of a thread. Optimised, they may contain all of its code.
const ENTRIES: [&str; 3] = [
    "::__rust_begin_short_backtrace",
    "stormglass_process::executable::",
    "stormglass_process::programs::everlasting",
];

/// The line of source that has made the system call, with its crate and version. Programs without debug
/// information have the name of the function only.
pub(crate) fn caller() -> String {
    find(&Backtrace::force_capture().to_string()).unwrap_or_else(|| "unknown code".to_owned())
}

fn find(backtrace: &str) -> Option<String> {
    let mut callers = parse(backtrace).filter(|(function, place)| !is_on_the_way(function, *place));
    callers
        .next()
        .map(|(function, place)| place.map_or(function, |it| portable_path(it).to_owned()))
}

/// The functions of a backtrace, each with its line of source if that is known.
fn parse(backtrace: &str) -> impl Iterator<Item = (String, Option<&str>)> {
    let mut lines = backtrace.lines().map(str::trim_start).peekable();
    std::iter::from_fn(move || {
        let (_, function) = lines.by_ref().find_map(|line| line.split_once(": "))?;
        let place = lines.next_if(|line| line.starts_with("at ")).map(|line| &line[3..]);
        Some((without_instance(function), place))
    })
}

/// The program's functions in a backtrace, after the function of the standard library that the innermost one calls.
pub fn frames(backtrace: &str) -> Vec<String> {
    let all = Vec::from_iter(parse(backtrace));
    let is_own = |(function, place): &(String, Option<&str>)| {
        !is_on_the_way(function, *place) && !function.contains("stormglass_process::")
    };
    let is_entry = |function: &str| ENTRIES.iter().any(|entry| function.contains(entry));
    let called = all.iter().take_while(|frame| !is_own(frame) && !is_entry(&frame.0)).last();
    let called = called.filter(|(function, _)| function.contains("std::"));
    let own = all.iter().filter(|frame| is_own(frame)).map(|(function, place)| match place {
        Some(place) => format!("{function} at {}", portable_path(place)),
        None => function.clone(),
    });
    called.map(|(function, _)| function.clone()).into_iter().chain(own).collect()
}

/// True for the functions between the system call and the backtrace.
fn is_on_the_way(function: &str, place: Option<&str>) -> bool {
    match place {
        Some(place) => {
            let own = file!().trim_end_matches("system/caller.rs");
            function.contains("stormglass_symbols::")
                || [own, "/rustc/", "/library/std/", "/sysdeps/", "./nptl/"]
                    .iter()
                    .any(|part| place.contains(part))
        }
        None => {
            let path = function.trim_start_matches(['<', '&']);
            // Functions of C have no path, and nor do the primitive types.
            let owner = path.split(['>', '<']).next().unwrap_or_default();
            !owner.contains("::")
                || path.contains(" as core::ops::function::")
                || ["std::", "core::", "alloc::", "stormglass_symbols::"]
                    .iter()
                    .any(|of| path.starts_with(of))
        }
    }
}
